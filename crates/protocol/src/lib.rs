//! The protocol of the Ditto Network: the messages that operators sign, and the quorum rules.
//!
//! In every slot, operators run the workflows that are due, and vote on the operations that result. When enough of
//! them sign the same verdicts, one aggregated signature makes a *certificate*, and the contracts execute the
//! operations. This crate is the specification in code: pure functions and types, without a network, a runtime or an
//! RPC client. `docs/spec/protocol.md` specifies the same rules in prose, with their reasons; § is its section.
//!
//! The rules, in the order in which they apply to an operation:
//!
//! 1. Time is divided into slots of equal length: [`clock`], § 1.
//! 2. All nodes of a network share its rules, and so does its target chain: [`network`], [`edition`], [`contracts`], § 2 to 4.
//! 3. A snapshot of the registered operators, with their power and keys, is in force in every slot: [`operators`], § 6.
//! 4. The snapshot determines the slot's performers, at random and weighted by power: [`election`], § 6.
//! 5. A workflow that is due in a slot is an occurrence, and executes at most once: [`occurrence`], § 3.
//! 6. Its on-chain triggers leave evidence, which every operator observes itself: [`evidence`], § 3.
//! 7. Its run becomes one ERC-4337 operation, and fixed rules set gas and fees: [`userop`], [`terms`],
//!    § 5. A [`paymaster`] may pay for it.
//! 8. The operation with its evidence and the proof of the computation is a task: [`task`], § 5.
//! 9. An elected performer signs one proposal for the slot, cut into batches of tasks: [`proposal`], § 7.
//! 10. Every operator compares a batch with its own results, and has one verdict per task: [`verdict`], § 9.
//! 11. It signs the EIP-712 digest of its verdicts: [`consent`], § 8, with its consensus key: [`bls`], § 10.
//! 12. The slot's electorate determines whose votes count, and with which weight: [`committee`], § 11.
//! 13. More than two thirds of the weight approve, a third rejects: [`quorum`], § 11.
//! 14. Proposals and votes travel as versioned SSZ messages: [`wire`], § 15 and 17.
//!
//! # Example
//!
//! Computes the digest that attesters sign, and checks a certificate as the contracts do:
//!
//! ```

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]
#![doc = include_str!("../tests/all/certificate.rs")]
//! ```

mod certificate_cost;
mod chains;
pub mod clock;
pub mod consent;
pub mod contracts;
pub mod edition;
pub mod evidence;
mod fee_cap;
pub mod network;
pub mod occurrence;
pub mod paymaster;
pub mod proposal;
mod proposed_pins;
pub mod quorum;
mod signers;
mod target_pin;
pub mod task;
pub mod terms;
pub mod userop;
pub mod verdict;

cfg_select! {
    not(target_family = "wasm") => {
        pub mod bls;
        pub mod committee;
        pub mod election;
        pub mod operators;
        pub mod wire;
    }
    _ => {}
}

pub use certificate_cost::{CertificateCost, DEFAULT_SERVICE_GAS};
pub use chains::{BASE_ID, CHAINS, Chain};
pub use fee_cap::FeeCap;
pub use proposed_pins::proposed_pins;
pub use target_pin::pinned_number;

/// The types of addresses, hashes and numbers.
pub use alloy_core::primitives;
