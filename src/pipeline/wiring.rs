//! Creates each stage from the parts that the stages share. `start` connects them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ditto_chain::{Batcher, ContractsConfig, Heads, SetReader};
use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{Event, Transport};
use ditto_protocol::bls::SecretKey;
use ditto_protocol::clock::SlotClock;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::NetworkConfig;
use ditto_runtime::stage::{Outbox, Pipeline};
use ditto_settlement::evidence;
use ditto_settlement::submit::ContractDeadline;
use ditto_tx::Signer;
use ditto_workflow::dry_run::{self, DryRuns};
use ditto_workflow::internal::Codes;
use ditto_workflow::reads::{ReadCache, prefetch};
use ditto_workflow::registry::Registry;
use ditto_workflow::slot::Chains;
use tokio::sync::{Mutex, Notify, mpsc};

use crate::config::OperatorConfig;
use crate::due::Occurrences;
use crate::duties::attention::Attention;
use crate::duties::{stake, standby};
use crate::feeds::Feeds;
use crate::index::{IndexOptions, open_index};
use crate::load::backlog::Backlog;
use crate::load::budget::Budget;
use crate::load::control::LoadControl;
use crate::load::costs::Costs;
use crate::load::resource::Machine;
use crate::load::visits::Visits;
use crate::messages::ValueInput;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::attest::Judge;
use crate::pipeline::attest::late_gossip::Reveal;
use crate::pipeline::attest::resend::Sent;
use crate::pipeline::build::Build;
use crate::pipeline::ending::Finish;
use crate::pipeline::engines::Engines;
use crate::pipeline::in_flight::InFlight;
use crate::pipeline::messages::{Due, JudgeInput, Judged, ProposeInput, Simulated, Unplanned};
use crate::pipeline::plan::{Ahead, Begun, Checks, Delegation, Opener, Plan, Scheduler};
use crate::pipeline::propose::Propose;
use crate::pipeline::propose::sequence::Sequencer;
use crate::pipeline::simulate::{Runs, Simulate};
use crate::pipeline::values::Deliveries;
use crate::slashing_protection::Journal;
use crate::workers::Fleet;

pub(super) struct Wiring {
    pub config: Arc<OperatorConfig>,
    pub network: Arc<NetworkConfig>,
    pub contracts: ContractsConfig,
    pub domain: SigningDomain,
    pub clock: SlotClock,
    pub target: Batcher,
    pub heads: Arc<BTreeMap<u64, Heads>>,
    pub consensus: SecretKey,
    pub signer: Signer,
    pub journal: Journal,
    pub transport: Arc<dyn Transport>,
    pub attention: Arc<Attention>,
    pub stats: Arc<SlotStats>,
    pub feeds: Arc<Feeds>,
    pub budget: Arc<Budget>,
    chains: Arc<Chains>,
    admitted: AcceptedSets,
    set_changed: Arc<Notify>,
    workers: Option<Arc<Fleet>>,
    in_flight: Arc<InFlight>,
    engines: Engines,
    /// The dry runs of the build stage.
    operations: DryRuns,
}

impl Wiring {
    pub(super) fn new(deps: &Deps) -> Self {
        let Deps { config, clock, chains, transport, admitted, .. } = deps;
        let network = Arc::new(config.network.clone());
        let target = chains[&network.target_chain].clone();
        let machine = Machine {
            processors: config.sandbox.workers,
            runs: config.stages.simulate.workers.get(),
            scripts: config.sandbox.workers.saturating_mul(config.sandbox.children_per_worker).max(1),
        };
        let budget = Arc::new(Budget {
            network: network.clone(),
            clock: clock.clone(),
            target: target.clone(),
            contracts: deps.contracts,
            byte_limit: Arc::default(),
            control: LoadControl::for_machine(
                machine,
                Some(target.rpc().clone()),
                Duration::from_secs(network.slot_seconds),
            ),
            costs: Arc::new(Costs::new(config.sandbox.workers)),
            sponsors: Arc::default(),
            visits: Visits::new(config.watchers.awake_per_second.get().saturating_mul(network.slot_seconds as usize)),
            backlog: Backlog::default(),
            in_flight: deps.turns.clone(),
        });
        Self {
            config: config.clone(),
            contracts: deps.contracts,
            domain: deps.domain,
            clock: clock.clone(),
            heads: deps.heads.clone(),
            consensus: deps.consensus.clone(),
            signer: deps.signer.clone(),
            journal: deps.journal.clone(),
            transport: transport.clone(),
            attention: deps.attention.clone(),
            stats: deps.stats.clone(),
            feeds: Arc::new(Feeds::new(network.target_chain, config.feeds)),
            chains: chains.clone(),
            admitted: admitted.clone(),
            set_changed: deps.set_changed.clone(),
            workers: deps.workers.clone(),
            in_flight: deps.turns.clone(),
            engines: Engines::with(&config.sandbox.limits),
            operations: DryRuns::start(&target, deps.contracts, dry_run::BENEFICIARY),
            network,
            target,
            budget,
        }
    }

    pub(super) fn finish(&self, propose: Outbox<ProposeInput>, judge: Outbox<JudgeInput>) -> Finish {
        Finish { in_flight: self.in_flight.clone(), stats: self.stats.clone(), propose, judge }
    }

    pub(super) fn reveal(&self, sent: Sent) -> Reveal {
        Reveal {
            sent,
            transport: self.transport.clone(),
            rpc: self.target.rpc().clone(),
            heads: self.heads[&self.network.target_chain].clone(),
            attestation_center: self.contracts.attestation_center,
            schedule: self.clock.schedule(),
            sets: self.admitted.clone(),
            own: self.signer.address(),
            deadline: ContractDeadline::default(),
            load: self.budget.control.clone(),
            stats: self.stats.clone(),
        }
    }

    /// The cache of runs' reads, with a source for each chain that fills it at new pins.
    pub(super) fn prefetching_reads(&self, pipeline: &mut Pipeline) -> Arc<ReadCache> {
        let reads = ReadCache::new(self.chains.clone(), &self.config.reads);
        for (&chain_id, heads) in self.heads.iter() {
            let (cache, clock, heads) = (reads.clone(), self.clock.clone(), heads.clone());
            let lag = self.config.chains.get(&chain_id).map_or(0, |chain| chain.pin_lag_seconds);
            let network = self.network.clone();
            let pin_time = move |slot| network.pin_times(chain_id, lag).at(slot);
            pipeline.source("prefetch", move |stopping| {
                prefetch::follow_pins(cache, clock, chain_id, pin_time, heads, stopping)
            });
        }
        reads
    }

    pub(super) fn plan(
        &self,
        (reads, sets, checks): (Arc<ReadCache>, SetReader, Checks),
        unplanned: mpsc::Sender<Unplanned>,
        begun: mpsc::Sender<Begun>,
        simulate: Outbox<Due>,
        finish: Finish,
    ) -> Plan {
        let Self { config, network, clock, target, chains, in_flight, stats, feeds, .. } = self;
        let (contracts, configs) = (self.contracts, Arc::new(config.chains.clone()));
        let (store, first_block) = (open_index(&config.state_dir, network, contracts), config.registry_first_block);
        let registry = match store.clone() {
            Some(store) => Registry::stored(contracts.registry, first_block, store),
            None => Registry::new(contracts.registry, first_block),
        };
        Plan {
            unplanned,
            begun,
            codes: Codes::of(&registry),
            workers: self.workers.clone().map(|fleet| Delegation { fleet, in_flight: in_flight.clone() }),
            contracts,
            domain: self.domain,
            target: target.clone(),
            registry: Mutex::new(registry),
            feeds: feeds.clone(),
            scheduler: Scheduler::new(config.watchers, network, contracts, chains, stats.clone()).into(),
            occurrences: Occurrences::with_index(
                network.clone(),
                configs.clone(),
                reads.clone(),
                target.clone(),
                contracts,
                in_flight.clone(),
                IndexOptions { first_block, store, failures: stats.failures.clone(), searches_in_background: true },
            )
            .with_feeds(feeds.clone()),
            dry_runs: DryRuns::start(target, contracts, dry_run::BENEFICIARY),
            policies: Default::default(),
            outage: Default::default(),
            operations: self.operations.clone(),
            opener: Opener {
                network: network.clone(),
                configs,
                contracts,
                clock: clock.clone(),
                chains: chains.clone(),
                heads: self.heads.clone(),
                reads,
                sets,
                admitted: self.admitted.clone(),
                set_changed: self.set_changed.clone(),
                own_key: self.consensus.public(),
                journal: self.journal.clone(),
                stats: stats.clone(),
                checks_pins: Default::default(),
                assumed_empty: Default::default(),
            },
            budget: self.budget.clone(),
            simulate,
            finish,
            ahead: Ahead::default(),
            queues: Default::default(),
            open_runs: Default::default(),
            network: network.clone(),
            clock: clock.clone(),
            checks,
            stats: stats.clone(),
        }
    }

    pub(super) fn simulate(&self, sandbox: Arc<dyn Runs>, finish: Finish, build: Outbox<Simulated>) -> Simulate {
        let (network, budget, stats) = (self.network.clone(), self.budget.clone(), self.stats.clone());
        Simulate { network, registry: self.contracts.registry, sandbox, budget, finish, stats, build }
    }

    pub(super) fn build(&self, sandbox: Arc<dyn Runs>, finish: Finish) -> Build {
        Build {
            network: self.network.clone(),
            contracts: self.contracts,
            domain: self.domain,
            engines: self.engines,
            dry_runs: self.operations.clone(),
            node: self.target.clone(),
            sandbox,
            costs: self.budget.costs.clone(),
            policies: Default::default(),
            call_gas: Default::default(),
            attention: self.attention.clone(),
            abstain: self.config.abstain.clone(),
            finish,
        }
    }

    pub(super) fn propose(&self, judge: &Outbox<JudgeInput>) -> Propose {
        Propose {
            network: self.network.clone(),
            clock: self.clock.clone(),
            domain: self.domain,
            engines: self.engines,
            signer: self.signer.clone(),
            max_message_bytes: self.config.p2p.max_message_bytes,
            transport: self.transport.clone(),
            stats: self.stats.clone(),
            journal: self.journal.clone(),
            judge: judge.feedback(),
            in_flight: self.in_flight.clone(),
            sequencer: Some(Sequencer {
                node: self.target.clone(),
                dry_runs: self.operations.clone(),
                entry_point: self.contracts.entry_point,
            }),
            open: BTreeMap::new(),
        }
    }

    pub(super) fn judge(
        &self,
        evidence: Option<evidence::Store>,
        sign: Outbox<Judged>,
        propose: Outbox<ProposeInput>,
        values: &Outbox<ValueInput>,
    ) -> Judge {
        Judge {
            network: self.network.clone(),
            clock: self.clock.clone(),
            domain: self.domain,
            engines: self.engines,
            transport: self.transport.clone(),
            in_flight: self.in_flight.clone(),
            byte_limit: self.budget.byte_limit.clone(),
            stats: self.stats.clone(),
            evidence,
            sign,
            propose,
            values: values.feedback(),
            open: BTreeMap::new(),
            last_set: None,
        }
    }
}

/// Dependencies of the pipeline, created by [`crate::node`].
pub struct Deps {
    /// The configuration.
    pub config: Arc<OperatorConfig>,
    /// Ditto's contracts.
    pub contracts: ContractsConfig,
    /// Where consents are valid.
    pub domain: SigningDomain,
    /// The slots' clock.
    pub clock: SlotClock,
    /// The chains' endpoints.
    pub chains: Arc<Chains>,
    /// The chains' heads.
    pub heads: Arc<BTreeMap<u64, Heads>>,
    /// Operator sets.
    pub sets: SetReader,
    /// The peers that the p2p network admits.
    pub admitted: AcceptedSets,
    /// Notified when the operator set changes.
    pub set_changed: Arc<Notify>,
    /// The sandbox.
    pub sandbox: Arc<dyn Runs>,
    /// Simulation workers, if the configuration has `[workers]`.
    pub workers: Option<Arc<Fleet>>,
    /// The consensus key.
    pub consensus: SecretKey,
    /// The delegated signer.
    pub signer: Signer,
    /// Ensures that each occurrence is signed only once.
    pub journal: Journal,
    /// Occurrences without an operation, and those with one in flight.
    pub turns: Arc<InFlight>,
    /// Sends messages to the others.
    pub transport: Arc<dyn Transport>,
    /// Messages from the others.
    pub events: mpsc::Receiver<Event>,
    /// Signed values from the server for authors.
    pub deliveries: Arc<Deliveries>,
    /// The attention test.
    pub attention: Arc<Attention>,
    /// Statistics of recent slots.
    pub stats: Arc<SlotStats>,
    /// Proofs of performers' faults.
    pub evidence: Option<evidence::Store>,
    /// Readiness checks for chains and operator set.
    pub checks: Checks,
    /// Connection to the standby in this process.
    pub standby: standby::Ends,
    /// For certifying operator sets, if the configuration has `[stake]`.
    pub stake: Option<stake::Deps>,
}
