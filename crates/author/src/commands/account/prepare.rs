//! `workflow account prepare`: installs the validator module in a wallet that exists. It opens no session, so operators
//! can do nothing until a workflow is published.

use alloy::primitives::{Address, B256};
use anyhow::{Context, bail, ensure};
use clap::Args;
use ditto_host::counted;
use ditto_host::terminal::{BOLD, GOOD};
use ditto_sandbox_api::Call;
use ditto_tx::sender::Intent;
use serde_json::json;

use crate::chain::network::Network;
use crate::chain::wallet::{Maker, Wallet};
use crate::commands::account::delegation::{self, Delegation};
use crate::commands::addresses::recipient;
use crate::commands::export::{Origin, Written};
use crate::commands::lines::{print_dry_run, print_steps, print_warnings};
use crate::commands::sending::{self, OwnerCalls, OwnerFlags};
use crate::send::modules::{installation, is_installed};
use crate::send::safe;
use crate::send::sessions::Move;
use crate::system::println;

#[derive(Args)]
pub(crate) struct PrepareOptions {
    /// The wallet's address. Default: the account of the workflow in the current directory
    #[arg(long, value_name = "ADDRESS", value_parser = recipient)]
    pub account: Option<Address>,
    /// Replace a plain wallet's present delegate, or a Safe's custom fallback handler
    #[arg(long)]
    pub replace: bool,
    /// The Safe7579 adapter for a Safe. It gets full control of the Safe
    #[arg(long, value_name = "ADDRESS", value_parser = recipient, default_value_t = safe::ADAPTER)]
    pub adapter: Address,
    #[command(flatten)]
    pub flags: OwnerFlags,
}

pub(crate) async fn run(options: &PrepareOptions) -> anyhow::Result<()> {
    let flags = &options.flags;
    let network = flags.network.open().await?;
    let Network { rpc, contracts, block, .. } = &network;
    let account = options.account.or(network.account).context("name the wallet with `--account ADDRESS`")?;
    let wallet = Wallet::read(rpc, account, block.hash).await?;
    let supported = wallet.check(contracts.entry_point);
    if let Some(sessions) = Move::plan(&network, account).await? {
        supported?;
        return move_sessions(&network, options, account, &wallet, sessions).await;
    }
    if wallet.maker == Maker::Safe {
        supported?;
        let (steps, warnings) = safe::plan(&network, account, options.adapter, options.replace).await?;
        return prepare_safe(&network, flags, account, &steps, &warnings).await;
    }
    if !wallet.has_code || (wallet.delegate.is_some() && options.replace) {
        return prepare_plain_wallet(&network, flags, account, &wallet).await;
    }
    supported?;
    if !wallet.is_modular {
        let what =
            wallet.delegate.map_or_else(|| "is".to_owned(), |delegate| format!("delegates to {delegate}, which is"));
        bail!("--account: {account} {what} neither a Safe nor an ERC-7579 account. {}", wallet.alternative());
    }
    if is_installed(&network, account).await? {
        return report_already_prepared(flags, account);
    }
    // A delegation stays although the call in its transaction failed.
    if wallet.delegate == Some(delegation::delegate(contracts.entry_point)?.0) {
        return prepare_plain_wallet(&network, flags, account, &wallet).await;
    }
    let calls = vec![installation(&network, account, &wallet)];
    let what = "install the DittoValidatorModule";
    let next = next_step(account);
    sending::send(&network, flags, OwnerCalls { account, what, calls, next: &next, fields: &[], once: false }).await
}

async fn move_sessions(
    network: &Network,
    options: &PrepareOptions,
    account: Address,
    wallet: &Wallet,
    sessions: Move,
) -> anyhow::Result<()> {
    let mut calls = vec![sessions.guard];
    if wallet.maker == Maker::Safe {
        let (steps, _) = safe::plan(network, account, options.adapter, options.replace).await?;
        calls.extend(steps.into_iter().map(|step| Call { to: step.to.into(), value: [0; 32], data: step.data.into() }));
    } else if !is_installed(network, account).await? {
        calls.push(installation(network, account, wallet));
    }
    calls.extend(sessions.calls);
    let what = format!("move {} from the earlier network", counted(sessions.sessions, "session"));
    let table = toml::to_string(&network.contracts)?;
    let next = format!("Its workflows continue here. Give each workflow.toml these contracts:\n{table}");
    let request = OwnerCalls { account, what: &what, calls, next: &next, fields: &[], once: false };
    sending::send(network, &options.flags, request).await
}

async fn prepare_safe(
    network: &Network,
    flags: &OwnerFlags,
    safe: Address,
    steps: &[Intent],
    warnings: &[String],
) -> anyhow::Result<()> {
    if steps.is_empty() {
        return report_already_prepared(flags, safe);
    }
    ensure!(
        flags.dry_run || flags.signing.file().is_some(),
        "nothing was sent: {safe} is a Safe, so its owners sign. Pass `--safe-file FILE`, and load that file in Safe's \
         Transaction Builder"
    );
    show(network, flags, safe, steps, warnings);
    let written = flags.signing.write(&network.rpc, safe, steps).await?;
    report(flags, safe, steps, warnings, written, None);
    Ok(())
}

async fn prepare_plain_wallet(
    network: &Network,
    flags: &OwnerFlags,
    account: Address,
    wallet: &Wallet,
) -> anyhow::Result<()> {
    let chain = network.rpc.chain();
    ensure!(flags.signing.safe_file.is_none(), "--safe-file: there is no Safe at {account} on chain {chain}");
    let key = flags.load_key()?;
    if let Some(other) = key.as_ref().map(|key| key.address()).filter(|other| *other != account) {
        bail!(
            "--key: it belongs to {other}, and only its own key can prepare the plain wallet {account}. If that is a \
             smart account, it is not deployed on chain {chain} yet: make its first transaction with its own app"
        );
    }
    let Some(plan) = Delegation::plan(network, account, wallet).await? else {
        return report_already_prepared(flags, account);
    };
    show(network, flags, account, &plan.steps, &plan.warnings);
    let origin = Origin { from: account, nonce: None, delegate: Some(plan.delegate) };
    let written = flags.signing.write_as(&network.rpc, origin, &plan.steps).await?;
    let transaction = match key {
        Some(key) => plan.send(network, key, flags).await?,
        None => None,
    };
    report(flags, account, &plan.steps, &plan.warnings, written, transaction);
    Ok(())
}

fn report_already_prepared(flags: &OwnerFlags, account: Address) -> anyhow::Result<()> {
    sending::nothing(flags, &format!("{account} is prepared already"), account)
}

fn next_step(account: Address) -> String {
    format!("in workflow.toml: account = \"{account}\"")
}

fn show(network: &Network, flags: &OwnerFlags, account: Address, steps: &[Intent], warnings: &[String]) {
    if !flags.json {
        println!("{BOLD}prepare {account}{BOLD:#} on chain {}\n", network.rpc.chain());
        print_steps(steps);
        print_warnings(warnings);
    }
}

fn report(
    flags: &OwnerFlags,
    account: Address,
    steps: &[Intent],
    warnings: &[String],
    written: Option<Written>,
    transaction: Option<B256>,
) {
    if flags.json {
        let steps: Vec<&String> = steps.iter().map(|step| &step.what).collect();
        println!(
            "{:#}",
            json!({ "account": account, "steps": steps, "warnings": warnings, "transaction": transaction })
        );
    } else if let Some(written) = written {
        written.show();
    } else if flags.dry_run {
        print_dry_run();
    } else if let Some(hash) = transaction {
        println!("\n{GOOD}done{GOOD:#}  {hash}\n{}", next_step(account));
    }
}
