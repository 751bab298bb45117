//! Cumulative earnings, by account and role.

use std::collections::BTreeMap;

use alloy::primitives::aliases::U96;
use alloy::primitives::{Address, B256, keccak256};
use alloy::sol_types::SolValue;

use crate::bindings::handler::InternalTaskHandler;
use crate::bindings::treasury::Rewards;

/// The contract stores sums in 96 bits.
const MAX_SUM: u128 = (1 << 96) - 1;

/// An account's total earnings, in wei, whether paid or not.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Earned {
    /// An operator's controller, or an aggregator that is not an operator.
    pub account: Address,
    pub as_performer: u128,
    pub as_attester: u128,
    /// For submitting certificates, and for exposing attesters that sign without running.
    pub as_aggregator: u128,
}

impl Earned {
    /// The sum of all roles.
    #[must_use]
    pub fn total(&self) -> u128 {
        self.as_performer + self.as_attester + self.as_aggregator
    }

    /// The leaf of the Merkle tree. It is hashed twice, so no inner node can pass for one.
    #[must_use]
    pub fn leaf(&self) -> B256 {
        keccak256(keccak256(Rewards::Earned::from(*self).abi_encode()))
    }
}

impl From<Earned> for Rewards::Earned {
    fn from(earned: Earned) -> Self {
        Self {
            account: earned.account,
            asPerformer: U96::saturating_from(earned.as_performer),
            asAttester: U96::saturating_from(earned.as_attester),
            asAggregator: U96::saturating_from(earned.as_aggregator),
        }
    }
}

/// The generator repeats the struct for each contract.
impl From<Earned> for InternalTaskHandler::Earned {
    fn from(earned: Earned) -> Self {
        let Rewards::Earned { account, asPerformer, asAttester, asAggregator } = earned.into();
        Self { account, asPerformer, asAttester, asAggregator }
    }
}

impl From<&Rewards::Earned> for Earned {
    fn from(earned: &Rewards::Earned) -> Self {
        Self {
            account: earned.account,
            as_performer: earned.asPerformer.to(),
            as_attester: earned.asAttester.to(),
            as_aggregator: earned.asAggregator.to(),
        }
    }
}

/// The earnings of all accounts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sums(BTreeMap<Address, Earned>);

impl Sums {
    /// Adds earnings to an account's; accounts that earn nothing stay out of the tree.
    pub fn add(&mut self, more: Earned) {
        if more.total() == 0 {
            return;
        }
        let sum = self.0.entry(more.account).or_insert(Earned { account: more.account, ..Earned::default() });
        let add = |sum: &mut u128, more: u128| *sum = sum.saturating_add(more).min(MAX_SUM);
        add(&mut sum.as_performer, more.as_performer);
        add(&mut sum.as_attester, more.as_attester);
        add(&mut sum.as_aggregator, more.as_aggregator);
    }

    /// All earnings, ascending by account, as the contract expects them.
    #[must_use]
    pub fn list(&self) -> Vec<Earned> {
        self.0.values().copied().collect()
    }

    /// The earnings of all accounts together.
    pub(super) fn total(&self) -> u128 {
        self.0.values().map(Earned::total).sum()
    }

    /// An account's earnings; zeros for an unknown account.
    #[must_use]
    pub fn of(&self, account: Address) -> Earned {
        self.0.get(&account).copied().unwrap_or(Earned { account, ..Earned::default() })
    }
}

impl FromIterator<Earned> for Sums {
    fn from_iter<I: IntoIterator<Item = Earned>>(all: I) -> Self {
        let mut sums = Self::default();
        for earned in all {
            sums.add(earned);
        }
        sums
    }
}
