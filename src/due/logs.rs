//! Finds the logs of a window, as evidence.

use ditto_chain::LogEntry;
use ditto_evaluator::Window;
use ditto_protocol::evidence::{Observation, Observed, PER_TRIGGER, log_digest};
use ditto_protocol::proposal::Pin;
use ditto_sandbox::{LOG_RANGE_BLOCKS, ReadAnswer};

use super::Unknown;
use ditto_workflow::reads::ReadCache;
use ditto_workflow::registry::triggers::EventFilter;

/// The first logs of a window that match a filter, as observations of the trigger with this index.
pub(super) async fn seen(
    reads: &ReadCache,
    event: &EventFilter,
    trigger: u8,
    window: Window,
) -> Result<Vec<Observation>, Unknown> {
    let mut seen = Vec::new();
    let Some(to) = window.to else { return Ok(seen) };
    let mut from = window.after.map_or(0, |after| after.saturating_add(1));
    while from <= to.number && seen.len() < PER_TRIGGER {
        let last = to.number.min(from.saturating_add(LOG_RANGE_BLOCKS - 1));
        for log in read(reads, event, from, last, to).await? {
            // If an endpoint returns logs that were not requested, its whole answer is refused.
            if !event.matches(log.address, &log.topics) || !(from..=last).contains(&log.block_number) {
                return Err(Unknown);
            }
            seen.push(Observation {
                trigger,
                chain_id: event.chain_id,
                block_number: log.block_number,
                block_hash: log.block_hash,
                observed: Observed::Log(log.log_index),
                digest: log_digest(&log.topics, &log.data),
            });
        }
        from = last + 1;
    }
    seen.sort_by_key(|seen| (seen.block_number, seen.observed.parts()));
    seen.truncate(PER_TRIGGER);
    Ok(seen)
}

async fn read(reads: &ReadCache, event: &EventFilter, from: u64, last: u64, to: Pin) -> Result<Vec<LogEntry>, Unknown> {
    match reads.at(to, event.read(from, last)).await {
        ReadAnswer::Ok(json) => serde_json::from_str(&json).map_err(|_| Unknown),
        ReadAnswer::Reverted(_) | ReadAnswer::Failed => Err(Unknown),
    }
}
