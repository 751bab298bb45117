//! The last stage: sends one transaction at a time, and records its results.
//!
//! The account may have other senders in this process, such as the standby for the aggregator. So a new transaction gets its
//! nonce from the account, behind theirs, and a replacement keeps it.

use std::sync::Arc;

use alloy::primitives::{B256, Bytes, U256};
use ditto_chain::{Heads, Receipt};
use ditto_daemon::stage::{Actor, Deadline, Outcome};
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_tx::{
    Account, Broadcast, Call, Fees, NodeReply, Poll, Pool, Private, SenderState, Status, Tracker, release_nonce,
    upfront_cost,
};
use metrics::counter;

use crate::backoff::RefusalBackoff;
use crate::batch::{is_takeover, workflows_in};
use crate::config::ExecutorConfig;
use crate::flight::{Flight, InFlight, Outlook, Payload, Purpose};
use crate::node::Node;
use crate::order::Order;
use crate::prices::{fees, rule};
use crate::receipt::{self, TxOutcome};
use crate::situation::Situation;
use crate::skip_reason::SkipReason;
use crate::tally::Tally;
use crate::turn::Turn;

/// A node whose head is older than this many seconds is behind, and may report mined nonces as gaps.
const MAX_HEAD_AGE: u64 = 60;
/// Maximum number of transactions awaiting confirmation. A slot has only a few.
const MAX_UNCONFIRMED: usize = 64;
/// Upper bound of the gas of a transaction that reverts before any run because its turn is over: a fixed part, and a
/// part for each listed workflow.
const MISSED_TURN_GAS: u64 = 80_000;
const LISTED_GAS: u64 = 6_200;

pub struct Transactions {
    pub node: Node,
    /// Signs, and gives every sender of this process its nonces.
    pub account: Arc<Account>,
    /// Whether this executor must fill the nonce gap when a reorganisation drops a transaction.
    pub fills_gaps: bool,
    pub broadcast: Broadcast,
    pub config: ExecutorConfig,
    pub flying: InFlight,
    pub doubts: RefusalBackoff,
    pub turn: Turn,
    pub tally: Tally,
    /// Flights whose nonce is used, until their receipt arrives.
    pub landed: Vec<(Flight, Tracker)>,
    /// Mined transactions that wait for their confirmations, with their blocks.
    pub mined: Vec<(B256, u64)>,
    /// The block at which the last transaction was seen as mined. Earlier simulations are stale: sending them would run
    /// the same workflows again.
    pub landed_at: u64,
    /// That transaction's nonce.
    pub(crate) landed_nonce: Option<u64>,
    pub(crate) heads: Heads,
    /// The flights that wait for a gap to be filled, the lowest nonce last. Each gap adds at most one.
    pub(crate) behind: Vec<Flight>,
}

impl Actor for Transactions {
    type Item = Order;
    const OUTCOMES: &'static [Outcome] =
        &["looked", "sent", "in_flight", "too_dear", "refused", "overtaken", "unanswered", "not_alone"];

    async fn handle(&mut self, order: Order, _deadline: Deadline) -> Outcome {
        match order {
            Order::Look(now) => {
                self.poll(&now).await;
                "looked"
            }
            Order::Run(now, payload, fees) => self.submit(&now, payload, fees).await,
            Order::Call(now, payload) => match fees(&now, &self.config) {
                Some(fees) => self.submit(&now, payload, fees).await,
                None => "too_dear",
            },
        }
    }
}

impl Transactions {
    /// Sends a payload that was simulated at a block, unless an earlier transaction was mined since.
    async fn submit(&mut self, now: &Situation, payload: Payload, fees: Fees) -> Outcome {
        if now.head.number < self.landed_at {
            return "overtaken";
        }
        // After a reorganisation, that transaction may return and run the same workflows. If not, its nonce is filled first.
        if self.landed_nonce >= Some(now.nonce) {
            return "in_flight";
        }
        // The last receipt may have arrived during the simulation.
        if workflows_in(&payload.data).iter().any(|workflow| self.doubts.waits(workflow, now.head.number)) {
            return "overtaken";
        }
        if self.turn.has_twin() {
            if payload.purpose == Purpose::Run {
                self.turn.hindered(SkipReason::Twin);
            }
            return "not_alone";
        }
        match self.flying.outlook(now.nonce, now.head.number, self.config.patience_blocks) {
            Outlook::Clear => self.send_new(now, payload, fees).await,
            Outlook::Wait => "in_flight",
            Outlook::Replace(_) => match self.flying.get() {
                Some(earlier) => self.sign_and_send(now, earlier, payload, fees).await.0,
                None => "overtaken",
            },
        }
    }

    /// Sends with the account's next nonce.
    async fn send_new(&mut self, now: &Situation, payload: Payload, fees: Fees) -> Outcome {
        let account = self.account.clone();
        let reservation = match account.turn(self.node.chain.rpc()).await {
            Ok(reservation) => reservation,
            Err(error) => {
                tracing::warn!(%error, "cannot fetch the signer's nonce");
                self.turn.hindered(SkipReason::Silent(error.to_string()));
                return "unanswered";
            }
        };
        if reservation.nonce() > now.nonce && !self.fits_behind_others(reservation.nonce(), &payload, fees).await {
            return "in_flight";
        }
        let flight = Flight::new(reservation.nonce(), payload.clone(), now.head.number);
        let (outcome, reply) = self.sign_and_send(now, flight, payload, fees).await;
        match reply {
            Some(NodeReply::Yes | NodeReply::No | NodeReply::Underpriced) => reservation.used(),
            Some(NodeReply::NonceTaken) => reservation.taken(now.nonce),
            // No node has it, so the nonce is still free.
            Some(NodeReply::NoFunds | NodeReply::TooDear) | None => {}
        }
        outcome
    }

    /// Whether the pool holds this transaction behind those of the account's other senders.
    async fn fits_behind_others(&self, nonce: u64, payload: &Payload, fees: Fees) -> bool {
        let cost = upfront_cost(&self.account, &payload.call(), fees);
        let state = SenderState::read(self.node.chain.rpc(), self.node.signer).await;
        match state.map(|state| state.admit(&self.account, nonce, cost)) {
            Ok(Ok(())) => return true,
            Ok(Err(reason)) => tracing::warn!(%reason, "a transaction waits for an earlier one"),
            Err(error) => self.turn.hindered(SkipReason::Silent(error.to_string())),
        }
        false
    }

    /// Signs for the nonce of this flight, which may have transactions already, and sends.
    async fn sign_and_send(
        &mut self,
        now: &Situation,
        flight: Flight,
        payload: Payload,
        fees: Fees,
    ) -> (Outcome, Option<NodeReply>) {
        let purpose = payload.purpose;
        let gas = payload.gas;
        let replaces = !flight.submission.signed.is_empty();
        let mut flight = Flight { payload, since: now.head.number, ..flight };
        let Some(reply) = flight.send(&self.account, &self.broadcast, rule(&self.config), fees).await else {
            return ("refused", None);
        };
        counter!("ditto_executor_transactions_total", "purpose" => purpose.label()).increment(1);
        tracing::info!(
            tx = %flight.submission.last_hash(), nonce = flight.nonce(), purpose = purpose.label(), gas,
            max_fee_wei = fees.max, ?reply, replaces, "sent"
        );
        if purpose == Purpose::Run {
            self.record_reply(now, reply, gas, fees);
        }
        let outcome = match reply {
            // After a timeout the node may have the transaction. An underpriced one sets the next one's minimum.
            NodeReply::Yes | NodeReply::No | NodeReply::Underpriced => {
                // On a fast chain, several blocks have passed since the simulation.
                flight.since = self.heads.latest().map_or(0, |head| head.number).max(flight.since);
                self.flying.set(Some(flight));
                "sent"
            }
            NodeReply::NonceTaken | NodeReply::NoFunds | NodeReply::TooDear => "refused",
        };
        (outcome, Some(reply))
    }

    /// Updates the turn's state from the node's reply to a run.
    fn record_reply(&self, now: &Situation, reply: NodeReply, gas: u64, fees: Fees) {
        let signer = self.node.signer;
        let max_fee = Pool::new(self.node.chain.rpc()).cap.most_fee(gas);
        match reply {
            // It counts once it has landed.
            NodeReply::Yes | NodeReply::Underpriced => {}
            NodeReply::NoFunds => {
                let needed = U256::from(gas).saturating_mul(U256::from(fees.max));
                self.turn.hindered(SkipReason::NoFunds { signer, balance: now.balance, needed });
            }
            NodeReply::TooDear if fees.max > max_fee => self.turn.record_fee_cap_exceeded(gas, max_fee),
            // It may be mined all the same, and then the turn is not missed.
            NodeReply::No | NodeReply::NonceTaken | NodeReply::TooDear => {
                self.turn.hindered(SkipReason::NotTaken { signer });
            }
        }
    }

    async fn poll(&mut self, now: &Situation) {
        while let Some(flight) = self.flying.get().filter(|flight| now.nonce > flight.nonce()) {
            self.mark_landed(now, flight);
        }
        if let Some(flight) = self.flying.get()
            && !self.turn.has_twin()
        {
            self.handle_pending(now, flight).await;
        }
        if !self.turn.has_twin() {
            self.fill_gap(now).await;
        }
        self.find_receipts(now).await;
        self.confirm(now).await;
    }

    /// Uses up a nonce that no transaction of the account will use, because later ones would wait for ever.
    async fn fill_gap(&mut self, now: &Situation) {
        if !self.fills_gaps {
            return;
        }
        let rpc = self.node.chain.rpc();
        let gaps = self.account.gaps_to_fill(rpc, now.nonce, now.head, SystemClock.now_ms(), MAX_HEAD_AGE).await;
        let is_first = |gap: &u64| self.flying.get().is_none_or(|flight| *gap < flight.nonce());
        let Some(nonce) = gaps.first().copied().filter(is_first) else { return };
        let Some(fees) = fees(now, &self.config) else { return };
        tracing::warn!(nonce, "a transaction of this account is gone; using up its nonce");
        let payload = self.cancellation();
        let flight = Flight::new(nonce, payload.clone(), now.head.number);
        let waiting = self.flying.get();
        if self.sign_and_send(now, flight, payload, fees).await.0 != "sent" {
            return;
        }
        self.account.used(nonce);
        // The lower nonce is watched first, because the other cannot be mined before it.
        self.behind.extend(waiting);
    }

    /// An empty transfer from the signer to itself, which only uses a nonce.
    fn cancellation(&self) -> Payload {
        Payload { purpose: Purpose::Cancel, to: self.node.signer, data: Bytes::new(), gas: Call::CANCEL_GAS }
    }

    /// Rebroadcasts, replaces or cancels a transaction that is not mined yet. A run whose turn is over is cancelled,
    /// because it would revert, and would block its nonce until then.
    async fn handle_pending(&mut self, now: &Situation, flight: Flight) {
        let is_on_duty = now.role.has_turn();
        let is_turn_over = !now.may_take_over() && (!is_on_duty || is_takeover(&flight.payload.data));
        let Some(last) = flight.submission.signed.last() else { return };
        // A bundle is valid for one block, so it needs no cancellation. Runs that are still due are found again.
        if let Some(block) = self.broadcast.block_of(last) {
            if block <= now.head.number {
                if flight.payload.purpose == Purpose::Run {
                    self.turn.hindered(SkipReason::Late);
                }
                self.flying.set(None);
                release_nonce(&self.account, flight.nonce());
            }
            return;
        }
        // Behind another sender's transaction, a higher fee would not help.
        let is_next_nonce = now.nonce == flight.nonce();
        let is_stuck = is_next_nonce && now.head.number >= flight.since + self.config.patience_blocks;
        let payload = match flight.payload.purpose {
            Purpose::Run if is_turn_over => self.cancellation(),
            _ if is_stuck => flight.payload.clone(),
            _ => return,
        };
        // While fees are too high for runs, offer only the minimum that a replacement needs.
        let current = fees(now, &self.config).unwrap_or(Fees { max: 0, priority: 0 });
        // A run in its turn is replaced with a new list, by the stage that finds it.
        if payload.purpose != Purpose::Run
            && let Some(fees) =
                Pool::new(self.node.chain.rpc()).replacement(rule(&self.config), current, last, payload.gas)
        {
            self.sign_and_send(now, flight, payload, fees).await;
        } else {
            // Rebroadcast it, because nodes drop transactions from their pools.
            flight.route(&self.broadcast).send_one(last).await;
        }
    }

    /// Records that the flight's nonce is used. The next transaction need not wait for the receipt.
    fn mark_landed(&mut self, now: &Situation, flight: Flight) {
        self.flying.set(self.behind.pop());
        self.account.settled(flight.nonce());
        self.landed_nonce = Some(flight.nonce());
        self.landed_at = now.head.number;
        if self.landed.len() == MAX_UNCONFIRMED {
            self.landed.remove(0);
        }
        self.landed.push((flight, Tracker::default()));
    }

    /// Finds the transactions that used the nonces.
    async fn find_receipts(&mut self, now: &Situation) {
        if self.landed.is_empty() {
            return;
        }
        let rpc = self.node.chain.rpc();
        let hashes = self.landed.iter().flat_map(|(flight, _)| flight.submission.hashes()).collect();
        // If the request fails, the flights stay in `landed`, and are polled again at the next block.
        let Ok(poll) = Poll::<Receipt>::ask(rpc, self.node.signer, hashes).await else { return };
        for (flight, mut tracker) in std::mem::take(&mut self.landed) {
            let nonce = flight.nonce();
            match tracker.status(rpc, &poll, &flight.submission).await {
                Status::Mined(receipt) => {
                    if flight.payload.purpose == Purpose::Run {
                        self.record_runs(now, &flight, receipt);
                    }
                    if self.mined.len() == MAX_UNCONFIRMED {
                        self.mined.remove(0);
                    }
                    self.mined.push((receipt.transaction_hash, receipt.block_number));
                }
                // After a reorganisation the transaction is pending again, until it or a gap filler is mined.
                Status::AwaitingReceipt | Status::Pending => self.landed.push((flight, tracker)),
                Status::Lost => tracing::warn!(
                    nonce,
                    "another transaction used the executor's nonce; does something else send with its key?"
                ),
                Status::NoReceipt => tracing::warn!(nonce, "the nonce is used, but the endpoint returns no receipt"),
            }
        }
    }

    fn record_runs(&self, now: &Situation, flight: &Flight, receipt: &Receipt) {
        // Only the latest payload is kept, so the list is unknown if a replaced transaction was mined.
        let is_last = receipt.transaction_hash == flight.submission.last_hash();
        let sent = if is_last { workflows_in(&flight.payload.data) } else { Vec::new() };
        if receipt.status == 0 {
            if receipt.gas_used > MISSED_TURN_GAS + LISTED_GAS * sent.len() as u64 {
                let vaults: Vec<_> = sent.iter().map(|workflow| workflow.vaultAddress).collect();
                self.doubts.reverted(&vaults, receipt.gas_used, now.head.number);
            }
            return;
        }
        // A late receipt may belong to an earlier turn.
        if receipt.block_number >= now.next_slot().first {
            self.turn.sent();
        }
        receipt::vault_results(receipt, self.node.entry_point).record(&self.doubts, &sent, now.head.number);
    }

    /// Counts the transactions with enough confirmations. A transaction that a reorganisation removed is not counted.
    async fn confirm(&mut self, now: &Situation) {
        let is_confirmed = |block: u64| block + self.config.confirmations <= now.head.number;
        let due: Vec<_> = self.mined.iter().filter(|(_, block)| is_confirmed(*block)).map(|(hash, _)| *hash).collect();
        if due.is_empty() {
            return;
        }
        // If the request fails, the transactions stay in `mined`, and are checked again at the next block.
        let Ok(receipts) = ditto_tx::receipts(self.node.chain.rpc(), &due).await else { return };
        self.mined.retain(|(hash, _)| !due.contains(hash));
        for (hash, receipt) in due.iter().zip(receipts) {
            match receipt {
                Some(receipt) => self.record_confirmed(&receipt),
                None => tracing::warn!(tx = %hash, "a reorganisation removed a transaction"),
            }
        }
    }

    fn record_confirmed(&self, receipt: &Receipt) {
        let outcome = TxOutcome::read(receipt, self.node.entry_point);
        self.tally.add(&outcome, receipt.block_number);
        for (result, workflows) in
            [("succeeded", &outcome.succeeded), ("failed", &outcome.failed), ("refused", &outcome.refused)]
        {
            counter!("ditto_executor_runs_total", "result" => result).increment(workflows.len() as u64);
        }
        counter!("ditto_executor_takeovers_total").increment(receipt::takeovers(receipt, self.node.entry_point));
        // In wei, a counter of 64 bits would overflow after 18 ether.
        let gwei = |wei: U256| (wei / U256::from(1_000_000_000)).saturating_to::<u64>();
        counter!("ditto_executor_earned_gwei_total").increment(gwei(outcome.earned));
        counter!("ditto_executor_spent_gwei_total").increment(gwei(outcome.spent));
        tracing::info!(
            tx = %receipt.transaction_hash, block = receipt.block_number, reverted = outcome.reverted,
            succeeded = outcome.succeeded.len(), failed = outcome.failed.len(), refused = outcome.refused.len(),
            earned_wei = %outcome.earned, spent_wei = %outcome.spent, "mined"
        );
    }
}
