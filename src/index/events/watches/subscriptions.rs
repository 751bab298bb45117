//! How triggers join and leave the index, and from which block each needs its events.

use std::sync::Arc;

use alloy::eips::BlockNumHash;
use ditto_sandbox::LOG_RANGE_BLOCKS;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::EventFilter;

use super::{BACKLOG, KnownEvents, TriggerId, Watch, Watches};

/// Most dropped triggers whose events are kept for an edit or the end of a pause, and the most bytes of each: 16 MB in all.
const RETIRED: usize = 1_024;
const RETIRED_BYTES: usize = 16 << 10;

impl Watches {
    /// Records that a check needs a live trigger's events after this block. Returns `false` if there is no such trigger,
    /// or if the check should search the few blocks that it lacks.
    pub(crate) fn claim(&mut self, workflow: &Arc<Workflow>, index: u8, filter: &EventFilter, after: u64) -> bool {
        let id = (workflow.id, index);
        let is_near = self.is_near(after);
        let Some(watch) = self.watches.get_mut(&id) else { return false };
        if !watch.is_live || *watch.filter != *filter || (after < watch.known.after && is_near) {
            return false;
        }
        watch.workflow = Some(workflow.clone());
        let previous = std::mem::replace(&mut watch.wanted, after);
        let known = &watch.known;
        // The last run's events stay, because a reorganisation may undo that run when their logs are pruned.
        let keeps_last_run = known.gaps.is_empty() && known.logs.len() < BACKLOG / 2;
        let begin = if !keeps_last_run {
            after
        } else if previous < after {
            previous
        } else {
            known.after.min(after)
        };
        let has_effect = !known.gaps.is_empty() || known.logs.first().is_some_and(|log| log.block_number <= begin);
        if begin < known.after || (begin > known.after && has_effect) {
            self.edit(id, |known| known.begin_after(begin));
        }
        true
    }

    /// Adds a new trigger, with the events that an earlier version has followed. If much is missing, that becomes a gap.
    pub(crate) fn subscribe(&mut self, workflow: &Workflow, index: u8, filter: &EventFilter, after: u64) {
        let id = (workflow.id, index);
        let Some(tip) = self.tip.map(|tip| tip.number) else { return };
        if self.get(id).is_some_and(|watch| *watch.filter == *filter) || self.is_near(after) {
            return;
        }
        let mut known =
            self.inherited(workflow, filter).map_or(KnownEvents::empty(after), |watch| self.copy_events(watch));
        known.begin_after(after);
        let is_live = !known.gaps.is_empty() || !self.is_near(known.to);
        if is_live {
            known.extend(known.to, tip);
        }
        self.insert(id, Watch::new(filter.clone(), known, is_live));
    }

    /// Whether one request usually covers the blocks after this one.
    fn is_near(&self, after: u64) -> bool {
        self.tip.is_none_or(|tip| tip.number.saturating_sub(after) <= LOG_RANGE_BLOCKS)
    }

    /// A trigger with this filter in the workflow's last version, or one that it had before a pause.
    fn inherited(&self, workflow: &Workflow, filter: &EventFilter) -> Option<&Watch> {
        let last = workflow.replaces().iter().max().copied();
        let current = last.into_iter().flat_map(|id| (0..=u8::MAX).filter_map(move |index| self.get((id, index))));
        let retired =
            self.retired.iter().rev().filter(|(id, _)| *id == workflow.id || workflow.replaces().contains(id));
        current.chain(retired.map(|(_, watch)| watch)).find(|watch| *watch.filter == *filter)
    }

    /// Lets the expected triggers become live at a new tip.
    pub(super) fn add_expected(&mut self, tip: BlockNumHash) {
        for (id, (workflow, seconds)) in std::mem::take(&mut self.expected) {
            let filter = workflow.events().find(|(index, _)| *index == id.1).map(|(_, filter)| filter);
            let Some(filter) = filter else { continue };
            if self.get(id).is_some() {
                continue;
            }
            let inherited = self.inherited(&workflow, filter).map(|watch| self.copy_events(watch));
            if inherited.is_none() {
                self.undated.entry(seconds).or_default().push(id);
            }
            let mut known = inherited.unwrap_or(KnownEvents::empty(tip.number));
            known.extend(known.to, tip.number);
            self.insert(id, Watch::new(filter.clone(), known, true));
        }
    }

    /// Sets the start block of the triggers that begin at this time, unless a check has already set it.
    pub(crate) fn set_start(&mut self, seconds: u64, after: u64) {
        for id in self.undated.remove(&seconds).unwrap_or_default() {
            if self.get(id).is_some_and(|watch| watch.is_live && watch.workflow.is_none() && after < watch.known.after)
            {
                self.edit(id, |known| known.begin_after(after));
            }
        }
    }

    /// The latest start time whose block has yet to be found.
    pub(crate) fn next_undated(&mut self) -> Option<u64> {
        let is_unclaimed = |id: &TriggerId| self.watches.get(id).is_some_and(|watch| watch.workflow.is_none());
        self.undated.retain(|_, ids| ids.iter().any(is_unclaimed));
        self.undated.keys().next_back().copied()
    }

    /// Drops a trigger, without reporting that as a change.
    pub(crate) fn forget(&mut self, workflow: &Arc<Workflow>, index: u8) {
        let id = (workflow.id, index);
        self.expected.remove(&id);
        if self.get(id).is_some_and(|watch| watch.workflow.is_none() || watch.belongs_to(workflow)) {
            self.retire(id);
        }
    }

    /// Drops a trigger without reporting a change, whichever workflow it belongs to. A small one can still be inherited.
    pub(crate) fn retire(&mut self, id: TriggerId) {
        if let Some(watch) = self.get(id)
            && watch.known.bytes() <= RETIRED_BYTES
        {
            let copy = Watch::new(EventFilter::clone(&watch.filter), self.copy_events(watch), false);
            self.retired.push_back((id.0, copy));
        }
        if self.retired.len() > RETIRED {
            self.retired.pop_front();
        }
        self.remove_silently(id);
    }
}
