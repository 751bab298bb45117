//! `ditto-operator run`: starts the node, runs until a signal, and drains it.

use std::path::Path;
use std::sync::Arc;

use clap::Args;
use ditto_host::terminal::with_causes;
use ditto_protocol::clock::SystemClock;
use ditto_telemetry::reload::InForce;
use ditto_telemetry::{log, supervisor};
use tokio::signal::unix::{SignalKind, signal};

use super::journal;
use crate::config::OperatorConfig;
use crate::keyring::Keys;
use crate::node::Node;

/// Options of `run`.
#[derive(Args)]
pub struct RunOptions {
    /// Create the signing journal on the first start (for containers). The consensus key must not sign anywhere
    /// else.
    #[arg(long)]
    pub new_journal: bool,
    /// With a DittoEntryPoint: deactivate the executor at a graceful stop, so that it gets no more turns.
    #[arg(long, value_name = "BOOL", default_value_t = true, action = clap::ArgAction::Set)]
    pub auto_deactivate: bool,
}

/// Runs until SIGTERM or SIGINT, then drains. SIGHUP reads the configuration again, with `load`. `on_open` gets the
/// state directory once the journal has opened.
///
/// # Errors
/// When it cannot start or continue.
pub(super) fn run(
    options: &RunOptions,
    load: impl Fn() -> anyhow::Result<OperatorConfig>,
    on_open: impl FnOnce(&Path),
) -> anyhow::Result<()> {
    let config = load()?;
    let reload = || load().map_err(|error| with_causes(&error));
    let log = log::install(&config.telemetry.log)?;
    let mut in_force = InForce::new(&config, &config.chains, log);
    if options.new_journal {
        journal::init_if_new(&config)?;
    }
    tokio::runtime::Builder::new_multi_thread().enable_all().build()?.block_on(async {
        let mut terminate = signal(SignalKind::terminate())?;
        let mut interrupt = signal(SignalKind::interrupt())?;
        // From now on SIGHUP does not end the process.
        let mut hangup = signal(SignalKind::hangup())?;
        let stopped = async {
            tokio::select! {
                _ = terminate.recv() => {}
                _ = interrupt.recv() => {}
            }
        };
        tokio::pin!(stopped);
        // Signals also stop an operator that still waits for its chain.
        let starting = Node::start(config, in_force.clients(), Arc::new(SystemClock), None, on_open);
        tokio::pin!(starting);
        let mut node = loop {
            tokio::select! {
                node = &mut starting => break node?,
                () = &mut stopped => return Ok(()),
                _ = hangup.recv() => {
                    in_force.reload(&reload, |config| (&config.telemetry.log, &config.chains), Keys::lacking).await;
                }
            }
        };
        tracing::info!("running");
        let fault = loop {
            tokio::select! {
                () = &mut stopped => break None,
                fault = node.fault() => break Some(fault),
                _ = hangup.recv() => {
                    in_force.reload(&reload, |config| (&config.telemetry.log, &config.chains), Keys::lacking).await;
                }
            }
        };
        supervisor::stopping();
        if let Some(fault) = &fault {
            tracing::error!(%fault, "stopping");
        }
        // After a fault, the service manager restarts the process, so it stays active.
        let should_leave = fault.is_none() && !node.has_twin();
        let presence = node.presence().filter(|_| should_leave);
        let executor = node.executor();
        let leaving = async {
            if let Some(presence) = presence {
                presence.end().await;
            }
        };
        let deactivating = async {
            if let Some(executor) = executor {
                executor.shutdown(options.auto_deactivate && should_leave).await;
            }
        };
        tokio::join!(leaving, deactivating, node.shutdown());
        fault.map_or(Ok(()), |fault| Err(fault.into()))
    })
}
