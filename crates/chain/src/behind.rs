//! Handles an endpoint that answers but is missing recent blocks.

use std::time::Instant;

use alloy::primitives::B256;

use super::Rpc;
use super::health::Aside;

impl Rpc {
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
