//! How the number of workflows changes during a run: it grows until it is too large, or it has a burst.

use std::ops::RangeInclusive;

/// The number of workflows in the first step of a search, if there are as many.
const FIRST_STEP: u64 = 16;
/// Each step of a search has a quarter more workflows than the one before: the result is that precise.
const STEP: (u64, u64) = (5, 4);
/// Slots in a step of a search: enough for slowly growing queues to fill.
const STEP_SLOTS: u64 = 5;

/// The multiples of the usual number of workflows in the steps of a burst.
pub const BURST: [u64; 3] = [2, 5, PEAK];
pub const PEAK: u64 = 10;

/// How the number of workflows changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Growth {
    /// The largest number.
    most: u64,
    /// Whether the number falls again.
    pub is_burst: bool,
    /// Slots in each step.
    pub slots: u64,
}

impl Growth {
    /// Up to this many workflows.
    #[must_use]
    pub fn to(most: u64) -> Self {
        Self { most, is_burst: false, slots: STEP_SLOTS }
    }

    /// A usual step, a [`BURST`] up to this many workflows, and as many usual steps again.
    #[must_use]
    pub fn burst(most: u64, slots: u64) -> Self {
        Self { most, is_burst: true, slots }
    }

    /// The number of workflows in each step.
    #[must_use]
    pub fn numbers(self) -> Vec<u64> {
        if self.is_burst {
            let times = [1].into_iter().chain(BURST).chain(BURST.map(|_| 1));
            return times.map(|times| times * self.most / PEAK).collect();
        }
        let next = move |number: &u64| (*number < self.most).then(|| (number * STEP.0 / STEP.1).min(self.most));
        std::iter::successors(Some(FIRST_STEP.min(self.most)), next).collect()
    }

    /// Number of steps.
    #[must_use]
    pub fn steps(self) -> u64 {
        self.numbers().len() as u64
    }

    /// The steps in which the workflow with this index is due. One that is not counted is due in the last step.
    #[must_use]
    pub fn steps_of(self, index: u64) -> RangeInclusive<u64> {
        let numbers = self.numbers();
        let (has, last) = (|number: &u64| index < *number, numbers.len() - 1);
        numbers.iter().position(has).unwrap_or(last) as u64..=numbers.iter().rposition(has).unwrap_or(last) as u64
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::setup::workflows::Window;

    #[test]
    fn workflows_join_step_by_step() {
        let growth = Growth::to(30);
        assert_eq!(growth.numbers(), [16, 20, 25, 30]);
        assert_eq!([0, 15, 16, 19, 20, 25, 29].map(|index| *growth.steps_of(index).start()), [0, 0, 1, 1, 2, 3, 3]);
        assert_eq!((growth.steps(), Growth::to(3).steps()), (4, 1));
        let window = Window { first: 100, slots: 20, open_ended: false, growth: Some(growth) };
        assert_eq!([0, 16, 29].map(|index| window.slots_of(index)), [100..=119, 105..=119, 115..=119]);
    }

    #[test]
    fn only_the_usual_workflows_stay_after_a_burst() {
        let growth = Growth::burst(30, 10);
        assert_eq!(growth.numbers(), [3, 6, 15, 30, 3, 3, 3]);
        let window = Window { first: 100, slots: 70, open_ended: false, growth: Some(growth) };
        assert_eq!([2, 3, 29].map(|index| window.slots_of(index)), [100..=169, 110..=139, 130..=139]);
    }
}
