//! Finds where a search of logs has to begin, in few consecutive requests. Bisection would take about twenty.

use futures::future::join_all;

use crate::chain::block::time_of;
use crate::chain::network::Network;

/// The times between blocks that are tried first, in milliseconds, the longest first.
const BLOCK_TIMES: [u64; 4] = [12_000, 2_000, 1_000, 200];
/// The result of [`near`] is at most this many blocks too early.
const TOLERANCE: u64 = 128;

/// A block and its time.
type Dated = (u64, u64);

/// A block that is not after this Unix time, or else the registry's first one. It may be much earlier.
pub(super) async fn before(network: &Network, second: u64) -> u64 {
    let elapsed_ms = network.block.timestamp.saturating_sub(second).saturating_mul(1_000);
    let guesses =
        BLOCK_TIMES.map(|ms| network.block.number.saturating_sub(elapsed_ms / ms + 1).max(network.first_block));
    let found = dated(network, &guesses).await.into_iter().find(|(_, time)| *time <= second);
    found.map_or(network.first_block, |(number, _)| number)
}

/// A block shortly before this Unix time. An endpoint lacks only old blocks, so a missing one counts as earlier.
pub(super) async fn near(network: &Network, second: u64) -> u64 {
    let mut low = dated(network, &[before(network, second).await]).await[0];
    let mut high = (network.block.number, network.block.timestamp);
    while high.0.saturating_sub(low.0) > TOLERANCE {
        let blocks = high.0 - low.0;
        let guess = low.0 + blocks.saturating_mul(second.saturating_sub(low.1)) / high.1.saturating_sub(low.1).max(1);
        // The middle ensures progress where blocks are irregular.
        let probes = [guess.saturating_sub(TOLERANCE / 2), guess + TOLERANCE / 2, low.0 + blocks / 2];
        for probe in dated(network, &probes.map(|number| number.clamp(low.0, high.0))).await {
            if probe.1 <= second {
                low = low.max(probe);
            } else {
                high = high.min(probe);
            }
        }
    }
    low.0
}

async fn dated(network: &Network, numbers: &[u64]) -> Vec<Dated> {
    let times = join_all(numbers.iter().map(|number| time_of(&network.rpc, *number))).await;
    numbers.iter().copied().zip(times.into_iter().map(Option::unwrap_or_default)).collect()
}
