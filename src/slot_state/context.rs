//! The context of one slot: its pins, operator set, deadlines and shared records.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use alloy::primitives::{B256, Bytes, U256};
use ditto_chain::Head;
use ditto_daemon::stage::Deadline;
use ditto_protocol::clock::Slot;
use ditto_protocol::committee::{Electorate, Eligibility};
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::paymaster::Payer;
use ditto_protocol::proposal::Pin;
use ditto_protocol::proposed_pins;
use ditto_protocol::task::{Occurrence, Task, WorkflowId};
use ditto_protocol::terms::Terms;
use ditto_workflow::reads::SlotReads;
use ditto_workflow::registry::Workflow;
use ditto_workflow::slot::seed;
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::delay::Delay;
use super::derived::DerivedCell;
use super::gate::Gate;
use super::hints::Hints;
use super::in_flight::InFlight;
use super::loaded_nonces::LoadedNonces;
use super::unexecuted::SlotView;
use crate::load::byte_limit::SlotBytes;
use crate::load::room::Room;
use crate::load::sponsors::Sponsors;

/// A slot as this operator sees it. All work in the slot shares it.
#[derive(Debug)]
pub struct SlotContext {
    pub slot: Slot,
    /// The gas limits and fees of its operations.
    pub terms: Terms,
    /// Its first second, Unix time.
    pub start_seconds: u64,
    /// The target chain's pin.
    pub head: Head,
    /// The pins of all chains.
    pub pins: Vec<Pin>,
    /// Hash of the pins that proposals sign.
    pub pins_hash: B256,
    /// The operator set that is current at the pin.
    pub set: Arc<OperatorSet>,
    /// Performers by rank: indices into the set.
    pub ranks: Vec<usize>,
    /// This operator's rank, if it is a performer.
    pub own_rank: Option<usize>,
    /// This operator's index in the set, if it is a member.
    pub own_index: Option<usize>,
    /// The weights of the members' votes. `None` for a slot that is only run again.
    pub electorate: Option<Electorate>,
    /// Whether its votes count in this slot, and why not.
    pub own_eligibility: Eligibility,
    /// The funds of accounts and paymasters at the pin, in wei, as far as they are known.
    pub funds: Mutex<BTreeMap<Payer, U256>>,
    /// The chain's room for its operations.
    pub room: Arc<Room>,
    /// What a sequencer includes. Set when its plan begins, if the chain has one.
    pub bytes: OnceLock<SlotBytes>,
    /// The chain reads of the slot's runs.
    pub reads: Arc<SlotReads>,
    /// The time that is added to `end`, `proposed_until` and the last proposal.
    pub extension: Duration,
    /// The round trip to the target chain's endpoint; zero if that is nearby.
    pub round_trip: Duration,
    /// The end of the slot. Due occurrences must be found and their code read by then.
    pub end: Deadline,
    /// Work that begins after this time is too late for the last proposal.
    pub proposed_until: Deadline,
    /// Runs must have their results by then, and the operator votes on what it has: half a slot after the end, or in the
    /// middle of a longer validity. Without a quorum, every operator would have to run them again.
    pub results_until: Deadline,
    /// A block of this Unix time should show the slot's operations. Those that it lacks are attempted again.
    pub expected_by: u64,
    /// The end of the operations' validity. Votes are useful until then.
    pub votes_until: Deadline,
    /// In a slot that was planned before it began: until then, its work counts as early.
    pub early_until: Option<Instant>,
    /// Holds results back until the slot has begun.
    pub gate: Arc<Gate>,
    /// What the operator has derived from the chain that ends in its pin. Set when its plan begins.
    pub derived: DerivedCell,
    /// The nonces that its checks read together.
    pub nonces: LoadedNonces,
    /// Findings for the scheduler.
    pub hints: Arc<Hints>,
    /// The paymasters' consent, as far as this operator knows it.
    pub sponsors: Arc<Sponsors>,
    /// Runs proposed occurrences that have no result yet. `None` if this operator has no part in the slot.
    pub unplanned: Option<mpsc::Sender<Unplanned>>,
    /// Set when this operator has a result for every due occurrence, and has approved each of its operations. Then the next
    /// slot may be planned.
    pub finished: CancellationToken,
}

impl SlotContext {
    pub(crate) fn view(&self) -> SlotView {
        let Self { slot, expected_by, results_until, .. } = *self;
        SlotView { slot, pin_time: self.head.timestamp, expected_by, results_until, hints: self.hints.clone() }
    }

    /// The seed of a workflow's `Math.random`: different for every slot and workflow, equal on all operators.
    #[must_use]
    pub fn seed(&self, workflow: WorkflowId) -> B256 {
        seed(self.slot, workflow, self.pins_hash)
    }

    /// The `pins` of this slot's proposals.
    pub(crate) fn signed_pins(&self, target_chain: u64) -> B256 {
        ditto_protocol::proposal::checked_pins(&self.pins, self.pins_hash, target_chain)
    }

    /// The pins that its proposals list.
    pub(crate) fn proposed_pins(&self, target_chain: u64) -> Vec<Pin> {
        proposed_pins(&self.pins, target_chain)
    }

    /// Whose turns and allowances a workflow uses: its account's, until its paymaster has consented.
    pub(crate) fn payer(&self, workflow: &Workflow) -> Payer {
        match workflow.payer() {
            Payer::Paymaster(_) if !self.sponsors.consents(workflow.id) => Payer::Account(workflow.account),
            payer => payer,
        }
    }

    /// Whether a task offers more than the network's tip.
    pub(crate) fn is_tipped(&self, task: &Task) -> bool {
        task.op.max_priority_fee > self.terms.priority_fee_wei.into()
    }

    pub(crate) fn delay(&self) -> Delay {
        Delay { extension: self.extension, round_trip: self.round_trip }
    }

    /// Whether work on the slot is ahead of time.
    #[must_use]
    pub fn is_early(&self) -> bool {
        self.early_until.is_some_and(|until| Instant::now() < until)
    }

    /// A slot without operators, whose deadlines never end.
    pub(crate) fn bare(slot: Slot) -> Self {
        Self {
            slot,
            terms: Terms::default(),
            start_seconds: 0,
            head: Head { number: 5, hash: B256::ZERO, parent: B256::ZERO, timestamp: 0, base_fee: 0 },
            pins: Vec::new(),
            pins_hash: B256::ZERO,
            set: Arc::new(OperatorSet::new(1, Vec::new(), B256::ZERO)),
            ranks: Vec::new(),
            own_rank: None,
            own_index: None,
            electorate: None,
            own_eligibility: Eligibility::Attests,
            funds: Mutex::default(),
            room: Arc::default(),
            reads: Arc::new(SlotReads::new(Arc::default(), &[])),
            extension: Duration::ZERO,
            round_trip: Duration::ZERO,
            end: Deadline::none(),
            proposed_until: Deadline::none(),
            results_until: Deadline::none(),
            expected_by: u64::MAX,
            votes_until: Deadline::none(),
            early_until: None,
            gate: Arc::default(),
            bytes: OnceLock::new(),
            derived: DerivedCell::default(),
            nonces: LoadedNonces::default(),
            hints: Arc::default(),
            sponsors: Arc::default(),
            unplanned: None,
            finished: CancellationToken::new(),
        }
    }
}

/// Proposed occurrences for which this operator has no result yet.
#[derive(Debug)]
pub struct Unplanned {
    pub context: Arc<SlotContext>,
    /// The index of their batch in its proposal.
    pub batch_index: u16,
    /// Each with the signed values of its task.
    pub occurrences: Vec<(Occurrence, Vec<Bytes>)>,
}

/// The least funds for an operation at the pin: the network's gas for validation and submission, at the chain's fee.
pub(crate) fn least_prefund(context: &SlotContext) -> U256 {
    let terms = context.terms;
    let base_fee = context.head.base_fee;
    let gas = terms.verification_gas.saturating_add(terms.pre_verification(&[], base_fee));
    U256::from(gas).saturating_mul(U256::from(terms.least_fee(base_fee)))
}

/// Records due times at which there was nothing to do, once the slot has begun. They are not retried.
pub(crate) async fn close(in_flight: &Arc<InFlight>, due_times: Vec<(WorkflowId, Slot)>, context: &SlotContext) {
    if !due_times.is_empty() {
        let in_flight = in_flight.clone();
        let slot = context.slot;
        let record = async move {
            for (id, due_slot) in due_times {
                in_flight.close(id, due_slot, slot);
            }
        };
        context.gate.pass(record).await;
    }
}
