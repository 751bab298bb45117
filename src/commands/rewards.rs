//! `ditto-operator rewards`: shows an operator's earnings, and claims them.

use std::sync::Arc;

use alloy::primitives::utils::format_ether;
use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use anstream::println;
use anyhow::{Context, bail};
use chrono::DateTime;
use clap::{Args, Subcommand};
use ditto_chain::bindings::obls::OBLS::powerSourceCall;
use ditto_chain::{Batcher, ContractsConfig, Rpc, SetReader};
use ditto_config::address::parse_address;
use ditto_host::terminal::{BOLD, DIM};
use ditto_protocol::consent::SigningDomain;
use ditto_stake::bindings::handler::InternalTaskHandler::rewardsCall;
use ditto_stake::bindings::treasury::Rewards::{claimCall, freeCall, settledOfCall};
use ditto_stake::rewards::{Earned, Epochs, RewardsReader, RewardsState, Tree};
use serde_json::{Value, json};

use super::connect_target;
use crate::config::OperatorConfig;
use crate::transactions::{Call, Caller, ContractView, SendFlags, already, block_on, carry_out_claim};

/// Options of `rewards`.
#[derive(Args)]
pub struct RewardsOptions {
    /// The account: an operator's controller, or an aggregator. Default: the controller of the configured signer.
    #[arg(long, global = true, value_name = "ADDRESS", value_parser = parse_address)]
    account: Option<Address>,
    /// The contract that pays operators. Default: the one that the network names.
    #[arg(long, global = true, value_name = "ADDRESS", value_parser = parse_address)]
    rewards: Option<Address>,
    /// Print JSON.
    #[arg(long)]
    json: bool,
    #[command(subcommand)]
    what: Option<RewardsCommand>,
}

#[derive(Subcommand)]
enum RewardsCommand {
    /// Claim all unpaid earnings for the account that earned them. Prints the transaction; `--send`
    /// submits it with the delegated signer's key
    Claim {
        #[command(flatten)]
        flags: SendFlags,
        /// Claim although the gas may cost more than the claim pays
        #[arg(long)]
        accept_loss: bool,
    },
}

/// An account's earnings at one block.
struct Account {
    view: ContractView,
    earned: Earned,
    standing: RewardsState,
    epochs: Epochs,
    /// The last epoch whose earnings are certified in full.
    complete: u64,
    /// The contract's balance beyond the certified earnings, in wei.
    free: U256,
    /// The amount that was paid, or forfeited by not claiming it for years.
    settled: U256,
}

/// Shows earnings, or claims them.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn act(options: &RewardsOptions, config: &OperatorConfig) -> anyhow::Result<()> {
    block_on(async {
        let account = Account::read(config, options.account, options.rewards).await?;
        match &options.what {
            None => account.show(options.json),
            Some(RewardsCommand::Claim { flags, accept_loss }) => account.claim(flags, *accept_loss, config).await,
        }
    })
}

/// An account's total and claimable earnings, in wei.
///
/// # Errors
/// When the network pays nobody, or the node does not answer.
pub async fn sums(config: &OperatorConfig, account: Address) -> anyhow::Result<[U256; 2]> {
    let account = Account::read(config, Some(account), None).await?;
    Ok([U256::from(account.earned.total()), account.claimable()])
}

impl Account {
    async fn read(config: &OperatorConfig, account: Option<Address>, rewards: Option<Address>) -> anyhow::Result<Self> {
        let (rpc, contracts) = connect_target(config).await?;
        let obls = ContractView::obls(rpc.clone(), contracts.obls).await?;
        let rewards = match rewards {
            Some(rewards) => rewards,
            None => find_rewards(&obls).await?,
        };
        let address = match account {
            Some(account) => account,
            None => {
                let signer =
                    config.keys.open_signer().context("no account is known: pass `--account ADDRESS`")?.address();
                let controller = obls.controller_of(signer).await?;
                if controller.is_zero() {
                    bail!("{signer} is no operator's delegated signer: name the account with `--account ADDRESS`");
                }
                controller
            }
        };
        let books = books(config, &contracts, rpc.clone(), rewards);
        let standing = books.standing().await?;
        let epochs = books.epochs().await?;
        let complete = standing.complete_epoch(books.chain.rpc(), epochs).await?;
        let view = ContractView::latest(rpc, rewards, "Rewards").await?;
        let settled = view.ask(&settledOfCall { account: address }).await?;
        let free = view.ask(&freeCall {}).await?;
        Ok(Self { view, earned: standing.sums.of(address), standing, epochs, complete, free, settled })
    }

    /// The number of epochs that are over, and not certified in full.
    fn uncertified_epochs(&self) -> u64 {
        self.epochs.at(self.view.time()).saturating_sub(1).saturating_sub(self.complete)
    }

    fn claimable(&self) -> U256 {
        U256::from(self.earned.total()).saturating_sub(self.settled)
    }

    fn as_json(&self) -> Value {
        let Earned { account, as_performer, as_attester, as_aggregator } = self.earned;
        json!({
            "account": account,
            "epoch": self.standing.epoch,
            "until": self.epochs.last_second(self.complete),
            "complete_epoch": self.complete,
            "uncertified_epochs": self.uncertified_epochs(),
            "free_wei": self.free.to_string(),
            "last_block": self.standing.last_block,
            "as_performer_wei": as_performer.to_string(),
            "as_attester_wei": as_attester.to_string(),
            "as_aggregator_wei": as_aggregator.to_string(),
            "earned_wei": self.earned.total().to_string(),
            "claimed_wei": self.settled.to_string(),
            "claimable_wei": self.claimable().to_string(),
        })
    }

    fn show(&self, as_json: bool) -> anyhow::Result<()> {
        if as_json {
            println!("{}", serde_json::to_string_pretty(&self.as_json())?);
            return Ok(());
        }
        let Earned { account, as_performer, as_attester, as_aggregator } = self.earned;
        println!("{BOLD}earnings of {account}{BOLD:#}\n");
        for (what, wei) in [
            ("as performer", U256::from(as_performer)),
            ("as attester", U256::from(as_attester)),
            ("as aggregator", U256::from(as_aggregator)),
            ("together", U256::from(self.earned.total())),
            ("claimed", self.settled),
        ] {
            println!("  {what:<14} {:>28} ether", format_ether(wei));
        }
        println!("  {BOLD}{:<14} {:>28} ether{BOLD:#}\n", "claimable", format_ether(self.claimable()));
        if self.standing.epoch == 0 {
            println!("{DIM}the operators have not certified any epoch yet; the first ends {}{DIM:#}", self.end_of(1));
        } else if self.complete < self.standing.epoch {
            let block = self.standing.last_block;
            let epoch = self.complete + 1;
            println!("{DIM}certified up to block {block}, in epoch {epoch}; later work is not in it yet{DIM:#}");
        } else {
            let epoch = self.standing.epoch;
            let end = self.end_of(self.standing.epoch);
            println!("{DIM}certified up to epoch {epoch}, which ended {end}; later work is not in it yet{DIM:#}");
        }
        if self.uncertified_epochs() > 0 {
            println!(
                "Epochs that are over and still owed: {}. Rewards has {} ether for them, and the oldest work is paid first.",
                self.uncertified_epochs(),
                format_ether(self.free)
            );
        }
        if !self.claimable().is_zero() {
            println!("Next: `ditto-operator rewards claim` has it paid to this account.");
        }
        Ok(())
    }

    fn end_of(&self, epoch: u64) -> String {
        let end = self.epochs.last_second(epoch).saturating_add(1);
        let end = i64::try_from(end).ok().and_then(|seconds| DateTime::from_timestamp(seconds, 0));
        end.map_or_else(|| "at an unknown time".to_owned(), |end| end.format("%Y-%m-%d %H:%M:%S UTC").to_string())
    }

    async fn claim(&self, flags: &SendFlags, accepts_loss: bool, config: &OperatorConfig) -> anyhow::Result<()> {
        if self.claimable().is_zero() {
            return already(flags, "everything certified was claimed", &self.as_json());
        }
        let list = self.standing.sums.list();
        let index = list.iter().position(|earned| earned.account == self.earned.account);
        let proof = Tree::new(&list).proof(index.context("the account has earned nothing")?);
        let key = config.keys.open_signer()?;
        let signer = Caller { address: key.address(), key: Some(key), role: "delegated signer" };
        let account = self.earned.account;
        let ether = format_ether(self.claimable());
        let call = Call {
            what: &format!("have {ether} ether paid to {account}"),
            name: "Rewards.claim",
            data: claimCall { earned: self.earned.into(), proof }.abi_encode(),
            next: "Next: the account has it. Later earnings can be claimed when their epoch is certified.",
        };
        carry_out_claim(flags, &self.view, &signer, call, (!accepts_loss).then(|| self.claimable())).await
    }
}

/// The `Rewards` contract that the network's `InternalTaskHandler` names.
async fn find_rewards(obls: &ContractView) -> anyhow::Result<Address> {
    let handler =
        ContractView::latest(obls.rpc.clone(), obls.ask(&powerSourceCall {}).await?, "the power source").await?;
    let unknown =
        "this network does not say where it pays operators; if you know the contract, pass `--rewards ADDRESS`";
    // The power source may be governance's key, which has no such function.
    let rewards = handler.ask(&rewardsCall {}).await.context(unknown)?;
    if rewards.is_zero() {
        bail!(unknown);
    }
    Ok(rewards)
}

fn books(config: &OperatorConfig, contracts: &ContractsConfig, rpc: Arc<Rpc>, rewards: Address) -> RewardsReader {
    let domain = SigningDomain {
        chain_id: config.network.target_chain,
        attestation_center: contracts.attestation_center,
        entry_point: contracts.entry_point,
    };
    let sets = Arc::new(SetReader::new(rpc.clone(), contracts.obls, config.network.settling()));
    let chain = Batcher::start(rpc.clone(), rpc.batch());
    RewardsReader { chain, sets, domain, schedule: config.network.schedule(), rewards }
}
