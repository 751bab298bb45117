//! The last stage: reads the outcome of each submission from the chain.
//!
//! With every block it asks for the receipts of everything in flight, together with the account's nonce. A receipt
//! with enough confirmations settles its batch's tasks. A transaction that a block has left out is replaced. A
//! receipt that disappears was removed by a reorganisation, and the stage waits for it again. A nonce is lost if the
//! block that used it has none of our transactions. Submissions that could not be sent wait here for
//! their next try. The stage also fills gaps among the nonces, and leaves an endpoint that is behind for the next
//! one. When the chain's time has passed a batch's validity, the stage searches the EntryPoint's events once more,
//! whoever sent the operations, and records the tasks that were not executed as failed. So every recorded task ends
//! here exactly once, if the chain answers, and is forgotten after a while. `docs/spec/submission.md` describes the
//! states and the transitions between them.

mod blocking;
mod ends;
mod note;
pub(crate) mod outcome;
mod unsent;
mod waiting;
mod watched;

use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::U64;
use ditto_chain::{Anchor, ContractsConfig, Head, Heads, LATEST, Receipt, Request, Rpc, RpcError, at};
use ditto_daemon::stage::{Actor, Deadline, Outbox, Outcome};
use ditto_protocol::clock::SlotClock;
use ditto_protocol::consent::SigningDomain;
use ditto_telemetry::Check;
use ditto_tx::{
    Account, Broadcast, NodeReply, Poll, Private, Seen, SentAt, Signed, Stage, Status, Submission, TxResult,
    release_nonce,
};
use futures::future::join_all;
use metrics::{counter, gauge, histogram};
use outcome::read;
use tracing::Instrument;
pub use watched::Watched;
use watched::{Flight, Missing};

use crate::block_times::BlockTimes;
use crate::claims::Claims;
use crate::config::SubmissionConfig;
use crate::governance::Governance;
use crate::ledger::{Ledger, LedgerError};
use crate::report::Report;
use crate::submit::pin::may_resend_each;
use crate::submit::{InFlight, Order, Watch};
use crate::tx::Costs;
use crate::verify::SharedVotePool;

/// Pause between two reads of the balance.
const BALANCE_INTERVAL: Duration = Duration::from_secs(10);
/// Pause between two searches for gaps among the nonces, and before an endpoint that is behind is replaced by the
/// next one.
const GAP_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Load-balanced nodes see a block at different times, so they are polled again this long after it, and then rarely.
const ASK_AGAIN: Duration = Duration::from_secs(1);
const ASK_RARELY: Duration = Duration::from_secs(10);
/// Without work, the balance and the nonce are read this often, or once in so many slots if that is longer.
const IDLE_PAUSE: Duration = Duration::from_secs(20);
const IDLE_SLOTS: u64 = 10;
/// Pause between two searches of the ledger for tasks that ended long ago.
const PRUNE_INTERVAL: Duration = Duration::from_secs(10);

pub struct Confirm {
    /// The target chain.
    pub rpc: Arc<Rpc>,
    /// The target chain's heads.
    pub heads: Heads,
    /// The target chain's contracts.
    pub contracts: ContractsConfig,
    /// The domain of all signatures.
    pub domain: SigningDomain,
    /// Sends transactions.
    pub broadcast: Broadcast,
    /// The submitter's account.
    pub account: Arc<Account>,
    /// Fees and limits.
    pub config: SubmissionConfig,
    /// Records how tasks end.
    pub ledger: Ledger,
    /// Readiness check: whether the ledger accepts changes.
    pub ledger_check: Check,
    /// Status for the operator.
    pub report: Report,
    /// The slot clock.
    pub clock: SlotClock,
    /// Sends orders back to the submit stage.
    pub submit: Outbox<Order>,
    /// How the votes were divided, which explains why a task without a quorum ended.
    pub vote_pool: SharedVotePool,
    /// The operator sets and the quorum rule.
    pub governance: Governance,
    /// Which batch submits which operation.
    pub claims: Claims,
    /// The submissions in flight.
    pub watched: Watched,
}

/// Why a check ended early.
#[derive(Debug, thiserror::Error)]
enum PollError {
    #[error(transparent)]
    Rpc(#[from] RpcError),
    #[error(transparent)]
    Ledger(#[from] LedgerError),
}

impl Actor for Confirm {
    type Item = Watch;
    const OUTCOMES: &'static [Outcome] = &["watched", "unsent"];

    async fn handle(&mut self, watch: Watch, _deadline: Deadline) -> Outcome {
        match watch {
            Watch::Flight(flight) => {
                self.watched.last_response = None;
                // Other batches may have waited for this part, or for one whose signers lost their power.
                if let Some(id) = flight.batch() {
                    self.watched.ordered.remove(&id);
                    self.watched.waiting.forget(&id);
                }
                let head = self.heads.latest().map_or(0, |head| head.number);
                let nonce = flight.submission.nonce;
                self.watched.flights.push(Flight::new(flight, &self.config, head, self.clock.now_ms()));
                if let Err(error) = self.end_outbid(nonce).await {
                    tracing::warn!(nonce, %error, "cannot record that a submission has passed its nonce on");
                }
                "watched"
            }
            Watch::Unsent { certified, attempt, cause } => {
                self.watched.ordered.remove(&certified.id());
                if let Err(error) = self.unsent(certified, attempt, &cause).await {
                    tracing::warn!(%error, "cannot settle an unsent certificate yet");
                }
                "unsent"
            }
        }
    }

    fn next_tick(&self) -> Option<Instant> {
        Some(self.watched.poll_at)
    }

    async fn tick(&mut self) {
        self.watched.poll_at = Instant::now() + self.config.poll();
        let Some(head) = self.heads.latest() else { return };
        // Due certificates are also submitted before the requests, which take a large part of a short validity if the
        // endpoint is distant.
        self.submit_due(head);
        let results = [
            ("receipts", self.poll(head).await),
            ("expiries", self.write_off().await),
            ("old tasks", self.forget().await.map_err(PollError::from)),
        ];
        for (what, result) in results {
            match result {
                Ok(()) => {}
                Err(PollError::Ledger(error)) => {
                    tracing::error!(what, %error, "the ledger does not accept a result; trying again");
                    self.ledger_check.not_ready(error.to_string());
                }
                Err(PollError::Rpc(error)) => tracing::debug!(what, %error, "cannot read the chain; trying again"),
            }
        }
        self.submit_due(head);
        #[allow(clippy::cast_precision_loss)] // a gauge
        gauge!("ditto_aggregator_open_batches").set(self.ledger.open_batches() as f64);
        self.read_balance().await;
    }
}

impl Confirm {
    /// Checks everything in flight.
    async fn poll(&mut self, head: Head) -> Result<(), PollError> {
        let now = Instant::now();
        if now >= self.watched.head_check_at {
            self.watched.head_check_at = now + GAP_CHECK_INTERVAL;
            self.rotate_stale_endpoint(head);
        }
        // The last response is reused while the head is the same, unless it left a receipt open.
        let cached =
            self.watched.last_response.take().filter(|(hash, poll)| *hash == head.hash && self.is_conclusive(poll));
        let idle = self.watched.flights.is_empty() && self.account.rests();
        let poll = match cached {
            cached if idle && now < self.watched.ask_at => {
                self.watched.last_response = cached;
                return Ok(());
            }
            Some((_, poll)) if now < self.watched.ask_at => poll,
            cached => {
                // Without an answer, no receipt counts as missing.
                let open = self.watched.flights.iter().filter(|flight| !flight.awaits_depth(head, &self.config));
                let hashes = open.flat_map(|flight| flight.in_flight.submission.hashes()).collect();
                let poll = Poll::ask(&self.rpc, self.account.address(), hashes).await?;
                self.fill_gaps(poll.mined, head).await;
                // Later than the next search for nonce gaps, which needs a fresh response.
                let pause = if cached.is_some() { ASK_RARELY } else { ASK_AGAIN };
                self.watched.ask_at = Instant::now() + if idle { self.idle_pause() } else { pause };
                poll
            }
        };
        let mut failed = None;
        let mut flights = std::mem::take(&mut self.watched.flights);
        // Until they are deep enough, the account's nonce shows that they are still mined.
        let is_resting = |flight: &mut Flight| {
            flight.awaits_depth(head, &self.config) && flight.in_flight.submission.nonce < poll.mined
        };
        self.watched.flights.extend(flights.extract_if(.., is_resting));
        // Batches that a block has left out return to the submit stage in this order.
        flights.sort_by_key(Flight::valid_until);
        // Concurrently, because a missing receipt takes several requests.
        let mut statuses = Vec::with_capacity(flights.len());
        for Flight { in_flight, tracker, .. } in &mut flights {
            statuses.push(tracker.status(&self.rpc, &poll, &in_flight.submission));
        }
        let statuses = join_all(statuses).await;
        for (mut flight, status) in flights.into_iter().zip(statuses) {
            let span = flight.in_flight.span();
            match self.update_flight(&mut flight, status, head).instrument(span).await {
                Ok(true) => self.watched.flights.push(flight),
                Ok(false) => {}
                Err(error) => {
                    failed = Some(error);
                    self.watched.flights.push(flight);
                }
            }
        }
        let mined = poll.mined;
        self.watched.last_response = Some((head.hash, poll));
        self.rebroadcast(head).await;
        if let Some(error) = failed {
            return Err(error);
        }
        // An endpoint that is behind does not show whether a transaction is mined.
        if self.head_age(head) <= self.config.max_head_age_seconds {
            self.cancel_blocking(mined, head).await?;
        }
        Ok(())
    }

    fn idle_pause(&self) -> Duration {
        IDLE_PAUSE.max(Duration::from_secs(IDLE_SLOTS.saturating_mul(self.clock.schedule().slot_seconds)))
    }

    /// Ends a submission whose nonce a newer certificate has taken. If it is mined after all, its events settle its tasks.
    async fn end_outbid(&mut self, nonce: u64) -> Result<(), PollError> {
        let Some(mut flight) = self.watched.take_outbid(nonce) else { return Ok(()) };
        flight.submission.stage = Stage::Expired;
        if let Some(id) = flight.batch() {
            self.ledger.submit(id, &flight.submission).await?;
        }
        self.finish_submission(&flight, &flight.submission, None).await
    }

    /// Whether the nodes need not be asked again about the same head.
    fn is_conclusive(&self, poll: &Poll) -> bool {
        poll.is_complete() && !self.watched.flights.iter().any(|flight| flight.tracker.awaits_receipt())
    }

    /// Fills gaps among the nonces.
    async fn fill_gaps(&mut self, mined: u64, head: Head) {
        if Instant::now() < self.watched.gap_check_at {
            return;
        }
        self.watched.gap_check_at = Instant::now() + GAP_CHECK_INTERVAL;
        let now_ms = self.clock.now_ms();
        let max_age = self.config.max_head_age_seconds;
        for nonce in self.account.gaps_to_fill(&self.rpc, mined, head, now_ms, max_age).await {
            tracing::warn!(nonce, "none of our transactions uses this nonce, and later ones wait for it");
            self.submit.offer_now(Order::Fill { nonce }, Deadline::NONE);
        }
    }

    /// Updates a submission in flight. Returns `false` when it is over, or back in the submit stage.
    async fn update_flight(&mut self, flight: &mut Flight, status: Status<'_>, head: Head) -> Result<bool, PollError> {
        let submission = &flight.in_flight.submission;
        let (receipt, seen) = match status {
            Status::Mined(receipt) => (Some(receipt), self.classify_receipt(&flight.in_flight, receipt, head).await),
            Status::Pending => (None, Seen::NoReceipt),
            Status::AwaitingReceipt => {
                // Postpones the rebroadcast.
                flight.broadcast_at = Instant::now();
                return Ok(true);
            }
            Status::Lost | Status::NoReceipt => (None, Seen::NonceUsed),
        };
        let bundle_block = submission.signed.last().and_then(|last| self.broadcast.block_of(last));
        if seen == Seen::NoReceipt && bundle_block.is_some_and(|block| block <= head.number) {
            let has_ended = self.end_left_out_bundle(&flight.in_flight, head).await?;
            return Ok(!has_ended);
        }
        let stage = submission.stage.after(&seen);
        if stage != submission.stage {
            let is_new = receipt.is_some() && !matches!(submission.stage, Stage::Mined { .. });
            if is_new {
                self.watched.last_mined = Some(SentAt { block: head.number, ms: self.clock.now_ms() });
            }
            if is_new && let Some(certified) = &flight.in_flight.certified {
                certified.record_step("included", self.clock.now_ms());
            }
            let reorganised = matches!(submission.stage, Stage::Mined { .. }) && stage == Stage::Sent;
            let mut updated = submission.clone();
            updated.stage = stage;
            if reorganised {
                count("reorganised");
                tracing::warn!(nonce = updated.nonce, "a mined submission was reorganised away; it is sent again");
                flight.reorganised(&self.config, head.number, self.clock.now_ms());
            }
            if updated.stage == Stage::Lost && flight.in_flight.certified.is_some() {
                let nonce = updated.nonce;
                if matches!(status, Status::Lost) {
                    tracing::warn!(
                        nonce,
                        "another transaction used the nonce; does somebody else use the submitter key?"
                    );
                } else {
                    tracing::warn!(nonce, "the nonce is used, but the endpoint returns no receipt");
                }
            }
            // Settles the tasks first: after a crash in between, the receipt is read again.
            if !updated.is_in_flight() {
                self.finish_submission(&flight.in_flight, &updated, receipt).await?;
            }
            if let Some(id) = flight.in_flight.batch() {
                self.ledger.submit(id, &updated).await?;
            }
            flight.in_flight.submission = updated;
        }
        if !flight.in_flight.submission.is_in_flight() {
            self.account.settled(flight.in_flight.submission.nonce);
            return Ok(false);
        }
        if receipt.is_some() || bundle_block.is_some() {
            return Ok(true);
        }
        Ok(!self.replace_if_stuck(flight, head))
    }

    /// Ends a submission whose bundle's block has passed, unless the head shows its nonce as used: the poll's node may be
    /// behind. That cost nothing, so it does not count as an attempt.
    /// Returns whether it has ended.
    async fn end_left_out_bundle(&mut self, flight: &InFlight, head: Head) -> Result<bool, PollError> {
        let InFlight { certified, submission } = flight;
        let request = Request::nonce(self.account.address(), at(head.hash));
        let read_nonce = self.rpc.ask_for(request.anchored(Anchor::Hash(head.hash)));
        if self.watched.mined.get(Some(head.hash), read_nonce).await? > U64::from(submission.nonce) {
            return Ok(false);
        }
        if let Some(certified) = certified {
            self.ledger.submit(certified.id(), &Submission { stage: Stage::Expired, ..submission.clone() }).await?;
        }
        count("left_out");
        release_nonce(&self.account, submission.nonce);
        if let Some(certified) = certified {
            self.send_to_submit(certified.clone(), submission.attempt);
        }
        Ok(true)
    }

    /// What a receipt means for its submission.
    async fn classify_receipt(&self, flight: &InFlight, receipt: &Receipt, head: Head) -> Seen {
        let tx = receipt.transaction_hash;
        let block = receipt.block_number;
        let deep = head.number.saturating_sub(block) >= self.config.confirmations;
        let cancels = flight.submission.signed.iter().any(|signed| signed.hash == tx && signed.cancels);
        let result = match &flight.certified {
            _ if cancels => TxResult::Cancelled,
            Some(certified) if deep && receipt.status != 1 => {
                TxResult::Reverted(self.revert_reason(certified, flight.submission.gas, receipt).await)
            }
            _ => TxResult::Done,
        };
        Seen::Receipt { tx, block, deep, result }
    }

    /// Handles the end of a submission: settles its tasks, or tries its certificate again.
    async fn finish_submission(
        &mut self,
        flight: &InFlight,
        ended: &Submission,
        receipt: Option<&Receipt>,
    ) -> Result<(), PollError> {
        if let Some(receipt) = receipt {
            counter!("ditto_aggregator_gas_used_total").increment(receipt.gas_used);
            counter!("ditto_aggregator_fees_gwei_total").increment(receipt.gas_fee_gwei());
            Costs::of(receipt, self.contracts.entry_point).count(self.rpc.chain());
            crate::tx::costs::count_service_fee(receipt, self.contracts.entry_point, self.rpc.chain());
        }
        let Some(certified) = &flight.certified else { return Ok(()) };
        let id = certified.id();
        match &ended.stage {
            Stage::Final { tx } => {
                count("mined");
                self.report.submitted(certified.batch.slot(), *tx, "mined");
                let Some(receipt) = receipt else { return Ok(()) };
                #[allow(clippy::cast_precision_loss)] // gas is far below 2^53
                histogram!("ditto_aggregator_submission_gas").record(receipt.gas_used as f64);
                let outcomes = read(&certified.batch, &self.domain, &self.contracts, &receipt.logs);
                tracing::debug!(
                    %tx, block = receipt.block_number, gas = receipt.gas_used, ended = outcomes.ends.len(),
                    not_handed_over = outcomes.notes.len(), "submission mined"
                );
                let lacked_gas = outcomes.lacked_gas;
                let has_taken_nonces = !outcomes.nonces_taken.is_empty();
                self.settle(id, &certified.batch, outcomes).await?;
                // Another operation used the nonce, and its event says so. Facts that endpoints do not report now
                // are requested again after the validity ends.
                if has_taken_nonces
                    && let Some(unfinished) = self.ledger.part_of(certified)?
                    && let Err(error) = self.settle_from_chain(&unfinished).await
                {
                    tracing::debug!(%error, "cannot determine yet which operations used the nonces");
                }
                if lacked_gas {
                    self.retry_or_release(certified, ended.attempt);
                } else {
                    self.release_and_resume_twins(certified)?;
                }
            }
            Stage::Failed { reason } => {
                count("reverted");
                if let Some(receipt) = receipt {
                    self.report.submitted(certified.batch.slot(), receipt.transaction_hash, "reverted");
                }
                tracing::warn!(nonce = ended.nonce, reason, "a submission reverted");
                self.note(certified, reason).await?;
                self.retry_or_release(certified, ended.attempt);
            }
            Stage::Lost => {
                count("lost");
                self.retry_or_release(certified, ended.attempt);
            }
            // Cancelled because its validity ended, or because the chain accepted none of its operations at that
            // moment.
            Stage::Expired if certified.batch.valid_until().saturating_mul(1000) > self.clock.now_ms() => {
                self.retry_or_release(certified, ended.attempt);
            }
            Stage::Expired => self.release_and_resume_twins(certified)?,
            Stage::Prepared | Stage::Sent | Stage::Mined { .. } => {}
        }
        Ok(())
    }

    /// Sends again everything that is in no block, all at once: an endpoint that is slow to accept one would
    /// otherwise delay the others and the rest of this stage.
    async fn rebroadcast(&mut self, head: Head) {
        let now = Instant::now();
        let mut due = self.watched.due_for_rebroadcast(Duration::from_millis(self.config.rebroadcast_ms), now);
        // An empty slot shortens the validity without leaving a bundle out.
        let times = BlockTimes { latest: head.timestamp, ..BlockTimes::from_heads(&self.heads) };
        for flight in &due {
            if flight.valid_until().is_some_and(|until| times.remaining(until, self.clock.now_ms() / 1000) == 1)
                && let Some(last) = flight.in_flight.submission.signed.last()
                && self.broadcast.block_of(last).is_some_and(|block| block > head.number)
            {
                self.broadcast.reveal(last);
            }
        }
        // Builders keep an accepted bundle until its block.
        due.retain(|Flight { in_flight: InFlight { submission, .. }, .. }| {
            submission.stage == Stage::Prepared
                || submission.signed.last().is_none_or(|last| self.broadcast.block_of(last).is_none())
        });
        // A transaction whose pin was replaced is not sent again. It gets stuck, and is then cancelled.
        let flights: Vec<&InFlight> = due.iter().map(|due| &due.in_flight).collect();
        let mut allowed = may_resend_each(&self.rpc, &flights).await.into_iter();
        due.retain(|_| allowed.next() == Some(true));
        if due.is_empty() {
            return;
        }
        // Each submission in flight has at least one signed transaction.
        let last: Vec<&Signed> = due.iter().filter_map(|flight| flight.in_flight.submission.signed.last()).collect();
        let answers = self.broadcast.send(&last).await;
        for (Flight { in_flight: flight, broadcast_at, .. }, answer) in due.into_iter().zip(answers) {
            *broadcast_at = now;
            let Some(last) = flight.submission.signed.last() else { continue };
            if flight.span().in_scope(|| NodeReply::said(last, answer)) == NodeReply::Yes {
                flight.submission.stage = flight.submission.stage.after(&Seen::Taken);
            }
        }
    }

    /// Orders a replacement for a stuck submission; `true` when the order was sent.
    fn replace_if_stuck(&self, flight: &Flight, head: Head) -> bool {
        // An endpoint that is behind does not show whether the transaction is mined.
        self.head_age(head) <= self.config.max_head_age_seconds
            && flight.needs_replacement(head, BlockTimes::from_heads(&self.heads).pause, self.clock.now_ms())
            // Never waits: otherwise the two stages could wait for each other.
            && self.submit.try_send(Order::Replace(flight.in_flight.clone()), Deadline::NONE).is_ok()
    }

    /// The head's age in seconds.
    fn head_age(&self, head: Head) -> u64 {
        (self.clock.now_ms() / 1000).saturating_sub(head.timestamp)
    }

    /// An endpoint that is behind would show an old state, so the next one is used.
    fn rotate_stale_endpoint(&self, head: Head) {
        let age = self.head_age(head);
        if age > self.config.max_head_age_seconds && self.rpc.ask_another_first() {
            tracing::warn!(age_seconds = age, "the endpoint knows no recent block; using the next one");
        }
    }

    /// Removes tasks from the ledger that ended long ago.
    async fn forget(&mut self) -> Result<(), LedgerError> {
        if Instant::now() < self.watched.forget_at {
            return Ok(());
        }
        self.watched.forget_at = Instant::now() + PRUNE_INTERVAL;
        let slot = self.clock.current().unwrap_or_default();
        let seconds = self.clock.now_ms() / 1000;
        if self.ledger.forget(slot, seconds).await? {
            self.watched.forget_at = Instant::now();
        }
        Ok(())
    }

    async fn read_balance(&mut self) {
        let is_idle = self.watched.missing == Some(Missing::Nothing) && self.ledger.open_batches() == 0;
        let extra_pause = if is_idle { self.idle_pause().saturating_sub(BALANCE_INTERVAL) } else { Duration::ZERO };
        if Instant::now() < self.watched.balance_at + extra_pause {
            return;
        }
        self.watched.balance_at = Instant::now() + BALANCE_INTERVAL;
        // After a failed read, the last balance stands until the next one.
        if let Ok(balance) = self.rpc.balance(self.account.address(), LATEST).await {
            self.report.balance(balance);
            let account = self.account.address();
            let missing = Missing::find(account, balance, self.watched.is_operator_signer, self.governance.sets());
            // Logged when it changes, and once at the start.
            let before = std::mem::replace(&mut self.watched.missing, missing);
            match missing {
                _ if missing == before => {}
                Some(Missing::Funds) => tracing::error!(%account, "this account has no funds, so this node submits no \
                    certificates; votes do not need any. Send it some (an operator's is its delegated signer)"),
                Some(Missing::Operator) => {
                    tracing::warn!(%account, "no member of the operator set has this signer, so this \
                    node submits no certificates. If this operator is a member, `keys.signer` is the wrong key: restore \
                    the registered one, and send this one nothing")
                }
                Some(Missing::Nothing) if before == Some(Missing::Funds) => {
                    tracing::info!(%account, %balance, "the submitter has funds again");
                }
                Some(Missing::Nothing) | None => {}
            }
        }
    }
}

fn count(outcome: &'static str) {
    counter!("ditto_aggregator_submissions_total", "outcome" => outcome).increment(1);
}
