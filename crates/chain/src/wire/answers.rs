//! What nodes answer, with the fields that are used. Pins, the local EVM and scripts' reads decode their own headers,
//! because those need further fields.

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, Bytes, Log, U64, U256};
use alloy::serde::quantity;
use serde::Deserialize;
use serde_json::Value;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Header {
    #[serde(with = "quantity")]
    pub number: u64,
    pub hash: B256,
    /// Unix time, in seconds.
    #[serde(with = "quantity")]
    pub timestamp: u64,
    #[serde(default, with = "quantity")]
    pub gas_limit: u64,
    /// Wei per gas; `None` if the chain has no base fee.
    #[serde(default, with = "quantity::opt")]
    pub base_fee_per_gas: Option<u128>,
    /// Since Amsterdam (EIP-7928).
    pub block_access_list_hash: Option<B256>,
}

impl Header {
    /// Wei per gas; zero if the chain has no base fee.
    #[must_use]
    pub fn base_fee(&self) -> u128 {
        self.base_fee_per_gas.unwrap_or_default()
    }

    #[must_use]
    pub fn num_hash(&self) -> BlockNumHash {
        BlockNumHash::new(self.number, self.hash)
    }
}

/// A pending or mined transaction. System transactions of rollups omit some fields.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Transaction {
    pub hash: B256,
    pub from: Address,
    pub nonce: Option<U64>,
    pub to: Option<Address>,
    #[serde(default)]
    pub value: U256,
    pub input: Bytes,
    pub gas_price: Option<U256>,
    pub max_fee_per_gas: Option<U256>,
    pub max_priority_fee_per_gas: Option<U256>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Receipt {
    pub transaction_hash: B256,
    #[serde(default)]
    pub from: Address,
    #[serde(with = "quantity")]
    pub block_number: u64,
    /// 1 on success, 0 after a revert.
    #[serde(with = "quantity")]
    pub status: u64,
    #[serde(with = "quantity")]
    pub gas_used: u64,
    /// Price paid per gas, in wei; 0 from a node that omits it.
    #[serde(default, with = "quantity")]
    pub effective_gas_price: u128,
    /// Fee for publishing its data on Ethereum, in wei: on OP stack rollups.
    #[serde(default, with = "quantity::opt")]
    pub l1_fee: Option<u128>,
    /// Part of the gas that pays for publishing its data on Ethereum: on Arbitrum.
    #[serde(default, rename = "gasUsedForL1", with = "quantity::opt")]
    pub gas_used_for_l1: Option<u64>,
    pub logs: Vec<alloy::rpc::types::Log>,
}

impl Receipt {
    /// All that its sender paid, in wei.
    #[must_use]
    pub fn fee(&self) -> U256 {
        U256::from(self.gas_used) * U256::from(self.effective_gas_price) + U256::from(self.l1_fee.unwrap_or_default())
    }

    /// The price of its gas in gwei: in wei, a counter of 64 bits would overflow after 18 ether.
    #[must_use]
    pub fn gas_fee_gwei(&self) -> u64 {
        let wei = u128::from(self.gas_used).saturating_mul(self.effective_gas_price);
        u64::try_from(wei / 1_000_000_000).unwrap_or(u64::MAX)
    }
}

/// The result of one call of a [`Simulation`](crate::Simulation).
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Simulated {
    status: U64,
    /// Return data or revert data.
    #[serde(default)]
    pub return_data: Bytes,
    #[serde(default)]
    pub logs: Vec<Log>,
    #[serde(default)]
    error: Option<Value>,
}

impl Simulated {
    #[must_use]
    pub fn works(&self) -> bool {
        self.status == U64::ONE
    }

    /// The revert data. Some endpoints return it only inside the error.
    #[must_use]
    pub fn reason(&self) -> Bytes {
        let text = self.error.as_ref().and_then(|error| error.get("data")?.as_str()?.parse::<Bytes>().ok());
        if self.return_data.is_empty() { text.unwrap_or_default() } else { self.return_data.clone() }
    }
}
