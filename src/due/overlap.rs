//! Selects the checks of workflows with `overlap`, and has the evaluator decide.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::B256;
use ditto_daemon::stage::Deadline;
use ditto_evaluator::overlapping_attempts;
use ditto_protocol::clock::Slot;
use ditto_workflow::registry::{REVERTS, Workflow};

use super::{Candidate, NotDue, Occurrences, Stop, TriggerCheck, Unknown, pin_of};
use crate::index::events::EventQuery;
use crate::index::executions::{BitmapRange, SPENT};
use crate::slot_state::context::SlotContext;

/// Workflows that wait for the index at the same time: half of the checks in progress, so that due ones get through.
pub(super) const INDEXING: usize = 128;
/// Each waits during this part of a slot, because the result of its check waits too.
const WAIT_PERCENT: u64 = 20;

impl Occurrences {
    /// The occurrences to check in a slot: its own, and those that are carried over.
    pub(super) fn overlapping_checks(&self, workflow: &Arc<Workflow>, slot: Slot) -> Vec<TriggerCheck> {
        // Most workflows with a count have used it up, and stay in the registry.
        if workflow.limit().is_some_and(|limit| self.executions.bitmap.are_used_up(workflow, limit)) {
            return Vec::new();
        }
        let mut attempts = overlapping_attempts(&self.network, workflow, slot, self.pace(workflow).pin_lag);
        attempts
            .retain(|(occurrence, _)| workflow.limit().is_some() || !self.in_flight.occurrence_is_over(*occurrence));
        attempts.into_iter().map(|(occurrence, spans)| TriggerCheck::new(occurrence, workflow.clone(), spans)).collect()
    }

    /// Returns those carried-over occurrences that the target chain does not show as executed at this block.
    /// Without an answer in time, this is unknown.
    pub async fn unspent(&self, carried: Vec<Candidate>, block: B256, until: Deadline) -> Vec<Candidate> {
        let chunks = carried.chunks(SPENT).map(|chunk| self.unspent_of(chunk, block, until));
        futures::future::join_all(chunks).await.concat()
    }

    /// [`Self::unspent`] for one call. If the endpoint does not answer in time, it is unknown whether these are due, but others are
    /// not affected.
    async fn unspent_of(&self, chunk: &[Candidate], block: B256, until: Deadline) -> Vec<Candidate> {
        let (accounts, numbers) =
            chunk.iter().map(|candidate| (candidate.workflow.account, candidate.occurrence.number())).collect();
        // The next slot waits for its plan.
        let answer = if until.expired() {
            None
        } else {
            until.within(self.executions.bitmap.are_spent(accounts, numbers, block)).await
        };
        let error = match answer {
            Some(Ok(spent)) => {
                let open = chunk.iter().zip(spent).filter(|(_, spent)| !spent);
                return open.map(|(candidate, _)| candidate.clone()).collect();
            }
            Some(Err(error)) => error.to_string(),
            None => "the slot is over".to_owned(),
        };
        tracing::warn!(occurrences = chunk.len(), error, "cannot read which earlier occurrences have executed");
        // Occurrences with unknown triggers are already counted.
        let uncounted = chunk.iter().filter(|candidate| candidate.evidence.is_ok()).count();
        metrics::counter!("ditto_operator_triggers_unknown_total").increment(uncounted as u64);
        chunk.iter().map(|candidate| Candidate { evidence: Err(Unknown), ..candidate.clone() }).collect()
    }

    pub(super) async fn overlapping(&self, check: &TriggerCheck, context: &SlotContext) -> Result<Candidate, Stop> {
        let TriggerCheck { workflow, occurrence, .. } = check;
        if self.is_suspended(workflow, context).await {
            return Err(NotDue::Limited(None).into());
        }
        match self.checking(check, context).overlapping(workflow, &check.spans).await {
            Ok(Some(evidence)) => {
                // Boxed, so that the checks of other workflows stay small.
                Box::pin(self.look_up_approved(workflow, context)).await;
                Ok(Candidate { due_slot: occurrence.slot, ..check.candidate(Ok(evidence)) })
            }
            Ok(None) if occurrence.slot == context.slot && self.may_sleep(workflow, context).await => {
                Err(NotDue::NoEvents.into())
            }
            Ok(None) => Err(NotDue::Idle.into()),
            Err(Unknown) => Err(check.unanswered()),
        }
    }

    /// Finds out whether a workflow has executed since an approval that has expired. Otherwise its batch gets no discount.
    async fn look_up_approved(&self, workflow: &Workflow, context: &SlotContext) {
        let every = self.network.attempt_every_in(context.slot);
        if !self.in_flight.has_unexecuted(workflow.id, context.slot, every) {
            return;
        }
        let schedule = self.network.schedule();
        let reading = self.executions.bitmap.read(BitmapRange::whole_runs(workflow), &schedule, context);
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
        if workflow.events().next().is_none() {
            return false;
        }
        let Ok(_permit) = self.indexing.try_acquire() else { return false };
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
        let triggers = workflow.events().map(|(trigger, event)| async move {
            let (pin, index) = pin_of(context, event.chain_id).zip(self.events.get(&event.chain_id)).ok_or(Unknown)?;
            let from = self.at(context).position_after(pin, self.pin_times(pin.chain_id).at(oldest - 1)).await?;
            let query = EventQuery { workflow, index: trigger, filter: event, from, pin, runs: 0 };
            // After an error the workflow only stays awake, and its checks read their own logs.
            index.events(query).await.map_err(|_| Unknown)
        });
        Ok(futures::future::try_join_all(triggers).await?.iter().any(Vec::is_empty))
    }
}
