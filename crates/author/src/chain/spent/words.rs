//! Reads words of the bitmap in few calls.

use std::collections::BTreeMap;
use std::ops::Range;

use alloy::primitives::U256;
use ditto_chain::{MAX_SPENT_WORDS, RpcError, complete_spent_words, spent_words_call};
use futures::future::try_join_all;

use super::Bitmap;

/// Calls that are sent together. More could exceed a request's time limit.
const CONCURRENCY: usize = 8;
/// Most unwanted words between two ranges in one call: 8 kB of JSON, to save a request.
const GAP_WORDS: u64 = 128;

impl Bitmap<'_> {
    /// The words in these ascending ranges, by index. Empty ones may be left out.
    pub(super) async fn words(self, ranges: &[Range<u64>]) -> Result<BTreeMap<u64, U256>, RpcError> {
        let mut words = BTreeMap::new();
        for some in calls(ranges).chunks(CONCURRENCY) {
            let reads = Vec::from_iter(some.iter().map(|range| self.consecutive(range.clone())));
            words.extend(try_join_all(reads).await?.into_iter().flatten());
        }
        Ok(words)
    }

    async fn consecutive(self, range: Range<u64>) -> Result<BTreeMap<u64, U256>, RpcError> {
        let Self { network, account, workflow, region } = self;
        let call = spent_words_call(account, workflow, region, range.clone());
        let words = network.rpc.call(network.contracts.validator_module, &call, network.block.hash).await?;
        let words = complete_spent_words(network.rpc.chain(), &call, words)?;
        Ok(range.zip(words).filter(|(_, bits)| !bits.is_zero()).collect())
    }
}

/// Covers ascending ranges with calls of at most [`MAX_SPENT_WORDS`] words.
fn calls(ranges: &[Range<u64>]) -> Vec<Range<u64>> {
    let mut calls: Vec<Range<u64>> = Vec::new();
    for range in ranges {
        match calls.last_mut() {
            Some(last) if range.start <= last.end + GAP_WORDS && range.end <= last.start + MAX_SPENT_WORDS => {
                last.end = range.end
            }
            _ => calls.extend(
                range
                    .clone()
                    .step_by(MAX_SPENT_WORDS as usize)
                    .map(|start| start..range.end.min(start + MAX_SPENT_WORDS)),
            ),
        }
    }
    calls
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn close_ranges_share_a_call_and_long_ones_are_split() {
        assert_eq!(calls(&[0..5, 90..95, 3_000..6_000]), [0..95, 3_000..5_048, 5_048..6_000]);
        assert_eq!(calls(&[0..5, 900..905]), [0..5, 900..905]);
    }
}
