//! The first stage: reads this executor's role at each block, and dispatches work to the other stages.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::{SolCall, SolInterface};
use ditto_chain::{Head, Heads, RpcError, Stall};
use ditto_daemon::stage::{Actor, Deadline, Outbox, Outcome};
use metrics::gauge;

use crate::choose::Newest;
use crate::config::ExecutorConfig;
use crate::contracts::DittoEntryPoint::{DittoEntryPointErrors as Errors, activateExecutorCall};
use crate::decision::unprofitable_terms;
use crate::departures::Departures;
use crate::epochs::{self, Progress};
use crate::flight::{InFlight, Outlook, Payload, Purpose};
use crate::node::Node;
use crate::order::Order;
use crate::prices::asked;
use crate::schedule;
use crate::situation::{Role, Situation};
use crate::skip_reason::SkipReason;
use crate::tally::Tally;
use crate::turn::{Ended, Turn};

/// Number of slots to look ahead: half an hour with the shortest slots and two-second blocks.
const LOOKAHEAD_SLOTS: u64 = 128;

pub struct Duty {
    pub node: Node,
    pub heads: Heads,
    pub flying: InFlight,
    pub config: ExecutorConfig,
    /// The last role that was logged, and in which slot.
    pub said: Option<(Role, u64)>,
    /// Whether reading the previous block failed.
    pub blind: bool,
    /// The state at the last block that was read successfully.
    pub last: Option<Arc<Situation>>,
    /// The epoch whose upcoming turns were fetched, and the block up to which they were.
    pub ahead: Option<(u32, u64)>,
    pub turn: Turn,
    pub tally: Tally,
    pub choose: Outbox<Arc<Situation>>,
    pub send: Outbox<Order>,
    pub(crate) newest: Newest,
    pub(crate) departures: Departures,
}

impl Actor for Duty {
    type Item = Head;
    const OUTCOMES: &'static [Outcome] =
        &["not_executor", "waiting", "on_duty", "ending", "epoch", "activated", "overtaken", "unanswered"];

    async fn handle(&mut self, head: Head, _deadline: Deadline) -> Outcome {
        if self.heads.latest().is_some_and(|latest| latest.number > head.number) {
            return "overtaken";
        }
        let now = match Situation::read(&self.node, head).await {
            Ok(now) => Arc::new(self.departures.detect_takeover(&self.node, now).await),
            Err(error) => {
                tracing::warn!(block = head.number, %error, "cannot read this executor's role");
                let why = SkipReason::Silent(error.to_string());
                // Reading also fails for a block that was just reorganised away.
                if std::mem::replace(&mut self.blind, true) {
                    self.turn.blind(why);
                } else {
                    self.turn.hindered(why);
                }
                return "unanswered";
            }
        };
        self.blind = false;
        let before = self.last.replace(now.clone());
        if let Some(before) = &before {
            self.credit_last_run(before, &now).await;
            self.catch_up(before, &now).await;
        }
        self.log_role(&now);
        if before.is_none() {
            // The turn in which the executor starts may be nearly over.
            self.turn.record_search();
        }
        self.turn.set_warning(asked(&now, &self.config).and_then(|fees| unprofitable_terms(&now, &fees)));
        drop(self.send.send(Order::Look(now.clone()), Deadline::NONE).await);
        let activation = self.activation_call(&now).await;
        match &activation {
            Err(ActivationError::NoSigner(signer)) if self.tally.read().took_part() => self.turn.left(format!(
                "the operator of {signer} has left the DittoEntryPoint, or has another signer there, so this one runs no vaults' workflows: \
                 take `executor.entry_point` out of the configuration, or configure that signer's key"
            )),
            _ => {
                let refusal = activation.as_ref().err().map(|why| SkipReason::Inactive(why.to_string()));
                self.turn.foresee(SkipReason::foreseen(&now, &self.config, self.node.signer).or(refusal));
            }
        }
        // Only one transaction is in flight at a time, and these calls have priority.
        if self.flying.outlook(now.nonce, head.number, u64::MAX) == Outlook::Clear {
            if let Ok(Some(payload)) = activation {
                drop(self.send.send(Order::Call(now, payload), Deadline::NONE).await);
                return "activated";
            }
            if let Some(payload) = self.epoch_call(&now).await {
                drop(self.send.send(Order::Call(now, payload), Deadline::NONE).await);
                return "epoch";
            }
        }
        let role = now.role;
        if role == Role::NotExecutor {
            self.turn.expect(Vec::new());
            self.ahead = None;
        } else {
            // If an earlier state is still waiting, `choose` has a queued item, and will take this state instead.
            let is_queued = self.newest.lock().replace(now.clone()).is_some();
            if !is_queued {
                drop(self.choose.send(now.clone(), Deadline::NONE).await);
            }
            self.look_ahead(&now).await;
        }
        match role {
            Role::NotExecutor => "not_executor",
            Role::Waiting => "waiting",
            Role::OnDuty => "on_duty",
            Role::Ending => "ending",
        }
    }
}

impl Duty {
    /// Credits a turn that is ending with the run in flight, whose receipt the last stage has not seen yet.
    async fn credit_last_run(&self, before: &Situation, now: &Situation) {
        let is_on_duty = now.role.has_turn();
        let is_ending = !is_on_duty || before.turn() != now.turn();
        let flight = self.flying.get().filter(|flight| flight.payload.purpose == Purpose::Run);
        let Some(flight) = flight else { return };
        if !is_ending || !self.turn.lacks_run() {
            return;
        }
        let has_run = if now.nonce > flight.nonce() {
            let hashes = flight.submission.hashes();
            match ditto_tx::receipts(self.node.chain.rpc(), &hashes).await {
                Ok(receipts) => receipts.iter().flatten().all(|receipt| receipt.status != 0),
                Err(error) => {
                    let (epoch, slot) = before.turn();
                    tracing::warn!(epoch, slot, %error, "cannot read the receipt of a turn's run; not counting the turn");
                    self.turn.discard();
                    return;
                }
            }
        } else {
            // It has just been sent, and can land in this executor's next turn.
            let is_first = flight.submission.signed.len() == 1 && !self.turn.is_hindered();
            is_on_duty && is_first && now.head.number < flight.since + self.config.patience_blocks
        };
        if has_run {
            self.turn.sent();
        }
    }

    /// Counts the turns in which no block was seen: the node was frozen or down, or this machine slept.
    async fn catch_up(&self, before: &Situation, now: &Situation) {
        let unseen = match schedule::unseen(&self.node, before, now).await {
            Ok(unseen) => unseen,
            Err(error) => return tracing::warn!(%error, "cannot determine which turns passed while no block arrived"),
        };
        if unseen.is_empty() {
            return;
        }
        let old = before.head;
        let new = now.head;
        let silence = Duration::from_secs(new.timestamp.saturating_sub(old.timestamp));
        let still = Stall { newest: old.number, since: old.timestamp, silence, expected: new.number };
        let why = SkipReason::Silent(format!("there was {still}, until number {}", new.number));
        self.record_ended_turn(self.turn.at(None));
        for turn in unseen {
            self.record_ended_turn(Some(self.turn.unseen(turn.slot, why.clone())));
        }
    }

    /// Fetches the upcoming turns, so that they are counted even if blocks stop arriving.
    async fn look_ahead(&mut self, now: &Situation) {
        let next = now.next_slot();
        let epoch = now.epoch.number;
        let size = next.last - next.first + 1;
        // Refresh the schedule in a new epoch, or when less than half of the look-ahead remains.
        if let Some((fetched_epoch, until)) = self.ahead
            && fetched_epoch == epoch
            && next.first + LOOKAHEAD_SLOTS / 2 * size <= until
        {
            return;
        }
        let until = next.first + LOOKAHEAD_SLOTS * size;
        match schedule::own(&self.node, &now.epoch, now.head.hash, next.first..until).await {
            Ok(coming) => {
                self.turn.expect(coming);
                self.ahead = Some((epoch, until));
            }
            Err(error) => tracing::debug!(%error, "the next turns are not known yet"),
        }
    }

    fn record_ended_turn(&self, ended: Option<Ended>) {
        if let Some(ended) = ended {
            if let Some(why) = &ended.missed {
                tracing::error!(epoch = ended.epoch, slot = ended.slot, "missed a turn: {why}");
            }
            self.tally.end(ended);
        }
    }

    /// Logs the role once per slot, and whenever it changes. Waiting is not an error and needs no retry.
    fn log_role(&mut self, now: &Situation) {
        let (epoch, slot) = now.turn();
        let on_duty = now.role.has_turn();
        self.record_ended_turn(self.turn.begin(on_duty.then_some((epoch, slot))));
        if self.said != Some((now.role, slot)) {
            self.said = Some((now.role, slot));
            tracing::info!(block = now.head.number, epoch, slot, "{}", now.role.said());
        }
        if self.turn.is_second() {
            return;
        }
        gauge!("ditto_executor_on_duty").set(u8::from(on_duty));
        gauge!("ditto_executor_epoch").set(now.epoch.number);
        gauge!("ditto_executor_epoch_overdue_slots").set(epochs::overdue_slots(now) as f64);
        gauge!("ditto_executor_workflows").set(now.workflows as f64);
        gauge!("ditto_executor_balance_wei").set(f64::from(now.balance));
    }

    /// The call that activates this executor, unless it is active. The error is the contract's reason for refusing.
    async fn activation_call(&self, now: &Situation) -> Result<Option<Payload>, ActivationError> {
        if !self.config.activates || now.active {
            return Ok(None);
        }
        let data = activateExecutorCall {}.abi_encode().into();
        match epochs::gas(&self.node, &data).await {
            Ok(gas) => Ok(Some(Payload { purpose: Purpose::Presence, to: self.node.entry_point, data, gas })),
            Err(RpcError::Reverted(data)) => Err(ActivationError::decode(&data, self.node.signer)),
            Err(error) => {
                tracing::warn!(%error, "cannot activate this executor yet");
                Ok(None)
            }
        }
    }

    /// The call that the epoch needs, if this executor has to make it.
    async fn epoch_call(&self, now: &Situation) -> Option<Payload> {
        let Progress::Due(step, since) = Progress::of(now) else { return None };
        if !epochs::is_ours(now, since, self.node.signer) {
            return None;
        }
        match self.prepare(step).await {
            Ok(payload) => Some(payload),
            Err(RpcError::Reverted(reason)) => {
                tracing::debug!(?step, %reason, "the epoch does not need this any more");
                None
            }
            Err(error) => {
                tracing::warn!(?step, %error, "cannot arrange the next epoch yet");
                None
            }
        }
    }

    async fn prepare(&self, step: epochs::Step) -> Result<Payload, RpcError> {
        let data = epochs::call(&self.node, step).await?;
        let gas = epochs::gas(&self.node, &data).await?;
        Ok(Payload { purpose: Purpose::Epoch, to: self.node.entry_point, data, gas })
    }
}

/// Why the contract refuses to activate a signer, and the remedy.
#[derive(Debug, thiserror::Error)]
enum ActivationError {
    #[error("{0} is no operator's delegated signer at the DittoEntryPoint; `ditto-operator set-signer` makes it one")]
    NoSigner(Address),
    #[error(
        "the operator of {signer} has a delegated stake of {stake} at the DittoEntryPoint, and {minimum} is needed"
    )]
    StakeTooLow { signer: Address, stake: U256, minimum: U256 },
    #[error("the DittoEntryPoint does not activate {signer}: {data}")]
    Other { signer: Address, data: Bytes },
}

impl ActivationError {
    fn decode(data: &[u8], signer: Address) -> Self {
        match Errors::abi_decode(data) {
            Ok(Errors::DittoEntryPoint_NoSigner(_)) => Self::NoSigner(signer),
            Ok(Errors::DittoEntryPoint_StakeTooLow(low)) => {
                Self::StakeTooLow { signer, stake: low.stake, minimum: low.minimum }
            }
            _ => Self::Other { signer, data: Bytes::copy_from_slice(data) },
        }
    }
}
