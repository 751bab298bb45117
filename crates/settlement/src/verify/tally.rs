//! How the votes on an undecided task were divided: part of the reason of its end.

use std::collections::{BTreeSet, VecDeque};
use std::fmt;

use ditto_protocol::committee::Electorate;
use ditto_protocol::proposal::BatchId;
use ditto_protocol::verdict::{Verdict, VerdictVector};

/// Finished batches whose tallies are kept until their tasks are written off.
const MAX_KEPT: usize = 1_024;

/// The votes on a task, in voting power, or in seats if a committee votes. Includes votes that were not verified
/// because they led to no certificate; a member with votes on both sides counts on both.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// Approvals.
    pub approve: u128,
    /// Rejections, for any reason.
    pub reject: u128,
    /// Members that voted on the batch, but abstained on this task.
    pub abstain: u128,
    /// Members without a vote.
    pub silent: u128,
    pub total: u128,
    /// Whether the numbers are seats instead of power.
    pub seats: bool,
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { approve, reject, abstain, silent, total, seats } = self;
        if *seats {
            write!(f, "of {total} seats: ")?;
        } else {
            write!(f, "of a power of {total}: ")?;
        }
        write!(f, "{approve} approve, {reject} reject, {abstain} abstain, {silent} silent")
    }
}

/// Counts the votes on every task of a batch with `tasks` tasks. `votes` are the vectors with their voters.
pub fn count<'a>(
    electorate: &Electorate,
    tasks: usize,
    heard: &BTreeSet<usize>,
    votes: impl Iterator<Item = (&'a VerdictVector, Vec<usize>)>,
) -> Vec<Tally> {
    let mut sides = vec![(BTreeSet::new(), BTreeSet::new()); tasks];
    for (verdicts, members) in votes {
        for ((approve, reject), verdict) in sides.iter_mut().zip(&verdicts.0) {
            match verdict {
                Verdict::Approve => approve.extend(members.iter().copied()),
                Verdict::Reject(_) => reject.extend(members.iter().copied()),
                Verdict::Abstain => {}
            }
        }
    }
    let weight_of = |members: &mut dyn Iterator<Item = usize>| {
        members.fold(0u128, |sum, member| sum.saturating_add(electorate.weight(member)))
    };
    let tally = |approve: BTreeSet<usize>, reject: BTreeSet<usize>| Tally {
        approve: weight_of(&mut approve.iter().copied()),
        reject: weight_of(&mut reject.iter().copied()),
        abstain: weight_of(
            &mut heard.iter().copied().filter(|member| !approve.contains(member) && !reject.contains(member)),
        ),
        silent: weight_of(&mut (0..electorate.members()).filter(|member| !heard.contains(member))),
        total: electorate.total(),
        seats: electorate.seats().is_some(),
    };
    sides.into_iter().map(|(approve, reject)| tally(approve, reject)).collect()
}

/// The tallies of finished batches.
#[derive(Debug, Default)]
pub struct Tallies(VecDeque<(BatchId, Vec<Tally>)>);

impl Tallies {
    /// Stores a batch's tallies, replacing the oldest if full.
    pub fn keep(&mut self, id: BatchId, tallies: Vec<Tally>) {
        if self.0.len() >= MAX_KEPT {
            self.0.pop_front();
        }
        self.0.push_back((id, tallies));
    }

    /// A task's tally, if this run received a vote on its batch.
    #[must_use]
    pub fn get(&self, id: BatchId, index: u16) -> Option<Tally> {
        let (_, tallies) = self.0.iter().rev().find(|(batch, _)| *batch == id)?;
        tallies.get(usize::from(index)).copied()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::testing::{batch, electorate, operator_set};
    use proptest::prelude::*;

    #[test]
    fn a_tally_counts_each_side_and_the_absent_members() {
        let set = operator_set(&[10, 20, 30, 40, 0]);
        let electorate = electorate(&set);
        let vector = |bytes: &[u8]| VerdictVector::from_bytes(bytes).unwrap();
        let (whole, part) = (vector(&[0, 3, 255]), vector(&[255, 0, 255]));
        let votes = [(&whole, vec![0, 1]), (&part, vec![2])];
        let heard = [0, 1, 2].into();
        let tallies = count(&electorate, 3, &heard, votes.into_iter());
        let tally = |approve, reject, abstain| Tally { approve, reject, abstain, silent: 40, total: 100, seats: false };
        assert_eq!(tallies, [tally(30, 0, 30), tally(30, 30, 0), tally(0, 0, 60)]);
        assert_eq!(tallies[1].to_string(), "of a power of 100: 30 approve, 30 reject, 0 abstain, 40 silent");
    }

    #[test]
    fn the_last_batches_are_remembered() {
        let mut tallies = Tallies::default();
        let id = batch(0, 1).id;
        tallies.keep(id, vec![Tally { total: 7, ..Tally::default() }]);
        assert_eq!(tallies.get(id, 0).unwrap().total, 7);
        assert_eq!(tallies.get(id, 1), None);
        for number in 0..MAX_KEPT as u64 {
            let proposal = alloy::primitives::B256::from(alloy::primitives::U256::from(number));
            tallies.keep(BatchId { proposal, index: 0 }, vec![]);
        }
        assert_eq!((tallies.get(id, 0), tallies.0.len()), (None, MAX_KEPT));
    }

    proptest! {
        #[test]
        fn a_tally_includes_every_member(
            stated in proptest::collection::vec((any::<bool>(), proptest::collection::vec(prop_oneof![Just(0u8), Just(3u8), Just(255u8)], 4)), 1..8),
        ) {
            let set = operator_set(&(1..=stated.len() as u128).collect::<Vec<_>>());
            let vectors: Vec<_> = stated.iter().map(|(_, bytes)| VerdictVector::from_bytes(bytes).unwrap()).collect();
            let heard: BTreeSet<usize> = (0..stated.len()).filter(|who| stated[*who].0).collect();
            let votes = heard.iter().map(|who| (&vectors[*who], vec![*who]));
            let electorate = electorate(&set);
            for tally in count(&electorate, 4, &heard, votes) {
                prop_assert_eq!(tally.approve + tally.reject + tally.abstain + tally.silent, set.total_power);
            }
        }
    }
}
