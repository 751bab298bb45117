//! Moves anvil's head to a later number and time, by loading a state that has one block and no accounts.

use std::num::NonZeroU64;

use alloy::consensus::EMPTY_ROOT_HASH;
use alloy::primitives::{Address, Bloom};
use alloy::rpc::types::Header;
use serde::Deserialize;
use serde_json::{Value, json};

use super::gap::{self, Gap};
use super::traffic::Traffic;
use crate::proxy::blocks::quantity;
use crate::proxy::node::Node;

/// The real blocks that end a skip, a second apart. Anvil needs them for its fee history and, with short epochs, for `finalized`.
const REAL_BLOCKS: u64 = 16;

#[derive(Debug, thiserror::Error)]
pub(super) enum SkipError {
    #[error("the parameters are a Unix time and a token's address: {0}")]
    Parameters(serde_json::Error),
    #[error("the time is too close to the latest block's, or before it")]
    TooSoon,
    #[error("anvil refuses {method}: {answer}")]
    Anvil { method: &'static str, answer: String },
    #[error("cannot read anvil's latest block: {0}")]
    Header(serde_json::Error),
}

#[derive(Deserialize)]
struct Parameters {
    time: u32,
    token: Address,
}

/// Afterwards, the latest block has the given time, and anvil does not mine.
pub(super) async fn skip(node: &Node, block_ms: NonZeroU64, parameters: &Value) -> Result<Gap, SkipError> {
    let Parameters { time, token } = Parameters::deserialize(parameters).map_err(SkipError::Parameters)?;
    call(node, "evm_setIntervalMining", json!([0])).await?;
    // This waits for a block that is being mined, and puts changes such as `anvil_setBalance` into a state root.
    call(node, "evm_mine", json!([])).await?;
    let latest = call(node, "eth_getBlockByNumber", json!(["latest", false])).await?;
    let before: Header = serde_json::from_value(latest).map_err(SkipError::Header)?;
    let timestamp = u64::from(time).saturating_sub(REAL_BLOCKS);
    let number = before.number + timestamp.saturating_sub(before.timestamp) * 1_000 / block_ms;
    if number <= before.number + 1 {
        return Err(SkipError::TooSoon);
    }
    let after = Header::new(alloy::consensus::Header {
        number,
        timestamp,
        parent_hash: gap::hash_of(number - 1),
        transactions_root: EMPTY_ROOT_HASH,
        receipts_root: EMPTY_ROOT_HASH,
        logs_bloom: Bloom::ZERO,
        gas_used: 0,
        ..before.inner.clone()
    });
    call(node, "anvil_loadState", json!([alloy::hex::encode_prefixed(state_with(&after).to_string())])).await?;
    for second in 1..=REAL_BLOCKS {
        call(node, "evm_mine", json!([timestamp + second])).await?;
    }
    Ok(Gap { before, after, traffic: Traffic::of(token) })
}

/// In the format of `anvil_dumpState`.
fn state_with(head: &Header) -> Value {
    json!({
        "accounts": {},
        "best_block_number": head.number,
        "blocks": [{ "header": head.inner, "transactions": [], "ommers": [] }],
        "block": {
            "number": quantity(head.number),
            "timestamp": quantity(head.timestamp),
            "beneficiary": head.beneficiary,
            "gas_limit": head.gas_limit,
            "basefee": head.base_fee_per_gas,
            "difficulty": head.difficulty,
            "prevrandao": head.mix_hash,
            "blob_excess_gas_and_price": { "excess_blob_gas": 0, "blob_gasprice": 1 },
            "slot_num": 0,
        },
    })
}

async fn call(node: &Node, method: &'static str, params: Value) -> Result<Value, SkipError> {
    let request = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params });
    let answer = node.ask(&request).await.map_err(|status| SkipError::Anvil { method, answer: status.to_string() })?;
    answer.get("result").cloned().ok_or_else(|| SkipError::Anvil { method, answer: answer["error"].to_string() })
}
