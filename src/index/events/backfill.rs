//! Searches the gaps of all triggers together, from the newest block backwards, when due work leaves room.
//!
//! Backwards, all triggers begin at about the same block, and those with short windows finish first. One filter serves
//! many contracts and events, so it may match logs that no trigger wants. If those are many, its triggers are separated.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::B256;
use ditto_chain::{
    LogEntry, LogFilter, Page, Pager, Rpc, RpcError, block_at, has_pruned_logs, is_filters_fault, yield_to_due_work,
};
use ditto_sandbox::LOG_RANGE_BLOCKS;
use ditto_workflow::registry::triggers::EventFilter;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use super::known::{Gap, event};
use super::warning::warning;
use super::watches::{ALTERNATIVES, Group, TriggerId, Watches, group_of};
use crate::observe::failures::Failures;

/// If a response has this many logs of one event that no trigger wants, separate queries are cheaper.
const UNWANTED_LOGS: usize = 1_000;
/// After this many refusals in a row, a filter is split.
const REFUSALS: u8 = 2;
/// Pause after an error.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Pruned blocks are requested again after pauses that double up to this one. A reload may have replaced the endpoint, or
/// only one of a provider's nodes may lack them.
const MAX_PRUNED_DELAY: Duration = Duration::from_secs(60);
const LOG_INTERVAL: Duration = Duration::from_secs(30);

/// The triggers that can share a filter.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Class {
    /// All triggers with this [`Group::position`].
    Shared(usize),
    /// The triggers of one contract and event.
    Group(Group),
    /// A single trigger, whose filter has all of its topics.
    Alone(TriggerId),
}

/// The narrower class to which a trigger has moved from the shared one.
#[derive(Clone, Copy)]
enum Separation {
    Group,
    Alone,
}

/// The state of a class's search.
#[derive(Default)]
struct Progress {
    pager: Pager,
    refusals: u8,
}

struct Member {
    id: TriggerId,
    /// Identifies the trigger's record, which may be replaced during a request.
    filter: Arc<EventFilter>,
    gap: Gap,
}

/// The next request.
struct Search {
    class: Class,
    /// The first topic that its members filter, or 0.
    position: usize,
    members: Vec<Member>,
    filter: LogFilter,
    tip: BlockNumHash,
    rewinds: u64,
}

pub(super) struct Backfill {
    rpc: Arc<Rpc>,
    watches: Arc<Mutex<Watches>>,
    failures: Arc<Failures>,
    /// The triggers that have left the shared class.
    separated: BTreeMap<TriggerId, Separation>,
    progress: BTreeMap<Class, Progress>,
    /// Classes take turns, so that a slow one delays the others by one page at a time.
    last_class: Option<Class>,
    /// When the warning was last logged.
    logged: Option<Instant>,
}

impl Backfill {
    pub(super) fn new(rpc: Arc<Rpc>, watches: Arc<Mutex<Watches>>, failures: Arc<Failures>) -> Self {
        Self {
            rpc,
            watches,
            failures,
            separated: BTreeMap::new(),
            progress: BTreeMap::new(),
            last_class: None,
            logged: None,
        }
    }

    /// `changes` is notified when gaps may have changed.
    pub(super) async fn run(mut self, changes: Arc<Notify>) {
        let mut retried = Instant::now();
        let mut pruned_delay = RETRY_DELAY;
        loop {
            while self.has_work() {
                let searched = match self.next_search() {
                    Some(search) => self.step(&search).await,
                    None => Ok(()),
                };
                let error = searched.and(self.resolve_start_time().await).err();
                self.report(error.as_ref());
                if error.is_some() {
                    tokio::time::sleep(RETRY_DELAY).await;
                } else {
                    tokio::task::yield_now().await;
                }
            }
            self.separated.clear();
            self.progress.clear();
            self.report(None);
            changes.notified().await;
            if !self.has_pruned_gaps() {
                pruned_delay = RETRY_DELAY;
            } else if retried.elapsed() >= pruned_delay {
                retried = Instant::now();
                pruned_delay = MAX_PRUNED_DELAY.min(2 * pruned_delay);
                self.mark_pruned(|_| false);
            }
        }
    }

    fn has_work(&self) -> bool {
        let mut watches = self.watches.lock();
        watches.next_undated().is_some() || watches.incomplete().any(|(_, watch)| watch.known.next_gap().is_some())
    }

    fn has_pruned_gaps(&self) -> bool {
        self.watches.lock().incomplete().any(|(_, watch)| watch.known.gaps.iter().any(|gap| gap.is_pruned))
    }

    /// Converts the start time of the next undated triggers into a block number. The result need not be exact, because a
    /// check adds any blocks that are missing.
    async fn resolve_start_time(&self) -> Result<(), RpcError> {
        let tip = self.watches.lock().tip;
        let seconds = self.watches.lock().next_undated();
        let Some((tip, seconds)) = tip.zip(seconds) else { return Ok(()) };
        yield_to_due_work(&self.rpc).await;
        let after = block_at(&self.rpc, tip.number, seconds).await?;
        self.watches.lock().set_start(seconds, after.unwrap_or_default());
        Ok(())
    }

    fn next_search(&mut self) -> Option<Search> {
        let watches = self.watches.lock();
        let mut classes: BTreeMap<Class, Vec<Member>> = BTreeMap::new();
        for (id, watch) in watches.incomplete() {
            let Some(gap) = watch.known.next_gap() else { continue };
            let (group, _) = group_of(&watch.filter);
            let class = match self.separated.get(&id) {
                None => Class::Shared(group.position),
                Some(Separation::Group) => Class::Group(group),
                Some(Separation::Alone) => Class::Alone(id),
            };
            classes.entry(class).or_default().push(Member { id, filter: watch.filter.clone(), gap });
        }
        let later = classes.keys().find(|class| Some(**class) > self.last_class);
        let class = *later.or(classes.keys().next())?;
        self.last_class = Some(class);
        let mut members = classes.remove(&class)?;
        let first = members.first()?.filter.clone();
        let (Group { position, .. }, _) = group_of(&first);
        let mut filter = shared_filter(&mut members, position)?;
        if matches!(class, Class::Alone(_)) {
            filter.topics = first.log_topics();
        }
        Some(Search { class, position, members, filter, tip: watches.tip?, rewinds: watches.rewinds })
    }

    /// Queries the newest block range of a search, and applies the result.
    async fn step(&mut self, search: &Search) -> Result<(), RpcError> {
        let Search { filter, tip, .. } = search;
        // Only old ranges yield. The newest blocks are those missed during a restart, and due runs wait for them.
        if filter.to + LOG_RANGE_BLOCKS < tip.number {
            yield_to_due_work(&self.rpc).await;
        }
        if has_pruned_logs(&self.rpc, filter.from, tip.number).await? {
            let last = self.last_pruned_start(search).await?;
            self.mark_pruned(|gap| gap.is_pruned || gap.after < last);
            return Ok(());
        }
        let progress = self.progress.entry(search.class).or_default();
        match progress.pager.last(&self.rpc, *tip, filter).await {
            Ok(page) => {
                progress.refusals = 0;
                self.apply(search, page);
            }
            Err(error) if error.is_pruned() => self.mark_pruned(|gap| gap.is_pruned || gap.after < filter.to),
            Err(error) => {
                if is_filters_fault(&self.rpc, *tip, filter.to, &error).await {
                    progress.refusals += 1;
                }
                if progress.refusals == REFUSALS {
                    progress.refusals = 0;
                    for member in &search.members {
                        self.separate(member.id, search.class);
                    }
                }
                return Err(error);
            }
        }
        Ok(())
    }

    /// Finds the newest of the members' first blocks whose logs are pruned. The oldest one is known to be.
    async fn last_pruned_start(&self, search: &Search) -> Result<u64, RpcError> {
        let starts = Vec::from_iter(search.members.iter().map(|member| member.gap.after + 1).collect::<BTreeSet<_>>());
        let mut pruned = 0;
        let mut kept = starts.len();
        while pruned + 1 < kept {
            let middle = pruned.midpoint(kept);
            if has_pruned_logs(&self.rpc, starts[middle], search.tip.number).await? {
                pruned = middle;
            } else {
                kept = middle;
            }
        }
        Ok(starts[pruned])
    }

    fn apply(&mut self, search: &Search, page: Page) {
        let mut watches = self.watches.lock();
        if watches.rewinds != search.rewinds {
            return;
        }
        // By group: the value in the group's topic of each log that no trigger wants.
        let mut unwanted: BTreeMap<Group, Vec<B256>> = BTreeMap::new();
        for log in page.logs.into_iter().filter_map(LogEntry::from_log) {
            let signature = log.topics.first().copied().unwrap_or_default();
            let group = Group { emitter: log.address, signature, position: search.position };
            let value = log.topics.get(search.position).copied();
            if !watches.add(group, &event(self.rpc.chain(), log)) {
                unwanted.entry(group).or_default().extend(value);
            }
        }
        for Member { id, filter, .. } in &search.members {
            if watches.get(*id).is_some_and(|watch| Arc::ptr_eq(&watch.filter, filter)) {
                watches.edit(*id, |known| known.searched(page.from, page.to));
            }
        }
        drop(watches);
        for (group, values) in unwanted.into_iter().filter(|(_, values)| values.len() >= UNWANTED_LOGS) {
            self.separate_noisy(search, group, &values.into_iter().collect());
        }
    }

    /// Separates the members that made a filter match unwanted logs. These are the members whose first filtered topic
    /// accepts the logs. If there are none, their contract was combined with another member's event or value, and all
    /// members with that contract are separated.
    fn separate_noisy(&mut self, search: &Search, group: Group, values: &BTreeSet<B256>) {
        let accepts_logs = |member: &&Member| {
            let (own, accepted) = group_of(&member.filter);
            own == group && accepted.iter().any(|value| values.contains(value))
        };
        let accepting: Vec<TriggerId> = search.members.iter().filter(accepts_logs).map(|member| member.id).collect();
        if accepting.is_empty() {
            let same_contract = search.members.iter().filter(|member| member.filter.emitter == group.emitter);
            self.separated.extend(same_contract.map(|member| (member.id, Separation::Group)));
        }
        self.separated.extend(accepting.into_iter().map(|id| (id, Separation::Alone)));
    }

    /// Moves a trigger to a narrower class. If the endpoint refuses even the trigger's own filter, the trigger is detached:
    /// its checks then query the logs themselves, and report the error.
    fn separate(&mut self, id: TriggerId, class: Class) {
        let separation = match class {
            Class::Shared(_) => Separation::Group,
            Class::Group(_) | Class::Alone(_) => Separation::Alone,
        };
        self.separated.insert(id, separation);
        let mut watches = self.watches.lock();
        let gap = watches.get(id).and_then(|watch| watch.known.gaps.first().copied());
        if let Some(gap) = gap
            && matches!(class, Class::Alone(_))
        {
            watches.detach(id, gap.after);
        }
    }

    fn mark_pruned(&self, is_pruned: impl Fn(&Gap) -> bool) {
        let mut watches = self.watches.lock();
        for id in watches.incomplete().map(|(id, _)| id).collect::<Vec<_>>() {
            watches.edit(id, |known| {
                for gap in &mut known.gaps {
                    gap.is_pruned = is_pruned(gap);
                }
            });
        }
    }

    /// Logs and publishes the warning about workflows with gaps, or clears it.
    fn report(&mut self, error: Option<&RpcError>) {
        let chain = self.rpc.chain();
        let warning = warning(&self.watches.lock(), chain, error);
        if let Some(warning) = &warning
            && self.logged.is_none_or(|logged| logged.elapsed() >= LOG_INTERVAL)
        {
            tracing::warn!("{warning}");
            self.logged = Some(Instant::now());
        }
        self.failures.set_unknown_events(chain, warning);
    }
}

/// Builds one filter for as many members as fit, those with the newest gaps first. Removes the other members.
fn shared_filter(members: &mut Vec<Member>, position: usize) -> Option<LogFilter> {
    members.sort_by_key(|member| Reverse(member.gap.to));
    let Gap { mut after, to, .. } = members.first()?.gap;
    let mut addresses = BTreeSet::new();
    let mut signatures = BTreeSet::new();
    let mut values = BTreeSet::new();
    members.retain(|Member { filter, gap, .. }| {
        let fits = addresses.len().max(signatures.len()).max(values.len()) < ALTERNATIVES && gap.to >= after;
        if fits {
            after = after.min(gap.after);
            addresses.insert(filter.emitter);
            signatures.insert(filter.signature);
            values.extend(group_of(filter).1.iter().copied());
        }
        fits
    });
    let mut topics = vec![Vec::from_iter(signatures)];
    if position > 0 {
        topics.resize(position, Vec::new());
        topics.push(Vec::from_iter(values));
    }
    Some(LogFilter { address: Vec::from_iter(addresses), topics, from: after + 1, to })
}
