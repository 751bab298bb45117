//! A whole aggregator: starts and watches everything around the pipeline, and ends it in the reverse order.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::Address;
use ditto_announcement::{ContractsError, Follower};
use ditto_chain::{ChainConfig, Clients, ContractsConfig, Heads, Rpc, RpcConfigError};
use ditto_daemon::owner;
use ditto_daemon::stage::Pipeline;
use ditto_p2p::admission::{AcceptedSets, SetAdmission};
use ditto_p2p::{self as p2p, Event, KeyFileError, Network, P2pError};
use ditto_protocol::clock::{SlotClock, SystemClock};
use ditto_protocol::network::NetworkConfig;
use ditto_service::top::log_status;
use ditto_settlement::governance::Governance;
use ditto_settlement::service::{self, Checks, Service, ServiceError};
use ditto_settlement::submit::RightOfWay;
use ditto_settlement::{Watcher, contracts_check, edition_check};
use ditto_telemetry::status::Status;
use ditto_telemetry::{Check, Metrics, Readiness, Serving, StatusFn, TelemetryError, supervisor};
use ditto_tx::{Account, Signer};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::config::AggregatorConfig;
use crate::status::Vitals;

/// Most events of the p2p service that wait for the first stage. The service's own limits bound what each peer
/// adds.
const MAX_QUEUED_EVENTS: usize = 16_384;

/// Why an aggregator does not start, or cannot continue. An unavailable endpoint is not an error: the aggregator
/// waits for it.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The target chain's contracts are not configured.
    #[error("the target chain's contracts are not configured")]
    NoTarget,
    /// Wrong configuration of the endpoints.
    #[error(transparent)]
    Rpc(#[from] RpcConfigError),
    /// The contracts are too old for this release.
    #[error(transparent)]
    Contracts(#[from] ContractsError),
    /// The state directory cannot be created.
    #[error("`state_dir`: cannot create {path}: {cause}")]
    StateDir { path: PathBuf, cause: std::io::Error },
    /// The libp2p key cannot be read or created.
    #[error("the p2p key (in `state_dir`): {0}")]
    KeyFile(#[from] KeyFileError),
    /// The p2p service cannot start.
    #[error(transparent)]
    P2p(#[from] P2pError),
    /// Telemetry cannot start.
    #[error(transparent)]
    Telemetry(#[from] TelemetryError),
    /// Ledger, evidence or threads.
    #[error(transparent)]
    Service(#[from] ServiceError),
    /// The ledger's disk failed while the aggregator ran.
    #[error(
        "the ledger (in `state_dir`) accepts no more changes; the log above says why: is the disk full, or broken? Start \
         again: unfinished work will resume"
    )]
    LedgerFailed,
}

/// Runs an aggregator until `stop`, and then drains it. `clients` gets the chain's client, and `on_open` the state
/// directory once the ledger has opened. Returns `true` if no work is left.
///
/// # Errors
/// Why the aggregator does not start, or cannot continue.
pub async fn run(
    config: AggregatorConfig,
    clients: Clients,
    signer: Signer,
    metrics: Metrics,
    stop: CancellationToken,
    on_open: impl FnOnce(&Path),
) -> Result<bool, StartError> {
    let (Some((chain, contracts)), Some(domain)) = (config.target(), config.domain()) else {
        return Err(StartError::NoTarget);
    };
    let chain = chain.clone();
    let contracts = *contracts;
    let clock = SlotClock::new(config.network.schedule(), Arc::new(SystemClock));
    let readiness = Readiness::new();
    let ledger_check = readiness.check("ledger");
    let p2p_check = readiness.check("p2p");
    let chain_check = readiness.check("target_chain");
    let contracts_ready = readiness.check("contracts");
    let set_check = readiness.check("operator_set");

    let rpc = clients.start(config.network.target_chain, &chain)?;
    // Everything around the pipeline ends after it, so it has its own tokens.
    let tasks_stop = CancellationToken::new();
    let p2p_stop = CancellationToken::new();
    // Before anything else is asked: an endpoint on another chain would make all reads wrong.
    clients.watch(readiness.check("endpoints"), tasks_stop.clone()).await?;
    let heads = ditto_chain::subscribe_heads(rpc.clone(), &chain, tasks_stop.clone());

    let sets = AcceptedSets::new();
    let governance = Governance::new(sets.clone());
    let admission =
        SetAdmission::following(sets, config.network.clone(), clock.clone()).among(config.p2p.whitelist.clone());

    tokio::select! {
        () = stop.cancelled() => return Ok(true),
        waited = prepare_disk(&config, &metrics) => waited?,
    }
    let monitors = Monitors { config: &config, heads: &heads, readiness: &readiness, stop: &tasks_stop };
    monitors.start(rpc.clone(), contracts, &signer, &clock);
    let (network, p2p_service, events) = start_p2p(&config, &chain, &signer, admission.clone(), p2p_stop.clone())?;
    admission.enforce_handovers(network.clone(), tasks_stop.clone());
    let listening = tokio::spawn(watch_listening(network.clone(), p2p_check, tasks_stop.clone()));
    let right_of_way = if config.standby.rank == 0 { RightOfWay::Named } else { RightOfWay::Standby(config.standby) };
    let Service { pipeline, following, ledger, report, account } = Service::start(service::Deps {
        network: config.network.clone(),
        contracts,
        domain,
        clock: clock.clone(),
        tuning: config.tuning(),
        directory: &config.state_dir,
        rpc: rpc.clone(),
        heads: heads.clone(),
        governance: governance.clone(),
        signer: signer.clone(),
        right_of_way,
        peers: network.clone(),
        transport: Arc::new(network.clone()),
        events,
        checks: Checks { ledger: ledger_check, chain: chain_check, set: set_check },
        stop: tasks_stop.clone(),
    })?;
    on_open(&config.state_dir);

    report.tell_funds(account.address(), readiness.check("funds"));
    if config.challenges.automatic {
        tokio::spawn(watcher(&config, rpc.clone(), contracts, signer, account.clone()).follow(tasks_stop.clone()));
    }
    let vitals = Vitals {
        rules: config.network.clone(),
        network_id: config.network.id(&chain),
        submitter: account.address(),
        readiness: readiness.clone(),
        clock: clock.clone(),
        governance: governance.clone(),
        heads: heads.clone(),
        network: network.clone(),
        ledger: ledger.clone(),
        report: report.clone(),
        started: Instant::now(),
    };
    let status = vitals.answers(pipeline.depths());
    let ledger_failed = ledger.failed();
    let serving = ditto_telemetry::serve(&config.telemetry, metrics, readiness.clone(), status.clone()).await?;
    let logging = tokio::spawn(log_status_until(status, readiness.clone(), tasks_stop.clone()));
    supervisor::up(readiness, tasks_stop.clone());

    // Health and metrics must answer while the endpoint is down, so the contracts are checked only now.
    let refusal = tokio::select! {
        () = wait_for_shutdown(&stop, &pipeline, &ledger_failed) => None,
        Err(refusal) = contracts_check::wait(&rpc, &heads, contracts, &contracts_ready) => Some(refusal),
    };
    supervisor::stopping();
    let drained = pipeline.shutdown().await;
    p2p_stop.cancel();
    tasks_stop.cancel();
    for task in [p2p_service, following, listening, logging] {
        if let Err(error) = task.await {
            tracing::error!(%error, "a background task failed");
        }
    }
    Serving::shutdown(serving).await;
    if let Some(refusal) = refusal {
        return Err(refusal.into());
    }
    if ledger_failed.is_cancelled() {
        return Err(StartError::LedgerFailed);
    }
    Ok(drained.is_clean())
}

/// Starts the p2p service. Returns its handle, its task and its events.
fn start_p2p(
    config: &AggregatorConfig,
    chain: &ChainConfig,
    signer: &Signer,
    admission: SetAdmission,
    stop: CancellationToken,
) -> Result<(Network, JoinHandle<()>, mpsc::Receiver<Event>), StartError> {
    let keypair = p2p::load_or_create(&config.state_dir)?;
    let (to_events, events) = mpsc::channel(MAX_QUEUED_EVENTS);
    let (network, service) = p2p::spawn(
        None,
        config.p2p.clone(),
        &config.network.realm(chain),
        config.network.target_chain,
        keypair,
        crate::identity::from_signer(signer),
        Arc::new(admission),
        to_events,
        stop,
    )?;
    Ok((network, service, events))
}

/// The status holds the ledger open, so the node must wait for this task before it returns.
async fn log_status_until(status: StatusFn, readiness: Readiness, stop: CancellationToken) {
    stop.run_until_cancelled(log_status(status, readiness)).await;
}

/// Waits until the aggregator is told to stop or cannot continue, and logs the reason.
async fn wait_for_shutdown(stop: &CancellationToken, pipeline: &Pipeline, ledger_failed: &CancellationToken) {
    tokio::select! {
        () = stop.cancelled() => tracing::info!("stopping after the work in progress"),
        ended = pipeline.first_to_end() => tracing::error!(stage = ended, "a stage ended by itself; stopping"),
        // Nothing more would be certified or sent. After a restart the ledger may work again, and operators send
        // their votes again.
        () = ledger_failed.cancelled() => tracing::error!("the ledger accepts no more changes; stopping, so that a restart can reopen it"),
    }
}

/// The task that sends proofs of double signing. It convicts on the target chain. The operators then relay the proof to
/// L1.
fn watcher(
    config: &AggregatorConfig,
    chain: Arc<Rpc>,
    contracts: ContractsConfig,
    signer: Signer,
    account: Arc<Account>,
) -> Watcher {
    Watcher {
        chain,
        contracts,
        slasher: None,
        state_dir: config.state_dir.clone(),
        step: Duration::from_secs(config.network.slot_seconds),
        signer,
        account: Some(account),
        config: config.challenges,
    }
}

/// Creates the state directory, and waits while its disk is full.
async fn prepare_disk(config: &AggregatorConfig, metrics: &Metrics) -> Result<(), StartError> {
    owner::create_dir_all(&config.state_dir, 0o700)
        .map_err(|cause| StartError::StateDir { path: config.state_dir.clone(), cause })?;
    ditto_telemetry::disk::watch(&config.state_dir);
    let status = Status {
        binary: "ditto-aggregator".to_owned(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        network: config.network.name.clone(),
        target_chain: config.network.target_chain,
        ..Status::default()
    };
    Ok(ditto_telemetry::disk::wait_for_space(&config.telemetry, metrics, status).await?)
}

/// What the background tasks behind the readiness checks share.
struct Monitors<'a> {
    config: &'a AggregatorConfig,
    heads: &'a Heads,
    readiness: &'a Readiness,
    stop: &'a CancellationToken,
}

impl Monitors<'_> {
    /// Starts the tasks that follow the disk, the announcement, the edition, the head, the term and a remote signer.
    fn start(self, rpc: Arc<Rpc>, contracts: ContractsConfig, signer: &Signer, clock: &SlotClock) {
        let Self { config, heads, readiness, stop } = self;
        ditto_telemetry::disk::follow(readiness.check("disk"), stop.clone());
        ditto_telemetry::reload::report_to(readiness.check("configuration"));
        let follower = Follower {
            network: config.network.clone(),
            rpc,
            heads: heads.clone(),
            contract: contracts.attestation_center,
            check: readiness.check("announcement"),
        };
        // Health and metrics must answer while the endpoint is down, so only transactions wait for the announced
        // builders.
        ditto_announcement::follow_for_submitting(follower, &config.state_dir, stop.clone());
        let edition = edition_check::watch(config.network.clone(), clock.clone(), readiness.check("edition"));
        tokio::spawn(stop.clone().run_until_cancelled_owned(edition));
        let max_age = config.submission.max_head_age_seconds;
        let head = crate::head_check::watch(heads.clone(), clock.clone(), max_age, readiness.check("head"));
        tokio::spawn(stop.clone().run_until_cancelled_owned(head));
        if config.standby.rank == 0 {
            let term = watch_term(config.network.clone(), signer.address(), clock.clone(), readiness.check("term"));
            tokio::spawn(stop.clone().run_until_cancelled_owned(term));
        }
        if let Signer::Remote(remote) = signer {
            tokio::spawn(stop.clone().run_until_cancelled_owned(remote.clone().monitor(readiness)));
        }
    }
}

/// Fails the check once another key has taken over, and the last operations of this one have expired.
async fn watch_term(rules: NetworkConfig, own: Address, clock: SlotClock, check: Check) {
    loop {
        let slot = clock.current().unwrap_or_default();
        let problem = if rules.aggregators(slot).contains(&own) {
            None
        } else {
            Some(format!("governance has replaced this key by {}; stop this process", rules.at(slot).aggregator))
        };
        check.set(problem);
        tokio::time::sleep(Duration::from_secs(rules.slot_seconds)).await;
    }
}

async fn watch_listening(network: Network, check: Check, stop: CancellationToken) {
    let mut listening = network.watch_listen_addresses();
    loop {
        let addresses = listening.borrow_and_update().clone();
        if addresses.is_empty() {
            check.not_ready("not listening yet; see `p2p.listen`");
        } else {
            tracing::info!(peer = %network.local_peer_id(), ?addresses, "listening for peers");
            check.ready();
        }
        tokio::select! {
            () = stop.cancelled() => return,
            changed = listening.changed() => if changed.is_err() {
                check.not_ready("the p2p service has ended");
                return;
            },
        }
    }
}
