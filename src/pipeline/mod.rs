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
//! Feedback goes through shared state. [`InFlight`] keeps plan from repeating a workflow whose operation
//! was proposed, or whose run returned nothing. The [budget](crate::load) sets the number of permits from the time that
//! occurrences take. The judge also records each performer's rejected tasks in [`SlotStats`], from which the stages below
//! certify a suspension.
//!
//! Plan leaves out sleeping workflows. It learns which ones may sleep from the `hints` that each run's `ending` leaves.
//! The judge sends it every proposed occurrence without a result, and plan runs it even if its own list left it out.
//!
//! The first three stages begin with the next slot as soon as this one is finished and the next pins are known. Their results wait
//! until that slot starts (`gate`). Behind a remote endpoint, they work on several slots at once (`delay`).
//!
//! All of a slot's work begins with its plan. A slot outside this release's edition gets none, and the judge ignores its
//! proposals, so the operator signs nothing in it.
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
//!
//! [`start`] declares the queues and the seven stages. `wiring` creates each stage, and `background` starts everything
//! that runs beside them.

pub(crate) mod at_pin;
pub(crate) mod attest;
mod background;
mod batch_limits;
pub mod build;
pub(crate) mod ending;
pub mod engine;
mod gossip;
pub(crate) mod input;
pub mod messages;
pub mod plan;
mod propose;
pub(crate) mod script;
mod seen_task;
pub mod simulate;
pub mod values;
mod wiring;

use std::time::Duration;

use ditto_daemon::stage::{Pipeline, PoolError};

use self::background::{FeedQueues, GossipQueues};
pub use self::ending::Finish;
pub use self::wiring::Deps;
use self::wiring::{PlanInputs, Wiring};
pub use crate::slot_state::in_flight::InFlight;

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
    let (feeds, to_feeds) = pipeline.queue("feeds", &sizes.feeds);

    let wiring = Wiring::new(&deps);
    let Deps { sets, checks, evidence, stake, events, standby, .. } = deps;
    let finish = wiring.finish(propose.clone(), judge.clone());

    let queues = FeedQueues { inbox: to_feeds, feeds: &feeds, simulate: &simulate, judge: &judge };
    background::start_feeds(&mut pipeline, &wiring, queues);
    background::start_slot_timers(&mut pipeline, &wiring, plan);
    let collectors = background::start_vote_redelivery(&mut pipeline, &wiring);
    let reads = background::start_prefetching(&mut pipeline, &wiring);
    let planner = wiring.plan(PlanInputs { reads, sets, checks, simulate, finish: finish.clone() });

    pipeline.io(to_plan, planner.stage.clone());
    background::start_plan_helpers(&mut pipeline, planner);
    pipeline.io(to_simulate, wiring.simulate(finish.clone(), build));
    pipeline.io(to_build, wiring.build(finish));
    pipeline.actor(to_propose, wiring.propose(&judge));
    pipeline.actor(to_judge, wiring.judge(evidence, sign, propose, &feeds));
    pipeline.cpu(to_sign, wiring.sign(cast))?;
    pipeline.io(to_cast, wiring.cast(standby.feed.clone()));

    let stake = background::start_stake(&mut pipeline, &wiring, stake);
    background::start_gossip(&mut pipeline, &wiring, GossipQueues { events, judge, feeds, collectors, standby, stake });
    Ok(pipeline)
}
