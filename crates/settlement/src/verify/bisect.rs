//! Finds a certificate among votes of which some may be invalid. Pure, except for counting the checks.
//!
//! First it chooses the votes to submit, then it checks exactly their sum. Checking a larger sum would prove
//! nothing, because the errors of two colluding votes can cancel each other there. If the check fails, bisection
//! finds the invalid votes. Every vote gets a random weight, so that errors that cancel in the plain sum do not
//! cancel in the halves. In one case of 2^16 they still do, which is harmless: that pair is found the next time.
//! Each suspect is checked alone before it is blamed. Invalid votes are replaced by other votes in the same
//! member's name, or left out, and the choice starts again. Each invalid vote costs at most two checks per level of
//! the tree: k invalid among n votes cost O(k log n) checks.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

use ditto_protocol::bls::{Purpose, Scheme};
use ditto_protocol::committee::Electorate;
use ditto_protocol::operators::OperatorSet;
use rand::RngExt;

use crate::signer_selection::cheapest;

/// The votes in each member's name, in the order in which they are tried: direct ones before gossiped ones.
pub type Candidates<S, Tag> = BTreeMap<usize, Vec<(<S as Scheme>::Signature, Tag)>>;

/// The result of the search for a certificate.
#[derive(Debug)]
pub struct Found<S: Scheme, Tag> {
    /// The members to submit and their sum; `None` when the valid votes do not suffice.
    pub certificate: Option<(Vec<usize>, S::Signature)>,
    /// The votes that failed a check alone.
    pub culprits: Vec<(usize, Tag)>,
    /// Number of checks, of two pairings each.
    pub checks: u64,
    /// Number of failed sums that were bisected.
    pub bisections: u64,
}

/// Searches for a certificate. Removes invalid votes from `candidates`.
pub fn certificate<S: Scheme<Key = ditto_protocol::bls::PublicKey>, Tag>(
    set: &OperatorSet,
    electorate: &Electorate,
    candidates: &mut Candidates<S, Tag>,
    digest: &[u8; 32],
    suffices: impl Fn(u128) -> bool,
    margin: usize,
    rng: &mut impl RngExt,
) -> Found<S, Tag> {
    let mut found = Found { certificate: None, culprits: Vec::new(), checks: 0, bisections: 0 };
    let mut checker = Checker::<S>::new(digest);
    loop {
        let available: BTreeSet<usize> = candidates.keys().copied().collect();
        let Some(chosen) = cheapest(electorate, &available, &suffices, margin) else { break };
        let sum = checker.check_plain_sum(set, &first_votes(set, candidates, &chosen));
        if let Some(sum) = sum {
            found.certificate = Some((chosen, sum));
            break;
        }
        if !remove_invalid(set, candidates, &chosen, &mut checker, &mut found.culprits, rng) {
            break;
        }
    }
    found.checks = checker.checks;
    found.bisections = checker.bisections;
    found
}

/// Removes invalid votes from `candidates` until the sum of every member's first vote is valid. The remaining votes
/// are reliable for counting, though their sum may never be submitted.
pub fn sift<S: Scheme<Key = ditto_protocol::bls::PublicKey>, Tag>(
    set: &OperatorSet,
    candidates: &mut Candidates<S, Tag>,
    digest: &[u8; 32],
    rng: &mut impl RngExt,
) -> Found<S, Tag> {
    let mut found = Found { certificate: None, culprits: Vec::new(), checks: 0, bisections: 0 };
    let mut checker = Checker::<S>::new(digest);
    while !candidates.is_empty() {
        let all: Vec<usize> = candidates.keys().copied().collect();
        if let Some(sum) = checker.check_plain_sum(set, &first_votes(set, candidates, &all)) {
            found.certificate = Some((all, sum));
            break;
        }
        if !remove_invalid(set, candidates, &all, &mut checker, &mut found.culprits, rng) {
            break;
        }
    }
    found.checks = checker.checks;
    found.bisections = checker.bisections;
    found
}

/// The result of classifying gossiped votes.
#[derive(Debug)]
pub struct Sorted<S: Scheme> {
    /// Valid, alone or as part of a valid sum.
    pub sound: Vec<(usize, S::Signature)>,
    /// Number of votes that failed a check alone.
    pub bad: usize,
    /// Undecided, because the checks did not suffice.
    pub open: Vec<(usize, S::Signature)>,
    pub checks: u64,
}

/// The order in which [`classify`] checks groups of votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SearchOrder {
    /// The sum of all votes, then ever smaller groups. So a few checks clear many votes: forgeries usually arrive
    /// together, and votes are in order of arrival.
    WholeFirst,
    /// As [`Self::WholeFirst`], but without the sum of all votes, which is known to fail.
    HalvesFirst,
    /// As [`Self::HalvesFirst`], but follows each failing group to its end first. Then every few checks decide a vote,
    /// however the forgeries are distributed.
    DepthFirst,
}

/// Classifies votes as valid, invalid or undecided, with at most `max_checks` checks. Several may be in one member's
/// name.
pub fn classify<S: Scheme<Key = ditto_protocol::bls::PublicKey>>(
    set: &OperatorSet,
    votes: &[(usize, S::Signature)],
    digest: &[u8; 32],
    max_checks: u64,
    order: SearchOrder,
    rng: &mut impl RngExt,
) -> Sorted<S> {
    let keyed = votes.iter().filter_map(|(index, signature)| {
        let key = &set.members.get(*index)?.key;
        Some(KeyedVote::<S> { index: *index, signature, key })
    });
    let keyed: Vec<_> = keyed.collect();
    let mut sorted = Sorted { sound: Vec::new(), bad: 0, open: Vec::new(), checks: 0 };
    if keyed.is_empty() {
        return sorted;
    }
    let mut checker = Checker::<S>::new(digest);
    let leaves: Vec<S::Sum> = keyed.iter().map(|vote| S::weighted(vote.signature, vote.key, weight(rng))).collect();
    let (tree, sum) = build_tree::<S>(&leaves, 0);
    let mut waiting = match &tree {
        Tree::Fork { sums, halves } if order != SearchOrder::WholeFirst => halves.iter().zip(sums).collect(),
        _ => VecDeque::from([(&tree, &sum)]),
    };
    let vote = |at: usize| (keyed[at].index, keyed[at].signature.clone());
    let mut open = Vec::new();
    while let Some((node, sum)) = waiting.pop_front() {
        if checker.checks >= max_checks {
            open.extend(node.span());
            continue;
        }
        match node {
            Tree::Leaf(at) if checker.check_single(&keyed[*at]) => sorted.sound.push(vote(*at)),
            Tree::Leaf(_) => sorted.bad += 1,
            Tree::Fork { .. } if checker.check_sum(sum) => sorted.sound.extend(node.span().map(vote)),
            Tree::Fork { sums, halves } if order == SearchOrder::DepthFirst => {
                for half in halves.iter().zip(sums).rev() {
                    waiting.push_front(half);
                }
            }
            Tree::Fork { sums, halves } => waiting.extend(halves.iter().zip(sums)),
        }
    }
    open.sort_unstable();
    sorted.open.extend(open.into_iter().map(vote));
    sorted.checks = checker.checks;
    sorted
}

/// Removes the invalid votes of a failed sum from `candidates`. `false`: there are none; each vote is valid but
/// their sum is not. Only a sum that is infinity does that, and nobody is to blame.
fn remove_invalid<S: Scheme<Key = ditto_protocol::bls::PublicKey>, Tag>(
    set: &OperatorSet,
    candidates: &mut Candidates<S, Tag>,
    chosen: &[usize],
    checker: &mut Checker<'_, S>,
    culprits: &mut Vec<(usize, Tag)>,
    rng: &mut impl RngExt,
) -> bool {
    let votes = first_votes(set, candidates, chosen);
    let mut invalid = Vec::new();
    checker.find_invalid(&votes, &mut invalid, || weight(rng));
    if invalid.is_empty() {
        // The weights hid an error that the plain sum shows.
        checker.find_invalid(&votes, &mut invalid, || 1);
    }
    let found_any = !invalid.is_empty();
    for index in invalid {
        if let Some(member_votes) = candidates.get_mut(&index) {
            let (_, tag) = member_votes.remove(0);
            culprits.push((index, tag));
            if member_votes.is_empty() {
                candidates.remove(&index);
            }
        }
    }
    found_any
}

/// A weight that shares no factor with the cofactor of G1, 3 · 11² · 10177² · 859267² · 52437899²: otherwise the
/// weight could move a vote from outside the subgroup into it.
fn weight(rng: &mut impl RngExt) -> u16 {
    loop {
        let weight = rng.random_range(1..=u16::MAX);
        if [3, 11, 10_177].iter().all(|factor| !weight.is_multiple_of(*factor)) {
            return weight;
        }
    }
}

/// The first vote in each chosen member's name.
fn first_votes<'a, S: Scheme<Key = ditto_protocol::bls::PublicKey>, Tag>(
    set: &'a OperatorSet,
    candidates: &'a Candidates<S, Tag>,
    chosen: &[usize],
) -> Vec<KeyedVote<'a, S>> {
    chosen
        .iter()
        .filter_map(|&index| {
            let (signature, _) = candidates.get(&index)?.first()?;
            Some(KeyedVote { index, signature, key: &set.members.get(index)?.key })
        })
        .collect()
}

/// A member's signature, with its public key.
struct KeyedVote<'a, S: Scheme> {
    index: usize,
    signature: &'a S::Signature,
    key: &'a S::Key,
}

/// A tree of weighted sums over ever fewer votes.
enum Tree<S: Scheme> {
    Leaf(usize),
    Fork { sums: [S::Sum; 2], halves: Box<[Tree<S>; 2]> },
}

impl<S: Scheme> Tree<S> {
    /// The range of its votes.
    fn span(&self) -> Range<usize> {
        match self {
            Self::Leaf(at) => *at..*at + 1,
            Self::Fork { halves, .. } => halves[0].span().start..halves[1].span().end,
        }
    }
}

/// Verifies signatures of one digest, and counts the cost.
struct Checker<'a, S: Scheme> {
    digest: &'a [u8; 32],
    message: S::Message,
    checks: u64,
    bisections: u64,
}

impl<'a, S: Scheme> Checker<'a, S> {
    fn new(digest: &'a [u8; 32]) -> Self {
        Self { digest, message: S::message(digest, Purpose::Vote), checks: 0, bisections: 0 }
    }

    /// Checks exactly the sum of these votes, in ascending order of their members.
    fn check_plain_sum(&mut self, set: &OperatorSet, votes: &[KeyedVote<'_, S>]) -> Option<S::Signature> {
        let signers: Vec<usize> = votes.iter().map(|vote| vote.index).collect();
        let sum = S::summed(votes.iter().map(|vote| vote.signature), &set.key_sum(&signers));
        self.checks += 1;
        S::verified(&sum, &self.message)
    }

    fn check_sum(&mut self, sum: &S::Sum) -> bool {
        self.checks += 1;
        S::verified(sum, &self.message).is_some()
    }

    fn check_single(&mut self, vote: &KeyedVote<'_, S>) -> bool {
        self.checks += 1;
        S::verify(vote.signature, vote.key, self.digest, Purpose::Vote)
    }

    /// Finds the invalid votes in a group whose sum is known to fail.
    fn find_invalid(&mut self, votes: &[KeyedVote<'_, S>], invalid: &mut Vec<usize>, mut weight: impl FnMut() -> u16) {
        if votes.is_empty() {
            return;
        }
        self.bisections += 1;
        let leaves: Vec<S::Sum> = votes.iter().map(|vote| S::weighted(vote.signature, vote.key, weight())).collect();
        let (tree, _) = build_tree::<S>(&leaves, 0);
        self.search(votes, &tree, invalid);
    }

    /// Finds the invalid votes below a node that is known to fail.
    fn search(&mut self, votes: &[KeyedVote<'_, S>], node: &Tree<S>, invalid: &mut Vec<usize>) {
        match node {
            Tree::Leaf(at) => {
                // A vote is blamed only after a check of it alone.
                if !self.check_single(&votes[*at]) {
                    invalid.push(votes[*at].index);
                }
            }
            Tree::Fork { sums, halves } => {
                let before = invalid.len();
                // Single votes are checked only at the end of the search.
                if matches!(halves[0], Tree::Leaf(_)) || !self.check_sum(&sums[0]) {
                    self.search(votes, &halves[0], invalid);
                }
                // If the left half is valid, the right one must fail, because the whole does.
                let is_left_valid = invalid.len() == before;
                if matches!(halves[1], Tree::Leaf(_)) || is_left_valid || !self.check_sum(&sums[1]) {
                    self.search(votes, &halves[1], invalid);
                }
            }
        }
    }
}

/// Builds the tree over these leaves, of which there is at least one, and its sum.
fn build_tree<S: Scheme>(leaves: &[S::Sum], first: usize) -> (Tree<S>, S::Sum) {
    if let [leaf] = leaves {
        return (Tree::Leaf(first), leaf.clone());
    }
    let half = leaves.len() / 2;
    let (left, left_sum) = build_tree::<S>(&leaves[..half], first);
    let (right, right_sum) = build_tree::<S>(&leaves[half..], first + half);
    let sum = S::join(&left_sum, &right_sum);
    (Tree::Fork { sums: [left_sum, right_sum], halves: Box::new([left, right]) }, sum)
}

#[cfg(test)]
mod tests;
