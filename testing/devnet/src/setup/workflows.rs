//! The workflows: two realistic examples, and a hostile one. Each account publishes its own, in an operation that
//! the account's owner signs and a bundler submits to the EntryPoint.

use std::collections::HashMap;
use std::ops::RangeInclusive;

use alloy::network::TransactionBuilder;
use alloy::primitives::{Address, B256, U256, Uint, keccak256};
use alloy::providers::Provider;
use alloy::rpc::types::TransactionRequest;
use alloy::signers::SignerSync;
use alloy::sol_types::{SolCall, SolEvent, SolValue};
use anyhow::{Context, ensure};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;
use ditto_protocol::userop::{PackedUserOperation, UserOperation, handleOpsCall};

use crate::anvil::{CHAIN_ID, Chain};
use crate::bindings::account::DittoAccount;
use crate::setup::contracts::ORACLE_FLOOR;
pub use crate::setup::example::Example;
use crate::setup::growth::Growth;
use crate::setup::{Account, Network};
use crate::transactions::{LARGEST_GAS, TxGroup};
use crate::triggers::Trigger;

/// Operations per bundle.
const BUNDLE: usize = ((LARGEST_GAS - BUNDLE_GAS) / OPERATION_GAS) as usize;
/// The gas of a bundle besides its operations.
const BUNDLE_GAS: u64 = 500_000;
const OPERATION_GAS: u64 = CALL_GAS + VERIFICATION_GAS + PRE_VERIFICATION_GAS;
/// Gas for storing a workflow (its arguments are stored as contract code), for the owner's signature, and for
/// calldata.
const CALL_GAS: u64 = 1_600_000;
const VERIFICATION_GAS: u64 = 150_000;
const PRE_VERIFICATION_GAS: u64 = 60_000;
const MAX_FEE: u128 = 20_000_000_000;
const PRIORITY_FEE: u128 = 1_000_000_000;

/// When the hostile workflow is due: in even and odd slots, and seldom, because every operator loops for as long as it may.
pub const HOSTILE: Trigger = Trigger::Interval { every: 3, phase: 0 };

/// A published workflow.
#[derive(Clone, Debug)]
pub struct Published {
    /// Id in the registry.
    pub id: WorkflowId,
    pub account: Address,
    /// Its trigger.
    pub trigger: Trigger,
    /// Its kind.
    pub example: Example,
}

/// The slots in which published workflows are due.
#[derive(Clone, Copy, Debug)]
pub struct Window {
    /// The first slot.
    pub first: Slot,
    /// How many slots.
    pub slots: u64,
    /// Whether workflows may be due after the last slot.
    pub open_ended: bool,
    /// How the number of workflows changes, if not all are due in every slot.
    pub growth: Option<Growth>,
}

impl Window {
    /// The last slot.
    #[must_use]
    pub fn last(&self) -> Slot {
        self.first + self.slots - 1
    }

    /// The slots in which the workflow with this index may be due.
    #[must_use]
    pub fn slots_of(&self, index: u64) -> RangeInclusive<Slot> {
        let Some(growth) = self.growth else { return self.first..=self.last() };
        let steps = growth.steps_of(index);
        self.first + steps.start() * growth.slots..=self.first + (steps.end() + 1) * growth.slots - 1
    }
}

/// Publishes every account's workflow. Returns them in the order of the accounts, with uncounted ones last.
///
/// # Errors
/// Names the step that failed.
pub async fn publish(network: &mut Network, window: Window) -> anyhow::Result<Vec<Published>> {
    let accounts: Vec<Account> = network.accounts.iter().chain(&network.uncounted).cloned().collect();
    let operations =
        accounts.iter().map(|account| operation(network, account, window)).collect::<Result<Vec<_>, _>>()?;
    let (registry, entry_point) = (network.contracts.registry, network.contracts.entry_point);
    let beneficiary = network.bundler.address();
    let mut row = TxGroup::new(&network.chain);
    for (number, bundle) in operations.chunks(BUNDLE).enumerate() {
        let gas = BUNDLE_GAS + bundle.len() as u64 * OPERATION_GAS;
        let call = handleOpsCall { ops: bundle.to_vec(), beneficiary };
        let what = format!("publish workflows, bundle {number}");
        row.add(network.bundler.call(what, entry_point, U256::ZERO, call.abi_encode(), gas).await?).await?;
    }
    let mut ids = HashMap::new();
    for receipt in row.finish().await? {
        for log in receipt.logs() {
            if log.address() == registry
                && let Ok(event) = WorkflowRegistry::WorkflowPublished::decode_log(&log.inner)
            {
                ids.insert(event.account, event.id);
            }
        }
    }
    let mut published = Vec::with_capacity(accounts.len());
    for account in accounts {
        if let Example::RunsDry(operations) = account.example {
            let each = U256::from(DRY_GAS) * U256::from(gas_price(&network.chain).await?);
            set_deposit(&network.chain, entry_point, account.address, each * U256::from(operations)).await?;
        }
        // A transaction succeeds even when the operation in it reverts, so only the registry's event proves the
        // publication.
        let Some(id) = ids.get(&account.address).copied() else {
            let why = refusal(network, &account, window).await;
            anyhow::bail!("account {} ({}) published no workflow: {why}", account.index, account.address);
        };
        published.push(Published {
            id,
            account: account.address,
            trigger: trigger(&account),
            example: account.example,
        });
    }
    ensure!(!published.is_empty(), "no workflow was published");
    Ok(published)
}

fn trigger(account: &Account) -> Trigger {
    match account.example {
        Example::Hostile => HOSTILE,
        Example::RunsDry(_) => Trigger::Interval { every: 1, phase: 0 },
        _ => Trigger::of(account.index),
    }
}

fn workflow(network: &Network, account: &Account, window: Window) -> WorkflowRegistry::Workflow {
    let (demo, schedule) = (&network.demo, network.config.schedule());
    let mut args = match account.example {
        Example::RecurringTransfer | Example::RunsDry(_) => serde_json::json!({
            "chainId": CHAIN_ID, "token": demo.token, "to": account.recipient,
            "amount": "1000000000000000", "counter": demo.counter,
        }),
        Example::ThresholdRebalance => serde_json::json!({
            "chainId": CHAIN_ID, "oracle": demo.oracle, "floor": ORACLE_FLOOR.to_string(), "vault": demo.vault,
            "targetBps": 2_000 + account.index % 64 * 100, "counter": demo.counter,
        }),
        Example::Hostile => serde_json::json!({}),
    };
    // Every slot counts separately, and most workflows are due in all slots, so they must not wait for their last
    // operation.
    args["$ditto"] = serde_json::json!({ "overlap": true });
    // The pin of the first slot is a second before its start, so the window must include that second, but no
    // earlier slot's start.
    let early = u64::from(schedule.slot_seconds > 1);
    let slots = window.slots_of(account.index);
    let until = if window.open_ended { 0 } else { schedule.start_seconds(slots.end() + 1) - 1 };
    WorkflowRegistry::Workflow {
        account: account.address,
        codeHash: keccak256(account.example.code()),
        sessionKey: account.session_key,
        triggers: trigger(account).published(demo.signal),
        args: args.to_string().into_bytes().into(),
        validAfter: Uint::from(schedule.start_seconds(*slots.start()) - early),
        validUntil: Uint::from(until),
    }
}

/// The account's call: ERC-7579's `execute` with one call.
fn call_data(network: &Network, account: &Account, window: Window) -> Vec<u8> {
    let publish = WorkflowRegistry::publishCall { workflow: workflow(network, account, window) }.abi_encode();
    let execution = [network.contracts.registry.as_slice(), &[0; 32], &publish].concat();
    DittoAccount::executeCall { mode: B256::ZERO, executionCalldata: execution.into() }.abi_encode()
}

fn operation(network: &Network, account: &Account, window: Window) -> anyhow::Result<PackedUserOperation> {
    let operation = UserOperation {
        sender: account.address,
        // The nonce names no validator module, so the owner's signature is checked. The account is new.
        nonce: U256::ZERO,
        call_data: call_data(network, account, window).into(),
        verification_gas: VERIFICATION_GAS,
        call_gas: CALL_GAS,
        pre_verification_gas: PRE_VERIFICATION_GAS,
        max_fee: MAX_FEE,
        max_priority_fee: PRIORITY_FEE,
        paymaster: None,
    };
    let hash = operation.hash(network.contracts.entry_point, CHAIN_ID);
    let signature = account.owner.sign_hash_sync(&hash).context("the owner does not sign")?;
    Ok(operation.signed(signature.as_bytes().to_vec().into()))
}

/// Gas that an operation of an account may need from its deposit.
const DRY_GAS: u64 = 450_000;

async fn gas_price(chain: &Chain) -> anyhow::Result<u128> {
    chain.provider.get_gas_price().await.context("the chain returns no gas price")
}

/// Sets an account's deposit at the EntryPoint.
///
/// # Errors
/// When anvil refuses.
pub async fn set_deposit(chain: &Chain, entry_point: Address, account: Address, wei: U256) -> anyhow::Result<()> {
    // The EntryPoint's first variable, `deposits`, maps accounts to structures that begin with the deposit.
    let slot = U256::from_be_bytes(keccak256((account, U256::ZERO).abi_encode()).0);
    let _: bool = chain
        .provider
        .raw_request("anvil_setStorageAt".into(), (entry_point, slot, B256::from(wei)))
        .await
        .with_context(|| format!("anvil does not set the deposit of {account}"))?;
    Ok(())
}

/// The registry's reason for refusing the account's publication.
async fn refusal(network: &Network, account: &Account, window: Window) -> String {
    let publish = WorkflowRegistry::publishCall { workflow: workflow(network, account, window) }.abi_encode();
    let request = TransactionRequest::default()
        .with_from(account.address)
        .with_to(network.contracts.registry)
        .with_input(publish);
    match network.chain.provider.call(request).await {
        Ok(_) => "the registry would take it now; was the operation's gas too low?".into(),
        Err(error) => error.to_string(),
    }
}
