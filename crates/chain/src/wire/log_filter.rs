//! Logs of a range of blocks, on the chain that ends in a given block.
//!
//! A node takes a range by number, so a node that lags or is on another fork gives a wrong answer without an error.
//! So every request is anchored ([`Anchor::Chain`]), and every log is checked: it is in range, matches the filter,
//! and no position occurs twice. Answers about recent blocks are verified against their headers, and long
//! ranges are read in pages (`pager`). A [`Batcher`](crate::Batcher) also leaves out blocks whose headers show that they have no such
//! logs, and lets searches that begin together share requests.

#[cfg(not(target_family = "wasm"))]
pub(crate) mod cache;

use std::ops::RangeInclusive;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, Bloom, BloomInput, Bytes};
use alloy::rpc::types::Log;
use serde::{Deserialize, Serialize};

use crate::{Anchor, Request, RpcError};

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct LogFilter {
    /// Emitted by any of these contracts; by any contract when empty.
    pub address: Vec<Address>,
    /// The accepted values of each topic position; an empty list accepts every value.
    pub topics: Vec<Vec<B256>>,
    /// First block.
    pub from: u64,
    /// Last block, inclusive. At or before the anchor.
    pub to: u64,
}

/// A log in a block that is final for the caller. Serialises to the canonical form that workflows see. Deserialises
/// from that form, and from nodes' responses, which have more fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct LogEntry {
    /// The contract.
    pub address: Address,
    /// Up to four topics.
    pub topics: Vec<B256>,
    /// The event's unindexed data.
    pub data: Bytes,
    #[serde(with = "alloy::serde::quantity")]
    pub block_number: u64,
    pub block_hash: B256,
    /// Hash of its transaction.
    pub transaction_hash: B256,
    /// Its index in the block.
    #[serde(with = "alloy::serde::quantity")]
    pub log_index: u64,
}

impl LogEntry {
    /// Converts a log; `None` if it has no position in the chain, which the reader's logs always have.
    #[must_use]
    pub fn from_log(log: Log) -> Option<Self> {
        let (topics, data) = log.inner.data.split();
        Some(Self {
            address: log.inner.address,
            topics,
            data,
            block_number: log.block_number?,
            block_hash: log.block_hash?,
            transaction_hash: log.transaction_hash?,
            log_index: log.log_index?,
        })
    }
}

impl LogFilter {
    /// All logs of these contracts, in block 0.
    #[must_use]
    pub fn new(contracts: impl IntoIterator<Item = Address>) -> Self {
        Self { address: contracts.into_iter().collect(), ..Self::default() }
    }

    /// Requires one of these values as the next topic.
    #[must_use]
    pub fn topic(mut self, values: impl IntoIterator<Item = B256>) -> Self {
        self.topics.push(values.into_iter().collect());
        self
    }

    /// Accepts every value as the next topic.
    #[must_use]
    pub fn any_topic(self) -> Self {
        self.topic([])
    }

    #[must_use]
    pub fn in_blocks(&self, blocks: RangeInclusive<u64>) -> Self {
        Self { from: *blocks.start(), to: *blocks.end(), ..self.clone() }
    }

    pub(crate) fn request(&self, anchor: BlockNumHash) -> Request {
        self.unchecked_request().anchored(Anchor::Chain(anchor))
    }

    /// Its request, to test an endpoint. A search needs the checks of [`Rpc::newest_logs`](crate::Rpc::newest_logs).
    #[must_use]
    pub fn unchecked_request(&self) -> Request {
        let mut filter = serde_json::json!({
            "fromBlock": format!("0x{:x}", self.from),
            "toBlock": format!("0x{:x}", self.to),
        });
        if !self.address.is_empty() {
            filter["address"] = serde_json::json!(self.address);
        }
        if !self.topics.is_empty() {
            let topics = self.topics.iter().map(|topic| if topic.is_empty() { None } else { Some(topic) });
            filter["topics"] = serde_json::json!(topics.collect::<Vec<_>>());
        }
        Request::new("eth_getLogs", &serde_json::json!([filter]))
    }

    pub(crate) fn matches_log(&self, log: &Log) -> bool {
        log.block_number.is_some_and(|block| self.matches(block, log.address(), log.topics()))
    }

    pub(crate) fn matches(&self, block: u64, address: Address, topics: &[B256]) -> bool {
        (self.from..=self.to).contains(&block)
            && (self.address.is_empty() || self.address.contains(&address))
            && self
                .topics
                .iter()
                .enumerate()
                .all(|(index, topic)| topic.is_empty() || topics.get(index).is_some_and(|found| topic.contains(found)))
    }

    /// Whether a block with this bloom may have matching logs.
    pub(crate) fn may_match(&self, bloom: &Bloom) -> bool {
        let has = |bytes: &[u8]| bloom.contains_input(BloomInput::Raw(bytes));
        let may_have_topic = |topic: &Vec<B256>| topic.is_empty() || topic.iter().any(|value| has(value.as_slice()));
        let may_have_address = self.address.is_empty() || self.address.iter().any(|address| has(address.as_slice()));
        may_have_address && self.topics.iter().all(may_have_topic)
    }

    /// Reads, sorts and checks a node's response.
    pub(crate) fn read(&self, chain: u64, anchor: BlockNumHash, json: &str) -> Result<Vec<Log>, RpcError> {
        let logs = serde_json::from_str(json).map_err(|error| RpcError::shape(chain, error.to_string()))?;
        self.validate(chain, anchor, logs)
    }

    pub(crate) fn validate(&self, chain: u64, anchor: BlockNumHash, mut logs: Vec<Log>) -> Result<Vec<Log>, RpcError> {
        let wrong = |cause: &str| Err(RpcError::shape(chain, cause));
        for log in &logs {
            let has_position = !log.removed && log.transaction_hash.is_some() && log.log_index.is_some();
            let (number, hash) = match (log.block_number, log.block_hash) {
                (Some(number), Some(hash)) if has_position => (number, hash),
                _ => return wrong("a log is removed or has no position in the chain"),
            };
            if !self.matches_log(log) || (number == anchor.number && hash != anchor.hash) {
                return wrong(&format!("a log of block {number} that was not asked for"));
            }
        }
        logs.sort_by_key(|log| (log.block_number, log.log_index));
        let has_duplicates = logs.windows(2).any(|pair| match pair {
            [one, two] => {
                one.block_number == two.block_number
                    && (one.log_index == two.log_index || one.block_hash != two.block_hash)
            }
            _ => false,
        });
        if has_duplicates {
            return wrong("two logs have the same position, or two blocks the same number");
        }
        Ok(logs)
    }
}

#[cfg(test)]
mod tests;
