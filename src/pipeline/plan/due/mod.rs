//! Finds the occurrences that are due in a slot: compares triggers with the slots, the chains and earlier
//! executions.
//!
//! Everything here is a function of the published triggers and of the chains at the slot's pins. So every operator
//! gets the same result, whenever it started and whatever it saw or missed. All remembered data could be read
//! again.
//!
//! - Events count in the **window** of a slot: the blocks after the previous slot's pin, up to its own pin. When an occurrence is
//!   carried over, its window is read again. Events that a reorganisation removed are then missing, and so is the occurrence.
//! - A condition must hold at the pin of the occurrence's slot, and in a later attempt also at that attempt's pin.
//! - A workflow with a limit may execute once in a **period** of as many slots as lie between two attempts. After that time none of
//!   its operations can be in flight any more, so the module's spent occurrences are exactly the executed ones, and a limit is never
//!   exceeded.
//!
//! If an endpoint does not answer, it is unknown whether an occurrence is due, and the operator abstains.

mod blocks;
mod crossing;
mod due_slots;
mod events;
mod executions;
mod feeds;
mod logs;
mod order;
mod overlap;
mod past;
mod serial;
mod timers;
mod waiting;

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, keccak256};
use ditto_chain::{Batcher, ChainConfig, ContractsConfig};
use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::{Observation, Observed};
use ditto_protocol::network::{NetworkConfig, PinTimes};
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::{Occurrence, Region, WorkflowId};
use ditto_runtime::stage::Deadline;
use ditto_sandbox::{Read, ReadAnswer};
use tokio::sync::Semaphore;

use crate::feeds::Feeds;
use crate::observe::failures::{Failures, Work};
pub use crate::pipeline::in_flight::InFlight;
pub use crate::pipeline::messages::Events;
use crate::pipeline::messages::SlotContext;
use blocks::Blocks;
use ditto_workflow::reads::ReadCache;
pub use ditto_workflow::registry::REVERTS;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::{Condition, Limit, Span};
use due_slots::DueSlots;
use events::EventIndex;
use executions::Executions;
pub(crate) use executions::{IndexOptions, open_index};
pub use order::Position;
pub(super) use order::sort;
pub(super) use past::SETTLED_SECONDS;
use past::{Ended, Outcomes};

/// An endpoint did not answer in time, so it is unknown whether a workflow is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a trigger could not be checked")]
pub struct Unknown;

/// An occurrence that is due, or may be.
#[derive(Clone, Debug)]
pub struct Candidate {
    pub occurrence: Occurrence,
    pub workflow: Arc<Workflow>,
    /// The slot whose schedule triggered it: an earlier one if that slot was missed.
    pub due_slot: Slot,
    /// The observations that triggered it.
    pub evidence: Result<Arc<[Observation]>, Unknown>,
    /// The logs that triggered it, in the second edition.
    pub events: Events,
    /// An earlier operation of its workflow may still execute, so this operator neither simulates nor rejects it.
    pub in_flight: bool,
}

/// A checked occurrence; `None` when it is not due.
pub type Checked = (Occurrence, Option<Candidate>);

/// The result of one or more triggers for a span: `None`, or evidence that they fired.
type Fired = Option<Vec<Observation>>;

/// Finds the occurrences of slots.
pub struct Occurrences {
    network: Arc<NetworkConfig>,
    configs: Arc<BTreeMap<u64, ChainConfig>>,
    reads: Arc<ReadCache>,
    /// The target chain.
    node: Batcher,
    blocks: Blocks,
    executions: Executions,
    entry_point: Address,
    module: Address,
    due_slots: DueSlots,
    outcomes: Outcomes,
    /// By chain.
    events: BTreeMap<u64, EventIndex>,
    /// Permits for adding a workflow with `overlap` to these indexes.
    indexing: Semaphore,
    failures: Arc<Failures>,
    ended: Ended,
    feeds: Arc<Feeds>,
    in_flight: Arc<InFlight>,
}

impl Occurrences {
    /// `node` is the target chain's endpoint. Needs a tokio runtime.
    #[must_use]
    pub fn new(
        network: Arc<NetworkConfig>,
        configs: Arc<BTreeMap<u64, ChainConfig>>,
        reads: Arc<ReadCache>,
        node: Batcher,
        contracts: ContractsConfig,
        in_flight: Arc<InFlight>,
    ) -> Self {
        Self::with_index(network, configs, reads, node, contracts, in_flight, IndexOptions::default())
    }

    /// As [`Self::new`], with a stored index of executions.
    pub(crate) fn with_index(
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
            executions: Executions::start(network.clone(), node, contracts, index),
            events: reads.chains().iter().map(|(id, node)| (*id, EventIndex::new(node.clone()))).collect(),
            indexing: Semaphore::new(overlap::INDEXING),
            network,
            configs,
            blocks: Blocks::new(reads.clone()),
            reads,
            entry_point,
            module,
            due_slots: DueSlots::default(),
            outcomes: Outcomes::default(),
            ended: Ended::default(),
            feeds: Arc::default(),
            in_flight,
        }
    }

    /// Saves what this operator must know after a restart.
    pub async fn save(&self) {
        self.in_flight.save().await;
    }

    /// Records the occurrences that are attempted in an overloaded slot.
    pub fn attempts(&self, slot: Slot, due: &[Candidate]) {
        self.in_flight.attempts(slot, due.iter().filter(|due| !due.in_flight).map(|due| due.workflow.id));
    }

    /// The occurrences to check: the slot's own, and those of earlier slots that may be attempted in it, executed
    /// or not.
    pub fn checks<'a>(
        &self,
        workflows: impl Iterator<Item = &'a Arc<Workflow>>,
        context: &SlotContext,
    ) -> Vec<TriggerCheck> {
        self.begin(context);
        workflows.flat_map(|workflow| self.checks_of(workflow, context.slot)).collect()
    }

    /// Lets the indexes follow a slot's pins.
    pub(super) fn begin(&self, context: &SlotContext) {
        if context.edition.rules().one_in_flight {
            self.executions.follow(context);
        }
        for pin in &context.pins {
            self.blocks.note(pin, self.pin_times(pin.chain_id).at(context.slot));
        }
    }

    /// Records due times at which there was nothing to do, once the slot has begun.
    pub(super) async fn record_empty_runs(&self, runs: Vec<(WorkflowId, Slot)>, context: &SlotContext) {
        if !runs.is_empty() {
            let in_flight = self.in_flight.clone();
            let record =
                async move { runs.into_iter().for_each(|(id, due_slot)| in_flight.record_empty_run(id, due_slot)) };
            context.gate.pass(record).await;
        }
    }

    /// Checks whether an occurrence is due. Without an answer by the slot's end, this is unknown.
    pub async fn evaluate(&self, check: TriggerCheck, context: &SlotContext) -> Checked {
        if check.workflow.is_serial(context.edition) {
            return self.evaluate_serial(check, context).await;
        }
        if context.edition.rules().suspends_after_reverts && self.is_suspended(&check.workflow, context).await {
            return (check.occurrence, None);
        }
        let checked = context.end.within(self.check(&check, context)).await.unwrap_or(Err(Unknown));
        self.count(&check, context.slot, checked.is_ok());
        let TriggerCheck { occurrence, workflow, .. } = check;
        if checked == Ok(None) && occurrence.slot == context.slot && workflow.events().next().is_some() {
            self.sleep_without_events(&workflow, context).await;
        }
        let evidence = checked.transpose().map(|evidence| evidence.map(Arc::from));
        let (due_slot, events, in_flight) = (occurrence.slot, Events::default(), false);
        let candidate = |evidence| Candidate { occurrence, workflow, due_slot, evidence, events, in_flight };
        (occurrence, evidence.map(candidate))
    }

    /// Counts a finished check.
    fn count(&self, check: &TriggerCheck, slot: Slot, is_known: bool) {
        self.failures.count(check.work(), slot, is_known.into(), (!is_known).into());
        if !is_known {
            metrics::counter!("ditto_operator_triggers_unknown_total").increment(1);
        }
    }

    /// Returns those carried-over occurrences that the target chain does not show as executed at this block.
    /// Without an answer in time, this is unknown.
    pub async fn unspent(&self, carried: Vec<Candidate>, block: B256, until: Deadline) -> Vec<Candidate> {
        self.executions.bitmap.unspent(&carried, block, until).await
    }

    /// The occurrences to check for a workflow in a slot.
    fn checks_of(&self, workflow: &Arc<Workflow>, slot: Slot) -> Vec<TriggerCheck> {
        if !workflow.is_known_in(self.network.edition(slot)) {
            return Vec::new();
        }
        if workflow.is_serial(self.network.edition(slot)) {
            return self.serial_check(workflow, slot).into_iter().collect();
        }
        let schedule = self.network.schedule();
        let lag = self.pace(workflow).pin_lag;
        let attempts = self.network.attempts_in(slot, workflow.events().next().is_some());
        let check = |occurrence, spans: Vec<Span>| TriggerCheck {
            occurrence,
            workflow: workflow.clone(),
            spans,
            is_heavy: false,
        };
        let may = |span: &Span| workflow.may_be_due(*span, &schedule, lag);
        if let Some(limit) = workflow.limit() {
            // Most workflows with a count have used it up, and stay in the registry.
            if !self.network.ends_period(workflow.id, slot) || self.executions.bitmap.are_used_up(workflow, limit) {
                return Vec::new();
            }
            let periods = (0..attempts.max(1)).zip(self.network.periods(workflow.id, slot));
            let spans = periods.map(|(_, period)| Span { first: *period.start(), last: *period.end() });
            let spans: Vec<Span> = spans.filter(may).collect();
            let due = !spans.is_empty() && workflow.is_open(slot, &schedule, lag);
            let occurrence = Occurrence { workflow: workflow.id, slot };
            return due.then(|| check(occurrence, spans)).into_iter().collect();
        }
        let one = |slot| (Occurrence { workflow: workflow.id, slot }, Span::of(slot));
        let open = |occurrence| !self.in_flight.occurrence_is_over(occurrence);
        let slots = std::iter::once(slot).chain(self.network.earlier_slots(slot, attempts));
        let checks = slots.map(one).filter(|(occurrence, span)| may(span) && open(*occurrence));
        checks.map(|(occurrence, span)| check(occurrence, vec![span])).collect()
    }

    async fn check(&self, check: &TriggerCheck, context: &SlotContext) -> Result<Fired, Unknown> {
        let Some(limit) = check.workflow.limit() else {
            return match check.spans.as_slice() {
                [span] => self.fired(&check.workflow, *span, context).await,
                _ => Ok(None),
            };
        };
        for span in &check.spans {
            // The latest one decides: an execution that counts against an earlier one also counts against this one.
            if let Some(evidence) = self.fired(&check.workflow, *span, context).await? {
                let allowed = self.allowed(&check.workflow, limit, *span, context).await?;
                return Ok(allowed.then_some(evidence));
            }
        }
        Ok(None)
    }

    /// Whether a workflow's limit allows an execution for the triggers that fired in a span.
    async fn allowed(
        &self,
        workflow: &Workflow,
        limit: Limit,
        span: Span,
        context: &SlotContext,
    ) -> Result<bool, Unknown> {
        let schedule = self.network.schedule();
        let (id, account, since) = (workflow.id, workflow.account, workflow.published_at);
        let executed = self.executions.bitmap.of((id, Region::Whole), account, since, &schedule, context).await?;
        let last = executed.recent.last().map(|execution| execution.slot);
        let served = last.is_some_and(|last| last >= span.last);
        let spent = limit.count != 0 && executed.count >= limit.count;
        let after = |last| schedule.start_seconds(last).saturating_add(limit.interval_seconds);
        let soon = last.is_some_and(|last| schedule.start_seconds(span.last) < after(last));
        Ok(!served && !spent && !soon)
    }

    /// The result of the triggers that read a chain, for a span. Called after the others have fired. A trigger that
    /// did not fire decides, even if others are unknown.
    async fn fired(&self, workflow: &Workflow, span: Span, context: &SlotContext) -> Result<Fired, Unknown> {
        let events = workflow.events().map(|(at, event)| async move {
            let window = self.window(event.chain_id, span, context).await?;
            let seen = logs::seen(&self.reads, event, at, window).await?;
            Ok((!seen.is_empty()).then_some(seen))
        });
        let conditions = workflow
            .conditions()
            .map(|(at, condition)| async move { self.holds(condition, at, span.last, context).await });
        let (events, conditions) =
            tokio::join!(futures::future::join_all(events), futures::future::join_all(conditions));
        all(events.into_iter().chain(conditions))
    }

    /// The blocks after the pin of the slot before a span, up to the pin of its last slot.
    async fn window(&self, chain_id: u64, span: Span, context: &SlotContext) -> Result<logs::Window, Unknown> {
        let Some(pin) = pin_of(context, chain_id) else { return Ok(logs::Window::default()) };
        let (before, to) = tokio::try_join!(
            async {
                match span.first.checked_sub(1) {
                    Some(slot) => self.blocks.at(pin, self.pin_times(chain_id).at(slot)).await,
                    None => Ok(None),
                }
            },
            self.blocks.at(pin, self.pin_times(chain_id).at(span.last)),
        )?;
        Ok(logs::Window { after: before.map(|block| block.number), to })
    }

    /// Whether a condition holds for an occurrence of a slot: at that slot's pin, and still at the present one's.
    async fn holds(&self, condition: &Condition, at: u8, slot: Slot, context: &SlotContext) -> Result<Fired, Unknown> {
        // A chain that no operator reads never triggers anything, for all operators alike.
        let Some(pin) = pin_of(context, condition.chain_id) else { return Ok(None) };
        let read = Read::Call { to: condition.target, data: condition.data.clone() };
        let now = returned(context.reads.read(condition.chain_id, read.clone()).await).inspect_err(|_| {
            let call = format!("the endpoint of chain {} fails `eth_call` to {}", condition.chain_id, condition.target);
            self.failures.explain("cannot evaluate a condition", &call);
        })?;
        if !condition.holds(&now) {
            return Ok(None);
        }
        let (block, bytes) = if slot == context.slot {
            (pin, now)
        } else {
            let time = self.pin_times(condition.chain_id).at(slot);
            let Some(block) = self.blocks.at(pin, time).await? else { return Ok(None) };
            (block, returned(self.reads.at(block, read).await)?)
        };
        let seen = Observation {
            trigger: at,
            chain_id: condition.chain_id,
            block_number: block.number,
            block_hash: block.hash,
            observed: Observed::Answer,
            digest: keccak256(&bytes),
        };
        Ok(condition.holds(&bytes).then(|| vec![seen]))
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
    pub(super) is_heavy: bool,
}

impl TriggerCheck {
    pub(super) fn weighted(self, is_heavy: bool) -> Self {
        Self { is_heavy, ..self }
    }

    /// The due time that a serial workflow's check is about.
    pub(crate) fn due_slot(&self) -> Slot {
        self.spans.first().map_or(self.occurrence.slot, |span| span.last)
    }

    /// The kind of reads that it depends on.
    pub(super) fn work(&self) -> Work {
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

/// Combines results: a trigger that did not fire decides first, then an unknown one.
fn all(fired: impl Iterator<Item = Result<Fired, Unknown>>) -> Result<Fired, Unknown> {
    let (mut evidence, mut unknown) = (Vec::new(), false);
    for one in fired {
        match one {
            Ok(Some(seen)) => evidence.extend(seen),
            Ok(None) => return Ok(None),
            Err(Unknown) => unknown = true,
        }
    }
    if unknown {
        return Err(Unknown);
    }
    // Ordered by trigger, whatever their kinds, because the evidence is hashed.
    evidence.sort_by_key(|seen| seen.trigger);
    Ok(Some(evidence))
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
