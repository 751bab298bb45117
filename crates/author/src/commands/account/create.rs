//! `workflow account new`. An account's address follows from its owner and a salt, so a repetition finds the same one.

use alloy::primitives::{Address, B256, Bytes, U256};
use anyhow::{Context, ensure};
use clap::Args;
use ditto_chain::at;
use ditto_host::terminal::{BOLD, DIM, GOOD};
use ditto_tx::sender::{Intent, Sender};
use serde_json::json;

use crate::chain::account::NewAccount;
use crate::chain::factory::announced_factory;
use crate::chain::network::Network;
use crate::chain::repeated;
use crate::commands::addresses::recipient;
use crate::commands::export::Written;
use crate::commands::lines::{print_dry_run, print_sent, print_steps};
use crate::commands::sending::{OwnerFlags, as_flag, confirm, sender_for};
use crate::model::amount::{Amount, with_unit};
use crate::system::println;

#[derive(Args)]
pub(crate) struct NewOptions {
    /// The account's owner, such as a hardware wallet or a Safe; the key then only pays. Default: the key's address
    #[arg(long, value_name = "ADDRESS", value_parser = recipient)]
    pub owner: Option<Address>,
    /// Another number gives the same owner another account
    #[arg(long, default_value_t = 0, value_name = "NUMBER")]
    pub salt: u64,
    /// The DittoAccountFactory. Default: the one in the network's announcement
    #[arg(long, value_name = "ADDRESS", value_parser = recipient)]
    pub factory: Option<Address>,
    /// Deposit this much at the EntryPoint for the account's gas, such as "0.05 ether"
    #[arg(long, value_name = "AMOUNT", value_parser = with_unit)]
    pub deposit: Option<Amount>,
    /// Send the account ether for its workflows, until it has this much
    #[arg(long, value_name = "AMOUNT", value_parser = with_unit)]
    pub balance: Option<Amount>,
    /// Deposit although this command deposited the same amount in the last 20 hours
    #[arg(long, requires = "deposit")]
    pub again: bool,
    #[command(flatten)]
    pub flags: OwnerFlags,
}

struct Report {
    plan: Plan,
    written: Option<Written>,
    transactions: Vec<B256>,
}

/// What a reader must see before the prompt, or even if a later step fails.
enum Progress<'a> {
    Planned { plan: &'a Plan, chain: u64 },
    Estimated { payer: Address, cost: Amount },
    Sent(&'a Intent, B256),
}

pub(crate) async fn run(options: &NewOptions) -> anyhow::Result<()> {
    if options.flags.json {
        let Report { plan, transactions, .. } = create(options, |_| {}).await?;
        let steps: Vec<&String> = plan.steps.iter().map(|step| &step.what).collect();
        let output = json!({
            "account": plan.account, "owner": plan.owner, "already": plan.already, "steps": steps,
            "transactions": transactions,
        });
        println!("{output:#}");
        return Ok(());
    }
    let Report { plan, written, .. } = create(options, show_progress).await?;
    if let Some(written) = written {
        written.show();
    }
    if options.flags.dry_run {
        print_dry_run();
    } else {
        println!("\n{DIM}in workflow.toml:{DIM:#} account = \"{}\"", plan.account);
    }
    Ok(())
}

fn show_progress(progress: Progress<'_>) {
    match progress {
        Progress::Planned { plan: Plan { account, owner, steps, already }, chain } => {
            println!("{BOLD}account {account}{BOLD:#} of {owner}, on chain {chain}\n");
            for item in already {
                println!("  {GOOD}exists{GOOD:#}   {item}");
            }
            print_steps(steps);
        }
        Progress::Estimated { payer, cost } => {
            println!("\n  {DIM}{payer} pays at most {}{DIM:#}", cost.rounded());
        }
        Progress::Sent(step, hash) => print_sent(step, hash),
    }
}

async fn create(options: &NewOptions, progress: fn(Progress<'_>)) -> anyhow::Result<Report> {
    let flags = &options.flags;
    let key = flags.load_key()?;
    let owner = options
        .owner
        .or(key.as_ref().map(|key| key.address()))
        .context("without a key, name the account's owner: `--owner ADDRESS`")?;
    let network = flags.network.open().await?;
    let rpc = &network.rpc;
    let sender = match key {
        Some(key) => Some(sender_for(&network, key).await?),
        None => None,
    };
    let plan = plan(&network, options, owner).await?;
    progress(Progress::Planned { plan: &plan, chain: rpc.chain() });
    let steps = &plan.steps;
    let written = if steps.iter().all(|step| step.value.is_zero()) {
        flags.signing.write(rpc, owner, steps).await?
    } else {
        flags.signing.write_once(rpc, owner, steps).await?
    };
    let transactions = match sender {
        Some(sender) if !steps.is_empty() => send(&sender, steps, flags, progress).await?,
        _ => Vec::new(),
    };
    Ok(Report { plan, written, transactions })
}

struct Plan {
    account: Address,
    owner: Address,
    /// The missing transactions.
    steps: Vec<Intent>,
    /// Descriptions of what exists already.
    already: Vec<String>,
}

/// Reads the chain, and plans what is missing.
async fn plan(network: &Network, options: &NewOptions, owner: Address) -> anyhow::Result<Plan> {
    let Network { rpc, contracts, block, .. } = network;
    let factory = match options.factory {
        Some(factory) => factory,
        None => announced_factory(network).await?,
    };
    let new = NewAccount {
        factory,
        owner,
        module: contracts.validator_module,
        sessions: Vec::new(),
        salt: U256::from(options.salt).into(),
    };
    let (account, exists) = new.find(rpc, block.hash).await.map_err(as_flag)?;
    let mut steps = Vec::new();
    let mut already = Vec::new();
    if exists {
        already.push("the account; another `--salt` creates another one".to_owned());
    } else {
        steps.push(new.intent());
    }
    if let Some(amount) = options.deposit.filter(|amount| !amount.0.is_zero()) {
        let deposit = repeated::deposit(contracts.entry_point, account, amount, factory);
        let earlier = if options.again { None } else { repeated::earlier_deposit(network, account, &deposit).await? };
        match earlier {
            Some(hash) => already.push(format!("the deposit, from transaction {hash}; `--again` makes another one")),
            None => steps.push(deposit),
        }
    }
    if let Some(wanted) = options.balance {
        let balance = rpc.balance(account, at(block.hash)).await?;
        match wanted.0.saturating_sub(balance) {
            U256::ZERO => already.push(format!("a balance of {}", Amount(balance))),
            value => {
                let what = format!("send {} to the account", Amount(value));
                steps.push(Intent { what, to: account, value, data: Bytes::new() });
            }
        }
    }
    Ok(Plan { account, owner, steps, already })
}

/// Reports the cost, and sends the transactions unless this is a dry run.
async fn send(
    sender: &Sender,
    steps: &[Intent],
    flags: &OwnerFlags,
    progress: fn(Progress<'_>),
) -> anyhow::Result<Vec<B256>> {
    let address = sender.address();
    let balance = sender.balance().await?;
    let check_balance = |cost| {
        ensure!(
            cost <= balance,
            "{address} has {}, and needs {}: send it ether",
            Amount(balance),
            Amount(cost).rounded()
        );
        Ok(())
    };
    let value: U256 = steps.iter().map(|step| step.value).sum();
    // Otherwise the estimate fails with the endpoint's own message.
    check_balance(value)?;
    let mut limits = Vec::new();
    for step in steps {
        limits.push(sender.estimate(step).await.with_context(|| format!("{}: it would fail", step.what))?);
    }
    let cost = value + U256::from(limits.iter().sum::<u64>()) * U256::from(sender.fees().max);
    check_balance(cost)?;
    progress(Progress::Estimated { payer: address, cost: Amount(cost) });
    let mut hashes = Vec::new();
    if flags.dry_run {
        return Ok(hashes);
    }
    confirm(flags.yes || flags.json)?;
    for (step, gas) in steps.iter().zip(limits) {
        // A transfer costs more once the account has code. If this estimate fails, the earlier one serves.
        let gas = sender.estimate(step).await.map_or(gas, |now| now.max(gas));
        let hash = sender.send(step, gas).await?.transaction_hash;
        progress(Progress::Sent(step, hash));
        hashes.push(hash);
    }
    Ok(hashes)
}
