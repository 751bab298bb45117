//! Computes the earnings from one epoch's certificates.

use std::collections::BTreeSet;

use alloy::primitives::{Address, U256};
use ditto_protocol::operators::OperatorSet;

use super::{Certified, Earned, Sums};
use crate::bindings::treasury::Rewards::{self, ratesOfReturn};

/// A task definition's rates for each executed operation, in wei.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Rates {
    pub performer: u64,
    /// For all attesters together, if all of them signed.
    pub attesters: u64,
    pub aggregator: u64,
    /// The cap on attesters; 0: none.
    pub seats: u16,
}

impl Rates {
    /// The rates, reduced in proportion so that together they pay at most this many wei.
    #[must_use]
    pub fn capped(self, most: u128) -> Self {
        let total = u128::from(self.performer) + u128::from(self.attesters) + u128::from(self.aggregator);
        if total <= most {
            return self;
        }
        let scale = |rate: u64| (U256::from(rate) * U256::from(most) / U256::from(total)).saturating_to();
        Self {
            performer: scale(self.performer),
            attesters: scale(self.attesters),
            aggregator: scale(self.aggregator),
            ..self
        }
    }
}

impl From<ratesOfReturn> for Rates {
    fn from(read: ratesOfReturn) -> Self {
        let ratesOfReturn { rates, seats, .. } = read;
        let Rewards::Rates { performer, attesters, aggregator } = rates;
        Self { performer, attesters, aggregator, seats }
    }
}

/// The earnings of an epoch. It holds a few numbers for each account, however many certificates it takes.
#[derive(Clone, Debug, Default)]
pub struct Epoch {
    sums: Sums,
    /// These accounts earn nothing. Their shares go to nobody, so a verdict gains its signers nothing.
    forfeited: BTreeSet<Address>,
}

impl Epoch {
    /// An epoch in which these accounts earn nothing.
    pub(super) fn without(forfeited: BTreeSet<Address>) -> Self {
        Self { forfeited, ..Self::default() }
    }

    /// Adds a certificate that names this set and a task definition with these rates. Only the set's values that were
    /// fixed at its commit count, so the result does not depend on when it is computed.
    pub fn add(&mut self, certified: &Certified, set: &OperatorSet, rates: &Rates) {
        let pay = |rate: u64| u128::from(rate) * u128::from(certified.executed);
        if let Some(account) = operator(set, certified.proposal.performer) {
            self.sums.add(Earned { account, as_performer: pay(rates.performer), ..Earned::default() });
        }
        // Only operators and the aggregator may submit. So if an unknown sender submitted through a contract, that
        // contract is the aggregator.
        let account = operator(set, certified.sender).unwrap_or(certified.proposal.aggregator);
        self.sums.add(Earned { account, as_aggregator: pay(rates.aggregator), ..Earned::default() });
        let shares = Shares::new(pay(rates.attesters), set, rates.seats);
        for (index, member) in certified.signers().filter_map(|index| Some((index, set.members.get(index)?))) {
            self.sums.add(Earned { account: member.controller, as_attester: shares.share(index), ..Earned::default() });
        }
    }

    /// Adds the epoch's earnings to those before it.
    pub fn close(self, sums: &mut Sums) {
        for earned in self.earned() {
            sums.add(earned);
        }
    }

    /// The earnings of all accounts together.
    pub(super) fn total(&self) -> u128 {
        self.earned().map(|earned| earned.total()).sum()
    }

    /// The earnings that are not forfeited.
    fn earned(&self) -> impl Iterator<Item = Earned> {
        self.sums.list().into_iter().filter(|earned| !self.forfeited.contains(&earned.account))
    }
}

/// The controller of the member with this delegated signer.
fn operator(set: &OperatorSet, signer: Address) -> Option<Address> {
    set.members.iter().find(|member| member.signer == signer).map(|member| member.controller)
}

/// Divides a certificate's pay among attesters. The shares of members that did not sign are not redistributed, so
/// leaving out a vote gains nothing.
struct Shares<'a> {
    pot: u128,
    powers: &'a [u128],
    total: U256,
    /// The minimum pay for a seat. A member with little power seldom gets one, and over time earns in proportion to it.
    min_share: u128,
}

impl<'a> Shares<'a> {
    fn new(pot: u128, set: &'a OperatorSet, seats: u16) -> Self {
        let powers = set.frozen_powers();
        let has_committee = seats != 0 && powers.len() > usize::from(seats);
        let min_share = if has_committee { pot / u128::from(seats) } else { 0 };
        let total: u128 = powers.iter().sum();
        Self { pot, powers, total: U256::from(total.max(1)), min_share }
    }

    fn share(&self, member: usize) -> u128 {
        let power = U256::from(self.powers.get(member).copied().unwrap_or_default());
        (U256::from(self.pot) * power / self.total).saturating_to::<u128>().max(self.min_share)
    }
}

#[cfg(test)]
mod tests;
