//! Finds the events that wait for serial workflows, on one chain.
//!
//! The logs of new blocks are requested once for all triggers of an event. So requests do not grow with the number of
//! triggers, and an idle trigger needs no evaluation. `store` keeps the result across restarts.
//!
//! A check searches a short past by itself. A long past, or the blocks that the operator has missed, become a gap that
//! `backfill` searches for all triggers together. Until then, the operator abstains on the workflows with gaps.
//!
//! Not every answer can be verified, so late logs get further chances: the next slot reads each block again.

mod backfill;
mod known;
mod own_search;
mod store;
mod warning;
mod watches;

use std::sync::Arc;

use alloy::eips::BlockNumHash;
use ditto_chain::internal::{has_pruned_logs, is_filters_fault, page_blocks};
use ditto_chain::{Batcher, LogEntry, RpcError};
use ditto_evaluator::internal::Position;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::{Event, LOG_RANGE_BLOCKS, next_run};
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::EventFilter;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use tokio::task::JoinSet;

use super::blocks::REORG_DEPTH;
use super::executions::IndexOptions;
use backfill::Backfill;
use known::{Known, event};
use own_search::OwnSearch;
use store::EventStore;
use watches::{SHORT_BLOCKS, Watches};

/// Blocks between two rereads of all recent blocks. Groups that are too large for a filter are left out, because their
/// answers would be too.
const REREAD_BLOCKS: u64 = 16;
/// An endpoint at its rate limit may never finish an advance within a slot. After this many attempts, a gap replaces it.
const ATTEMPTS: u8 = 4;

/// Why a trigger's events are unknown.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Unread {
    #[error("some of its blocks are not searched yet")]
    Gap,
    #[error(transparent)]
    Rpc(#[from] RpcError),
}

#[derive(Default)]
struct LastAdvance {
    /// The block after which the last complete one began.
    after: Option<u64>,
    /// The attempts since then that were cancelled, or are in progress.
    unfinished: u8,
    /// The endpoint's error, if it has refused even the simplest search since then.
    outage: Option<RpcError>,
}

pub(crate) struct EventIndex {
    node: Batcher,
    watches: Arc<Mutex<Watches>>,
    /// Locked during an advance.
    advancing: tokio::sync::RwLock<LastAdvance>,
    /// Wakes the search of the gaps. Without one, checks search them.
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
        let again = previous.after.unwrap_or(after).clamp(oldest, after);
        let rereads = tip.number / REREAD_BLOCKS != pin.number / REREAD_BLOCKS;
        // A restart has no headers to rule out searches, and the shared search needs far fewer requests.
        let is_shared = (previous.after.is_none() || unfinished >= ATTEMPTS) && self.backfill.is_some();
        let is_short = !is_shared && self.is_short(after, pin, unfinished == 0).await?;
        let filters = if is_short { self.watches.lock().filters(again + 1, pin.number) } else { Vec::new() };
        let searches = filters.into_iter().map(|(group, mut filter)| async move {
            if rereads && filter.topics.len() > group.2 {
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
                Ok(logs) => logs.into_iter().for_each(|log| _ = watches.add(group, &self.event(log))),
                Err(_) => watches.skip_group(group, after, pin.number),
            }
        }
        if !is_short {
            watches.skip(again.min(after.saturating_sub(REREAD_BLOCKS)), pin.number);
        }
        watches.reach(pin);
        self.wake_backfill();
        Ok(())
    }

    /// Whether an advance reads the blocks after this one. Otherwise they become a gap. A long slot may have many blocks.
    async fn is_short(&self, after: u64, pin: BlockNumHash, keeps_up: bool) -> Result<bool, RpcError> {
        let rpc = self.node.rpc();
        let most = if keeps_up { page_blocks(rpc).clamp(SHORT_BLOCKS, LOG_RANGE_BLOCKS) } else { SHORT_BLOCKS };
        Ok(pin.number - after <= most && !has_pruned_logs(rpc, after + 1, pin.number).await?)
    }

    /// The last block whose events hold, after a reorganisation has replaced the tip. It may be deep if the operator was down.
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
    pub(crate) fn stored_tip(chain: u64, writer: ditto_runtime::store::Writer) -> Option<BlockNumHash> {
        EventStore::load(chain, writer).1.tip
    }

    fn wake_backfill(&self) {
        self.backfill.iter().for_each(|backfill| backfill.notify_one());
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
        watches.ids().into_iter().filter(|(workflow, _)| !is_published(*workflow)).for_each(|id| watches.retire(id));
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

    /// A trigger's events from a position up to the pin, by block and index: all of them, or more than this many runs can
    /// get.
    pub(crate) async fn since(
        &self,
        workflow: &Arc<Workflow>,
        (index, filter): (u8, &EventFilter),
        (from, pin): (Position, Pin),
        runs: usize,
    ) -> Result<Vec<Event>, Unread> {
        self.advance(pin, false).await?;
        let after = from.block.saturating_sub(1);
        let mut known = Known::nothing(after);
        // The known events are on this block's chain. A later slot may have moved the index beyond the pin.
        let mut tip = anchor(pin);
        if self.backfill.is_some() && !self.is_live(workflow, index) {
            // An advance in progress has chosen its requests, and would miss a new trigger.
            let _no_advance = self.advancing.read().await;
            if let Some(mut watches) = self.reaching(&mut tip) {
                watches.subscribe(workflow, (index, filter), after);
            }
        }
        if let Some(mut watches) = self.reaching(&mut tip) {
            let is_claimed = watches.claim(workflow, (index, filter), after);
            known = watches.known((workflow.id, index), filter, after);
            let has_long_gap = watches.has_long_gap(workflow, index);
            drop(watches);
            if is_claimed && known.to >= tip.number {
                return Ok(self.up_to(workflow, known, (from, pin), tip));
            }
            if is_claimed && has_long_gap && self.backfill.is_some() {
                self.wake_backfill();
                return Err(Unread::Gap);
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
            if let Some(mut watches) = self.reaching(&mut tip)
                && (tip == anchor(pin) || !watches.is_live(workflow, index))
            {
                watches.keep(workflow, (index, filter), known.clone());
                is_kept = true;
            }
            // Behind a remote endpoint, the index would move on during every search. So it waits for the last one.
            catching_up = (is_kept && (pin.number..tip.number).contains(&known.to)).then_some(no_advance);
            let handled = known.logs.partition_point(|log| Position::of(log) < from);
            if (known.to >= pin.number && catching_up.is_none()) || are_enough(&known.logs[handled..], runs) {
                return Ok(self.up_to(workflow, known, (from, pin), tip));
            }
            search.extend(&mut known, tip).await?;
        }
    }

    /// The known events from a position up to the pin. If later ones may exist, the workflow is woken again.
    fn up_to(&self, workflow: &Workflow, known: Known, (from, pin): (Position, Pin), tip: BlockNumHash) -> Vec<Event> {
        let Known { mut logs, to, .. } = known;
        let has_later = logs.last().is_some_and(|log| log.block_number > pin.number);
        if has_later || (pin.number..tip.number).contains(&to) {
            self.watches.lock().changed.insert(workflow.id);
        }
        logs.retain(|log| Position::of(log) >= from && log.block_number <= pin.number);
        logs
    }

    /// The triggers, if they are matched up to this block or a descendant. Then it moves `block` there.
    fn reaching(&self, block: &mut BlockNumHash) -> Option<MutexGuard<'_, Watches>> {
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

/// Whether these logs alone are more than this many runs can get.
fn are_enough(mut logs: &[Event], runs: usize) -> bool {
    for _ in 0..runs {
        (_, logs) = next_run(logs);
    }
    !logs.is_empty()
}
