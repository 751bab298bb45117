//! Finds the events that wait for serial workflows, on one chain.
//!
//! The logs of new blocks are requested once for all triggers of an event. So requests do not grow with the number of
//! triggers, and an idle trigger needs no evaluation. `store` keeps the result across restarts.
//!
//! A check queries a short range by itself. A long range, or the blocks that the operator has missed, become a gap that
//! `backfill` searches for all triggers together. Until then, the operator abstains on the workflows with gaps.
//!
//! An endpoint may return a block's logs late, which cannot always be detected. So the next slot reads each block again.

mod backfill;
mod known;
mod own_search;
mod store;
mod warning;
mod watches;

use std::sync::Arc;

use alloy::eips::BlockNumHash;
use backfill::Backfill;
use ditto_chain::{Batcher, LogEntry, RpcError, has_pruned_logs, is_filters_fault, page_blocks};
use ditto_evaluator::Position;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::{Event, LOG_RANGE_BLOCKS, next_run};
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::EventFilter;
use known::{KnownEvents, event};
use own_search::OwnSearch;
use parking_lot::{Mutex, MutexGuard};
use store::EventStore;
use tokio::sync::Notify;
use tokio::task::JoinSet;
use watches::{SHORT_BLOCKS, Watches};

use super::blocks::REORG_DEPTH;
use super::executions::IndexOptions;

/// Blocks between two rereads of all recent blocks. Groups that are too large for a filter are left out, because their
/// answers would be too.
const REREAD_BLOCKS: u64 = 16;
/// An endpoint at its rate limit may never finish an advance within a slot. After this many attempts, a gap replaces it.
const ATTEMPTS: u8 = 4;

/// Why a trigger's events are unknown.
#[derive(Debug, thiserror::Error)]
pub(crate) enum EventsError {
    #[error("some of its blocks are not searched yet")]
    Gap,
    #[error(transparent)]
    Rpc(#[from] RpcError),
}

/// A request for one trigger's events.
#[derive(Clone, Copy)]
pub(crate) struct EventQuery<'a> {
    pub workflow: &'a Arc<Workflow>,
    /// The trigger's index in the workflow.
    pub index: u8,
    pub filter: &'a EventFilter,
    /// The first position of interest.
    pub from: Position,
    /// The last block of interest.
    pub pin: Pin,
    /// The search may stop once it has more events than this many runs can handle.
    pub runs: usize,
}

/// The outcome of the last calls of [`EventIndex::advance`].
#[derive(Default)]
struct LastAdvance {
    /// The block after which the last complete advance began.
    after: Option<u64>,
    /// The attempts since then that were cancelled, or are in progress.
    unfinished: u8,
    /// The endpoint's error, if it has refused even the simplest search since then.
    outage: Option<RpcError>,
}

/// The events of all triggers on one chain.
pub(crate) struct EventIndex {
    node: Batcher,
    watches: Arc<Mutex<Watches>>,
    /// Locked during an advance.
    advancing: tokio::sync::RwLock<LastAdvance>,
    /// Wakes the backfill task. `None` if there is none, and checks search the gaps themselves.
    backfill: Option<Arc<Notify>>,
    _tasks: JoinSet<()>,
}

impl EventIndex {
    /// Needs a tokio runtime.
    pub(crate) fn start(node: Batcher, options: &IndexOptions) -> Self {
        let stored = options.store.clone().map(|writer| EventStore::load(node.rpc().chain(), writer));
        let (store, watches) = stored.unzip();
        let watches = Arc::new(Mutex::new(watches.unwrap_or_default()));
        let mut tasks = JoinSet::new();
        if let Some(store) = store {
            tasks.spawn(store.run(watches.clone()));
        }
        let backfill = options.searches_in_background.then(Arc::<Notify>::default);
        if let Some(changes) = backfill.clone() {
            tasks.spawn(Backfill::new(node.rpc().clone(), watches.clone(), options.failures.clone()).run(changes));
        }
        Self { node, watches, advancing: tokio::sync::RwLock::default(), backfill, _tasks: tasks }
    }

    /// Matches the blocks up to a pin, once for all callers. Only a new plan moves the index back to an ancestor: late
    /// work on the previous slot does not.
    pub(crate) async fn advance(&self, pin: Pin, is_new_plan: bool) -> Result<(), RpcError> {
        let is_done = || {
            let is_ahead = |tip| !is_new_plan && self.node.rpc().descends(tip, anchor(pin)) == Some(true);
            self.watches.lock().tip.is_some_and(|tip| tip == anchor(pin) || is_ahead(tip))
        };
        if is_done() {
            return Ok(());
        }
        let mut previous = self.advancing.write().await;
        if is_done() {
            return Ok(());
        }
        // Nothing changes before the last request is answered, so this may be cancelled.
        let pin = anchor(pin);
        if let Some(error) = &previous.outage
            && !is_filters_fault(self.node.rpc(), pin, pin.number, error).await
        {
            return Err(error.clone());
        }
        let unfinished = previous.unfinished;
        previous.unfinished = unfinished.saturating_add(1);
        let tip = self.watches.lock().tip.unwrap_or(pin);
        let is_reorganised = !self.node.rpc().is_ancestor(tip, pin).await?;
        let after = if is_reorganised { self.last_kept(tip, pin, previous.after.is_none()).await? } else { tip.number };
        let oldest = after.saturating_sub(REORG_DEPTH);
        let reread_after = previous.after.unwrap_or(after).clamp(oldest, after);
        let rereads_all = tip.number / REREAD_BLOCKS != pin.number / REREAD_BLOCKS;
        // After a restart, no cached headers can rule out queries, and the backfill needs far fewer requests.
        let leaves_to_backfill = (previous.after.is_none() || unfinished >= ATTEMPTS) && self.backfill.is_some();
        let is_short = !leaves_to_backfill && self.is_short(after, pin, unfinished == 0).await?;
        let filters = if is_short { self.watches.lock().filters(reread_after + 1, pin.number) } else { Vec::new() };
        let searches = filters.into_iter().map(|(group, mut filter)| async move {
            if rereads_all && filter.topics.len() > group.position {
                filter.from = oldest + 1;
            }
            (group, self.node.logs(pin, &filter).await)
        });
        let found = futures::future::join_all(searches).await;
        // The triggers of a failed group search with their own, narrower filters. In an outage, that would flood the endpoint.
        if let Some(error) = found.iter().find_map(|(_, logs)| logs.as_ref().err())
            && !is_filters_fault(self.node.rpc(), pin, pin.number, error).await
        {
            previous.unfinished = unfinished;
            previous.outage = matches!(error, RpcError::Node { .. }).then(|| error.clone());
            return Err(error.clone());
        }
        *previous = LastAdvance { after: Some(after), ..LastAdvance::default() };
        let mut watches = self.watches.lock();
        if is_reorganised {
            watches.rewind(after);
        }
        for (group, logs) in found {
            match logs {
                Ok(logs) => {
                    for log in logs {
                        watches.add(group, &self.event(log));
                    }
                }
                // The blocks become a gap, whose search reports the error if it persists.
                Err(_) => watches.skip_group(group, after, pin.number),
            }
        }
        if !is_short {
            watches.skip(reread_after.min(after.saturating_sub(REREAD_BLOCKS)), pin.number);
        }
        watches.reach(pin);
        self.wake_backfill();
        Ok(())
    }

    /// Whether an advance reads the blocks after this one. Otherwise they become a gap. A long slot may have many blocks.
    async fn is_short(&self, after: u64, pin: BlockNumHash, keeps_up: bool) -> Result<bool, RpcError> {
        let rpc = self.node.rpc();
        let max_blocks = if keeps_up { page_blocks(rpc).clamp(SHORT_BLOCKS, LOG_RANGE_BLOCKS) } else { SHORT_BLOCKS };
        Ok(pin.number - after <= max_blocks && !has_pruned_logs(rpc, after + 1, pin.number).await?)
    }

    /// The last block whose events stay valid after a reorganisation has replaced the tip. If the operator was down, the
    /// reorganisation may have any depth.
    async fn last_kept(&self, tip: BlockNumHash, pin: BlockNumHash, was_down: bool) -> Result<u64, RpcError> {
        let usual = tip.number.min(pin.number).saturating_sub(REORG_DEPTH);
        let checkpoints = self.watches.lock().checkpoints.clone();
        for checkpoint in checkpoints.iter().rev() {
            if self.node.rpc().is_ancestor(*checkpoint, pin).await? {
                return Ok(checkpoint.number);
            }
        }
        let is_deep = checkpoints.first().is_some_and(|oldest| oldest.number + REORG_DEPTH <= tip.number);
        Ok(if is_deep || was_down { 0 } else { usual })
    }

    /// The tip that a restart would continue from.
    #[cfg(test)]
    pub(crate) fn stored_tip(chain: u64, writer: ditto_daemon::store::Writer) -> Option<BlockNumHash> {
        EventStore::load(chain, writer).1.tip
    }

    fn wake_backfill(&self) {
        if let Some(backfill) = &self.backfill {
            backfill.notify_one();
        }
    }

    pub(crate) fn triggers(&self) -> usize {
        self.watches.lock().len()
    }

    pub(crate) fn live_triggers(&self) -> usize {
        self.watches.lock().live
    }

    /// Whether new blocks are matched against a trigger.
    pub(crate) fn is_live(&self, workflow: &Arc<Workflow>, index: u8) -> bool {
        self.watches.lock().is_live(workflow, index)
    }

    /// Follows a trigger from the next advance on, and searches its events after a Unix time in the background.
    pub(crate) fn expect(&self, workflow: &Arc<Workflow>, index: u8, seconds: impl FnOnce() -> u64) {
        let id = (workflow.id, index);
        if self.backfill.is_some() && self.watches.lock().get(id).is_none() {
            let seconds = seconds();
            self.watches.lock().expected.insert(id, (workflow.clone(), seconds));
        }
    }

    /// Whether a trigger waits for the search of its gaps.
    pub(crate) fn awaits_backfill(&self, workflow: &Arc<Workflow>, index: u8) -> bool {
        self.backfill.is_some() && self.watches.lock().has_long_gap(workflow, index)
    }

    /// Drops the stored triggers of workflows that were cancelled while the operator was down.
    pub(crate) fn retain(&self, is_published: impl Fn(WorkflowId) -> bool) {
        let mut watches = self.watches.lock();
        for (workflow, index) in watches.ids() {
            if !is_published(workflow) {
                watches.retire((workflow, index));
            }
        }
    }

    /// Drops a trigger, which then has to search its past again.
    pub(crate) fn forget(&self, workflow: &Arc<Workflow>, index: u8) {
        self.watches.lock().forget(workflow, index);
        self.wake_backfill();
    }

    /// The workflows with a trigger whose events have changed since the last call, or that is no longer live.
    pub(crate) fn take_changed(&self) -> Vec<WorkflowId> {
        std::mem::take(&mut self.watches.lock().changed).into_iter().collect()
    }

    /// Returns a trigger's events, ordered by block and log index.
    pub(crate) async fn events(&self, query: EventQuery<'_>) -> Result<Vec<Event>, EventsError> {
        let EventQuery { workflow, index, filter, from, pin, runs } = query;
        self.advance(pin, false).await?;
        let after = from.block.saturating_sub(1);
        let mut known = KnownEvents::empty(after);
        // The known events are on this block's chain. A later slot may have moved the index beyond the pin.
        let mut tip = anchor(pin);
        if self.backfill.is_some() && !self.is_live(workflow, index) {
            // An advance in progress has chosen its requests, and would miss a new trigger.
            let _no_advance = self.advancing.read().await;
            if let Some(mut watches) = self.lock_at_or_after(&mut tip) {
                watches.subscribe(workflow, index, filter, after);
            }
        }
        if let Some(mut watches) = self.lock_at_or_after(&mut tip) {
            let is_claimed = watches.claim(workflow, index, filter, after);
            known = watches.known((workflow.id, index), filter, after);
            let has_long_gap = watches.has_long_gap(workflow, index);
            drop(watches);
            if is_claimed && known.to >= tip.number {
                return Ok(self.select(query, known, tip));
            }
            if is_claimed && has_long_gap && self.backfill.is_some() {
                self.wake_backfill();
                return Err(EventsError::Gap);
            }
        }
        let mut catching_up = None;
        let mut search = OwnSearch::new(&self.node, filter);
        loop {
            let no_advance = match catching_up.take() {
                Some(guard) => guard,
                None => self.advancing.read().await,
            };
            let mut is_kept = false;
            if let Some(mut watches) = self.lock_at_or_after(&mut tip)
                && (tip == anchor(pin) || !watches.is_live(workflow, index))
            {
                watches.keep(workflow, index, filter, known.clone());
                is_kept = true;
            }
            // With a remote endpoint, the index would advance during every query, and the trigger would never catch up.
            // So the guard is held from the pin until the search reaches the tip.
            catching_up = (is_kept && (pin.number..tip.number).contains(&known.to)).then_some(no_advance);
            let handled = known.logs.partition_point(|log| Position::from_event(log) < from);
            if (known.to >= pin.number && catching_up.is_none()) || are_enough(&known.logs[handled..], runs) {
                return Ok(self.select(query, known, tip));
            }
            search.extend(&mut known, tip).await?;
        }
    }

    /// Selects the known events in a query's range. If later ones may exist, the workflow is woken again.
    fn select(&self, query: EventQuery<'_>, known: KnownEvents, tip: BlockNumHash) -> Vec<Event> {
        let EventQuery { workflow, from, pin, .. } = query;
        let KnownEvents { mut logs, to, .. } = known;
        let has_later = logs.last().is_some_and(|log| log.block_number > pin.number);
        if has_later || (pin.number..tip.number).contains(&to) {
            self.watches.lock().changed.insert(workflow.id);
        }
        logs.retain(|log| Position::from_event(log) >= from && log.block_number <= pin.number);
        logs
    }

    /// Locks the triggers if the index's tip is `block` or a descendant, and sets `block` to that tip.
    fn lock_at_or_after(&self, block: &mut BlockNumHash) -> Option<MutexGuard<'_, Watches>> {
        let watches = self.watches.lock();
        *block = watches.tip.filter(|tip| self.node.rpc().descends(*tip, *block) == Some(true))?;
        Some(watches)
    }

    fn event(&self, log: LogEntry) -> Event {
        event(self.node.rpc().chain(), log)
    }
}

fn anchor(pin: Pin) -> BlockNumHash {
    BlockNumHash { number: pin.number, hash: pin.hash }
}

/// Whether logs remain after this many runs have taken their share.
fn are_enough(mut logs: &[Event], runs: usize) -> bool {
    for _ in 0..runs {
        (_, logs) = next_run(logs);
    }
    !logs.is_empty()
}
