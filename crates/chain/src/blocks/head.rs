//! A block at the head of a chain.

use alloy::primitives::B256;
use serde::Deserialize;

/// The fields of a block that pins need.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Head {
    pub number: u64,
    pub hash: B256,
    /// Hash of the parent block.
    pub parent: B256,
    /// Unix time, in seconds.
    pub timestamp: u64,
    /// Wei per gas; zero where the chain has no base fee.
    pub base_fee: u128,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RawHead {
    #[serde(with = "alloy::serde::quantity")]
    number: u64,
    pub(crate) hash: B256,
    parent_hash: B256,
    #[serde(with = "alloy::serde::quantity")]
    timestamp: u64,
    #[serde(default, with = "alloy::serde::quantity::opt")]
    base_fee_per_gas: Option<u128>,
}

impl From<RawHead> for Head {
    fn from(raw: RawHead) -> Self {
        Self {
            number: raw.number,
            hash: raw.hash,
            parent: raw.parent_hash,
            timestamp: raw.timestamp,
            base_fee: raw.base_fee_per_gas.unwrap_or_default(),
        }
    }
}
