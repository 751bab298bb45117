//! Finds the events that wait for serial workflows, on one chain.
//!
//! A trigger first reads its own past, back to its workflow's last success, in pages that are kept even if the slot ends
//! before the last one. From then on, the logs of new blocks are requested once for all triggers of an event. So requests
//! do not grow with the number of triggers, and an idle trigger needs no evaluation.
//!
//! Not every answer can be verified, so late logs get further chances: the next slot reads each block again.

mod watches;

use std::sync::Arc;

use alloy::eips::BlockNumHash;
use ditto_chain::{Batcher, LogEntry, LogFilter, RpcError};
use ditto_evaluator::internal::Position;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::{Event, LOG_RANGE_BLOCKS, next_run};
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::EventFilter;
use parking_lot::{Mutex, MutexGuard};

use super::blocks::REORG_DEPTH;
use watches::{Known, Watches};

/// Blocks between two rereads of all recent blocks. Groups that are too large for a filter are left out, because their
/// answers would be too.
const REREAD_BLOCKS: u64 = 16;

pub(super) struct EventIndex {
    node: Batcher,
    watches: Mutex<Watches>,
    /// Locked during an advance. It holds the block after which the last one began.
    advancing: tokio::sync::RwLock<Option<u64>>,
}

impl EventIndex {
    pub(super) fn new(node: Batcher) -> Self {
        Self { node, watches: Mutex::default(), advancing: tokio::sync::RwLock::default() }
    }

    /// Matches the blocks up to a pin, once for all callers. Only a new plan moves the index back to an ancestor: late
    /// work on the previous slot does not.
    pub(super) async fn advance(&self, pin: Pin, is_new_plan: bool) -> Result<(), RpcError> {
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
        let tip = self.watches.lock().tip.unwrap_or(pin);
        let is_reorganised = !self.node.rpc().is_ancestor(tip, pin).await?;
        let after = if is_reorganised { tip.number.min(pin.number).saturating_sub(REORG_DEPTH) } else { tip.number };
        let oldest = after.saturating_sub(REORG_DEPTH);
        let again = previous.unwrap_or(after).clamp(oldest, after);
        let rereads = tip.number / REREAD_BLOCKS != pin.number / REREAD_BLOCKS;
        let filters = self.watches.lock().filters(again + 1, pin.number);
        let searches = filters.into_iter().map(|(group, mut filter)| async move {
            if rereads && filter.topics.len() > group.2 {
                filter.from = oldest + 1;
            }
            // Without logs, the group's triggers search with their own, narrower filters, and report any error.
            let is_short = pin.number - after <= 2 * REORG_DEPTH;
            (group, if is_short { Some(self.node.logs(pin, &filter).await) } else { None })
        });
        let found = futures::future::join_all(searches).await;
        // If the endpoint is down, the triggers' own searches would only flood it. A group whose answer always times out
        // gets them after some blocks.
        let mut outages = found.iter().map(|(_, logs)| match logs {
            Some(Err(error @ (RpcError::Transport { .. } | RpcError::NoBlock { .. } | RpcError::Late { .. }))) => {
                Some(error)
            }
            _ => None,
        });
        if let Some(Some(error)) = outages.next()
            && pin.number - after <= REREAD_BLOCKS
            && outages.all(|outage| outage.is_some())
        {
            return Err(error.clone());
        }
        *previous = Some(after);
        let mut watches = self.watches.lock();
        if is_reorganised {
            watches.rewind(after);
        }
        for (group, logs) in found {
            match logs.and_then(Result::ok) {
                Some(logs) => logs.into_iter().for_each(|log| watches.add(group, &self.event(log))),
                None => watches.detach_group(group, after),
            }
        }
        watches.tip = Some(pin);
        Ok(())
    }

    pub(super) fn triggers(&self) -> usize {
        self.watches.lock().len()
    }

    pub(super) fn live_triggers(&self) -> usize {
        self.watches.lock().live
    }

    /// Whether new blocks are matched against a trigger.
    pub(super) fn is_live(&self, workflow: &Arc<Workflow>, index: u8) -> bool {
        self.watches.lock().is_live(workflow, index)
    }

    /// Drops a trigger, which then has to search its past again.
    pub(super) fn forget(&self, workflow: &Arc<Workflow>, index: u8) {
        self.watches.lock().forget(workflow, index);
    }

    /// The workflows with a trigger whose events have changed since the last call, or that is no longer live.
    pub(super) fn take_changed(&self) -> Vec<WorkflowId> {
        std::mem::take(&mut self.watches.lock().changed).into_iter().collect()
    }

    /// A trigger's events from a position up to the pin, by block and index: all of them, or more than this many runs can
    /// get.
    pub(super) async fn since(
        &self,
        workflow: &Arc<Workflow>,
        (index, filter): (u8, &EventFilter),
        (from, pin): (Position, Pin),
        runs: usize,
    ) -> Result<Vec<Event>, RpcError> {
        self.advance(pin, false).await?;
        let after = from.block.saturating_sub(1);
        let mut known = Known { after, to: after, logs: Vec::new() };
        // The known events are on this block's chain. A later slot may have moved the index beyond the pin.
        let mut tip = anchor(pin);
        if let Some(mut watches) = self.reaching(&mut tip) {
            known = watches.known(workflow, index, after);
            if watches.is_live(workflow, index) && known.to == tip.number {
                watches.keep(workflow, (index, filter), known.clone());
                drop(watches);
                return Ok(self.up_to(workflow, known, (from, pin), tip));
            }
        }
        let mut catching_up = None;
        loop {
            // An advance in progress has chosen its requests, and would miss a new trigger.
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
            let from = known.to + 1;
            let to = tip.number.min(known.to.saturating_add(LOG_RANGE_BLOCKS));
            ditto_chain::internal::require_logs(self.node.rpc(), from, tip.number).await?;
            let search = LogFilter { address: vec![filter.emitter], topics: filter.log_topics(), from, to };
            known.logs.extend(self.node.logs(tip, &search).await?.into_iter().map(|log| self.event(log)));
            known.to = to;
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
        let LogEntry { address, topics, data, block_number, block_hash, transaction_hash, log_index } = log;
        let chain_id = self.node.rpc().chain();
        Event { chain_id, address, topics, data, block_number, block_hash, log_index, transaction_hash }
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
