//! Finds the block at which a search of logs has to begin.

use ditto_chain::{Rpc, RpcError, block_at};
use futures::future::join_all;

use crate::chain::block::timestamp;
use crate::chain::cache::{self, Key};
use crate::chain::network::Network;

/// The times between blocks that are tried, in milliseconds, the longest first.
const BLOCK_TIMES: [u64; 4] = [12_000, 2_000, 1_000, 200];

/// A block that is not after this Unix time, or else the registry's first one. It may be much earlier, but takes only
/// one round trip.
pub(super) async fn before(network: &Network, second: u64) -> u64 {
    let elapsed_ms = network.block.timestamp.saturating_sub(second).saturating_mul(1_000);
    let guesses =
        BLOCK_TIMES.map(|ms| network.block.number.saturating_sub(elapsed_ms / ms + 1).max(network.first_block));
    let times = join_all(guesses.map(|number| timestamp(&network.rpc, number)));
    let times = cache::once(network, Key::BlockBefore(second), Box::pin(times)).await;
    // An endpoint lacks only old blocks, so one that cannot be read counts as earlier.
    let found = guesses.into_iter().zip(times).find(|(_, time)| !time.as_ref().is_ok_and(|time| *time > second));
    found.map_or(network.first_block, |(number, _)| number)
}

/// The first block after this Unix time, which may not exist yet.
pub(super) async fn after(network: &Network, second: u64) -> Result<u64, RpcError> {
    after_on(network, &network.rpc, network.block.number, second).await
}

/// As [`after`], on any chain.
pub(super) async fn after_on(network: &Network, rpc: &Rpc, head: u64, second: u64) -> Result<u64, RpcError> {
    let key = Key::BlockAfter { chain: rpc.chain(), second };
    let last = cache::once(network, key, Box::pin(block_at(rpc, head, second))).await?;
    Ok(last.map_or(0, |last| last + 1))
}
