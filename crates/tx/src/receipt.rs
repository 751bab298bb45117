//! The fields of a transaction's receipt that are used.

use alloy::primitives::{Address, B256, Bytes};
use serde::Deserialize;

/// The fields of a log that are used.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Log {
    pub address: Address,
    pub topics: Vec<B256>,
    pub data: Bytes,
    pub transaction_hash: B256,
}

/// The fields of a receipt that are used.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Receipt {
    pub transaction_hash: B256,
    #[serde(with = "alloy::serde::quantity")]
    pub block_number: u64,
    /// 1 on success, 0 after a revert.
    #[serde(with = "alloy::serde::quantity")]
    pub status: u64,
    #[serde(with = "alloy::serde::quantity")]
    pub gas_used: u64,
    /// Price paid per gas, in wei; 0 from a node that omits it (used only for metrics).
    #[serde(default, with = "alloy::serde::quantity")]
    pub effective_gas_price: u128,
    /// Fee for publishing its data on Ethereum, in wei: on OP stack rollups.
    #[serde(default, with = "alloy::serde::quantity::opt")]
    pub l1_fee: Option<u128>,
    /// Part of the gas that pays for publishing its data on Ethereum: on Arbitrum.
    #[serde(default, rename = "gasUsedForL1", with = "alloy::serde::quantity::opt")]
    pub gas_used_for_l1: Option<u64>,
    pub logs: Vec<Log>,
}

impl Receipt {
    /// Its fee in gwei: in wei, a counter of 64 bits would overflow after 18 ether.
    #[must_use]
    pub fn fee_gwei(&self) -> u64 {
        let wei = u128::from(self.gas_used).saturating_mul(self.effective_gas_price);
        u64::try_from(wei / 1_000_000_000).unwrap_or(u64::MAX)
    }
}
