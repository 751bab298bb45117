//! The command line's grammar.

use std::path::PathBuf;

use alloy::primitives::aliases::U96;
use alloy::primitives::{Address, U256};
use clap::{Args, Parser, Subcommand};
use ditto_config::address::parse_address;
use ditto_config::parse_key_value;
use ditto_config::presets::Preset;
use ditto_keys::keystore::command::CostFlag;
use ditto_network::units::parse_amount;
use ditto_network::{Load, Loss};
use ditto_protocol::CHAINS;

#[derive(Parser)]
#[command(name = "ditto-network", about)]
#[command(version = option_env!("VERSION_WITH_COMMIT").unwrap_or(env!("CARGO_PKG_VERSION")))]
pub struct Cli {
    #[command(subcommand)]
    pub command: Command,
    #[command(flatten)]
    pub common: Common,
}

#[derive(Args, Clone)]
pub struct Common {
    /// The file that describes the network. Default: network.toml
    #[arg(long, global = true)]
    pub file: Option<PathBuf>,
    /// A JSON-RPC endpoint of the target chain
    #[arg(long, global = true, value_name = "URL", env = "DITTO_NODE_URL", hide_env_values = true)]
    pub node_url: Option<String>,
    /// An endpoint of the chain that has the stake, if that is another one
    #[arg(long, global = true, value_name = "URL", env = "L1_NODE_URL", hide_env_values = true)]
    pub l1_url: Option<String>,
    /// The network's AttestationCenter. Replaces the file, except for `plan`, `apply` and `schedule`. Without
    /// `--file`, the default for `check`, and where there is no network.toml: DITTO_CONTRACT_ADDR
    #[arg(long, global = true, value_name = "ADDRESS", value_parser = parse_address)]
    pub contract_addr: Option<Address>,
    /// Print the result as JSON
    #[arg(long, global = true)]
    pub json: bool,
}

#[derive(Subcommand)]
pub enum Command {
    /// Deploy a network with one operator, and write the keys and configuration of its nodes. It is safe to repeat this
    Found(Found),
    /// Write a new network's file, with values that fit the chain
    Init(Init),
    /// Add the chain of `--node-url` to the file as a further target of the same stake; `apply` deploys there
    AddTarget {
        /// The address of the submitter key of that chain's aggregator
        #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
        aggregator: Address,
        /// Where that chain's nodes find each other. Repeatable
        #[arg(long, value_name = "MULTIADDR")]
        bootstrap: Vec<String>,
        /// For a chain without a preset: that of a chain with the same block time and finality. Default for a local node: anvil
        #[arg(long, value_parser = preset)]
        preset: Option<Preset>,
        /// Another chain that workflows there may read, such as the first target. It cannot be removed later. Repeatable
        #[arg(long, value_name = "ID")]
        read_chain: Vec<u64>,
    },
    /// Show the transactions that would make the chain match the file, who pays whom, and an operator's expected income
    Plan(Preview),
    /// Send these transactions. It is safe to interrupt and repeat this
    Apply(Sending<Apply>),
    /// Verify a deployment's code, wiring and delays, and list who holds each right. With `--file`, a difference from it fails
    Check,
    /// Print a contract's address, which is known before its deployment
    Address {
        #[arg(default_value = "AttestationCenter")]
        contract: String,
    },
    /// List the registered operators
    Operators,
    /// Change voting power, and commit a new operator set
    Power(Sending<Powers>),
    /// Take an operator's vote away
    Jail(Sending<Operator>),
    /// Give a jailed operator its vote back
    Release(Sending<Operator>),
    /// Allow an operator to join on L1
    Admit(Sending<Operator>),
    /// Add a future change of the aggregator or of other rules to the file; `apply` announces it
    Schedule {
        /// Such as aggregator=0x…, validity_slots=4 or chains.1.pin_lag_seconds=20
        #[arg(value_name = "RULE=VALUE", required = true, value_parser = parse_key_value)]
        rules: Vec<(String, String)>,
        /// Seconds until the change. Allow for collecting a Safe's signatures. Seven days are added for higher fees, and for
        /// another chain's pin lag
        #[arg(long, value_name = "SECONDS", default_value_t = 86_400)]
        after: u32,
    },
    /// List the changes that are not in force yet, and apply or withdraw them
    Pending(Sending<Pending>),
    /// Give every right to a Safe
    Handover(Sending<Handover>),
    /// Pay for rewards, bounties or stakers
    #[command(subcommand)]
    Fund(Fund),
    /// Make any other call of governance
    Call(Sending<Call>),
    /// Write the compiler inputs and constructor arguments for Sourcify and block explorers
    Sources {
        /// The output directory
        #[arg(long, value_name = "DIR", default_value = "sources")]
        out: PathBuf,
        /// This release's Solidity project; `contracts` in the repository
        #[arg(long, value_name = "DIR", default_value = "/usr/share/ditto-network/contracts")]
        from: PathBuf,
    },
    /// Create, import, export and describe keystores
    #[command(subcommand)]
    Keys(ditto_keys::keystore::command::KeystoreCommand),
    /// Print completions for a shell
    Completions { shell: clap_complete::Shell },
    /// Write the man pages, for packages
    #[command(hide = true)]
    Man { directory: PathBuf },
}

#[derive(Args)]
pub struct Sending<T: Args> {
    #[command(flatten)]
    pub arguments: T,
    #[command(flatten)]
    pub delivery: Delivery,
}

#[derive(Args, Default)]
pub struct Delivery {
    /// Send with this keystore, or file with a private key
    #[arg(long, value_name = "FILE")]
    pub key: Option<PathBuf>,
    /// The keystore's password. Default: ask
    #[arg(long, value_name = "FILE", requires = "key")]
    pub password_file: Option<PathBuf>,
    /// Write the transactions that `--key` cannot send as a file for Safe's Transaction Builder
    #[arg(long, value_name = "FILE")]
    pub safe_file: Option<PathBuf>,
    /// Send without asking
    #[arg(long)]
    pub yes: bool,
    /// Only show the transactions
    #[arg(long)]
    pub dry_run: bool,
    /// The losses that a plan may cause.
    #[arg(skip)]
    pub accepted: Vec<Loss>,
}

#[derive(Args)]
pub struct Found {
    /// The founder's keystore, or file with a private key. It pays, owns the network and controls the operator
    #[arg(long, value_name = "FILE")]
    pub key: PathBuf,
    /// The keystore's password. Default: ask
    #[arg(long, value_name = "FILE")]
    pub password_file: Option<PathBuf>,
    /// The network's name, for a new file. Default: ditto
    #[arg(long)]
    pub name: Option<String>,
    /// The aggregator's public address, for a new file: such as /dns4/aggregator.example/tcp/9100. Default: none, and the
    /// nodes listen on loopback
    #[arg(long, value_name = "MULTIADDR")]
    pub bootstrap: Option<String>,
    /// The directory for the nodes' keys, configuration and state
    #[arg(long, value_name = "DIR", default_value = "nodes")]
    pub nodes: PathBuf,
    /// File with the password of the nodes' keystores, which their configurations then name. Default: `--password-file`, or ask
    #[arg(long, value_name = "FILE")]
    pub nodes_password_file: Option<PathBuf>,
    #[command(flatten)]
    pub cost: CostFlag,
    /// The ether that the aggregator and the operator's signer each get for gas. Default: 0.05, and 0.15 for a local chain's aggregator
    #[arg(long, value_name = "ETHER", value_parser = parse_amount)]
    pub gas_money: Option<U256>,
    #[command(flatten)]
    pub prerequisites: Prerequisites,
    /// Send without asking
    #[arg(long)]
    pub yes: bool,
}

#[derive(Args)]
pub struct Init {
    /// The target chain: ethereum, base, arbitrum, optimism, polygon, a test network such as sepolia or base-sepolia, or anvil
    #[arg(long, value_parser = preset, required_unless_present = "succeeds")]
    pub preset: Option<Preset>,
    /// The network's name
    #[arg(long, default_value = "ditto")]
    pub name: String,
    /// The key or Safe that deploys the network and owns it at first
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    pub founder: Address,
    /// The address of the aggregator's submitter key
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    pub aggregator: Address,
    /// Where nodes find each other, such as /dns4/aggregator.example/tcp/9100. Repeatable
    #[arg(long, value_name = "MULTIADDR")]
    pub bootstrap: Vec<String>,
    /// The AttestationCenter of a network whose accounts will move to this one, with their workflows
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    pub succeeds: Option<Address>,
}

#[derive(Args)]
pub struct Prerequisites {
    /// ERC-4337's EntryPoint v0.7 from npm, for a chain that lacks it
    #[arg(
        long,
        value_name = "FILE",
        default_value = "node_modules/@account-abstraction/contracts/artifacts/EntryPoint.json"
    )]
    pub entry_point_artifact: PathBuf,
}

#[derive(Args)]
pub struct Apply {
    #[command(flatten)]
    pub prerequisites: Prerequisites,
    /// Accept a loss of operators' earnings, which replacing Rewards causes. Repeatable, or separated by commas
    #[arg(long, value_name = "LOSS", value_delimiter = ',')]
    pub accept: Vec<Loss>,
}

#[derive(Args)]
pub struct Preview {
    #[command(flatten)]
    pub prerequisites: Prerequisites,
    /// For the operators' income: the runs that the whole network executes in a day
    #[arg(long, value_name = "RUNS", default_value_t = Load::default().runs_per_day)]
    pub runs_per_day: u64,
    /// For their shortfall: what one operator's server and endpoints cost in a month. Default: 0.01
    #[arg(long, value_name = "ETHER", value_parser = parse_amount)]
    pub monthly_cost: Option<U256>,
}

#[derive(Args)]
pub struct Powers {
    /// 0 removes an operator; unnamed ones keep their power. Without any, commits operators' own changes
    #[arg(value_name = "CONTROLLER=POWER", value_parser = power)]
    pub powers: Vec<(Address, U96)>,
}

#[derive(Args)]
pub struct Operator {
    /// The address with which the operator registers
    #[arg(value_parser = parse_address)]
    pub controller: Address,
}

#[derive(Args)]
pub struct Pending {
    /// Only the changes with these names. Default: all
    pub names: Vec<String>,
    /// Apply the changes that are due
    #[arg(long)]
    pub apply: bool,
    /// Withdraw the changes, except those that `--apply` applies
    #[arg(long)]
    pub withdraw: bool,
}

#[derive(Args)]
pub struct Handover {
    /// The new owner, which must be a contract
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    pub to: Address,
    /// The new owner on L1, if it is another one
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    pub l1_to: Option<Address>,
}

#[derive(Subcommand)]
pub enum Fund {
    /// Send ether for operators' rewards
    Rewards(Sending<Ether>),
    /// Send ether for challengers' bounties
    Bounties(Sending<Ether>),
    /// Set how many of the payer's tokens may be paid to stakers
    Stakers(Sending<Allowance>),
}

#[derive(Args)]
pub struct Ether {
    /// Such as 0.5
    #[arg(value_name = "ETHER", value_parser = parse_amount)]
    pub wei: U256,
}

#[derive(Args)]
pub struct Allowance {
    /// In the token's smallest unit
    #[arg(value_parser = integer::<U256>)]
    pub units: U256,
}

#[derive(Args)]
pub struct Call {
    /// Such as OBLS.setPairingGas or L1.AvsGovernance.setMetadata
    #[arg(value_name = "CONTRACT.FUNCTION")]
    pub function: String,
    /// In Solidity's notation, such as 7, [0x…,0x…] or (1,true)
    pub arguments: Vec<String>,
}

fn preset(name: &str) -> Result<Preset, String> {
    let targets: Vec<_> = CHAINS.iter().map(|chain| chain.name).collect();
    Preset::named(name).ok_or_else(|| format!("use one of {}", targets.join(", ")))
}

fn power(text: &str) -> Result<(Address, U96), String> {
    let (controller, power) = parse_key_value(text)?;
    Ok((parse_address(&controller).map_err(|error| error.to_string())?, integer(&power)?))
}

/// alloy alone would read an empty text, such as an unset variable, as zero.
fn integer<T: std::str::FromStr>(text: &str) -> Result<T, String> {
    let is_decimal = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    match text.parse() {
        Ok(number) if is_decimal => Ok(number),
        _ => Err("write a whole number that the contract can store".to_owned()),
    }
}
