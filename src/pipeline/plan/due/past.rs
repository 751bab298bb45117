//! Finds out which executions of a workflow succeeded and which reverted.
//!
//! An execution from the module's bitmap has no result yet. An operation executes after its slot's pin and within its
//! last attempt's validity, so its event is searched in these few blocks, once.

use std::pin::pin;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{CursorRecorded, isSpentCall};
use ditto_chain::{LogEntry, LogFilter, OutcomeDecoder};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, Share, WorkflowId};
use ditto_protocol::userop::nonce_keys;
use ditto_workflow::registry::{Publication, REVERTS, Workflow};

use super::executions::Execution;
use super::{Occurrences, Unknown, pin_of};
use crate::cache::Cache;
use crate::pipeline::cursor::Cursor;
use crate::pipeline::messages::SlotContext;

/// Most entries of each cache, in some 10 MB.
const MAX_CACHED: usize = 262_144;
/// Seconds after which no reorganisation changes an execution's result.
pub(crate) const SETTLED_SECONDS: u64 = 3_600;
/// Slots after which a result is read once more, because a reorganisation may have changed it.
const RECENT: Slot = 64;

/// The results of a workflow's executions, including those of earlier publications that it continues.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Past {
    /// Slot of the last execution, with any result.
    pub(super) last: Option<Slot>,
    /// Slot of the last execution that succeeded.
    pub(super) success: Option<Slot>,
    /// The slot of the last success that left no events to the next run.
    pub(super) whole: Option<Slot>,
    /// The last success, which has the cursor.
    pub(super) handled: Option<(Occurrence, Share)>,
    /// The successes after [`Self::whole`], each of which left events, in order.
    pub(super) parts: Vec<Slot>,
    /// Number of later executions of this publication that reverted.
    pub(super) reverted: usize,
    /// Number of successful executions: exact up to the limit's count, and at least that many above it.
    pub(super) successes: u64,
}

/// Whether executions succeeded, and the slots in which that was read.
pub(super) type Outcomes = Cache<Occurrence, (bool, Slot), MAX_CACHED>;
pub(super) type ByWorkflow<T> = Cache<WorkflowId, T, MAX_CACHED>;

impl Occurrences {
    /// The results of a workflow's executions, at the slot's pin.
    pub(super) async fn past(&self, workflow: &Workflow, context: &SlotContext) -> Result<Past, Unknown> {
        let predecessor = |id: &WorkflowId| {
            // Without facts about it, the whole bitmap is read.
            let unknown = Publication { id: *id, published_at: 0, overlap: true, ..workflow.publication() };
            match workflow.predecessors.iter().find(|known| known.id == *id) {
                // In the second edition, runs that left events count only for a version with event triggers.
                Some(known) if known.has_events && !unknown.has_events && !context.edition.rules().takeovers => {
                    Publication { published_at: known.published_at, ..unknown }
                }
                known => known.copied().unwrap_or(unknown),
            }
        };
        let counting = workflow
            .replaces()
            .iter()
            .map(predecessor)
            .chain([workflow.publication()])
            .map(|of| async move { self.executions.of(of, context).await.map(|executed| (of.id, executed)) });
        // A failed read does not cancel the others, which keep their progress.
        let counted = futures::future::join_all(counting).await.into_iter().collect::<Result<Vec<_>, _>>()?;
        let mut executed: Vec<(Occurrence, Execution)> = counted
            .iter()
            .flat_map(|(id, executed)| {
                executed.recent.iter().map(|execution| (Occurrence { workflow: *id, slot: execution.slot }, *execution))
            })
            .collect();
        executed.sort_unstable_by_key(|(occurrence, _)| occurrence.slot);
        let total: u64 = counted.iter().map(|(_, executed)| executed.count).sum();
        let count = workflow.limit().map_or(0, |limit| limit.count);

        let earlier = workflow.options.as_ref().map_or(0, |options| options.earlier.count);
        let successes = total.saturating_add(earlier);
        let last = executed.last().map(|(occurrence, _)| occurrence.slot);
        let mut past = Past { last, successes, ..Past::default() };
        for (occurrence, Execution { share, success, .. }) in executed.into_iter().rev() {
            // The last complete success is known, and whether the count is used up.
            if past.whole.is_some() && past.success.is_some() && (count == 0 || past.successes < count) {
                break;
            }
            if past.whole.is_some() && !share.makes_calls() {
                continue;
            }
            let success = match success {
                Some(success) => success,
                None => self.succeeded(occurrence, workflow.account, context).await?,
            };
            if success {
                past.handled = past.handled.or(Some((occurrence, share)));
                if past.whole.is_none() {
                    match share.leaves_events() {
                        false => past.whole = Some(occurrence.slot),
                        true => past.parts.push(occurrence.slot),
                    }
                }
                // An operation without calls does not count for a limit.
                if share.makes_calls() {
                    past.success = past.success.or(Some(occurrence.slot));
                }
                continue;
            }
            past.successes -= u64::from(share.makes_calls());
            if past.whole.is_none() && past.parts.is_empty() && occurrence.workflow == workflow.id {
                past.reverted += 1;
                if past.reverted >= REVERTS {
                    break;
                }
            }
        }
        past.parts.reverse();
        let has_succeeded = past.handled.is_some_and(|(last, _)| last.workflow == workflow.id);
        if has_succeeded && workflow.paymaster(context.edition).is_some() {
            context.sponsors.has_paid(workflow.id);
        }
        Ok(past)
    }

    /// Whether a workflow with several operations in flight is suspended because the last ones reverted. Checked
    /// once per period, because each check queries the chain; until then the last result applies.
    pub(super) async fn is_suspended(&self, workflow: &Workflow, context: &SlotContext) -> bool {
        if !self.network.ends_period(workflow.id, context.slot) {
            return self.suspended.get(&workflow.id) == Some(true);
        }
        let past = pin!(self.past(workflow, context));
        let past = match context.end.remaining() {
            Some(left) => tokio::time::timeout(left / 4, past).await.unwrap_or(Err(Unknown)),
            None => past.await,
        };
        // An unknown result suspends nothing.
        let is_suspended = past.is_ok_and(|past| past.reverted >= REVERTS);
        self.suspended.insert(workflow.id, is_suspended);
        is_suspended
    }

    /// The result of an execution that the module shows at the slot's pin.
    async fn succeeded(
        &self,
        occurrence: Occurrence,
        account: Address,
        context: &SlotContext,
    ) -> Result<bool, Unknown> {
        // One that was read while it was recent is read once more.
        let is_recent = |slot: Slot| slot < occurrence.slot.saturating_add(RECENT);
        let known =
            self.outcomes.get(&occurrence).filter(|(_, read_in)| is_recent(context.slot) || !is_recent(*read_in));
        if let Some((success, _)) = known {
            return Ok(success);
        }
        let topics = vec![vec![UserOperationEvent::SIGNATURE_HASH], Vec::new(), vec![account.into_word()]];
        let modules = [Some(self.module), self.executions.predecessor(context).await?];
        let read = |log: &LogEntry| modules.iter().flatten().find_map(|module| outcome_in(*module, log, occurrence));
        let success = self.find_log(occurrence, (self.entry_point, topics), read, context).await?;
        self.outcomes.insert(occurrence, (success, context.slot));
        Ok(success)
    }

    /// Whether an execution of a workflow or of its predecessors recorded a cursor, given a module that logs them.
    pub(super) fn has_cursor(&self, workflow: &Workflow, execution: Occurrence) -> bool {
        let mut versions = workflow.predecessors.iter().copied().chain([workflow.publication()]);
        self.network.edition(execution.slot).rules().cursors
            && versions.any(|version| version.id == execution.workflow && version.has_events && !version.overlap)
    }

    /// Whether an execution belongs to the network that this one succeeds, whose cursors are not read.
    pub(super) async fn is_inherited(
        &self,
        workflow: &Workflow,
        execution: Occurrence,
        share: Share,
        context: &SlotContext,
    ) -> Result<bool, Unknown> {
        let Some(module) = self.executions.predecessor(context).await? else { return Ok(false) };
        let number = (U256::from(execution.workflow) << 64) | U256::from(share.code(execution.slot));
        let call = isSpentCall { account: workflow.account, sessionNonce: number };
        self.node.call(module, &call, context.head.hash, None).await.map_err(|_| Unknown)
    }

    /// The cursor of such an execution.
    pub(super) async fn cursor_of(
        &self,
        execution: Occurrence,
        account: Address,
        context: &SlotContext,
    ) -> Result<Cursor, Unknown> {
        if let Some(cursor) = self.executions.cursors.get(account, execution) {
            return Ok(cursor);
        }
        let topics = vec![vec![CursorRecorded::SIGNATURE_HASH], vec![account.into_word()]];
        let read = |log: &LogEntry| {
            self.executions
                .cursors
                .note(&log.topics, &log.data)
                .filter(|(of, _)| *of == execution)
                .map(|(_, cursor)| cursor)
        };
        self.find_log(execution, (self.module, topics), read, context).await
    }

    /// Reads the first suitable log of a contract in the blocks in which an occurrence can have executed.
    async fn find_log<T>(
        &self,
        occurrence: Occurrence,
        (contract, topics): (Address, Vec<Vec<B256>>),
        read: impl Fn(&LogEntry) -> Option<T>,
        context: &SlotContext,
    ) -> Result<T, Unknown> {
        let chain_id = self.network.target_chain;
        let pin = pin_of(context, chain_id).ok_or(Unknown)?;
        // An overlapping workflow's occurrence may have been carried over.
        let last_attempt = self.network.last_attempt(occurrence.slot);
        let (after, last) = tokio::try_join!(
            self.position_after(pin, self.pin_times(chain_id).at(occurrence.slot)),
            self.blocks.at(pin, self.network.valid_until(last_attempt)),
        )?;
        let filter = LogFilter { address: vec![contract], topics, from: after.block, to: last.ok_or(Unknown)?.number };
        let anchor = BlockNumHash { number: pin.number, hash: pin.hash };
        let logs = self.node.logs(anchor, &filter).await.map_err(|error| {
            self.failures.explain("cannot read the result of an execution", &error);
            Unknown
        })?;
        // The module shows the execution, so there was a log. Without one, the endpoint's answer is incomplete.
        logs.iter().find_map(read).ok_or_else(|| {
            let cause =
                format!("the endpoint has no log for it in blocks {} to {}; is it pruned?", filter.from, filter.to);
            self.failures.explain("cannot read the result of an execution", &cause);
            Unknown
        })
    }
}

/// The result in a log for an occurrence's operation. The first one in the workflow's lane belongs to it,
/// because the next operation in that lane is decided only when this one is visible.
fn outcome_in(module: Address, log: &LogEntry, occurrence: Occurrence) -> Option<bool> {
    let outcome = OutcomeDecoder::default().decode(&log.topics, &log.data)?;
    let key: U256 = outcome.nonce >> 64;
    let is_in = |lane| nonce_keys(module, lane).contains(&key);
    (is_in(occurrence.workflow_lane()) || is_in(occurrence.lane())).then_some(outcome.failure.is_none())
}
