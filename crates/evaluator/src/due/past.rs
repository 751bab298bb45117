//! Summarises a workflow's executions: which due times are served, what is left, and how many have reverted.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::Arc;

use alloy::primitives::Address;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, Share, WorkflowId};
use ditto_protocol::userop::Sequences;
use ditto_workflow::registry::due_slots::Pace;
use ditto_workflow::registry::{Publication, Workflow};

use super::AtSlot;
use super::history::{Execution, History, Unknown};
use crate::list::{Key, MAX_ITEMS};
use crate::owed::Progress;
use crate::trailer::{Part, Trailer};

/// The results of a workflow's executions, including those of earlier publications that it continues.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Past {
    /// Slot of the last execution, with any result.
    pub last: Option<Slot>,
    /// Slot of the last success that counts towards the limit.
    pub success: Option<Slot>,
    /// The due times up to this slot are served. It is that of the last success that left nothing or, if the last run has
    /// parts, that of its first operation.
    pub whole: Option<Slot>,
    /// The last success, which has the cursor.
    pub handled: Option<(Occurrence, Share)>,
    /// Its trailer, if it left something or follows a success that did.
    pub trailer: Option<Arc<Trailer>>,
    /// The last successes that left something, in order.
    pub parts: Vec<Slot>,
    /// Number of later executions of this publication that reverted.
    pub reverted: usize,
    /// Number of successes that count: exact up to the limit's count, and at least that many above it.
    pub successes: u64,
    /// The sequence numbers that follow this publication's own executions.
    pub sequences: Option<Sequences>,
}

/// The executions of all versions of a workflow.
#[derive(Default)]
struct AllVersions {
    /// The recent ones, in order.
    executed: Vec<(Occurrence, Execution)>,
    /// The number of those that count.
    total: u64,
    sequences: Option<Sequences>,
}

impl Past {
    /// The last success's place in its run, if the run has several operations.
    #[must_use]
    pub fn part(&self) -> Option<&Part> {
        self.trailer.as_ref()?.part.as_ref()
    }

    /// The slot that shows which due time the last counted run served. For a schedule, that is the slot of the run's first
    /// operation, because the one that counts may come after the next due time.
    pub(super) fn counted_run(&self, workflow: &Workflow) -> Option<Slot> {
        let part = self.part().filter(|part| part.is_counted && workflow.is_scheduled());
        self.success.map(|success| part.map_or(success, |part| part.first.min(success)))
    }

    /// Whether a due time is not served yet, and keeps the workflow's `interval`.
    #[must_use]
    pub fn allows(&self, workflow: &Workflow, due_slot: Slot, pace: &Pace) -> bool {
        workflow.allows(due_slot, self.whole, self.counted_run(workflow), pace)
    }

    /// Whether the last success left events or items.
    #[must_use]
    pub fn has_backlog(&self) -> bool {
        self.handled.is_some_and(|(_, share)| share.leaves_events())
    }

    /// Whether a workflow has executed as often as its `count` allows.
    #[must_use]
    pub fn is_used_up(&self, workflow: &Workflow) -> bool {
        workflow.limit().is_some_and(|limit| limit.count != 0 && self.successes >= limit.count)
    }
}

impl<H: History> AtSlot<'_, H> {
    /// The results of a workflow's executions, at the slot's pin.
    ///
    /// # Errors
    /// When an endpoint does not answer.
    pub async fn past(&self, workflow: &Workflow) -> Result<Past, Unknown> {
        let AllVersions { executed, total, sequences } = self.executions(workflow).await?;
        let count = workflow.limit().map_or(0, |limit| limit.count);
        let earlier = workflow.options.as_ref().map_or(0, |options| options.earlier.count);
        let last = executed.last().map(|(occurrence, _)| occurrence.slot);
        let mut past = Past { last, successes: total.saturating_add(earlier), sequences, ..Past::default() };
        let has_parts = executed.iter().any(|(_, execution)| execution.share.leaves_events());
        // Whether the success before the last one left something; `None` until that is known.
        let mut follows_part = if has_parts { None } else { Some(false) };
        for (occurrence, Execution { share, success, .. }) in executed.iter().copied().rev() {
            let knows_last_run = past.whole.is_some() && follows_part.is_some();
            if knows_last_run && past.success.is_some() && (count == 0 || past.successes < count) {
                break;
            }
            if knows_last_run && !share.makes_calls() {
                continue;
            }
            let success = match success {
                Some(success) => success,
                None => self.history.succeeded(workflow.account, occurrence).await?,
            };
            if success {
                if follows_part.is_none() && past.handled.is_some() {
                    follows_part = Some(share.leaves_events());
                }
                past.add_earlier_success(occurrence, share);
                continue;
            }
            past.successes -= u64::from(share.makes_calls());
            if past.handled.is_none() && occurrence.workflow == workflow.id {
                past.reverted += 1;
                // A suspended run stays open until its deadline, because a new version would continue it.
                if past.reverted >= super::reverts::suspending_reverts(workflow) && !has_parts {
                    break;
                }
            }
        }
        past.parts.reverse();
        if past.has_backlog() || follows_part == Some(true) {
            past.trailer = Box::pin(self.trailer_of_part(workflow, &past)).await?;
            past.whole = past.part().map(|part| part.first).or(past.whole);
        }
        Ok(past)
    }

    async fn executions(&self, workflow: &Workflow) -> Result<AllVersions, Unknown> {
        let predecessor = |id: &WorkflowId| {
            // If the predecessor's publication is unknown, its whole bitmap is read.
            let fallback = Publication { id: *id, published_at: 0, overlap: true, ..workflow.publication() };
            workflow.predecessors.iter().copied().find(|version| version.id == *id).unwrap_or(fallback)
        };
        let versions = workflow.replaces().iter().map(predecessor).chain([workflow.publication()]);
        let reads = versions.map(|version| async move {
            self.history.executions(version).await.map(|executed| (version.id, executed))
        });
        let mut all = AllVersions::default();
        // A failed read does not cancel the others, which keep their progress.
        for read in futures::future::join_all(reads).await {
            let (id, executed) = read?;
            all.total += executed.count;
            if id == workflow.id {
                all.sequences = executed.sequences;
            }
            let dated = |execution: Execution| (Occurrence { workflow: id, slot: execution.slot }, execution);
            all.executed.extend(executed.recent.into_iter().map(dated));
        }
        all.executed.sort_unstable_by_key(|(occurrence, _)| occurrence.slot);
        Ok(all)
    }

    /// The trailer of the last success, if that was made under rules that record parts.
    async fn trailer_of_part(&self, workflow: &Workflow, past: &Past) -> Result<Option<Arc<Trailer>>, Unknown> {
        let Some((last, share)) = past.handled else { return Ok(None) };
        let is_serial = version(workflow, last.workflow).is_some_and(|version| !version.overlap);
        if !is_serial
            || last.slot < self.network.editions().trailers_since()
            || !self.reads_trailer(workflow, last, share).await?
        {
            return Ok(None);
        }
        self.history.trailer(workflow.account, last).await.map(Some)
    }

    /// Whether a success's trailer decides what is left. That of a preceding network counts too, or a run that
    /// continues across an account's move would pay its first items again.
    pub(super) async fn reads_trailer(
        &self,
        workflow: &Workflow,
        execution: Occurrence,
        share: Share,
    ) -> Result<bool, Unknown> {
        if !self.history.is_inherited(workflow.account, execution, share).await? {
            return Ok(true);
        }
        Box::pin(self.history.has_trailer(workflow.account, execution)).await
    }

    /// The items that this version's last operation tried to execute, with any result.
    pub(super) async fn last_items(&self, workflow: &Workflow, past: &Past) -> Result<Vec<Key>, Unknown> {
        let Some(slot) = past.last else { return Ok(Vec::new()) };
        let last = Occurrence { workflow: workflow.id, slot };
        if !self.history.has_trailer(workflow.account, last).await? {
            return Ok(Vec::new());
        }
        let trailer = self.history.trailer(workflow.account, last).await?;
        Ok(trailer.part.as_ref().map_or_default(|part| part.executed.clone()))
    }

    /// Adds the items that the last success and the operations before it have handled.
    pub(super) async fn add_handled(
        &self,
        workflow: &Workflow,
        past: &Past,
        progress: &mut Progress,
    ) -> Result<(), Unknown> {
        let mut handled = BTreeSet::new();
        progress.previous = past.handled.map(|(last, _)| last);
        if let Some(last) = progress.previous {
            walk_run(&self.history, workflow.account, last, |part| {
                if handled.is_empty() {
                    progress.open_before = part.open_before();
                }
                handled.extend(part.keys().cloned());
                if handled.len() > MAX_ITEMS { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            })
            .await?;
        }
        progress.handled = handled;
        Ok(())
    }
}

/// Visits the parts of a run, from its operation `last` back to the first. Each trailer names its predecessor, so a missing
/// log is noticed.
///
/// # Errors
/// When a trailer cannot be read, or has no part.
pub async fn walk_run(
    history: &impl History,
    account: Address,
    last: Occurrence,
    mut visit: impl FnMut(&Part) -> ControlFlow<()>,
) -> Result<(), Unknown> {
    let mut next = Some(last);
    while let Some(operation) = next {
        let trailer = history.trailer(account, operation).await?;
        let part = trailer.part.as_ref().ok_or(Unknown)?;
        if visit(part).is_break() {
            break;
        }
        next = part.previous.filter(|previous| previous.slot < operation.slot);
    }
    Ok(())
}

impl Past {
    fn add_earlier_success(&mut self, occurrence: Occurrence, share: Share) {
        self.handled = self.handled.or(Some((occurrence, share)));
        if self.whole.is_none() {
            if share.leaves_events() {
                self.parts.push(occurrence.slot);
            } else {
                self.whole = Some(occurrence.slot);
            }
        }
        if share.makes_calls() {
            self.success = self.success.or(Some(occurrence.slot));
        }
    }
}

/// A workflow's own publication, or that of a predecessor.
pub(super) fn version(workflow: &Workflow, id: WorkflowId) -> Option<Publication> {
    workflow.predecessors.iter().copied().chain([workflow.publication()]).find(|version| version.id == id)
}
