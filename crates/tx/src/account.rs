//! A sender's account: the only place that assigns nonces and signs transactions.

use alloy::consensus::{SignableTransaction, TxEip1559, TxEip7702, TxEnvelope};
use alloy::eips::eip2718::Encodable2718;
use alloy::eips::eip7702::Authorization;
use alloy::eips::eip7702::constants::MAGIC;
use alloy::primitives::{Address, Bytes, TxKind, U256};
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::{Head, LATEST, Request, Rpc, RpcError};
use futures::FutureExt;
use parking_lot::{Mutex as StdMutex, MutexGuard as StdMutexGuard};
use tokio::sync::{Mutex, MutexGuard};

use crate::data_gas::offered_data_gas;
use crate::fees::Fees;
use crate::lookup;
use crate::nonces::Nonces;
use crate::signer::{SignError, Signer};
use crate::submission::Signed;
use crate::unmined::Unmined;

pub struct Account {
    pub(crate) signer: Signer,
    chain_id: u64,
    /// The contract to which its calls also delegate the account (EIP-7702).
    pub(crate) delegate: Option<Address>,
    /// Held by the caller that assigns the next nonce.
    turns: Mutex<()>,
    nonces: StdMutex<Nonces>,
    /// Its transactions in bundles. All senders of the account share them, because a bundle needs every earlier nonce.
    pub(crate) bundled: StdMutex<Vec<Unmined>>,
}

impl std::fmt::Debug for Account {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Account").field("address", &self.address()).finish_non_exhaustive()
    }
}

/// A transaction without its nonce and fees.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    pub to: TxKind,
    pub value: U256,
    pub data: Bytes,
    /// The gas limit.
    pub gas: u64,
    /// Whether it only uses up the nonce.
    pub cancels: bool,
}

impl Call {
    /// Gas of an empty transfer.
    pub const CANCEL_GAS: u64 = 21_000;

    /// Calls a contract, without value.
    #[must_use]
    pub fn new(to: Address, data: Bytes, gas: u64) -> Self {
        Self { to: TxKind::Call(to), value: U256::ZERO, data, gas, cancels: false }
    }

    /// Uses up a nonce: an empty transfer from this account to itself.
    #[must_use]
    pub fn cancel(account: Address) -> Self {
        Self { cancels: true, ..Self::new(account, Bytes::new(), Self::CANCEL_GAS) }
    }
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

    /// The nonce is used: a transaction with it is stored or sent.
    pub fn used(self) {
        self.account.nonces().used(self.nonce);
    }

    /// The node reports that the nonce is taken, and that `mined` transactions are mined.
    pub fn taken(self, mined: u64) {
        self.account.nonces().mined(mined.max(self.nonce.saturating_add(1)));
    }
}

/// Frees a nonce for the account's next transaction, because the one that had it can no longer be mined.
pub fn release_nonce(account: &Account, nonce: u64) {
    account.nonces().release(nonce);
}

/// The most that a call can cost its account, in wei. Pools require this balance.
#[must_use]
pub fn upfront_cost(account: &Account, call: &Call, fees: Fees) -> U256 {
    (U256::from(account.gas_limit(call, fees)) * U256::from(fees.max)).saturating_add(call.value)
}

impl Account {
    /// The account of this key; `open` lists the nonces of an earlier run that may still be mined.
    #[must_use]
    pub fn new(signer: PrivateKeySigner, chain_id: u64, open: impl IntoIterator<Item = u64>) -> Self {
        Self::with_signer(signer.into(), chain_id, open)
    }

    /// As [`Self::new`], for a key that may be remote.
    #[must_use]
    pub fn with_signer(signer: Signer, chain_id: u64, open: impl IntoIterator<Item = u64>) -> Self {
        let nonces = StdMutex::new(Nonces::with_open(open));
        Self { signer, chain_id, delegate: None, turns: Mutex::new(()), nonces, bundled: Default::default() }
    }

    #[must_use]
    pub fn address(&self) -> Address {
        self.signer.address()
    }

    /// The next nonce, once it is known.
    #[must_use]
    pub fn next_nonce(&self) -> Option<u64> {
        self.nonces().next()
    }

    /// Waits for the right to use the next nonce.
    ///
    /// # Errors
    /// When the node must be asked and does not answer.
    pub async fn turn(&self, rpc: &Rpc) -> Result<NonceGuard<'_>, RpcError> {
        let turn = self.turns.lock().await;
        let next = self.nonces().next();
        let nonce = match next {
            Some(nonce) => nonce,
            None => {
                let mined = self.mined(rpc).await?;
                let mut nonces = self.nonces();
                nonces.mined(mined);
                nonces.next().unwrap_or(mined)
            }
        };
        #[allow(clippy::cast_precision_loss)] // nobody sends 2^53 transactions
        #[cfg(not(target_family = "wasm"))]
        metrics::gauge!("ditto_aggregator_nonce").set(nonce as f64);
        Ok(NonceGuard { account: self, _turn: turn, nonce })
    }

    /// The number of its mined transactions, which is the lowest open nonce.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn mined(&self, rpc: &Rpc) -> Result<u64, RpcError> {
        rpc.nonce(self.address(), LATEST).await
    }

    /// The request behind [`Self::mined`], for batching.
    #[must_use]
    pub fn count(&self) -> Request {
        Request::nonce(self.address(), LATEST)
    }

    /// The nonces to fill, because none of our transactions will use them and later ones would wait for ever. Call it
    /// regularly, with the caller's `head` and the number of `mined` transactions.
    ///
    /// An endpoint that is behind reports mined nonces as unused. So the result is empty while the endpoint's latest
    /// block is older than `max_age_seconds`, or older than a head that was seen before.
    pub async fn gaps_to_fill(&self, rpc: &Rpc, mined: u64, head: Head, now_ms: u64, max_age_seconds: u64) -> Vec<u64> {
        let now = now_ms / 1000;
        // A timestamp from the future must not block this for ever.
        let newest = self.nonces().saw_block(head.timestamp.min(now));
        let mut gaps = self.gaps(mined);
        if gaps.is_empty() {
            return gaps;
        }
        match lookup::latest(rpc, self.address()).await {
            Ok((block, mined)) if block.timestamp >= newest.max(now.saturating_sub(max_age_seconds)) => {
                // The request took time, in which the nonce may have been filled.
                gaps.retain(|nonce| *nonce >= mined && !self.nonces().is_open(*nonce));
                gaps
            }
            // The endpoint is behind. The caller's next call tries again.
            Ok(_) => Vec::new(),
            Err(error) => {
                tracing::warn!(?gaps, %error, "cannot check whether nonces are unused; trying again later");
                Vec::new()
            }
        }
    }

    /// The gaps that this count and the previous one both show, even if the endpoint is behind; see
    /// [`Self::gaps_to_fill`]. Empty while a nonce is being assigned.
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

    /// As [`Self::sign_transaction`], without waiting. `None` for a remote key.
    #[must_use]
    #[cfg(not(target_family = "wasm"))]
    pub fn sign_call(&self, nonce: u64, call: &Call, fees: Fees, at_ms: u64) -> Option<Signed> {
        let Signer::Local(_) = self.signer else { return None };
        self.sign_transaction(nonce, call, fees, at_ms).now_or_never()?.ok()
    }

    /// Signs a transaction.
    ///
    /// # Errors
    /// When a remote signer fails.
    pub async fn sign_transaction(&self, nonce: u64, call: &Call, fees: Fees, at_ms: u64) -> Result<Signed, SignError> {
        let transaction = TxEip1559 {
            chain_id: self.chain_id,
            nonce,
            gas_limit: self.gas_limit(call, fees),
            max_fee_per_gas: u128::from(fees.max),
            max_priority_fee_per_gas: u128::from(fees.priority),
            to: call.to,
            value: call.value,
            access_list: Default::default(),
            input: call.data.clone(),
        };
        let signed = match (self.delegate, call.to) {
            (Some(delegate), TxKind::Call(to)) => Box::pin(self.sign_delegating(transaction, to, delegate)).await?,
            _ => {
                let signature = self.signer.sign(&transaction.encoded_for_signing()).await?;
                transaction.into_signed(signature).into()
            }
        };
        Ok(Signed {
            hash: *signed.tx_hash(),
            raw: signed.encoded_2718().into(),
            max_fee: fees.max,
            priority_fee: fees.priority,
            at_ms,
            cancels: call.cancels,
        })
    }

    async fn sign_delegating(&self, plain: TxEip1559, to: Address, address: Address) -> Result<TxEnvelope, SignError> {
        // The transaction uses its own nonce first.
        let authorization =
            Authorization { chain_id: U256::from(plain.chain_id), address, nonce: plain.nonce.saturating_add(1) };
        let signature = self.signer.sign(&[vec![MAGIC], alloy_rlp::encode(&authorization)].concat()).await?;
        let transaction = TxEip7702 {
            chain_id: plain.chain_id,
            nonce: plain.nonce,
            gas_limit: plain.gas_limit,
            max_fee_per_gas: plain.max_fee_per_gas,
            max_priority_fee_per_gas: plain.max_priority_fee_per_gas,
            to,
            value: plain.value,
            access_list: plain.access_list,
            authorization_list: vec![authorization.into_signed(signature)],
            input: plain.input,
        };
        let signature = self.signer.sign(&transaction.encoded_for_signing()).await?;
        Ok(transaction.into_signed(signature).into())
    }

    fn gas_limit(&self, call: &Call, fees: Fees) -> u64 {
        call.gas.saturating_add(offered_data_gas(self.chain_id, call.data.len(), fees))
    }

    pub(crate) fn nonces(&self) -> StdMutexGuard<'_, Nonces> {
        self.nonces.lock()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use serde_json::json;

    use super::*;
    use crate::testing::{CHAIN, Node, key};

    #[tokio::test]
    async fn no_gap_is_filled_while_the_endpoint_is_behind() {
        let node = Node::start().await;
        let head = async || {
            let (block, _) = lookup::latest(&node.rpc, key().address()).await.unwrap();
            let (hash, parent) = Default::default();
            Head { number: block.number, hash, parent, timestamp: block.timestamp, base_fee: 0 }
        };
        // The gaps at the second poll, when the head has this age.
        let gaps = async |account: &Account, age: u64, newest: Head| {
            let (mined, now_ms) = (account.mined(&node.rpc).await.unwrap(), (newest.timestamp + age) * 1000);
            account.gaps_to_fill(&node.rpc, mined, head().await, now_ms, 60).await;
            account.gaps_to_fill(&node.rpc, mined, head().await, now_ms, 60).await
        };
        let (account, old) = (Account::new(key(), CHAIN, []), head().await);
        node.transfer(0, 1, 2).await;
        node.ask("evm_increaseTime", json!([10])).await;
        node.mine(1).await;
        let new = head().await;
        assert!(gaps(&account, 0, new).await.is_empty() && account.next_nonce() == Some(1));

        node.faults().behind_at = Some(old.number);
        assert!(gaps(&account, 0, new).await.is_empty(), "the endpoint has fallen back by less than the maximum age");
        node.faults().behind_at = None;

        // Nonce 1 is a real gap.
        account.used(2);
        assert!(gaps(&account, 61, new).await.is_empty(), "the head is too old");
        assert_eq!(gaps(&account, 60, new).await, [1]);
    }
}
