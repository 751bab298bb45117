//! `--no-nodes`: founds a network for a script, which starts the nodes itself. See scenarios/README.md.

use std::num::NonZeroU64;
use std::path::Path;
use std::time::Duration;

use clap::Args;
use ditto_network::Kind;
use ditto_support::proxy::Proxy;
use serde_json::{Value, json};

use crate::anvil::{self, CHAIN_ID, Chain};
use crate::author::{self, Author};
use crate::keys::{self, Role, Seed};
use crate::nodes::{self, Launch, Launches};
use crate::options::Options;
use crate::process::Children;
use crate::proxy::parse_endpoint;
use crate::restaking::{Pays, Restaking};
use crate::run::{interrupted, start_stake, window};
use crate::setup::{self, Network};
use crate::targets::Targets;
use crate::{age, convictions, directory};

const GOVERNANCE_KEY: &str = "governance.key";

/// Flags that need the devnet's own run of counted slots.
const FLAGS_OF_A_RUN: &[&str] = &[
    "block_seconds",
    "byzantine",
    "chain_first",
    "endpoint_ms",
    "find_limit",
    "fit_slots",
    "full_chain",
    "keep",
    "kill_aggregator",
    "kill_elected_at",
    "lagging_backend",
    "late_blocks",
    "late_logs",
    "late_receipts",
    "lose_aggregator_at",
    "measure_workers",
    "move_stake_at",
    "overload",
    "pruned_logs",
    "reaction",
    "ready_seconds",
    "report",
    "rest_at",
    "second_target",
    "setup_only",
    "slots",
    "vaults",
];

#[derive(Args, Debug)]
#[command(next_help_heading = "For scripts")]
pub struct NoNodesOptions {
    /// Found the network and write the nodes' files, but start no node. Print a description as a line of JSON, and keep
    /// the chain until Ctrl-C.
    #[arg(long, requires = "dir", conflicts_with_all = FLAGS_OF_A_RUN)]
    pub no_nodes: bool,
    /// Publish the --workflows, without an end. Otherwise --no-nodes creates one account and no workflow.
    #[arg(long, requires = "no_nodes")]
    publish: bool,
    /// Start a second chain with the operators' stake, which their voting power follows. Unless the network is aged, it
    /// also pays them.
    #[arg(long, requires = "no_nodes", conflicts_with_all = ["standby", "rpc"])]
    stake: bool,
    /// Enable the penalties for dissent and for rejected proposals. They begin 18 days after the founding.
    #[arg(long, value_name = "BPS", requires = "stake", value_parser = clap::value_parser!(u16).range(1..=100))]
    penalty_bps: Option<u16>,
    /// Leave the chain's clock on the day of the founding.
    #[arg(long, requires_all = ["no_nodes", "age_days"])]
    stay_in_past: bool,
    /// Age the chain in block numbers too: its past has a block every MS milliseconds, and a busy token. Base has 200.
    #[arg(long, value_name = "MS", requires_all = ["no_nodes", "age_days"])]
    past_block_ms: Option<NonZeroU64>,
    /// A further argument for anvil. May be repeated.
    #[arg(long, value_name = "ARG", requires = "no_nodes", allow_hyphen_values = true)]
    anvil_arg: Vec<String>,
    /// Use this running chain, whose id must be 31337. Unless it is anvil, its first unlocked account pays.
    #[arg(long, value_name = "URL", requires = "no_nodes", value_parser = parse_endpoint)]
    #[arg(conflicts_with_all = ["age_days", "anvil", "anvil_arg", "block_gas"])]
    rpc: Option<String>,
}

/// Runs until SIGINT or SIGTERM.
///
/// # Errors
/// When the network cannot be founded, or its chain ends.
pub async fn run(options: Options, scripted: &NoNodesOptions) -> anyhow::Result<()> {
    let workflows = if scripted.publish { options.workflows } else { 1 };
    // As on a network that is kept, workflows have no end, and an operator serves authors.
    let options = Options { workflows, keep: true, ..options };
    let (dir, _) = directory::prepare(&options)?;
    ensure_nothing_is_replaced(&dir)?;
    let mut children = Children::default();
    let result = tokio::select! {
        result = keep(&options, scripted, &dir, &mut children) => result,
        () = interrupted() => Ok(()),
    };
    children.end().await;
    result
}

/// An author's or a founder's directory has files of these names too.
fn ensure_nothing_is_replaced(dir: &Path) -> anyhow::Result<()> {
    for name in ["owner.key", GOVERNANCE_KEY, "network.toml"] {
        let file = dir.join(name);
        anyhow::ensure!(!file.exists(), "{} would be replaced: name another directory with --dir", file.display());
    }
    Ok(())
}

async fn keep(options: &Options, scripted: &NoNodesOptions, dir: &Path, children: &mut Children) -> anyhow::Result<()> {
    let chain = start_chain(options, scripted, dir, children).await?;
    let mut network = setup::prepare(chain, options).await?;
    let mut restaking = None;
    if scripted.stake {
        // Operators would need hours to certify the short epochs of an aged network.
        let pays = Pays { operators: options.age_days.is_none(), stakers: false };
        restaking = Some(start_stake(options, dir, children, &mut network, pays).await?);
    }
    if let Some(bps) = scripted.penalty_bps {
        convictions::enable_penalties(&network, bps).await?;
    }
    if let Some(watchers @ 1..) = options.watchers {
        setup::watchers::publish(&mut network, watchers).await?;
    }
    if scripted.publish {
        let window = window(options, &network);
        setup::workflows::publish(&mut network, window).await?;
    }
    let author = author::prepare(&network, dir).await?;
    if options.age_days.is_some() && !scripted.stay_in_past {
        if scripted.past_block_ms.is_some() {
            age::skip(&network.chain, network.demo.token).await?;
        }
        age::catch_up(&network.chain).await?;
    }
    let governance_file = dir.join(GOVERNANCE_KEY);
    keys::write(&governance_file, &Seed::new(&options.seed).ecdsa(Role::Governance, 0)?.to_bytes().0)?;
    let launches = nodes::prepare(options, dir, &network, None)?;
    let _scraped = options.targets.as_deref().map(|path| Targets::write(path, &launches.nodes())).transpose()?;
    let mut description = describe(&network, &author, &governance_file, &launches)?;
    if let Some(restaking) = &restaking {
        description["stake"] = describe_stake(&network, restaking)?;
    }
    println!("{description}");
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        children.all_run([anvil::NAME])?;
    }
}

async fn start_chain(
    options: &Options,
    scripted: &NoNodesOptions,
    dir: &Path,
    children: &mut Children,
) -> anyhow::Result<Chain> {
    if let Some(url) = &scripted.rpc {
        return anvil::connect(url).await;
    }
    let chain =
        anvil::start_with(children, options.anvil.as_deref(), dir, options.age_days, &scripted.anvil_arg).await?;
    chain.set_block_gas(options.block_gas).await?;
    let Some(block_ms) = scripted.past_block_ms else { return Ok(chain) };
    anvil::connect(&Proxy::old_chain(&chain.url, block_ms).await?.detach()).await
}

fn describe(network: &Network, author: &Author, governance_file: &Path, launches: &Launches) -> anyhow::Result<Value> {
    let aggregators = launches.aggregators().map(|launch| describe_node(launch, "aggregator"));
    let operators = launches.operators.iter().map(|launch| describe_node(launch, "operator"));
    let schedule = network.config.schedule();
    Ok(json!({
        "rpc": network.chain.url,
        "chain_id": CHAIN_ID,
        "genesis_seconds": schedule.start_seconds(0),
        "slot_seconds": schedule.slot_seconds,
        "network_file": author.network_file,
        "contracts": network.contracts,
        "account_factory": network.governance.address(Kind::AccountFactory)?,
        "token": network.demo.token,
        "governance": { "address": network.governance.founder(), "key_file": governance_file },
        "owner": { "address": author.owner, "key_file": author.key_file },
        "account": author.account,
        "nodes": aggregators.chain(operators).collect::<Value>(),
    }))
}

fn describe_stake(network: &Network, restaking: &Restaking) -> anyhow::Result<Value> {
    let contracts = restaking.contracts().map(|(name, address)| (name.to_lowercase(), json!(address)));
    let controllers = network.operators.iter().map(|operator| (operator.name(), json!(operator.controller.address())));
    Ok(json!({
        "rpc": restaking.chain().url,
        "contracts": contracts.into_iter().collect::<Value>(),
        "challenge_manager": network.governance.address(Kind::Challenges)?,
        "rewards": restaking.rewards_contract(),
        "controllers": controllers.collect::<Value>(),
    }))
}

fn describe_node(launch: &Launch, role: &str) -> Value {
    let files = &launch.files;
    let command = std::iter::once(launch.program.display().to_string()).chain(launch.args.iter().cloned());
    json!({
        "name": files.node.name,
        "role": role,
        "address": launch.address,
        "command": command.collect::<Value>(),
        "config_file": files.config_file,
        "state_dir": files.state_dir,
        "key_files": files.key_files,
        "telemetry": files.node.http,
        "p2p": format!("/ip4/127.0.0.1/tcp/{}", files.p2p_port),
        "authors": files.node.authors,
    })
}
