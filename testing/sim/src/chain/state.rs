//! The state of the contracts, the EntryPoint and the accounts.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, LogData, U256};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule::CursorRecorded;
use ditto_model::Release;
use ditto_protocol::task::{Occurrence, Share};
use ditto_protocol::userop::{lane_key, nonce_slot};
use ditto_sandbox::Call;

use crate::chain::exchange::Exchange;
use crate::chain::token::{Payer, TOKEN};
use crate::chain::watched::{BELL, ring};
use crate::chain::{AdminAction, Announcement, Log, Member, REGISTRY, Terms};

/// An operator set.
#[derive(Clone, Debug)]
pub struct Set {
    /// The block and time of its commit.
    pub created: (u64, u64),
    /// The time at which the next set was committed, in Unix seconds.
    pub superseded: Option<u64>,
    /// Its members.
    pub members: Vec<Member>,
    /// The randomness from which committees are drawn.
    pub randomness: B256,
}

/// An operation that the EntryPoint executed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Executed {
    /// Its occurrence's number.
    pub occurrence: U256,
    /// The account.
    pub sender: Address,
    /// Its hash.
    pub hash: B256,
    /// Its calls.
    pub calls: Arc<[Call]>,
    /// The bytes that follow them.
    pub trailer: Bytes,
    /// The time of its block.
    pub time: u64,
    /// Whether its calls succeeded.
    pub success: bool,
    /// The batch that contained it.
    pub batch: (B256, u16),
    /// The slot of the proposal.
    pub slot: u64,
    /// The signers of its certificate.
    pub quorum: Quorum,
}

impl Executed {
    /// The id of its workflow.
    #[must_use]
    pub fn workflow(&self) -> u64 {
        (self.occurrence >> 64usize).to()
    }

    /// The slot of its occurrence. With `overlap`, that can precede the slot of its proposal.
    #[must_use]
    pub fn occurrence_slot(&self) -> u64 {
        Share::read(self.occurrence.as_limbs()[0]).0
    }

    /// What its number says about its place in its run.
    #[must_use]
    pub fn share(&self) -> Share {
        Share::read(self.occurrence.as_limbs()[0]).1
    }

    #[must_use]
    pub fn saves_state(&self) -> bool {
        self.calls.last().is_some_and(|call| Address::from(call.to) == REGISTRY)
    }

    /// Whether it succeeded, and did more than save a state.
    #[must_use]
    pub fn pays(&self) -> bool {
        self.success && self.calls.first().is_some_and(|call| Address::from(call.to) != REGISTRY)
    }
}

/// The chain's state.
#[derive(Clone, Debug, Default)]
pub struct State {
    /// The number of transactions by sender.
    pub nonces: BTreeMap<Address, u64>,
    /// The next sequence number of each nonce lane in the EntryPoint, by its storage slot.
    pub lane_slots: BTreeMap<U256, u64>,
    /// The occurrences that the module has marked as spent.
    pub spent: BTreeSet<(Address, U256)>,
    /// Settled tasks of batches.
    pub done: BTreeMap<(B256, u16), U256>,
    /// The highest published workflow id.
    pub published: u64,
    /// The cancelled workflows.
    pub cancelled: BTreeSet<u64>,
    /// Governance's text, in networks whose nodes follow one.
    pub announcement: Option<Announcement>,
    /// The operator sets; the first has id 1.
    pub sets: Vec<Set>,
    /// The controllers of jailed operators.
    pub jailed: BTreeSet<Address>,
    /// The controllers of suspended performers, with the Unix second at which the suspension ends.
    pub suspended: BTreeMap<Address, u64>,
    /// The accounts whose session is closed.
    pub paused: BTreeSet<Address>,
    /// The accounts without a deposit.
    pub drained: BTreeSet<Address>,
    /// The states that accounts have saved.
    pub saved: BTreeMap<Address, Bytes>,
    /// The token's state, by account.
    pub payers: BTreeMap<Address, Payer>,
    /// The curator's releases, with the hashes of their code and policy.
    pub releases: Vec<(Release, [B256; 2])>,
    /// The market in which workflows compete.
    pub exchange: Exchange,
    /// The gauge's value.
    pub gauge: u64,
    /// The executed operations, in order.
    pub executed: Vec<Executed>,
}

impl State {
    /// The set with this id.
    #[must_use]
    pub fn set(&self, id: u32) -> Option<&Set> {
        self.sets.get(usize::try_from(id).ok()?.checked_sub(1)?)
    }

    /// Whether a performer is suspended at this time.
    #[must_use]
    pub fn is_suspended(&self, controller: Address, time: u64) -> bool {
        self.suspended.get(&controller).is_some_and(|until| *until > time)
    }

    /// Whether the contract accepts certificates of a set at this time.
    #[must_use]
    pub fn accepts(&self, id: u32, time: u64, grace: u64) -> bool {
        self.set(id).is_some_and(|set| set.superseded.is_none_or(|at| time <= at + grace))
            && usize::try_from(id).is_ok_and(|id| id + 1 >= self.sets.len())
    }

    /// Counts an operation in a nonce lane, and returns its sequence number.
    pub(super) fn use_nonce(&mut self, sender: Address, key: U256) -> u64 {
        let sequence = self.next_sequence(sender, key);
        self.lane_slots.insert(nonce_slot(sender, key), sequence + 1);
        sequence
    }

    pub(super) fn next_sequence(&self, sender: Address, key: U256) -> u64 {
        self.lane_slots.get(&nonce_slot(sender, key)).copied().unwrap_or_default()
    }

    /// An address's deposit in the EntryPoint, in wei.
    pub(super) fn deposit(&self, of: Address) -> U256 {
        if self.drained.contains(&of) { U256::ZERO } else { U256::from(10).pow(U256::from(20)) }
    }

    pub(super) fn payer(&self, account: Address) -> Payer {
        self.payers.get(&account).cloned().unwrap_or_default()
    }

    /// The first second of an account's session.
    pub(super) fn opens(&self, account: Address) -> u64 {
        if self.paused.contains(&account) { u64::from(u32::MAX) } else { 0 }
    }

    pub(super) fn carry_out(
        &mut self,
        terms: &Terms,
        action: &AdminAction,
        number: u64,
        time: u64,
        randomness: B256,
    ) -> Option<Log> {
        let (address, data): (Address, LogData) = match action {
            AdminAction::Publish(id, workflow) => {
                self.published = self.published.max(*id);
                let (account, code) = (workflow.account, workflow.codeHash);
                let workflow = WorkflowRegistry::Workflow::clone(workflow);
                let event = WorkflowRegistry::WorkflowPublished { id: *id, account, codeHash: code, workflow };
                (terms.contracts.registry, event.encode_log_data())
            }
            AdminAction::Cancel(id) => {
                self.cancelled.insert(*id);
                (terms.contracts.registry, WorkflowRegistry::WorkflowCancelled { id: *id }.encode_log_data())
            }
            AdminAction::Found(more, postponed) => (
                terms.contracts.attestation_center,
                self.announcement.insert(Announcement::founding(terms, more, *postponed, time)).log(),
            ),
            AdminAction::ChangeTip(change) => {
                let announcement = self.announcement.as_mut()?;
                announcement.change(terms, *change, time);
                (terms.contracts.attestation_center, announcement.log())
            }
            AdminAction::Postpone(postponement) => {
                let announcement = self.announcement.as_mut()?;
                announcement.postpone(terms, *postponement, time);
                (terms.contracts.attestation_center, announcement.log())
            }
            AdminAction::Ring(topic, number) => (BELL, ring(*topic, *number)),
            AdminAction::Traffic => (TOKEN, LogData::empty()),
            AdminAction::Record(..) => return None,
            &AdminAction::Announce(hashes, max_value) => {
                self.releases.push((Release { announced: time, withdrawn: None, max_value }, hashes));
                return None;
            }
            AdminAction::Withdraw => {
                let (release, _) = self.releases.last_mut()?;
                release.withdrawn.get_or_insert(time);
                return None;
            }
            AdminAction::Token(account, change) => {
                self.payers.entry(*account).or_default().apply(change);
                return None;
            }
            AdminAction::Pause(account, pauses) => return set(&mut self.paused, *account, *pauses),
            AdminAction::Drain(account, drains) => return set(&mut self.drained, *account, *drains),
            &AdminAction::PastOperation(sender, workflow, slot) => {
                let occurrence = Occurrence { workflow, slot };
                let key = lane_key(terms.contracts.validator_module, occurrence.workflow_lane());
                let sequence = self.use_nonce(sender, key);
                let event = UserOperationEvent {
                    userOpHash: occurrence.number().into(),
                    sender,
                    paymaster: Address::ZERO,
                    nonce: (key << 64) | U256::from(sequence),
                    success: true,
                    actualGasCost: U256::ZERO,
                    actualGasUsed: U256::ZERO,
                };
                self.spent.insert((sender, occurrence.number()));
                (terms.contracts.entry_point, event.encode_log_data())
            }
            &AdminAction::PastCursor(account, workflow, slot) => {
                let event = CursorRecorded {
                    account,
                    sessionNonce: Occurrence { workflow, slot }.number(),
                    cursor: Bytes::new(),
                };
                (terms.contracts.validator_module, event.encode_log_data())
            }
            &AdminAction::PastBatch(slot) => {
                let (proposal, signers, handed_over) = Default::default();
                let event = BatchCertified { proposal, index: 0, slot, setId: 1, signers, handedOver: handed_over };
                (terms.contracts.attestation_center, event.encode_log_data())
            }
            AdminAction::Jail(controller, jailed) => return set(&mut self.jailed, *controller, *jailed),
            AdminAction::Suspend(controller, until) => {
                self.suspended.insert(*controller, *until);
                return None;
            }
            AdminAction::Commit(members) => {
                if let Some(last) = self.sets.last_mut() {
                    last.superseded = Some(time);
                }
                let members = members.iter().filter(|member| !self.is_jailed(member.controller)).cloned().collect();
                self.sets.push(Set { created: (number, time), superseded: None, members, randomness });
                return None;
            }
        };
        Some(Log { address, data, transaction: B256::with_last_byte(1) })
    }
}

/// Adds or removes an address, which leaves no log.
fn set(addresses: &mut BTreeSet<Address>, address: Address, is_member: bool) -> Option<Log> {
    let _changed = if is_member { addresses.insert(address) } else { addresses.remove(&address) };
    None
}

/// The signers of a certificate, and their weight.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Quorum {
    /// Each signer with its seats, or its power where all members vote. A jailed one counts zero.
    pub signers: Vec<(Address, u64)>,
    /// The denominator of thresholds: all weight, without that of jailed members up to a third.
    pub whole: u64,
    /// The number of signers that have a seat or power, jailed or not.
    pub entitled: usize,
}

impl Quorum {
    /// The weight of the signers.
    #[must_use]
    pub fn signed(&self) -> u64 {
        self.signers.iter().map(|(_, weight)| weight).sum()
    }

    /// Whether this weight approves.
    #[must_use]
    pub fn approves(&self, signed: u64) -> bool {
        3 * signed > 2 * self.whole
    }
}
