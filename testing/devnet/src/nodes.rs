//! Starts the nodes: a configuration file, key files and a process for the aggregator and each operator.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use alloy::primitives::Address;
use anyhow::{Context, bail};
use ditto_chain::ChainConfig;
use ditto_daemon::ports::free_port;
use ditto_keys::keystore::SecretSource;
use ditto_operator::config::StakeConfig;
use ditto_p2p::P2pConfig;
use ditto_protocol::network::NetworkConfig;
use ditto_telemetry::{LogConfig, LogFormat, TelemetryConfig};
use serde::Serialize;

use crate::anvil::CHAIN_ID;
use crate::keys;
use crate::options::Options;
use crate::process::Children;
use crate::setup::Network;
use crate::setup::operators::Conduct;

/// The aggregator's name among the child processes, and in its file names.
pub const AGGREGATOR: &str = "aggregator";
/// The name of the standby aggregator.
pub const STANDBY: &str = "standby";
/// The name of the first operator.
pub const FIRST_OPERATOR: &str = "operator-0";
/// The operator whose RPC node may return wrong values.
const WITH_WRONG_NODE: &str = FIRST_OPERATOR;
/// The operator that reports to authors, on a network that stays up.
const SERVES_AUTHORS: &str = FIRST_OPERATOR;

/// A started node.
#[derive(Clone, Debug)]
pub struct Node {
    /// Its name among the child processes.
    pub name: String,
    /// The URL of its metrics, health and status.
    pub http: String,
    /// The address at which authors can ask about their workflows, if any.
    pub authors: Option<String>,
    /// Whether it misbehaves on purpose.
    pub byzantine: bool,
}

#[derive(Clone, Debug)]
pub struct Nodes {
    pub aggregator: Node,
    /// Its standby.
    pub standby: Option<Node>,
    /// The operators, by number.
    pub operators: Vec<Node>,
}

impl Nodes {
    pub fn all(&self) -> impl Iterator<Item = &Node> {
        std::iter::once(&self.aggregator).chain(&self.standby).chain(&self.operators)
    }
}

/// A node's files and listeners.
pub(crate) struct Files {
    pub node: Node,
    pub config_file: PathBuf,
    pub state_dir: PathBuf,
    pub key_files: BTreeMap<&'static str, PathBuf>,
    pub p2p_port: u16,
}

/// A node that is ready to be started.
pub(crate) struct Launch {
    pub files: Files,
    /// Its submitter or signer.
    pub address: Address,
    pub program: PathBuf,
    pub args: Vec<String>,
}

impl Launch {
    fn new(program: &Path, files: Files, address: Address) -> anyhow::Result<Self> {
        if !program.is_file() {
            bail!("{} is missing: build it (cargo build --bins), or say where it is with --bin-dir", program.display());
        }
        let args = vec!["run".to_owned(), "--config".to_owned(), files.config_file.display().to_string()];
        Ok(Self { files, address, program: std::path::absolute(program)?, args })
    }
}

/// All nodes before their start.
pub(crate) struct Launches {
    pub aggregator: Launch,
    pub standby: Option<Launch>,
    pub operators: Vec<Launch>,
}

impl Launches {
    pub fn aggregators(&self) -> impl Iterator<Item = &Launch> {
        std::iter::once(&self.aggregator).chain(&self.standby)
    }

    pub fn nodes(&self) -> Nodes {
        let node = |launch: &Launch| launch.files.node.clone();
        Nodes {
            aggregator: node(&self.aggregator),
            standby: self.standby.as_ref().map(node),
            operators: self.operators.iter().map(node).collect(),
        }
    }
}

/// The configuration that all nodes have in common.
#[derive(Serialize)]
struct NodeConfig {
    state_dir: PathBuf,
    keys: BTreeMap<&'static str, SecretSource>,
    #[serde(skip_serializing_if = "Option::is_none")]
    standby: Option<StandbyTable>,
    #[serde(skip_serializing_if = "Option::is_none")]
    submission: Option<SubmissionTable>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sandbox: Option<SandboxTable>,
    #[serde(skip_serializing_if = "Option::is_none")]
    authors: Option<AuthorsTable>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stake: Option<StakeConfig>,
    #[serde(skip_serializing_if = "Option::is_none")]
    challenges: Option<ChallengesTable>,
    executor: Option<ExecutorTable>,
    network: NetworkConfig,
    p2p: P2pConfig,
    telemetry: TelemetryConfig,
    // TOML keys cannot be integers.
    chains: BTreeMap<String, ChainConfig>,
}

/// An operator's `[challenges]` table.
#[derive(Serialize)]
struct ChallengesTable {
    automatic: bool,
}

/// A node's `[standby]` table.
#[derive(Clone, Copy, Serialize)]
#[serde(untagged)]
enum StandbyTable {
    /// For an aggregator.
    Process { rank: u64, step_seconds: u64 },
    /// For an operator.
    Operator { enabled: bool, step_seconds: u64 },
}

/// An aggregator's `[submission]` table.
#[derive(Clone, Copy, Serialize)]
#[serde(untagged)]
enum SubmissionTable {
    Mute { max_fee_wei: u64, min_priority_fee_wei: u64 },
    LargePool { max_in_flight: u64 },
}

/// An operator's `[sandbox]` table.
#[derive(Clone, Copy, Serialize)]
struct SandboxTable {
    workers: usize,
}

/// An operator's `[authors]` table.
#[derive(Clone, Copy, Serialize)]
struct AuthorsTable {
    listen: SocketAddr,
    page: bool,
}

/// An operator's `[executor]` table.
#[derive(Clone, Copy, Serialize)]
struct ExecutorTable {
    entry_point: Address,
}

/// The chain makes a block every second.
const STEP_SECONDS: u64 = 1;

/// Writes the configurations and starts the aggregator, then the operators, which also run vaults' workflows if there is a
/// `DittoEntryPoint`.
///
/// # Errors
/// When a file cannot be written or a program cannot be started.
pub fn start(
    children: &mut Children,
    options: &Options,
    dir: &Path,
    network: &Network,
    entry_point: Option<Address>,
) -> anyhow::Result<Nodes> {
    let launches = prepare(options, dir, network, entry_point)?;
    for launch in launches.aggregators().chain(&launches.operators) {
        let name = &launch.files.node.name;
        let args: Vec<&str> = launch.args.iter().map(String::as_str).collect();
        children.start(name, &launch.program, &args, &dir.join(format!("{name}.log")))?;
    }
    Ok(launches.nodes())
}

/// Writes every node's keys and configuration, and creates the operators' journals.
pub(crate) fn prepare(
    options: &Options,
    dir: &Path,
    network: &Network,
    entry_point: Option<Address>,
) -> anyhow::Result<Launches> {
    let bin_dir = bin_dir(options)?;
    let bootstrap = network.bootstrap;
    let (mute, serves_authors) = (options.mute_aggregator, options.keep);
    let (log, sandbox) = (&options.log, &options.sandbox);
    let links = options.link_ms.map(|ms| (Duration::from_millis(ms), RefCell::default()));
    let written = Writer { dir, network, entry_point, mute, serves_authors, log, sandbox, links };

    let program = bin_dir.join("ditto-aggregator");
    let keys = [("submitter", network.submitter.to_bytes().0)];
    let files = written.write(AGGREGATOR, bootstrap, None, &keys)?;
    let aggregator = Launch::new(&program, files, network.submitter.address())?;
    let standby = match network.operators.first().filter(|_| options.standby) {
        Some(operator) => {
            let keys = [("submitter", operator.signer.to_bytes().0)];
            let table = StandbyTable::Process { rank: 1, step_seconds: STEP_SECONDS };
            let files = written.write(STANDBY, free_port()?, Some(table), &keys)?;
            Some(Launch::new(&program, files, operator.signer_address())?)
        }
        None => None,
    };

    let mut operators = Vec::with_capacity(network.operators.len());
    for operator in &network.operators {
        let keys = [("consensus", operator.consensus.to_bytes()), ("signer", operator.signer.to_bytes().0)];
        // Two processes must not submit with the same key.
        let enabled = standby.is_none() || operator.index != 0;
        let table = StandbyTable::Operator { enabled, step_seconds: STEP_SECONDS };
        let mut files = written.write(&operator.name(), free_port()?, Some(table), &keys)?;
        files.node.byzantine = operator.conduct != Conduct::Honest;
        let config = &files.config_file;
        if let Some(workers) = options.workers.get(operators.len()) {
            let table = toml::to_string(&BTreeMap::from([("workers", workers)]))?;
            std::fs::write(config, std::fs::read_to_string(config)? + &table)?;
        }
        let made = crate::environment::command(&bin_dir.join("ditto-operator"))
            .args(["journal", "--config"])
            .arg(config)
            .arg("init")
            .output()
            .context("cannot run ditto-operator to make a journal")?;
        if !made.status.success() {
            bail!("no journal for {}: {}", files.node.name, String::from_utf8_lossy(&made.stderr));
        }
        let (binary, more) = match operator.conduct {
            Conduct::Honest => ("ditto-operator", vec![]),
            Conduct::Lying => ("ditto-byzantine", vec![]),
            Conduct::Dissenting(remainder) => ("ditto-byzantine", vec!["--dissent".to_owned(), remainder.to_string()]),
        };
        let mut launch = Launch::new(&bin_dir.join(binary), files, operator.signer_address())?;
        launch.args.extend(more);
        operators.push(launch);
    }
    Ok(Launches { aggregator, standby, operators })
}

/// The directory of the binaries.
///
/// # Errors
/// When it is not given, and this executable does not know its own path.
pub fn bin_dir(options: &Options) -> anyhow::Result<PathBuf> {
    match &options.bin_dir {
        Some(dir) => Ok(dir.clone()),
        None => std::env::current_exe()
            .ok()
            .and_then(|path| Some(path.parent()?.to_owned()))
            .context("cannot tell where this executable is; give --bin-dir"),
    }
}

/// Writes the nodes' files.
struct Writer<'a> {
    dir: &'a Path,
    network: &'a Network,
    entry_point: Option<Address>,
    mute: bool,
    serves_authors: bool,
    log: &'a str,
    sandbox: &'a toml::Table,
    /// The delay between nodes, and the delayed ports of the nodes so far.
    links: Option<(Duration, RefCell<Vec<u16>>)>,
}

impl Writer<'_> {
    /// With a delay, a node dials all earlier ones through their proxies, and no loopback address that it discovers.
    fn p2p(&self, port: u16) -> anyhow::Result<P2pConfig> {
        let address = |port| format!("/ip4/127.0.0.1/tcp/{port}").parse().context("not an address");
        let mut peers: Vec<u16> = Some(self.network.bootstrap).filter(|meet| *meet != port).into_iter().collect();
        if let Some((delay, earlier)) = &self.links {
            peers.clone_from(&earlier.borrow());
            earlier.borrow_mut().push(ditto_support::proxy::link::delayed(port, *delay)?);
        }
        Ok(P2pConfig {
            listen: vec![address(port)?],
            bootstrap: peers.into_iter().map(address).collect::<Result<_, _>>()?,
            allow_loopback_colocation: self.links.is_none(),
            redial_min_ms: 100,
            redial_max_ms: 1_000,
            ..P2pConfig::default()
        })
    }

    fn write(
        &self,
        name: &str,
        p2p: u16,
        standby: Option<StandbyTable>,
        secrets: &[(&'static str, [u8; 32])],
    ) -> anyhow::Result<Files> {
        let state_dir = self.dir.join(name);
        std::fs::create_dir_all(&state_dir).with_context(|| format!("cannot create {}", state_dir.display()))?;
        let mut key_files = BTreeMap::new();
        for (key, secret) in secrets {
            let path = self.dir.join(format!("{name}.{key}.key"));
            keys::write(&path, secret)?;
            key_files.insert(*key, path);
        }
        let http = free_port()?;
        let mut chain = self.network.chain_config()?;
        if let Some(node) = self.network.wrong_node.as_ref().filter(|_| name == WITH_WRONG_NODE) {
            chain.rpc = vec![node.url.clone().into()];
        }
        let has_author_api = self.serves_authors && name == SERVES_AUTHORS;
        let authors = has_author_api.then(free_port).transpose()?;
        let is_operator = matches!(standby, Some(StandbyTable::Operator { .. }));
        let stake = if is_operator { self.network.stake.clone() } else { None };
        let config = NodeConfig {
            executor: self.entry_point.filter(|_| is_operator).map(|entry_point| ExecutorTable { entry_point }),
            authors: authors.map(|port| AuthorsTable { listen: ([127, 0, 0, 1], port).into(), page: true }),
            challenges: stake.is_some().then_some(ChallengesTable { automatic: true }),
            stake,
            state_dir: state_dir.clone(),
            keys: key_files.iter().map(|(key, path)| (*key, SecretSource::file(path.clone()))).collect(),
            standby,
            submission: match name {
                // Less than the base fee of any block, so that certificates wait for ever.
                AGGREGATOR if self.mute => Some(SubmissionTable::Mute { max_fee_wei: 1, min_priority_fee_wei: 1 }),
                // anvil's pool has no limit, and the benchmarks' blocks hold a whole proposal.
                AGGREGATOR if self.network.pool.is_none() => Some(SubmissionTable::LargePool { max_in_flight: 128 }),
                _ => None,
            },
            // All operators share this machine's cores.
            sandbox: is_operator.then(|| SandboxTable {
                workers: std::thread::available_parallelism()
                    .map_or(1, |cores| cores.get().div_ceil(self.network.operators.len().max(1))),
            }),
            network: self.network.config.clone(),
            p2p: self.p2p(p2p)?,
            telemetry: TelemetryConfig {
                listen: ([127, 0, 0, 1], http).into(),
                log: LogConfig { filter: self.log.to_owned(), format: LogFormat::Human },
            },
            chains: BTreeMap::from([(CHAIN_ID.to_string(), chain)]),
        };
        let path = self.dir.join(format!("{name}.toml"));
        let mut config = toml::Table::try_from(&config).context("cannot serialise the configuration as TOML")?;
        if let Some(sandbox) = config.get_mut("sandbox").and_then(toml::Value::as_table_mut) {
            sandbox.extend(self.sandbox.clone());
        }
        crate::config_file::write(&path, &config)?;
        let url = |port| format!("http://127.0.0.1:{port}");
        let node = Node { name: name.to_owned(), http: url(http), authors: authors.map(url), byzantine: false };
        Ok(Files { node, config_file: path, state_dir, key_files, p2p_port: p2p })
    }
}

/// Keys derive from the seed, and an operator detects another process with its keys on the machine.
const OTHER_SEED: &str = "\nIf another devnet runs on this machine, give this one another --seed.";

/// Waits until every node is ready.
///
/// # Errors
/// When a node has ended or is not ready in time; with its name, the failing checks and the end of its log.
pub async fn ready(children: &mut Children, nodes: &Nodes, patience: Duration) -> anyhow::Result<()> {
    let http = reqwest::Client::new();
    let deadline = tokio::time::Instant::now() + patience;
    for node in nodes.all() {
        let url = format!("{}/health/ready", node.http);
        loop {
            children.all_run(nodes.all().map(|node| node.name.as_str()))?;
            let answer = http.get(&url).timeout(Duration::from_secs(2)).send().await;
            if answer.as_ref().is_ok_and(|answer| answer.status().is_success()) {
                break;
            }
            if tokio::time::Instant::now() >= deadline {
                let body = match answer {
                    Ok(answer) => answer.text().await.unwrap_or_default(),
                    Err(error) => error.to_string(),
                };
                let tail = children.tail(&node.name);
                let twin = if body.contains("another process runs") { OTHER_SEED } else { "" };
                bail!("{} is not ready after {patience:?}; {url} says: {body}\n{tail}{twin}", node.name);
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
    Ok(())
}
