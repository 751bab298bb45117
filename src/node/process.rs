//! The first step of a start: keys, readiness checks and telemetry, which need no chain.

use std::sync::Arc;

use ditto_chain::ContractsConfig;
use ditto_protocol::clock::{Clock, SlotClock};
use ditto_protocol::consent::SigningDomain;
use ditto_service::top::log_status;
use ditto_telemetry::status::Status;
use ditto_telemetry::{Check, Metrics, Readiness, Serving, disk, reload, serve};
use ditto_tx::Signer;
use tokio_util::sync::CancellationToken;

use crate::config::{OperatorConfig, make_state_dir};
use crate::keyring::Keys;
use crate::observe::history::{History, Recent};
use crate::observe::slot_stats::SlotStats;
use crate::observe::status::StatusSource;
use crate::pipeline::plan::Checks;

/// The state that all later steps of the start share.
pub(super) struct Process {
    pub config: Arc<OperatorConfig>,
    pub keys: Keys,
    pub contracts: ContractsConfig,
    pub domain: SigningDomain,
    pub time: Arc<dyn Clock>,
    pub clock: SlotClock,
    pub readiness: Readiness,
    pub ready: Ready,
    pub history: History,
    pub recent: Arc<Recent>,
    pub stats: Arc<SlotStats>,
    pub status: StatusSource,
    pub stop: CancellationToken,
}

/// The checks of later steps. They exist before telemetry is served, so that a starting operator is never ready.
pub(super) struct Ready {
    pub plan: Checks,
    pub peers: Check,
    pub journal: Check,
    pub alone: Check,
    pub signer: Check,
    pub contracts: Check,
    pub rules: Check,
    pub edition: Check,
    pub agreement: Check,
    pub votes: Check,
    pub turns: Check,
    pub load: Check,
    pub executor: Option<Check>,
}

impl Process {
    pub(super) async fn begin(config: OperatorConfig, time: Arc<dyn Clock>) -> anyhow::Result<(Self, Serving)> {
        let metrics = Metrics::install("ditto-operator", env!("CARGO_PKG_VERSION"))?;
        metrics.set_network(&config.network.name, config.network.target_chain);
        crate::observe::metrics::describe();
        let config = Arc::new(config);
        let keys = Keys::open(&config)?;
        let contracts = config.contracts().ok_or_else(|| anyhow::anyhow!("the target chain names no contracts"))?;
        make_state_dir(&config)?;
        disk::watch(&config.state_dir);
        let initial_status = Status {
            binary: "ditto-operator".to_owned(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            network: config.network.name.clone(),
            target_chain: config.network.target_chain,
            ..Status::default()
        };
        disk::wait_for_space(&config.telemetry, &metrics, initial_status).await?;
        let stop = CancellationToken::new();
        let readiness = Readiness::new();
        let ready = Ready {
            plan: Checks { chain: readiness.check("chain"), set: readiness.check("operator_set") },
            peers: readiness.check("peers"),
            journal: readiness.check("journal"),
            alone: readiness.check("alone"),
            signer: readiness.check("signer"),
            contracts: readiness.check("contracts"),
            rules: readiness.check("rules"),
            edition: readiness.check("edition"),
            agreement: readiness.check("agreement"),
            votes: readiness.check("votes"),
            turns: readiness.check("turns"),
            load: readiness.check("load"),
            executor: config.executor.entry_point.map(|_| readiness.check("executor")),
        };
        disk::follow(readiness.check("disk"), stop.clone());
        if let Signer::Remote(remote) = &keys.signer {
            tokio::spawn(stop.clone().run_until_cancelled_owned(remote.clone().monitor(&readiness)));
        }
        reload::report_to(readiness.check("configuration"));
        let history = History::start(&config.state_dir, config.history)
            .map_err(|error| anyhow::anyhow!("`state_dir`: cannot keep a history there: {error}"))?;
        let recent = Arc::new(Recent::default());
        let history = if config.authors.listen.is_some() { history.telling(recent.clone()) } else { history };
        let stats = Arc::new(SlotStats::new(history.clone()));
        let clock = SlotClock::new(config.network.schedule(), time.clone());
        let triggers_ready = readiness.check("triggers");
        let trials_ready = readiness.check("trials");
        tokio::spawn(stats.failures.clone().watch(clock.clone(), triggers_ready, trials_ready, stop.clone()));
        let status = StatusSource::new(&config, &clock, &stats, &readiness, &keys);
        let serving = serve(&config.telemetry, metrics, readiness.clone(), status.answers()).await?;
        tokio::spawn(stop.clone().run_until_cancelled_owned(log_status(status.answers(), readiness.clone())));
        let domain = SigningDomain {
            chain_id: config.network.target_chain,
            attestation_center: contracts.attestation_center,
            entry_point: contracts.entry_point,
        };
        let process = Self {
            config,
            keys,
            contracts,
            domain,
            time,
            clock,
            readiness,
            ready,
            history,
            recent,
            stats,
            status,
            stop,
        };
        Ok((process, serving))
    }
}
