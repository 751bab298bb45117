//! Ages a network. Its chain begins in the past, and catches up with the clock after the workflows are published, so
//! the nodes need no changed clock.

use alloy::primitives::{B256, Bytes, U64, U256, Uint, keccak256};
use alloy::providers::Provider;
use alloy::sol_types::{SolCall, SolValue};
use anyhow::Context;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_workflow::registry::triggers::KIND_LIMIT;
use serde_json::Value;

use crate::anvil::{Chain, next_multiple_of};
use crate::bindings::account::DittoAccount;
use crate::setup::Network;
use crate::transactions::{Sender, TxGroup};
use crate::triggers::Trigger;

/// Blocks that span the age: more than the recent ones whose logs nodes verify by their headers.
const BLOCKS: u64 = 300;
const PUBLISH_GAS: u64 = 1_000_000;

/// Gives each account a workflow that has waited for a condition since the network's beginning. It has a `count`, so
/// operators need its whole history. The counted workflows are equally old, but valid only in the counted slots.
///
/// # Errors
/// Names the transaction that failed.
pub async fn publish_idle_workflows(network: &Network) -> anyhow::Result<()> {
    let mut group = TxGroup::new(&network.chain);
    for account in &network.accounts {
        let mut triggers = Trigger::Signals(u64::MAX).published(network.demo.signal);
        triggers.push(WorkflowRegistry::Trigger { kind: KIND_LIMIT, data: (1_u64, 0_u64).abi_encode().into() });
        let workflow = WorkflowRegistry::Workflow {
            account: account.address,
            codeHash: keccak256(account.example.code()),
            sessionKey: account.session_key,
            triggers,
            args: Bytes::from_static(b"{}"),
            validAfter: Uint::ZERO,
            validUntil: Uint::ZERO,
        };
        let publish = WorkflowRegistry::publishCall { workflow }.abi_encode();
        let execution = [network.contracts.registry.as_slice(), &[0; 32], &publish].concat();
        let data = DittoAccount::executeCall { mode: B256::ZERO, executionCalldata: execution.into() }.abi_encode();
        let mut owner = Sender::funded(&network.chain, account.owner.clone()).await?;
        group
            .add(owner.call("publish an idle workflow", account.address, U256::ZERO, data, PUBLISH_GAS).await?)
            .await?;
    }
    group.finish().await.map(drop)
}

/// Mines evenly spaced blocks up to the present, and continues with one per second.
///
/// # Errors
/// When anvil refuses.
pub async fn catch_up(chain: &Chain) -> anyhow::Result<()> {
    chain.stop_mining().await?;
    let now = || SystemClock.now_ms() / 1_000;
    // One interval is left over, so that no block is ahead of the clock.
    let interval = now().saturating_sub(chain.time().await?) / (BLOCKS + 1);
    let mined = chain.provider.raw_request::<_, Value>("anvil_mine".into(), [U64::from(BLOCKS), U64::from(interval)]);
    mined.await.context("anvil does not mine")?;
    // Anvil keeps its offset from the clock in whole seconds.
    next_multiple_of(1).await;
    chain
        .provider
        .raw_request::<_, Value>("evm_setTime".into(), [now()])
        .await
        .context("anvil does not set its time")?;
    chain.mine_on_the_second().await
}
