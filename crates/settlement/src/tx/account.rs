//! The submitter's account: the only place that assigns nonces and signs transactions.

use alloy::consensus::{SignableTransaction, TxEip1559};
use alloy::eips::eip2718::Encodable2718;
use alloy::primitives::{Address, Bytes, TxKind, U64, U256};
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::{Request, Rpc, RpcError};
use parking_lot::{Mutex as StdMutex, MutexGuard as StdMutexGuard};
use tokio::sync::{Mutex, MutexGuard};

use super::nonces::Nonces;
use super::transaction::{Fees, Signed};

pub struct Account {
    signer: PrivateKeySigner,
    chain_id: u64,
    /// Held by the caller that assigns the next nonce.
    turns: Mutex<()>,
    nonces: StdMutex<Nonces>,
}

/// The call that a transaction makes.
pub struct Payload {
    /// The called contract.
    pub to: Address,
    /// The call data.
    pub data: Bytes,
    /// The gas limit.
    pub gas: u64,
}

/// Exclusive access to the next nonce: no other nonce is assigned while the guard is held.
pub struct NonceGuard<'a> {
    account: &'a Account,
    _turn: MutexGuard<'a, ()>,
    nonce: u64,
}

impl NonceGuard<'_> {
    #[must_use]
    pub fn nonce(&self) -> u64 {
        self.nonce
    }

    /// The nonce is used: a transaction with it is on the disk.
    pub fn used(self) {
        self.account.nonces().used(self.nonce);
    }

    /// The node reports that the nonce is taken, and that `mined` transactions are mined.
    pub fn taken(self, mined: u64) {
        self.account.nonces().mined(mined.max(self.nonce.saturating_add(1)));
    }
}

impl Account {
    /// The account of this key; `open` lists the nonces of an earlier run that may still be mined.
    #[must_use]
    pub fn new(signer: PrivateKeySigner, chain_id: u64, open: impl IntoIterator<Item = u64>) -> Self {
        let nonces = StdMutex::new(Nonces::with_open(open));
        Self { signer, chain_id, turns: Mutex::new(()), nonces }
    }

    #[must_use]
    pub fn address(&self) -> Address {
        self.signer.address()
    }

    /// Waits for the right to use the next nonce.
    ///
    /// # Errors
    /// When the node must be asked and does not answer.
    pub async fn turn(&self, rpc: &Rpc) -> Result<NonceGuard<'_>, RpcError> {
        let turn = self.turns.lock().await;
        let known = self.nonces().next();
        let nonce = match known {
            Some(nonce) => nonce,
            None => {
                let mined = self.mined(rpc).await?;
                let mut nonces = self.nonces();
                nonces.mined(mined);
                nonces.next().unwrap_or(mined)
            }
        };
        #[allow(clippy::cast_precision_loss)] // nobody sends 2^53 transactions
        metrics::gauge!("ditto_aggregator_nonce").set(nonce as f64);
        Ok(NonceGuard { account: self, _turn: turn, nonce })
    }

    /// The number of its mined transactions, which is the lowest open nonce.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn mined(&self, rpc: &Rpc) -> Result<u64, RpcError> {
        let count: U64 = rpc.ask_for(self.count()).await?;
        Ok(count.to())
    }

    /// The request behind [`Self::mined`], for batching.
    #[must_use]
    pub fn count(&self) -> Request {
        Request::new("eth_getTransactionCount", &serde_json::json!([self.address(), "latest"]))
    }

    /// The nonces to fill, because none of our transactions will use them; see [`Nonces::gaps`]. Empty while a
    /// nonce is being assigned.
    #[must_use]
    pub fn gaps(&self, mined: u64) -> Vec<u64> {
        match self.turns.try_lock() {
            Ok(_turn) => self.nonces().gaps(mined),
            Err(_busy) => Vec::new(),
        }
    }

    /// Whether nothing is in flight, and no gap among the nonces is possible.
    #[must_use]
    pub fn rests(&self) -> bool {
        self.nonces().are_mined()
    }

    /// Marks a nonce as used without a [`NonceGuard`], to fill a gap.
    pub fn used(&self, nonce: u64) {
        self.nonces().used(nonce);
    }

    /// The node reports that another transaction took a nonce that we used, and that `mined` transactions are
    /// mined.
    pub fn taken(&self, mined: u64) {
        self.nonces().mined(mined);
    }

    /// The nonce's transaction is final, or lost.
    pub fn settled(&self, nonce: u64) {
        self.nonces().settled(nonce);
    }

    /// Signs a transaction. `None` when signing fails, which an in-memory key does not.
    #[must_use]
    pub fn sign(&self, nonce: u64, payload: &Payload, fees: Fees, at_ms: u64, cancels: bool) -> Option<Signed> {
        let transaction = TxEip1559 {
            chain_id: self.chain_id,
            nonce,
            gas_limit: payload.gas,
            max_fee_per_gas: u128::from(fees.max),
            max_priority_fee_per_gas: u128::from(fees.priority),
            to: TxKind::Call(payload.to),
            value: U256::ZERO,
            access_list: Default::default(),
            input: payload.data.clone(),
        };
        let signature = self.signer.sign_hash_sync(&transaction.signature_hash()).ok()?;
        let signed = transaction.into_signed(signature);
        Some(Signed {
            hash: *signed.hash(),
            raw: signed.encoded_2718().into(),
            max_fee: fees.max,
            priority_fee: fees.priority,
            at_ms,
            cancels,
        })
    }

    fn nonces(&self) -> StdMutexGuard<'_, Nonces> {
        self.nonces.lock()
    }
}
