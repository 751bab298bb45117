//! Sets of a batch's tasks.

use ditto_protocol::proposal::MAX_TASKS;
use ditto_protocol::verdict::{Verdict, VerdictVector};

/// A set of task indices in a batch: one bit per task, as in the contract.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct TaskSet([u64; MAX_TASKS / 64]);

impl TaskSet {
    /// The first `tasks` indices.
    #[must_use]
    pub fn all(tasks: usize) -> Self {
        (0..tasks).collect()
    }

    /// The tasks that a vector decides: those on which it does not abstain.
    #[must_use]
    pub fn decided_by(verdicts: &VerdictVector) -> Self {
        verdicts
            .0
            .iter()
            .enumerate()
            .filter(|(_, verdict)| **verdict != Verdict::Abstain)
            .map(|(index, _)| index)
            .collect()
    }

    /// Adds an index; ignores one beyond the largest batch.
    pub fn insert(&mut self, index: usize) {
        if let Some(word) = self.0.get_mut(index / 64) {
            *word |= 1 << (index % 64);
        }
    }

    /// Whether this index is in the set.
    #[must_use]
    pub fn holds(&self, index: usize) -> bool {
        self.0.get(index / 64).is_some_and(|word| word >> (index % 64) & 1 == 1)
    }

    /// Adds all indices of another set.
    pub fn add(&mut self, other: &Self) {
        for (word, added) in self.0.iter_mut().zip(other.0) {
            *word |= added;
        }
    }

    /// Removes all indices of another set.
    pub fn remove(&mut self, other: &Self) {
        for (word, removed) in self.0.iter_mut().zip(other.0) {
            *word &= !removed;
        }
    }

    /// Whether this set contains all of another one.
    #[must_use]
    pub fn covers(&self, other: &Self) -> bool {
        self.0.iter().zip(other.0).all(|(word, more)| more & !word == 0)
    }

    /// Whether the two sets have an index in common.
    #[must_use]
    pub fn meets(&self, other: &Self) -> bool {
        self.0.iter().zip(other.0).any(|(word, more)| word & more != 0)
    }

    /// Number of indices.
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.iter().map(|word| word.count_ones() as usize).sum()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The indices, ascending.
    pub fn iter(&self) -> impl Iterator<Item = usize> + '_ {
        (0..MAX_TASKS).filter(|index| self.holds(*index))
    }
}

impl FromIterator<usize> for TaskSet {
    fn from_iter<I: IntoIterator<Item = usize>>(indices: I) -> Self {
        let mut set = Self::default();
        for index in indices {
            set.insert(index);
        }
        set
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    proptest! {
        #[test]
        fn task_sets_behave_like_sets(a: BTreeSet<u8>, b: BTreeSet<u8>) {
            let set = |indices: &BTreeSet<u8>| indices.iter().map(|index| usize::from(*index)).collect::<TaskSet>();
            let (x, y) = (set(&a), set(&b));
            prop_assert_eq!((x.len(), x.is_empty()), (a.len(), a.is_empty()));
            prop_assert_eq!(x.iter().collect::<Vec<_>>(), a.iter().map(|p| usize::from(*p)).collect::<Vec<_>>());
            prop_assert_eq!(x.covers(&y), b.is_subset(&a));
            prop_assert_eq!(x.meets(&y), !a.is_disjoint(&b));
            let mut both = x;
            both.add(&y);
            prop_assert_eq!(both, set(&a.union(&b).copied().collect()));
            both.remove(&y);
            prop_assert_eq!(both, set(&a.difference(&b).copied().collect()));
        }
    }

    #[test]
    fn a_vector_decides_the_tasks_without_abstention() {
        let verdicts = VerdictVector::from_bytes(&[0, 255, 4]).unwrap();
        assert_eq!(TaskSet::decided_by(&verdicts), [0, 2].into_iter().collect());
        assert_eq!(TaskSet::all(3).len(), 3);
    }
}
