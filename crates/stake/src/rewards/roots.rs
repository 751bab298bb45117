//! The roots that operators could certify next, and the choice among them by the available funds.
//!
//! `Rewards` refuses a root that it cannot pay in full. A root names the last block whose certificates it contains, and
//! the next one continues after that block. So an underfunded network certifies the oldest earnings that its funds
//! cover, and the rest stays owed without any record besides the chain.

use alloy::primitives::Address;

use super::{Certifiable, Earned, Epoch, RewardsState, Sums, Tree};
use crate::bindings::handler::InternalTaskHandler::RewardsRoot;

/// Within an epoch, each candidate costs at least a sixteenth more than the one before. That leaves about 6% of the funds
/// unused, and keeps a few hundred candidates however many certificates there are.
const STEP_DIVISOR: u128 = 16;

/// The candidates for the next root, by ascending last block.
#[derive(Clone, Debug)]
pub struct Roots {
    rewards: Address,
    certified: RewardsState,
    /// The certified earnings, and those of the epochs that were closed since.
    closed: Sums,
    candidates: Vec<Candidate>,
}

/// All earnings up to a block.
#[derive(Clone, Debug)]
struct Candidate {
    /// The epoch of that block.
    epoch: u64,
    last_block: u64,
    /// The wei that it adds to the certified earnings.
    cost: u128,
    earned: Vec<Earned>,
}

impl Roots {
    pub(super) fn after(rewards: Address, certified: RewardsState) -> Self {
        Self { rewards, closed: certified.sums.clone(), certified, candidates: Vec::new() }
    }

    /// Offers a candidate inside an epoch. `so_far` holds the epoch's unpaid earnings up to `last_block`.
    pub(super) fn offer(&mut self, epoch: u64, last_block: u64, so_far: &Epoch) {
        let previous = self.cost();
        let cost = (self.closed.total() - self.certified.sums.total()).saturating_add(so_far.total());
        if cost.saturating_sub(previous) > previous / STEP_DIVISOR {
            let mut sums = self.closed.clone();
            so_far.clone().close(&mut sums);
            self.push(epoch, last_block, &sums);
        }
    }

    /// Adds an epoch's unpaid earnings. Its end is always a candidate.
    pub(super) fn close(&mut self, epoch: u64, last_block: u64, earnings: Epoch) {
        earnings.close(&mut self.closed);
        if last_block > self.certified.last_block {
            self.push(epoch, last_block, &self.closed.clone());
        }
    }

    fn push(&mut self, epoch: u64, last_block: u64, sums: &Sums) {
        let cost = sums.total() - self.certified.sums.total();
        self.candidates.push(Candidate { epoch, last_block, cost, earned: sums.list() });
    }

    /// The wei that the longest candidate needs.
    #[must_use]
    pub fn cost(&self) -> u128 {
        self.candidates.last().map_or(0, |candidate| candidate.cost)
    }

    /// The longest candidate that costs at most `funds` wei.
    #[must_use]
    pub fn within(&self, funds: u128, valid_until: u64) -> Option<Certifiable> {
        let chosen = self.candidates.iter().rfind(|candidate| candidate.cost <= funds)?;
        let root = RewardsRoot {
            rewards: self.rewards,
            // The contract needs a new epoch for every root, also for one that pays arrears.
            epoch: chosen.epoch.max(self.certified.epoch + 1),
            lastBlock: chosen.last_block,
            root: Tree::new(&chosen.earned).root(),
            validUntil: valid_until,
        };
        Some(Certifiable { root, earned: chosen.earned.clone() })
    }
}

#[cfg(test)]
mod tests;
