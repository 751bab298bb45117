//! Dishonest attesters below a third cannot withhold a certificate that the others have a quorum for, even if these
//! reject for several reasons.
#![allow(clippy::unwrap_used)]
use std::collections::BTreeSet;

use proptest::prelude::*;
use rand::RngExt;

use super::tests::{asked, dice, shuffled};
use crate::simulator::{Behaviour, Simulation, honest};
use crate::testing::*;

#[test]
fn a_liar_behind_one_reason_cannot_block_a_rejection_for_another() {
    for behaviour in [Behaviour::Deserter, Behaviour::Forger] {
        // Two of six reject the last task for one reason, one of them dishonest; two honest ones reject it for
        // another.
        let mut stated = honest(&[&[0, 0, 3], &[0, 0, 3], &[0, 0, 0], &[0, 0, 4], &[0, 0, 4], &[0, 0, 0]]);
        stated[0].0 = behaviour;
        let mut sim = Simulation::new(&[1; 6], stated);
        sim.run(&[0, 1, 2, 3, 4, 5]);
        assert_eq!(asked(&sim), [vec![[0, 0, 255], [255, 255, 3]], vec![[255, 255, 4]]], "{behaviour:?}");
        assert_eq!(sim.outcome(), [0, 0, 4], "{behaviour:?}");
    }
}

#[test]
fn every_reason_with_a_third_is_requested() {
    // All nine reject, three for each reason, with a dishonest member behind each of the first two. The other task
    // splits the votes.
    let mut stated = honest(&[&[3, 3], &[4, 4], &[3, 0], &[3, 0], &[4, 0], &[4, 0], &[5, 3], &[5, 4], &[5, 0]]);
    (stated[0].0, stated[1].0) = (Behaviour::Deserter, Behaviour::Deserter);
    let mut sim = Simulation::new(&[1; 9], stated);
    sim.run(&[0, 1, 2, 3, 4, 5, 6, 7, 8]);
    assert_eq!(asked(&sim), [[[3, 255]], [[4, 255]], [[5, 255]]]);
    assert_eq!(sim.outcome(), [5, 255]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(40))]
    #[test]
    fn liars_below_a_third_withhold_no_rejection_where_others_reject_for_other_reasons(
        (stated, liars) in (4usize..11, 1usize..4).prop_flat_map(|(attesters, tasks)| {
            let byte = prop_oneof![2 => Just(0u8), 3 => Just(3u8), 3 => Just(4u8), 3 => Just(5u8), 1 => Just(255u8)];
            let stated = proptest::collection::vec(proptest::collection::vec(byte, tasks), attesters);
            (stated, proptest::collection::vec(liar(), (attesters - 1) / 3))
        }),
        seed: u64,
    ) {
        withhold_nothing(stated, liars, seed)?;
    }
}

pub fn liar() -> impl Strategy<Value = Behaviour> {
    prop_oneof![
        Just(Behaviour::Deserter),
        Just(Behaviour::Forger),
        Just(Behaviour::Bad),
        Just(Behaviour::Shifted(false)),
        Just(Behaviour::Shifted(true)),
    ]
}

/// The first attesters are dishonest. Checks that everything the others have a quorum for is certified, within a
/// bounded number of checks.
pub fn withhold_nothing(stated: Vec<Vec<u8>>, liars: Vec<Behaviour>, seed: u64) -> Result<(), TestCaseError> {
    let mut dice = dice(seed);
    let mut stated: Vec<_> = stated.into_iter().map(|bytes| (Behaviour::Honest, bytes)).collect();
    let guilty = liars.iter().filter(|behaviour| **behaviour != Behaviour::Deserter).count() as u64;
    for (at, behaviour) in liars.into_iter().enumerate() {
        stated[at].0 = behaviour;
    }
    let mut sim = Simulation::new(&vec![1; stated.len()], stated);
    let (order, counters) = (shuffled(sim.stated.len(), &mut dice), Counters::default());
    metrics::with_local_recorder(&counters, || sim.run_restless(&order, || dice.random_bool(0.3)));
    let outcome = sim.outcome();
    for (index, own) in sim.own_quorums(|behaviour| behaviour == Behaviour::Honest).into_iter().enumerate() {
        if let Some(sure) = own.iter().find(|byte| **byte == 0) {
            prop_assert_eq!(outcome[index], *sure, "task {} (seed {})", index, seed);
        } else if !own.is_empty() {
            prop_assert!(outcome[index] != 255, "task {} has an honest quorum for {:?} (seed {})", index, own, seed);
        }
    }
    sim.nobody_honest_is_banned();
    // Every round checks each group, and ends in a request, a certificate or a culprit.
    let vectors: BTreeSet<_> = sim.stated.iter().map(|(_, bytes)| bytes.clone()).collect();
    let groups = (vectors.len() + sim.requests.iter().map(|request| request.vectors.len()).sum::<usize>()) as u64;
    let looks = (sim.requests.len() + sim.certificates.len()) as u64 + guilty + 1;
    // Three levels of bisection per dishonest member, plus the checks of its contradictions.
    let most = looks * groups + guilty * (2 * 3 + 1 + 8);
    let checks = counters.of("ditto_aggregator_pairings_total") / 2;
    prop_assert!(checks <= most, "{} checks, {} at most (seed {})", checks, most, seed);
    Ok(())
}
