//! Makes an account's calls without an operation.

use alloy::primitives::{Address, B256, Bytes, U256};
use ditto_chain::{EthCall, Intent, Rpc, RpcError, at};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::account;

use crate::chain::network::Network;
use crate::chain::owners;
use crate::chain::wallet::Wallet;

/// `eth_call` with a sender.
pub(crate) async fn call_from(
    rpc: &Rpc,
    from: Address,
    to: Address,
    data: &Bytes,
    block: B256,
) -> Result<Bytes, RpcError> {
    rpc.execute(&EthCall::new(to, data.clone()).sent_by(from), at(block)).await
}

/// The sender and the transactions that make an account's calls without an operation: one of the owner of a
/// DittoAccount or Kernel, or else the calls themselves, for the account's own wallet.
pub(crate) async fn account_calls(
    network: &Network,
    account: Address,
    what: &str,
    calls: &[Call],
) -> anyhow::Result<(Address, Vec<Intent>)> {
    let rpc = &network.rpc;
    let block = network.block.hash;
    if Wallet::read(rpc, account, block).await?.obeys_owner()
        && let Some(owner) = owners::direct(rpc, block, &[account]).await?.concat().first()
    {
        let mut intents = Vec::new();
        if !calls.is_empty() {
            intents.push(Intent {
                what: what.to_owned(),
                to: account,
                value: U256::ZERO,
                data: account::execute(calls),
            });
        }
        return Ok((owner.address, intents));
    }
    Ok((account, plain_intents(what, calls)))
}

/// The calls as transactions of the account itself.
pub(crate) fn plain_intents(what: &str, calls: &[Call]) -> Vec<Intent> {
    let intents = calls.iter().zip(1..).map(|(call, number)| Intent {
        what: format!("{what} ({number} of {})", calls.len()),
        to: call.to.into(),
        value: U256::from_be_bytes(call.value),
        data: call.data.clone().into(),
    });
    intents.collect()
}
