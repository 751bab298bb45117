//! Searches the gaps of all triggers together, from the newest block backwards, when due work leaves room.
//!
//! Backwards, all triggers begin at about the same block, and those with short windows finish first. One filter serves
//! many contracts and events, so it may match logs that no trigger wants. If those are many, its triggers are separated.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use ditto_chain::internal::{Page, Pager, block_at, has_pruned_logs, is_filters_fault, yield_to_due_work};
use ditto_chain::{LogEntry, LogFilter, Rpc, RpcError};
use ditto_workflow::registry::triggers::EventFilter;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use super::known::{Gap, event};
use super::watches::{ALTERNATIVES, Group, TriggerId, Watches, group_of};
use crate::observe::failures::Failures;

/// A page with this many unwanted logs costs more than separate searches would.
const UNWANTED_LOGS: usize = 1_000;
/// After this many refused or wasteful pages, a trigger searches only with its group; after twice as many, alone.
const STRIKES: u8 = 2;
/// Pause after an error.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Pruned blocks are requested again after this time, because a reload may have replaced the endpoint.
const PRUNED_DELAY: Duration = Duration::from_secs(60);
const LOG_INTERVAL: Duration = Duration::from_secs(30);
/// Most workflows that a warning names.
const NAMED: usize = 5;

/// The triggers that can share a filter.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Class {
    /// The first topic that they filter, or 0.
    position: usize,
    /// Set after [`STRIKES`].
    group: Option<Group>,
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
    members: Vec<Member>,
    filter: LogFilter,
    tip: BlockNumHash,
    rewinds: u64,
}

pub(super) struct Backfill {
    rpc: Arc<Rpc>,
    watches: Arc<Mutex<Watches>>,
    failures: Arc<Failures>,
    strikes: BTreeMap<TriggerId, u8>,
    pagers: BTreeMap<Class, Pager>,
    /// Classes take turns, so that a slow one delays the others by one page at a time.
    last_class: Option<Class>,
    logged: Option<Instant>,
}

impl Backfill {
    pub(super) fn new(rpc: Arc<Rpc>, watches: Arc<Mutex<Watches>>, failures: Arc<Failures>) -> Self {
        Self {
            rpc,
            watches,
            failures,
            strikes: BTreeMap::new(),
            pagers: BTreeMap::new(),
            last_class: None,
            logged: None,
        }
    }

    /// `changes` is notified when gaps may have changed.
    pub(super) async fn run(mut self, changes: Arc<Notify>) {
        let mut retried = Instant::now();
        loop {
            while self.has_work() {
                yield_to_due_work(&self.rpc).await;
                let dated = self.date_one().await;
                let searched = match self.next_search() {
                    Some(search) => self.step(&search).await,
                    None => Ok(()),
                };
                let error = dated.and(searched).err();
                self.report(error.as_ref());
                match error {
                    Some(_) => tokio::time::sleep(RETRY_DELAY).await,
                    None => tokio::task::yield_now().await,
                }
            }
            self.strikes.clear();
            self.pagers.clear();
            self.report(None);
            changes.notified().await;
            if retried.elapsed() >= PRUNED_DELAY {
                retried = Instant::now();
                self.mark_pruned(|_| false);
            }
        }
    }

    fn has_work(&self) -> bool {
        let watches = self.watches.lock();
        !watches.undated.is_empty() || watches.incomplete().any(|(_, watch)| watch.known.next_gap().is_some())
    }

    /// Finds the block at which the next undated triggers begin. It decides nothing: a check adds any blocks that are missing.
    async fn date_one(&self) -> Result<(), RpcError> {
        let tip = self.watches.lock().tip;
        let seconds = self.watches.lock().undated.keys().next_back().copied();
        let Some((tip, seconds)) = tip.zip(seconds) else { return Ok(()) };
        let after = block_at(&self.rpc, tip.number, seconds).await?;
        self.watches.lock().date(seconds, after.unwrap_or_default());
        Ok(())
    }

    fn next_search(&mut self) -> Option<Search> {
        let watches = self.watches.lock();
        let mut classes: BTreeMap<Class, Vec<Member>> = BTreeMap::new();
        for (id, watch) in watches.incomplete() {
            let Some(gap) = watch.known.next_gap() else { continue };
            let (group, _) = group_of(&watch.filter);
            let is_separate = self.strikes.get(&id) >= Some(&STRIKES);
            let class = Class { position: group.2, group: is_separate.then_some(group) };
            classes.entry(class).or_default().push(Member { id, filter: watch.filter.clone(), gap });
        }
        let later = classes.keys().find(|class| Some(**class) > self.last_class);
        let class = *later.or(classes.keys().next())?;
        self.last_class = Some(class);
        let mut members = classes.remove(&class)?;
        let filter = shared_filter(&mut members, class.position)?;
        Some(Search { class, members, filter, tip: watches.tip?, rewinds: watches.rewinds })
    }

    async fn step(&mut self, search: &Search) -> Result<(), RpcError> {
        let Search { filter, tip, .. } = search;
        if has_pruned_logs(&self.rpc, filter.from, tip.number).await? {
            self.mark_pruned(|gap| gap.is_pruned || gap.after < filter.from);
            return Ok(());
        }
        match self.pagers.entry(search.class).or_default().last(&self.rpc, *tip, filter).await {
            Ok(page) => self.apply(search, page),
            Err(error) if error.is_pruned() => self.mark_pruned(|gap| gap.is_pruned || gap.after < filter.to),
            Err(error) => {
                if is_filters_fault(&self.rpc, *tip, filter.to, &error).await {
                    self.strike(&search.members);
                }
                return Err(error);
            }
        }
        Ok(())
    }

    fn apply(&mut self, search: &Search, page: Page) {
        let mut watches = self.watches.lock();
        if watches.rewinds != search.rewinds {
            return;
        }
        let mut unwanted = 0;
        for log in page.logs.into_iter().filter_map(LogEntry::from_log) {
            let group = (log.address, log.topics.first().copied().unwrap_or_default(), search.class.position);
            unwanted += usize::from(!watches.add(group, &event(self.rpc.chain(), log)));
        }
        for Member { id, filter, .. } in &search.members {
            if watches.get(*id).is_some_and(|watch| Arc::ptr_eq(&watch.filter, filter)) {
                watches.edit(*id, |known| known.searched(page.from, page.to));
            }
        }
        // A trigger that has left with a full backlog explains the surplus.
        let have_all_stayed =
            search.members.iter().all(|member| watches.get(member.id).is_some_and(|watch| watch.is_live));
        drop(watches);
        if unwanted >= UNWANTED_LOGS && have_all_stayed {
            self.strike(&search.members);
        }
    }

    fn strike(&mut self, members: &[Member]) {
        let mut watches = self.watches.lock();
        for Member { id, .. } in members {
            let strikes = self.strikes.entry(*id).or_default();
            *strikes = strikes.saturating_add(1);
            let gap = watches.get(*id).and_then(|watch| watch.known.gaps.first().copied());
            if let Some(gap) = gap.filter(|_| *strikes >= 2 * STRIKES) {
                watches.detach(*id, gap.after);
            }
        }
    }

    fn mark_pruned(&self, is_pruned: impl Fn(&Gap) -> bool) {
        let mut watches = self.watches.lock();
        for id in watches.incomplete().map(|(id, _)| id).collect::<Vec<_>>() {
            watches.edit(id, |known| known.gaps.iter_mut().for_each(|gap| gap.is_pruned = is_pruned(gap)));
        }
    }

    /// Says on which workflows the operator abstains, and for how many blocks.
    fn report(&mut self, error: Option<&RpcError>) {
        let chain = self.rpc.chain();
        let mut pruned = BTreeSet::new();
        let mut searching = BTreeSet::new();
        let mut blocks = 0;
        for ((workflow, _), watch) in self.watches.lock().incomplete() {
            let gaps = &watch.known.gaps;
            if gaps.iter().any(|gap| gap.is_pruned) {
                pruned.insert(workflow);
            } else {
                searching.insert(workflow);
                blocks = gaps.iter().map(|gap| gap.to - gap.after).sum::<u64>().max(blocks);
            }
        }
        let mut causes = Vec::new();
        if !searching.is_empty() {
            causes.push(format!(
                "on {} until {blocks} more blocks of chain {chain} are searched for events",
                named(&searching)
            ));
        }
        if !pruned.is_empty() {
            causes.push(format!(
                "on {}, because the endpoint of chain {chain} has pruned the logs of their events",
                named(&pruned)
            ));
        }
        let error = error.map(|error| format!(" ({error})")).unwrap_or_default();
        let warning = (!causes.is_empty()).then(|| format!("this operator abstains {}{error}", causes.join(", and ")));
        if let Some(warning) = &warning
            && self.logged.is_none_or(|logged| logged.elapsed() >= LOG_INTERVAL)
        {
            tracing::warn!("{warning}");
            self.logged = Some(Instant::now());
        }
        self.failures.set_unknown_events(chain, warning);
    }
}

/// The filter for the members with the newest gaps, as many as fit into one. It removes the others.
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

fn named(workflows: &BTreeSet<u64>) -> String {
    let ids = workflows.iter().take(NAMED).map(u64::to_string).collect::<Vec<_>>().join(", ");
    match workflows.len() {
        1 => format!("workflow {ids}"),
        count if count <= NAMED => format!("workflows {ids}"),
        count => format!("workflows {ids} and {} more", count - NAMED),
    }
}
