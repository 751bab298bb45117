//! Handles an endpoint that answers but is missing recent blocks.

use std::time::{Duration, Instant};

use alloy::primitives::B256;

use super::Rpc;
use super::health::Aside;
use super::jsonrpc::Reply;
use super::request::is_unknown_block;

/// The pauses before a request is repeated because the endpoint did not have its block. One URL may have backends of
/// different heights, and the next request usually reaches another one. Together the pauses leave a run most of its
/// second.
pub(super) fn lag_pauses() -> impl Iterator<Item = Duration> {
    [5, 10, 20, 40, 80, 160].into_iter().map(Duration::from_millis)
}

/// Whether the reply to a request about a block shows that the endpoint does not have that block.
pub(super) fn is_behind(reply: &Reply) -> bool {
    match reply {
        Reply::Result(result) => result.get() == "null",
        Reply::Error(error) => is_unknown_block(error),
        Reply::None => false,
    }
}

impl Rpc {
    /// Briefly directs the requests about a block to the working endpoint whose turn it is, where turn 0 is the
    /// preferred one. Call it before repeating a request whose answer was incomplete.
    pub fn rotate(&self, block: B256, turn: usize) {
        let (endpoints, now) = (self.endpoints(), Instant::now());
        let working = endpoints.iter().filter(|endpoint| !endpoint.chain_id_check.is_left_out(now));
        let working: Vec<_> = working.filter(|endpoint| endpoint.health().paused(now).is_none()).collect();
        let (before, rest) = working.split_at(turn.checked_rem(working.len()).unwrap_or(0));
        // Otherwise no endpoint might be left for this block.
        if rest.first().is_some_and(|next| !next.health().is_aside(Some(block), now)) {
            for endpoint in before {
                if !endpoint.health().is_aside(Some(block), now) {
                    endpoint.set_aside(block, Aside::Unknown);
                }
            }
        }
    }

    /// Sets the preferred endpoint aside for a while, for requests that name no block. Call it when the endpoint's
    /// latest state turns out to be stale. Returns `false` when there is no other endpoint.
    pub fn ask_another_first(&self) -> bool {
        let endpoints = self.endpoints();
        let now = Instant::now();
        let here = || endpoints.iter().filter(|endpoint| !endpoint.chain_id_check.is_left_out(now));
        if here().count() < 2 {
            return false;
        }
        let asked = here().find(|endpoint| {
            let health = endpoint.health();
            health.paused(now).is_none() && !health.is_aside(None, now)
        });
        // No block has this hash: it stands for the latest block.
        asked.inspect(|endpoint| endpoint.set_aside(B256::ZERO, Aside::Contradicts)).is_some()
    }
}
