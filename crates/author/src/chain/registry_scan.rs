//! Finds an account's workflows in the registry's state, for endpoints that search only a few blocks at a time.
//!
//! The registry has no index by account. But it refuses a stranger's `cancel` with `OnlyAccount(account, caller)`, after
//! one storage read. A loop over that runs as a creation in `eth_call`, which needs no deployment and no state override.

use alloy::primitives::{Address, B256, Bytes, U256, hex};
use ditto_chain::{Request, Rpc, at};
use ditto_protocol::task::WorkflowId;
use serde_json::json;

/// Ids in one call. They take about 10 million gas, and all of them would fit a creation's result (EIP-170).
const PAGE: u64 = 3_000;
/// Above this many calls, a search of logs is no slower.
const MAX_PAGES: u64 = 1_000;

/// Four words follow it: the registry, the account, the first id, and the id after the last.
const SCAN: &[u8] = &hex!(
    "608060803803604039" // Copy the four arguments to 0x40.
    "634c125e795f52" // Store the selector of `cancel`, which ends at 0x20.
    "5f608051" // The stack has the length of the result, and the id.
    "5b8060a05114605c57" // Loop: leave at the end of the range.
    "80602052" // Store the id.
    "602460dc6024601c6040515afa50" // Call the registry. The error's account lands at 0xe0.
    "3d60441415605857" // Any other answer is a failure.
    "60e0516060511415605157" // Skip another account's id.
    "8060c01b8261010001529060080190" // Append its 8 bytes to the result at 0x100.
    "5b600101601456" // Take the next id.
    "5b5f5ffd" // Revert.
    "5b50610100f3" // Return the result.
);

/// The account's ids among the first `count`, ascending. `None` if the endpoint does not run the scan.
pub(super) async fn ids(
    rpc: &Rpc,
    registry: Address,
    block: B256,
    account: Address,
    count: u64,
) -> Option<Vec<WorkflowId>> {
    if count > PAGE * MAX_PAGES {
        return None;
    }
    let request = |first: u64| {
        let end = (first + PAGE).min(count + 1);
        let arguments = [registry.into_word(), account.into_word(), U256::from(first).into(), U256::from(end).into()];
        let data = Bytes::from([SCAN, &arguments.concat()].concat());
        Request::new("eth_call", &json!([{ "data": data }, at(block)]))
    };
    let mut ids = Vec::new();
    for answer in rpc.ask_all((1..=count).step_by(PAGE as usize).map(request).collect()).await {
        let returned: Bytes = serde_json::from_str(answer.ok()?.get()).ok()?;
        ids.extend(returned.as_chunks().0.iter().copied().map(u64::from_be_bytes));
    }
    Some(ids)
}
