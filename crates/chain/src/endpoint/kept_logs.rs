//! What tests have shown about an endpoint's old logs. A pruned endpoint answers `[]`, so old searches must avoid it.

use std::time::{Duration, Instant};

use alloy::primitives::U64;
use serde::Deserialize;

use super::Endpoint;
use crate::endpoint::health::PauseReason;
use crate::wire::log_filter::cache::RECENT;
use crate::{Anchor, Request};

/// A block that was found complete is trusted this long. Its logs can be a megabyte.
const TRUSTED_FOR: Duration = Duration::from_secs(60);
/// A pruned block is tested again soon, because the next request may reach another backend.
const RETESTED_AFTER: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug)]
struct Test {
    block: u64,
    at: Instant,
}

/// The last test that found a block's logs, and the last one that did not.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct KeptLogs {
    kept: Option<Test>,
    pruned: Option<Test>,
}

impl KeptLogs {
    /// Whether this block's logs are pruned, if a recent test shows it.
    pub(crate) fn is_pruned(self, block: u64) -> Option<bool> {
        if self.kept.is_some_and(|test| test.block <= block && test.at.elapsed() < TRUSTED_FOR) {
            return Some(false);
        }
        if self.pruned.is_some_and(|test| block <= test.block && test.at.elapsed() < RETESTED_AFTER) {
            return Some(true);
        }
        None
    }

    pub(crate) fn record(&mut self, block: u64, is_pruned: bool) {
        let result = if is_pruned { &mut self.pruned } else { &mut self.kept };
        *result = Some(Test { block, at: Instant::now() });
    }
}

/// The endpoints that must not get these requests, because another one is known to have their old logs. If that one has
/// failed, an untested one may answer.
pub(crate) fn excluded(endpoints: &[Endpoint], requests: &[&Request]) -> Vec<bool> {
    let none = || vec![false; endpoints.len()];
    if endpoints.len() == 1 {
        return none();
    }
    let Some(first) = requests.iter().filter_map(|request| first_old_block(request)).min() else { return none() };
    let results: Vec<Option<bool>> =
        endpoints.iter().map(|endpoint| endpoint.kept_logs.lock().is_pruned(first)).collect();
    if !results.contains(&Some(false)) {
        return none();
    }
    let has_failed =
        |endpoint: &Endpoint| matches!(endpoint.health().paused(Instant::now()), Some((PauseReason::Failed, _)));
    let has_working =
        endpoints.iter().zip(&results).any(|(endpoint, result)| *result == Some(false) && !has_failed(endpoint));
    results.into_iter().map(|is_pruned| is_pruned.unwrap_or(has_working)).collect()
}

/// The first block of a search, unless headers verify its answer.
fn first_old_block(request: &Request) -> Option<u64> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Filter {
        from_block: U64,
    }
    let (Anchor::Chain(anchor), "eth_getLogs") = (request.anchor, request.method) else { return None };
    let [Filter { from_block }] = serde_json::from_str(&request.params).ok()?;
    Some(from_block.to()).filter(|first| *first < anchor.number.saturating_sub(RECENT - 1))
}
