//! What tests of all crates share: a network's rules, operators with their keys, tasks, signed proposals, and a clock.
//!
//! Everything is valid and small, so that a test states only what it is about:
//!
//! ```
//! use ditto_protocol::task::Task;
//! use ditto_testing::{SLOT, task};
//!
//! let late = Task { run: [1; 32].into(), ..task(7, SLOT) };
//! ```
#![allow(clippy::unwrap_used, clippy::missing_panics_doc)]

pub mod entry_point;
pub mod npm;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use alloy_core::primitives::{Address, B256, Signature, U256};
use ditto_protocol::bls::SecretKey;
use ditto_protocol::clock::{Clock, Slot};
use ditto_protocol::consent::{Proposal, SigningDomain};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::operators::{Member, OperatorSet};
use ditto_protocol::proposal::{ProposedBatch, hash_batch, hash_batches, hash_pins};
use ditto_protocol::task::{ConsentTerms, Occurrence, Share, Task};
use ditto_protocol::userop::UserOperation;
use k256::ecdsa::SigningKey;

/// The slot of tests that need only one.
pub const SLOT: Slot = 100;

/// A clock that tests set.
#[derive(Debug, Default)]
pub struct ManualClock(AtomicU64);

impl ManualClock {
    /// A clock that shows this time, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn at(ms: u64) -> Arc<Self> {
        Arc::new(Self(AtomicU64::new(ms)))
    }

    /// Sets the time.
    pub fn set(&self, ms: u64) {
        self.0.store(ms, Ordering::Relaxed);
    }

    /// Moves the time on.
    pub fn advance(&self, ms: u64) {
        self.0.fetch_add(ms, Ordering::Relaxed);
    }
}

impl Clock for ManualClock {
    fn now_ms(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// The rules of a network with slots of two seconds.
#[must_use]
pub fn network() -> NetworkConfig {
    serde_json::from_value(serde_json::json!({
        "name": "test", "target_chain": 31337, "genesis_seconds": 1_000_000, "slot_seconds": 2,
        "aggregator": Address::repeat_byte(0xa9),
    }))
    .unwrap()
}

/// The time in the middle of a slot of [`network`], in milliseconds.
#[must_use]
pub fn middle_of(slot: Slot) -> u64 {
    network().schedule().start_seconds(slot) * 1000 + 500
}

/// The domain of signatures on the target chain of [`network`].
#[must_use]
pub fn domain() -> SigningDomain {
    SigningDomain { chain_id: 31337, attestation_center: Address::repeat_byte(1), entry_point: Address::repeat_byte(2) }
}

/// The consensus key of an operator.
#[must_use]
pub fn secret(operator: usize) -> SecretKey {
    SecretKey::derive(number(operator).as_slice()).unwrap()
}

/// The secret key of an operator's delegated signer.
#[must_use]
pub fn signer_key(operator: usize) -> B256 {
    number(operator)
}

/// An operator's delegated signer.
#[must_use]
pub fn signer(operator: usize) -> Address {
    address(&signer_key(operator))
}

/// An operator's controller.
#[must_use]
pub fn controller(operator: usize) -> Address {
    Address::from_word(number(operator))
}

fn number(operator: usize) -> B256 {
    U256::from(operator + 1).into()
}

/// Operators with these powers.
#[must_use]
pub fn operator_set(powers: &[u128]) -> OperatorSet {
    let members = powers.iter().enumerate().map(|(operator, power)| Member {
        controller: controller(operator),
        signer: signer(operator),
        power: *power,
        key: secret(operator).public(),
    });
    OperatorSet::new(1, members.collect(), B256::repeat_byte(9)).with_randomness(B256::repeat_byte(8))
}

/// A task of this workflow, due in this slot and valid for as long as [`network`] allows.
#[must_use]
pub fn task(workflow: u64, slot: Slot) -> Task {
    let occurrence = Occurrence { workflow, slot };
    Task {
        occurrence,
        op: UserOperation {
            sender: Address::from_word(U256::from(workflow).into()),
            nonce: U256::from(occurrence.lane()) << 64,
            call_data: vec![1, 2, 3].into(),
            verification_gas: 100_000,
            call_gas: 100_000,
            pre_verification_gas: 60_000,
            max_fee: 1,
            max_priority_fee: 1,
            paymaster: None,
        },
        terms: ConsentTerms {
            session_key: Address::repeat_byte(7),
            valid_after: 0,
            valid_until: network().valid_until(slot),
            share: Share::Whole,
        },
        evidence: Vec::new(),
        run: B256::with_last_byte(3),
    }
}

/// A proposal of these tasks in one batch, signed with this secret key. It has no pins.
#[must_use]
pub fn propose(domain: &SigningDomain, performer: &B256, slot: Slot, tasks: Vec<Task>) -> ProposedBatch {
    let network = network();
    let batch_hashes = vec![hash_batch(domain, &tasks)];
    let proposal = Proposal {
        slot,
        setId: 1,
        taskDefinitionId: network.task_definition,
        performer: address(performer),
        aggregator: network.aggregator,
        pins: hash_pins(&[]),
        tasks: hash_batches(&batch_hashes),
        targetChainId: U256::from(domain.chain_id),
    };
    let signature = sign(performer, domain.proposal_digest(&proposal));
    ProposedBatch { proposal, signature, engine_id: B256::ZERO, pins: Vec::new(), batch_hashes, index: 0, tasks }
}

/// The address of a secret key.
#[must_use]
pub fn address(key: &B256) -> Address {
    Address::from_private_key(&SigningKey::from_slice(key.as_slice()).unwrap())
}

/// An ECDSA signature of a digest.
#[must_use]
pub fn sign(key: &B256, digest: B256) -> [u8; 65] {
    let key = SigningKey::from_slice(key.as_slice()).unwrap();
    Signature::from(key.sign_prehash_recoverable(digest.as_slice()).unwrap()).as_bytes()
}
