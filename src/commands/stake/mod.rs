//! `ditto-operator stake`: an operator's registration and stake on L1.

mod next;
mod send;
mod status;

use alloy::primitives::Address;
use anyhow::{Context, ensure};
use clap::{Args, Subcommand};
use ditto_config::address::parse_address;
use ditto_host::terminal::WARNING;

use super::keys::{ControllerOptions, load_controller};
use crate::config::OperatorConfig;
use crate::keyring::Keys;
use crate::membership::{L1, Position, Seat, Step};
use crate::transactions::block_on;

/// Subcommands of `stake`, in the order of their use.
#[derive(Subcommand)]
pub enum StakeCommand {
    /// Show the registration, stake and withdrawals on L1, and the next step
    Status {
        /// The controller. Default: the one that registered the configured consensus key on L1
        #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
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
        /// The address of a JSON file that describes the operator on EigenLayer's site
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
        /// The part of the operator's and its delegators' stake, also in strategies that have none yet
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
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    strategy: Option<Address>,
    #[command(flatten)]
    controller: ControllerOptions,
}

/// A command's transactions, and what its user must know before sending them.
struct Plan {
    steps: Vec<Step>,
    warnings: Vec<String>,
}

impl From<Vec<Step>> for Plan {
    fn from(steps: Vec<Step>) -> Self {
        Self { steps, warnings: Vec::new() }
    }
}

/// Runs the command for its sender, or for an `operator` whose admin at EigenLayer the sender is.
///
/// # Errors
/// When something is missing, the sender may not act for the operator, or L1 would refuse a transaction.
pub fn act(operator: Option<Address>, command: &StakeCommand, config: &OperatorConfig) -> anyhow::Result<()> {
    let runner = Runner { config, operator };
    match command {
        StakeCommand::Status { controller, json } => {
            block_on(async { status::print(connect(config).await?, config, operator.or(*controller), *json).await })
        }
        StakeCommand::Register { allocation_delay, metadata_uri, controller } => {
            let keys = Keys::open(config)?;
            runner.run(controller, async |position, _| register(position, &keys, *allocation_delay, metadata_uri))
        }
        StakeCommand::Deposit { amount, options } => runner
            .run(&options.controller, async |position, _| deposit(position, config, options.strategy, amount).await),
        StakeCommand::Allocate { percent, options } => runner.run(&options.controller, async |position, _| {
            let (steps, taken) = position.allocate_available(options.strategy, *percent)?;
            Ok(Plan { steps, warnings: taken.iter().map(ToString::to_string).collect() })
        }),
        StakeCommand::Join(controller) => runner.run(controller, async |position, _| Ok(join(position, config).await)),
        StakeCommand::Split { percent, controller } => {
            runner.run(controller, async |position, sender| Ok(position.split(sender, percent).await?.into()))
        }
        StakeCommand::Leave(controller) => runner.run(controller, async |position, _| Ok(leave(position))),
        StakeCommand::Withdraw(options) => {
            runner.run(&options.controller, async |position, _| Ok(position.withdraw(options.strategy)?.into()))
        }
    }
}

fn register(position: &Position, keys: &Keys, allocation_delay: u32, metadata_uri: &str) -> anyhow::Result<Plan> {
    let steps = position.register(&keys.consensus, keys.signer.address(), allocation_delay, metadata_uri)?;
    let mut plan = Plan::from(steps);
    if !position.is_eigenlayer_operator {
        plan.warnings.push(format!(
            "{} becomes an operator and keeps the consensus key for good. Do not send this from an operator's admin",
            position.controller
        ));
    } else if allocation_delay > 0 || !metadata_uri.is_empty() {
        plan.warnings.push(
            "`--allocation-delay` and `--metadata-uri` are ignored for an existing operator. EigenLayer's \
             `AllocationManager.setAllocationDelay` and `DelegationManager.updateOperatorMetadataURI` change them"
                .into(),
        );
    }
    Ok(plan)
}

async fn deposit(
    position: &Position,
    config: &OperatorConfig,
    strategy: Option<Address>,
    tokens: &str,
) -> anyhow::Result<Plan> {
    let steps = position.deposit(strategy, tokens).await?;
    let (holding, amount) = position.parse_deposit(strategy, tokens)?;
    let seat = seat_or_warn(position.seat_after_deposit(config, holding, amount).await);
    let mut plan = Plan::from(steps);
    if let Some(Err(no_seat)) = seat.map(|seat| seat.check()) {
        plan.warnings.push(format!("with this deposit and everything allocated, {no_seat}"));
    }
    Ok(plan)
}

async fn join(position: &Position, config: &OperatorConfig) -> Plan {
    let mut plan = Plan::from(position.join());
    if plan.steps.is_empty() || !position.is_eigenlayer_operator {
        return plan;
    }
    plan.warnings.extend(position.unallocated().iter().map(ToString::to_string));
    if let Some(Err(no_seat)) = seat_or_warn(position.seat(config).await).map(|seat| seat.check()) {
        plan.warnings.push(no_seat.to_string());
    }
    plan
}

fn leave(position: &Position) -> Plan {
    let mut plan = Plan::from(position.leave());
    // An admin must not mistake this for its operator's exit.
    if position.key.is_none() && !position.is_eigenlayer_operator {
        plan.warnings.push(format!(
            "{} is not an operator, so nothing was sent and no operator has left. To leave as an operator's admin, add \
             `--operator ADDRESS`",
            position.controller
        ));
    }
    plan
}

/// The operator's next step on L1, as `stake status` names it.
pub(super) async fn next_step(position: &Position, config: &OperatorConfig) -> String {
    next::next_step(position, seat_or_warn(position.seat(config).await))
}

/// Turns a failed read into a warning, because commands on L1 must work while the target chain is down.
fn seat_or_warn(read: anyhow::Result<Seat>) -> Option<Seat> {
    match read {
        Ok(seat) => Some(seat),
        Err(error) => {
            eprintln!("warning: cannot tell whether the stake suffices for a seat: {error:#}");
            None
        }
    }
}

struct Runner<'a> {
    config: &'a OperatorConfig,
    /// `None` if the sender is the operator.
    operator: Option<Address>,
}

impl Runner<'_> {
    /// Plans from the operator's position and the sender's address, and sends the steps that the sender may send.
    fn run(
        &self,
        options: &ControllerOptions,
        plan: impl AsyncFnOnce(&Position, Address) -> anyhow::Result<Plan>,
    ) -> anyhow::Result<()> {
        let mut sender = load_controller(options)?;
        let operator = self.operator.unwrap_or(sender.address);
        if operator != sender.address {
            sender.role = "admin";
        }
        block_on(async {
            let read = async || anyhow::Ok(connect(self.config).await?.position(operator).await?);
            let position = read().await?;
            ensure!(
                operator == sender.address || position.is_eigenlayer_operator,
                "`--operator`: {operator} is not an EigenLayer operator on chain {}. Give the address of the operator for \
                 which {} is an admin",
                position.l1.rpc.chain(),
                sender.address
            );
            let Plan { mut steps, mut warnings } = plan(&position, sender.address).await?;
            if let Some(other) = position.keep_permitted(sender.address, &mut steps).await? {
                if steps.is_empty() {
                    return Err(other.into());
                }
                warnings.push(format!("a step remains after these: {other}"));
            }
            for warning in warnings {
                anstream::eprintln!("{WARNING}warning: {warning}{WARNING:#}");
            }
            send::show_and_send(options, &position, &sender, &steps).await?;
            // A failed read must not make the transactions look failed.
            if !options.sending.json
                && (options.sending.send || steps.is_empty())
                && let Ok(position) = read().await
            {
                println!("Next: {}", next_step(&position, self.config).await);
            }
            Ok(())
        })
    }
}

async fn connect(config: &OperatorConfig) -> anyhow::Result<L1> {
    L1::connect(config)
        .await?
        .context("the network announces no stake on L1; if it has some, set `stake.governance` and `stake.rpc`")
}
