//! A whole operator: keys, chains, sandbox, network, pipeline and telemetry, created in the order of their
//! dependencies.

mod stores;
mod waiting;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use ditto_chain::{Batcher, Clients, Head, Heads, Rpc, RpcConfigError, SetReader, first_block};
use ditto_core::telemetry::status::Status;
use ditto_core::telemetry::{Metrics, Readiness, Serving, disk, reload, serve, supervisor};
use ditto_executor::service::{Executor, Shared};
use ditto_executor::turn::Turn as ExecutorTurn;
use ditto_p2p::admission::{AcceptedSets, ConsensusIdentity, SetAdmission};
use ditto_p2p::{self as p2p, Event, Keypair, Network, Topic, Transport};
use ditto_protocol::clock::{Clock, SlotClock};
use ditto_protocol::consent::SigningDomain;
use ditto_runtime::stage::Pipeline;
use ditto_sandbox::Sandbox;
use ditto_settlement::evidence::Store;
use ditto_settlement::tx::Account;
use ditto_stake::rewards::Books;
use ditto_tx::Signer;
use tokio::sync::{Notify, mpsc, watch};
use tokio_util::sync::CancellationToken;

use crate::config::{Activation, OperatorConfig, StakeConfig, make_state_dir};
use crate::duties::activation::Presence;
use crate::duties::attention::{Attention, Reporter};
use crate::duties::challenges::{SlasherClient, Watcher};
use crate::duties::stake;
use crate::duties::standby::{self, Standby};
use crate::duties::vaults;
pub use crate::keyring::Keys;
use crate::keyring::NodeKeys;
use crate::observe::agreement;
use crate::observe::checks::neighbour::{self, Neighbour};
use crate::observe::checks::rules::Rules;
use crate::observe::checks::{doppelganger, no_peers, peers, signer, suspension};
use crate::observe::history::ends::Endings;
use crate::observe::history::{History, Recent};
use crate::observe::income::{self, Income};
use crate::observe::slot_stats::{self, SlotStats};
use crate::observe::status::StatusSource;
use crate::pipeline::in_flight::InFlight;
use crate::pipeline::plan::Checks;
use crate::pipeline::values::Deliveries;
use crate::pipeline::{self, Deps};
use crate::slashing_protection::rollback_guard;
use crate::workers::Fleet;
use ditto_author::author_api::page::Pages;
use ditto_author::author_api::server::{self, Shown};
use ditto_workflow::slot::Chains;
use waiting::{PAUSE, first_head, first_set};

/// Most events from the network that wait to be read.
const EVENTS: usize = 4_096;

/// The pipeline's connection to the network.
pub struct Ends {
    /// Sends messages.
    pub transport: Arc<dyn Transport>,
    /// Received messages.
    pub events: mpsc::Receiver<Event>,
}

/// Changes the connection between pipeline and network; tests of misbehaviour use it.
pub type Interpose = Box<dyn FnOnce(Ends, &Keys, SigningDomain) -> Ends + Send>;

/// Why a running operator cannot continue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Fault {
    /// A part of the pipeline ended.
    #[error("{0} ended by itself; see the log above")]
    Ended(&'static str),
    /// A store's disk failed. After a restart it may work again.
    #[error(
        "{0} (in `state_dir`) accepts no more changes; the log above says why: is the disk full, or broken? Start again"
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
    /// only the operator's owner can fix the problem. `clients` gets the chains' clients.
    ///
    /// # Errors
    /// Names the problem that the owner must fix.
    pub async fn start(
        config: OperatorConfig,
        clients: Clients,
        clock: Arc<dyn Clock>,
        interpose: Option<Interpose>,
    ) -> anyhow::Result<Self> {
        let metrics = Metrics::install("ditto-operator", env!("CARGO_PKG_VERSION"))?;
        crate::observe::metrics::describe();
        let config = Arc::new(config);
        let keys = NodeKeys::open(&config)?;
        let contracts = config.contracts().ok_or_else(|| anyhow::anyhow!("the target chain names no contracts"))?;
        make_state_dir(&config)?;
        disk::watch(&config.state_dir);
        let known = Status {
            binary: "ditto-operator".to_owned(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            network: config.network.name.clone(),
            target_chain: config.network.target_chain,
            ..Status::default()
        };
        disk::wait_for_space(&config.telemetry, &metrics, known).await?;
        let stop = CancellationToken::new();
        let readiness = Readiness::new();
        let (chain_ready, set_ready) = (readiness.check("chain"), readiness.check("operator_set"));
        let (peers_ready, journal_ready) = (readiness.check("peers"), readiness.check("journal"));
        let (alone, signer_ready) = (readiness.check("alone"), readiness.check("signer"));
        let (rules_ready, agreement_ready) = (readiness.check("rules"), readiness.check("agreement"));
        let (turns_ready, load_ready) = (readiness.check("turns"), readiness.check("load"));
        disk::follow(readiness.check("disk"), stop.clone());
        if let Signer::Remote(remote) = &keys.signer {
            tokio::spawn(stop.clone().run_until_cancelled_owned(remote.clone().monitor(&readiness)));
        }
        reload::report_to(readiness.check("configuration"));
        let executor_ready = config.executor.entry_point.map(|_| readiness.check("executor"));
        let history = History::start(&config.state_dir, config.history)
            .map_err(|error| anyhow::anyhow!("`state_dir`: cannot keep a history there: {error}"))?;
        let recent = Arc::new(Recent::default());
        let history = if config.authors.listen.is_some() { history.telling(recent.clone()) } else { history };
        let stats = Arc::new(SlotStats::new(history.clone()));
        let time = clock.clone();
        let clock = SlotClock::new(config.network.schedule(), clock);
        let (triggers_ready, trials_ready) = (readiness.check("triggers"), readiness.check("trials"));
        tokio::spawn(stats.failures.clone().watch(clock.clone(), triggers_ready, trials_ready, stop.clone()));
        let status = StatusSource::with_keys(&config, &clock, &stats, &readiness, &keys);
        let serving = serve(&config.telemetry, metrics, readiness.clone(), status.answers()).await?;

        let mut chains = BTreeMap::new();
        let mut heads = BTreeMap::new();
        let started = config.chains.iter().map(|(id, chain)| clients.start(*id, chain).map(|rpc| (id, chain, rpc)));
        let started = started.collect::<Result<Vec<_>, RpcConfigError>>()?;
        // Before anything else is asked: an endpoint on another chain would make all reads wrong.
        clients.watch(readiness.check("endpoints"), stop.clone()).await?;
        for (id, chain, rpc) in started {
            heads.insert(*id, Heads::follow(rpc.clone(), Duration::from_millis(chain.poll_ms), stop.clone()));
            chains.insert(*id, Batcher::start(rpc, chain.batch));
        }
        let heads = Arc::new(heads);
        status.chains(heads.clone());
        let target = chains[&config.network.target_chain].rpc().clone();
        status.follow_balance(target.clone(), stop.clone());
        let l1 = config.stake.as_ref().and_then(|stake| {
            Some((Arc::new(ditto_chain::Rpc::new(stake.chain, &stake.l1(&config.chains)?).ok()?), stake.governance))
        });
        crate::observe::governance::follow(target.clone(), contracts, l1, stop.clone());
        let deliveries = Arc::<Deliveries>::default();
        if let Some(listen) = config.authors.listen {
            let (network, first_block) = (config.network.clone(), config.registry_first_block);
            let lag = config.chains[&network.target_chain].pin_lag_seconds;
            let vaults = config.executor.entry_point.map(|at| (config.chains[&network.target_chain].clone(), at));
            let page = || Pages::new(network, target.clone(), contracts, first_block, lag).with_vaults(vaults);
            let shown = Shown { recent, pages: config.authors.page.then(|| Arc::new(page())) };
            let served = server::serve_with_readiness(
                listen,
                shown,
                readiness.clone(),
                deliveries.clone().routes(),
                stop.clone(),
            )
            .await;
            served.map_err(|error| anyhow::anyhow!("`authors.listen`: cannot listen on {listen}: {error}"))?;
        }
        // The zygotes start while the operator waits for its chains.
        let in_force = config.network.edition(clock.current().unwrap_or_default());
        let sandbox = Sandbox::start_with(ditto_workflow::slot::sdk(in_force), config.sandbox_with_room())?;
        let workers = Fleet::start(&config, || readiness.check("workers"), stop.clone())?;
        let journal = stores::journal(&config, &keys, &clock)?;
        let journal_failed = journal.failed();
        let neighbour = neighbour::watch_in(
            &keys.consensus.to_bytes(),
            (config.network.target_chain, contracts.attestation_center),
            stop.clone(),
        )
        .await;
        if let Neighbour::Process(process) = *neighbour.borrow() {
            tracing::error!(
                process,
                "another process on this machine has this operator's consensus key: signing nothing until it ends"
            );
            journal.pause(clock.current().unwrap_or_default());
        }
        let in_flight = Arc::new(stores::in_flight(&config, &keys));
        // All checks that need the owner have passed; the remaining steps only wait.
        supervisor::up(readiness.clone(), stop.clone());

        let admitted = AcceptedSets::new();
        let checks = Checks { chain: chain_ready, set: set_ready };
        first_head(&heads[&config.network.target_chain], &checks, &clock).await;
        let (compared, contract) = watch::channel(Arc::default());
        let rules = Rules {
            config: config.clone(),
            node: chains[&config.network.target_chain].rpc().clone(),
            heads: heads[&config.network.target_chain].clone(),
            contract: contracts.attestation_center,
            check: rules_ready,
            announcement: readiness.check("announcement"),
            compared,
        };
        rules.adopt(stop.clone()).await;
        let sets = SetReader::new(target.clone(), contracts.obls, config.network.settling());
        let announced = config.network.edition(u64::MAX);
        if announced != in_force {
            // An announced edition begins without an interruption.
            sandbox.ready(ditto_workflow::slot::sdk(announced));
        }
        // Checked before anything is signed: the clock may have been wrong when the journal was opened.
        let target_heads = heads[&config.network.target_chain].clone();
        rollback_guard::follow(journal.clone(), clock.clone(), target_heads, journal_ready, stop.clone());
        let endings = Endings {
            history,
            rpc: chains[&config.network.target_chain].rpc().clone(),
            contracts,
            network: config.network.clone(),
            agreement: stats.agreement.clone(),
        };
        tokio::spawn(endings.follow(heads[&config.network.target_chain].clone(), stop.clone()));
        let set = first_set(&sets, &heads[&config.network.target_chain], &checks, &clock).await;
        if set.by_key(&keys.consensus.public()).is_none() {
            tracing::warn!(
                set = set.id,
                "this operator's consensus key is not in the current operator set; it will watch"
            );
        }
        admitted.replace(vec![set]);
        let registry_first_block = loop {
            let Head { number, hash, .. } = first_head(&heads[&config.network.target_chain], &checks, &clock).await;
            match first_block(&target, &contracts, config.registry_first_block, (number, hash).into()).await {
                Ok(block) => break block,
                Err(error) => checks.set.not_ready(format!("cannot find `registry_first_block`; set it ({error})")),
            }
            tokio::time::sleep(PAUSE).await;
        };
        checks.set.ready();
        let config = Arc::new(OperatorConfig { registry_first_block, ..OperatorConfig::clone(&config) });

        let (heard, events) = mpsc::channel(EVENTS);
        // A new peer id at each start, so that this operator can connect to a copy of its whole `state_dir`.
        let keypair = Keypair::generate_ed25519();
        let admission = SetAdmission::following(admitted.clone(), config.network.clone(), clock.clone())
            .among(config.p2p.whitelist.clone());
        let (network, _service) = p2p::spawn(
            config.p2p.clone(),
            &config.network.realm(&config.chains[&config.network.target_chain]),
            config.network.target_chain,
            keypair,
            Arc::new(ConsensusIdentity::new(keys.consensus.clone())),
            Arc::new(admission.clone()),
            heard,
            stop.clone(),
        )?;
        admission.enforce_handovers(network.clone(), stop.clone());
        status.peers(admitted.clone(), network.clone());
        let set_changed = Arc::new(Notify::new());
        let key = keys.consensus.public();
        let others =
            no_peers::RuleSources { peers: network.watch_peers(), contract, nodes: network.watch_others_rules() };
        let apart = no_peers::watch(config.clone(), others, stop.clone());
        peers::follow(
            network.clone(),
            (admitted.clone(), key),
            (set_changed.clone(), apart),
            peers_ready,
            stop.clone(),
        );
        tokio::spawn(agreement::watch(stats.agreement.clone(), agreement_ready, stop.clone()));
        tokio::spawn(signer::watch(admitted.clone(), key, keys.signer.address(), signer_ready, stop.clone()));
        tokio::spawn(suspension::watch(admitted.clone(), key, turns_ready, stop.clone()));
        tokio::spawn(slot_stats::watch_load(stats.clone(), load_ready, stop.clone()));
        let (met, key, stopping) = ((neighbour, network.watch_peers()), keys.consensus.public(), stop.clone());
        let watched = alone.clone();
        tokio::spawn(doppelganger::watch(
            met,
            admitted.clone(),
            key,
            journal.clone(),
            clock.clone(),
            watched,
            stopping,
        ));
        let domain = SigningDomain {
            chain_id: config.network.target_chain,
            attestation_center: contracts.attestation_center,
            entry_point: contracts.entry_point,
        };
        let target = config.network.target_chain;
        let standby_ready = Readiness::new();
        if config.standby.enabled {
            status.stands_by(standby_ready.clone());
        }
        let (standby, standing_by) = stand_by(standby::Deps {
            config: config.standby.clone(),
            state_dir: &config.state_dir,
            network: &config.network,
            contracts,
            domain,
            clock: clock.clone(),
            rpc: chains[&target].rpc().clone(),
            heads: heads[&target].clone(),
            signer: keys.signer.clone(),
            peers: network.clone(),
            readiness: standby_ready,
        });
        // The standby's ledger knows which nonces an earlier run has used.
        let account = standby.as_ref().map(Standby::account);
        let fills_gaps = account.is_none();
        let own = || Arc::new(Account::with_signer(keys.signer.clone(), target, []));
        let account = account.or_else(|| config.executor.entry_point.map(|_| own()));
        let presence = (config.activation == Activation::Automatic).then(|| {
            let rpc = chains[&target].rpc().clone();
            Presence::with_signer(rpc, contracts.obls, keys.signer.clone(), account.clone())
        });
        // The executor's records of other executors are judged in the certification rounds.
        let records = ditto_executor::checks::Records::default();
        let vaults = account.clone().zip(executor_ready).map(|(account, check)| {
            let (chain, heads) = (chains[&target].clone(), heads[&target].clone());
            let directory = Some(config.state_dir.join("executor"));
            let (turn, records) = (ExecutorTurn::new(check, alone, account.address()), records.clone());
            (config.executor.clone(), Shared { chain, heads, account, fills_gaps, directory, turn, records })
        });
        if let Some(standby) = &standby {
            status.standby(standby.report());
        }
        let verdicts = config.executor.entry_point.map(|entry_point| {
            let chain = chains[&target].clone();
            stake::Verdicts { chain, entry_point, records }
        });
        let sending = (account.clone(), verdicts);
        let stake = config.stake.clone().map(|stake| certify(stake, &config, &chains, time, sending)).transpose()?;
        if let Some(stake) = &stake {
            status.stake(stake.report.clone());
            // Only operators that certify receive these votes.
            network.subscribe(Topic::Internal);
        }
        network.subscribe(Topic::Offers);
        network.subscribe(Topic::Feeds);
        let evidence = Store::open(&config.state_dir, config.standby.evidence);
        // Not fatal: voting is more important.
        let evidence = evidence
            .inspect_err(
                |error| tracing::error!(%error, "cannot store evidence: other operators' faults are only counted"),
            )
            .ok();
        if let Some(stake) = stake.as_ref().filter(|stake| stake.config.challenge) {
            let watcher = Watcher {
                chain: chains[&target].rpc().clone(),
                contracts,
                state_dir: config.state_dir.clone(),
                slasher: SlasherClient { l1: stake.l1.clone(), governance: stake.config.governance },
                step: Duration::from_secs(stake.config.step_seconds),
                signer: keys.signer.clone(),
                account: account.clone(),
            };
            tokio::spawn(watcher.follow(stop.clone()));
        }
        let attention = Arc::<Attention>::default();
        let reporter = Reporter {
            attention: attention.clone(),
            chain: chains[&target].clone(),
            heads: heads[&target].clone(),
            sets: SetReader::new(chains[&target].rpc().clone(), contracts.obls, config.network.settling()),
            obls: contracts.obls,
            domain,
            schedule: clock.schedule(),
            definition: config.network.task_definition,
            signer: keys.signer.clone(),
            account,
        };
        tokio::spawn(reporter.follow(stop.clone()));
        let income = Income::default();
        status.income(income.clone());
        let reader = income::Reader {
            attention: attention.clone(),
            books: Books {
                chain: chains[&target].clone(),
                sets: Arc::new(SetReader::new(chains[&target].rpc().clone(), contracts.obls, 0)),
                domain,
                schedule: clock.schedule(),
                rewards: Address::ZERO,
            },
            heads: heads[&target].clone(),
            sets: admitted.clone(),
            key: keys.consensus.public(),
        };
        tokio::spawn(income.follow(reader, stop.clone()));
        let ends = Ends { transport: Arc::new(network.clone()), events };
        let Ends { transport, events } = match interpose {
            Some(interpose) => interpose(ends, &Keys::load(&config)?, domain),
            None => ends,
        };
        let pipeline = pipeline::start(Deps {
            config,
            contracts,
            domain,
            clock,
            chains: Arc::new(chains),
            heads,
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
            attention,
            stats,
            evidence,
            checks,
            standby: standing_by,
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

    /// Deactivates the operator at OBLS on a permanent stop, if activation is automatic.
    pub fn presence(&mut self) -> Option<Presence> {
        self.presence.take()
    }

    /// The executor of vaults' workflows, if there is one. It must be stopped with the node.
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
        if tokio::task::spawn_blocking(move || self.sandbox.shutdown()).await.is_err() {
            tracing::warn!("the sandbox did not stop cleanly");
        }
        tracing::info!("stopped");
    }
}

/// Starts the standby, if the configuration and the disk allow it.
fn stand_by(means: standby::Deps<'_>) -> (Option<Standby>, standby::Ends) {
    if !means.config.enabled {
        return (None, standby::Ends::none());
    }
    match Standby::start(means) {
        Ok((standby, ends)) => (Some(standby), ends),
        Err(error) => {
            // Not fatal: voting is more important.
            tracing::error!(%error, "cannot start the standby for the aggregator; continuing without it");
            (None, standby::Ends::none())
        }
    }
}

/// The dependencies for certifying operator sets. L1 has its own endpoints, or those of its table in `[chains]`.
fn certify(
    config: StakeConfig,
    operator: &OperatorConfig,
    chains: &Chains,
    clock: Arc<dyn Clock>,
    (account, verdicts): (Option<Arc<Account>>, Option<stake::Verdicts>),
) -> anyhow::Result<stake::Deps> {
    let l1 = match chains.get(&config.chain).filter(|_| config.rpc.is_empty()) {
        Some(node) => node.rpc().clone(),
        None => {
            let l1 = config.l1(&operator.chains).ok_or_else(|| anyhow::anyhow!("`stake.rpc` is missing"))?;
            Arc::new(Rpc::new(config.chain, &l1)?)
        }
    };
    Ok(stake::Deps { config, l1, clock, account, report: stake::Report::new(), verdicts })
}
