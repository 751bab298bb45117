//! A whole operator: keys, chains, sandbox, network, pipeline and telemetry, created in the order of their
//! dependencies.

mod duties;
mod endpoints;
mod joining;
mod local;
mod process;
mod stores;
mod waiting;

use std::path::Path;
use std::sync::Arc;

use ditto_chain::Clients;
use ditto_daemon::stage::Pipeline;
use ditto_executor::service::Executor;
use ditto_p2p::{Event, Network, Transport};
use ditto_protocol::clock::Clock;
use ditto_protocol::consent::SigningDomain;
use ditto_sandbox::Sandbox;
use ditto_telemetry::{Readiness, Serving, supervisor};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use self::duties::Duties;
use self::endpoints::Endpoints;
use self::joining::Joined;
use self::local::Local;
use self::process::Process;
use self::waiting::Synced;
use crate::config::OperatorConfig;
use crate::duties::activation::Presence;
use crate::duties::standby::Standby;
use crate::duties::vaults;
use crate::keyring::Keys;
use crate::pipeline::{self, Deps};
use crate::slot_state::in_flight::InFlight;

/// The pipeline's connection to the network.
pub struct Ends {
    /// Sends messages.
    pub transport: Arc<dyn Transport>,
    /// Received messages.
    pub events: mpsc::Receiver<Event>,
}

/// Wraps the connection between pipeline and network. Tests use it to make an operator misbehave.
pub type Interpose = Box<dyn FnOnce(Ends, &Keys, SigningDomain) -> Ends + Send>;

/// Why a running operator cannot continue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Fault {
    /// A part of the pipeline ended.
    #[error("{0} ended by itself; see the log above")]
    Ended(&'static str),
    /// A store's disk failed. After a restart it may work again.
    #[error(
        "{0} (in `state_dir`) accepts no more changes; the log above says why: is the disk full or broken, or the \
         directory gone? Correct that, and start again"
    )]
    Disk(&'static str),
}

/// A running operator.
pub struct Node {
    pipeline: Pipeline,
    in_flight: Arc<InFlight>,
    /// Cancelled when the journal accepts no more changes.
    journal_failed: CancellationToken,
    presence: Option<Presence>,
    standby: Option<Standby>,
    executor: Option<Executor>,
    readiness: Readiness,
    network: Network,
    serving: Serving,
    sandbox: Sandbox,
    stop: CancellationToken,
}

impl Node {
    /// Starts an operator. Waits, with a message, for unavailable endpoints and missing operator sets; fails if
    /// only the operator's owner can fix the problem. `clients` gets the chains' clients, and `on_open` the state
    /// directory once the journal has opened.
    ///
    /// # Errors
    /// Names the problem that the owner must fix.
    pub async fn start(
        config: OperatorConfig,
        clients: Clients,
        clock: Arc<dyn Clock>,
        interpose: Option<Interpose>,
        on_open: impl FnOnce(&Path),
    ) -> anyhow::Result<Self> {
        let (process, serving) = Process::begin(config, clock).await?;
        let endpoints = Endpoints::verify(&process, &clients).await?;
        let deliveries = endpoints.serve_authors(&process).await?;
        let local = Local::open(&process).await?;
        on_open(&process.config.state_dir);
        // The remaining steps wait for the chain, and systemd must not end them.
        supervisor::up(process.readiness.clone(), process.stop.clone());
        let synced = Synced::wait(&process, &endpoints, &local).await?;
        let Joined { network, events, set_changed } = Joined::start(&process, &local, &synced)?;
        let duties = Duties::start(&process, &endpoints, &synced, &network)?;

        let Process { keys, contracts, domain, clock, readiness, ready, stats, status, stop, .. } = process;
        let Local { sandbox, workers, in_flight, evidence, .. } = local;
        let Synced { config, sets, admitted, journal, .. } = synced;
        let Duties { standby, standby_ends, presence, vaults, stake } = duties;
        let journal_failed = journal.failed();
        let ends = Ends { transport: Arc::new(network.clone()), events };
        let Ends { transport, events } = match interpose {
            Some(interpose) => interpose(ends, &keys, domain),
            None => ends,
        };
        let pipeline = pipeline::start(Deps {
            config,
            contracts,
            domain,
            clock,
            chains: endpoints.chains,
            heads: endpoints.heads,
            sets,
            admitted,
            set_changed,
            sandbox: Arc::new(sandbox.clone()),
            workers,
            consensus: keys.consensus,
            signer: keys.signer,
            journal,
            turns: in_flight.clone(),
            transport,
            events,
            deliveries,
            stats,
            evidence,
            checks: ready.plan,
            standby: standby_ends,
            stake,
        })?;
        status.stages(pipeline.depths());
        // Last: votes do not wait for it.
        let executor = match vaults {
            Some((config, shared)) => vaults::start(&config, shared).await,
            None => None,
        };
        if let Some(executor) = &executor {
            status.executor(executor.report(), executor.depths());
        }
        Ok(Self {
            pipeline,
            in_flight,
            journal_failed,
            presence,
            standby,
            executor,
            readiness,
            network,
            serving,
            sandbox,
            stop,
        })
    }

    /// Waits for a fault after which this operator cannot continue.
    pub async fn fault(&self) -> Fault {
        let standby = async {
            let Some(standby) = &self.standby else { return std::future::pending().await };
            tokio::select! {
                ended = standby.fault() => Fault::Ended(ended),
                () = standby.failed().cancelled_owned() => Fault::Disk("the standby's ledger"),
            }
        };
        let executor = async {
            match &self.executor {
                Some(executor) => executor.fault().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            ended = executor => Fault::Ended(ended),
            ended = self.pipeline.first_to_end() => Fault::Ended(ended),
            () = self.journal_failed.cancelled() => Fault::Disk("the sign-once journal"),
            fault = standby => fault,
        }
    }

    /// Whether another process runs with this operator's keys. Stopping one of them must not deactivate the other.
    #[must_use]
    pub fn has_twin(&self) -> bool {
        self.readiness.fails("alone")
    }

    /// Takes the handle that deactivates the operator at OBLS on a permanent stop, if activation is automatic.
    pub fn presence(&mut self) -> Option<Presence> {
        self.presence.take()
    }

    /// Takes the executor of vaults' workflows, if there is one. It must be stopped with the node.
    pub fn executor(&mut self) -> Option<Executor> {
        self.executor.take()
    }

    /// Drains the pipeline and stops everything.
    pub async fn shutdown(self) {
        let drained = self.pipeline.shutdown().await;
        for left in &drained.left_behind {
            tracing::warn!(stage = left.stage, items = left.items, "a stage did not finish in time");
        }
        self.in_flight.save().await;
        if let Some(standby) = self.standby {
            standby.shutdown().await;
        }
        self.stop.cancel();
        drop(self.network);
        self.serving.shutdown().await;
        // Ends the zygotes. This blocks, but briefly.
        if let Err(error) = tokio::task::spawn_blocking(move || self.sandbox.shutdown()).await {
            tracing::warn!(%error, "the sandbox did not stop cleanly");
        }
        tracing::info!("stopped");
    }
}
