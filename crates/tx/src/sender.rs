//! Sends the transactions of one account, one after the other.
//!
//! Another process may use the same key: a standby operator submits with its delegated signer while `ditto-operator
//! activate` runs beside it. A transaction whose nonce was taken is signed again with a fresh one. Within one
//! process, one owner assigns the nonces, and every sender gets them from it ([`Sender::sharing`]).
//!
//! A repeated command continues the pending transaction of its earlier attempt (`earlier.rs`).

mod attempts;
mod earlier;
mod follow;
mod lagging;

use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockId;
use alloy::primitives::{Address, B256, U256};
use alloy::rpc::types::TransactionReceipt;
use alloy::signers::local::PrivateKeySigner;
use anyhow::{Context, anyhow, bail};
use attempts::{Attempts, Recorder};
pub use ditto_chain::Intent;
use ditto_chain::{EthCall, LATEST, Rpc, RpcError};
use ditto_host::{Instant, now_ms, sleep};
use ditto_protocol::FeeCap;
use earlier::{Continued, Earlier};
use parking_lot::Mutex;

use crate::account::upfront_cost;
use crate::pool::{Pool, SenderState};
use crate::{
    Account, Broadcast, Call, FeeRule, Fees, NodeReply, NonceGuard, NonceUser, Response, Signed, Signer, Submission,
    Transmitter,
};

/// Most signatures of one transaction when others take its nonces, and most tries of a search.
const TRIES: usize = 5;
/// Fee increase of a replacement, in percent. Three replacements nearly reach the ceiling.
const BUMP_PERCENT: u64 = 25;
/// A replacement offers at most this many times the fee that the user was shown.
const CEILING_FACTOR: u64 = 2;
/// Explains that ceiling where a command shows a cost.
pub const REPLACEMENT_NOTE: &str = "a transaction that gets stuck is replaced, at up to twice the gas price";
/// EIP-7825: most gas of one transaction.
pub const TRANSACTION_GAS: u64 = ditto_protocol::network::NetworkConfig::TRANSACTION_GAS;

#[derive(Clone, Copy, Debug)]
struct Timing {
    /// Pause between two queries for a receipt, and before asking for a fresh nonce.
    poll: Duration,
    /// Pause between two checks whether the transaction is stuck.
    stuck: Duration,
    /// Longest wait for a transaction to be mined.
    timeout: Duration,
}

const TIMING: Timing =
    Timing { poll: Duration::from_millis(250), stuck: Duration::from_secs(10), timeout: Duration::from_secs(180) };

/// A transaction that an endpoint accepted.
#[derive(Clone, Copy, Debug)]
pub struct Sent {
    pub hash: B256,
    pub nonce: u64,
}

/// The address that pays for transactions. Their cost can be estimated without its key.
#[derive(Clone)]
pub struct Payer {
    rpc: Arc<Rpc>,
    address: Address,
    base_fee: u128,
    fees: Fees,
    /// The block of the last transaction that its sender has seen mined.
    mined_in: Arc<Mutex<Option<u64>>>,
}

impl Payer {
    /// Reads the chain's gas prices for this address.
    pub async fn new(rpc: Arc<Rpc>, address: Address, base_fee: u128) -> Self {
        let asked = rpc.suggested_tip().await;
        // Some clients lack the method. A tip of one gwei is enough on every chain.
        let priority = asked.map_or(1_000_000_000, |wei| wei.saturating_to());
        let fees = Fees::now(base_fee, priority, 0, u64::MAX);
        Self { rpc, address, base_fee, fees, mined_in: Arc::default() }
    }

    #[must_use]
    pub fn address(&self) -> Address {
        self.address
    }

    #[must_use]
    pub fn fees(&self) -> Fees {
        self.fees
    }

    /// Its balance, in wei.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn balance(&self) -> Result<U256, RpcError> {
        self.rpc.balance(self.address, LATEST).await
    }

    /// Estimates a transaction's gas, and adds a fifth.
    ///
    /// # Errors
    /// When the transaction would fail.
    pub async fn estimate(&self, intent: &Intent) -> Result<u64, RpcError> {
        let call = EthCall::new(intent.to, intent.data.clone()).sent_by(self.address).with_value(intent.value);
        let mined_in = *self.mined_in.lock();
        let gas = match mined_in {
            Some(block) => lagging::estimate_after(&self.rpc, &call, block).await?,
            None => self.rpc.estimate_gas(&call, None).await?,
        };
        // The margin must not lift a transaction that fits above the cap.
        let cap = if gas <= TRANSACTION_GAS { TRANSACTION_GAS } else { u64::MAX };
        Ok(gas.saturating_add(gas / 5).min(cap))
    }
}

/// Sends transactions for one key.
pub struct Sender {
    rpc: Arc<Rpc>,
    broadcast: Broadcast,
    payer: Payer,
    /// Signs. Nonces come from `shared`, or else from the endpoint.
    account: Account,
    shared: Option<Arc<Account>>,
    earlier: Mutex<Earlier>,
    attempts: Attempts,
    timing: Timing,
}

impl Sender {
    /// Creates a sender for this chain.
    ///
    /// # Errors
    /// When the endpoint does not return gas prices.
    pub async fn new(rpc: Arc<Rpc>, key: PrivateKeySigner, base_fee: u128) -> anyhow::Result<Self> {
        Self::with_signer(rpc, key.into(), base_fee).await
    }

    /// As [`Self::new`], for a key that may be remote.
    ///
    /// # Errors
    /// As [`Self::new`].
    pub async fn with_signer(rpc: Arc<Rpc>, key: Signer, base_fee: u128) -> anyhow::Result<Self> {
        let payer = Payer::new(rpc.clone(), key.address(), base_fee).await;
        // A transaction that is pending now may be mined while the caller plans or prompts, unseen by its plan. An
        // endpoint that does not answer is reported when sending.
        let mut earlier = Earlier::default();
        earlier.note_pending(earlier::pending(&rpc, key.address()).await.unwrap_or_default());
        let account = Account::with_signer(key, rpc.chain(), []);
        let broadcast = Broadcast::public(rpc.clone());
        Ok(Self {
            rpc,
            broadcast,
            payer,
            account,
            shared: None,
            earlier: Mutex::new(earlier),
            attempts: Attempts::NONE,
            timing: TIMING,
        })
    }

    /// Makes it a command's sender: it records its pending transaction for a repetition, and may ask on the terminal.
    #[must_use]
    pub fn for_command(self) -> Self {
        let name = format!("{}-{}.json", self.rpc.chain(), self.address());
        Self { attempts: Attempts::for_command(&name), ..self }
    }

    /// Makes its estimates see a transaction that was mined in this block.
    #[must_use]
    pub fn after_block(self, block: u64) -> Self {
        *self.payer.mined_in.lock() = Some(block);
        self
    }

    /// The address that it sends from, for estimates.
    #[must_use]
    pub fn payer(&self) -> &Payer {
        &self.payer
    }

    /// Takes nonces from the account that other parts of this process send from, if there is one.
    #[must_use]
    pub fn sharing(self, account: Option<Arc<Account>>) -> Self {
        Self { shared: account, ..self }
    }

    /// Makes its transactions delegate the account to a contract (EIP-7702). Each uses two nonces, so the account must
    /// not be shared.
    #[must_use]
    pub fn delegating(mut self, delegate: Address) -> Self {
        self.account.delegate = Some(delegate);
        self
    }

    /// Address of the sending account.
    #[must_use]
    pub fn address(&self) -> Address {
        self.payer.address
    }

    #[must_use]
    pub fn fees(&self) -> Fees {
        self.payer.fees
    }

    /// The sender's balance, in wei.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn balance(&self) -> Result<U256, RpcError> {
        self.payer.balance().await
    }

    /// Estimates the transaction's gas, and adds a fifth.
    ///
    /// # Errors
    /// When the transaction would fail.
    pub async fn estimate(&self, intent: &Intent) -> Result<u64, RpcError> {
        self.payer.estimate(intent).await
    }

    /// Sends a transaction behind the account's pending ones, and returns as soon as an endpoint accepts it. Unlike
    /// [`Self::send`], this does not look for an earlier attempt, so the call must be harmless when it is repeated.
    ///
    /// # Errors
    /// When no endpoint accepts it. The error names the transaction.
    pub async fn submit(&self, intent: &Intent, gas: u64) -> anyhow::Result<Sent> {
        let submission = self.send_first(intent, gas).await?;
        Ok(Sent { hash: submission.last_hash(), nonce: submission.nonce })
    }

    /// Sends a transaction and waits until the endpoint's latest block has it. A stuck one is replaced, at up to twice [`Self::fees`].
    ///
    /// If another process left a transaction with the same call pending, this waits for that one instead. A sender
    /// that shares an account does not check: the pending transactions are those of its own process.
    ///
    /// # Errors
    /// When the transaction is not accepted, fails, takes too long, or loses its nonce to another one, or when an
    /// earlier transaction stays pending. The error names it.
    pub async fn send(&self, intent: &Intent, gas: u64) -> anyhow::Result<TransactionReceipt> {
        let earlier = if self.shared.is_none() { self.earlier_attempt(intent, gas).await? } else { None };
        let rival = earlier.as_ref().and_then(|earlier| earlier.rival);
        let submission = match earlier {
            Some(Continued { submission, .. }) => {
                let nonce = submission.nonce;
                (self.attempts.tell)(&format!("following transaction {} with nonce {nonce}", submission.last_hash()));
                self.earlier.lock().note_own(nonce);
                submission
            }
            None => self.send_first(intent, gas).await?,
        };
        let nonce = submission.nonce;
        let mined = self.follow(intent, submission).await;
        // Whatever the result: the nonce owner fills a nonce that stays unused.
        if let Some(account) = &self.shared {
            account.settled(nonce);
        }
        let receipt = mined?;
        self.attempts.forget();
        if let Some(block) = receipt.block_number {
            *self.payer.mined_in.lock() = Some(block);
            lagging::await_block(&self.rpc, block, self.timing.poll).await;
        }
        if rival == Some(receipt.transaction_hash) {
            bail!(
                "{}: transaction {} of the earlier attempt was mined first, and nothing else was. Check what it did \
                 before you try again",
                intent.what,
                receipt.transaction_hash
            );
        }
        Ok(receipt)
    }

    /// Whether gas for new state is exempt from the cap on a transaction (EIP-8037).
    async fn has_state_gas(&self) -> Result<bool, RpcError> {
        let head = self.rpc.header(LATEST).await?;
        Ok(self.rpc.storage_price(head.hash).await?.is_dear())
    }

    /// Refuses a gas limit above the cap on one transaction, unless the chain is known to exempt some gas from it.
    async fn check_gas_limit(&self, what: &str, gas: u64) -> anyhow::Result<()> {
        if gas <= TRANSACTION_GAS {
            return Ok(());
        }
        match self.has_state_gas().await {
            Ok(true) => Ok(()),
            Ok(false) => {
                bail!("{what}: it takes {gas} gas, and a transaction may use at most {TRANSACTION_GAS} (EIP-7825)")
            }
            Err(error) => bail!(
                "{what}: it takes {gas} gas, and a transaction may use at most {TRANSACTION_GAS} (EIP-7825). Whether \
                 this chain exempts gas for new state is unknown: {error}"
            ),
        }
    }

    /// Sends the first transaction for an intent, with another nonce if the first is taken.
    async fn send_first(&self, intent: &Intent, gas: u64) -> anyhow::Result<Submission> {
        let what = &intent.what;
        let address = self.address();
        self.check_gas_limit(what, gas).await?;
        let mut fees = self.first_fees(gas);
        let mut tries = 1;
        loop {
            // Until an endpoint has the transaction, no other sender in this process gets a nonce.
            let guard = match &self.shared {
                Some(account) => Some(self.await_pool_room(account, intent, gas, fees).await?),
                None => None,
            };
            let nonce = match &guard {
                Some(guard) => guard.nonce(),
                None => self.rpc.nonce(address, BlockId::pending()).await?,
            };
            let mut submission = Submission::prepared(nonce, gas, 1);
            let Response { reply, error } = self.transmit(intent, &mut submission, fees).await?;
            let user = match reply {
                NodeReply::Yes => NonceUser::Own,
                NodeReply::NonceTaken => self.nonce_user(&submission).await,
                // An endpoint that does not answer may still have accepted it.
                _ if matches!(error, Some(RpcError::Transport { .. })) => NonceUser::Unknown,
                _ => NonceUser::Other,
            };
            let may_retry = matches!(reply, NodeReply::NonceTaken | NodeReply::Underpriced) && tries < TRIES;
            let problem = match user {
                NonceUser::Own => {
                    if let Some(guard) = guard {
                        guard.used();
                    }
                    self.earlier.lock().note_own(nonce);
                    return Ok(submission);
                }
                NonceUser::Unknown => Some(format!(
                    "no endpoint confirmed that it accepted transaction {}; look it up before you send it again",
                    submission.last_hash()
                )),
                NonceUser::Other if reply == NodeReply::TooDear => Some(self.fee_cap_message(gas)),
                NonceUser::Other if may_retry => None,
                NonceUser::Other => Some("the endpoint does not accept the transaction".to_owned()),
            };
            if let Some(problem) = problem {
                let problem = format!("{what}: {problem}");
                return Err(error.map_or_else(|| anyhow!("no answer"), anyhow::Error::new).context(problem));
            }
            if reply == NodeReply::NonceTaken {
                if let Some(guard) = guard {
                    guard.taken(self.rpc.nonce(address, LATEST).await?);
                }
            } else if self.rpc.nonce(address, BlockId::pending()).await? <= nonce {
                // No other transaction has the nonce, so the fee is below the endpoint's minimum.
                if let Some(last) = submission.signed.last()
                    && let Some(higher) = self.replacement(fees, last, gas)
                {
                    fees = higher;
                }
            }
            tries += 1;
            sleep(self.timing.poll).await;
        }
    }

    /// The fees that the user was shown, with less room for a rising base fee if the cap on fees requires that.
    fn first_fees(&self, gas: u64) -> Fees {
        Pool::new(&self.rpc).trim(self.fees(), gas, self.payer.base_fee)
    }

    fn replacement(&self, current: Fees, before: &Signed, gas: u64) -> Option<Fees> {
        Pool::new(&self.rpc).replacement(self.rule(), current, before, gas)
    }

    fn fee_cap_message(&self, gas: u64) -> String {
        let gwei = FeeCap::DEFAULT.most_fee(gas).saturating_sub(self.fees().priority) / 1_000_000_000;
        format!(
            "its {gas} gas exceed the endpoint's cap on one transaction's fee. With the default cap, it fits up to a base \
             fee of {gwei} gwei. Wait for that, or use a node with a higher `--rpc.txfeecap`"
        )
    }

    /// Waits without a nonce until the pool has room behind the transactions of this process's other senders.
    async fn await_pool_room<'a>(
        &self,
        account: &'a Account,
        intent: &Intent,
        gas: u64,
        fees: Fees,
    ) -> anyhow::Result<NonceGuard<'a>> {
        let cost = upfront_cost(account, &intent_call(intent, gas), fees);
        let deadline = Instant::now() + self.timing.timeout;
        loop {
            let state = SenderState::read(&self.rpc, self.address()).await?;
            let guard = account.turn(&self.rpc).await?;
            match state.admit(account, guard.nonce(), cost) {
                Ok(()) => return Ok(guard),
                Err(full) if Instant::now() >= deadline => bail!("{}: not sent, because {full}", intent.what),
                Err(_) => drop(guard),
            }
            sleep(self.timing.poll).await;
        }
    }

    /// Finds the transaction behind a nonce that was reported as used. Behind one provider, one machine may know the
    /// block while another does not yet.
    async fn nonce_user(&self, submission: &Submission) -> NonceUser {
        for _ in 0..TRIES {
            match NonceUser::of(&self.rpc, self.address(), submission).await {
                // A failed request is tried again. After the last try, the caller reports the send's own error.
                Ok(NonceUser::Unknown) | Err(_) => sleep(self.timing.poll).await,
                Ok(user) => return user,
            }
        }
        NonceUser::Unknown
    }

    async fn transmit(&self, intent: &Intent, submission: &mut Submission, fees: Fees) -> anyhow::Result<Response> {
        let call = intent_call(intent, submission.gas);
        if let Some(shared) = &self.shared {
            shared.nonces().reserve(submission.nonce, upfront_cost(shared, &call, fees));
        }
        let store = Recorder { attempts: &self.attempts, intent };
        let transmitter = Transmitter { account: &self.account, broadcast: &self.broadcast, store, rule: self.rule() };
        let sent = transmitter.send(None, submission, &call, fees, now_ms()).await;
        sent.with_context(|| intent.what.clone())
    }

    /// An underpriced first transaction is never outbid at once: the nonce may belong to another process.
    fn rule(&self) -> FeeRule {
        let ceiling = self.fees().max.saturating_mul(CEILING_FACTOR);
        FeeRule { bump_percent: BUMP_PERCENT, ceiling, underpriced_retries: 0 }
    }
}

fn intent_call(intent: &Intent, gas: u64) -> Call {
    Call { value: intent.value, ..Call::new(intent.to, intent.data.clone(), gas) }
}

#[cfg(test)]
mod tests;
