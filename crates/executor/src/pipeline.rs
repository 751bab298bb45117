//! The executor's pipeline.
//!
//! ```text
//!              epoch over: arrange, begin
//!            ┌────────────────────────────┐
//!            │                            ▼
//!  heads ──► duty ──► choose ──────────► send ──► chain
//!            │          ▲                 ▲ │
//!            └──────────┼── every block ──┘ │
//!                       └──── in flight, ───┘
//!                             back-off
//! ```
//!
//! - **duty** reads this executor's state at the block: its role in the next blocks, its nonce and balance;
//! - **choose** tracks the active workflows, simulates the next block, and checks the exact transaction. It also
//!   does that in the second half of an unused turn that this executor may take over;
//! - **send** keeps one transaction in flight, replaces or cancels it, and records its results;
//! - **observe** (not shown) gets the list from *choose* while off duty, and records the workflows that would succeed.
//!
//! Each stage finishes one block at a time, and then continues with the newest one.

use std::sync::Arc;
use std::time::Duration;

use ditto_chain::{Head, Heads};
use ditto_daemon::stage::{Deadline, Outbox, Pipeline, StageConfig};
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_tx::{Account, Broadcast};
use tokio_util::sync::CancellationToken;

use crate::backoff::RefusalBackoff;
use crate::budget::SimulationBudget;
use crate::checks::Checks;
use crate::choose::{Choose, Newest};
use crate::config::ExecutorConfig;
use crate::departures::Departures;
use crate::duty::Duty;
use crate::flight::InFlight;
use crate::node::Node;
use crate::observe::Observe;
use crate::send::Transactions;
use crate::takeover::Overdue;
use crate::tally::Tally;
use crate::turn::Turn;
use crate::workflows::Workflows;

/// Shutdown timeout. A transaction still in flight is found by its nonce after the next start.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);
/// One worker and room for one item, so a block waits only while the previous one is handled.
const WAITING: StageConfig = StageConfig::waiting(1, 1);

/// Checks of other executors' turns may be dropped: the next block triggers another one.
const DROPPING: StageConfig = StageConfig::dropping(1, 1);

/// Interval between checks for a stalled head.
const STALL_CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// The pipeline's dependencies.
pub struct Parts {
    pub config: ExecutorConfig,
    pub node: Node,
    pub heads: Heads,
    /// The delegated signer. Others in this process may send from it, too.
    pub account: Arc<Account>,
    /// Whether this executor must fill the nonce gap when a reorganisation drops a transaction.
    pub fills_gaps: bool,
    pub broadcast: Broadcast,
    pub turn: Turn,
    pub tally: Tally,
    /// The transaction in flight.
    pub flying: InFlight,
    /// The store for checks of other executors' turns, if enabled.
    pub checks: Option<Checks>,
}

/// Declares and starts the pipeline.
#[must_use]
pub fn start(parts: Parts) -> Pipeline {
    let Parts { config, node, heads, account, fills_gaps, broadcast, turn, tally, flying, checks } = parts;
    let backoff = RefusalBackoff::default();
    let newest = Newest::default();
    let mut pipeline = Pipeline::new("executor", DRAIN_TIMEOUT);

    let (duty, to_duty) = pipeline.queue("executor_duty", &WAITING);
    let (choose, to_choose) = pipeline.queue("executor_choose", &WAITING);
    let (send, to_send) = pipeline.queue("executor_send", &WAITING);

    let observe = checks.map(|checks| {
        let (observe, to_observe) = pipeline.queue("executor_observe", &DROPPING);
        pipeline.actor(
            to_observe,
            Observe { node: node.clone(), checks, budget: SimulationBudget::new(config.vault_simulation_gas) },
        );
        observe
    });

    let source_heads = heads.clone();
    let source_turn = turn.clone();
    pipeline.source("executor_heads", |stopping| forward_heads(source_heads, duty, source_turn, stopping));
    pipeline.actor(
        to_duty,
        Duty {
            node: node.clone(),
            heads: heads.clone(),
            flying: flying.clone(),
            config: config.clone(),
            said: None,
            blind: false,
            last: None,
            ahead: None,
            turn: turn.clone(),
            tally: tally.clone(),
            choose,
            send: send.clone(),
            newest: newest.clone(),
            departures: Departures::default(),
        },
    );
    pipeline.actor(
        to_choose,
        Choose {
            node: node.clone(),
            heads: heads.clone(),
            config: config.clone(),
            workflows: Workflows::default(),
            doubts: backoff.clone(),
            budget: SimulationBudget::new(config.vault_simulation_gas),
            flying: flying.clone(),
            send,
            turn: turn.clone(),
            observe,
            newest,
            overdue: Overdue::default(),
        },
    );
    let send = Transactions {
        node,
        account,
        fills_gaps,
        broadcast,
        config,
        flying,
        doubts: backoff,
        turn,
        tally,
        landed: Vec::new(),
        mined: Vec::new(),
        landed_at: 0,
        landed_nonce: None,
        heads,
        behind: Vec::new(),
    };
    pipeline.actor(to_send, send);
    pipeline
}

/// Forwards each new head, and reports a stall.
async fn forward_heads(mut heads: Heads, duty: Outbox<Head>, turn: Turn, stopping: CancellationToken) {
    let mut last = None;
    loop {
        if let Some(head) = heads.latest().filter(|head| last != Some(head.hash)) {
            last = Some(head.hash);
            if duty.send(head, Deadline::NONE).await.is_err() {
                return;
            }
        }
        tokio::select! {
            () = stopping.cancelled() => return,
            changed = heads.changed() => if !changed { return },
            () = tokio::time::sleep(STALL_CHECK_INTERVAL) => {
                let now = SystemClock.now_ms();
                if let Some(why) = heads.stalled(now) {
                    turn.still(why, heads.stall(now));
                }
            }
        }
    }
}
