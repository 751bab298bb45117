//! Makes a plain wallet a DittoAccount by EIP-7702.
//!
//! A delegate controls the wallet. So its address follows from the bytecode in this program (CREATE2), and neither
//! governance nor the endpoint can name another one.

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::SolCall;
use anyhow::{Context, ensure};
use ditto_chain::bindings::curators::DEPLOYER;
use ditto_chain::bindings::validator_module::DittoValidatorModule::revokeAllSessionsCall;
use ditto_host::terminal::DIM;
use ditto_sandbox_api::Call;
use ditto_tx::sender::Intent;

use crate::chain::network::Network;
use crate::chain::wallet::{self, Wallet};
use crate::commands::sending::{OwnerFlags, confirm, sender_for};
use crate::model::amount::Amount;
use crate::send::{modules, operation};
use crate::system::{PROGRAM, println};

/// DittoAccount's storage slots: two sets of modules, the fallback handlers, and last the owner.
const SLOTS: usize = 6;
/// The gas limit of the last transaction, and the new slots that it also covers. It suffices to end all sessions. An
/// estimate would give the endpoint a signed authorization before the owner agrees.
const SETUP_GAS: u64 = 1_200_000;
const SETUP_SLOTS: u64 = 8;
/// Under Glamsterdam, ending each of 64 sessions takes about 30,000 gas more.
const DEAR_SESSIONS_GAS: u64 = 64 * 30_000;

alloy::sol! {
    function setOwner(address owner);
}

/// The delegate's address, and its creation code.
pub(crate) fn delegate(entry_point: Address) -> anyhow::Result<(Address, Vec<u8>)> {
    let code = modules::account_code(entry_point)?;
    Ok((DEPLOYER.create2_from_code(B256::ZERO, &code), code))
}

/// The wallet's transactions. The last one delegates, and sets the account up.
pub(crate) struct Delegation {
    pub delegate: Address,
    pub steps: Vec<Intent>,
    pub warnings: Vec<String>,
    ends_sessions: bool,
}

impl Delegation {
    /// `None` if the wallet is prepared.
    pub(crate) async fn plan(network: &Network, account: Address, wallet: &Wallet) -> anyhow::Result<Option<Self>> {
        let rpc = &network.rpc;
        let block = network.block.hash;
        let module = network.contracts.validator_module;
        let (delegate, code) = delegate(network.contracts.entry_point)?;
        if wallet.delegate == Some(delegate) && modules::is_installed(network, account).await? {
            return Ok(None);
        }
        let slots = (0..SLOTS).map(|slot| modules::storage(network, account, U256::from(slot)));
        let slots = futures::future::try_join_all(slots).await?;
        let is_known = modules::is_initialized(network, account).await?;
        let was_ours = slots.last() == Some(&account.into_word().into());
        ensure!(
            was_ours || (!is_known && slots.iter().all(U256::is_zero)),
            "--account: an earlier delegate left data in {account} that a DittoAccount would misread. \
             `{PROGRAM} account new` creates an account that the wallet owns"
        );
        let mut steps = Vec::new();
        if wallet::code(rpc, delegate, block).await?.is_empty() {
            ensure!(
                !wallet::code(rpc, DEPLOYER, block).await?.is_empty(),
                "this chain lacks the CREATE2 deployer {DEPLOYER}"
            );
            let what = "deploy DittoAccount, once for all wallets on this chain".into();
            let data = [&[0; 32][..], &code].concat();
            steps.push(Intent { what, to: DEPLOYER, value: U256::ZERO, data: data.into() });
        }
        let call = |to: Address, data| Call { to: to.into(), value: [0; 32], data };
        let (setup_what, setup_call) = if is_known {
            ("end the sessions of an earlier delegation", call(module, revokeAllSessionsCall {}.abi_encode()))
        } else {
            ("install the DittoValidatorModule", call(account, modules::install(module, Bytes::new())))
        };
        let data = operation::call_data(&[call(account, setOwnerCall { owner: account }.abi_encode()), setup_call]);
        let what = format!("delegate to DittoAccount {delegate} (EIP-7702), and {setup_what}");
        steps.push(Intent { what, to: account, value: U256::ZERO, data });
        let mut warnings = vec![
            "the wallet keeps its address and key, and pays for runs with its ether. If a wallet app later switches it to \
             its own smart account, the workflows stop"
                .to_owned(),
        ];
        let replaced = wallet.delegate.filter(|old| *old != delegate);
        warnings.extend(replaced.map(|old| format!("what relies on the present delegate {old} stops working")));
        Ok(Some(Self { delegate, steps, warnings, ends_sessions: is_known }))
    }

    /// Shows the cost, and sends unless this is a dry run. Returns the last transaction.
    pub(crate) async fn send(
        &self,
        network: &Network,
        key: PrivateKeySigner,
        flags: &OwnerFlags,
    ) -> anyhow::Result<Option<B256>> {
        let (setup, deployment) = self.steps.split_last().context("there is nothing to send")?;
        let sender = sender_for(network, key).await?;
        let deployment = match deployment.first() {
            Some(step) => Some((step, sender.estimate(step).await.context("the deployment would fail")?)),
            None => None,
        };
        let storage = network.block.rules.storage;
        let sessions_gas = if self.ends_sessions && storage.is_dear() { DEAR_SESSIONS_GAS } else { 0 };
        let gas = SETUP_GAS + SETUP_SLOTS * storage.0 + sessions_gas;
        let cost = U256::from(gas + deployment.map_or(0, |(_, gas)| gas)) * U256::from(sender.fees().max);
        let balance: U256 = sender.balance().await?;
        ensure!(
            cost <= balance,
            "the wallet has {}, and needs {}: send it ether",
            Amount(balance),
            Amount(cost).rounded()
        );
        if !flags.json {
            println!("\n  {DIM}the wallet pays at most {}{DIM:#}", Amount(cost).rounded());
        }
        if flags.dry_run {
            return Ok(None);
        }
        confirm(flags.yes || flags.json)?;
        if let Some((step, gas)) = deployment {
            sender.send(step, gas).await?;
        }
        let receipt = sender.delegating(self.delegate).send(setup, gas).await?;
        // Chains skip an invalid authorization, and a call to a wallet without code succeeds.
        ensure!(
            !receipt.logs().is_empty(),
            "transaction {} did not delegate the wallet: try again",
            receipt.transaction_hash
        );
        Ok(Some(receipt.transaction_hash))
    }
}
