//! `ditto-operator run` with the address of a `DittoEntryPoint`: runs vaults' workflows, and nothing else.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::Address;
use anyhow::Context;
use ditto_chain::{Batcher, ChainConfig, Head, Heads, Rpc, RpcError};
use ditto_executor::config::ExecutorConfig;
use ditto_executor::node::Node;
use ditto_executor::service::Executor;
use ditto_executor::skip_reason::SkipReason;
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_service::top::log_status;
use ditto_service::{Role, own_layers};
use ditto_telemetry::status::{ChainStatus, Status};
use ditto_telemetry::{Check, Metrics, Readiness, StatusFn, TelemetryConfig, disk, log, serve, supervisor};
use ditto_tx::Signer;
use serde::{Deserialize, Serialize};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::config::{KeysConfig, OperatorConfig};
use crate::observe::checks::neighbour::{self, Neighbour};

/// Longest wait of a command for the chain's head.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Interval between two checks of the chain's head.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
const NO_BLOCK: &str = "the node reports no block";

/// Why there is no connection to an entry point.
#[derive(Debug, thiserror::Error)]
pub enum NotConnected {
    /// The address is not a `DittoEntryPoint`.
    #[error("{0}")]
    Elsewhere(SkipReason),
    #[error(transparent)]
    Node(RpcError),
}

/// The chain and the entry point at which an executor works.
#[derive(Clone, Debug)]
pub struct ExecutorTarget {
    pub endpoints: ChainConfig,
    pub chain: u64,
    pub entry_point: Address,
}

impl ExecutorTarget {
    /// The entry point at which a consensus operator also runs vaults' workflows; `None` if it runs none.
    #[must_use]
    pub fn of(config: &OperatorConfig) -> Option<Self> {
        let chain = config.network.target_chain;
        let entry_point = config.executor.entry_point?;
        let endpoints = config.chains.get(&chain)?.clone();
        Some(Self { endpoints, chain, entry_point })
    }

    /// Connects to the entry point.
    ///
    /// # Errors
    /// When the node does not answer, or another contract has this address.
    pub async fn connect(&self, rpc: Arc<Rpc>, signer: Address) -> Result<Node, NotConnected> {
        let chain = Batcher::start(rpc, self.endpoints.batch);
        Node::connect(chain, self.entry_point, signer).await.map_err(|error| match error {
            RpcError::Reverted(_) | RpcError::Shape { .. } => {
                NotConnected::Elsewhere(SkipReason::NoEntryPoint(self.entry_point))
            }
            error => NotConnected::Node(error),
        })
    }

    /// Connects for a single command, and waits for the chain's head. The guard ends the connection.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn follow(&self, signer: Address) -> anyhow::Result<(Node, Heads, DropGuard)> {
        let rpc = Arc::new(Rpc::new(self.chain, &self.endpoints)?);
        let node = self.connect(rpc.clone(), signer).await?;
        let (heads, following) = follow_heads(rpc, &self.endpoints).await?;
        Ok((node, heads, following))
    }
}

/// Follows a chain until the guard is dropped, and waits for its first block.
pub(super) async fn follow_heads(rpc: Arc<Rpc>, endpoints: &ChainConfig) -> anyhow::Result<(Heads, DropGuard)> {
    let stop = CancellationToken::new();
    let mut heads = Heads::follow(rpc, Duration::from_millis(endpoints.poll_ms), stop.clone());
    let following = stop.drop_guard();
    let first = async { while heads.latest().is_none() && heads.changed().await {} };
    tokio::time::timeout(TIMEOUT, first).await.context(NO_BLOCK)?;
    Ok((heads, following))
}

pub(super) fn latest_head(heads: &Heads) -> anyhow::Result<Head> {
    heads.latest().context(NO_BLOCK)
}

/// The parts of the configuration that an executor has. Other keys belong to the consensus, and are ignored.
#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
pub struct Settings {
    /// Directory for the records of other executors' turns and of this one's earnings. Without it, neither is stored.
    pub state_dir: Option<PathBuf>,
    pub keys: KeysConfig,
    pub telemetry: TelemetryConfig,
    pub executor: ExecutorConfig,
}

/// The settings of an executor that runs alone.
///
/// # Errors
/// Names the variable or flag that is wrong.
pub fn settings(overrides: &[(String, String)]) -> anyhow::Result<Settings> {
    Ok(own_layers(Role::Operator, None, overrides)?.load_node::<Settings>()?.into_value())
}

/// A secret that all processes with this signer share. A remote signer yields one only if it answers, and signs
/// deterministically.
async fn shared_secret(signer: &Signer) -> Vec<u8> {
    match signer {
        Signer::Local(key) => key.to_bytes().to_vec(),
        Signer::Remote(remote) => match remote.sign(b"DITTO-SIGNER-NEIGHBOUR").await {
            Ok(signature) => signature.as_bytes().to_vec(),
            Err(error) => {
                tracing::warn!(%error, "a second process with this signer will not be detected");
                rand::random::<[u8; 32]>().to_vec()
            }
        },
    }
}

/// Runs until SIGTERM or SIGINT, and then deactivates the executor if `auto_deactivate` is set.
///
/// # Errors
/// When it cannot start or continue.
pub fn run(target: &ExecutorTarget, overrides: &[(String, String)], auto_deactivate: bool) -> anyhow::Result<()> {
    let settings = settings(overrides)?;
    log::install(&settings.telemetry.log)?;
    let signer = settings.keys.open_signer()?;
    tokio::runtime::Builder::new_multi_thread().enable_all().build()?.block_on(async {
        let metrics = Metrics::install("ditto-operator", env!("CARGO_PKG_VERSION"))?;
        crate::observe::metrics::describe_all();
        let address = signer.address();
        let readiness = Readiness::new();
        let stop = CancellationToken::new();
        let started = Instant::now();
        let base_status = Status {
            binary: "ditto-operator".to_owned(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            network: "vaults".to_owned(),
            target_chain: target.chain,
            ..Status::default()
        };
        metrics.set_network(&base_status.network, base_status.target_chain);
        if let Some(directory) = &settings.state_dir {
            disk::watch(directory);
            disk::wait_for_space(&settings.telemetry, &metrics, base_status.clone()).await?;
            disk::follow(readiness.check("disk"), stop.clone());
        }
        // Until here, a signal ends the process at once.
        let mut terminate = signal(SignalKind::terminate())?;
        let mut interrupt = signal(SignalKind::interrupt())?;
        if let Signer::Remote(remote) = &signer {
            tokio::spawn(stop.clone().run_until_cancelled_owned(remote.clone().monitor(&readiness)));
        }
        let alone = readiness.check("alone");
        let neighbour =
            neighbour::watch(&shared_secret(&signer).await, target.chain, target.entry_point, stop.clone()).await;
        tokio::spawn(report_doppelganger(neighbour, alone.clone(), stop.clone()));
        let directory = settings.state_dir.map(|directory| directory.join("executor"));
        let checks = (readiness.check("executor"), alone);
        let endpoints = &target.endpoints;
        let entry_point = target.entry_point;
        let executor =
            Executor::stand_alone(target.chain, endpoints, entry_point, signer, settings.executor, directory, checks)
                .await?;
        let status = status_handler(base_status, &executor, &readiness, started);
        let serving = serve(&settings.telemetry, metrics, readiness.clone(), status.clone()).await?;
        tokio::spawn(stop.clone().run_until_cancelled_owned(log_status(status, readiness.clone())));
        let chain = readiness.check("chain");
        let mut heads = executor.heads.clone();
        let stopping = stop.clone();
        tokio::spawn(async move {
            while !stopping.is_cancelled() {
                chain.set(heads.stalled(SystemClock.now_ms()));
                // The first block makes it ready at once.
                if let Ok(false) = tokio::time::timeout(CHECK_INTERVAL, heads.changed()).await {
                    return;
                }
            }
        });
        supervisor::up(readiness, stop.clone());
        tracing::info!(executor = %address, entry_point = %target.entry_point, chain = target.chain, "running");
        let fault = tokio::select! {
            _ = terminate.recv() => None,
            _ = interrupt.recv() => None,
            ended = executor.fault() => Some(ended),
        };
        supervisor::stopping();
        // After a fault the service manager restarts the process, so it stays active.
        executor.shutdown(auto_deactivate && fault.is_none()).await;
        stop.cancel();
        serving.shutdown().await;
        match fault {
            Some(ended) => anyhow::bail!("{ended} ended by itself; see the log above"),
            None => Ok(()),
        }
    })
}

/// The handler of `/status`. It has the same format as a consensus operator's, so that `top` and `doctor` can read it.
fn status_handler(base_status: Status, executor: &Executor, readiness: &Readiness, started: Instant) -> StatusFn {
    let report = executor.report();
    let depths = executor.depths();
    let heads = executor.heads.clone();
    let readiness = readiness.clone();
    Arc::new(move || {
        let checks = readiness.report();
        let status = Status {
            uptime_seconds: started.elapsed().as_secs(),
            ready: checks.ready,
            checks: checks.checks,
            chains: vec![ChainStatus::of(base_status.target_chain, heads.latest(), SystemClock.now_ms())],
            stages: depths.read(),
            executor: Some(report()),
            ..base_status.clone()
        };
        // A status has only text and numbers, which always serialise.
        serde_json::to_value(status).unwrap_or_default()
    })
}

/// Reports another process of this machine with the same signer, until `stop`.
async fn report_doppelganger(mut neighbour: watch::Receiver<Neighbour>, alone: Check, stop: CancellationToken) {
    loop {
        alone.set(match *neighbour.borrow_and_update() {
            Neighbour::Process(process) => Some(format!(
                "process {process} on this machine runs with the same signer: neither sends anything until one of them ends"
            )),
            Neighbour::None | Neighbour::Unknown => None,
        });
        tokio::select! {
            () = stop.cancelled() => return,
            changed = neighbour.changed() => if changed.is_err() { return },
        }
    }
}
