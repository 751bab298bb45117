//! The peer: a keeper bot on one server, which subscribes to blocks, checks a balance and sends a transaction.

use std::sync::Arc;

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use ditto_chain::Rpc;
use tokio_util::sync::CancellationToken;

use crate::anvil::CHAIN_ID;
use crate::bindings::token::DemoToken;
use crate::setup::Network;
use crate::transactions::{Sender, TxGroup};

const TRANSFER_GAS: u64 = 80_000;

/// Passes on all tokens that the sender receives, until it is dropped.
pub(super) async fn run(network: &Network, mut sender: Sender, to: Address) -> anyhow::Result<()> {
    let (config, token, stop) = (network.chain_config()?, network.demo.token, CancellationToken::new());
    let rpc = Arc::new(Rpc::new(CHAIN_ID, &config)?);
    let (mut heads, _stop) = (ditto_chain::subscribe_heads(rpc.clone(), &config, stop.clone()), stop.drop_guard());
    let balance = DemoToken::balanceOfCall::new((sender.address(),));
    while heads.changed().await {
        let Some(head) = heads.latest() else { continue };
        let amount = rpc.call(token, &balance, head.hash).await?;
        if !amount.is_zero() {
            let data = DemoToken::transferCall::new((to, amount)).abi_encode();
            let mut group = TxGroup::new(&network.chain);
            group.add(sender.call("the keeper's transfer", token, U256::ZERO, data, TRANSFER_GAS).await?).await?;
            group.finish().await?;
        }
    }
    Ok(())
}
