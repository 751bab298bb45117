//! Transactions of the account that another process left pending, such as an earlier attempt of the same command.
//!
//! A transaction is the command's own if the call is the same, or if the arguments, the directory and the `DITTO_`
//! variables are. A command waits for any other pending transaction of its key, and sends only if none of them made the
//! same call. If a single one is still pending after 30 seconds, the command asks on the terminal whether to replace
//! it. `--yes` does not answer that question.

use std::collections::BTreeMap;
use std::ops::Range;

use alloy::eips::BlockId;
use alloy::primitives::{Address, B256, Bytes, U64, U256};
use anyhow::{Context, bail};
use ditto_chain::{LATEST, Request, Rpc, RpcError, Transaction};
use ditto_host::{Instant, sleep};
use serde::Deserialize;

use super::{Intent, Sender, TRIES};
use crate::lookup::{self, Search};
use crate::pool::Pool;
use crate::submission::{Signed, Submission};
use crate::{Fees, NodeReply, Response};

/// Most pending transactions that are noted at once. Pools keep 16 executable ones per account by default.
const MOST_PENDING: usize = 64;
/// The user is asked about an unknown transaction after this many checks: more than two blocks of Ethereum.
const CHECKS_BEFORE_ASKING: u32 = 3;

/// A submission with the nonce of an earlier transaction, so that only one of the two can be mined.
pub(super) struct Continued {
    pub submission: Submission,
    /// The earlier transaction, if it is part of the submission although it has other data.
    pub rival: Option<B256>,
}

/// Whether a transaction makes this call.
pub(super) fn fulfils(sent: &Transaction, intent: &Intent) -> bool {
    sent.to == Some(intent.to) && sent.value == intent.value && sent.input == intent.data
}

fn continued(sent: &Transaction, intent: &Intent, nonce: u64, gas: u64) -> Continued {
    Continued { submission: adopt(sent, nonce, gas), rival: (!fulfils(sent, intent)).then_some(sent.hash) }
}

/// A submission that continues a transaction. Its signed bytes are unknown, so it can be replaced but not sent again.
pub(super) fn adopt(sent: &Transaction, nonce: u64, gas: u64) -> Submission {
    let fee = |fee: Option<U256>| fee.or(sent.gas_price).unwrap_or_default().saturating_to();
    let max_fee = fee(sent.max_fee_per_gas);
    let priority_fee = fee(sent.max_priority_fee_per_gas);
    let signed = Signed { hash: sent.hash, raw: Bytes::new(), max_fee, priority_fee, at_ms: 0, cancels: false };
    Submission { signed: vec![signed], ..Submission::prepared(nonce, gas, 1) }
}

/// The nonces that were seen pending, and that this sender did not use.
#[derive(Debug, Default)]
pub(super) struct Earlier {
    /// Each with its transaction, once that is mined and found.
    nonces: BTreeMap<u64, Option<Transaction>>,
    /// Pending nonces below this one are noted already, or this sender's own.
    next: u64,
}

impl Earlier {
    pub fn note_pending(&mut self, pending: Range<u64>) {
        let new = pending.start.max(self.next)..pending.end;
        self.nonces.extend(new.take(MOST_PENDING).map(|nonce| (nonce, None)));
        self.next = self.next.max(pending.end);
    }

    pub fn note_own(&mut self, nonce: u64) {
        self.nonces.remove(&nonce);
        self.next = self.next.max(nonce.saturating_add(1));
    }
}

/// The nonces of the account's pending transactions.
pub(super) async fn pending(rpc: &Rpc, address: Address) -> Result<Range<u64>, RpcError> {
    let requests = vec![Request::nonce(address, LATEST), Request::nonce(address, BlockId::pending())];
    let mut answers = rpc.ask_all(requests).await.into_iter();
    Ok(rpc.decode::<U64>(answers.next())?.to()..rpc.decode::<U64>(answers.next())?.to())
}

impl Sender {
    /// The earlier transaction that makes the same call or comes from the same command, if there is one.
    ///
    /// Without one in the pool, waits until all earlier transactions are mined: many endpoints do not show their
    /// pool, and a transaction with other bytes may have the same purpose.
    pub(super) async fn earlier_attempt(&self, intent: &Intent, gas: u64) -> anyhow::Result<Option<Continued>> {
        let what = &intent.what;
        let address = self.address();
        let pending = pending(&self.rpc, address).await.with_context(|| format!("{what}: cannot fetch the nonce"))?;
        let earlier = {
            let mut earlier = self.earlier.lock();
            earlier.note_pending(pending);
            earlier.nonces.clone()
        };
        if earlier.is_empty() {
            return Ok(None);
        }
        if let Some(own) = self.recorded(intent).await
            && let Some(nonce) = own.nonce.map(|nonce| nonce.to()).filter(|nonce| earlier.contains_key(nonce))
        {
            return Ok(Some(continued(&own, intent, nonce, gas)));
        }
        let pool = self.pooled_transactions(earlier.keys().copied().collect()).await;
        if let Some((nonce, same)) = pool.iter().find(|(_, transaction)| fulfils(transaction, intent)) {
            return Ok(Some(continued(same, intent, *nonce, gas)));
        }
        if earlier.values().any(Option::is_none) {
            (self.attempts.tell)(&format!("not sent yet: waiting for an earlier transaction of {address}"));
        }
        let deadline = Instant::now() + self.timing.timeout;
        // Only a single transaction is displaced: among several, another one may make the same call.
        if earlier.len() == 1
            && let Some((&nonce, None)) = earlier.first_key_value()
            && self.may_displace(nonce).await
        {
            return Ok(Some(Continued { submission: self.displace(intent, nonce, gas).await?, rival: None }));
        }
        for (nonce, mined) in earlier {
            let transaction = match mined {
                Some(transaction) => transaction,
                None => self.await_earlier(what, nonce, deadline).await?,
            };
            if fulfils(&transaction, intent) {
                return Ok(Some(continued(&transaction, intent, nonce, gas)));
            }
            self.earlier.lock().nonces.insert(nonce, Some(transaction));
        }
        match self.estimate(intent).await {
            Err(RpcError::Reverted(_)) => bail!(
                "{what}: not sent, because it fails after an earlier transaction of {address}, which may have done \
                 the same. Run the command again to see what is left"
            ),
            estimate => estimate.map(|_| None).with_context(|| format!("{what}: not sent")),
        }
    }

    /// The recorded transaction of an earlier attempt at this intent, if the endpoint still has it.
    async fn recorded(&self, intent: &Intent) -> Option<Transaction> {
        let record = self.attempts.read()?;
        let found = self.by_hash(&record.hashes).await?;
        (fulfils(&found, intent) || record.purpose == self.attempts.purpose(intent)).then_some(found)
    }

    /// The last of the account's transactions with these hashes that the endpoint returns. A pool forgets one that was
    /// replaced.
    pub(super) async fn by_hash(&self, hashes: &[B256]) -> Option<Transaction> {
        let request = |hash: &B256| Request::transaction(*hash);
        let answers = self.rpc.ask_all(hashes.iter().rev().map(request).collect()).await;
        // An error counts like `null`: the endpoint does not show that transaction.
        let mut found = answers.into_iter().filter_map(|answer| self.rpc.decode::<Transaction>(Some(answer)).ok());
        found.find(|transaction| transaction.from == self.address())
    }

    /// Whether an unknown transaction stays pending, and the user agrees to lose it.
    async fn may_displace(&self, nonce: u64) -> bool {
        let question = format!(
            "The transaction of {} with nonce {nonce} is still pending, and this command has to wait for it. It may come \
             from a wallet or another command. Replace it, so that it never executes?",
            self.address()
        );
        let deadline = Instant::now() + self.timing.stuck * CHECKS_BEFORE_ASKING;
        if self.is_mined_by(nonce, deadline).await || !(self.attempts.ask)(&question) {
            return false;
        }
        let is_too_late = self.is_mined_by(nonce, Instant::now()).await;
        if is_too_late {
            (self.attempts.tell)("that transaction was mined meanwhile, so it is not replaced");
        }
        !is_too_late
    }

    /// Outbids a transaction whose fees are unknown: doubles the tip until the pool accepts the replacement.
    async fn displace(&self, intent: &Intent, nonce: u64, gas: u64) -> anyhow::Result<Submission> {
        let mut fees = self.first_fees(gas);
        let ceiling = self.rule().ceiling.min(Pool::new(&self.rpc).cap.most_fee(gas)).max(fees.max);
        loop {
            let mut submission = Submission::prepared(nonce, gas, 1);
            let Response { reply, error } = self.transmit(intent, &mut submission, fees).await?;
            match error {
                Some(_) if reply == NodeReply::Underpriced && fees.priority < ceiling => {
                    fees = Fees { max: ceiling, priority: fees.priority.saturating_mul(2).clamp(1, ceiling) };
                }
                Some(error) if reply != NodeReply::Yes => {
                    let problem =
                        format!("cannot replace the transaction with nonce {nonce}. Look it up before you try again");
                    return Err(error).context(problem).context(intent.what.clone());
                }
                _ => return Ok(submission),
            }
        }
    }

    /// Waits until a nonce is used, or until the deadline. A failed request is repeated, like one that shows it unused.
    async fn is_mined_by(&self, nonce: u64, deadline: Instant) -> bool {
        while !self.rpc.nonce(self.address(), LATEST).await.is_ok_and(|mined| mined > nonce) {
            if Instant::now() >= deadline {
                return false;
            }
            sleep(self.timing.poll).await;
        }
        true
    }

    /// The account's transactions with these nonces, as far as the endpoint shows its pool. Clients differ: geth has
    /// the first of these methods, and anvil the second.
    async fn pooled_transactions(&self, nonces: Vec<u64>) -> BTreeMap<u64, Transaction> {
        #[derive(Default, Deserialize)]
        struct Content {
            pending: BTreeMap<u64, Transaction>,
        }
        let rpc = &self.rpc;
        let address = self.address();
        let mut requests = vec![Request::pool_content(address)];
        for nonce in &nonces {
            requests.push(Request::transaction_with_nonce(address, *nonce));
        }
        let mut answers = rpc.ask_all(requests).await.into_iter();
        // Errors are expected, because an endpoint may have either method or neither.
        let mut content: Content = rpc.decode(answers.next()).unwrap_or_default();
        let mut found = BTreeMap::new();
        for nonce in nonces {
            let transaction = match rpc.decode::<Transaction>(answers.next()) {
                Ok(transaction) => Some(transaction),
                Err(_) => content.pending.remove(&nonce),
            };
            if let Some(transaction) = transaction {
                found.insert(nonce, transaction);
            }
        }
        found
    }

    async fn await_earlier(&self, what: &str, nonce: u64, deadline: Instant) -> anyhow::Result<Transaction> {
        let address = self.address();
        if !self.is_mined_by(nonce, deadline).await {
            bail!(
                "{what}: not sent, because an earlier transaction of {address} with nonce {nonce} is still pending. \
                 Replace it from a wallet, or agree to that on a terminal. A repeated command replaces its own, if it \
                 could write to $XDG_STATE_HOME or ~/.local/state"
            );
        }
        self.mined_with(nonce).await.with_context(|| {
            format!(
                "{what}: not sent, because an earlier transaction of {address} with nonce {nonce} was mined \
                 meanwhile. Look it up before you try again"
            )
        })
    }

    /// The account's mined transaction with this nonce, if it is in a recent block.
    pub(super) async fn mined_with(&self, nonce: u64) -> Option<Transaction> {
        let address = self.address();
        for _ in 0..TRIES {
            match lookup::block_using::<Transaction>(&self.rpc, address, nonce, true).await {
                Search::Found(all) => {
                    return all.into_iter().find(|tx| tx.from == address && tx.nonce == Some(U64::from(nonce)));
                }
                Search::Older => return None,
                Search::Unknown => sleep(self.timing.poll).await,
            }
        }
        None
    }
}
