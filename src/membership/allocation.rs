//! Plans allocations: the part of an operator's stake that gives power and can be slashed.

use alloy::primitives::Address;

use super::eigenlayer as eigen;
use super::l1::{Holding, Position};
use super::steps::{Step, admin_step};

/// A strategy that cannot be allocated as requested, because too much of it is allocated to other services.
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
    /// When there is no such strategy, or when nothing changes because the stake is allocated to other services.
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
        let mut holdings = self.select_holdings(strategy)?;
        if strategy.is_none() {
            // A strategy without weight gives no power, so it is included only if it is allocated already.
            holdings.retain(|holding| holding.weight > 0 || holding.future_magnitude() > 0);
        }
        let (free, taken): (Vec<_>, Vec<_>) =
            holdings.into_iter().partition(|holding| holding.magnitude_for(percent) <= holding.reachable_magnitude());
        let what = format!("let the network slash {percent}% of the operator's and its delegators' stake");
        let step = self.modify_allocations(&what, free, percent);
        if step.is_none()
            && let Some(holding) = taken.iter().find(|holding| strategy.is_some() || !holding.shares.is_zero())
        {
            return Err(holding.taken().into());
        }
        Ok((step.into_iter().collect(), taken.into_iter().map(Holding::taken).collect()))
    }

    /// The weighted strategies in which the operator has stake and no allocation. Stake that was registered through the
    /// AVSDirectory needs none.
    pub(crate) fn unallocated(&self) -> Vec<Unallocated> {
        if self.by_signature {
            return Vec::new();
        }
        let staked = self.holdings.iter().filter(|holding| holding.weight > 0 && !holding.shares.is_zero());
        let unallocated = staked.filter(|holding| holding.future_magnitude() == 0);
        let describe = |holding: &Holding| {
            if holding.reachable_magnitude() == 0 {
                Unallocated::Taken(holding.strategy)
            } else {
                Unallocated::Free(holding.strategy)
            }
        };
        unallocated.map(describe).collect()
    }

    /// The step that sets these holdings' allocations to `percent`; `None` if none would change.
    pub(super) fn modify_allocations(&self, what: &str, holdings: Vec<&Holding>, percent: u8) -> Option<Step> {
        let changed =
            holdings.into_iter().filter(|holding| holding.future_magnitude() != holding.magnitude_for(percent));
        let (strategies, magnitudes): (Vec<_>, Vec<_>) =
            changed.map(|holding| (holding.strategy, holding.magnitude_for(percent))).unzip();
        if strategies.is_empty() {
            return None;
        }
        let what = format!("{what} in {strategies:?}");
        let allocations = vec![eigen::Allocate { set: self.l1.set(), strategies, magnitudes }];
        let call = eigen::modifyAllocationsCall { operator: self.controller, all: allocations };
        Some(admin_step(what, self.l1.allocations, call))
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
