//! `workflow account new`. An account's address follows from its owner and a salt, so a repetition finds the same one.

use alloy::primitives::{Address, B256, Bytes, U256};
use anyhow::{Context, ensure};
use clap::Args;
use ditto_chain::at;
use ditto_core::terminal::{BOLD, DIM, GOOD, WARNING};
use ditto_tx::sender::{Intent, Sender};
use serde_json::json;

use crate::chain::account::NewAccount;
use crate::chain::factory::announced_factory;
use crate::chain::network::Network;
use crate::chain::repeated;
use crate::commands::addresses::recipient;
use crate::commands::sending::{OwnerFlags, as_flag, confirmed};
use crate::model::amount::{Amount, with_unit};
use crate::send::owner;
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

pub(crate) async fn run(options: &NewOptions) -> anyhow::Result<()> {
    let flags = &options.flags;
    let key = owner::load_if_needed(flags.dry_run, flags.key.as_ref(), &flags.signing)?;
    let owner = options
        .owner
        .or(key.as_ref().map(|key| key.address()))
        .context("without a key, name the account's owner: `--owner ADDRESS`")?;
    let network = flags.network.open().await?;
    let Network { rpc, block, .. } = &network;
    let sender = match key {
        Some(key) => {
            Some(Sender::new(rpc.clone(), key, block.base_fee_per_gas.unwrap_or_default()).await?.for_command())
        }
        None => None,
    };
    let Plan { account, steps, already } = plan(&network, options, owner).await?;
    if !flags.json {
        println!("{BOLD}account {account}{BOLD:#} of {owner}, on chain {}\n", rpc.chain());
        for item in &already {
            println!("  {GOOD}exists{GOOD:#}   {item}");
        }
        for step in &steps {
            println!("  {WARNING}send{WARNING:#}     {}", step.what);
        }
    }
    if steps.iter().all(|step| step.value.is_zero()) {
        flags.signing.write(rpc, owner, &steps, flags.json).await?;
    } else {
        flags.signing.write_once(rpc, owner, &steps, flags.json).await?;
    }
    let transactions = match sender {
        Some(sender) if !steps.is_empty() => send(&sender, &steps, flags).await?,
        _ => Vec::new(),
    };
    if flags.json {
        let steps: Vec<&String> = steps.iter().map(|step| &step.what).collect();
        let report = json!({
            "account": account, "owner": owner, "already": already, "steps": steps, "transactions": transactions,
        });
        println!("{report:#}");
    } else if flags.dry_run {
        println!("\n{DIM}nothing was sent (--dry-run){DIM:#}");
    } else {
        println!("\n{DIM}in workflow.toml:{DIM:#} account = \"{account}\"");
    }
    Ok(())
}

struct Plan {
    account: Address,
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
    Ok(Plan { account, steps, already })
}

/// Shows the cost, and sends the transactions unless this is a dry run.
async fn send(sender: &Sender, steps: &[Intent], flags: &OwnerFlags) -> anyhow::Result<Vec<B256>> {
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
    if !flags.json {
        println!("\n  {DIM}{address} pays at most {}{DIM:#}", Amount(cost).rounded());
    }
    let mut hashes = Vec::new();
    if flags.dry_run {
        return Ok(hashes);
    }
    ensure!(flags.yes || flags.json || confirmed()?, "nothing was sent");
    for (step, gas) in steps.iter().zip(limits) {
        // A transfer costs more once the account has code. If this estimate fails, the earlier one serves.
        let gas = sender.estimate(step).await.map_or(gas, |now| now.max(gas));
        let hash = sender.send(step, gas).await?.transaction_hash;
        if !flags.json {
            println!("  {GOOD}done{GOOD:#}  {}  {hash}", step.what);
        }
        hashes.push(hash);
    }
    Ok(hashes)
}
