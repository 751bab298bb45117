//! The waiting events of one chain's triggers, and the lookup from a log to the triggers that it may match.

mod subscriptions;

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256};
use ditto_chain::LogFilter;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::Event;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::EventFilter;

use super::known::KnownEvents;
use crate::index::blocks::REORG_DEPTH;

/// Most bytes of events that are kept for one chain. Others are read again.
const KEPT_BYTES: usize = 64 << 20;
/// A trigger with this many waiting events, enough for two runs, gets no more from new blocks. It reads them when needed.
const BACKLOG: usize = 1_000;
/// Most values of a topic in a request; geth accepts 1,000. With more, all logs of the event are requested.
pub(super) const ALTERNATIVES: usize = 500;
/// An advance or a check searches this many blocks itself, even at an endpoint with short pages.
pub(super) const SHORT_BLOCKS: u64 = 2 * REORG_DEPTH;

/// A workflow, and the index of one of its event triggers.
pub(super) type TriggerId = (WorkflowId, u8);

/// Identifies the triggers that share a request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Group {
    pub emitter: Address,
    pub signature: B256,
    /// The position of the first topic that they filter by, or 0 if they accept all logs of the event.
    pub position: usize,
}

/// A group's triggers, each with a value that it accepts.
type Members = BTreeSet<(B256, TriggerId)>;
const LAST: TriggerId = (WorkflowId::MAX, u8::MAX);

/// One trigger in the index.
pub(super) struct Watch {
    /// `None` until a check has used a stored trigger.
    workflow: Option<Arc<Workflow>>,
    pub filter: Arc<EventFilter>,
    /// For a live trigger, the tip replaces its `to`.
    pub known: KnownEvents,
    /// The block after which the last check began.
    wanted: u64,
    /// Whether new blocks are matched against it. Only a live trigger has gaps.
    pub is_live: bool,
}

impl Watch {
    pub(super) fn new(filter: EventFilter, known: KnownEvents, is_live: bool) -> Self {
        Self { workflow: None, filter: filter.into(), wanted: known.after, known, is_live }
    }

    /// Compares by identity, because after a reorganisation the id may belong to another workflow.
    fn belongs_to(&self, workflow: &Arc<Workflow>) -> bool {
        self.workflow.as_ref().is_some_and(|own| Arc::ptr_eq(own, workflow))
    }
}

#[derive(Default)]
pub(super) struct Watches {
    /// The block up to which live triggers are matched.
    pub tip: Option<BlockNumHash>,
    /// Up to two earlier tips, in order and at least [`REORG_DEPTH`] apart.
    pub checkpoints: Vec<BlockNumHash>,
    /// The workflows with a live trigger that gained or lost events, or stopped being live.
    pub changed: BTreeSet<WorkflowId>,
    /// The triggers that differ from their stored copies, if there is a store.
    pub unsaved: Option<BTreeSet<TriggerId>>,
    /// The triggers that become live at the next tip, with the Unix time after which their events may wait.
    pub expected: BTreeMap<TriggerId, (Arc<Workflow>, u64)>,
    /// Formerly expected triggers, by that time, until the backfill has found the time's block.
    undated: BTreeMap<u64, Vec<TriggerId>>,
    /// The number of live triggers.
    pub live: usize,
    /// The number of reorganisations so far.
    pub rewinds: u64,
    /// Boxed, because a hash table is up to half empty.
    watches: HashMap<TriggerId, Box<Watch>>,
    /// The live triggers, by the values that they accept.
    groups: BTreeMap<Group, Members>,
    /// The end of the last gap that all triggers got.
    skipped_to: u64,
    /// The triggers with gaps.
    incomplete: BTreeSet<TriggerId>,
    /// Dropped triggers, whose events an edited or resumed workflow can inherit. The oldest comes first.
    retired: VecDeque<(WorkflowId, Watch)>,
    /// The size of all events in `watches`.
    bytes: usize,
}

impl Watches {
    pub(super) fn get(&self, id: TriggerId) -> Option<&Watch> {
        self.watches.get(&id).map(Box::as_ref)
    }

    pub(super) fn len(&self) -> usize {
        self.watches.len() + self.expected.len()
    }

    pub(super) fn ids(&self) -> BTreeSet<TriggerId> {
        self.watches.keys().copied().collect()
    }

    /// Whether all of a trigger's events are known, up to the tip.
    pub(super) fn is_live(&self, workflow: &Arc<Workflow>, index: u8) -> bool {
        let watch = self.get((workflow.id, index));
        watch.is_some_and(|watch| watch.is_live && watch.known.gaps.is_empty() && watch.belongs_to(workflow))
    }

    /// Whether a trigger's first gap is left to the backfill: it is too old for a check to search, or all triggers have it.
    pub(super) fn has_long_gap(&self, workflow: &Arc<Workflow>, index: u8) -> bool {
        let watch = self.get((workflow.id, index)).filter(|watch| watch.belongs_to(workflow));
        let gap = watch.and_then(|watch| watch.known.gaps.first());
        gap.zip(self.tip).is_some_and(|(gap, tip)| gap.after + SHORT_BLOCKS < tip.number || gap.to <= self.skipped_to)
    }

    pub(super) fn incomplete(&self) -> impl Iterator<Item = (TriggerId, &Watch)> {
        self.incomplete.iter().filter_map(|id| Some((*id, self.get(*id)?)))
    }

    /// The known events of a trigger after a block, up to the first gap.
    pub(super) fn known(&self, id: TriggerId, filter: &EventFilter, after: u64) -> KnownEvents {
        let watch = self.get(id).filter(|watch| *watch.filter == *filter && watch.known.after <= after);
        let mut known = watch.map_or(KnownEvents::empty(after), |watch| self.copy_events(watch));
        known.begin_after(after);
        known.end_at_gap();
        known
    }

    fn copy_events(&self, watch: &Watch) -> KnownEvents {
        let to = match self.tip {
            Some(tip) if watch.is_live => tip.number,
            _ => watch.known.to,
        };
        KnownEvents { to, ..watch.known.clone() }
    }

    /// Stores a trigger's events. If they reach the tip, it gets those of new blocks from now on.
    pub(super) fn keep(&mut self, workflow: &Arc<Workflow>, index: u8, filter: &EventFilter, known: KnownEvents) {
        let is_live = self.tip.is_some_and(|tip| tip.number == known.to);
        let watch = Watch { workflow: Some(workflow.clone()), ..Watch::new(filter.clone(), known, is_live) };
        self.insert((workflow.id, index), watch);
    }

    pub(super) fn insert(&mut self, id: TriggerId, watch: Watch) {
        if watch.is_live {
            self.remove_silently(id)
        } else {
            self.remove(id)
        }
        self.make_room();
        if watch.is_live {
            self.live += 1;
            let (group, values) = group_of(&watch.filter);
            self.groups.entry(group).or_default().extend(values.iter().map(|value| (*value, id)));
        }
        self.bytes += watch.known.bytes();
        if !watch.known.gaps.is_empty() {
            self.incomplete.insert(id);
        }
        self.mark_unsaved(id);
        self.watches.insert(id, watch.into());
    }

    fn mark_unsaved(&mut self, id: TriggerId) {
        if let Some(unsaved) = &mut self.unsaved {
            unsaved.insert(id);
        }
    }

    /// Changes what is known of a trigger. Its workflow is woken when its first gap opens, and when its last one closes.
    pub(super) fn edit(&mut self, id: TriggerId, change: impl FnOnce(&mut KnownEvents)) {
        let Some(Watch { known, .. }) = self.watches.get_mut(&id).map(Box::as_mut) else { return };
        self.bytes -= known.bytes();
        change(known);
        self.bytes += known.bytes();
        let has_toggled = if known.gaps.is_empty() { self.incomplete.remove(&id) } else { self.incomplete.insert(id) };
        if has_toggled {
            self.changed.insert(id.0);
        }
        self.mark_unsaved(id);
    }

    /// Records that the live triggers are matched up to this block.
    pub(super) fn reach(&mut self, tip: BlockNumHash) {
        self.tip = Some(tip);
        if self.checkpoints.last().is_none_or(|last| last.number + REORG_DEPTH <= tip.number) {
            self.checkpoints = self.checkpoints.pop().into_iter().chain([tip]).collect();
        }
        self.add_expected(tip);
    }

    /// Gives all live triggers a gap from a block up to the new tip.
    pub(super) fn skip(&mut self, after: u64, to: u64) {
        self.skipped_to = to;
        let live = self.watches.iter().filter(|(_, watch)| watch.is_live).map(|(id, _)| *id);
        for id in live.collect::<Vec<_>>() {
            self.edit(id, |known| known.extend(after, to));
        }
    }

    /// The requests that find the logs of all live triggers in these blocks.
    pub(super) fn filters(&self, from: u64, to: u64) -> Vec<(Group, LogFilter)> {
        let filters = self.groups.iter().map(|(group, members)| {
            let Group { emitter, signature, position } = *group;
            let distinct = std::iter::successors(members.first(), |(value, _)| members.range((*value, LAST)..).next());
            let values: Vec<B256> = distinct.map(|(value, _)| *value).take(ALTERNATIVES + 1).collect();
            let mut topics = vec![vec![signature]];
            if position > 0 && values.len() <= ALTERNATIVES {
                topics.resize(position, Vec::new());
                topics.push(values);
            }
            (*group, LogFilter { address: vec![emitter], topics, from, to })
        });
        filters.collect()
    }

    /// Adds a group's log to the triggers that it matches, unless they already have it. Returns whether it matches any.
    pub(super) fn add(&mut self, group: Group, log: &Event) -> bool {
        let Some((value, members)) = log.topics.get(group.position).zip(self.groups.get(&group)) else { return false };
        let ids: Vec<TriggerId> = members.range((*value, (0, 0))..=(*value, LAST)).map(|(_, id)| *id).collect();
        let mut is_matched = false;
        for id in ids {
            let Some(watch) = self.watches.get_mut(&id) else { continue };
            let matches = watch.filter.matches(log.address, &log.topics);
            is_matched |= matches;
            if !matches || log.block_number <= watch.known.after {
                continue;
            }
            let position = |log: &Event| (log.block_number, log.log_index);
            let Err(index) = watch.known.logs.binary_search_by_key(&position(log), position) else { continue };
            if watch.known.logs.len() >= BACKLOG || self.bytes >= KEPT_BYTES {
                self.detach(id, log.block_number - 1);
            } else {
                self.bytes += log.bytes();
                // Most triggers have one event, and a vector would begin with room for four.
                if watch.known.logs.is_empty() {
                    watch.known.logs.reserve_exact(1);
                }
                watch.known.logs.insert(index, log.clone());
                self.changed.insert(id.0);
                self.mark_unsaved(id);
            }
        }
        is_matched
    }

    /// Gives a group's triggers a gap from a block up to the new tip.
    pub(super) fn skip_group(&mut self, group: Group, after: u64, to: u64) {
        let ids: BTreeSet<TriggerId> = self.groups.get(&group).into_iter().flatten().map(|(_, id)| *id).collect();
        for id in ids {
            self.edit(id, |known| known.extend(after, to));
        }
    }

    /// Forgets the events after a block, which a reorganisation may have replaced.
    pub(super) fn rewind(&mut self, to: u64) {
        self.rewinds += 1;
        self.checkpoints.retain(|checkpoint| checkpoint.number <= to);
        for (_, watch) in &mut self.retired {
            watch.known.end_at(to);
        }
        self.retired.retain(|(_, watch)| watch.known.after <= to);
        for id in self.ids() {
            let Some(Watch { known, wanted, .. }) = self.get(id) else { continue };
            let has_events = known.logs.last().is_some_and(|log| log.block_number > to);
            // The time at which it begins may now belong to another block.
            let has_moved = *wanted > to;
            if known.after > to {
                self.remove(id);
            } else if has_events || known.to > to || !known.gaps.is_empty() {
                self.edit(id, |known| known.end_at(to));
            }
            if has_events || has_moved {
                self.changed.insert(id.0);
            }
        }
    }

    /// Removes a trigger without waking its workflow.
    fn remove_silently(&mut self, id: TriggerId) {
        let was_changed = self.changed.contains(&id.0);
        self.remove(id);
        if !was_changed {
            self.changed.remove(&id.0);
        }
    }

    /// Stops matching new blocks against a trigger. It searches by itself after block `to`, or from its first gap on.
    pub(super) fn detach(&mut self, id: TriggerId, to: u64) {
        self.edit(id, |known| {
            known.to = to;
            known.end_at(to);
            known.end_at_gap();
        });
        let Some(watch) = self.watches.get_mut(&id) else { return };
        if std::mem::take(&mut watch.is_live) {
            self.live -= 1;
            self.changed.insert(id.0);
        }
        let (key, values) = group_of(&watch.filter);
        let Some(group) = self.groups.get_mut(&key) else { return };
        for value in values {
            group.remove(&(*value, id));
        }
        if group.is_empty() {
            self.groups.remove(&key);
        }
    }

    fn remove(&mut self, id: TriggerId) {
        self.detach(id, 0);
        self.watches.remove(&id);
    }

    /// At the limit, evicts the largest backlogs until an eighth is free.
    fn make_room(&mut self) {
        if self.bytes < KEPT_BYTES {
            return;
        }
        let mut by_size: Vec<_> = self.watches.iter().map(|(id, watch)| (watch.known.bytes(), *id)).collect();
        by_size.sort_unstable();
        while self.bytes > KEPT_BYTES / 8 * 7
            && let Some((_, id)) = by_size.pop()
        {
            self.remove(id);
        }
    }
}

/// A trigger's group, and the values that it accepts in the group's topic.
pub(super) fn group_of(filter: &EventFilter) -> (Group, &[B256]) {
    let filtered = (1..).zip(&filter.topics).find(|(_, values)| !values.is_empty());
    let (position, values) = match filtered {
        Some((position, values)) => (position, values.as_slice()),
        None => (0, std::slice::from_ref(&filter.signature)),
    };
    (Group { emitter: filter.emitter, signature: filter.signature, position }, values)
}
