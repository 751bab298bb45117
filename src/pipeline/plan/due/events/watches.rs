//! The waiting events of one chain's triggers, and the lookup from a log to the triggers that it may match.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256};
use ditto_chain::LogFilter;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::Event;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::EventFilter;

/// Most bytes of events that are kept for one chain. Others are read again.
const KEPT_BYTES: usize = 64 << 20;
/// A trigger with this many waiting events, enough for two runs, gets no more from new blocks. It reads them when needed.
const BACKLOG: usize = 1_000;
/// Most values of a topic in a request; geth accepts 1,000. With more, all logs of the event are requested.
const ALTERNATIVES: usize = 500;

/// A workflow, and the index of one of its event triggers.
pub(super) type TriggerId = (WorkflowId, u8);

/// The triggers that share a request: their contract, their event, and the first topic that they filter, or 0.
pub(super) type Group = (Address, B256, usize);

/// A group's triggers, each with a value that it accepts.
type Members = BTreeSet<(B256, TriggerId)>;
const LAST: TriggerId = (WorkflowId::MAX, u8::MAX);

/// The events of a trigger after one block, up to another.
#[derive(Clone, Debug)]
pub(super) struct Known {
    pub after: u64,
    pub to: u64,
    pub logs: Vec<Event>,
}

struct Watch {
    workflow: Arc<Workflow>,
    known: Known,
    /// Whether new blocks are matched against it. Then its events are known up to the tip.
    is_live: bool,
}

impl Watch {
    fn filter(&self, index: u8) -> Option<&EventFilter> {
        self.workflow.events().find(|(at, _)| *at == index).map(|(_, filter)| filter)
    }
}

#[derive(Default)]
pub(super) struct Watches {
    /// The block up to which live triggers are matched.
    pub tip: Option<BlockNumHash>,
    /// The workflows with a live trigger that gained or lost events, or stopped being live.
    pub changed: BTreeSet<WorkflowId>,
    /// The number of live triggers.
    pub live: usize,
    /// Boxed, because a hash table is up to half empty.
    watches: HashMap<TriggerId, Box<Watch>>,
    /// The live triggers, by the values that they accept.
    groups: BTreeMap<Group, Members>,
    bytes: usize,
}

impl Watches {
    fn get(&self, workflow: &Arc<Workflow>, index: u8) -> Option<&Watch> {
        // After a reorganisation, the id may belong to another workflow.
        self.watches.get(&(workflow.id, index)).map(Box::as_ref).filter(|watch| Arc::ptr_eq(&watch.workflow, workflow))
    }

    pub(super) fn len(&self) -> usize {
        self.watches.len()
    }

    pub(super) fn is_live(&self, workflow: &Arc<Workflow>, index: u8) -> bool {
        self.get(workflow, index).is_some_and(|watch| watch.is_live)
    }

    /// The known events of a trigger after a block.
    pub(super) fn known(&self, workflow: &Arc<Workflow>, index: u8, after: u64) -> Known {
        let Some(watch) = self.get(workflow, index).filter(|watch| watch.known.after <= after) else {
            return Known { after, to: after, logs: Vec::new() };
        };
        let to = self.tip.filter(|_| watch.is_live).map_or(watch.known.to, |tip| tip.number).max(after);
        Known { after, to, logs: watch.known.logs.iter().filter(|log| log.block_number > after).cloned().collect() }
    }

    /// Stores a trigger's events. If they reach the tip, it gets those of new blocks from now on.
    pub(super) fn keep(&mut self, workflow: &Arc<Workflow>, (index, filter): (u8, &EventFilter), known: Known) {
        let id = (workflow.id, index);
        let is_live = self.tip.is_some_and(|tip| tip.number == known.to);
        if is_live {
            self.remove_silently(id)
        } else {
            self.remove(id)
        }
        self.make_room();
        self.live += usize::from(is_live);
        if is_live {
            let (group, values) = group_of(filter);
            self.groups.entry(group).or_default().extend(values.iter().map(|value| (*value, id)));
        }
        self.bytes += size(&known.logs);
        self.watches.insert(id, Watch { workflow: workflow.clone(), known, is_live }.into());
    }

    /// The requests that find the logs of all live triggers in these blocks.
    pub(super) fn filters(&self, from: u64, to: u64) -> Vec<(Group, LogFilter)> {
        let filters = self.groups.iter().map(|(&(emitter, signature, position), members)| {
            let distinct = std::iter::successors(members.first(), |(value, _)| members.range((*value, LAST)..).next());
            let values: Vec<B256> = distinct.map(|(value, _)| *value).take(ALTERNATIVES + 1).collect();
            let mut topics = vec![vec![signature]];
            if position > 0 && values.len() <= ALTERNATIVES {
                topics.resize(position, Vec::new());
                topics.push(values);
            }
            ((emitter, signature, position), LogFilter { address: vec![emitter], topics, from, to })
        });
        filters.collect()
    }

    /// Hands a group's log to the triggers that it matches, unless they have it.
    pub(super) fn add(&mut self, group: Group, log: &Event) {
        let Some((value, members)) = log.topics.get(group.2).zip(self.groups.get(&group)) else { return };
        let ids: Vec<TriggerId> = members.range((*value, (0, 0))..=(*value, LAST)).map(|(_, id)| *id).collect();
        for id in ids {
            let Some(watch) = self.watches.get_mut(&id) else { continue };
            let matches = watch.filter(id.1).is_some_and(|filter| filter.matches(log.address, &log.topics));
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
                watch.known.logs.reserve_exact(usize::from(watch.known.logs.is_empty()));
                watch.known.logs.insert(index, log.clone());
                self.changed.insert(id.0);
            }
        }
    }

    /// Lets a group's triggers read the blocks after `to` one by one.
    pub(super) fn detach_group(&mut self, group: Group, to: u64) {
        self.groups.remove(&group).unwrap_or_default().into_iter().for_each(|(_, id)| self.detach(id, to));
    }

    /// Forgets the events after a block, which a reorganisation may have replaced.
    pub(super) fn rewind(&mut self, to: u64) {
        // The time at which these begin may now belong to another block.
        let moved = self.watches.iter().filter(|(_, watch)| watch.known.after > to).map(|(id, _)| *id);
        moved.collect::<Vec<_>>().into_iter().for_each(|id| self.remove(id));
        for ((workflow, _), watch) in &mut self.watches {
            let known = &mut watch.known;
            self.changed.extend(known.logs.last().filter(|log| log.block_number > to).map(|_| *workflow));
            self.bytes -= truncate(&mut known.logs, to);
            known.to = known.to.min(to);
        }
    }

    /// Drops a trigger, without reporting that as a change.
    pub(super) fn forget(&mut self, workflow: &Arc<Workflow>, index: u8) {
        if self.get(workflow, index).is_some() {
            self.remove_silently((workflow.id, index));
        }
    }

    fn remove_silently(&mut self, id: TriggerId) {
        let was_changed = self.changed.contains(&id.0);
        self.remove(id);
        if !was_changed {
            self.changed.remove(&id.0);
        }
    }

    /// Stops matching new blocks against a trigger, whose events are complete up to block `to`.
    fn detach(&mut self, id: TriggerId, to: u64) {
        let Some(watch) = self.watches.get_mut(&id) else { return };
        self.bytes -= truncate(&mut watch.known.logs, to);
        if watch.is_live {
            self.live -= 1;
            self.changed.insert(id.0);
        }
        (watch.is_live, watch.known.to) = (false, to);
        let Some((key, values)) = watch.filter(id.1).map(group_of) else { return };
        let Some(group) = self.groups.get_mut(&key) else { return };
        values.iter().for_each(|value| _ = group.remove(&(*value, id)));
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
        let mut by_size: Vec<_> = self.watches.iter().map(|(id, watch)| (size(&watch.known.logs), *id)).collect();
        by_size.sort_unstable();
        while self.bytes > KEPT_BYTES / 8 * 7
            && let Some((_, id)) = by_size.pop()
        {
            self.remove(id);
        }
    }
}

/// A trigger's group, and the values that it accepts in the group's topic.
fn group_of(filter: &EventFilter) -> (Group, &[B256]) {
    let filtered = (1..).zip(&filter.topics).find(|(_, values)| !values.is_empty());
    let (position, values) =
        filtered.map_or((0, std::slice::from_ref(&filter.signature)), |(position, values)| (position, values));
    ((filter.emitter, filter.signature, position), values)
}

fn size(logs: &[Event]) -> usize {
    logs.iter().map(Event::bytes).sum()
}

/// Removes the logs after a block, and returns their size.
fn truncate(logs: &mut Vec<Event>, to: u64) -> usize {
    size(&logs.split_off(logs.partition_point(|log| log.block_number <= to)))
}
