//! `ditto-operator stake`: an operator's registration and stake on L1.

mod send;
mod status;

use alloy::primitives::Address;
use anyhow::Context;
use clap::{Args, Subcommand};

use super::keys::{ControllerOptions, load_controller};
use crate::config::OperatorConfig;
use crate::keyring::NodeKeys;
use crate::membership::{L1, Position, Step};
use crate::transactions::block_on;

/// Subcommands of `stake`, in the order of their use.
#[derive(Subcommand)]
pub enum StakeCommand {
    /// Show the registration, stake and withdrawals on L1, and the next step
    Status {
        /// The controller. Default: the one that registered the configured consensus key on L1
        #[arg(long, value_name = "ADDRESS")]
        controller: Option<Address>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Register the configured keys on L1, and the controller at EigenLayer. Also updates a changed signer
    Register {
        /// Blocks before a new allocation applies, in which delegators can react
        #[arg(long, value_name = "BLOCKS", default_value_t = 0)]
        allocation_delay: u32,
        /// The operator's description for EigenLayer's site
        #[arg(long, value_name = "URL", default_value = "")]
        metadata_uri: String,
        #[command(flatten)]
        controller: ControllerOptions,
    },
    /// Deposit the controller's own tokens at EigenLayer
    Deposit {
        /// Whole tokens, such as 1.5
        #[arg(long, value_name = "TOKENS")]
        amount: String,
        #[command(flatten)]
        options: StrategyOptions,
    },
    /// Choose the part of the stake that gives voting power and can be slashed
    Allocate {
        /// The part of the operator's and its delegators' stake
        #[arg(long, value_parser = clap::value_parser!(u8).range(..=100))]
        percent: u8,
        #[command(flatten)]
        options: StrategyOptions,
    },
    /// Join the network on L1, once the allocation applies
    Join(ControllerOptions),
    /// Choose the operator's share of what the network pays its stakers
    Split {
        /// Such as 7.5. The rest goes to the stakers
        #[arg(long)]
        percent: String,
        #[command(flatten)]
        controller: ControllerOptions,
    },
    /// Leave the network on L1: deregister, and deallocate all stake
    Leave(ControllerOptions),
    /// Queue the withdrawal of the controller's own tokens. Repeat it after the delay to receive them
    Withdraw(StrategyOptions),
}

#[derive(Args)]
pub struct StrategyOptions {
    /// One of the network's strategies, or its token
    #[arg(long, value_name = "ADDRESS")]
    strategy: Option<Address>,
    #[command(flatten)]
    controller: ControllerOptions,
}

/// Runs the command.
///
/// # Errors
/// When something is missing, or L1 would refuse a transaction.
pub fn act(command: &StakeCommand, config: &OperatorConfig) -> anyhow::Result<()> {
    match command {
        StakeCommand::Status { controller, json } => {
            block_on(async { status::print(connect(config).await?, config, *controller, *json).await })
        }
        StakeCommand::Register { allocation_delay, metadata_uri, controller } => {
            let keys = NodeKeys::open(config)?;
            run(config, controller, async |position| {
                position.register(&keys.consensus, keys.signer.address(), *allocation_delay, metadata_uri)
            })
        }
        StakeCommand::Deposit { amount, options } => {
            run(config, &options.controller, async |position| position.deposit(options.strategy, amount).await)
        }
        StakeCommand::Allocate { percent, options } => {
            run(config, &options.controller, async |position| position.allocate(options.strategy, *percent))
        }
        StakeCommand::Join(controller) => run(config, controller, async |position| Ok(position.join())),
        StakeCommand::Split { percent, controller } => {
            run(config, controller, async |position| position.split(percent).await)
        }
        StakeCommand::Leave(controller) => run(config, controller, async |position| Ok(position.leave())),
        StakeCommand::Withdraw(options) => {
            run(config, &options.controller, async |position| position.withdraw(options.strategy))
        }
    }
}

fn run(
    config: &OperatorConfig,
    options: &ControllerOptions,
    plan: impl AsyncFnOnce(&Position) -> anyhow::Result<Vec<Step>>,
) -> anyhow::Result<()> {
    let controller = load_controller(options)?;
    block_on(async {
        let read = async || anyhow::Ok(connect(config).await?.position(controller.address).await?);
        let position = read().await?;
        let steps = plan(&position).await?;
        send::show_and_send(options, &position.l1, &controller, &steps).await?;
        // A failed read must not make the transactions look failed.
        if !options.sending.json
            && (options.sending.send || steps.is_empty())
            && let Ok(position) = read().await
        {
            println!("Next: {}", status::next_step(&position));
        }
        Ok(())
    })
}

async fn connect(config: &OperatorConfig) -> anyhow::Result<L1> {
    L1::connect(config)
        .await?
        .context("the network announces no stake on L1; if it has some, set `stake.governance` and `stake.rpc`")
}
