//! The transactions that an endpoint accepts, by geth's rules.

use alloy::primitives::{Address, Bytes, U256};
use serde::Deserialize;

use super::{Chain, Transaction};

/// The default of `--rpc.txfeecap`, in wei.
const FEE_CAP: u128 = 1_000_000_000_000_000_000;
/// Enough for any one transaction, but not for two at a high fee.
const SMALL_BALANCE: u128 = FEE_CAP + FEE_CAP / 10;
/// EIP-7702's prefix of a delegated account's code.
const DELEGATION: [u8; 3] = [0xef, 1, 0];

/// The state of a submitter's key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
pub enum Key {
    #[default]
    Usual,
    /// It has little more than one ether.
    Poor,
    /// It has an EIP-7702 delegation, so the pool holds only its next transaction.
    Delegated,
}

impl Key {
    /// `None` if it has as much as any account.
    pub(super) fn balance(self) -> Option<U256> {
        (self == Self::Poor).then(|| U256::from(SMALL_BALANCE))
    }

    pub(super) fn code(self) -> Bytes {
        if self == Self::Delegated { [&DELEGATION[..], &[0xde; 20]].concat().into() } else { Bytes::new() }
    }
}

impl Transaction {
    /// The most that it can cost, in wei.
    fn cost(&self) -> u128 {
        u128::from(self.gas) * self.max_fee
    }
}

impl Chain {
    pub(super) fn key_of(&self, address: Address) -> Key {
        if address == self.terms.network.aggregator { self.market.aggregator } else { Key::Usual }
    }

    /// Offers a transaction to the pool.
    ///
    /// # Errors
    /// The endpoint's message.
    pub(super) fn offer(&mut self, transaction: Transaction) -> Result<(), &'static str> {
        let Transaction { from, nonce, .. } = transaction;
        if self.pool.iter().any(|known| known.hash == transaction.hash) {
            return Err("already known");
        }
        let next = self.latest().state.nonces.get(&from).copied().unwrap_or_default();
        if nonce < next {
            return Err("nonce too low");
        }
        let is_rival = |other: &Transaction| other.from == from && other.nonce == nonce;
        if self.pool.iter().any(|other| is_rival(other) && other.max_fee * 11 > transaction.max_fee * 10) {
            return Err("replacement transaction underpriced");
        }
        self.check_limits(&transaction).inspect_err(|_| self.market.refused += 1)?;
        if self.key_of(from) == Key::Delegated && nonce > next {
            // geth still returns its hash.
            self.market.refused += 1;
            return Ok(());
        }
        self.pool.retain(|other| !is_rival(other));
        self.pool.push(transaction);
        Ok(())
    }

    fn check_limits(&self, new: &Transaction) -> Result<(), &'static str> {
        let others = || self.pool.iter().filter(|other| other.from == new.from && other.nonce != new.nonce);
        let needed: u128 = others().chain([new]).map(Transaction::cost).sum();
        if new.cost() > FEE_CAP {
            Err("tx fee exceeds the configured cap (1.00 ether)")
        } else if self.key_of(new.from).balance().is_some_and(|balance| balance < U256::from(needed)) {
            Err("insufficient funds for gas * price + value")
        } else if others().count() >= self.market.pool_limit {
            Err("txpool is full")
        } else {
            Ok(())
        }
    }
}
