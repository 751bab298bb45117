//! The operator's pipeline.
//!
//! ```text
//!       slot starts                                                        gossiped proposals
//!            │                                                                     │
//!   ┌────────▼─── plan ───────┐                       ┌─► propose ── own proposal ─┤
//!   │ open ─► wake ─► queue ──┼─► simulate ─► build ──┤      ▲ tasks proposed      ▼
//!   └──────────▲───────▲──────┘       ▲        ┆ ┆    │      ╰┄┄ by others ┄┄┄┄┄ judge ─► sign ─► cast ─► aggregator
//!              ┆       ┆              ┆        ┆ ┆    └── results ───────────────► ┆ ┆
//!              ┆       ┆ permits      ┆        ┆ ┆                                 ┆ ┆
//!              ┆       ╰┄┄┄┄┄┄┄┄┄┄┄┄┄ Budget ◄┄╯ ┆ empty runs                      ┆ ┆
//!              ┆                      ▲ timings  ▼                                 ┆ ┆
//!              ╰┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┆┄┄┄┄┄ InFlight ◄┄┄┄┄ approvals ┄┄┄┄┄┄┄┄┄┄┄┄┄╯ ┆
//!                                     ╰┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄ proposed occurrences ┄┄┄┄╯
//! ```
//!
//! Solid lines carry work through bounded queues; dotted lines are feedback.
//!
//! - **plan** opens the slot at its pins, finds the due occurrences and begins them in the slot's order, as long as the
//!   slot has time. It also tells propose and judge which ones it has found;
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
//! was proposed, or whose run returned nothing. The [budget](crate::load) sets the number of permits from the time that
//! occurrences take. The judge also records each performer's rejected tasks in [`SlotStats`], from which the stages below
//! certify a suspension.
//!
//! Plan leaves out sleeping workflows. It learns which ones may sleep from the [`hints`] that each run's `ending` leaves.
//! The judge sends it every proposed occurrence without a result, and plan runs it even if its own list left it out.
//!
//! The first three stages begin with the next slot as soon as this one is finished and the next pins are known. Their results wait
//! until that slot starts ([`crate::pipeline::gate`]). Behind a remote endpoint, they work on several slots at once (`delay`).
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

pub(crate) mod at_pin;
pub mod attest;
mod batch_limits;
pub mod build;
pub(crate) mod ending;
pub mod engines;
pub mod gossip;
pub mod input;
pub mod messages;
pub mod plan;
pub mod propose;
pub(crate) mod script;
mod seen_task;
pub mod simulate;
pub mod values;
mod wiring;

use std::sync::Arc;
use std::time::Duration;

use ditto_chain::SetReader;
use ditto_protocol::clock::SlotClock;
use ditto_protocol::network::NetworkConfig;
use ditto_runtime::stage::{Pipeline, PoolError};
use tokio::sync::mpsc;

use self::attest::resend::{self, Sent};
use self::attest::{Cast, Sign, late_gossip};
use self::values::Verify;
pub use self::wiring::Deps;
use self::wiring::Wiring;
use crate::duties::{stake, standby};
use crate::feeds::FeedsFile;
use crate::observe::slot_stats;

pub(crate) use crate::slot_state::{checked_nonces, delay, derived, unexecuted};
pub use crate::slot_state::{gate, hints, in_flight};

#[doc(hidden)]
pub use Deps as Parts;

/// Longest duration of a drain. Judged proposals are still signed and voted on, but nothing new begins.
const DRAIN: Duration = Duration::from_secs(5);

/// Creates and starts the pipeline.
///
/// # Errors
/// When the operating system refuses the threads of a stage.
pub fn start(deps: Deps) -> Result<Pipeline, PoolError> {
    let mut pipeline = Pipeline::new("operator", DRAIN);
    let sizes = &deps.config.stages;
    let (plan, to_plan) = pipeline.queue("plan", &sizes.plan);
    let (simulate, to_simulate) = pipeline.queue("simulate", &sizes.simulate);
    let (build, to_build) = pipeline.queue("build", &sizes.build);
    let (propose, to_propose) = pipeline.queue("propose", &sizes.propose);
    let (judge, to_judge) = pipeline.queue("judge", &sizes.judge);
    let (sign, to_sign) = pipeline.queue("sign", &sizes.sign);
    let (cast, to_cast) = pipeline.queue("cast", &sizes.cast);
    let (values, to_verify) = pipeline.queue("feeds", &sizes.feeds);

    let parts = Wiring::new(&deps);
    let Wiring { config, clock, stats, transport, journal, attention, .. } = &parts;
    let (feeds, finish) = (parts.feeds.clone(), parts.finish(propose.clone(), judge.clone()));
    deps.deliveries.connect(feeds.clone(), &values);
    let file = Arc::new(FeedsFile::open(feeds.clone(), &config.state_dir, &parts.network));
    pipeline.source("keep_feeds", |stopping| values::keep((feeds.clone(), file.clone()), transport.clone(), stopping));
    let (waiting, judging) = (simulate.feedback(), judge.feedback());
    pipeline.io(
        to_verify,
        Verify { feeds: feeds.clone(), file, transport: transport.clone(), simulate: waiting, judge: judging },
    );

    let network = parts.network.clone();
    let last_plan_ms = move |slot| delay::last_plan_ms(&network, slot);
    pipeline.source("slots", |stopping| plan::emit_slots(clock.clone(), last_plan_ms, plan, stopping));
    pipeline.source("slot_log", |stopping| slot_stats::log_slots(stats.clone(), clock.clone(), stopping));
    let ((arrived, arrivals), sent) = (resend::arrivals(), Sent::default());
    pipeline.source("resend", |stopping| resend::resend(sent.clone(), transport.clone(), arrivals, stopping));
    pipeline.source("reveal", |stopping| late_gossip::follow(parts.reveal(sent.clone()), stopping));

    let reads = parts.prefetching_reads(&mut pipeline);
    let (unplanned, proposed) = mpsc::channel(plan::PROPOSED_QUEUE);
    let (begun, open_slots) = mpsc::channel(1);
    let planning = Arc::new(parts.plan((reads, deps.sets, deps.checks), unplanned, begun, simulate, finish.clone()));
    pipeline.io(to_plan, planning.clone());
    pipeline.source("unplanned", |stopping| plan::evaluate_proposed(planning.clone(), proposed, stopping));
    pipeline.source("find_runs", |stopping| plan::find_runs(planning.clone(), open_slots, stopping));
    pipeline.source("begin_runs", |stopping| plan::begin_runs(planning.clone(), stopping));
    pipeline.source("ahead", |stopping| plan::plan_ahead(planning, stopping));
    pipeline.io(to_simulate, parts.simulate(deps.sandbox.clone(), finish.clone(), build));
    pipeline.io(to_build, parts.build(deps.sandbox, finish));
    pipeline.actor(to_propose, parts.propose(&judge));
    pipeline.actor(to_judge, parts.judge(deps.evidence, sign, propose, &values));
    let (key, journal, attention) = (deps.consensus, journal.clone(), attention.clone());
    pipeline.cpu(to_sign, Sign { key, journal, domain: deps.domain, attention, stats: stats.clone(), cast })?;
    let standby = deps.standby.feed.clone();
    pipeline.io(to_cast, Cast { transport: transport.clone(), sent, standby, stats: stats.clone() });

    let internal = deps.stake.map_or_else(stake::Feed::none, |stake| certify_sets(&mut pipeline, &parts, stake));
    let Deps { events, transport, admitted, standby: standby::Ends { feed, questions }, .. } = deps;
    pipeline.source("questions", |stopping| gossip::questions(questions, judge.clone(), stopping));
    let values = Some((values, feeds));
    pipeline.source("gossip", |stopping| {
        gossip::forward(events, transport, admitted, judge, arrived, feed, internal, None, values, stopping)
    });
    Ok(pipeline)
}

/// Creates the stages that certify operator sets, and returns their inbox for other operators' votes.
fn certify_sets(pipeline: &mut Pipeline, parts: &Wiring, stake: stake::Deps) -> stake::Feed {
    let (id, obls, schedule) = (parts.network.target_chain, parts.contracts.obls, parts.clock.schedule());
    let (target, heads) = (parts.target.rpc().clone(), parts.heads[&id].clone());
    let pin_lag = parts.config.chains[&id].pin_lag_seconds;
    let earnings = stake::Earnings::new(parts.target.clone(), obls, parts.domain, schedule)
        .under(NetworkConfig::clone(&parts.network));
    let performances = parts.stats.performances.clone();
    let suspensions = stake::Suspensions { performances, slot_seconds: schedule.slot_seconds };
    let (key, signer, transport) = (parts.consensus.clone(), parts.signer.clone(), parts.transport.clone());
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
