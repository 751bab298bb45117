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
//!                             doubts
//! ```
//!
//! - **duty** reads what the block says about this executor: its role in the next blocks, its nonce and balance;
//! - **choose** follows the list of workflows, simulates the next block, and checks exactly what will be sent;
//! - **send** has one transaction in flight at a time, replaces or cancels it, and counts what it brought;
//! - **observe**, not in the picture, gets the list from *choose* while others are on duty, and keeps what would succeed.
//!
//! Each stage handles one block at a time, and leaves out a block that a later one has overtaken.

use std::sync::Arc;
use std::time::Duration;

use ditto_chain::{Head, Heads};
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_runtime::stage::{Deadline, Outbox, Pipeline, StageConfig};
use ditto_settlement::tx::{Account, Broadcast};
use tokio_util::sync::CancellationToken;

use crate::checks::Checks;
use crate::choose::Choose;
use crate::config::ExecutorConfig;
use crate::doubts::Doubts;
use crate::duty::Duty;
use crate::flight::InFlight;
use crate::node::Node;
use crate::observe::Observe;
use crate::send::Transactions;
use crate::tally::Tally;
use crate::turn::Turn;
use crate::workflows::Workflows;

/// Longest duration of a shutdown. What is in flight is found again after a start, by its nonce.
const DRAIN: Duration = Duration::from_secs(5);
/// A block waits only while the one before it is handled.
const ONE: StageConfig = StageConfig::waiting(1, 1);

/// Nobody waits for a check of others' turns: the next block brings another one.
const DROPPING: StageConfig = StageConfig::dropping(1, 1);

/// Pause between two looks at a head that does not move.
const LOOK: Duration = Duration::from_secs(2);

/// What the pipeline needs from its process.
pub struct Parts {
    pub config: ExecutorConfig,
    pub node: Node,
    pub heads: Heads,
    /// The delegated signer. Others in this process may send from it, too.
    pub account: Arc<Account>,
    /// Whether nobody else uses up a nonce whose transaction a reorganisation has lost.
    pub fills_gaps: bool,
    pub broadcast: Broadcast,
    pub turn: Turn,
    pub tally: Tally,
    /// The transaction in flight.
    pub flying: InFlight,
    /// Where to keep what was due while others were on duty, if anywhere.
    pub checks: Option<Checks>,
}

/// Declares and starts the pipeline.
#[must_use]
pub fn start(parts: Parts) -> Pipeline {
    let Parts { config, node, heads, account, fills_gaps, broadcast, turn, tally, flying, checks } = parts;
    let doubts = Doubts::default();
    let mut pipeline = Pipeline::new("executor", DRAIN);

    let (duty, to_duty) = pipeline.queue("executor_duty", &ONE);
    let (choose, to_choose) = pipeline.queue("executor_choose", &ONE);
    let (send, to_send) = pipeline.queue("executor_send", &ONE);

    let observe = checks.map(|checks| {
        let (observe, to_observe) = pipeline.queue("executor_observe", &DROPPING);
        pipeline.actor(to_observe, Observe { node: node.clone(), checks });
        observe
    });

    let (following, told) = (heads.clone(), turn.clone());
    pipeline.source("executor_heads", |stopping| follow(following, duty, told, stopping));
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
        },
    );
    pipeline.actor(
        to_choose,
        Choose {
            node: node.clone(),
            heads,
            config: config.clone(),
            workflows: Workflows::default(),
            doubts: doubts.clone(),
            flying: flying.clone(),
            send,
            turn: turn.clone(),
            observe,
        },
    );
    let send = Transactions {
        node,
        account,
        fills_gaps,
        broadcast,
        config,
        flying,
        doubts,
        turn,
        tally,
        mined: Vec::new(),
        landed_at: 0,
    };
    pipeline.actor(to_send, send);
    pipeline
}

/// Passes each new head on, and tells when none comes.
async fn follow(mut heads: Heads, duty: Outbox<Head>, turn: Turn, stopping: CancellationToken) {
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
            () = tokio::time::sleep(LOOK) => {
                let now = SystemClock.now_ms();
                if let Some(why) = heads.stalled(now) {
                    turn.still(why, heads.still(now));
                }
            }
        }
    }
}
