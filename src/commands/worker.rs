//! `ditto-operator worker`: runs scripts for an operator until a signal. It reads no key and stores nothing.

use std::pin::pin;
use std::sync::Arc;

use anyhow::{Context, ensure};
use clap::Args;
use ditto_host::terminal::with_causes;
use ditto_telemetry::reload::InForce;
use ditto_telemetry::{Metrics, Readiness, log, serve, supervisor};
use serde_json::json;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

use crate::config::OperatorConfig;
use crate::workers::{service, wire};

/// Options of `worker`.
#[derive(Args)]
pub struct WorkerOptions {
    /// A name that no other worker has. It determines the worker's share. Default: the host's name
    #[arg(long)]
    pub name: Option<String>,
}

/// Runs until SIGTERM or SIGINT. SIGHUP reads the configuration again, with `load`.
///
/// # Errors
/// When it cannot start.
pub fn run(options: WorkerOptions, load: impl Fn() -> anyhow::Result<OperatorConfig>) -> anyhow::Result<()> {
    let name = match options.name {
        Some(name) => name,
        None => {
            let host = std::fs::read_to_string("/proc/sys/kernel/hostname");
            host.context("cannot read the host's name; give `--name`")?.trim().to_owned()
        }
    };
    ensure!(wire::is_name(&name), "`--name`: use 1 to 64 letters, digits, dots, hyphens and underscores");
    let config = load()?;
    let workers = config.workers.as_ref().context("`workers.broker` is not set: add the operator's [workers] table")?;
    let mut in_force = InForce::new(&config, &config.chains, log::install(&config.telemetry.log)?);
    tokio::runtime::Builder::new_multi_thread().enable_all().build()?.block_on(async {
        let mut terminate = signal(SignalKind::terminate())?;
        let mut interrupt = signal(SignalKind::interrupt())?;
        let mut hangup = signal(SignalKind::hangup())?;
        let version = env!("CARGO_PKG_VERSION");
        let metrics = Metrics::install("ditto-worker", version)?;
        metrics.set_network(&config.network.name, config.network.target_chain);
        ditto_sandbox::describe_metrics();
        ditto_chain::describe();
        let readiness = Readiness::new();
        let stop = CancellationToken::new();
        let status = json!({ "worker": name, "version": version, "engine_id": wire::Identity::of(&config).engine });
        let _serving = serve(&config.telemetry, metrics, readiness.clone(), Arc::new(move || status.clone())).await?;
        let mut working = pin!(service::serve(name, (&config, workers), in_force.clients(), readiness, stop.clone()));
        loop {
            tokio::select! {
                ended = &mut working => return ended,
                _ = terminate.recv() => break,
                _ = interrupt.recv() => break,
                _ = hangup.recv() => {
                    let reload = || load().map_err(|error| with_causes(&error));
                    in_force.reload(reload, |config| (&config.telemetry.log, &config.chains), |_| Vec::new()).await;
                }
            }
        }
        supervisor::stopping();
        stop.cancel();
        Ok(())
    })
}
