//! How requests name blocks.

use serde_json::Value;

/// `0x` and 32 bytes.
const HASH_LENGTH: usize = 66;

pub(super) fn number(quantity: &Value) -> Option<u64> {
    parse_number(quantity.as_str()?)
}

/// `None` for a tag or a hash.
pub(super) fn parse_number(name: &str) -> Option<u64> {
    u64::from_str_radix(name.strip_prefix("0x").filter(|_| !is_hash(name))?, 16).ok()
}

pub(super) fn quantity(number: u64) -> Value {
    format!("{number:#x}").into()
}

pub(super) fn is_hash(name: &str) -> bool {
    name.len() == HASH_LENGTH
}

pub(super) fn method(request: &Value) -> &str {
    request["method"].as_str().unwrap_or_default()
}

/// The number, tag or hash in a parameter, which may have the form of EIP-1898.
pub(super) fn name(parameter: &Value) -> &str {
    [parameter, &parameter["blockHash"], &parameter["blockNumber"]]
        .into_iter()
        .find_map(Value::as_str)
        .unwrap_or("latest")
}

/// The position of the block among the parameters, if the request reads state.
pub(super) fn state_parameter(request: &Value) -> Option<usize> {
    match method(request) {
        "eth_call"
        | "eth_estimateGas"
        | "eth_createAccessList"
        | "debug_traceCall"
        | "eth_getBalance"
        | "eth_getCode"
        | "eth_getTransactionCount"
        | "eth_getStorageValues" => Some(1),
        "eth_getStorageAt" | "eth_getProof" => Some(2),
        _ => None,
    }
}

/// The block whose state a request reads.
pub(super) fn state_block(request: &Value) -> Option<&str> {
    state_parameter(request).map(|position| name(&request["params"][position]))
}

/// The first and the last block of an `eth_getLogs`.
pub(super) fn log_range(request: &Value) -> Option<[&str; 2]> {
    let filter = &request["params"][0];
    let end = |key| name(filter.get("blockHash").unwrap_or(&filter[key]));
    (method(request) == "eth_getLogs").then(|| ["fromBlock", "toBlock"].map(end))
}
