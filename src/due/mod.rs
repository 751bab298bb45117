//! Finds the occurrences that are due in a slot: compares triggers with the slots, the chains and earlier
//! executions.
//!
//! Everything here is a function of the published triggers and of the chains at the slot's pins. So every operator
//! gets the same result, whenever it started and whatever it saw or missed. All remembered data could be read
//! again.
//!
//! The evaluator has the rules for serial workflows: `serial` and `attempts` select their checks, and `history` answers its questions from
//! this operator's indexes. `overlap` has the rules for several operations in flight. If an endpoint does not answer, it is
//! unknown whether an occurrence is due, and the operator abstains.

mod attempts;
mod due_slots;
mod feeds;
mod following;
mod history;
mod logs;
mod old_reads;
mod order;
mod overlap;
mod serial;
mod timers;

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, Bytes};
pub(crate) use attempts::Origin;
use ditto_chain::{Batcher, ChainConfig, ContractsConfig};
use ditto_daemon::stage::Deadline;
pub use ditto_evaluator::Unknown;
use ditto_evaluator::{NotDue, Owed, Stop};
use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::Observation;
use ditto_protocol::network::{NetworkConfig, PinTimes, reads_chain};
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::{Occurrence, WorkflowId};
use ditto_sandbox::ReadAnswer;
use ditto_workflow::reads::ReadCache;
use ditto_workflow::registry::triggers::Span;
use ditto_workflow::registry::{REVERTS, Workflow};
use due_slots::DueSlots;
use old_reads::OldReads;
pub(crate) use order::sort;
use tokio::sync::Semaphore;

use crate::feeds::{Feeds, Inputs};
use crate::index::blocks::Blocks;
use crate::index::events::EventIndex;
use crate::index::executions::Executions;
use crate::index::{IndexOptions, SETTLED_SECONDS};
use crate::observe::failures::{Failures, Work};
use crate::slot_state::context::SlotContext;
use crate::slot_state::derived::{Derived, Lineage};
use crate::slot_state::in_flight::InFlight;

/// An occurrence that is due, or may be.
#[derive(Clone, Debug)]
pub struct Candidate {
    pub occurrence: Occurrence,
    pub workflow: Arc<Workflow>,
    /// The slot whose schedule triggered it: an earlier one if that slot was missed.
    pub due_slot: Slot,
    /// The observations that triggered it.
    pub evidence: Result<Arc<[Observation]>, Unknown>,
    /// The logs that triggered it.
    pub events: Events,
    /// An earlier operation of its workflow may still execute, so this operator runs it only if it is proposed.
    pub in_flight: bool,
}

/// The logs that triggered an occurrence, and its signed values.
#[derive(Clone, Debug, Default)]
pub struct Events {
    /// The values of its feeds.
    pub inputs: Inputs,
    /// Its events, and the state of its run.
    pub owed: Owed,
}

/// What has changed for the scheduler since the last plan.
pub(crate) struct Changes {
    /// Whether blocks of the target chain may have been replaced.
    pub is_reorganised: bool,
    /// The workflows whose records were undone, or whose run has a further operation.
    pub woken: Vec<WorkflowId>,
}

/// Finds the occurrences of slots.
pub struct Occurrences {
    network: Arc<NetworkConfig>,
    configs: Arc<BTreeMap<u64, ChainConfig>>,
    reads: Arc<ReadCache>,
    /// The target chain.
    node: Batcher,
    blocks: Arc<Blocks>,
    executions: Executions,
    entry_point: Address,
    module: Address,
    due_slots: DueSlots,
    /// The event index of each chain.
    events: BTreeMap<u64, Arc<EventIndex>>,
    /// Permits for adding a workflow with `overlap` to these indexes.
    indexing: Semaphore,
    failures: Arc<Failures>,
    lineage: Lineage,
    /// Whether a feed's value is assumed to be new, for a verifier that has none.
    assumes_values: bool,
    feeds: Arc<Feeds>,
    pub(crate) in_flight: Arc<InFlight>,
}

impl Occurrences {
    /// `node` is the target chain's endpoint. Needs a tokio runtime.
    pub(crate) fn new(
        network: Arc<NetworkConfig>,
        configs: Arc<BTreeMap<u64, ChainConfig>>,
        reads: Arc<ReadCache>,
        node: Batcher,
        contracts: ContractsConfig,
        in_flight: Arc<InFlight>,
        index: IndexOptions,
    ) -> Self {
        let ContractsConfig { entry_point, validator_module: module, .. } = contracts;
        Self {
            node: node.clone(),
            failures: index.failures.clone(),
            events: reads
                .chains()
                .iter()
                .map(|(id, node)| (*id, EventIndex::start(node.clone(), &index).into()))
                .collect(),
            blocks: Blocks::new(reads.clone(), index.store.clone()).into(),
            executions: Executions::start(network.clone(), node, contracts, index),
            indexing: Semaphore::new(overlap::INDEXING),
            network,
            configs,
            reads,
            entry_point,
            module,
            due_slots: DueSlots::default(),
            lineage: Lineage::default(),
            assumes_values: false,
            feeds: Arc::default(),
            in_flight,
        }
    }

    /// Saves what this operator must know after a restart.
    pub async fn save(&self) {
        self.in_flight.save().await;
    }

    /// Drops the data that was derived from replaced blocks, and lets the indexes follow a slot's pins.
    pub(crate) async fn begin(&self, context: &SlotContext) -> Changes {
        let pin = (context.slot, BlockNumHash::new(context.head.number, context.head.hash));
        let undone = self.lineage.follow(self.node.rpc(), pin, &context.derived, &self.in_flight, context.end).await;
        self.follow(context);
        let is_reorganised = undone.is_some();
        Changes { is_reorganised, woken: [undone.unwrap_or_default(), self.executions.take_with_parts()].concat() }
    }

    /// The workflows whose multi-operation runs have progressed since the last call, or since [`Self::begin`].
    pub(crate) fn take_with_parts(&self) -> Vec<WorkflowId> {
        self.executions.take_with_parts()
    }

    /// Adds a workflow to the result of the next [`Self::take_with_parts`].
    pub(crate) fn wake_with_parts(&self, workflow: WorkflowId) {
        self.executions.add_with_parts(workflow);
    }

    /// How often the index of executions has lost blocks since the start; `None` until it has reached a pin.
    pub(crate) fn index_gaps(&self) -> Option<u64> {
        self.executions.gaps()
    }

    /// Lets the indexes follow a slot's pins.
    pub(crate) fn follow(&self, context: &SlotContext) {
        self.executions.follow(BlockNumHash::new(context.head.number, context.head.hash));
        for pin in &context.pins {
            self.blocks.note(pin, self.pin_times(pin.chain_id).at(context.slot));
        }
    }

    fn derived(&self, context: &SlotContext) -> Arc<Derived> {
        self.lineage.derived(Some(&context.derived))
    }

    /// Checks whether an occurrence is due. Without an answer by the check's deadline, its evidence is unknown.
    pub(crate) async fn decide(&self, check: &TriggerCheck, context: &SlotContext) -> Result<Candidate, NotDue> {
        let deciding = async {
            self.require_chains(&check.workflow, context)?;
            if check.workflow.is_serial() {
                self.serial(check, context).await
            } else {
                self.overlapping(check, context).await
            }
        };
        let deadline = check.until.unwrap_or(context.end);
        // Pinned, because each move of this future would add its size to the enclosing future.
        let decided = deadline.within(pin!(deciding)).await.unwrap_or_else(|| Err(check.unanswered()));
        self.record_health(check, decided.as_ref().err(), context);
        match decided {
            Ok(due) => Ok(due),
            Err(Stop::NotDue(why)) => Err(why),
            Err(Stop::InFlight) => Ok(Candidate { in_flight: true, ..check.candidate(Err(Unknown)) }),
            Err(Stop::Unknown | Stop::Condition | Stop::NotFinal) => {
                metrics::counter!("ditto_operator_triggers_unknown_total").increment(1);
                Ok(check.candidate(Err(Unknown)))
            }
        }
    }

    /// Counts a check as answered or failed, for the readiness checks. `stop` is `None` if the occurrence is due.
    fn record_health(&self, check: &TriggerCheck, stop: Option<&Stop>, context: &SlotContext) {
        let is_known = !matches!(stop, Some(Stop::Unknown | Stop::Condition | Stop::NotFinal));
        let succeeded = is_known.into();
        let failed = (!is_known).into();
        // An author can make a condition fail, and a sleeper's check needs few reads: neither shows whether due work can be done.
        let only_watches =
            matches!(stop, Some(Stop::Condition | Stop::NotFinal)) || context.hints.is_rechecked(check.workflow.id);
        let old_state = match stop {
            _ if is_known => None,
            // Where finality takes longer than nodes keep state, every block that can be read ends here.
            Some(Stop::NotFinal) if check.workflow.conditions().next().is_some() => {
                Some("the endpoint has not finalized the block that was read".to_owned())
            }
            _ => check.old_reads.failure(),
        };
        match old_state {
            Some(cause) => self.failures.lacks_old_state(check.workflow.id, context.slot, cause),
            // A gap concerns this workflow alone, and has a warning of its own.
            None if !is_known && self.awaits_events(&check.workflow) => {}
            None if only_watches => self.failures.count_watched(check.work(), context.slot, succeeded, failed),
            None => self.failures.count(check.work(), context.slot, succeeded, failed),
        }
    }

    /// Fails unless the slot has the pins that a workflow's triggers need.
    fn require_chains(&self, workflow: &Workflow, context: &SlotContext) -> Result<(), Stop> {
        // A chain that no operator reads never triggers anything, for all operators alike.
        let is_read = |chain| self.configs.contains_key(&chain) && reads_chain(&self.network, chain, context.slot);
        if !workflow.chains().all(is_read) {
            return Err(NotDue::Idle.into());
        }
        let Some(chain) = workflow.chains().find(|chain| pin_of(context, *chain).is_none()) else { return Ok(()) };
        self.failures.explain("triggers wait for a chain", &format!("chain {chain} has no recent block"));
        Err(Stop::Condition)
    }

    /// The occurrences to check for a workflow in a slot.
    pub(crate) fn checks_of(&self, workflow: &Arc<Workflow>, slot: Slot, origin: Origin) -> Vec<TriggerCheck> {
        if workflow.is_serial() {
            return self.serial_check(workflow, slot, origin).into_iter().collect();
        }
        self.overlapping_checks(workflow, slot)
    }

    /// A slot's pin, among the ancestors of a later block.
    pub(crate) async fn pin_in(&self, slot: Slot, tip: Pin) -> Result<Option<Pin>, Unknown> {
        self.blocks.at(tip, self.pin_times(tip.chain_id).at(slot)).await
    }

    fn pin_times(&self, chain_id: u64) -> PinTimes<'_> {
        self.network.pin_times(chain_id, self.configs.get(&chain_id).map_or(0, |config| config.pin_lag_seconds))
    }
}

/// An occurrence, and the spans of which one must fire, the latest first.
pub struct TriggerCheck {
    pub occurrence: Occurrence,
    pub workflow: Arc<Workflow>,
    spans: Vec<Span>,
    /// One of its conditions needs much gas.
    pub(crate) is_heavy: bool,
    /// Its deadline, if that is not the slot's end.
    pub(crate) until: Option<Deadline>,
    origin: Origin,
    old_reads: OldReads,
}

impl TriggerCheck {
    pub(crate) fn new(occurrence: Occurrence, workflow: Arc<Workflow>, spans: Vec<Span>) -> Self {
        Self {
            occurrence,
            workflow,
            spans,
            is_heavy: false,
            until: None,
            origin: Origin::Own,
            old_reads: OldReads::default(),
        }
    }

    /// Why the check stops if its reads get no answer.
    fn unanswered(&self) -> Stop {
        if self.work() == Work::Conditions { Stop::Condition } else { Stop::Unknown }
    }

    /// Whether a call of a condition at a block before the pin has failed.
    pub(crate) fn lacks_old_state(&self) -> bool {
        self.old_reads.failure().is_some()
    }

    pub(crate) fn weighted(self, is_heavy: bool) -> Self {
        Self { is_heavy, ..self }
    }

    /// The due time that a serial workflow's check is about.
    pub(crate) fn due_slot(&self) -> Slot {
        self.spans.first().map_or(self.occurrence.slot, |span| span.last)
    }

    fn candidate(&self, evidence: Result<Vec<Observation>, Unknown>) -> Candidate {
        Candidate {
            occurrence: self.occurrence,
            workflow: self.workflow.clone(),
            due_slot: self.due_slot(),
            evidence: evidence.map(Arc::from),
            events: Events::default(),
            in_flight: false,
        }
    }

    /// The kind of reads that it depends on.
    pub(crate) fn work(&self) -> Work {
        match (self.workflow.events().next(), self.workflow.conditions().next()) {
            (Some(_), _) => Work::Events,
            (None, Some(_)) => Work::Conditions,
            (None, None) => Work::Schedules,
        }
    }
}

fn pin_of(context: &SlotContext, chain_id: u64) -> Option<Pin> {
    context.pins.iter().find(|pin| pin.chain_id == chain_id).copied()
}

/// The result of a call; a call that reverts returns nothing.
fn returned(answer: ReadAnswer) -> Result<Bytes, Unknown> {
    match answer {
        ReadAnswer::Ok(json) => serde_json::from_str(&json).map_err(|_| Unknown),
        ReadAnswer::Reverted(_) => Ok(Bytes::new()),
        ReadAnswer::Failed => Err(Unknown),
    }
}

#[cfg(test)]
mod tests;
