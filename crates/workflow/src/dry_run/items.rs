//! Tries items of many accounts with one call at the node.

use std::collections::HashSet;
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

/// Whether each of the first executions is known to succeed, with `ItemMeter` in place of every account. That says nothing
/// about one that names another of these accounts, because a token's answer may depend on its recipient's code.
pub(super) async fn try_together(
    prices: Arc<Prices>,
    block: B256,
    executions: Vec<CallMeter::Execution>,
) -> Result<Vec<bool>, RpcError> {
    let gas = prices.at(block).await?.trial_gas();
    let mut codes = vec![(CALL_METER, &CallMeter::DEPLOYED_BYTECODE), (ITEM_METER, &ItemMeter::DEPLOYED_BYTECODE)];
    codes.extend(executions.iter().map(|execution| (execution.account, &PROXY)));
    let name_others = name_others(&executions);
    let tried = prices.node.call_with(CALL_METER, &CallMeter::meterCall { executions }, block, &codes, gas).await?;
    Ok(tried.into_iter().zip(name_others).map(|(tried, names_other)| tried.ok && !names_other).collect())
}

/// Whether each execution's call data contains the account of another one.
fn name_others(executions: &[CallMeter::Execution]) -> Vec<bool> {
    let accounts: HashSet<Address> = executions.iter().map(|execution| execution.account).collect();
    let names_other = |execution: &CallMeter::Execution| {
        let mut named = execution.callData.array_windows().copied().map(Address::new);
        named.any(|address| address != execution.account && accounts.contains(&address))
    };
    executions.iter().map(names_other).collect()
}

#[cfg(test)]
mod tests {
    use alloy::primitives::U256;
    use alloy::sol_types::SolValue;

    use super::*;

    #[test]
    fn only_a_payment_to_another_account_of_the_request_needs_its_own_trial() {
        let pays = |from, to| CallMeter::Execution {
            account: Address::repeat_byte(from),
            callData: [&[0xa9; 4], &Address::repeat_byte(to).abi_encode()[..]].concat().into(),
            gasCap: U256::ZERO,
        };
        assert_eq!(name_others(&[pays(1, 2), pays(2, 2), pays(3, 9)]), [true, false, false]);
    }
}
