//! Plans allocations: the part of an operator's stake that gives power and can be slashed.

use alloy::primitives::Address;

use super::eigenlayer as eigen;
use super::l1::{Holding, Position};
use super::steps::{Step, admin_step};

/// A strategy of which other services have more than an allocation would leave them.
#[derive(Debug, thiserror::Error)]
#[error(
    "other services have part of the strategy {strategy}, so it is left out. `stake allocate --strategy {strategy} \
     --percent {free_percent}` allocates as much as they leave"
)]
pub(crate) struct Taken {
    strategy: Address,
    free_percent: u128,
}

/// Delegated stake that the network accepts, but that gives no power.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Unallocated {
    #[error(
        "the stake in {0} is not allocated, so it gives no power: run `stake allocate --strategy {0} --percent PERCENT`"
    )]
    Free(Address),
    #[error(
        "other services have all stake in {0}, so it gives no power: deallocate it there, then run `stake allocate`"
    )]
    Taken(Address),
}

impl Position {
    /// Allocates this percentage of one strategy, or of each that other services have left enough of. That includes
    /// strategies without shares, so that a later delegator's stake counts.
    ///
    /// # Errors
    /// When there is no such strategy, or other services have the only stake that would change.
    pub fn allocate(&self, strategy: Option<Address>, percent: u8) -> anyhow::Result<Vec<Step>> {
        Ok(self.allocate_available(strategy, percent)?.0)
    }

    /// As [`Self::allocate`], with the strategies that were left out.
    pub(crate) fn allocate_available(
        &self,
        strategy: Option<Address>,
        percent: u8,
    ) -> anyhow::Result<(Vec<Step>, Vec<Taken>)> {
        self.require_operator()?;
        let mut holdings = self.select(strategy)?;
        if strategy.is_none() {
            // A strategy without weight gives no power, and is on its way out.
            holdings.retain(|held| held.weight > 0 || held.future_magnitude() > 0);
        }
        let (free, taken): (Vec<_>, Vec<_>) =
            holdings.into_iter().partition(|held| held.magnitude_for(percent) <= held.reachable_magnitude());
        let what = format!("let the network slash {percent}% of the operator's and its delegators' stake");
        let step = self.modify(&what, free, percent);
        if step.is_none()
            && let Some(held) = taken.iter().find(|held| strategy.is_some() || !held.shares.is_zero())
        {
            return Err(held.taken().into());
        }
        Ok((step.into_iter().collect(), taken.into_iter().map(Holding::taken).collect()))
    }

    /// The weighted strategies in which the operator has stake and no allocation. Stake that was registered through the
    /// AVSDirectory needs none.
    pub(crate) fn unallocated(&self) -> Vec<Unallocated> {
        if self.by_signature {
            return Vec::new();
        }
        let staked = self.holdings.iter().filter(|held| held.weight > 0 && !held.shares.is_zero());
        let unallocated = staked.filter(|held| held.future_magnitude() == 0);
        let describe = |held: &Holding| {
            if held.reachable_magnitude() == 0 {
                Unallocated::Taken(held.strategy)
            } else {
                Unallocated::Free(held.strategy)
            }
        };
        unallocated.map(describe).collect()
    }

    pub(super) fn modify(&self, what: &str, holdings: Vec<&Holding>, percent: u8) -> Option<Step> {
        let changed = holdings.into_iter().filter(|held| held.future_magnitude() != held.magnitude_for(percent));
        let (strategies, magnitudes): (Vec<_>, Vec<_>) =
            changed.map(|held| (held.strategy, held.magnitude_for(percent))).unzip();
        if strategies.is_empty() {
            return None;
        }
        let what = format!("{what} in {strategies:?}");
        let all = vec![eigen::Allocate { set: self.l1.set(), strategies, magnitudes }];
        Some(admin_step(what, self.l1.allocations, eigen::modifyAllocationsCall { operator: self.controller, all }))
    }
}

impl Holding {
    fn magnitude_for(&self, percent: u8) -> u64 {
        u64::try_from(u128::from(self.max_magnitude) * u128::from(percent) / 100).unwrap_or(u64::MAX)
    }

    /// The magnitude that other services leave to this network.
    fn reachable_magnitude(&self) -> u64 {
        self.allocation.magnitude.max(self.future_magnitude()).saturating_add(self.free_magnitude)
    }

    fn taken(&self) -> Taken {
        let free_percent = u128::from(self.reachable_magnitude()) * 100 / u128::from(self.max_magnitude.max(1));
        Taken { strategy: self.strategy, free_percent }
    }
}
