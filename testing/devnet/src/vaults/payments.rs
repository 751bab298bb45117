//! The due times and outcomes of vaults' payments, according to the chain alone.

use std::collections::{BTreeMap, HashMap};

use alloy::primitives::Address;

use super::SLOT_BLOCKS;

/// Seconds between two payments of a vault. The vault does not make up for a missed due time, and a killed executor's
/// turns are empty until the epoch ends: so this is longer than several consecutive turns.
pub const EVERY: u64 = 8 * SLOT_BLOCKS;

/// When a vault's payments are due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The first due time, in Unix seconds.
    pub first: u64,
    /// The number of due times, [`EVERY`] seconds apart.
    pub times: u64,
}

impl Plan {
    /// Spreads the vaults' payments evenly over the time between these seconds.
    #[must_use]
    pub fn of(index: u64, vaults: u64, (from, until): (u64, u64)) -> Self {
        let first = from + index * EVERY.min(until - from) / vaults;
        Self { first, times: (until - first).div_ceil(EVERY) }
    }

    /// The due time that a run at this time belongs to, by the vault's own rule.
    fn due_time(&self, seconds: u64) -> Option<u64> {
        let due_time = seconds.checked_sub(self.first)? / EVERY;
        (due_time < self.times).then_some(due_time)
    }
}

/// A successful run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Run {
    pub block: u64,
    /// Time of the block, in Unix seconds.
    pub seconds: u64,
}

/// The outcomes of a vault's payments.
#[derive(Clone, Debug)]
struct Vault {
    plan: Plan,
    runs: BTreeMap<u64, Vec<Run>>,
    /// Runs after the last due time, in place of missed ones.
    beyond: u64,
    /// The target contract's count. `None` until the end.
    counted: Option<u64>,
}

/// All vaults' payments.
#[derive(Clone, Debug, Default)]
pub struct Payments(HashMap<Address, Vault>);

/// Payments by outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    pub due: u64,
    pub executed: u64,
    pub executed_twice: u64,
    pub lost: u64,
}

impl Payments {
    #[must_use]
    pub fn new(plans: impl IntoIterator<Item = (Address, Plan)>) -> Self {
        let vault = |(address, plan)| (address, Vault { plan, runs: BTreeMap::new(), beyond: 0, counted: None });
        Self(plans.into_iter().map(vault).collect())
    }

    /// Records a success that the entry point reports.
    pub fn note(&mut self, vault: Address, run: Run) {
        let Some(vault) = self.0.get_mut(&vault) else { return };
        match vault.plan.due_time(run.seconds) {
            Some(due_time) => vault.runs.entry(due_time).or_default().push(run),
            None => vault.beyond += 1,
        }
    }

    /// Records how often the target was called by a vault.
    pub fn note_counted(&mut self, vault: Address, counted: u64) {
        if let Some(vault) = self.0.get_mut(&vault) {
            vault.counted = Some(counted);
        }
    }

    pub fn vaults(&self) -> impl Iterator<Item = Address> {
        self.0.keys().copied()
    }

    /// The target's count is authoritative: a run that it missed is lost, and one that only it saw is a duplicate.
    #[must_use]
    pub fn counts(&self) -> Counts {
        let mut counts = Counts::default();
        for vault in self.0.values() {
            let executed = vault.runs.len() as u64;
            let runs = vault.runs.values().map(|runs| runs.len() as u64).sum::<u64>();
            let counted = vault.counted.map_or(runs, |counted| counted.saturating_sub(vault.beyond));
            let unseen = runs.saturating_sub(counted).min(executed);
            counts.due += vault.plan.times;
            counts.executed += executed - unseen;
            counts.executed_twice += runs.max(counted) - executed;
            counts.lost += vault.plan.times - executed + unseen;
        }
        counts
    }

    /// How many payments became due between these times (the first excluded), and were made after this block.
    #[must_use]
    pub fn made_later(&self, (after, until): (u64, u64), block: u64) -> u64 {
        let late = |vault: &Vault| {
            let due = |due_time: u64| vault.plan.first + due_time * EVERY;
            let late = |(due_time, runs): (&u64, &Vec<Run>)| {
                (after + 1..=until).contains(&due(*due_time)) && runs.iter().all(|run| run.block > block)
            };
            vault.runs.iter().filter(|entry| late(*entry)).count() as u64
        };
        self.0.values().map(late).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VAULT: Address = Address::repeat_byte(7);

    fn payments(times: u64) -> Payments {
        Payments::new([(VAULT, Plan { first: 1_000, times })])
    }

    fn run(seconds: u64) -> Run {
        Run { block: seconds - 900, seconds }
    }

    #[test]
    fn payments_are_spread_over_the_time_and_end_with_it() {
        // Shorter than the pause between two payments: each vault has one.
        let plans: Vec<_> = (0..4).map(|index| Plan::of(index, 4, (100, 120))).collect();
        assert_eq!(plans.iter().map(|plan| plan.first).collect::<Vec<_>>(), [100, 105, 110, 115]);
        assert!(plans.iter().all(|plan| plan.times == 1));
        let long = Plan::of(1, 2, (100, 100 + 3 * EVERY));
        assert_eq!(long, Plan { first: 100 + EVERY / 2, times: 3 });
        assert!(long.first + 2 * EVERY < 100 + 3 * EVERY);
    }

    #[test]
    fn every_due_time_counts_once() {
        let mut payments = payments(3);
        assert_eq!(payments.counts(), Counts { due: 3, lost: 3, ..Counts::default() });
        payments.note(VAULT, run(1_003));
        payments.note(VAULT, run(1_000 + 3 * EVERY)); // after the last one
        payments.note_counted(VAULT, 2);
        assert_eq!(payments.counts(), Counts { due: 3, executed: 1, executed_twice: 0, lost: 2 });
        payments.note(VAULT, run(1_004));
        payments.note_counted(VAULT, 3);
        assert_eq!(payments.counts(), Counts { due: 3, executed: 1, executed_twice: 1, lost: 2 });
    }

    #[test]
    fn the_count_of_the_target_is_authoritative() {
        let mut payments = payments(2);
        for due_time in 0..2 {
            payments.note(VAULT, run(1_001 + due_time * EVERY));
        }
        payments.note_counted(VAULT, 2);
        assert_eq!(payments.counts(), Counts { due: 2, executed: 2, ..Counts::default() });
        payments.note_counted(VAULT, 1);
        assert_eq!(payments.counts(), Counts { due: 2, executed: 1, executed_twice: 0, lost: 1 });
        payments.note_counted(VAULT, 3);
        assert_eq!(payments.counts(), Counts { due: 2, executed: 2, executed_twice: 1, lost: 0 });
    }

    #[test]
    fn payments_by_the_next_executor_are_distinguished() {
        let mut payments = payments(2);
        payments.note(VAULT, run(1_010));
        assert_eq!(payments.made_later((999, 1_005), 105), 1);
        assert_eq!(payments.made_later((1_000, 1_005), 105), 0, "it was due before");
        assert_eq!(payments.made_later((999, 1_005), 110), 0, "it was made in time");
    }
}
