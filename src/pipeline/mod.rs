//! The operator's pipeline.
//!
//! ```text
//!       slot starts                                                        gossiped proposals
//!            │                                                                     │
//!   ┌────────▼─── plan ───────┐                       ┌─► propose ── own proposal ─┤
//!   │ open ─► wake ─► queue ──┼─► simulate ─► build ──┤      ▲ tasks proposed      ▼
//!   └──────────▲───────▲──────┘       ▲        ┆ ┆    │      ╰┄┄ by others ┄┄┄┄┄ judge ─► sign ─► cast ─► aggregator
//!              ┆       ┆              ┆        ┆ ┆    └── results ───────────────► ┆ ┆
//!              ┆       ┆ quota        ┆ permits┆ ┆                                 ┆ ┆
//!              ┆       ╰┄┄┄┄┄┄┄┄┄┄┄┄┄ Budget ◄┄╯ ┆ empty runs                      ┆ ┆
//!              ┆                      ▲ timings  ▼                                 ┆ ┆
//!              ╰┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┆┄┄┄┄┄ InFlight ◄┄┄┄┄ approvals ┄┄┄┄┄┄┄┄┄┄┄┄┄╯ ┆
//!                                     ╰┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄ proposed occurrences ┄┄┄┄╯
//! ```
//!
//! Solid lines carry work through bounded queues; dotted lines are feedback.
//!
//! - **plan** opens the slot at its pins, finds the due occurrences and admits them up to the quota. It also sends their
//!   list to propose and judge;
//! - **simulate** runs each due workflow's TypeScript in the sandbox;
//! - **build** converts the calls into the operation that every operator computes, and tries it;
//! - **propose** signs and gossips the slot's proposal, if this operator is the performer;
//! - **judge** compares proposals with our own results;
//! - **sign** journals the verdicts, then signs them;
//! - **cast** sends the vote to the aggregator.
//!
//! Beside them, **feeds** verifies signed [values] from outside the chain. Plan takes them from its store. If a proposal has
//! others, the judge sends the occurrence through feeds to simulate again.
//!
//! Feedback goes through shared state. [`InFlight`](in_flight::InFlight) keeps plan from repeating a workflow whose operation
//! the judge has approved, or whose run returned nothing. The [budget](crate::load) sets the quota and the number of permits from the
//! time that occurrences take, and keeps a proposed occurrence from being deferred. The judge also records each performer's
//! rejected tasks in [`SlotStats`], from which the stages below certify a suspension.
//!
//! Plan leaves out sleeping workflows. It learns which ones may sleep from the [`hints`] that each run's `ending` leaves, and the judge
//! sends it every proposed occurrence that it left out.
//!
//! The first three stages begin with the next slot as soon as this one is finished and the next pins are known. Their results wait
//! until that slot starts ([`crate::pipeline::gate`]).
//!
//! Where voting power follows the stake on L1, operators also certify their own successors ([`crate::duties::stake`]):
//!
//! ```text
//!     L1, target chain ──► rounds ──► certify ──► commit ──► InternalTaskHandler
//!                                       ▲
//!                                 gossiped votes
//! ```
//!
//! - **rounds** reads both chains at the same blocks as everybody, and computes the next operator set;
//! - **certify** signs it, and counts the others' votes;
//! - **commit** sends the certified set to the chain, when it is this operator's turn.
//!
//! After the contract's deadline, **reveal** gossips the votes whose operations are not on the chain yet. This
//! operator is also a standby ([`crate::duties::standby`]): it submits the certificates that the aggregator has not, with a
//! separate pipeline that receives the gossiped votes.

pub mod attest;
pub mod build;
mod cursor;
pub(crate) mod ending;
pub mod engines;
pub mod gate;
pub mod gossip;
pub mod hints;
pub mod in_flight;
pub mod input;
pub mod messages;
pub mod plan;
pub mod propose;
pub mod simulate;
pub mod values;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use ditto_chain::{ContractsConfig, Heads, Rpc, SetReader};
use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{Event, Transport};
use ditto_protocol::bls::SecretKey;
use ditto_protocol::clock::SlotClock;
use ditto_protocol::consent::SigningDomain;
use ditto_runtime::stage::{Pipeline, PoolError};
use ditto_settlement::evidence;
use ditto_settlement::submit::ContractDeadline;
use ditto_tx::Signer;
use tokio::sync::{Mutex, Notify, mpsc};

use self::attest::late_gossip::{self, Reveal};
use self::attest::resend::{self, Sent};
use self::attest::{Cast, Judge, Sign};
use self::build::Build;
use self::ending::Finish;
use self::engines::Engines;
use self::in_flight::InFlight;
use self::plan::due::{IndexOptions, Occurrences, open_index};
use self::plan::{Ahead, Checks, Delegation, Opener, Plan, Scheduler};
use self::propose::Propose;
use self::simulate::{Runs, Simulate};
use self::values::{Deliveries, Verify};
use crate::config::OperatorConfig;
use crate::duties::attention::Attention;
use crate::duties::{stake, standby};
use crate::feeds::{Feeds, FeedsFile};
use crate::load::budget::Budget;
use crate::load::control::LoadControl;
use crate::load::costs::Costs;
use crate::load::offers::Offers;
use crate::load::visits::Visits;
use crate::observe::slot_stats::{self, SlotStats};
use crate::slashing_protection::Journal;
use crate::workers::Fleet;
use ditto_workflow::dry_run::{self, DryRuns};
use ditto_workflow::reads::{ReadCache, prefetch};
use ditto_workflow::registry::Registry;
use ditto_workflow::slot::Chains;

#[doc(hidden)]
pub use Deps as Parts;

/// Longest duration of a drain. Judged proposals are still signed and voted on, but nothing new begins.
const DRAIN: Duration = Duration::from_secs(5);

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

/// Creates and starts the pipeline.
///
/// # Errors
/// When the operating system refuses the threads of a stage.
pub fn start(deps: Deps) -> Result<Pipeline, PoolError> {
    let Deps { config, contracts, domain, clock, chains, heads, sets, admitted, sandbox, .. } = deps;
    let Deps {
        set_changed,
        consensus,
        signer,
        journal,
        turns: in_flight,
        transport,
        events,
        attention,
        stats,
        evidence,
        checks,
        standby,
        stake,
        ..
    } = deps;
    let standby::Ends { feed, questions } = standby;
    let network = Arc::new(config.network.clone());
    let target = chains[&network.target_chain].clone();
    let engines = Engines::with(&config.sandbox.limits);
    let sizes = &config.stages;
    let schedule = clock.schedule();
    let target_lag = config.chains[&network.target_chain].pin_lag_seconds;
    let load = LoadControl::new(sizes.simulate.workers.get(), Duration::from_secs(network.slot_seconds));
    let mut pipeline = Pipeline::new("operator", DRAIN);

    let (plan, to_plan) = pipeline.queue("plan", &sizes.plan);
    let (simulate, to_simulate) = pipeline.queue("simulate", &sizes.simulate);
    let (build, to_build) = pipeline.queue("build", &sizes.build);
    let (propose, to_propose) = pipeline.queue("propose", &sizes.propose);
    let (judge, to_judge) = pipeline.queue("judge", &sizes.judge);
    let (sign, to_sign) = pipeline.queue("sign", &sizes.sign);
    let (cast, to_cast) = pipeline.queue("cast", &sizes.cast);
    let (values, to_verify) = pipeline.queue("feeds", &sizes.feeds);

    let feeds = Arc::new(Feeds::new(network.target_chain, config.feeds));
    deps.deliveries.connect(feeds.clone(), &values);
    let file = Arc::new(FeedsFile::open(feeds.clone(), &config.state_dir, &network));
    pipeline.source("keep_feeds", |stopping| values::keep((feeds.clone(), file.clone()), transport.clone(), stopping));
    pipeline.io(
        to_verify,
        Verify {
            feeds: feeds.clone(),
            file,
            transport: transport.clone(),
            simulate: simulate.feedback(),
            judge: judge.feedback(),
        },
    );

    pipeline.source("slots", |stopping| plan::slots(clock.clone(), plan, stopping));
    pipeline.source("slot_log", |stopping| slot_stats::log_slots(stats.clone(), clock.clone(), stopping));
    let (arrived, arrivals) = resend::arrivals();
    let keys = (consensus.clone(), signer.clone());
    let target_heads = heads[&network.target_chain].clone();
    pipeline.source("questions", |stopping| gossip::questions(questions, judge.clone(), stopping));
    let sent = Sent::default();
    pipeline.source("resend", |stopping| resend::resend(sent.clone(), transport.clone(), arrivals, stopping));
    if let Some(heads) = heads.get(&network.target_chain) {
        let reveal = Reveal {
            sent: sent.clone(),
            transport: transport.clone(),
            rpc: target.rpc().clone(),
            heads: heads.clone(),
            attestation_center: contracts.attestation_center,
            schedule: clock.schedule(),
            sets: admitted.clone(),
            own: signer.address(),
            deadline: ContractDeadline::default(),
            quota: load.quota.clone(),
            stats: stats.clone(),
        };
        pipeline.source("reveal", |stopping| late_gossip::follow(reveal, stopping));
    }

    let reads = ReadCache::new(chains.clone(), &config.reads);
    for (chain_id, heads) in heads.iter() {
        let (cache, clock, heads) = (reads.clone(), clock.clone(), heads.clone());
        let (chain_id, lag) = (*chain_id, config.chains.get(chain_id).map_or(0, |chain| chain.pin_lag_seconds));
        let network = network.clone();
        let pin_time = move |slot| network.pin_times(chain_id, lag).at(slot);
        pipeline.source("prefetch", move |stopping| {
            prefetch::follow_pins(cache, clock, chain_id, pin_time, heads, stopping)
        });
    }

    let configs = Arc::new(config.chains.clone());
    let offers = Offers::new(transport.clone(), admitted.clone(), clock.clone());
    let (store, first_block) = (open_index(&config.state_dir, &network, contracts), config.registry_first_block);
    let registry = match store.clone() {
        Some(store) => Registry::stored(contracts.registry, first_block, store),
        None => Registry::new(contracts.registry, first_block),
    };
    let budget = Arc::new(Budget {
        network: network.clone(),
        clock: clock.clone(),
        chain: (target.clone(), contracts.attestation_center),
        control: load.clone(),
        offers: offers.clone(),
        costs: Costs::new(config.sandbox.workers),
        sponsors: Arc::default(),
        visits: Visits::new(config.watchers.awake_per_second.get().saturating_mul(network.slot_seconds as usize)),
    });
    let finish =
        Finish { in_flight: in_flight.clone(), stats: stats.clone(), propose: propose.clone(), judge: judge.clone() };
    let (unplanned, proposed) = mpsc::channel(plan::PROPOSED_QUEUE);
    let planning = Arc::new(Plan {
        unplanned,
        workers: deps.workers.map(|fleet| Delegation { fleet, in_flight: in_flight.clone() }),
        contracts,
        domain,
        target: target.clone(),
        registry: Mutex::new(registry),
        feeds: feeds.clone(),
        scheduler: Scheduler::new(config.watchers, &network, contracts, &chains, stats.clone()),
        occurrences: Occurrences::with_index(
            network.clone(),
            configs.clone(),
            reads.clone(),
            target.clone(),
            contracts,
            in_flight.clone(),
            IndexOptions { first_block, store, failures: stats.failures.clone() },
        )
        .with_feeds(feeds.clone()),
        dry_runs: DryRuns::start(&target, contracts, dry_run::BENEFICIARY),
        opener: Opener {
            network: network.clone(),
            configs,
            contracts,
            clock: clock.clone(),
            chains,
            heads,
            reads,
            sets,
            admitted: admitted.clone(),
            set_changed,
            own_key: consensus.public(),
            journal: journal.clone(),
            stats: stats.clone(),
        },
        budget: budget.clone(),
        simulate,
        finish: finish.clone(),
        ahead: Ahead::default(),
        network: network.clone(),
        clock: clock.clone(),
        checks,
        stats: stats.clone(),
    });
    pipeline.io(to_plan, planning.clone());
    pipeline.source("unplanned", |stopping| plan::evaluate_proposed(planning.clone(), proposed, stopping));
    pipeline.source("ahead", |stopping| plan::plan_ahead(planning, stopping));
    pipeline.io(
        to_simulate,
        Simulate {
            network: network.clone(),
            registry: contracts.registry,
            sandbox,
            budget,
            finish: finish.clone(),
            stats: stats.clone(),
            build,
        },
    );
    pipeline.io(
        to_build,
        Build {
            network: network.clone(),
            contracts,
            domain,
            engines,
            dry_runs: DryRuns::start(&target, contracts, dry_run::BENEFICIARY),
            node: target.clone(),
            policies: Default::default(),
            attention: attention.clone(),
            finish,
        },
    );
    pipeline.actor(
        to_propose,
        Propose {
            network: network.clone(),
            clock: clock.clone(),
            domain,
            engines,
            signer,
            max_message_bytes: config.p2p.max_message_bytes,
            transport: transport.clone(),
            stats: stats.clone(),
            journal: journal.clone(),
            judge: judge.feedback(),
            open: BTreeMap::new(),
        },
    );
    pipeline.actor(
        to_judge,
        Judge {
            network,
            clock,
            domain,
            engines,
            transport: transport.clone(),
            in_flight,
            load,
            stats: stats.clone(),
            evidence,
            sign,
            propose,
            values: values.feedback(),
            open: BTreeMap::new(),
            last_set: None,
        },
    );
    pipeline.cpu(to_sign, Sign { key: consensus, journal, domain, attention, stats: stats.clone(), cast })?;
    let performances = stats.performances.clone();
    pipeline.io(to_cast, Cast { transport: transport.clone(), sent, standby: feed.clone(), stats });

    let internal = match stake {
        Some(stake) => {
            let earnings = stake::Earnings::new(target.clone(), contracts.obls, domain, schedule);
            let suspensions = stake::Suspensions { performances, slot_seconds: schedule.slot_seconds };
            let chain = (target.rpc().clone(), target_heads, contracts.obls, target_lag);
            certify_sets(&mut pipeline, stake, chain, (earnings, suspensions), keys, transport.clone())
        }
        None => stake::Feed::none(),
    };
    pipeline.source("gossip", |stopping| {
        gossip::forward(
            events,
            transport,
            admitted,
            judge,
            arrived,
            feed,
            internal,
            offers,
            Some((values, feeds)),
            stopping,
        )
    });
    Ok(pipeline)
}

/// The target chain for the stages that certify operator sets: endpoints, heads, OBLS, pin lag.
type Target = (Arc<Rpc>, Heads, Address, u64);

/// Creates the stages that certify operator sets, and returns their inbox for other operators' votes.
fn certify_sets(
    pipeline: &mut Pipeline,
    stake: stake::Deps,
    (target, heads, obls, pin_lag): Target,
    (earnings, suspensions): (stake::Earnings, stake::Suspensions),
    (key, signer): (SecretKey, Signer),
    transport: Arc<dyn Transport>,
) -> stake::Feed {
    let stake::Deps { config, l1, clock, account, report, verdicts } = stake;
    let (certify, to_certify) = pipeline.queue("certify", &stake::CERTIFY);
    let (commit, to_commit) = pipeline.queue("commit", &stake::COMMIT);
    let [round, step] = [config.round_seconds, config.step_seconds].map(Duration::from_secs);
    let public = key.public();
    let (governance, own) = (config.governance, stake::own_key(&public));
    let reader = stake::Reader {
        clock: SlotClock::new(config.schedule(), clock),
        config,
        l1: l1.clone(),
        target: target.clone(),
        heads,
        pin_lag,
        obls,
        rests: suspensions,
        sets: SetReader::new(target.clone(), obls, 0),
        convictions: stake::Convictions::new(l1.clone(), target.clone(), governance, own, report.clone())
            .with_proofs(earnings.proof_reader(obls)),
        earnings,
        stakers: stake::Stakers::new(l1.clone(), governance, obls, report.clone()),
        verdicts,
        key: public,
        report: report.clone(),
        certified: Default::default(),
    };
    let votes = stake::Feed::new(certify.clone());
    pipeline.source("rounds", |stopping| stake::rounds(reader, certify, stopping));
    let keys = (key, signer.address());
    pipeline.actor(to_certify, stake::Certify::new(keys, (round, step), transport, commit, report.clone()));
    pipeline.actor(to_commit, stake::Commit::with_signer([target, l1], signer, account, report));
    votes
}
