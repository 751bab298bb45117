//! Finds the logs since a workflow's last success that match its triggers.
//!
//! Events in blocks that no reorganisation can reach are kept, so each slot only requests its own blocks. An
//! operator that has just started reads back to the last success, in parts that are kept even if the slot ends
//! before the last one.

use std::collections::HashMap;

use ditto_chain::LogEntry;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::{Event, LOG_RANGE_BLOCKS, ReadAnswer, next_run};
use parking_lot::Mutex;

use super::Unknown;
use super::logs::Window;
use ditto_workflow::reads::ReadCache;
use ditto_workflow::registry::triggers::EventFilter;

/// Blocks behind the pin that a reorganisation may still replace; the registry uses the same number.
const DEPTH: u64 = 64;
/// Most bytes of events that are kept for all workflows. Others are read again each time.
const KEPT_BYTES: usize = 64 << 20;

/// The known events after one block, up to another.
#[derive(Clone, Debug, Default)]
struct CachedLogs {
    after: u64,
    to: u64,
    logs: Vec<Event>,
}

/// Waiting events, by workflow and trigger.
#[derive(Default)]
pub(super) struct Pending(Mutex<HashMap<(WorkflowId, u8), CachedLogs>>);

impl Pending {
    /// The logs in a window that match a trigger, by block and index: all of them, or more than this many runs can
    /// get.
    pub(super) async fn since(
        &self,
        reads: &ReadCache,
        workflow: WorkflowId,
        (at, event): (u8, &EventFilter),
        window: Window,
        runs: usize,
    ) -> Result<Vec<Event>, Unknown> {
        let Some(pin) = window.to else { return Ok(Vec::new()) };
        let after = window.after.unwrap_or_default();
        let mut known = self.known((workflow, at), after, pin);
        let mut fresh: Vec<Event> = Vec::new();
        let mut from = known.to.saturating_add(1);
        // New logs follow the known ones, and are only read if the known ones are not enough.
        while from <= pin.number && !are_enough(&known.logs, runs) && !are_enough(&fresh, runs) {
            // Blocks that no reorganisation can reach are read separately, and kept.
            let settled = pin.number.saturating_sub(DEPTH);
            let end = if from <= settled { settled } else { pin.number };
            let to = end.min(from.saturating_add(LOG_RANGE_BLOCKS - 1));
            let logs = read(reads, event, from, to, pin).await?;
            if to <= settled {
                known.to = to;
                known.logs.extend(logs);
                self.keep((workflow, at), known.clone());
            } else {
                fresh.extend(logs);
            }
            from = to + 1;
        }
        known.logs.extend(fresh);
        Ok(known.logs)
    }

    fn known(&self, of: (WorkflowId, u8), after: u64, pin: Pin) -> CachedLogs {
        let known = self.0.lock().get(&of).cloned();
        match known.filter(|known| (known.after..=known.to).contains(&after) && known.to <= pin.number) {
            Some(mut known) => {
                known.after = after;
                known.logs.retain(|log| log.block_number > after);
                known
            }
            None => CachedLogs { after, to: after, logs: Vec::new() },
        }
    }

    fn keep(&self, of: (WorkflowId, u8), known: CachedLogs) {
        let mut all = self.0.lock();
        all.insert(of, known);
        if all.values().flat_map(|known| &known.logs).map(Event::bytes).sum::<usize>() > KEPT_BYTES {
            all.clear();
        }
    }
}

/// Whether these logs alone are more than this many runs can get.
fn are_enough(mut logs: &[Event], runs: usize) -> bool {
    for _ in 0..runs {
        (_, logs) = next_run(logs);
    }
    !logs.is_empty()
}

async fn read(reads: &ReadCache, event: &EventFilter, from: u64, to: u64, pin: Pin) -> Result<Vec<Event>, Unknown> {
    let logs: Vec<LogEntry> = match reads.at(pin, event.read(from, to)).await {
        ReadAnswer::Ok(json) => serde_json::from_str(&json).map_err(|_| Unknown)?,
        ReadAnswer::Reverted(_) | ReadAnswer::Failed => return Err(Unknown),
    };
    // If an endpoint returns logs that do not match the request, none of its answer is used.
    let asked = |log: &LogEntry| event.matches(log.address, &log.topics) && (from..=to).contains(&log.block_number);
    if !logs.iter().all(asked) {
        return Err(Unknown);
    }
    let of_chain = |log: LogEntry| Event {
        chain_id: event.chain_id,
        address: log.address,
        topics: log.topics,
        data: log.data,
        block_number: log.block_number,
        block_hash: log.block_hash,
        log_index: log.log_index,
        transaction_hash: log.transaction_hash,
    };
    let mut logs: Vec<Event> = logs.into_iter().map(of_chain).collect();
    logs.sort_by_key(|log| (log.block_number, log.log_index));
    Ok(logs)
}
