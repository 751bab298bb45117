//! Reads words of the bitmap in few calls.

use std::collections::BTreeMap;
use std::ops::Range;

use alloy::primitives::{Bytes, U256, hex};
use ditto_chain::bindings::validator_module::DittoValidatorModule::spentWordsCall;
use ditto_chain::{Request, RpcError, at};
use futures::future::try_join_all;
use serde_json::json;

use super::Bitmap;

/// Words per call: at 2,100 gas for each (EIP-2929), a sixth of the gas that a call may use.
const WORDS: u64 = 2_048;
/// Calls that are sent together. More could exceed a request's time limit.
const CONCURRENCY: usize = 4;
/// Words per call of [`GATHER`], which takes about 20,000 gas for each.
const GATHERED: usize = 256;
/// More words are dense enough to be read as ranges.
const MAX_GATHERED: u64 = 4_096;

/// Runs as a creation in `eth_call`. The module, the account and the numbers of words follow it. It returns the account,
/// because a creation's result must not begin with 0xef, and then the words.
const GATHER: &[u8] = &hex!(
    "604b80380390608039" // Copy the arguments to 0x80.
    "634323c1c25f52" // Store the selector of `spentWords`, which ends at 0x20.
    "60a0516020526001606052" // Store the account, and a count of 1.
    "60c0" // The stack has the position of a word's number.
    "5b8051604052" // Loop: store the number.
    "5f5f6064601c6080515afa" // Call the module.
    "6034575f5ffd" // Revert if that fails.
    "5b60206040823e" // Replace the number by the word.
    "602001805911601d57" // Continue up to the end of the memory.
    "60a0590360a0f3" // Return everything from the account on.
);

impl Bitmap<'_> {
    /// The words in these ascending ranges, by index. Empty ones may be left out.
    pub(super) async fn words(self, ranges: &[Range<u64>]) -> Result<BTreeMap<u64, U256>, RpcError> {
        let total: u64 = ranges.iter().map(|range| range.end.saturating_sub(range.start)).sum();
        if ranges.len() > 1
            && total <= MAX_GATHERED
            && let Some(words) = self.gathered(ranges).await
        {
            return Ok(words);
        }
        let mut words = BTreeMap::new();
        for some in calls(ranges).chunks(CONCURRENCY) {
            let reads = Vec::from_iter(some.iter().map(|range| self.consecutive(range.clone())));
            words.extend(try_join_all(reads).await?.into_iter().flatten());
        }
        Ok(words)
    }

    async fn consecutive(self, range: Range<u64>) -> Result<BTreeMap<u64, U256>, RpcError> {
        let Self { network, account, workflow, region } = self;
        let count = U256::from(range.end - range.start);
        let call = spentWordsCall { account, first: region.word(workflow, range.start), count };
        let words = network.rpc.call(network.contracts.validator_module, &call, network.block.hash).await?;
        Ok(range.zip(words).filter(|(_, bits)| !bits.is_zero()).collect())
    }

    /// `None` if the endpoint does not run [`GATHER`].
    async fn gathered(self, ranges: &[Range<u64>]) -> Option<BTreeMap<u64, U256>> {
        let Self { network, account, workflow, region } = self;
        let indexes = Vec::from_iter(ranges.iter().cloned().flatten());
        let mut words = BTreeMap::new();
        for some in indexes.chunks(GATHERED) {
            let mut code = GATHER.to_vec();
            code.extend([network.contracts.validator_module.into_word(), account.into_word()].concat());
            code.extend(some.iter().flat_map(|index| region.word(workflow, *index).to_be_bytes::<32>()));
            let request = Request::new("eth_call", &json!([{ "data": Bytes::from(code) }, at(network.block.hash)]));
            let returned: Bytes = network.rpc.ask_for(request).await.ok()?;
            let returned = returned.as_chunks::<32>().0.get(1..=some.len())?;
            words.extend(some.iter().copied().zip(returned.iter().copied().map(U256::from_be_bytes)));
        }
        Some(words)
    }
}

/// Covers ascending ranges with calls of at most [`WORDS`] words.
fn calls(ranges: &[Range<u64>]) -> Vec<Range<u64>> {
    let mut calls: Vec<Range<u64>> = Vec::new();
    for range in ranges {
        match calls.last_mut() {
            Some(last) if range.end <= last.start + WORDS => last.end = range.end,
            _ => calls.extend(range.clone().step_by(WORDS as usize).map(|start| start..range.end.min(start + WORDS))),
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
    }
}
