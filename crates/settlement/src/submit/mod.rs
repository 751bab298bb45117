//! The fourth stage: submits each certificate in one transaction.
//!
//! It first dry-runs the submission at the latest block ([`trial`]). One that would revert or settle nothing is not
//! sent, nor is one whose [`pin`] was replaced, and the reason is recorded. Submissions follow the state machine of [`ditto_tx::Stage`], which
//! `docs/spec/submission.md` describes, and each is on disk before it is sent. Several are prepared at once, while nonces
//! are assigned one at a time ([`Account`]), and only while the chain has room ([`Backlog`]).
//! An order is tried once, and waits only briefly for its pin: a [`SubmitError`]
//! goes to the stage that watches the chain ([`crate::confirm`]), which sends orders to retry, to raise the fee, to
//! cancel, and to fill a nonce gap.
//!
//! The checks of one certificate take one round trip to the endpoint, and sending takes another. So that a burst
//! needs fewer requests, workers share the reads that do not depend on the certificate, and make them once for each
//! head: the gas terms, the suggested tip, the submitter's nonce, balance and code, and the free space in recent
//! blocks.

mod at_head;
mod backlog;
pub mod call;
mod error;
pub mod gas;
mod nonce_order;
mod order;
pub(crate) mod pin;
mod preflight;
mod pricing;
mod replace;
mod reverting;
pub(crate) mod right_of_way;
mod skipped;
mod stranded;
mod terms;
mod trial;
mod turns;
mod worth;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use alloy::eips::BlockId;
use alloy::primitives::{B256, Bytes, U256};
pub use at_head::AtHead;
pub use backlog::Backlog;
use backlog::{Bid, ChainView};
use ditto_chain::{ContractsConfig, EthCall, Heads, Rpc, RpcError, head_arrival};
use ditto_daemon::stage::{Deadline, Handler, Outbox, Outcome};
use ditto_protocol::clock::SlotClock;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::compressed_bytes;
use ditto_tx::{
    Account, Broadcast, Call, NextBlock, NodeReply, NonceGuard, NonceUser, Pool, Private, Stage, Store, Submission,
    TransmitError, Transmitter, release_nonce, upfront_cost,
};
pub use error::SubmitError;
use futures::future::OptionFuture;
use metrics::counter;
pub use order::{InFlight, Obstruction, Order, Watch};
use preflight::Preflight;
use pricing::Offer;
pub use right_of_way::{ContractDeadline, NoTurn, RightOfWay};
pub(crate) use skipped::is_as_large;
use terms::Terms;
use tracing::{Instrument, Span};

pub use self::right_of_way::rank_among_attesters;
use crate::batch::{Certified, PartId};
use crate::block_times::{BlockTimes, is_too_late};
use crate::config::SubmissionConfig;
use crate::ledger::{Ledger, LedgerError};

/// Most times that one order replaces a nonce that the endpoint reports as used.
const NONCE_TRIES: usize = 4;
/// A certificate waits for earlier ones for at most a slot divided by this.
const ORDER_WAIT_DIVISOR: u32 = 4;
/// An aggregator counts as at work for this long after a transaction, as far as nodes have the state. A run on a rollup is
/// attempted twice in that time.
const AT_WORK: Duration = Duration::from_secs(36);

pub struct Submit {
    /// The target chain.
    pub rpc: Arc<Rpc>,
    /// The target chain's heads.
    pub heads: Heads,
    /// The contract that is called, and those that it calls.
    pub contracts: ContractsConfig,
    /// The domain of all signatures.
    pub domain: SigningDomain,
    /// Sends transactions.
    pub broadcast: Broadcast,
    /// The submitter's account.
    pub account: Arc<Account>,
    /// Fees and limits.
    pub config: SubmissionConfig,
    /// When this node may submit.
    pub right_of_way: RightOfWay,
    /// The time from which nodes other than the aggregator may submit.
    pub deadline: ContractDeadline,
    /// Whether an endpoint has refused a transaction because of its total fee.
    pub capped: AtomicBool,
    /// The priority fee that the nodes suggest, in wei per gas.
    pub offered: AtHead<U256>,
    /// The contract's gas terms.
    pub gas_terms: Terms,
    /// Holds certificates back while the chain is full.
    pub backlog: Backlog,
    /// Records the submissions.
    pub ledger: Ledger,
    /// The slot clock.
    pub clock: SlotClock,
    /// The stage that looks for the receipts.
    pub confirm: Outbox<Watch>,
}

/// Stores a submission in the ledger, under its part of a batch.
struct LedgerStore<'a> {
    ledger: &'a Ledger,
    /// `None` for a transaction that only fills a nonce gap.
    part: Option<PartId>,
}

impl Store for LedgerStore<'_> {
    type Error = LedgerError;

    async fn save(&self, submission: &Submission) -> Result<(), LedgerError> {
        match self.part {
            Some(id) => self.ledger.submit(id, submission).await,
            // A lost transaction that only fills a gap leaves the gap, which is found again after a crash.
            None => Ok(()),
        }
    }
}

impl Handler for Submit {
    type Item = Order;
    const OUTCOMES: &'static [Outcome] = &["sent", "hindered", "replaced", "cancelled", "filled", "not_replaced"];

    async fn handle(&self, order: Order, _deadline: Deadline) -> Outcome {
        // Log lines name the batch, whichever of the three senders the order came from.
        let span = match &order {
            Order::Submit { certified, .. } => certified.span(),
            Order::Replace(flight) | Order::Cancel(flight, _) => flight.span(),
            Order::Fill { .. } => Span::none(),
        };
        self.execute(order).instrument(span).await
    }
}

impl Submit {
    async fn execute(&self, order: Order) -> Outcome {
        match order {
            Order::Submit { certified, attempt } => match self.submit(&certified, attempt).await {
                Ok(submission) => {
                    count("sent");
                    certified.record_step("sent", self.clock.now_ms());
                    self.watch(Watch::Flight(InFlight { certified: Some(certified), submission })).await;
                    "sent"
                }
                Err(cause) => {
                    counter!("ditto_aggregator_hindrances_total", "hindrance" => cause.label()).increment(1);
                    self.watch(Watch::Unsent { certified, attempt, cause }).await;
                    "hindered"
                }
            },
            Order::Replace(flight) => self.replace(flight, None).await,
            Order::Cancel(flight, obstruction) => self.replace(flight, Some(obstruction)).await,
            Order::Fill { nonce } => self.fill(nonce).await,
        }
    }

    async fn submit(&self, certified: &Arc<Certified>, attempt: u32) -> Result<Submission, SubmitError> {
        self.ensure_in_time(certified)?;
        self.ensure_recent_head()?;
        let place = self.backlog.order.join(certified.batch.id, certified.batch.valid_until());
        // Before the checks, which would otherwise age meanwhile.
        self.wait_for_earlier(place.until_no_gap()).await;
        let mut place = Some(place);
        let turn = self.ensure_may_submit(certified).await?;
        let data = call::submit(certified);
        if self.backlog.skipped.holds_back(self.clock.now_ms() / 1_000, || compressed_bytes(&data)) {
            return Err(SubmitError::ChainFull { head: self.heads.latest().map_or(0, |head| head.number) });
        }
        let inherited = match turn {
            Some(turn) => self.ensure_standby_is_needed(certified, turn, &data).await?,
            None => None,
        };
        if let Some(bid) = self.backlog.held(certified.id()) {
            let view = self.view().await?;
            let nonce = self.backlog.unmined.stranded().map(|(nonce, _)| nonce).or(self.account.next_nonce());
            self.ensure_room(certified, &view, nonce.unwrap_or_default(), bid, inherited)?;
        }
        for _ in 0..NONCE_TRIES {
            let check_turn = self.backlog.turns.wait(&self.rpc).await;
            self.ensure_in_time(certified)?;
            // Repeated for every nonce: one of our transactions may have been mined although its answer was lost.
            let pin_checked_at = Instant::now();
            // A standby's first look at the pool has aged while it waited for its turn.
            let pool_check = OptionFuture::from(turn.map(|turn| self.ensure_not_pending_elsewhere(turn, &data)));
            let (checked, pending) = tokio::join!(self.preflight(certified, &data), pool_check);
            drop(check_turn);
            // Its operations may have expired meanwhile, which is no refusal by the chain.
            self.ensure_in_time(certified)?;
            let Preflight { view, trial, tip, next_block } = checked?;
            pending.transpose()?;
            let sender = view.sender;
            let gas = trial.gas;
            let fees = self.first_fees(certified, &trial, &view.space, tip)?;
            self.ensure_covers_base_fee(certified, &trial)?;
            self.ensure_worthwhile(certified, &trial, fees, &view)?;
            let ceiling = self.ceiling(&trial);
            let call = Call::new(self.contracts.attestation_center, data.clone(), gas);
            let needed = upfront_cost(&self.account, &call, fees);
            if sender.balance < needed {
                return Err(SubmitError::Funds { submitter: self.account.address(), balance: sender.balance, needed });
            }
            if let Some(place) = &place {
                self.wait_for_earlier(place.until_first(next_block.is_some())).await;
            }
            let guard = self.account.turn(&self.rpc).await?;
            drop(place.take());
            pin::ensure_still_canonical(&self.rpc, &self.heads, certified, pin_checked_at).await?;
            // The simulation and the wait for a nonce may have taken the rest of the validity.
            self.ensure_in_time(certified)?;
            // Takes over a stranded transaction's nonce, if the fees can outbid it.
            let takeover = self.backlog.unmined.stranded().and_then(|(nonce, last)| {
                let fees = Pool::new(&self.rpc).replacement(self.fee_rule(ceiling), fees, &last, gas)?;
                Some((nonce, fees))
            });
            let (nonce, fees) = takeover.unwrap_or((guard.nonce(), fees));
            // An endpoint without state overrides does not report the gas used.
            let bid = Bid {
                gas_limit: gas,
                gas_used: if trial.used == 0 { gas / 2 } else { trial.used },
                tip: fees.priority,
            };
            self.ensure_room(certified, &view, nonce, bid, inherited)?;
            // A builder executes a bundle in order, without a pool.
            if next_block.is_none()
                && let Err(reason) = sender.admit(&self.account, nonce, needed)
            {
                if self.backlog.held(certified.id()).is_none() {
                    tracing::warn!(%reason, "a certificate waits for an earlier transaction");
                }
                return Err(self.backlog.hold(certified, bid, view.head.number));
            }
            self.backlog.sent(nonce, bid);
            let mut submission = Submission::prepared(nonce, gas, attempt);
            // A stranded nonce counts as free until the transaction is sent, so others wait for that.
            let (guard, held_guard) = if nonce == guard.nonce() { (Some(guard), None) } else { (None, Some(guard)) };
            let reply = self
                .transmit(Some(certified.id()), guard, &mut submission, &call, Offer { fees, ceiling }, next_block)
                .await?;
            let is_new_nonce = held_guard.is_none();
            drop(held_guard);
            if reply == NodeReply::NonceTaken && !self.is_own_nonce(&submission).await? {
                tracing::warn!(nonce, "another transaction has used the nonce; trying the next one");
                continue;
            }
            if reply == NodeReply::TooDear {
                self.capped.store(true, Ordering::Relaxed);
            }
            let refusal = match reply {
                NodeReply::TooDear => Some(SubmitError::TooDear { gas, fee: fees.max }),
                // The pool has transactions that this process does not know, such as those from before a restart.
                NodeReply::NoFunds => Some(SubmitError::ChainFull { head: view.head.number }),
                _ => None,
            };
            // A stranded transaction is still in the pool, so its nonce needs a cancellation in the end.
            if is_new_nonce && let Some(refusal) = refusal {
                self.withdraw(certified.id(), submission).await?;
                return Err(refusal);
            }
            tracing::debug!(
                attempt, nonce = submission.nonce, gas, max_fee_wei = fees.max, ?reply,
                tx = %submission.last_hash(), "submitted"
            );
            return Ok(submission);
        }
        Err(SubmitError::Nonce)
    }

    /// Limits a wait for earlier certificates. A timeout is no error: they may never come, while this one ages.
    async fn wait_for_earlier(&self, earlier: impl Future<Output = ()>) {
        let slot_part = Duration::from_secs(self.clock.schedule().slot_seconds) / ORDER_WAIT_DIVISOR;
        let max_wait = Duration::from_millis(self.config.retry_ms).min(slot_part);
        drop(tokio::time::timeout(max_wait, earlier).await);
    }

    /// The chain's room at the latest block.
    async fn view(&self) -> Result<Arc<ChainView>, SubmitError> {
        let head = self.heads.latest().ok_or_else(|| SubmitError::Node("no endpoint has answered yet".into()))?;
        Ok(self.backlog.view(&self.rpc, &self.account, head).await?)
    }

    /// Checks that pools accept a transaction with this nonce, and that blocks have room for it in time.
    fn ensure_room(
        &self,
        certified: &Certified,
        view: &ChainView,
        nonce: u64,
        bid: Bid,
        inherited: Option<u64>,
    ) -> Result<(), SubmitError> {
        let remaining_ms = certified.batch.valid_until().saturating_mul(1000).saturating_sub(self.clock.now_ms());
        let fits = nonce.saturating_sub(view.sender.mined) < self.config.max_in_flight
            && self.backlog.has_room(view, nonce, bid, Duration::from_millis(remaining_ms), inherited);
        if fits { Ok(()) } else { Err(self.backlog.hold(certified, bid, view.head.number)) }
    }

    /// Checks that no other submitter is at work, which usually saves a standby the simulation. Returns its inherited gas.
    async fn ensure_standby_is_needed(
        &self,
        certified: &Certified,
        turn: u64,
        data: &Bytes,
    ) -> Result<Option<u64>, SubmitError> {
        if let Some(arrival) = head_arrival(&self.heads) {
            let wait = BlockTimes::from_heads(&self.heads).stagger(turn, arrival.elapsed(), self.clock.now_ms());
            if !wait.is_zero() {
                tokio::time::sleep(wait).await;
            }
        }
        let (view, pending) = tokio::join!(self.view(), self.ensure_not_pending_elsewhere(turn, data));
        let view = view?;
        self.ensure_aggregator_had_a_block(certified, &view).await?;
        self.ensure_sole_submitter(certified, &view).await?;
        pending?;
        Ok(self.inherited_gas(turn, &view).await)
    }

    /// A batch may arrive after the deadline. An aggregator that is at work then still gets the next block, because a standby
    /// with a late endpoint would not see its transaction.
    async fn ensure_aggregator_had_a_block(&self, certified: &Certified, view: &ChainView) -> Result<(), SubmitError> {
        let batch = &certified.batch;
        let next_second = batch.seen_ms / 1_000 + 1;
        let aggregator = batch.proposed.proposal.aggregator;
        if view.head.timestamp < next_second && view.is_sending(&self.rpc, aggregator, AT_WORK).await? {
            return Err(SubmitError::NotYet(next_second));
        }
        Ok(())
    }

    /// On a crowded chain, standbys take turns of one slot. During its own, a standby may use the gas of those before it.
    async fn inherited_gas(&self, turn: u64, view: &ChainView) -> Option<u64> {
        let end = turn.saturating_add(self.clock.schedule().slot_seconds);
        if view.head.timestamp >= end || !view.space.is_contested() {
            return None;
        }
        let Ok(gas) = view.network_gas(&self.rpc, self.contracts.attestation_center).await else {
            // The standby can still submit, within the room that it has without that gas.
            return None;
        };
        Some(gas)
    }

    /// On a crowded chain a missing batch is most likely waiting for room, and a second submitter would only lengthen
    /// the queue. So only the first standby submits there, and only while the aggregator sends nothing.
    async fn ensure_sole_submitter(&self, certified: &Certified, view: &ChainView) -> Result<(), SubmitError> {
        if !view.space.is_contested() {
            return Ok(());
        }
        let batch = &certified.batch;
        let is_first = self.right_of_way.after_deadline(batch, self.account.address())? == Some(0);
        if is_first && !view.is_sending(&self.rpc, batch.proposed.proposal.aggregator, Duration::ZERO).await? {
            return Ok(());
        }
        Err(SubmitError::ChainFull { head: view.head.number })
    }

    fn is_too_late(&self, certified: &Certified) -> bool {
        is_too_late(&self.rpc, &self.heads, self.clock.now_ms(), certified.batch.valid_until())
    }

    fn ensure_in_time(&self, certified: &Certified) -> Result<(), SubmitError> {
        if self.is_too_late(certified) { Err(SubmitError::TooLate) } else { Ok(()) }
    }

    /// Checks the age of the head. An endpoint that is behind would try the submission on an old state, and return used
    /// nonces.
    fn ensure_recent_head(&self) -> Result<(), SubmitError> {
        let Some(head) = self.heads.latest() else {
            return Err(SubmitError::Node("no endpoint has answered yet".into()));
        };
        let age = (self.clock.now_ms() / 1000).saturating_sub(head.timestamp);
        if age > self.config.max_head_age_seconds { Err(SubmitError::Behind(age)) } else { Ok(()) }
    }

    /// Operators wait until the contract allows them to submit, and then for those before them. Returns the time of
    /// this operator's turn, in Unix seconds.
    async fn ensure_may_submit(&self, certified: &Certified) -> Result<Option<u64>, SubmitError> {
        let batch = &certified.batch;
        let Some(after) = self.right_of_way.after_deadline(batch, self.account.address())? else { return Ok(None) };
        let deadline = self.deadline.seconds(&self.rpc, self.contracts.attestation_center).await?;
        // Measured with the chain's clock, which the contract uses.
        let head = self.heads.latest().map_or(0, |head| head.timestamp);
        right_of_way::not_before(self.clock.schedule(), batch, deadline, after, head).map(Some)
    }

    /// Whether another submitter's transaction with this batch is in the endpoint's pool. If blocks are full or late,
    /// it may still be there when the next submitter's turn comes, and both would be mined. So the next one waits for
    /// it, for at most one slot.
    async fn ensure_not_pending_elsewhere(&self, turn: u64, data: &Bytes) -> Result<(), SubmitError> {
        let head = self.heads.latest().map_or(0, |head| head.timestamp);
        if head >= turn.saturating_add(self.clock.schedule().slot_seconds) {
            return Ok(());
        }
        let call = EthCall::new(self.contracts.attestation_center, data.clone()).sent_by(self.account.address());
        match self.rpc.execute(&call, BlockId::pending()).await {
            Err(RpcError::Reverted(reason)) if call::is_done(&reason) => Err(SubmitError::NotYet(head + 1)),
            // If the endpoint has no pending state, the dry run decides.
            _ => Ok(()),
        }
    }

    /// Ends a submission that no pool has accepted, and gives its nonce to the next one.
    async fn withdraw(&self, id: PartId, submission: Submission) -> Result<(), LedgerError> {
        let ended = Submission { stage: Stage::Expired, ..submission };
        let stored = self.ledger.submit(id, &ended).await;
        release_nonce(&self.account, ended.nonce);
        stored
    }

    fn head(&self) -> Option<B256> {
        self.heads.latest().map(|head| head.hash)
    }

    /// Signs, records and sends a transaction; see [`Transmitter::send`].
    async fn transmit(
        &self,
        batch: Option<PartId>,
        guard: Option<NonceGuard<'_>>,
        submission: &mut Submission,
        call: &Call,
        offer: Offer,
        next_block: Option<NextBlock>,
    ) -> Result<NodeReply, SubmitError> {
        let store = LedgerStore { ledger: &self.ledger, part: batch };
        let rule = self.fee_rule(offer.ceiling);
        let broadcast = &self.broadcast.for_block(next_block);
        let transmitter = Transmitter { account: &self.account, broadcast, store, rule };
        let sent = transmitter.send(guard, submission, call, offer.fees, self.clock.now_ms()).await;
        if let Some(last) = submission.signed.last() {
            self.backlog.unmined.record(submission.nonce, last);
        }
        match sent {
            Ok(response) => Ok(response.reply),
            Err(TransmitError::Key(error)) => {
                tracing::warn!(%error, "cannot sign a transaction");
                Err(SubmitError::Key)
            }
            Err(TransmitError::Store(error)) => Err(error.into()),
        }
    }

    /// Checks whether a nonce that the endpoint reports as used was used by one of the submission's own
    /// transactions. If not, the next nonce is beyond the chain's.
    async fn is_own_nonce(&self, submission: &Submission) -> Result<bool, SubmitError> {
        // Until this is known, the nonce belongs to nobody. If the endpoint is wrong, it is a gap and will be
        // filled.
        self.account.settled(submission.nonce);
        if NonceUser::of(&self.rpc, self.account.address(), submission).await? == NonceUser::Own {
            self.account.used(submission.nonce);
            return Ok(true);
        }
        self.account.taken(self.account.mined(&self.rpc).await?);
        Ok(false)
    }

    async fn watch(&self, watch: Watch) {
        // Refused only when the next stage has ended. The ledger has the submission, and the next start continues
        // it.
        drop(self.confirm.send(watch, Deadline::NONE).await);
    }
}

fn count(outcome: &'static str) {
    counter!("ditto_aggregator_submissions_total", "outcome" => outcome).increment(1);
}
