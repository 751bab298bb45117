//! Sends one read at one block to an endpoint, and converts the response into the canonical form that is hashed
//! into the proof of task, whatever client the endpoint runs.
//!
//! | Response | Result for the run |
//! | --- | --- |
//! | a result of the right format | the result, canonical |
//! | of `eth_call`: a revert, or an exceptional halt other than for lack of gas ([`RpcError::Reverted`]) | the revert data |
//! | anything else: another error, no result, another format, too large, too late | a failed read: this operator abstains |
//!
//! Reads of blocks after the pin, of state too long before it, and of too long ranges of logs return `null` without
//! a request, equally on every operator.

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::serde::quantity;
use ditto_chain::{Anchor, Batcher, CALL_GAS, EthCall, LogFilter, Request, RpcError, StateOverrides, at};
use ditto_protocol::proposal::Pin;
use ditto_sandbox_api::{Read, ReadAnswer};
use serde::{Deserialize, Serialize};

/// The sender of calls that name none.
const FROM: Address = Address::ZERO;
/// The only method whose errors may be a result.
const CALL: &str = "eth_call";
/// The result of reads that have none at this pin.
const NOTHING: &str = "null";

/// The result of reads that need no request.
pub(super) fn without_request(read: &Read, pin: &Pin) -> Option<ReadAnswer> {
    let answer = match read {
        Read::BlockNumber => format!("\"{:#x}\"", pin.number),
        Read::Block { number: Some(number) } if *number > pin.number => NOTHING.into(),
        Read::Past { .. } if read.beyond(pin.number) => NOTHING.into(),
        Read::Logs { .. } if read.log_range(pin.number).is_none() => NOTHING.into(),
        _ => return None,
    };
    Some(ReadAnswer::Ok(answer))
}

/// Sends the read to an endpoint.
///
/// # Errors
/// When this operator cannot read it.
pub(super) async fn ask(node: &Batcher, read: &Read, pin: &Pin) -> Result<ReadAnswer, RpcError> {
    if let Some(answer) = without_request(read, pin) {
        return Ok(answer);
    }
    let anchor = BlockNumHash { number: pin.number, hash: pin.hash };
    let shape = |cause: &str| RpcError::shape(node.rpc().chain(), format!("{}: {cause}", read.method()));
    if let Read::Logs { address, topics, .. } = read {
        let Some(range) = read.log_range(pin.number) else { return Err(shape("no range")) };
        let (from, to) = range.into_inner();
        let filter = LogFilter { address: address.clone(), topics: topics.clone(), from, to };
        #[cfg(not(target_family = "wasm"))]
        ditto_chain::require_logs(node.rpc(), from, pin.number).await?;
        let logs = node.logs(anchor, &filter).await?;
        return serde_json::to_string(&logs).map(ReadAnswer::Ok).map_err(|error| shape(&error.to_string()));
    }
    match node.ask(request(read, anchor)).await {
        Ok(result) => {
            canonical(read, pin, result.get()).map(ReadAnswer::Ok).ok_or_else(|| shape("a result of the wrong format"))
        }
        Err(RpcError::Reverted(data)) if read.method() == CALL => Ok(ReadAnswer::Reverted(data.to_vec())),
        Err(error) => Err(error),
    }
}

fn request(read: &Read, pin: BlockNumHash) -> Request {
    let by_hash = Anchor::Hash(pin.hash);
    // The state to read, its parameters, and the block.
    let (state, block_id, anchor) = match read {
        Read::Past { number, read } if *number != pin.number => (read.as_ref(), (*number).into(), Anchor::Chain(pin)),
        Read::Past { read, .. } => (read.as_ref(), at(pin.hash), by_hash),
        _ => (read, at(pin.hash), by_hash),
    };
    let call = |from: &Address, to: &Address, data: &[u8]| {
        let call = EthCall::new(*to, data.to_vec()).sent_by(*from).with_gas(CALL_GAS.to());
        Request::execute(&call, block_id)
    };
    let request = match state {
        Read::Call { to, data } => call(&FROM, to, data),
        Read::CallFrom { from, to, data } => call(from, to, data),
        Read::CallWith { from, to, data, gas, codes } => {
            let call = EthCall::new(*to, data.clone()).sent_by(*from).with_gas(*gas);
            let state = codes.iter().fold(StateOverrides::default(), |state, (at, code)| state.with_code(*at, code));
            Request::execute_with(&call, block_id, &state)
        }
        Read::Balance { address } => Request::balance(*address, block_id),
        Read::Code { address } => Request::code(*address, block_id),
        Read::StorageAt { address, slot } => Request::storage(*address, *slot, block_id),
        Read::Block { number: Some(number) } if *number != pin.number => {
            return Request::block(*number).anchored(Anchor::Chain(pin));
        }
        // The other reads concern the pinned block itself: its number is known, and its logs are read elsewhere.
        Read::Block { .. } | Read::BlockNumber | Read::Logs { .. } | Read::Past { .. } => {
            return Request::header(at(pin.hash)).anchored(by_hash);
        }
    };
    request.anchored(anchor)
}

/// A block as workflows see it, with [`ditto_sandbox_api::BLOCK_FIELDS`] in order.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Block {
    #[serde(with = "quantity")]
    number: u64,
    hash: B256,
    parent_hash: B256,
    #[serde(with = "quantity")]
    timestamp: u64,
    #[serde(with = "quantity")]
    gas_limit: u64,
    #[serde(with = "quantity")]
    gas_used: u64,
    /// Absent, or null, before London.
    #[serde(default, with = "quantity::opt")]
    base_fee_per_gas: Option<u128>,
    miner: Address,
    mix_hash: B256,
}

/// The result's canonical JSON; `None` when it does not have the read's format.
pub(super) fn canonical(read: &Read, pin: &Pin, result: &str) -> Option<String> {
    match read {
        Read::Past { read, .. } => canonical(read, pin, result),
        Read::Call { .. } | Read::CallFrom { .. } | Read::CallWith { .. } | Read::Code { .. } => {
            // Only a string: a list of numbers would also deserialise as bytes.
            let text: String = serde_json::from_str(result).ok()?;
            let bytes: Bytes = text.strip_prefix("0x")?.parse().ok()?;
            Some(format!("\"{bytes}\""))
        }
        Read::Balance { .. } => {
            let balance: U256 = serde_json::from_str(&hexadecimal(result)?).ok()?;
            Some(format!("\"{balance:#x}\""))
        }
        Read::StorageAt { .. } => {
            let word: U256 = serde_json::from_str(&hexadecimal(result)?).ok()?;
            Some(format!("\"{}\"", B256::from(word)))
        }
        Read::Block { number } => {
            let block: Block = serde_json::from_str(result).ok()?;
            let wanted = number.unwrap_or(pin.number);
            let is_wanted = block.number == wanted && (wanted != pin.number || block.hash == pin.hash);
            if !is_wanted {
                return None;
            }
            serde_json::to_string(&block).ok()
        }
        Read::BlockNumber | Read::Logs { .. } => None,
    }
}

/// The same JSON string, if it is hexadecimal: a number parser would also accept decimal and octal.
fn hexadecimal(json: &str) -> Option<String> {
    let text: String = serde_json::from_str(json).ok()?;
    let digits = text.strip_prefix("0x")?;
    if digits.is_empty() || !digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        return None;
    }
    Some(format!("\"{text}\""))
}

#[cfg(test)]
mod tests;
