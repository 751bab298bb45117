//! Compares the power of an operator's stake with the power that a seat in the operator set needs.

use alloy::primitives::{U256, keccak256};
use ditto_chain::{LATEST, RpcError};
use ditto_stake::bindings::governance::AvsGovernance::{powerOfSharesCall, termsCall};
use ditto_stake::{L1Block, power_for_seat, read_registered, read_registrations};

use super::l1::{Holding, Position, target_chain};
use crate::config::OperatorConfig;

/// An operator's power and the power needed to enter the target chain's operator set, whose size is limited. It assumes
/// the current stakes of all other operators.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Seat {
    /// A member's power. For others, the power that they would have after joining, once their allocations apply.
    pub power: u128,
    /// The minimum power to enter the set.
    pub needed: u128,
    /// The network's cap on an operator's power.
    maximum: u128,
}

/// Why an operator would not enter the operator set.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NoSeat {
    #[error(
        "its stake gives power {power}, and a seat in the operator set needs {needed}. Without a seat it has no vote and \
         no pay, but stays slashable once it has joined"
    )]
    TooSmall { power: u128, needed: u128 },
    #[error(
        "every seat in the operator set has the network's maximum power of {maximum}, so more stake wins none. Without a \
         seat it has no vote and no pay, but stays slashable once it has joined"
    )]
    Full { maximum: u128 },
}

impl Seat {
    pub(crate) fn check(&self) -> Result<(), NoSeat> {
        let Self { power, needed, maximum } = *self;
        if needed > maximum {
            return Err(NoSeat::Full { maximum });
        }
        if power < needed {
            return Err(NoSeat::TooSmall { power, needed });
        }
        Ok(())
    }
}

impl Position {
    /// Reads the other operators on L1 and on the configured target chain.
    pub(crate) async fn seat(&self, config: &OperatorConfig) -> anyhow::Result<Seat> {
        let l1 = &self.l1;
        let terms = l1.call(l1.governance, termsCall {}).await?;
        let state = read_registered(&l1.rpc, l1.governance, L1Block::latest(&l1.rpc).await?).await?;
        let key = self.key.as_ref().map_or_default(|member| keccak256(&member.key));
        let (target, contracts) = target_chain(config)?;
        let block = target.header(LATEST).await?.hash;
        let keys = state.stakes.iter().map(|stake| stake.key).chain([key]).collect();
        let registrations = read_registrations(&target, contracts.obls, keys, block).await?;
        let needed = power_for_seat(&state, &registrations, key);
        let maximum = terms.maximumPower.to();
        let power = if self.is_member() { self.power } else { self.power_of_shares(Holding::allocated_shares).await? };
        Ok(Seat { power: power.min(maximum), needed: needed.max(terms.minimumPower.to()), maximum })
    }

    /// As [`Self::seat`], if all stake were allocated, including a deposit of this amount.
    pub(crate) async fn seat_after_deposit(
        &self,
        config: &OperatorConfig,
        holding: &Holding,
        amount: U256,
    ) -> anyhow::Result<Seat> {
        let unit = U256::from(10).pow(U256::from(holding.decimals));
        let added: u128 = (amount.saturating_mul(U256::from(holding.weight)) / unit).saturating_to();
        let power = self.power_of_shares(|holding| holding.shares).await?.saturating_add(added);
        let seat = self.seat(config).await?;
        Ok(Seat { power: power.min(seat.maximum), ..seat })
    }

    async fn power_of_shares(&self, shares: impl Fn(&Holding) -> U256) -> Result<u128, RpcError> {
        let shares = self.holdings.iter().map(shares).collect();
        Ok(self.l1.call(self.l1.governance, powerOfSharesCall { shares }).await?.saturating_to())
    }
}

impl Holding {
    fn allocated_shares(&self) -> U256 {
        self.shares.saturating_mul(U256::from(self.future_magnitude())) / U256::from(self.max_magnitude.max(1))
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn more_stake_is_not_advised_if_it_cannot_win_a_seat() {
        let check = |power, needed| Seat { power, needed, maximum: 100 }.check();
        assert!(check(100, 100).is_ok());
        assert_matches!(check(99, 100), Err(NoSeat::TooSmall { .. }));
        assert_matches!(check(100, 101), Err(NoSeat::Full { .. }));
    }
}
