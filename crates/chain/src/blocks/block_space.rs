//! The room in a chain's recent blocks: unused gas, and gas of transactions that a given tip would displace.
//!
//! Submitters and operators both size their work by it. Headers come from the process's cache, so a chain that is
//! not crowded costs no request.

use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::{U64, U256};
use serde::Deserialize;
use serde_json::json;

use crate::blocks::crowding::CROWDED_PERCENT;
use crate::{Anchor, Request, Rpc, RpcError};

/// Headers from which the block time is estimated. Timestamps are whole seconds, also with five blocks a second.
const HEADERS: u64 = 16;
/// Room is averaged over the blocks of this time, and over at least [`MIN_BLOCKS`]: single blocks vary widely.
const WINDOW: Duration = Duration::from_secs(4);
const MIN_BLOCKS: usize = 3;
/// The lower bound of the estimated block time, for blocks with equal timestamps.
const MIN_BLOCK_TIME: Duration = Duration::from_millis(100);
/// Tips are sampled in the middle of this many equal parts of a block's gas.
const SAMPLES: u32 = 25;

/// The gas of one block.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct BlockUsage {
    #[serde(with = "alloy::serde::quantity")]
    pub number: u64,
    #[serde(with = "alloy::serde::quantity")]
    pub timestamp: u64,
    #[serde(with = "alloy::serde::quantity")]
    pub gas_limit: u64,
    #[serde(with = "alloy::serde::quantity")]
    pub gas_used: u64,
    /// The tips of equal parts of the used gas, in wei. Empty if they are unknown.
    #[serde(skip)]
    pub tips: Vec<u64>,
}

impl BlockUsage {
    /// The unused gas, plus the gas that paid less than `tip`.
    fn room(&self, tip: u64) -> u64 {
        let cheaper = self.tips.iter().filter(|paid| **paid < tip).count() as u64;
        let part = self.gas_used.checked_div(self.tips.len() as u64).unwrap_or_default();
        self.gas_limit.saturating_sub(self.gas_used).saturating_add(part * cheaper)
    }
}

/// A chain's recent blocks.
#[derive(Clone, Debug)]
pub struct BlockSpace {
    /// The oldest first.
    blocks: Vec<BlockUsage>,
    block_time: Duration,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct FeeHistory {
    oldest_block: U64,
    reward: Vec<Vec<U256>>,
}

impl BlockSpace {
    /// Keeps the most recent of these consecutive blocks, which begin with the oldest.
    #[must_use]
    pub fn new(mut blocks: Vec<BlockUsage>) -> Self {
        let mut gaps: Vec<u64> =
            blocks.windows(2).map(|two| two[1].timestamp.saturating_sub(two[0].timestamp)).collect();
        // Two long gaps in a row show a chain that has slowed down.
        let recent_gap = gaps.last_chunk().map_or(0, |&[one, other]| one.min(other).min(3_600));
        gaps.sort_unstable();
        // Gaps are capped at twice the median, because a stall does not predict the next blocks.
        let longest = gaps.get(gaps.len() / 2).map_or(1, |median| (*median).clamp(1, 3_600)) * 2;
        let seconds: u64 = gaps.iter().map(|gap| longest.min(*gap)).sum();
        let block_time = Duration::from_millis(seconds * 1_000 / gaps.len().max(1) as u64).max(MIN_BLOCK_TIME);
        let block_time = block_time.max(Duration::from_secs(recent_gap));
        let window = (WINDOW.div_duration_f64(block_time).round() as usize).max(MIN_BLOCKS);
        blocks.drain(..blocks.len().saturating_sub(window));
        Self { blocks, block_time }
    }

    /// Reads the blocks up to `head`, and their tips if room is contested.
    ///
    /// # Errors
    /// When the headers cannot be read. Without `eth_feeHistory`, only unused gas counts as room.
    pub async fn read(rpc: &Rpc, head: BlockNumHash) -> Result<Self, RpcError> {
        let numbers = head.number.saturating_sub(HEADERS - 1)..=head.number;
        let requests = numbers.map(|number| Request::block(number).anchored(Anchor::Chain(head))).collect();
        let blocks = rpc.ask_all(requests).await.into_iter().map(|answer| {
            serde_json::from_str(answer?.get()).map_err(|error| RpcError::shape(rpc.chain(), error.to_string()))
        });
        let mut space = Self::new(blocks.collect::<Result<_, _>>()?);
        if space.is_contested()
            && let Err(error) = space.read_tips(rpc, head.number).await
        {
            tracing::debug!(target: "ditto_settlement::block_space", %error, "cannot read the tips of recent blocks");
        }
        Ok(space)
    }

    async fn read_tips(&mut self, rpc: &Rpc, head: u64) -> Result<(), RpcError> {
        let percentiles: Vec<u32> = (0..SAMPLES).map(|part| (100 * part + 50) / SAMPLES).collect();
        let params = json!([U64::from(self.blocks.len()), U64::from(head), percentiles]);
        let history: FeeHistory = rpc.ask_for(Request::new("eth_feeHistory", &params)).await?;
        for block in &mut self.blocks {
            // A node may return fewer blocks than requested.
            let index = block.number.checked_sub(history.oldest_block.to());
            let tips = index.and_then(|index| history.reward.get(usize::try_from(index).ok()?));
            block.tips = tips.into_iter().flatten().map(U256::saturating_to).collect();
        }
        Ok(())
    }

    /// The blocks over which room is averaged, the oldest first.
    #[must_use]
    pub fn blocks(&self) -> &[BlockUsage] {
        &self.blocks
    }

    /// The expected number of blocks in this time.
    #[must_use]
    pub fn blocks_in(&self, time: Duration) -> f64 {
        time.div_duration_f64(self.block_time)
    }

    /// The latest block's gas limit.
    #[must_use]
    pub fn gas_limit(&self) -> u64 {
        self.blocks.last().map_or(0, |block| block.gas_limit)
    }

    /// How full the blocks are on average.
    #[must_use]
    pub fn used_percent(&self) -> u64 {
        self.mean(used_percent)
    }

    /// Whether at least half of the blocks may have left transactions out.
    #[must_use]
    pub fn is_crowded(&self) -> bool {
        2 * self.blocks.iter().filter(|block| used_percent(block) > CROWDED_PERCENT).count() >= self.blocks.len().max(1)
    }

    /// Whether transactions compete for room: blocks are crowded, or the latest one is, as at the start of a burst.
    #[must_use]
    pub fn is_contested(&self) -> bool {
        self.is_crowded() || self.blocks.last().is_some_and(|block| used_percent(block) > CROWDED_PERCENT)
    }

    /// A sentence for users, if all of the blocks are crowded.
    #[must_use]
    pub fn congestion(&self) -> Option<String> {
        if !self.blocks.iter().all(|block| used_percent(block) > CROWDED_PERCENT) {
            return None;
        }
        let blocks = self.blocks.len();
        let used = self.used_percent();
        Some(format!("the chain is congested: its last {blocks} blocks are {used}% full, so due runs may have to wait"))
    }

    /// The average room in a block for transactions with this tip, in gas.
    #[must_use]
    pub fn room(&self, tip: u64) -> u64 {
        self.mean(|block| block.room(tip)).min(self.gas_limit())
    }

    /// The lowest tip that gets as much room as `most` does.
    #[must_use]
    pub fn sufficient_tip(&self, most: u64) -> u64 {
        let cheaper = self.blocks.iter().flat_map(|block| &block.tips).filter(|tip| **tip < most);
        cheaper.max().map_or(0, |tip| tip + 1)
    }

    /// The tip with which a small transaction of this much gas would have entered each of the blocks.
    #[must_use]
    pub fn entry_tip(&self, gas: u64) -> u64 {
        let full = self.blocks.iter().filter(|block| block.room(0) < gas);
        full.filter_map(|block| block.tips.iter().min()).max().map_or(0, |tip| tip.saturating_add(1))
    }

    fn mean(&self, measure: impl Fn(&BlockUsage) -> u64) -> u64 {
        self.blocks.iter().map(measure).fold(0, u64::saturating_add) / self.blocks.len().max(1) as u64
    }
}

fn used_percent(block: &BlockUsage) -> u64 {
    block.gas_used.saturating_mul(100) / block.gas_limit.max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One-second blocks of 30 million gas, up to number 100.
    fn space(gas_used: u64, tips: &[u64]) -> BlockSpace {
        let block =
            |number| BlockUsage { number, timestamp: number, gas_limit: 30_000_000, gas_used, tips: tips.into() };
        BlockSpace::new((85..=100).map(block).collect())
    }

    #[test]
    fn room_is_the_unused_gas_and_that_of_lower_tips() {
        let full = space(28_000_000, &[1, 5, 5, 90]);
        assert_eq!([1, 2, 6, 91].map(|tip| full.room(tip) / 1_000_000), [2, 9, 23, 30]);
        assert_eq!([1, 50, 500].map(|most| full.sufficient_tip(most)), [0, 6, 91]);
        assert_eq!(space(28_000_000, &[]).room(u64::MAX), 2_000_000, "the tips are unknown");
        assert!(
            full.congestion().is_some_and(|text| text.contains("93% full")) && space(0, &[]).congestion().is_none()
        );
        assert_eq!([21_000, 3_000_000].map(|gas| full.entry_tip(gas)), [0, 2]);
        assert!(full.is_crowded() && !space(15_000_000, &[]).is_crowded());
    }

    #[test]
    fn the_block_time_is_found_for_fast_slow_and_stalled_chains() {
        let measure = |time: fn(u64) -> u64| {
            let block = |number| BlockUsage { timestamp: time(number), ..BlockUsage::default() };
            let space = BlockSpace::new((0..HEADERS).map(block).collect());
            (space.block_time.as_millis(), space.blocks.len())
        };
        assert_eq!(measure(|number| 12 * number), (12_000, 3));
        assert_eq!(measure(|number| number / 5), (200, 16));
        assert_eq!(measure(|number| number + number / 9 * 600), (1_066, 4));
        assert_eq!(measure(|number| number + number.saturating_sub(13) * 9), (10_000, 3));
        assert_eq!(measure(|_| u64::MAX), (100, 16));
    }
}
