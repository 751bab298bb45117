#![allow(clippy::unwrap_used)]
use std::sync::{Arc, LazyLock};

use alloy::primitives::keccak256;
use ditto_protocol::bls::{Bls12381, KeySum, PublicKey, Signature};
use ditto_protocol::quorum::QuorumRule;
use proptest::prelude::*;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};

use super::*;
use crate::testing::{electorate, negative, operator_set, secret, sum};

const DIGEST: [u8; 32] = [1; 32];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Honest,
    /// A signature of other content.
    Bad,
    /// One of a pair whose errors cancel: each carries the other's signature.
    Swapped,
    /// The author's vote plus an error; the next such vote has the negative error.
    Shifted,
    Silent,
}

impl Kind {
    fn is_bad(self) -> bool {
        matches!(self, Self::Bad | Self::Swapped | Self::Shifted)
    }
}

fn votes(kinds: &[Kind]) -> Candidates<Bls12381, Kind> {
    let good = |i: usize| secret(i).sign(&DIGEST, Purpose::Vote);
    let pairs = |wanted: Kind| -> BTreeMap<usize, (usize, bool)> {
        let all: Vec<usize> = (0..kinds.len()).filter(|i| kinds[*i] == wanted).collect();
        all.as_chunks::<2>()
            .0
            .iter()
            .flat_map(|pair| [(pair[0], (pair[1], false)), (pair[1], (pair[0], true))])
            .collect()
    };
    let (swapped, shifted) = (pairs(Kind::Swapped), pairs(Kind::Shifted));
    let error = |a: usize, b: usize| secret(a.min(b)).sign(&keccak256([7]).0, Purpose::Vote);
    kinds
        .iter()
        .enumerate()
        .filter(|(_, kind)| **kind != Kind::Silent)
        .map(|(i, kind)| {
            let bad = || secret(i).sign(&[2; 32], Purpose::Vote);
            let signature = match kind {
                Kind::Bad => bad(),
                Kind::Swapped => swapped.get(&i).map_or_else(bad, |(other, _)| good(*other)),
                Kind::Shifted => shifted.get(&i).map_or_else(bad, |(other, minus)| {
                    let error = error(i, *other);
                    sum(&[good(i), if *minus { negative(error) } else { error }])
                }),
                Kind::Honest | Kind::Silent => good(i),
            };
            (i, vec![(signature, *kind)])
        })
        .collect()
}

/// Most checks for `k` invalid votes among `n`: one per round, and two per level and culprit, the last one alone.
fn bound(n: usize, k: usize) -> u64 {
    let levels = u64::from(n.next_power_of_two().ilog2());
    let k = k as u64;
    1 + k + k * (2 * levels + 1)
}

fn rng(seed: u64) -> StdRng {
    StdRng::seed_from_u64(seed)
}

/// A scheme of which only the errors are left, so that thousands of checks cost nothing: a signature is its difference
/// from the valid one, modulo a prime, and a sum is valid when the errors in it cancel.
struct Errors;

const MODULUS: u128 = (1 << 61) - 1;

/// The number of signatures, and the sum of their errors.
#[derive(Clone, Copy, Default)]
struct Sum(usize, u128);

impl Scheme for Errors {
    type Key = PublicKey;
    type Secret = ();
    type Signature = u128;
    type Message = ();
    type Sum = Sum;

    fn parse(_: &[u8; 96]) -> Option<u128> {
        None
    }
    fn sign((): &(), _: &[u8; 32], _: Purpose) -> u128 {
        0
    }
    fn verify(error: &u128, _: &PublicKey, _: &[u8; 32], _: Purpose) -> bool {
        *error == 0
    }
    fn add(sum: &mut Sum, error: &u128, _: &PublicKey) {
        *sum = Self::join(sum, &Sum(1, *error));
    }
    fn summed<'a>(errors: impl Iterator<Item = &'a u128>, _: &KeySum) -> Sum {
        errors.fold(Sum::default(), |sum, error| Self::join(&sum, &Sum(1, *error)))
    }
    fn message(_: &[u8; 32], _: Purpose) {}
    fn weighted(error: &u128, _: &PublicKey, weight: u16) -> Sum {
        Sum(1, error * u128::from(weight) % MODULUS)
    }
    fn join(left: &Sum, right: &Sum) -> Sum {
        Sum(left.0 + right.0, (left.1 + right.1) % MODULUS)
    }
    /// The sum of no signatures is not valid.
    fn verified(sum: &Sum, (): &()) -> Option<u128> {
        (sum.0 > 0 && sum.1 == 0).then_some(0)
    }
}

/// Votes with the errors that those of [`votes`] have.
fn errors(kinds: &[Kind]) -> Candidates<Errors, Kind> {
    let error = |i: usize| 1 + u128::from(rng(i as u64).random::<u32>());
    let mut open: BTreeMap<u8, usize> = BTreeMap::new();
    let mut all = Candidates::<Errors, Kind>::new();
    for (i, kind) in kinds.iter().enumerate().filter(|(_, kind)| **kind != Kind::Silent) {
        let error = match kind {
            Kind::Honest | Kind::Silent => 0,
            Kind::Bad => error(i),
            // The second one of a pair has the negative error.
            Kind::Swapped | Kind::Shifted => match open.remove(&(*kind as u8)) {
                Some(first) => MODULUS - error(first),
                None => {
                    open.insert(*kind as u8, i);
                    error(i)
                }
            },
        };
        all.insert(i, vec![(error, *kind)]);
    }
    all
}

/// A set of this many operators with equal power. Their keys are made once.
fn equals(operators: usize) -> OperatorSet {
    static ALL: LazyLock<Arc<OperatorSet>> = LazyLock::new(|| operator_set(&[1; 32]));
    OperatorSet::new(1, ALL.members[..operators].to_vec(), ALL.seed)
}

fn kind() -> impl Strategy<Value = Kind> {
    prop_oneof![
        8 => Just(Kind::Honest),
        1 => Just(Kind::Bad),
        1 => Just(Kind::Swapped),
        1 => Just(Kind::Shifted),
        1 => Just(Kind::Silent),
    ]
}

proptest! {
    #[test]
    fn honest_votes_that_suffice_are_certified_and_never_blamed(
        kinds in proptest::collection::vec(kind(), 1..24),
        margin in 0usize..3,
        seed: u64,
    ) {
        let set = equals(kinds.len());
        let rule = QuorumRule::default();
        let suffices = |signed: u128| rule.approves(signed, set.total_power);
        let mut candidates = errors(&kinds);
        let all = candidates.clone();
        let found = certificate::<Errors, _>(&set, &electorate(&set), &mut candidates, &DIGEST, suffices, margin, &mut rng(seed));

        let honest = kinds.iter().filter(|kind| **kind == Kind::Honest).count() as u128;
        for (_, kind) in &found.culprits {
            prop_assert!(kind.is_bad(), "an honest voter was blamed");
        }
        if suffices(honest) {
            prop_assert!(found.certificate.is_some(), "the honest votes suffice");
        }
        if let Some((signers, signature)) = &found.certificate {
            prop_assert!(suffices(signers.len() as u128));
            let sum = Errors::summed(signers.iter().map(|signer| &all[signer][0].0), &KeySum::default());
            prop_assert_eq!(Errors::verified(&sum, &()), Some(*signature), "the submitted signature is valid");
            prop_assert!(signers.iter().all(|signer| all[signer][0].1 != Kind::Bad));
        }
        prop_assert!(found.checks <= bound(kinds.len(), found.culprits.len()), "{} checks for {} bad of {}", found.checks, found.culprits.len(), kinds.len());
    }

    #[test]
    fn every_bad_vote_of_a_sum_that_fails_is_named_and_nobody_else(
        kinds in proptest::collection::vec(kind(), 2..24),
        seed: u64,
    ) {
        // One vote without a counterpart, so that the sum fails, at a random position.
        let mut kinds = kinds;
        kinds.push(Kind::Bad);
        kinds.shuffle(&mut rng(seed));
        let set = equals(kinds.len());
        let mut candidates = errors(&kinds);
        let mut found = sift::<Errors, _>(&set, &mut candidates, &DIGEST, &mut rng(seed));
        found.culprits.sort_by_key(|(index, _)| *index);
        let named: Vec<usize> = found.culprits.iter().map(|(index, _)| *index).collect();
        let bad: Vec<usize> = (0..kinds.len()).filter(|i| kinds[*i].is_bad()).collect();
        prop_assert_eq!(named, bad, "seed {}", seed);
        prop_assert!(candidates.values().flatten().all(|(_, kind)| *kind == Kind::Honest));
        prop_assert!(found.checks <= bound(kinds.len(), found.culprits.len()), "{} checks", found.checks);
    }

    #[test]
    fn unverified_votes_are_sorted_within_the_check_budget(
        kinds in proptest::collection::vec(kind(), 1..24),
        checks in 0u64..64,
        order in prop_oneof![Just(SearchOrder::WholeFirst), Just(SearchOrder::HalvesFirst), Just(SearchOrder::DepthFirst)],
        seed: u64,
    ) {
        let set = equals(kinds.len());
        // Every member also has a forgery in its name.
        let forged = errors(&vec![Kind::Bad; kinds.len()]).into_iter();
        let all = errors(&kinds).into_iter().chain(forged).flat_map(|(index, held)| held.into_iter().map(move |vote| (index, vote)));
        let all: Vec<_> = all.collect();
        let given: Vec<_> = all.iter().map(|(index, (signature, _))| (*index, *signature)).collect();
        let sorted = classify::<Errors>(&set, &given, &DIGEST, checks, order, &mut rng(seed));
        prop_assert!(sorted.checks <= checks);
        prop_assert_eq!(sorted.sound.len() + sorted.bad + sorted.open.len(), given.len());
        let honest = |vote: &(usize, u128)| all.iter().any(|(index, (signature, kind))| (*index, *signature) == *vote && !kind.is_bad());
        prop_assert!(sorted.sound.iter().all(honest), "seed {}", seed);
        let everything = classify::<Errors>(&set, &given, &DIGEST, u64::MAX, order, &mut rng(seed));
        prop_assert_eq!(everything.sound.len(), all.iter().filter(|(_, (_, kind))| !kind.is_bad()).count(), "seed {}", seed);
        prop_assert!(everything.open.is_empty());
    }
}

#[test]
fn real_signatures_whose_errors_cancel_are_named() {
    use Kind::{Bad, Honest, Shifted, Swapped};
    let mut candidates = votes(&[Honest, Swapped, Shifted, Honest, Swapped, Shifted, Bad, Honest]);
    let mut found = sift::<Bls12381, _>(&equals(8), &mut candidates, &DIGEST, &mut rng(5));
    found.culprits.sort_by_key(|(index, _)| *index);
    assert_eq!(found.culprits, [(1, Swapped), (2, Shifted), (4, Swapped), (5, Shifted), (6, Bad)]);
}

#[test]
fn two_hundred_votes_with_three_bad_cost_logarithmically_many_checks() {
    let mut kinds = vec![Kind::Honest; 200];
    (kinds[3], kinds[77], kinds[199]) = (Kind::Bad, Kind::Shifted, Kind::Shifted);
    let set = operator_set(&vec![1; kinds.len()]);
    let rule = QuorumRule::default();
    let suffices = |signed: u128| rule.approves(signed, set.total_power);
    let mut candidates = votes(&kinds);
    let found = certificate::<Bls12381, _>(&set, &electorate(&set), &mut candidates, &DIGEST, suffices, 1, &mut rng(1));
    let mut named: Vec<usize> = found.culprits.iter().map(|(index, _)| *index).collect();
    named.sort_unstable();
    assert_eq!(named, [3, 77, 199]);
    assert_eq!(found.certificate.unwrap().0.len(), 197);
    assert!(found.checks <= bound(200, 3), "{} checks", found.checks);
    assert!(found.checks < 60, "{} checks", found.checks);
}

#[test]
fn honest_votes_need_one_check_and_a_forgery_does_not_displace_the_real_vote() {
    let set = operator_set(&[1; 4]);
    let rule = QuorumRule::default();
    let suffices = |signed: u128| rule.approves(signed, 4);
    let mut candidates = votes(&[Kind::Honest; 4]);
    let found = certificate::<Bls12381, _>(&set, &electorate(&set), &mut candidates, &DIGEST, suffices, 1, &mut rng(2));
    assert_eq!((found.checks, found.certificate.unwrap().0.len()), (1, 4));

    let forged = votes(&[Kind::Bad; 4]);
    candidates.get_mut(&2).unwrap().insert(0, forged[&2][0]);
    let found = certificate::<Bls12381, _>(&set, &electorate(&set), &mut candidates, &DIGEST, suffices, 1, &mut rng(3));
    assert_eq!(found.certificate.unwrap().0, [0, 1, 2, 3]);
    assert_eq!(found.culprits, [(2, Kind::Bad)], "the forged vote is bad, not the member's own");
}

/// A point of the curve whose order divides the cofactor: a curve point times the order of the subgroup.
fn torsion() -> Signature {
    let compressed = |x: u8| {
        let mut bytes = [0; 48];
        (bytes[0], bytes[47]) = (0x80, x);
        bytes
    };
    let point = (1..50).find_map(|x| blst::min_sig::Signature::uncompress(&compressed(x)).ok()).unwrap();
    let order = alloy::hex!("73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001");
    let order: Vec<u8> = order.into_iter().rev().collect();
    let (affine, mut point, mut product): (blst::blst_p1_affine, _, _) =
        (point.into(), Default::default(), Default::default());
    // SAFETY: all values outlive the calls, and the order has the 255 bits that are read.
    unsafe {
        blst::blst_p1_from_affine(&mut point, &affine);
        blst::blst_p1_mult(&mut product, &point, order.as_ptr(), 255);
    }
    let bytes = blst::min_sig::AggregateSignature::from(product).to_signature().serialize();
    Signature::from_bytes(&bytes).unwrap()
}

#[test]
fn a_vote_outside_the_subgroup_is_found_whatever_its_weight() {
    let torsion = torsion();
    for seed in 0..8 {
        let mut candidates = votes(&[Kind::Honest; 5]);
        let shifted = sum(&[candidates[&2][0].0, torsion]);
        candidates.insert(2, vec![(shifted, Kind::Bad)]);
        let set = operator_set(&[1; 5]);
        let found = sift::<Bls12381, _>(&set, &mut candidates, &DIGEST, &mut rng(seed));
        assert_eq!(found.culprits, [(2, Kind::Bad)]);
    }
}

#[test]
fn exactly_two_thirds_is_not_enough_and_one_third_rejects() {
    let set = operator_set(&[1; 6]);
    let rule = QuorumRule::default();
    let mut four = votes(&[Kind::Honest, Kind::Honest, Kind::Honest, Kind::Honest, Kind::Silent, Kind::Silent]);
    let approves = |signed| rule.approves(signed, 6);
    let found = certificate::<Bls12381, _>(&set, &electorate(&set), &mut four, &DIGEST, approves, 1, &mut rng(4));
    assert!(found.certificate.is_none());
    assert_eq!(found.checks, 0, "votes that cannot decide are not checked");
    four.remove(&0);
    four.remove(&1);
    let rejects = |signed| rule.rejects(signed, 6);
    let found = certificate::<Bls12381, _>(&set, &electorate(&set), &mut four, &DIGEST, rejects, 1, &mut rng(5));
    assert_eq!(found.certificate.unwrap().0, [2, 3]);
}
