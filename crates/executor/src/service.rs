//! The executor service: chain client, pipeline, and deactivation at shutdown.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use alloy::sol_types::SolCall;
use ditto_chain::{Batcher, ChainConfig, Heads, Rpc, RpcConfigError, RpcError};
use ditto_daemon::stage::{Depths, Pipeline};
use ditto_daemon::store::StoreError;
use ditto_telemetry::Check;
use ditto_telemetry::status::ExecutorStatus;
use ditto_tx::{Account, Broadcast, Fees, NodeReply, Private, RelayError, Signer};
use futures::future::OptionFuture;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::checks::{Checks, Records};
use crate::config::ExecutorConfig;
use crate::contracts::DittoEntryPoint::deactivateExecutorCall;
use crate::flight::{Flight, InFlight, Payload, Purpose};
use crate::node::Node;
use crate::pipeline::{self, Parts};
use crate::prices::{fees, rule};
use crate::situation::Situation;
use crate::skip_reason::SkipReason;
use crate::tally::Tally;
use crate::turn::Turn;

/// How long a stopping executor tries to deactivate. A container gets ten seconds before it is killed.
const DEACTIVATION_TIMEOUT: Duration = Duration::from_secs(8);
/// Pause between two attempts to deactivate.
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// How long a stopping executor waits for its totals to be saved.
const SAVE_TIMEOUT: Duration = Duration::from_millis(500);
/// Gas of a deactivation, with a reserve.
const DEACTIVATION_GAS: u64 = 150_000;

/// Why an executor cannot start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error(transparent)]
    Config(#[from] RpcConfigError),
    #[error(transparent)]
    Relay(#[from] RelayError),
    #[error("the node does not answer: {0}")]
    Node(#[from] RpcError),
}

/// Resources that an executor shares with the rest of its process.
#[derive(Clone)]
pub struct Shared {
    pub chain: Batcher,
    pub heads: Heads,
    /// The delegated signer's account: the only source of its nonces in this process.
    pub account: Arc<Account>,
    /// Whether this executor must fill the nonce gap when a reorganisation drops a transaction.
    pub fills_gaps: bool,
    /// Directory for the checks of other executors' turns, and for the totals. With `None`, the checks are disabled and
    /// the totals are not persisted.
    pub directory: Option<PathBuf>,
    /// Receives the reasons why the executor cannot work.
    pub turn: Turn,
    /// Gives the rest of the process read access to the checks.
    pub records: Records,
}

/// Returns the executor's state and totals, for `/status`.
pub type Report = Arc<dyn Fn() -> ExecutorStatus + Send + Sync>;

/// A running executor.
pub struct Executor {
    pub tally: Tally,
    turn: Turn,
    pub heads: Heads,
    pipeline: Pipeline,
    node: Node,
    account: Arc<Account>,
    broadcast: Broadcast,
    config: ExecutorConfig,
    flying: InFlight,
    /// The executor at `executor.earlier_entry_point`.
    earlier: Option<Box<Executor>>,
    /// Stops the head subscription of a stand-alone executor when dropped.
    _stop: DropGuard,
}

impl Executor {
    /// Starts a stand-alone executor. If an endpoint fails after the start, the executor waits for it to recover.
    ///
    /// `checks` are the two readiness checks of [`Turn::new`].
    ///
    /// # Errors
    /// When the configuration is invalid, or the node does not answer at the start.
    pub async fn stand_alone(
        chain: u64,
        endpoints: &ChainConfig,
        entry_point: Address,
        signer: Signer,
        config: ExecutorConfig,
        directory: Option<PathBuf>,
        checks: (Check, Check),
    ) -> Result<Self, StartError> {
        let (check, alone) = checks;
        let rpc = Arc::new(Rpc::new(chain, endpoints)?);
        let stop = CancellationToken::new();
        let shared = Shared {
            turn: Turn::new(check, alone, signer.address()),
            chain: Batcher::start(rpc.clone(), endpoints.batch),
            heads: ditto_chain::subscribe_heads(rpc, endpoints, stop.clone()),
            account: Arc::new(Account::with_signer(signer, chain, [])),
            fills_gaps: true,
            directory,
            records: Records::default(),
        };
        let executor = Self::start(shared, entry_point, config).await?;
        Ok(Self { _stop: stop.drop_guard(), ..executor })
    }

    /// Starts an executor that shares its process with other duties.
    ///
    /// # Errors
    /// When the node does not answer, or another contract has this address.
    pub async fn start(shared: Shared, entry_point: Address, config: ExecutorConfig) -> Result<Self, StartError> {
        let second = Shared { directory: None, turn: shared.turn.for_second_entry_point(), ..shared.clone() };
        let mut executor = Self::start_pipeline(shared, entry_point, config.clone(), None).await?;
        if let Some(earlier) = config.earlier_entry_point.filter(|earlier| *earlier != entry_point) {
            let turn = second.turn.clone();
            match Self::start_pipeline(second, earlier, config, Some(executor.tally.clone())).await {
                Ok(earlier) => executor.earlier = Some(Box::new(earlier)),
                Err(StartError::Node(RpcError::Reverted(_) | RpcError::Shape { .. })) => {
                    turn.blind(SkipReason::NoEntryPoint(earlier));
                }
                Err(error) => {
                    executor.shutdown(false).await;
                    return Err(error);
                }
            }
        }
        Ok(executor)
    }

    /// Starts the pipeline for one entry point. It counts in `shared_tally`, if that is given.
    async fn start_pipeline(
        shared: Shared,
        entry_point: Address,
        config: ExecutorConfig,
        shared_tally: Option<Tally>,
    ) -> Result<Self, StartError> {
        let Shared { chain, heads, account, fills_gaps, directory, turn, records } = shared;
        let builders = config.builders.iter().map(|url| url.expose().to_owned()).collect();
        let route = ditto_protocol::network::Route { builders, public_after_blocks: config.public_after_blocks };
        let broadcast =
            Broadcast::new(chain.rpc().clone(), &[])?.bundling(account.clone(), move || Some(route.clone()));
        let node = Node::connect(chain, entry_point, account.address()).await?;
        let checks = directory.and_then(|directory| {
            let chain = node.chain.rpc().chain();
            let signer = node.signer;
            let open = |directory: &Path| Checks::open(directory, chain, entry_point, signer, config.checks_bytes);
            let opened = match open(&directory) {
                // The file belongs to the entry point that this executor served before.
                Err(StoreError::Foreign { .. }) => open(&directory.join(entry_point.to_string())),
                opened => opened,
            };
            // Running workflows matters more than recording checks, so continue without them.
            opened
                .inspect_err(|error| tracing::error!(%error, "checks of other executors' turns are not persisted"))
                .ok()
        });
        let tally = match checks.as_ref().map(|checks| Tally::kept_in(checks.writer())) {
            Some(Ok(saved)) => saved,
            Some(Err(error)) => {
                tracing::warn!(%error, "cannot load the saved totals; earnings are counted from now on");
                shared_tally.unwrap_or_default()
            }
            None => shared_tally.unwrap_or_default(),
        };
        let flying = InFlight::default();
        // The file still holds the totals when checks are disabled.
        let checks = if config.checks_bytes > 0 { checks } else { None };
        if let Some(checks) = &checks {
            records.show(checks);
        }
        // Any skip reason is detected at the first block.
        turn.foresee(None);
        let pipeline = pipeline::start(Parts {
            config: config.clone(),
            node: node.clone(),
            heads: heads.clone(),
            account: account.clone(),
            fills_gaps,
            broadcast: broadcast.clone(),
            turn: turn.clone(),
            tally: tally.clone(),
            flying: flying.clone(),
            checks,
        });
        let _stop = CancellationToken::new().drop_guard();
        Ok(Self { tally, turn, heads, pipeline, node, account, broadcast, config, flying, earlier: None, _stop })
    }

    /// The source of its status report.
    #[must_use]
    pub fn report(&self) -> Report {
        let tally = self.tally.clone();
        let turn = self.turn.clone();
        let Node { signer, entry_point, .. } = self.node;
        Arc::new(move || {
            let totals = tally.read().while_silent(turn.by_clock());
            ExecutorStatus {
                executor: signer.to_string(),
                entry_point: entry_point.to_string(),
                on_duty: turn.is_under_way(),
                since: totals.since,
                transactions: totals.transactions,
                succeeded: totals.succeeded,
                failed: totals.failed,
                refused: totals.refused,
                earned_wei: totals.earned.to_string(),
                spent_wei: totals.spent.to_string(),
                last_run: totals.last_run,
                turns: totals.turns,
                missed_turns: totals.missed_turns,
                last_missed: totals.last_missed,
            }
        })
    }

    /// The queue depths of its stages.
    #[must_use]
    pub fn depths(&self) -> Depths {
        self.pipeline.depths()
    }

    /// Waits until a part of the pipeline ends, which is a fault.
    pub async fn fault(&self) -> &'static str {
        let Some(earlier) = &self.earlier else { return self.pipeline.first_to_end().await };
        tokio::select! {
            ended = self.pipeline.first_to_end() => ended,
            ended = earlier.pipeline.first_to_end() => ended,
        }
    }

    /// Drains the pipeline. With `deactivates`, also deactivates the executor, so that its slots do not stay idle.
    /// Pass `false` if another process continues with the same keys.
    pub async fn shutdown(mut self, deactivates: bool) {
        let earlier = self.earlier.take().map(|earlier| earlier.stop(deactivates));
        // Both executors use the main one's connections, so keep those open until both have stopped.
        let _connections = std::mem::replace(&mut self._stop, CancellationToken::new().drop_guard());
        tokio::join!(self.stop(deactivates), OptionFuture::from(earlier));
    }

    async fn stop(self, deactivates: bool) {
        let Self { pipeline, node, account, broadcast, config, heads, flying, tally, turn, .. } = self;
        pipeline.shutdown().await;
        // A hanging disk must not block the shutdown.
        tokio::time::timeout(SAVE_TIMEOUT, tally.keep()).await.ok();
        if deactivates && !turn.has_twin() {
            let deactivation = Deactivation { node, account, broadcast, config, heads, flying };
            let leaving = async {
                while let Err(error) = deactivation.submit().await {
                    if let DeactivationError::NoFunds(why) = &error {
                        return tracing::error!("this executor stays active: {why}");
                    }
                    tracing::warn!(%error, "cannot deactivate this executor yet; retrying");
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
            };
            if tokio::time::timeout(DEACTIVATION_TIMEOUT, leaving).await.is_err() {
                tracing::error!("this executor was not deactivated in time: run `ditto-operator deactivate`");
            }
        }
    }
}

/// Why a deactivation is not sent yet.
#[derive(Debug, thiserror::Error)]
enum DeactivationError {
    #[error(transparent)]
    Node(#[from] RpcError),
    #[error("no block is known")]
    NoHead,
    #[error("the required fee exceeds `executor.max_fee_wei`")]
    TooDear,
    /// The signer has too little ether. Not retried, because funds will not arrive within seconds.
    #[error("{0}")]
    NoFunds(SkipReason),
    #[error("the node did not accept the transaction")]
    Refused,
}

/// The deactivation of an executor whose pipeline has ended.
struct Deactivation {
    node: Node,
    account: Arc<Account>,
    broadcast: Broadcast,
    config: ExecutorConfig,
    heads: Heads,
    flying: InFlight,
}

impl Deactivation {
    /// Sends the deactivation, replacing a run that is still in flight.
    async fn submit(&self) -> Result<(), DeactivationError> {
        let now = Situation::read(&self.node, self.heads.latest().ok_or(DeactivationError::NoHead)?).await?;
        if !now.active {
            return Ok(());
        }
        let payload = Payload {
            purpose: Purpose::Presence,
            to: self.node.entry_point,
            data: deactivateExecutorCall {}.abi_encode().into(),
            gas: DEACTIVATION_GAS,
        };
        let fees = fees(&now, &self.config).ok_or(DeactivationError::TooDear)?;
        if let Some(why) = SkipReason::unpaid(&now, self.node.signer, payload.gas, fees.max) {
            return Err(DeactivationError::NoFunds(why));
        }
        if let Some(pending) = self.flying.get()
            && pending.nonce() >= now.nonce
            && let Some(last) = pending.submission.signed.last()
        {
            let fees = rule(&self.config).replacement(fees, last, payload.gas).ok_or(DeactivationError::TooDear)?;
            return match self.send(&payload, pending.nonce(), fees).await {
                Some(NodeReply::Yes) => Ok(()),
                _ => Err(DeactivationError::Refused),
            };
        }
        let reservation = self.account.turn(self.node.chain.rpc()).await?;
        match self.send(&payload, reservation.nonce(), fees).await {
            Some(NodeReply::Yes) => {
                reservation.used();
                Ok(())
            }
            Some(NodeReply::NonceTaken) => {
                reservation.taken(now.nonce);
                Err(DeactivationError::Refused)
            }
            _ => Err(DeactivationError::Refused),
        }
    }

    async fn send(&self, payload: &Payload, nonce: u64, fees: Fees) -> Option<NodeReply> {
        let mut flight = Flight::new(nonce, payload.clone(), 0);
        let reply = flight.send(&self.account, &self.broadcast, rule(&self.config), fees).await?;
        if reply == NodeReply::Yes {
            tracing::info!(tx = %flight.submission.last_hash(), "deactivated this executor");
        }
        Some(reply)
    }
}
