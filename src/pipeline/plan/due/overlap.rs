//! The rules for workflows with `overlap`, and for all workflows in the first edition.
//!
//! - Events count in the **window** of a slot: the blocks after the previous slot's pin, up to its own pin. When an
//!   occurrence is carried over, its window is read again. Events that a reorganisation removed are then missing.
//! - A condition must hold at the pin of the occurrence's slot, and in a later attempt also at that attempt's pin.
//! - A workflow with a limit may execute once in a **period** of as many slots as lie between two attempts. After that
//!   none of its operations is in flight, so the module's spent occurrences are exactly the executed ones.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::B256;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, Region};
use ditto_runtime::stage::Deadline;
use ditto_workflow::registry::triggers::{Limit, Span};
use ditto_workflow::registry::{REVERTS, Workflow};

use super::{Candidate, Fired, Occurrences, Stop, TriggerCheck, Unknown, all_fired, logs, pin_of};
use crate::observe::failures::Work;
use crate::pipeline::ending::NotDue;
use crate::pipeline::messages::SlotContext;

/// Workflows that wait for the index at the same time: half of the checks in progress, so that due ones get through.
pub(super) const INDEXING: usize = 128;
/// Each waits during this part of a slot, because the result of its check waits too.
const WAIT_PERCENT: u64 = 20;

impl Occurrences {
    /// The occurrences to check in a slot: its own, and those that are carried over.
    pub(super) fn overlapping_checks(&self, workflow: &Arc<Workflow>, slot: Slot) -> Vec<TriggerCheck> {
        let schedule = self.network.schedule();
        let lag = self.pace(workflow).pin_lag;
        let attempts = self.network.attempts_in(slot, workflow.events().next().is_some());
        let check = |occurrence, spans| TriggerCheck::new(occurrence, workflow.clone(), spans);
        let may = |span: &Span| workflow.may_be_due(*span, &schedule, lag);
        if let Some(limit) = workflow.limit() {
            // Most workflows with a count have used it up, and stay in the registry.
            if !self.network.ends_period(workflow.id, slot) || self.executions.bitmap.are_used_up(workflow, limit) {
                return Vec::new();
            }
            let periods = (0..attempts.max(1)).zip(self.network.periods(workflow.id, slot));
            let spans = periods.map(|(_, period)| Span { first: *period.start(), last: *period.end() });
            let spans = spans.filter(|span| may(span) && !self.precedes_start(workflow, *span, slot));
            let spans: Vec<Span> = spans.collect();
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

    /// Whether a period's due times all precede the workflow's publication or validity.
    fn precedes_start(&self, workflow: &Workflow, period: Span, slot: Slot) -> bool {
        let schedule = self.network.schedule();
        let lag = self.pace(workflow).pin_lag;
        let first = (period.first..=period.last).find(|slot| workflow.is_open(*slot, &schedule, lag));
        let is_due = first.is_some_and(|first| workflow.may_be_due(Span { first, ..period }, &schedule, lag));
        self.network.edition(slot).rules().prompt_retries && !is_due
    }

    async fn check(&self, check: &TriggerCheck, context: &SlotContext) -> Result<Fired, Unknown> {
        let Some(limit) = check.workflow.limit() else {
            return match check.spans.as_slice() {
                [span] => self.fired(check, *span, context).await,
                _ => Ok(None),
            };
        };
        for span in &check.spans {
            // The latest one decides: an execution that counts against an earlier one also counts against this one.
            if let Some(evidence) = self.fired(check, *span, context).await? {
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
    async fn fired(&self, check: &TriggerCheck, span: Span, context: &SlotContext) -> Result<Fired, Unknown> {
        let workflow = &check.workflow;
        let events = workflow.events().map(|(at, event)| async move {
            let window = self.window(event.chain_id, span, context).await?;
            let seen = logs::seen(&self.reads, event, at, window).await?;
            Ok((!seen.is_empty()).then_some(seen))
        });
        let rules = self.checking(check, context);
        let conditions = workflow.conditions().map(|(at, condition)| rules.holds(condition, at, span.last, 0));
        let (events, conditions) =
            tokio::join!(futures::future::join_all(events), futures::future::join_all(conditions));
        all_fired(events.into_iter().chain(conditions))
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

    /// Returns those carried-over occurrences that the target chain does not show as executed at this block.
    /// Without an answer in time, this is unknown.
    pub async fn unspent(&self, carried: Vec<Candidate>, block: B256, until: Deadline) -> Vec<Candidate> {
        self.executions.bitmap.unspent(&carried, block, until).await
    }

    pub(super) async fn overlapping(&self, check: &TriggerCheck, context: &SlotContext) -> Result<Candidate, Stop> {
        let TriggerCheck { workflow, occurrence, .. } = check;
        if context.edition.rules().suspends_after_reverts && self.is_suspended(workflow, context).await {
            return Err(NotDue::Limited(None).into());
        }
        match self.check(check, context).await {
            Ok(Some(evidence)) => {
                // Boxed, so that the checks of other workflows stay small.
                Box::pin(self.look_up_approved(workflow, context)).await;
                Ok(Candidate { due_slot: occurrence.slot, ..check.candidate(Ok(evidence)) })
            }
            Ok(None) if occurrence.slot == context.slot && self.may_sleep(workflow, context).await => {
                Err(NotDue::NoEvents.into())
            }
            Ok(None) => Err(NotDue::Idle.into()),
            Err(Unknown) => Err(if check.work() == Work::Conditions { Stop::Condition } else { Stop::Unknown }),
        }
    }

    /// Finds out whether a workflow has executed since an approval that has expired. Otherwise its batch gets no discount.
    async fn look_up_approved(&self, workflow: &Workflow, context: &SlotContext) {
        let every = self.network.attempt_every_in(context.slot);
        if !context.edition.rules().discounts || !self.in_flight.has_unexecuted(workflow.id, context.slot, every) {
            return;
        }
        let schedule = self.network.schedule();
        let key = (workflow.id, Region::Whole);
        let reading = self.executions.bitmap.of(key, workflow.account, workflow.published_at, &schedule, context);
        // The run must not miss its slot for this.
        let patience = context.end.remaining().map_or(Duration::MAX, |left| left / 4);
        if let Ok(Ok(executed)) = tokio::time::timeout(patience, reading).await {
            self.in_flight.executed(workflow.id, executed.recent.last().map(|execution| execution.slot));
        }
    }

    /// Whether a workflow is suspended because its last operations reverted. Checked once per period, because each check
    /// queries the chain; until then the last result applies.
    async fn is_suspended(&self, workflow: &Workflow, context: &SlotContext) -> bool {
        let derived = self.derived(context);
        if !self.network.ends_period(workflow.id, context.slot) {
            return derived.suspended.get(&workflow.id) == Some(true);
        }
        let past = pin!(self.past(workflow, context));
        let past = match context.end.remaining() {
            Some(left) => tokio::time::timeout(left / 4, past).await.unwrap_or(Err(Unknown)),
            None => past.await,
        };
        // An unknown result suspends nothing.
        let is_suspended = past.is_ok_and(|past| past.reverted >= REVERTS);
        derived.suspended.insert(workflow.id, is_suspended);
        is_suspended
    }

    /// Whether a workflow can sleep until its next event.
    async fn may_sleep(&self, workflow: &Arc<Workflow>, context: &SlotContext) -> bool {
        let Some(_permit) = workflow.events().next().and_then(|_| self.indexing.try_acquire().ok()) else {
            return false;
        };
        let wait = Duration::from_millis(self.network.slot_seconds * 10 * WAIT_PERCENT);
        // A timeout must not use up the rest of the slot, because the check's result would then be unknown.
        let wait = context.end.remaining().map_or(wait, |left| wait.min(left / 2));
        tokio::time::timeout(wait, self.lacks_events(workflow, context)).await == Ok(Ok(true))
    }

    /// Adds a workflow's triggers to the event index. Returns whether one of them has no event in any window that is still
    /// attempted, so that only a new log can make the workflow due.
    async fn lacks_events(&self, workflow: &Arc<Workflow>, context: &SlotContext) -> Result<bool, Unknown> {
        // One period more than the attempts, because the periods of a limit are irregular after a change of the validity.
        let attempts = self.network.attempts_in(context.slot, true);
        let oldest = (0..=attempts).fold(context.slot, |slot, _| self.network.first_retried_from(slot));
        if oldest == 0 {
            // The first slot's window begins with the chain.
            return Ok(false);
        }
        let triggers = workflow.events().map(|(at, event)| async move {
            let (pin, index) = pin_of(context, event.chain_id).zip(self.events.get(&event.chain_id)).ok_or(Unknown)?;
            let from = self.at(context).position_after(pin, self.pin_times(pin.chain_id).at(oldest - 1)).await?;
            index.since(workflow, (at, event), (from, pin), 0).await.map_err(|_| Unknown)
        });
        Ok(futures::future::try_join_all(triggers).await?.iter().any(Vec::is_empty))
    }
}
