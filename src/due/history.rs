//! Answers the evaluator's questions about a slot, from this operator's indexes and records.

use std::sync::Arc;

use alloy::eips::{BlockId, BlockNumHash};
use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{CursorRecorded, isSpentCall};
use ditto_chain::{LogEntry, LogFilter};
use ditto_evaluator::{AtSlot, Executed, History, Position, Trailer, Window, Windows, outcome_in};
use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::Observation;
use ditto_protocol::network::PinTimes;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::{Occurrence, Share, WorkflowId};
use ditto_sandbox::{Event, Read};
use ditto_workflow::registry::triggers::{Condition, EventFilter};
use ditto_workflow::registry::{Publication, Workflow};

use super::attempts::{AttemptInputs, LastExecution};
use super::old_reads::OldReads;
use super::{Occurrences, Origin, TriggerCheck, Unknown, logs, pin_of, returned};
use crate::index::blocks::Purpose;
use crate::index::events::{EventQuery, EventsError};
use crate::index::executions::{BitmapRange, Needs};
use crate::slot_state::context::SlotContext;

/// The search for a trailer also covers this many earlier slots, because a list's other operations are needed next.
const EARLIER_TRAILERS: Slot = 128;

/// This operator's view of one slot.
#[derive(Clone, Copy)]
pub(super) struct Indexed<'a> {
    occurrences: &'a Occurrences,
    context: &'a SlotContext,
    /// Whether the number of executions matters, and not only the last ones.
    pub needs_count: bool,
    origin: Origin,
    old_reads: Option<&'a OldReads>,
}

impl Occurrences {
    /// The evaluator's rules in a slot.
    pub(super) fn at<'a>(&'a self, context: &'a SlotContext) -> AtSlot<'a, Indexed<'a>> {
        let history = Indexed { occurrences: self, context, needs_count: true, origin: Origin::Own, old_reads: None };
        AtSlot { history, network: &self.network, slot: context.slot, pins: &context.pins }
    }

    /// Like [`Self::at`], with a check's origin and its record of reads at old blocks.
    pub(super) fn checking<'a>(&'a self, check: &'a TriggerCheck, context: &'a SlotContext) -> AtSlot<'a, Indexed<'a>> {
        let mut rules = self.at(context);
        rules.history.origin = check.origin;
        rules.history.old_reads = Some(&check.old_reads);
        rules
    }
}

impl Windows for Indexed<'_> {
    async fn seen(
        &self,
        _: &Workflow,
        trigger: u8,
        event: &EventFilter,
        window: Window,
    ) -> Result<Vec<Observation>, Unknown> {
        logs::seen(&self.occurrences.reads, event, trigger, window).await
    }

    async fn spent(&self, workflow: &Workflow) -> Result<Executed, Unknown> {
        let Self { occurrences, context, .. } = *self;
        occurrences
            .executions
            .bitmap
            .read(BitmapRange::whole_runs(workflow), &occurrences.network.schedule(), context)
            .await
    }
}

impl History for Indexed<'_> {
    fn pin_times(&self, chain: u64) -> PinTimes<'_> {
        self.occurrences.pin_times(chain)
    }

    async fn executions(&self, publication: Publication) -> Result<Executed, Unknown> {
        let succeeded = |slot| self.succeeded(publication.account, Occurrence { workflow: publication.id, slot });
        self.occurrences.executions.read(publication, Needs { count: self.needs_count, succeeded }, self.context).await
    }

    /// An operation executes after its slot's pin and within its last attempt's validity, so its event is searched in these
    /// few blocks, once.
    async fn succeeded(&self, account: Address, execution: Occurrence) -> Result<bool, Unknown> {
        let Self { occurrences, context, .. } = *self;
        let derived = occurrences.derived(context);
        if let Some(success) = derived.outcomes.get(&execution) {
            return Ok(success);
        }
        let success = self.logged_result(account, execution).await?;
        derived.outcomes.insert(execution, success);
        Ok(success)
    }

    async fn is_inherited(&self, account: Address, execution: Occurrence, share: Share) -> Result<bool, Unknown> {
        let Self { occurrences, context, .. } = *self;
        let Some(&module) = occurrences.executions.predecessors(context).await?.first() else { return Ok(false) };
        let number = (U256::from(execution.workflow) << 64) | U256::from(share.code(execution.slot));
        let call = isSpentCall { account, sessionNonce: number };
        occurrences.node.call(module, &call, context.head.hash, None).await.map_err(|_| Unknown)
    }

    async fn trailer(&self, account: Address, execution: Occurrence) -> Result<Arc<Trailer>, Unknown> {
        let trailers = &self.occurrences.executions.trailers;
        if let Some(trailer) = trailers.get(account, execution) {
            return Ok(trailer);
        }
        let topics = vec![vec![CursorRecorded::SIGNATURE_HASH], vec![account.into_word()]];
        let read = |logs: &[LogEntry]| {
            let noted = logs.iter().filter_map(|log| trailers.note(&log.topics, &log.data));
            noted.filter(|(logged, _)| *logged == execution).last().map(|(_, trailer)| trailer)
        };
        let slots = execution.slot.saturating_sub(EARLIER_TRAILERS)..=execution.slot;
        self.find(slots, self.modules().await?, topics, read).await
    }

    async fn has_trailer(&self, account: Address, execution: Occurrence) -> Result<bool, Unknown> {
        let trailers = &self.occurrences.executions.trailers;
        if trailers.get(account, execution).is_some() {
            return Ok(true);
        }
        let topics = vec![vec![CursorRecorded::SIGNATURE_HASH], vec![account.into_word()]];
        let read = |logs: &[LogEntry]| {
            Some(
                logs.iter()
                    .filter_map(|log| trailers.note(&log.topics, &log.data))
                    .any(|(logged, _)| logged == execution),
            )
        };
        let is_logged = self.find(execution.slot..=execution.slot, self.modules().await?, topics, read).await?;
        if !is_logged {
            // Every operation has this log, so pruned logs do not pass for a missing trailer.
            self.logged_result(account, execution).await?;
        }
        Ok(is_logged)
    }

    async fn block_at(&self, pin: Pin, seconds: u64) -> Result<Option<Pin>, Unknown> {
        self.occurrences.blocks.at(pin, seconds).await
    }

    async fn block_time(&self, pin: Pin, number: u64) -> Result<u64, Unknown> {
        self.occurrences.blocks.time(pin, number).await
    }

    async fn logs(
        &self,
        workflow: &Arc<Workflow>,
        trigger: (u8, &EventFilter),
        range: (Position, Pin),
        runs: usize,
    ) -> Result<Vec<Event>, Unknown> {
        let (index, filter) = trigger;
        let (from, pin) = range;
        let event_index = self.occurrences.events.get(&filter.chain_id).ok_or(Unknown)?;
        event_index.events(EventQuery { workflow, index, filter, from, pin, runs }).await.map_err(|error| match error {
            // The search in the background reports it.
            EventsError::Gap => Unknown,
            EventsError::Rpc(error) => self.occurrences.report_log_error(&error),
        })
    }

    async fn answer(&self, condition: &Condition, block: Pin) -> Result<Bytes, Unknown> {
        let Self { occurrences, context, .. } = *self;
        let read = Read::Call { to: condition.target, data: condition.data.clone() };
        if pin_of(context, block.chain_id) != Some(block) {
            // Boxed, so that the checks of other workflows stay small.
            let reading = Box::pin(occurrences.reads.try_at(block, read));
            return returned(self.old_reads.unwrap_or(&OldReads::default()).track(reading).await?);
        }
        returned(context.reads.try_read(block.chain_id, read).await.map_err(|error| {
            occurrences.failures.explain(&format!("cannot evaluate a condition on {}", condition.target), &error);
            Unknown
        })?)
    }

    async fn is_final(&self, chain: u64, number: u64) -> bool {
        let Some(node) = self.occurrences.reads.chains().get(&chain) else { return false };
        let cause = match node.rpc().header(BlockId::finalized()).await {
            Ok(block) if block.number >= number => return true,
            Ok(_) => format!("chain {chain} is late"),
            Err(error) => format!("chain {chain} is late: {error}"),
        };
        self.occurrences.failures.explain("triggers wait for finality", &cause);
        false
    }

    fn has_new_values(&self, workflow: &Workflow, served: Option<Slot>) -> bool {
        self.occurrences.has_new_values(workflow, self.context.slot, |first| served >= Some(first))
    }

    fn is_in_flight(&self, workflow: WorkflowId, executed: Option<Slot>) -> bool {
        self.occurrences.in_flight.executed(workflow, executed);
        self.origin == Origin::Own && self.occurrences.is_in_flight(workflow, self.context)
    }

    fn had_nothing_to_do(&self, workflow: WorkflowId, due_slot: Slot) -> bool {
        self.occurrences.in_flight.had_nothing_to_do(workflow, due_slot)
    }

    fn is_attempted(&self, workflow: &Workflow, due_slot: Slot, could_act: Slot, executed: Option<Slot>) -> bool {
        self.occurrences.is_attempted(workflow, due_slot, could_act, self.context.slot, self.attempt_inputs(executed))
    }

    fn is_continued(&self, workflow: WorkflowId, last: Slot, executed: Option<Slot>) -> bool {
        self.occurrences.is_continued(workflow, last, self.context.slot, self.attempt_inputs(executed))
    }
}

impl Indexed<'_> {
    fn attempt_inputs(&self, executed: Option<Slot>) -> AttemptInputs {
        AttemptInputs { origin: self.origin, executed: LastExecution::Read(executed) }
    }

    /// Whether the EntryPoint's log shows that an execution succeeded.
    async fn logged_result(&self, account: Address, execution: Occurrence) -> Result<bool, Unknown> {
        let topics = vec![vec![UserOperationEvent::SIGNATURE_HASH], Vec::new(), vec![account.into_word()]];
        let modules = self.modules().await?;
        let read = |logs: &[LogEntry]| {
            let outcome = |log: &LogEntry| {
                modules.iter().find_map(|module| outcome_in(*module, &log.topics, &log.data, execution))
            };
            logs.iter().find_map(outcome)
        };
        self.find(execution.slot..=execution.slot, vec![self.occurrences.entry_point], topics, read).await
    }

    /// This network's module, and those of the networks that it succeeds.
    async fn modules(&self) -> Result<Vec<Address>, Unknown> {
        Ok([&[self.occurrences.module], self.occurrences.executions.predecessors(self.context).await?].concat())
    }

    /// Queries these contracts' logs in the blocks in which occurrences of these slots can have executed, and passes them
    /// to `read`. Fails if `read` finds nothing.
    async fn find<T>(
        &self,
        slots: std::ops::RangeInclusive<Slot>,
        contracts: Vec<Address>,
        topics: Vec<Vec<B256>>,
        read: impl Fn(&[LogEntry]) -> Option<T>,
    ) -> Result<T, Unknown> {
        let Self { occurrences, context, .. } = *self;
        let chain_id = occurrences.network.target_chain;
        let pin = pin_of(context, chain_id).ok_or(Unknown)?;
        // An overlapping workflow's occurrence may have been carried over.
        let last_attempt = occurrences.network.last_attempt(*slots.end());
        let (before, last) = tokio::try_join!(
            occurrences.blocks.at_for(Purpose::Execution, pin, occurrences.pin_times(chain_id).at(*slots.start())),
            occurrences.blocks.at_for(Purpose::Execution, pin, occurrences.network.valid_until(last_attempt)),
        )?;
        let from = before.map_or(0, |block| block.number) + 1;
        let filter = LogFilter { address: contracts, topics, from, to: last.ok_or(Unknown)?.number };
        let anchor = BlockNumHash { number: pin.number, hash: pin.hash };
        let logs = occurrences.node.logs(anchor, &filter).await.map_err(|error| {
            occurrences.failures.explain("cannot read the result of an execution", &error);
            Unknown
        })?;
        // The module shows the execution, so there was a log. Without one, the endpoint's answer is incomplete.
        read(&logs).ok_or_else(|| {
            let cause =
                format!("the endpoint has no log for it in blocks {} to {}; is it pruned?", filter.from, filter.to);
            occurrences.failures.explain("cannot read the result of an execution", &cause);
            Unknown
        })
    }
}
