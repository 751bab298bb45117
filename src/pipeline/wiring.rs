//! Creates each stage from the parts that the stages share. `start` connects them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::B256;
use ditto_chain::{Batcher, ContractsConfig, Heads, SetReader};
use ditto_daemon::stage::Outbox;
use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{Event, Transport};
use ditto_protocol::bls::SecretKey;
use ditto_protocol::clock::SlotClock;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::NetworkConfig;
use ditto_settlement::evidence;
use ditto_settlement::submit::ContractDeadline;
use ditto_tx::Signer;
use ditto_workflow::dry_run::{self, DryRuns};
use ditto_workflow::reads::ReadCache;
use ditto_workflow::registry::{Codes, Registry};
use ditto_workflow::slot::Chains;
use tokio::sync::{Mutex, Notify, mpsc};

use crate::config::OperatorConfig;
use crate::due::Occurrences;
use crate::duties::{stake, standby};
use crate::feeds::Feeds;
use crate::index::{IndexOptions, open_index};
use crate::load::backlog::Backlog;
use crate::load::budget::Budget;
use crate::load::control::LoadControl;
use crate::load::costs::Costs;
use crate::load::reports::Reports;
use crate::load::resource::Machine;
use crate::load::visits::Visits;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::attest::late_gossip::Reveal;
use crate::pipeline::attest::resend::Sent;
use crate::pipeline::attest::{Cast, Judge, Sign};
use crate::pipeline::build::Build;
use crate::pipeline::ending::Finish;
use crate::pipeline::engine::engine_id;
use crate::pipeline::messages::{Ballot, Due, JudgeInput, Judged, ProposeInput, Simulated, Unplanned, ValueInput};
use crate::pipeline::plan::{Ahead, Begun, Checks, Delegation, Opener, PROPOSED_QUEUE, Plan, Scheduler};
use crate::pipeline::propose::Propose;
use crate::pipeline::propose::sequence::{Sequencer, Unsimulated};
use crate::pipeline::simulate::{Runs, Simulate};
use crate::pipeline::values::Deliveries;
use crate::slashing_protection::Journal;
use crate::slot_state::in_flight::InFlight;
use crate::workers::Fleet;

/// The parts that several stages or tasks share. It holds no outbox, so it keeps no stage open.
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
    pub transport: Arc<dyn Transport>,
    pub stats: Arc<SlotStats>,
    pub feeds: Arc<Feeds>,
    pub deliveries: Arc<Deliveries>,
    pub chains: Arc<Chains>,
    pub admitted: AcceptedSets,
    /// The votes that were cast and may still count.
    pub sent: Sent,
    pub budget: Arc<Budget>,
    journal: Journal,
    sandbox: Arc<dyn Runs>,
    set_changed: Arc<Notify>,
    workers: Option<Arc<Fleet>>,
    in_flight: Arc<InFlight>,
    engine: B256,
    /// The dry runs of the build stage.
    operations: DryRuns,
}

/// What the plan stage needs besides the shared parts.
pub(super) struct PlanInputs {
    pub reads: Arc<ReadCache>,
    pub sets: SetReader,
    pub checks: Checks,
    pub simulate: Outbox<Due>,
    pub finish: Finish,
}

/// The plan stage, and the channels from which its helper tasks take their work.
pub(super) struct Planner {
    pub stage: Arc<Plan>,
    /// The proposed occurrences for which the judge needs results.
    pub proposed: mpsc::Receiver<Unplanned>,
    /// The slots that the stage has opened.
    pub open_slots: mpsc::Receiver<Begun>,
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
            control: LoadControl::new(machine, Some(target.rpc().clone()), Duration::from_secs(network.slot_seconds)),
            costs: Arc::new(Costs::new(config.sandbox.workers)),
            sponsors: Arc::default(),
            visits: Visits::new(config.watchers.awake_per_second.get().saturating_mul(network.slot_seconds as usize)),
            backlog: Backlog::default(),
            reports: Arc::new(Reports::new(transport.clone(), clock.clone())),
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
            stats: deps.stats.clone(),
            feeds: Arc::new(Feeds::new(network.target_chain, config.feeds)),
            deliveries: deps.deliveries.clone(),
            chains: chains.clone(),
            admitted: admitted.clone(),
            sent: Sent::default(),
            sandbox: deps.sandbox.clone(),
            set_changed: deps.set_changed.clone(),
            workers: deps.workers.clone(),
            in_flight: deps.turns.clone(),
            engine: engine_id(&config.sandbox.limits),
            operations: DryRuns::start(&target, deps.contracts, dry_run::BENEFICIARY),
            network,
            target,
            budget,
        }
    }

    pub(super) fn finish(&self, propose: Outbox<ProposeInput>, judge: Outbox<JudgeInput>) -> Finish {
        Finish { in_flight: self.in_flight.clone(), stats: self.stats.clone(), propose, judge }
    }

    pub(super) fn reveal(&self) -> Reveal {
        Reveal {
            sent: self.sent.clone(),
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

    pub(super) fn plan(&self, inputs: PlanInputs) -> Planner {
        let PlanInputs { reads, sets, checks, simulate, finish } = inputs;
        let Self { config, network, clock, target, chains, in_flight, stats, feeds, .. } = self;
        let (unplanned, proposed) = mpsc::channel(PROPOSED_QUEUE);
        let (begun, open_slots) = mpsc::channel(1);
        let contracts = self.contracts;
        let configs = Arc::new(config.chains.clone());
        let store = open_index(&config.state_dir, network, contracts);
        let first_block = config.registry_first_block;
        let registry = match store.clone() {
            Some(store) => Registry::stored(contracts.registry, first_block, store),
            None => Registry::new(contracts.registry, first_block),
        };
        let stage = Plan {
            unplanned,
            begun,
            codes: Codes::from_registry(&registry),
            workers: self.workers.clone().map(|fleet| Delegation { fleet, in_flight: in_flight.clone() }),
            contracts,
            domain: self.domain,
            target: target.clone(),
            registry: Mutex::new(registry),
            feeds: feeds.clone(),
            scheduler: Scheduler::new(config.watchers, network, contracts, chains, stats.clone()).into(),
            occurrences: Occurrences::new(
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
            waiting: Default::default(),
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
        };
        Planner { stage: Arc::new(stage), proposed, open_slots }
    }

    pub(super) fn simulate(&self, finish: Finish, build: Outbox<Simulated>) -> Simulate {
        Simulate {
            network: self.network.clone(),
            registry: self.contracts.registry,
            sandbox: self.sandbox.clone(),
            budget: self.budget.clone(),
            finish,
            stats: self.stats.clone(),
            build,
        }
    }

    pub(super) fn build(&self, finish: Finish) -> Build {
        Build {
            network: self.network.clone(),
            contracts: self.contracts,
            domain: self.domain,
            engine: self.engine,
            dry_runs: self.operations.clone(),
            node: self.target.clone(),
            sandbox: self.sandbox.clone(),
            costs: self.budget.costs.clone(),
            policies: Default::default(),
            call_gas: Default::default(),
            abstain: self.config.abstain.clone(),
            finish,
        }
    }

    pub(super) fn propose(&self, judge: &Outbox<JudgeInput>) -> Propose {
        Propose {
            network: self.network.clone(),
            clock: self.clock.clone(),
            domain: self.domain,
            engine: self.engine,
            signer: self.signer.clone(),
            max_message_bytes: self.config.p2p.max_message_bytes,
            transport: self.transport.clone(),
            stats: self.stats.clone(),
            journal: self.journal.clone(),
            judge: judge.feedback(),
            in_flight: self.in_flight.clone(),
            reports: self.budget.reports.clone(),
            sequencer: Some(Sequencer {
                node: self.target.clone(),
                dry_runs: self.operations.clone(),
                entry_point: self.contracts.entry_point,
            }),
            unsimulated: Unsimulated::default(),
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
            engine: self.engine,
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

    pub(super) fn sign(&self, cast: Outbox<Ballot>) -> Sign {
        Sign {
            key: self.consensus.clone(),
            journal: self.journal.clone(),
            domain: self.domain,
            stats: self.stats.clone(),
            cast,
        }
    }

    pub(super) fn cast(&self, standby: standby::Feed) -> Cast {
        Cast { transport: self.transport.clone(), sent: self.sent.clone(), standby, stats: self.stats.clone() }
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
