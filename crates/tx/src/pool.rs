//! What a node's pool accepts from one sender, by geth's rules.
//!
//! - One transaction's fee has a cap.
//! - The balance must cover all of the sender's unmined transactions together, at their highest fees.
//! - A key with an EIP-7702 delegation has one unmined transaction. geth returns a hash for further ones, but does not
//!   pool them.
//!
//! Senders ask before they take a nonce, because a transaction that no pool holds blocks all later ones.

use alloy::primitives::{Address, Bytes, U64, U256};
use ditto_chain::{LATEST, Request, Rpc, RpcError};
use ditto_protocol::FeeCap;

use crate::account::Account;
use crate::fees::{FeeRule, Fees};
use crate::submission::Signed;

/// The pool behind a chain's endpoints.
#[derive(Clone, Copy, Debug)]
pub struct Pool {
    /// From the configuration. No answer of an endpoint raises it.
    pub cap: FeeCap,
}

impl Pool {
    /// The pool with the fee cap that is configured for these endpoints.
    #[must_use]
    pub fn new(rpc: &Rpc) -> Self {
        Self { cap: FeeCap::from_coins(rpc.limits().tx_fee_cap) }
    }

    /// [`Fees::for_gas`] under this pool's cap.
    #[must_use]
    pub fn trim(self, fees: Fees, gas: u64, base: u128) -> Fees {
        fees.trimmed_to(self.cap.most_fee(gas), base)
    }

    /// [`FeeRule::replacement`] under this pool's cap.
    #[must_use]
    pub fn replacement(self, rule: FeeRule, current: Fees, before: &Signed, gas: u64) -> Option<Fees> {
        current.outbidding(before, self.cap.most_fee(gas), rule.bump_percent, rule.ceiling)
    }
}

/// Why a transaction has to wait until an earlier one is mined.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PoolFull {
    #[error("the key has {balance} wei, and pools require {needed} for all of its unmined transactions together")]
    Funds { balance: U256, needed: U256 },
    #[error("the key has an EIP-7702 delegation, so pools hold only one of its transactions")]
    Delegated,
}

/// What a pool reads about a sender from the latest block.
#[derive(Clone, Copy, Debug)]
pub struct SenderState {
    /// The number of its mined transactions.
    pub mined: u64,
    /// In wei.
    pub balance: U256,
    pub is_delegated: bool,
}

impl SenderState {
    /// Reads it in one round trip.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn read(rpc: &Rpc, address: Address) -> Result<Self, RpcError> {
        // The count comes first, so a transaction that is mined between two answers still counts as unmined.
        let requests = [Request::nonce, Request::balance, Request::code].map(|request| request(address, LATEST)).into();
        let mut answers = rpc.ask_all(requests).await.into_iter();
        Ok(Self {
            mined: rpc.decode::<U64>(answers.next())?.to(),
            balance: rpc.decode(answers.next())?,
            is_delegated: !rpc.decode::<Bytes>(answers.next())?.is_empty(),
        })
    }

    /// Checks that a transaction fits behind the account's unmined ones. The first in line always passes, because
    /// waiting would free nothing for it.
    ///
    /// # Errors
    /// When it has to wait.
    pub fn admit(&self, account: &Account, nonce: u64, cost: U256) -> Result<(), PoolFull> {
        if nonce <= self.mined {
            return Ok(());
        }
        if self.is_delegated {
            return Err(PoolFull::Delegated);
        }
        let needed = account.nonces().reserved(self.mined, nonce).saturating_add(cost);
        if needed > self.balance { Err(PoolFull::Funds { balance: self.balance, needed }) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{CHAIN, key};

    /// Nonces 5 and 6 are in flight, and cost 40 wei each.
    fn account() -> Account {
        let account = Account::new(key(), CHAIN, [5, 6]);
        for nonce in [5, 6] {
            account.nonces().reserve(nonce, U256::from(40));
        }
        account
    }

    fn state(mined: u64, is_delegated: bool) -> SenderState {
        SenderState { mined, balance: U256::from(100), is_delegated }
    }

    #[test]
    fn the_balance_covers_all_unmined_transactions_together() {
        let account = account();
        let admits = |mined, nonce, cost: u64| state(mined, false).admit(&account, nonce, U256::from(cost)).is_ok();
        assert!(admits(5, 7, 20) && !admits(5, 7, 21));
        assert!(admits(6, 7, 60), "a mined transaction reserves nothing");
        assert!(admits(5, 6, 60) && !admits(5, 6, 61), "neither does one that is replaced");
        account.settled(6);
        assert!(admits(5, 7, 60), "nor one that is lost");
    }

    #[test]
    fn a_delegated_key_can_only_replace_its_unmined_transaction() {
        let admit = |nonce| state(6, true).admit(&account(), nonce, U256::ONE);
        assert_eq!([6, 7].map(admit), [Ok(()), Err(PoolFull::Delegated)]);
    }

    #[test]
    fn a_raised_cap_leaves_room_for_a_rising_base_fee() {
        let fees = Fees { max: 200_000_000_000, priority: 0 };
        let offered = |coins| Pool { cap: FeeCap::from_coins(coins) }.trim(fees, 8_000_000, 100_000_000_000).max;
        assert_eq!([1, 2, 0].map(offered), [125_000_000_000, fees.max, fees.max]);
    }
}
