//! Transactions of the account that another process left pending, such as an earlier attempt of the same command.

use std::collections::BTreeMap;
use std::ops::Range;

use alloy::primitives::{Address, B256, Bytes, U64, U256};
use anyhow::{Context, bail};
use ditto_chain::{Request, Rpc, RpcError};
use serde::Deserialize;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::{Intent, Sender, TRIES};
use crate::lookup::{self, Search, decode};
use crate::submission::{Signed, Submission};

/// Most pending transactions that are noted at once. Pools keep 16 executable ones per account by default.
const MOST_PENDING: usize = 64;

/// The fields of a pending or mined transaction that are used. System transactions of rollups omit some.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Transaction {
    hash: B256,
    from: Address,
    nonce: Option<U64>,
    to: Option<Address>,
    value: U256,
    input: Bytes,
    gas_price: Option<U256>,
    max_fee_per_gas: Option<U256>,
    max_priority_fee_per_gas: Option<U256>,
}

impl Transaction {
    /// Whether it makes the same call.
    pub fn fulfils(&self, intent: &Intent) -> bool {
        self.to == Some(intent.to) && self.value == intent.value && self.input == intent.data
    }

    /// A submission that continues it. Its signed bytes are unknown, so it can be replaced but not sent again.
    pub fn adopt(&self, nonce: u64, gas: u64) -> Submission {
        let fee = |fee: Option<U256>| fee.or(self.gas_price).unwrap_or_default().saturating_to();
        let (max_fee, priority_fee) = (fee(self.max_fee_per_gas), fee(self.max_priority_fee_per_gas));
        let signed = Signed { hash: self.hash, raw: Bytes::new(), max_fee, priority_fee, at_ms: 0, cancels: false };
        Submission { signed: vec![signed], ..Submission::prepared(nonce, gas, 1) }
    }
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
    let requests = vec![lookup::count(address, "latest"), lookup::count(address, "pending")];
    let mut answers = rpc.ask_all(requests).await.into_iter();
    Ok(decode::<U64>(rpc, answers.next())?.to()..decode::<U64>(rpc, answers.next())?.to())
}

impl Sender {
    /// The earlier transaction that makes the same call, if there is one.
    ///
    /// Without one in the pool, waits until all earlier transactions are mined: many endpoints do not show their
    /// pool, and a transaction with other bytes may have the same purpose.
    pub(super) async fn earlier_attempt(&self, intent: &Intent, gas: u64) -> anyhow::Result<Option<Submission>> {
        let (what, address) = (&intent.what, self.address());
        let pending = pending(&self.rpc, address).await.with_context(|| format!("{what}: cannot fetch the nonce"))?;
        let earlier = {
            let mut earlier = self.earlier.lock();
            earlier.note_pending(pending);
            earlier.nonces.clone()
        };
        if earlier.is_empty() {
            return Ok(None);
        }
        let pool = self.pool(earlier.keys().copied().collect()).await;
        if let Some((nonce, same)) = pool.iter().find(|(_, transaction)| transaction.fulfils(intent)) {
            return Ok(Some(same.adopt(*nonce, gas)));
        }
        let deadline = Instant::now() + self.timing.timeout;
        for (nonce, known) in earlier {
            let transaction = match known {
                Some(transaction) => transaction,
                None => self.await_earlier(what, nonce, deadline).await?,
            };
            if transaction.fulfils(intent) {
                return Ok(Some(transaction.adopt(nonce, gas)));
            }
            self.earlier.lock().nonces.insert(nonce, Some(transaction));
        }
        let estimate = self.estimate(intent).await;
        estimate
            .with_context(|| format!("{what}: not sent, because it fails after an earlier transaction of {address}"))?;
        Ok(None)
    }

    /// The account's transactions with these nonces, as far as the endpoint shows its pool. Clients differ: geth has
    /// the first of these methods, and anvil the second.
    async fn pool(&self, nonces: Vec<u64>) -> BTreeMap<u64, Transaction> {
        #[derive(Default, Deserialize)]
        struct Content {
            pending: BTreeMap<u64, Transaction>,
        }
        let (rpc, address) = (&self.rpc, self.address());
        let mut requests = vec![Request::new("txpool_contentFrom", &json!([address]))];
        for nonce in &nonces {
            requests.push(Request::new("eth_getTransactionBySenderAndNonce", &json!([address, U64::from(*nonce)])));
        }
        let mut answers = rpc.ask_all(requests).await.into_iter();
        let mut content: Content = decode(rpc, answers.next()).unwrap_or_default();
        let find = |nonce| Some((nonce, decode(rpc, answers.next()).ok().or_else(|| content.pending.remove(&nonce))?));
        nonces.into_iter().filter_map(find).collect()
    }

    async fn await_earlier(&self, what: &str, nonce: u64, deadline: Instant) -> anyhow::Result<Transaction> {
        let address = self.address();
        while !lookup::count_at(&self.rpc, address, "latest").await.is_ok_and(|mined| mined > nonce) {
            if Instant::now() >= deadline {
                bail!(
                    "{what}: not sent, because an earlier transaction of {address} with nonce {nonce} is still \
                     pending. Wait until it is mined, or replace it from a wallet"
                );
            }
            sleep(self.timing.poll).await;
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
