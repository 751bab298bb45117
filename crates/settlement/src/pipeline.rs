//! The aggregator's pipeline.
//!
//! ```text
//!  peers ──> collect ──> verify ──> aggregate ──> submit ──> confirm ──> ledger
//!               │         ^ │ ^         │           ^          │ │
//!               │  timer ─┘ │ │         │           └─ again ──┘ │
//!               │           │ └─────────┴─ reopen (vote pool) ───┘
//!               │           ├─> bans
//!               │           └─> ask ──> peers (votes in parts)
//!               └─> ledger (proposed)      ledger (certified, sent)
//! ```
//!
//! - **collect** checks proposals and screens votes, cheaply; a task is in the ledger before votes for it count;
//! - **verify** sums votes by batch and verdict vector and checks the sum that will be submitted, on rayon;
//! - **ask** asks attesters to vote on a disputed batch in parts;
//! - **aggregate** applies the thresholds and records one certificate per batch;
//! - **submit** turns a certificate into one transaction;
//! - **confirm** reads every task's outcome from the chain, and resubmits stuck transactions.
//!
//! The vote pool ([`verify::SharedVotePool`]) is no queue but state that verify, aggregate and confirm share: aggregate
//! and confirm reopen the tasks of a certificate that failed, and confirm reads how the votes on a task were divided.
//!
//! When a batch expires, **disputes** takes its votes from the pool, and stores the proofs for the optional penalties.
//!
//! After a restart, unfinished work resumes where it was: open batches accept votes, certificates are submitted,
//! and transactions are looked up (`recovery`).

pub(crate) mod recovery;

use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_chain::{ContractsConfig, Heads, Rpc};
use ditto_daemon::stage::{Outbox, Pipeline, PoolError};
use ditto_p2p::{Event, Transport};
use ditto_protocol::clock::SlotClock;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::NetworkConfig;
use ditto_telemetry::Check;
use ditto_tx::{Account, Broadcast, Signer};
use tokio::sync::mpsc;

use crate::aggregate::Aggregate;
use crate::ask::Ask;
use crate::bans::Bans;
use crate::challenge::disputes::Disputes;
use crate::claims::Claims;
use crate::collect::{self, Collect, Screening};
use crate::config::Tuning;
use crate::confirm::{Confirm, Watched};
use crate::evidence::Store as Evidence;
use crate::governance::Governance;
use crate::ledger::{Ledger, Unfinished};
use crate::report::{self, Report};
use crate::submit::{ContractDeadline, Order, RightOfWay, Submit, Watch};
use crate::verify::{self, SharedVotePool, Verify};
use crate::votes::RequestedParts;

/// Everything that the pipeline needs from its process.
pub struct Deps {
    pub network: NetworkConfig,
    /// Sizes, limits and times.
    pub tuning: Tuning,
    pub contracts: ContractsConfig,
    pub domain: SigningDomain,
    pub clock: SlotClock,
    /// Operator sets and the task rule.
    pub governance: Governance,
    pub rpc: Arc<Rpc>,
    pub heads: Heads,
    /// Sends transactions.
    pub broadcast: Broadcast,
    /// Sends messages to peers.
    pub transport: Arc<dyn Transport>,
    /// Messages from peers.
    pub events: mpsc::Receiver<Event>,
    /// The account that pays for submissions.
    pub account: Arc<Account>,
    /// The submitter's key, which signs requests to attesters.
    pub signer: Signer,
    /// Decides when this node may submit.
    pub right_of_way: RightOfWay,
    /// The store of proven faults.
    pub evidence: Evidence,
    pub ledger: Ledger,
    /// The unfinished work of an earlier run.
    pub unfinished: Vec<Unfinished>,
    /// Reports whether the ledger accepts changes.
    pub ledger_check: Check,
    /// Metrics, log and `/status`.
    pub report: Report,
}

/// Declares and starts the stages.
///
/// # Errors
/// When the operating system refuses to start threads.
pub fn start(deps: Deps) -> Result<Pipeline, PoolError> {
    let stages = deps.tuning.stages;
    let mut pipeline = Pipeline::new("aggregator", Duration::from_millis(stages.drain_ms));

    let (collect, to_collect) = pipeline.queue("collect", &stages.collect);
    let (verify, to_verify) = pipeline.queue("verify", &stages.verify);
    let (ask, to_ask) = pipeline.queue("ask", &stages.ask);
    let (aggregate, to_aggregate) = pipeline.queue("aggregate", &stages.aggregate);
    let (submit, to_submit) = pipeline.queue("submit", &stages.submit);
    let (confirm, to_confirm) = pipeline.queue("confirm", &stages.confirm);

    let vote_pool = SharedVotePool::default();
    let claims = Claims::default();
    let submit_handler = submit_stage(&deps, confirm.clone());
    let confirm_actor = confirm_stage(&deps, &submit, vote_pool.clone(), claims.clone());
    log_slots(&mut pipeline, &deps);
    prove_disputes(&mut pipeline, &deps, vote_pool.clone());

    let Deps { network, tuning, domain, clock, governance, heads, signer, right_of_way, evidence, .. } = deps;
    let Deps { transport, events, account, ledger, unfinished, ledger_check, report, .. } = deps;
    let bans = Bans::new(tuning.verification);
    let requested = RequestedParts::default();
    let mut screening = Screening::new(tuning.collection, bans.clone(), requested.clone());
    let held_back = recovery::restore(&unfinished, &mut screening, &vote_pool, &claims, clock.now_ms());
    pipeline.source("peers", |stop| collect::listen(events, collect, stop));
    pipeline.source("unfinished", {
        let submit = submit.clone();
        let max_attempts = tuning.submission.max_attempts;
        move |stop| async move {
            tokio::select! {
                () = stop.cancelled() => {}
                () = recovery::resume(unfinished, &held_back, max_attempts, submit, confirm) => stop.cancelled().await,
            }
        }
    });
    pipeline.source("group_timer", {
        let vote_pool = vote_pool.clone();
        let clock = clock.clone();
        let verify = verify.clone();
        let governance = governance.clone();
        move |stop| verify::timer(vote_pool, tuning.verification, governance, clock, verify, stop)
    });

    pipeline.actor(
        to_collect,
        Collect {
            aggregator: matches!(right_of_way, RightOfWay::Named).then(|| account.address()),
            network,
            domain,
            config: tuning.collection,
            governance: governance.clone(),
            heads,
            clock: clock.clone(),
            screening,
            ledger: ledger.clone(),
            ledger_check: ledger_check.clone(),
            report: report.clone(),
            evidence: evidence.clone(),
            verify,
            sweep_at: Instant::now(),
        },
    );
    pipeline.cpu(
        to_verify,
        Verify {
            vote_pool: vote_pool.clone(),
            governance: governance.clone(),
            domain,
            config: tuning.verification,
            bans,
            transport: transport.clone(),
            clock: clock.clone(),
            requested,
            evidence,
            aggregate,
            ask,
        },
    )?;
    pipeline.io(to_ask, Ask { domain, signer, transport, clock: clock.clone() });
    pipeline.io(to_aggregate, Aggregate { governance, vote_pool, claims, ledger, ledger_check, report, clock, submit });
    pipeline.io(to_submit, submit_handler);
    pipeline.actor(to_confirm, confirm_actor);
    Ok(pipeline)
}

fn log_slots(pipeline: &mut Pipeline, deps: &Deps) {
    let Deps { network, tuning, .. } = deps;
    let report = deps.report.clone();
    let clock = deps.clock.clone();
    // The time until expired batches are written off, plus a few polls of the chain.
    let margin = tuning.submission.reorg_margin_seconds / network.slot_seconds.max(1);
    let max_wait_slots =
        network.validity_in(clock.current().unwrap_or_default()).saturating_add(margin).saturating_add(2);
    pipeline.source("slot_log", |stopping| report::log_slots(report, clock, max_wait_slots, false, stopping));
}

fn prove_disputes(pipeline: &mut Pipeline, deps: &Deps, vote_pool: SharedVotePool) {
    let disputes = Disputes {
        vote_pool,
        governance: deps.governance.clone(),
        rpc: deps.rpc.clone(),
        contracts: deps.contracts,
        domain: deps.domain,
        clock: deps.clock.clone(),
        evidence: deps.evidence.clone(),
    };
    pipeline.source("disputes", |stop| disputes.follow(stop));
}

fn submit_stage(deps: &Deps, confirm: Outbox<Watch>) -> Submit {
    Submit {
        rpc: deps.rpc.clone(),
        heads: deps.heads.clone(),
        contracts: deps.contracts,
        domain: deps.domain,
        broadcast: deps.broadcast.clone(),
        account: deps.account.clone(),
        config: deps.tuning.submission.clone(),
        right_of_way: deps.right_of_way.clone(),
        deadline: ContractDeadline::default(),
        capped: Default::default(),
        offered: Default::default(),
        gas_terms: Default::default(),
        backlog: Default::default(),
        ledger: deps.ledger.clone(),
        clock: deps.clock.clone(),
        confirm,
    }
}

fn confirm_stage(deps: &Deps, submit: &Outbox<Order>, vote_pool: SharedVotePool, claims: Claims) -> Confirm {
    Confirm {
        rpc: deps.rpc.clone(),
        heads: deps.heads.clone(),
        contracts: deps.contracts,
        domain: deps.domain,
        broadcast: deps.broadcast.clone(),
        account: deps.account.clone(),
        config: deps.tuning.submission.clone(),
        ledger: deps.ledger.clone(),
        ledger_check: deps.ledger_check.clone(),
        report: deps.report.clone(),
        clock: deps.clock.clone(),
        submit: submit.feedback(),
        vote_pool,
        governance: deps.governance.clone(),
        claims,
        watched: Watched::new(matches!(deps.right_of_way, RightOfWay::Member { .. })),
    }
}
