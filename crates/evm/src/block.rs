//! The header fields that a call can see.

use alloy_core::primitives::{Address, B256, U64};
use serde::Deserialize;
use serde::de::IgnoredAny;

/// A block's header, as far as calls depend on it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Block {
    pub number: u64,
    pub parent: B256,
    /// Seconds since 1970.
    pub timestamp: u64,
    pub beneficiary: Address,
    pub gas_limit: u64,
    pub base_fee: u64,
    /// The beacon chain's randomness.
    pub prev_randao: B256,
    /// The header has the fields that Amsterdam adds.
    pub is_later: bool,
}

/// A block in JSON-RPC.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Fields {
    number: U64,
    parent_hash: B256,
    timestamp: U64,
    miner: Address,
    gas_limit: U64,
    base_fee_per_gas: U64,
    mix_hash: B256,
    // Since Amsterdam: EIP-7928 and EIP-7843.
    block_access_list_hash: Option<IgnoredAny>,
    slot_number: Option<IgnoredAny>,
}

impl Block {
    /// Parses the result of `eth_getBlockByHash`; `None` if a field that calls can see is missing.
    #[must_use]
    pub fn read(json: &str) -> Option<Self> {
        let fields: Fields = serde_json::from_str(json).ok()?;
        Some(Self {
            number: fields.number.to(),
            parent: fields.parent_hash,
            timestamp: fields.timestamp.to(),
            beneficiary: fields.miner,
            gas_limit: fields.gas_limit.to(),
            base_fee: fields.base_fee_per_gas.to(),
            prev_randao: fields.mix_hash,
            is_later: fields.block_access_list_hash.is_some() || fields.slot_number.is_some(),
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_header_shows_later_forks() {
        let mut header = json!({
            "number": "0x10", "parentHash": B256::repeat_byte(1), "timestamp": "0x20", "miner": Address::repeat_byte(2),
            "gasLimit": "0x30", "baseFeePerGas": "0x7", "mixHash": B256::repeat_byte(3), "transactions": [], "slotNumber": null,
        });
        let block = Block::read(&header.to_string()).unwrap();
        let expected = Block {
            number: 16,
            parent: B256::repeat_byte(1),
            timestamp: 32,
            beneficiary: Address::repeat_byte(2),
            gas_limit: 48,
            base_fee: 7,
            prev_randao: B256::repeat_byte(3),
            is_later: false,
        };
        assert_eq!(block, expected);
        header["slotNumber"] = json!("0x1");
        assert!(Block::read(&header.to_string()).unwrap().is_later);
        assert_eq!(Block::read("null"), None);
    }
}
