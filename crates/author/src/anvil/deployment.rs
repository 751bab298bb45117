//! Deploys the contracts that a run passes through, and prepares the account.
//!
//! A fork gets them too, even if its chain has a network: published workflows and their history stay out of the test.

use std::path::Path;

use alloy::primitives::{Address, B256, Bytes, U256, address, b256, hex};
use alloy::sol_types::{SolCall, SolValue};
use anyhow::{Context, ensure};
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::bindings::curators::DEPLOYER as CREATE2_PROXY;
use ditto_chain::bindings::hook::DittoHook::{self, handoverCall};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_chain::{ContractsConfig, LATEST};
use ditto_protocol::clock::SlotSchedule;
use serde_json::json;

use super::artifacts;
use super::node::{Anvil, Transaction};
use crate::chain::cost::ENTRY_POINT;
use crate::chain::network::Network;
use crate::chain::repeated;
use crate::chain::wallet::{Maker, Wallet};
use crate::model::amount::Amount;
use crate::send::{modules, safe};

/// Deploys the contracts, and receives the operations' fees. Nobody has its key, so its nonces are unused on every chain.
pub(super) const DEPLOYER: Address = address!("00000000000000000000000000000000000d1770");
/// The slots of Ethereum. They divide a minute, so a cron schedule's times are starts of slots.
const SLOT_SECONDS: u64 = 12;
/// The salt of the EntryPoint's canonical deployment.
const ENTRY_POINT_SALT: B256 = b256!("90d8084deab30c2a37c45e8d47f49f2f7965183cb6990a98943ef94940681de3");
/// 100 ether. Gas comes from this deposit, so that only a workflow's calls change the account's balance.
const DEPOSIT_WEI: u128 = 100 * 10_u128.pow(18);
/// The code of the factory's accounts (ERC-1167), before and after their implementation's address.
const PROXY: [&[u8]; 2] = [&hex!("363d3d373d3d3d363d73"), &hex!("5af43d82803e903d91602b57fd5bf3")];
/// Behaves as the deterministic deployment proxy: `CREATE2` with the call data's first word as the salt, and the rest as the
/// code. It returns the address's 20 bytes, or reverts.
const CREATE2_PROXY_CODE: &[u8] = &hex!("602036038060205f375f35905f34f5806016575f5ffd5b5f526014600cf3");
/// Holds the attestation center's code, once [`relay_code`] has replaced it.
const CENTER_CODE: Address = address!("00000000000000000000000000000000000d1771");

/// In the order of their creation.
#[derive(Clone, Copy, Debug)]
enum Contract {
    Registry,
    Module,
    Hook,
    Center,
    Account,
}

impl Contract {
    fn address(self) -> Address {
        DEPLOYER.create(self as u64)
    }

    fn creation_code(self, genesis: u64) -> anyhow::Result<Bytes> {
        let hook = Self::Hook.address();
        let with = |code: &[u8], arguments: Vec<u8>| Bytes::from([code, &arguments].concat());
        Ok(match self {
            Self::Registry => WorkflowRegistry::BYTECODE.clone(),
            Self::Module => with(&DittoValidatorModule::BYTECODE, hook.abi_encode()),
            Self::Hook => {
                with(&DittoHook::BYTECODE, (ENTRY_POINT, Self::Center.address(), Self::Module.address()).abi_encode())
            }
            // It verifies no certificate here, so it needs no operator set and no deadline for an aggregator.
            Self::Center => with(
                &AttestationCenter::BYTECODE,
                (DEPLOYER, Address::ZERO, hook, ENTRY_POINT, genesis, SLOT_SECONDS, 0_u64).abi_encode(),
            ),
            Self::Account => modules::account_code(ENTRY_POINT)?.into(),
        })
    }
}

pub(super) struct Deployment {
    pub contracts: ContractsConfig,
    pub schedule: SlotSchedule,
    pub first_block: u64,
}

/// Deploys whatever is missing. The EntryPoint comes from the npm packages of the project in `dir`.
pub(super) async fn deploy_contracts(anvil: &Anvil, dir: &Path) -> anyhow::Result<Deployment> {
    // The deployer's storage has the block at which the deployment ended.
    let mut first_block = anvil.rpc.storage(DEPLOYER, U256::ZERO, LATEST).await?;
    if first_block.is_zero() {
        deploy(anvil, dir).await?;
        first_block = U256::from(anvil.mine().await?.number);
        anvil.tell("anvil_setStorageAt", json!([DEPLOYER, U256::ZERO, B256::from(first_block)])).await?;
    }
    if !anvil.has_code(CENTER_CODE).await? {
        let center = Contract::Center.address();
        let code = anvil.rpc.code(center, LATEST).await?;
        anvil.tell("anvil_setCode", json!([CENTER_CODE, code])).await?;
        anvil.tell("anvil_setCode", json!([center, relay_code()])).await?;
    }
    let contracts = ContractsConfig {
        attestation_center: Contract::Center.address(),
        obls: Address::ZERO,
        hook: Contract::Hook.address(),
        validator_module: Contract::Module.address(),
        registry: Contract::Registry.address(),
        entry_point: ENTRY_POINT,
    };
    let genesis = anvil.rpc.view(contracts.attestation_center, &AttestationCenter::genesisCall {}, LATEST).await?;
    let schedule = SlotSchedule { genesis_seconds: genesis, slot_seconds: SLOT_SECONDS };
    Ok(Deployment { contracts, schedule, first_block: first_block.try_into()? })
}

/// Lets the attestation center pass a `handover` on to the hook, without a certificate. So a run's transaction can have the
/// origin of dry runs. Every other call runs the center's own code.
fn relay_code() -> Bytes {
    let parts: [&[u8]; 8] = [
        // Copies the call data, and compares its selector with this one.
        &hex!("365f5f375f5f365f5f3560e01c63"),
        &handoverCall::SELECTOR,
        // If they differ, it delegates to this address.
        &hex!("1460305773"),
        CENTER_CODE.as_slice(),
        // Otherwise it calls this one.
        &hex!("5af46049565b5f73"),
        &Contract::Hook.address().into_array(),
        &hex!("5af1"),
        // Reverts or returns with the answer.
        &hex!("5b3d5f5f3e6054573d5ffd5b3d5ff3"),
    ];
    parts.concat().into()
}

async fn deploy(anvil: &Anvil, dir: &Path) -> anyhow::Result<()> {
    // Hardhat's node lacks it. Both the EntryPoint and the guards of edits are created through it.
    if !anvil.has_code(CREATE2_PROXY).await? {
        anvil.tell("anvil_setCode", json!([CREATE2_PROXY, Bytes::from_static(CREATE2_PROXY_CODE)])).await?;
    }
    if !anvil.has_code(ENTRY_POINT).await? {
        let code =
            artifacts::entry_point(dir, |code| CREATE2_PROXY.create2_from_code(ENTRY_POINT_SALT, code) == ENTRY_POINT)?;
        let creation = Transaction::call(DEPLOYER, CREATE2_PROXY, [&ENTRY_POINT_SALT[..], &code].concat());
        anvil.send(creation).await.context("cannot deploy the EntryPoint")?;
    }
    let genesis = (anvil.mine().await?.timestamp / SLOT_SECONDS).max(1) * SLOT_SECONDS;
    for contract in [Contract::Registry, Contract::Module, Contract::Hook, Contract::Center, Contract::Account] {
        if !anvil.has_code(contract.address()).await? {
            anvil.tell("anvil_setNonce", json!([DEPLOYER, U256::from(contract as u64)])).await?;
            let creation = Transaction { from: DEPLOYER, data: contract.creation_code(genesis)?, ..Default::default() };
            anvil.send(creation).await.with_context(|| format!("cannot deploy Ditto's contract {contract:?}"))?;
        }
    }
    Ok(())
}

/// Gives an account the module and a deposit. An address without code becomes a DittoAccount.
pub(super) async fn prepare_account(anvil: &Anvil, network: &Network, account: Address) -> anyhow::Result<()> {
    let wallet = Wallet::read(&network.rpc, account, network.block.hash).await?;
    wallet.check(ENTRY_POINT)?;
    let installation = if wallet.maker == Maker::Safe {
        ensure!(anvil.has_code(safe::ADAPTER).await?, "`account`: a Safe needs Safe7579, so fork a chain that has it");
        let (steps, _) = safe::plan(network, account, safe::ADAPTER, false).await?;
        steps.into_iter().map(|step| Transaction::call(account, step.to, step.data)).collect()
    } else {
        ensure!(
            wallet.is_modular || !wallet.has_code,
            "`account`: {account} has code, and is neither a Safe nor an ERC-7579 account. Name an address without code"
        );
        vec![Transaction::call(account, account, modules::installation(network, account, &wallet).data)]
    };
    if !wallet.has_code {
        let code = Bytes::from(PROXY.join(Contract::Account.address().as_slice()));
        anvil.tell("anvil_setCode", json!([account, code])).await?;
    }
    let deposit = repeated::deposit(ENTRY_POINT, account, Amount(U256::from(DEPOSIT_WEI)), DEPLOYER);
    anvil.send(Transaction { value: deposit.value, ..Transaction::call(DEPLOYER, deposit.to, deposit.data) }).await?;
    for transaction in installation {
        anvil.send(transaction).await.with_context(|| format!("cannot install the module in account {account}"))?;
    }
    Ok(())
}
