//! Reads a contract's events, for state that has no getter.

use std::time::{Duration, Instant};

use alloy::eips::BlockNumHash;
use alloy::sol_types::SolEvent;
use ditto_chain::{Header, LogFilter, Pager};
use tokio::runtime::Handle;

use crate::contracts::Contract;
use crate::error::Result;
use crate::planner::Planner;

/// Time between two lines about a long search.
const REPORT_INTERVAL: Duration = Duration::from_secs(10);

/// The events from a block on, oldest first.
pub fn events<E: SolEvent>(planner: &mut Planner, contract: Contract, from: u64) -> Result<Vec<E>> {
    if are_pruned(planner, contract.chain, from)? {
        let chain = contract.chain;
        planner.note(format!("the endpoint of chain {chain} has pruned old logs, so this list may be incomplete"));
    }
    let remote = planner.fork(contract.chain)?.remote();
    let Header { number: to, hash, .. } = remote.head;
    let mut filter = LogFilter::new([contract.address]).topic([E::SIGNATURE_HASH]).in_blocks(from.min(to)..=to);
    let mut pager = Pager::default();
    let mut reported = Instant::now();
    let mut events = Vec::new();
    while filter.from <= to {
        let page = Handle::current().block_on(pager.first(&remote.rpc, BlockNumHash::new(to, hash), &filter))?;
        events.extend(page.logs.iter().filter_map(|log| E::decode_log_data(log.data()).ok()));
        filter.from = page.to + 1;
        if reported.elapsed() >= REPORT_INTERVAL {
            eprintln!("searching the logs of chain {}: {} blocks are left", contract.chain, to - page.to);
            reported = Instant::now();
        }
    }
    Ok(events)
}

/// Whether the endpoint omits logs from this block on.
pub fn are_pruned(planner: &mut Planner, chain: u64, from: u64) -> Result<bool> {
    let remote = planner.fork(chain)?.remote();
    Ok(Handle::current().block_on(ditto_chain::has_pruned_logs(&remote.rpc, from, remote.head.number))?)
}

/// The first block that is at most `age` seconds old.
pub fn block_of_age(planner: &mut Planner, chain: u64, age: u64) -> Result<u64> {
    let remote = planner.fork(chain)?.remote();
    let too_old = remote.head.timestamp.saturating_sub(age.saturating_add(1));
    let last = Handle::current().block_on(ditto_chain::block_at(&remote.rpc, remote.head.number, too_old))?;
    Ok(last.map_or(0, |last| last + 1))
}
