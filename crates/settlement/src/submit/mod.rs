//! The fourth stage: submits each certificate in one transaction.
//!
//! It first dry-runs the submission at the latest block ([`trial`]). One that would revert or settle nothing is not
//! sent, and the reason is recorded. Submissions follow the state machine of [`ditto_tx::Stage`], which
//! `docs/submission.md` describes, and each is on disk before it is sent. Several are prepared at once, while nonces
//! are assigned one at a time ([`Account`]). An order is tried once and never waits for an endpoint: a [`SubmitError`]
//! goes to the stage that watches the chain ([`crate::confirm`]), which sends orders to retry, to raise the fee, to
//! cancel, and to fill a nonce gap.

mod at_head;
pub mod call;
mod error;
#[doc(hidden)]
pub mod gas;
mod order;
mod right_of_way;
mod trial;
mod worth;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use alloy::primitives::{B256, Bytes, U256};
use ditto_chain::{ContractsConfig, Heads, Request, Rpc, RpcError};
use ditto_protocol::clock::SlotClock;
use ditto_protocol::consent::SigningDomain;
use ditto_runtime::stage::{Deadline, Handler, Outbox, Outcome};
use ditto_tx::{
    Account, Broadcast, Call, FeeRule, Fees, NodeReply, NonceGuard, NonceUser, Store, Submission, TransmitError,
    Transmitter,
};
use metrics::counter;
use serde_json::json;
use tracing::{Instrument, Span};

pub use at_head::AtHead;
pub use error::SubmitError;
pub use order::{InFlight, Order, Watch};
pub use right_of_way::{ContractDeadline, NoTurn, RightOfWay};

use trial::Trial;

use crate::batch::{Certified, PartId};
use crate::config::SubmissionConfig;
use crate::ledger::{Ledger, LedgerError};

/// Most times that one order replaces a nonce that the endpoint reports as used.
const NONCE_TRIES: usize = 4;
/// Most times that one order raises its fee because the endpoint has another transaction with this nonce.
const BUMPS: usize = 7;
/// Number of pauses between blocks that are considered.
const PAUSES: u64 = 4;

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
    /// The account's balance.
    pub balance: AtHead<U256>,
    /// Records the submissions.
    pub ledger: Ledger,
    /// The slot clock.
    pub clock: SlotClock,
    /// The stage that looks for the receipts.
    pub confirm: Outbox<Watch>,
}

/// Stores a submission in the ledger, under its part of a batch.
struct Record<'a>(&'a Ledger, Option<PartId>);

impl Store for Record<'_> {
    type Error = LedgerError;

    async fn save(&self, submission: &Submission) -> Result<(), LedgerError> {
        match self.1 {
            Some(id) => self.0.submit(id, submission).await,
            // A lost transaction that only fills a gap leaves the gap, which is found again after a crash.
            None => Ok(()),
        }
    }
}

impl Handler for Submit {
    type Item = Order;
    const OUTCOMES: &'static [Outcome] = &["sent", "hindered", "replaced", "cancelled", "filled", "not_replaced"];

    async fn handle(&self, order: Order, _deadline: Deadline) -> Outcome {
        // Orders come from three places, and log lines should name none of them but the batch.
        let span = match &order {
            Order::Submit { certified, .. } => certified.span(),
            Order::Replace(flight) => flight.span(),
            Order::Fill { .. } => Span::none(),
        };
        self.carry_out(order).instrument(span).await
    }
}

impl Submit {
    async fn carry_out(&self, order: Order) -> Outcome {
        match order {
            Order::Submit { certified, attempt } => match self.submit(&certified, attempt).await {
                Ok(submission) => {
                    count("sent");
                    self.watch(Watch::Flight(InFlight { certified: Some(certified), submission })).await;
                    "sent"
                }
                Err(hindrance) => {
                    counter!("ditto_aggregator_hindrances_total", "hindrance" => hindrance.label()).increment(1);
                    self.watch(Watch::Unsent { certified, attempt, hindrance }).await;
                    "hindered"
                }
            },
            Order::Replace(flight) => self.replace(flight).await,
            Order::Fill { nonce } => self.fill(nonce).await,
        }
    }

    async fn submit(&self, certified: &Arc<Certified>, attempt: u32) -> Result<Submission, SubmitError> {
        if self.too_late(certified) {
            return Err(SubmitError::TooLate);
        }
        self.is_behind()?;
        let turn = self.ensure_may_submit(certified).await?;
        let data = call::submit(certified);
        if let Some(turn) = turn {
            self.ensure_not_pending_elsewhere(turn, &data).await?;
        }
        for _ in 0..NONCE_TRIES {
            // Repeated for every nonce: one of our transactions may have been mined although its answer was lost.
            let trial = self.attempt(certified, &data).await?;
            let gas = trial.gas;
            let fees = self.fees(gas).await?.within(self.earned_price(&trial), self.config.min_priority_fee_wei);
            self.is_worth_it(certified, &trial, fees)?;
            self.can_pay(gas, fees).await?;
            let guard = self.account.turn(&self.rpc).await?;
            let mut submission = Submission::prepared(guard.nonce(), gas, attempt);
            let call = Call::new(self.contracts.attestation_center, data.clone(), gas);
            let handed = self.push(Some(certified.id()), Some(guard), &mut submission, &call, fees).await?;
            if handed == NodeReply::NonceTaken && !self.is_ours(&submission).await? {
                continue;
            }
            if handed == NodeReply::TooDear {
                // No endpoint has this nonce now, and later ones would wait for it.
                self.capped.store(true, Ordering::Relaxed);
                self.give_up(certified.id(), &mut submission).await;
            }
            tracing::debug!(
                attempt, nonce = submission.nonce, gas, max_fee_wei = fees.max, ?handed,
                tx = %submission.last_hash(), "submitted"
            );
            return Ok(submission);
        }
        Err(SubmitError::Nonce)
    }

    /// Whether its validity is over, or will be over in the next block.
    fn too_late(&self, certified: &Certified) -> bool {
        let until = certified.batch.valid_until();
        until.saturating_mul(1000) <= self.clock.now_ms() || until < self.next_block()
    }

    /// The earliest possible time of the next block: after the shortest of the recent pauses between blocks.
    fn next_block(&self) -> u64 {
        let times = (0..=PAUSES).map_while(|blocks| self.heads.followed_by(blocks)).map(|head| head.timestamp);
        let times: Vec<u64> = times.collect();
        let pause = times.windows(2).map(|pair| pair[0].saturating_sub(pair[1])).min();
        times.first().map_or(0, |latest| latest.saturating_add(pause.unwrap_or_default()))
    }

    /// An endpoint that is behind would try the submission on an old state, and return used nonces.
    fn is_behind(&self) -> Result<(), SubmitError> {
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
        let call = json!({ "from": self.account.address(), "to": self.contracts.attestation_center, "data": data });
        let pending: Result<Bytes, RpcError> =
            self.rpc.ask_for(Request::new("eth_call", &json!([call, "pending"]))).await;
        match pending {
            Err(RpcError::Reverted(reason)) if call::is_done(&reason) => Err(SubmitError::NotYet(head + 1)),
            // If the endpoint has no pending state, the dry run decides.
            _ => Ok(()),
        }
    }

    /// The amount in wei that operations pay above the base fee for each unit of gas of their submission. `None` if
    /// no endpoint answers.
    fn earned_price(&self, trial: &Trial) -> Option<u64> {
        let base = self.heads.latest().map_or(0, |head| head.base_fee);
        let price = trial.earned.checked_div(U256::from(trial.used))?;
        Some(u64::try_from(price.saturating_to::<u128>().saturating_sub(base)).unwrap_or(u64::MAX))
    }

    /// Uses up the nonce of a transaction that no endpoint accepts.
    async fn give_up(&self, id: PartId, submission: &mut Submission) {
        if let Err(error) = self.cancel(Some(id), submission).await {
            tracing::warn!(nonce = submission.nonce, %error, "a transaction that no endpoint accepts is not cancelled yet");
        }
    }

    /// A submission that earns too little may wait for lower fees.
    fn is_worth_it(&self, certified: &Certified, trial: &Trial, fees: Fees) -> Result<(), SubmitError> {
        let base = self.heads.latest().map_or(0, |head| head.base_fee);
        let cost = u128::from(trial.used).saturating_mul(base.saturating_add(u128::from(fees.priority)));
        // An endpoint that cannot try the submission cannot report its cost either.
        if cost == 0 {
            return Ok(());
        }
        let percent =
            u64::try_from(trial.earned.saturating_to::<u128>().saturating_mul(100) / cost).unwrap_or(u64::MAX);
        let slot_seconds = self.clock.schedule().slot_seconds;
        match worth::waits(&self.config, slot_seconds, &certified.batch, percent, self.clock.now_ms()) {
            Some(wait_ms) => Err(SubmitError::Small { percent, wait_ms }),
            None => Ok(()),
        }
    }

    /// The present fees for a transaction with this much gas.
    async fn fees(&self, gas: u64) -> Result<Fees, SubmitError> {
        let offered = self.rpc.ask_for::<U256>(Request::new("eth_maxPriorityFeePerGas", &json!([])));
        let offered = self.offered.get(self.head(), offered).await;
        // Without the method, the lowest configured fee applies. An endpoint that is down is noticed when sending.
        let offered = offered.map_or(0, |fee| u64::try_from(fee).unwrap_or(u64::MAX));
        let (base, ceiling) = (self.heads.latest().map_or(0, |head| head.base_fee), self.config.max_fee_wei);
        // A fee below the base fee is not mined, and would only block a nonce.
        if base > u128::from(ceiling) {
            return Err(SubmitError::Fees { table: self.right_of_way.table(), base, ceiling });
        }
        let fees = Fees::now(base, offered, self.config.min_priority_fee_wei, ceiling).for_gas(gas, base);
        if self.capped.load(Ordering::Relaxed) && fees.are_too_dear_for(gas) {
            return Err(SubmitError::TooDear { gas, fee: fees.max });
        }
        Ok(fees)
    }

    fn head(&self) -> Option<B256> {
        self.heads.latest().map(|head| head.hash)
    }

    /// Checked before a nonce is taken: without funds, all further transactions would wait.
    async fn can_pay(&self, gas: u64, fees: Fees) -> Result<(), SubmitError> {
        let submitter = self.account.address();
        let asked = json!([submitter, "latest"]);
        let asked = || self.rpc.ask_for::<U256>(Request::new("eth_getBalance", &asked));
        let mut balance = self.balance.get(self.head(), asked()).await?;
        let needed = U256::from(gas).saturating_mul(U256::from(fees.max));
        if balance < needed {
            // It may have got funds since then.
            balance = asked().await?;
        }
        if balance < needed { Err(SubmitError::Funds { submitter, balance, needed }) } else { Ok(()) }
    }

    fn fee_rule(&self) -> FeeRule {
        let SubmissionConfig { fee_bump_percent, max_fee_wei, .. } = self.config;
        FeeRule { bump_percent: fee_bump_percent, ceiling: max_fee_wei, underpriced_retries: BUMPS }
    }

    /// Signs, records and sends a transaction; see [`Transmitter::send`].
    async fn push(
        &self,
        batch: Option<PartId>,
        guard: Option<NonceGuard<'_>>,
        submission: &mut Submission,
        call: &Call,
        fees: Fees,
    ) -> Result<NodeReply, SubmitError> {
        let (store, rule) = (Record(&self.ledger, batch), self.fee_rule());
        let transmitter = Transmitter { account: &self.account, broadcast: &self.broadcast, store, rule };
        match transmitter.send(guard, submission, call, fees, self.clock.now_ms()).await {
            Ok(response) => Ok(response.reply),
            Err(TransmitError::Key) => Err(SubmitError::Key),
            Err(TransmitError::Store(error)) => Err(error.into()),
        }
    }

    /// Uses up the submission's nonce, at the present fees.
    async fn cancel(&self, batch: Option<PartId>, submission: &mut Submission) -> Result<NodeReply, SubmitError> {
        let call = Call::cancel(self.account.address());
        let fees = self.fees(call.gas).await?;
        self.push(batch, None, submission, &call, fees).await
    }

    /// Checks whether a nonce that the endpoint reports as used was used by one of the submission's own
    /// transactions. If not, the next nonce is beyond the chain's.
    async fn is_ours(&self, submission: &Submission) -> Result<bool, SubmitError> {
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

    async fn replace(&self, mut flight: InFlight) -> Outcome {
        let outcome = self.replaced(&mut flight).await;
        self.watch(Watch::Flight(flight)).await;
        outcome
    }

    async fn replaced(&self, flight: &mut InFlight) -> Outcome {
        let nonce = flight.submission.nonce;
        let Some(last) = flight.submission.signed.last().cloned() else { return "not_replaced" };
        let wanted = match &flight.certified {
            Some(certified) if !last.cancels => self.is_wanted(certified, flight.submission.gas).await,
            _ => None,
        };
        let call = wanted.unwrap_or_else(|| Call::cancel(self.account.address()));
        let (batch, ceiling) = (flight.batch(), self.config.max_fee_wei);
        // If the base fee exceeds the ceiling, a higher fee does not help.
        let fees = self.fees(call.gas).await.ok();
        let fees = fees.and_then(|fees| self.fee_rule().replacement(fees, &last, call.gas));
        let Some(fees) = fees else {
            tracing::warn!(
                nonce,
                max_fee_wei = last.max_fee,
                ceiling,
                "stuck transaction already pays the maximum (`{}.max_fee_wei`, or one coin in total)",
                self.right_of_way.table()
            );
            return "not_replaced";
        };
        if let Err(error) = self.push(batch, None, &mut flight.submission, &call, fees).await {
            tracing::error!(nonce, %error, "cannot send a replacement");
            return "not_replaced";
        }
        let outcome = if call.cancels { "cancelled" } else { "replaced" };
        count(outcome);
        let tx = flight.submission.last_hash();
        tracing::warn!(nonce, %tx, max_fee_wei = fees.max, outcome, "replaced a stuck transaction");
        outcome
    }

    /// The transaction with which a stuck submission is replaced; `None` when it is too late, or when it would
    /// settle nothing any more.
    async fn is_wanted(&self, certified: &Certified, gas: u64) -> Option<Call> {
        if self.too_late(certified) {
            return None;
        }
        let data = call::submit(certified);
        match self.attempt(certified, &data).await {
            Err(hindrance) if hindrance.is_of_the_chain() => {
                tracing::info!(%hindrance, "a stuck submission is not needed any more");
                None
            }
            // If no endpoint responds, the transaction stays unchanged.
            _ => Some(Call::new(self.contracts.attestation_center, data, gas)),
        }
    }

    /// Uses up a nonce that nothing else will use.
    async fn fill(&self, nonce: u64) -> Outcome {
        let mut submission = Submission::prepared(nonce, Call::CANCEL_GAS, 1);
        match self.cancel(None, &mut submission).await {
            // The gap is closed, whichever transaction used the nonce.
            Ok(NodeReply::NonceTaken) => "not_replaced",
            Ok(_) => {
                count("filled");
                tracing::warn!(nonce, "filled a gap among the nonces");
                self.account.used(nonce);
                self.watch(Watch::Flight(InFlight { certified: None, submission })).await;
                "filled"
            }
            Err(error) => {
                tracing::warn!(nonce, %error, "cannot fill a gap among the nonces yet");
                "not_replaced"
            }
        }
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

// Released names.
#[doc(hidden)]
pub use SubmitError as Hindrance;
