//! Tries items of many accounts with one call at the node.

use std::sync::Arc;

use alloy::hex;
use alloy::primitives::{Address, B256, Bytes, address};
use ditto_chain::RpcError;
use ditto_chain::bindings::call_meter::CallMeter;
use ditto_chain::bindings::item_meter::ItemMeter;

use super::prices::Prices;

/// Unused addresses for the two meters.
const CALL_METER: Address = address!("d17700000000000000000000000000000000000a");
const ITEM_METER: Address = address!("d17700000000000000000000000000000000000b");
/// A minimal proxy (ERC-1167) of [`ITEM_METER`], so that a request has that code only once.
static PROXY: Bytes = Bytes::from_static(&hex!(
    "363d3d373d3d3d363d73" "d17700000000000000000000000000000000000b" "5af43d82803e903d91602b57fd5bf3"
));

/// Whether each of the first executions succeeds, with `ItemMeter` in place of every account. An item that needs another
/// of these accounts may fail only here.
pub(super) async fn try_together(
    prices: Arc<Prices>,
    block: B256,
    executions: Vec<CallMeter::Execution>,
) -> Result<Vec<bool>, RpcError> {
    let gas = prices.at(block).await?.trial_gas();
    let mut codes = vec![(CALL_METER, &CallMeter::DEPLOYED_BYTECODE), (ITEM_METER, &ItemMeter::DEPLOYED_BYTECODE)];
    codes.extend(executions.iter().map(|execution| (execution.account, &PROXY)));
    let tried = prices.node.call_with(CALL_METER, &CallMeter::meterCall { executions }, block, &codes, gas).await?;
    Ok(tried.into_iter().map(|tried| tried.ok).collect())
}
