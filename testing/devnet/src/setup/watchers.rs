//! Publishes workflows that watch a token and never act: conditions, event triggers and scripts, in turn.

use std::time::Duration;

use alloy::primitives::{Address, B256, Bytes, U256, Uint, keccak256};
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::{SolCall, SolEvent, SolValue};
use ditto_chain::bindings::registry::WorkflowRegistry::{self, ConditionTrigger, EventTrigger, Trigger};
use ditto_workflow::registry::triggers::{KIND_CONDITION, KIND_EVENT, KIND_INTERVAL, KIND_LIMIT};
use tokio::time::MissedTickBehavior;

use super::{Account, Network};
use crate::anvil::CHAIN_ID;
use crate::bindings::account::DittoAccount;
use crate::bindings::token::DemoToken;
use crate::transactions::{Sender, TxGroup};

const CODE: &str = include_str!("watcher.ts");
const PUBLISH_GAS: u64 = 500_000;
/// So many publications fit a block at Glamsterdam's prices too.
const PER_TRANSACTION: usize = 15;
const MINT_GAS: u64 = 80_000;
/// One in this many watchers sees a change in each slot, as in the benchmark.
const TOUCHED: u64 = 100;
/// The registry's number of the comparison "greater than".
pub(crate) const GREATER: u8 = 1;

/// Publishes `count` watchers, shared among the accounts.
///
/// # Errors
/// Names the transaction that failed.
pub async fn publish(network: &mut Network, count: u64) -> anyhow::Result<()> {
    let token = network.demo.token;
    publish_each(network, CODE, count, |number, account| watcher(number, account, token)).await
}

/// Changes the balances that 1% of the watchers watch, in every slot, until it is dropped.
pub(crate) async fn touch(network: &Network, count: u64) -> anyhow::Result<()> {
    if count < TOUCHED {
        return Ok(());
    }
    let mut minter = Sender::funded(&network.chain, PrivateKeySigner::random()).await?;
    let (mut numbers, mut slots) =
        ((0..count).cycle(), tokio::time::interval(Duration::from_secs(network.config.slot_seconds)));
    slots.set_missed_tick_behavior(MissedTickBehavior::Skip);
    loop {
        slots.tick().await;
        let mut group = TxGroup::new(&network.chain);
        for number in numbers.by_ref().take((count / TOUCHED) as usize) {
            let data = DemoToken::mintCall { to: holder(number), amount: U256::ONE }.abi_encode();
            group
                .add(minter.call("change a watched balance", network.demo.token, U256::ZERO, data, MINT_GAS).await?)
                .await?;
        }
        group.finish().await?;
    }
}

/// Publishes a script, and `count` numbered workflows.
pub(crate) async fn publish_each(
    network: &mut Network,
    code: &str,
    count: u64,
    workflow: impl Fn(u64, &Account) -> WorkflowRegistry::Workflow,
) -> anyhow::Result<()> {
    let registry = network.contracts.registry;
    let mut group = TxGroup::new(&network.chain);
    let code = WorkflowRegistry::publishCodeCall { code: code.as_bytes().to_vec().into() }.abi_encode();
    group
        .add(network.bundler.call("publish the watchers' code", registry, U256::ZERO, code, PUBLISH_GAS).await?)
        .await?;
    group.finish().await?;
    let mut group = TxGroup::new(&network.chain);
    for (first, account) in (0..count).zip(&network.accounts) {
        let mut owner = Sender::funded(&network.chain, account.owner.clone()).await?;
        let numbers: Vec<u64> = (first..count).step_by(network.accounts.len()).collect();
        for some in numbers.chunks(PER_TRANSACTION) {
            let publish = |number: &u64| {
                let call = WorkflowRegistry::publishCall { workflow: workflow(*number, account) };
                (registry, U256::ZERO, Bytes::from(call.abi_encode()))
            };
            // ERC-7579's mode for a batch of calls.
            let (mode, calls) = (B256::right_padding_from(&[1]), some.iter().map(publish).collect::<Vec<_>>());
            let data = DittoAccount::executeCall { mode, executionCalldata: calls.abi_encode().into() }.abi_encode();
            let gas = PUBLISH_GAS * some.len() as u64;
            group.add(owner.call("publish watchers", account.address, U256::ZERO, data, gas).await?).await?;
        }
    }
    group.finish().await.map(drop)
}

fn holder(number: u64) -> Address {
    Address::from_word(keccak256(format!("holder {number}")))
}

fn watcher(number: u64, account: &Account, token: Address) -> WorkflowRegistry::Workflow {
    let holder = holder(number);
    let (kind, data) = match number % 3 {
        0 => {
            let (data, operands) = (
                DemoToken::balanceOfCall::new((holder,)).abi_encode().into(),
                vec![B256::from(U256::from(u64::MAX)).into()],
            );
            let condition = ConditionTrigger {
                chainId: CHAIN_ID,
                target: token,
                data,
                position: 0,
                result: 0,
                comparison: GREATER,
                operands,
            };
            (KIND_CONDITION, condition.abi_encode())
        }
        1 => {
            let (signature, topics) = (DemoToken::Transfer::SIGNATURE_HASH, vec![Vec::new(), vec![holder.into_word()]]);
            (KIND_EVENT, EventTrigger { chainId: CHAIN_ID, emitter: token, signature, topics }.abi_encode())
        }
        _ => (KIND_INTERVAL, (1_u64, 0_u64).abi_encode()),
    };
    // With a `count`, operators need its whole history.
    let once = Trigger { kind: KIND_LIMIT, data: (1_u64, 0_u64).abi_encode().into() };
    WorkflowRegistry::Workflow {
        account: account.address,
        codeHash: keccak256(CODE),
        sessionKey: account.session_key,
        triggers: vec![Trigger { kind, data: data.into() }, once],
        args: serde_json::json!({ "chainId": CHAIN_ID, "token": token, "holder": holder })
            .to_string()
            .into_bytes()
            .into(),
        validAfter: Uint::ZERO,
        validUntil: Uint::ZERO,
    }
}
