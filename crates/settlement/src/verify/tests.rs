//! Disputed batches from the first vote to the last certificate, with votes and timers in any order.
#![allow(clippy::unwrap_used)]
use ditto_protocol::bls::Purpose;
use ditto_protocol::quorum::TaskRule;
use proptest::prelude::*;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};

use super::liars_tests::{liar, withhold_nothing};
use crate::confirm::outcome::written_off;
use crate::simulator::{Behaviour, RULE, Simulation, honest};
use crate::task_state::TaskState;
use crate::testing::*;
use crate::votes::{SplitRequest, VoteRejection};

#[test]
fn a_committee_decides_alone() {
    let rule = TaskRule { max_attesters: 4, ..RULE };
    let mut sim = Simulation::under(rule, &[1; 9], honest(&[[0u8, 0].as_slice(); 9]));
    let seats = sim.electorate.seats().unwrap().to_vec();
    sim.run(&[0, 1, 2, 3, 4, 5, 6, 7, 8]);
    assert_eq!((sim.outcome(), sim.certificates.len()), (vec![0, 0], 1));
    let mut owners = seats.clone();
    owners.dedup();
    assert_eq!(sim.refused, vec![VoteRejection::NotInCommittee; 9 - owners.len()]);
    assert!(sim.certificates[0].signers.iter().all(|signer| owners.contains(signer)));

    let minimum = TaskRule { minimum_attester_power: 2, ..RULE };
    let mut sim = Simulation::under(minimum, &[1, 2, 2, 2, 1], honest(&[[0u8].as_slice(); 5]));
    sim.run(&[0, 4, 1, 2, 3]);
    assert_eq!((sim.outcome(), sim.certificates[0].signers.clone()), (vec![0], vec![1, 2, 3]));
    assert_eq!(sim.refused, [VoteRejection::BelowMinimum; 2]);
}

#[test]
fn seat_thresholds_are_exact_at_the_thirds() {
    // Six seats, one per member: four approve the first task, two reject the second, five agree on the third.
    let rule = TaskRule { max_attesters: 6, ..RULE };
    let stated = [&[0u8, 3, 0] as &[u8], &[0, 3, 0], &[0, 255, 0], &[0, 255, 0], &[255, 0, 0], &[255, 255, 4]];
    let everybody = |seats: &[usize]| {
        let mut all = vec![&[3u8, 0, 3] as &[u8]; 12];
        seats.iter().zip(stated).for_each(|(owner, words)| all[*owner] = words);
        Simulation::under(rule, &[1; 12], honest(&all))
    };
    let mut sim = everybody(everybody(&[]).electorate.seats().unwrap());
    sim.run(&[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]);
    assert_eq!(sim.outcome(), [255, 3, 0], "two thirds do not approve, one third rejects, five of six approve");
    assert!(sim.refused.iter().all(|why| *why == VoteRejection::NotInCommittee));
}

#[test_fork::test]
fn a_poisonous_task_costs_its_neighbours_one_round() {
    let asked = || ditto_telemetry::measured("ditto_aggregator_splits_total", &[]);
    let before = asked();
    // Each operator has a different verdict on the third task.
    let mut sim = Simulation::new(&[1; 4], honest(&[&[0, 0, 0, 0], &[0, 0, 3, 0], &[0, 0, 4, 0], &[0, 0, 255, 0]]));
    sim.run(&[0, 1, 2, 3]);
    assert_eq!(sim.outcome(), [0, 0, 255, 0]);
    assert_eq!(
        (sim.requests.len(), sim.certificates.len()),
        (1, 1),
        "the split costs one more request and one certificate"
    );
    assert_eq!(sim.requests[0].vectors.len(), 1);
    assert!(asked() > before);
    assert_eq!(sim.certificates[0].signers, [0, 1, 2, 3]);
}

#[test]
fn no_split_is_requested_when_a_vector_decides_or_no_task_has_a_quorum() {
    let mut sim = Simulation::new(&[1; 4], honest(&[&[0, 3], &[0, 3], &[0, 3], &[3, 0]]));
    sim.run(&[3, 0, 1, 2]);
    assert_eq!((sim.outcome(), sim.requests.len()), (vec![0, 3], 0));
    let mut split = Simulation::new(&[1; 4], honest(&[&[0], &[0], &[3], &[255]]));
    split.run(&[0, 1, 2, 3]);
    assert_eq!((split.outcome(), split.requests.len()), (vec![255], 0), "two of four approve, one of four rejects");
}

#[test_fork::test]
fn one_liar_and_one_honest_abstainer_among_four() {
    let searched = || ditto_telemetry::measured("ditto_aggregator_bisections_total", &[]);
    for behaviour in [Behaviour::Deserter, Behaviour::Forger, Behaviour::Bad] {
        let before = searched();
        for lie in [[3, 3, 3], [0, 3, 0], [3, 0, 0], [0, 0, 0]] {
            // The third operator could not simulate the second task; the dishonest one has arbitrary verdicts and
            // behaviour.
            let mut stated = honest(&[&[0, 0, 0], &[0, 0, 0], &[0, 255, 0]]);
            stated.push((behaviour, lie.to_vec()));
            let mut sim = Simulation::new(&[1; 4], stated);
            sim.run(&[3, 2, 1, 0]);
            let outcome = sim.outcome();
            assert_eq!(
                (outcome[0], outcome[2]),
                (0, 0),
                "{behaviour:?} {lie:?}: the neighbours have three honest of four"
            );
            // The disputed task needs the dishonest member's vote, which it may give or withhold, but not reverse.
            assert!(outcome[1] == 255 || (outcome[1] == 0 && lie[1] == 0), "{behaviour:?} {lie:?}");
            assert!(sim.requests.len() <= 2);
        }
        assert!(behaviour != Behaviour::Bad || searched() > before, "a bad vote is searched for");
    }
}

/// Three tasks form a class by the votes, and one of them needs the last operator; the fourth one splits the
/// groups.
fn one_is_needed(behaviour: Behaviour, split_again_after_ms: u64) -> Simulation {
    let mut stated = honest(&[&[0, 0, 0, 0], &[0, 0, 0, 0], &[0, 0, 255, 0]]);
    stated.push((behaviour, vec![0, 0, 0, 3]));
    let mut sim = Simulation::new(&[1; 4], stated);
    sim.verify.config.split_again_after_ms = split_again_after_ms;
    sim.run(&[0, 1, 2, 3]);
    sim
}

pub fn asked(sim: &Simulation) -> Vec<Vec<Vec<u8>>> {
    let bytes = |request: &SplitRequest| request.vectors.iter().map(|vector| vector.bytes()).collect();
    sim.requests.iter().map(bytes).collect()
}

const AN_HOUR: u64 = 3_600_000;

#[test]
fn a_request_is_not_repeated_while_answers_are_pending() {
    let mut sim = one_is_needed(Behaviour::Deserter, AN_HOUR);
    assert_eq!(asked(&sim), [[[0, 0, 0, 255], [255, 255, 255, 0]]]);
    assert_eq!(sim.outcome(), [255, 255, 255, 0]);
    // It was only slow.
    let answer = vote(&sim.batch, 3, &[0, 0, 0, 255]);
    sim.send(3, answer);
    assert_eq!((sim.outcome(), sim.certificates.len(), sim.requests.len()), (vec![0; 4], 2, 1));
}

#[test]
fn the_second_request_separates_only_tasks_with_different_supporters() {
    // The wait for a member that does not answer ends: two tasks have a quorum without it, and the third is
    // requested once more.
    let sim = one_is_needed(Behaviour::Deserter, 0);
    assert_eq!(asked(&sim)[1..], [[[0, 0, 255, 255], [255, 255, 0, 255]]]);
    assert_eq!(sim.outcome(), [0, 0, 255, 0]);
    // There is no wait for a member whose answer was invalid, however long the timeout. Its votes count for
    // nothing.
    let sim = one_is_needed(Behaviour::Forger, AN_HOUR);
    assert_eq!(asked(&sim)[1..], [[[0, 0, 255, 255]]]);
    assert_eq!(sim.outcome(), [0, 0, 255, 0]);
    sim.nobody_honest_is_banned();
}

#[test]
fn votes_checked_while_the_quorum_rule_is_unknown_are_not_lost() {
    for gossiping in [false, true] {
        let mut sim = Simulation::new(&[1; 4], honest(&[&[0, 0], &[0, 3], &[0, 255], &[0, 4]]));
        sim.gossiping = gossiping;
        for attester in 0..3 {
            sim.judged.insert(attester);
            let first = vote(&sim.batch, attester, &sim.stated[attester].1);
            sim.send(attester, first);
        }
        assert!(sim.fire_after(|governance| governance.set_rule(None)));
        sim.verify.governance.set_rule(Some(RULE));
        sim.run(&[]);
        assert_eq!(sim.outcome(), [0, 255], "gossiping: {gossiping}");
    }
}

#[test]
fn exactly_at_the_thirds_a_split_decides_like_the_rule() {
    // Six operators: four approve the first task, which is exactly two thirds; two reject the second, exactly one
    // third.
    let mut sim = Simulation::new(
        &[1; 6],
        honest(&[&[0, 3, 0], &[0, 3, 0], &[0, 255, 0], &[0, 255, 0], &[255, 0, 0], &[255, 255, 4]]),
    );
    sim.run(&[0, 1, 2, 3, 4, 5]);
    assert_eq!(sim.outcome(), [255, 3, 0], "two thirds do not approve, one third rejects, five of six approve");
}

#[test]
fn a_reversed_verdict_becomes_evidence() {
    let mut sim = Simulation::new(&[1; 4], honest(&[&[0, 0], &[0, 3], &[0, 0], &[0, 255]]));
    sim.run(&[0, 1, 2, 3]);
    let batch = sim.batch.clone();
    sim.send(1, vote(&batch, 1, &[3, 3]));
    assert_eq!(sim.refused.last(), Some(&VoteRejection::Equivocation));
    let listed = crate::evidence::RecordFile::list(sim.state.path()).unwrap();
    let [one] = &listed[..] else { panic!("one record, not {}", listed.len()) };
    assert_eq!((one.record.as_ref().unwrap().operator, one.proven), (controller(1), Ok(())));
    let mut forged = vote(&batch, 2, &[4, 4]);
    forged.signature = [0; 96];
    forged.signature[95] = 2;
    sim.send(2, forged);
    assert_eq!(crate::evidence::RecordFile::list(sim.state.path()).unwrap().len(), 1, "unproven evidence is not kept");
}

#[test]
fn a_banned_operators_votes_on_other_batches_cost_no_check() {
    const LIAR: usize = 2;
    let mut sim = Simulation::new(&[1; 7], honest(&[[0u8].as_slice(); 7]));
    let (first, second) = (sim.batch.clone(), batch(1, 1));
    sim.screening.open(second.clone());
    let counters = Counters::default();
    let checks = || counters.of("ditto_aggregator_pairings_total") / 2;
    metrics::with_local_recorder(&counters, || {
        // The second batch waits for the seventh vote when all have voted on the first.
        for (batch, voters) in [(&second, 6), (&first, 7)] {
            for attester in 0..voters {
                let mut stated = vote(batch, attester, &[0]);
                if attester == LIAR {
                    stated.signature = secret(attester).sign(&[9; 32], Purpose::Vote).to_bytes();
                }
                sim.send(attester, stated);
            }
        }
        let spent = checks();
        assert!(spent > 1 && sim.verify.bans.holds(controller(LIAR), now_ms()), "{spent} checks");
        while sim.fire() {}
        assert_eq!(checks(), spent + 1, "the vote on the second batch is not checked");
    });
    let made: Vec<_> = sim.certificates.iter().map(|made| (made.batch.id, made.signers.contains(&LIAR))).collect();
    assert_eq!(made, [(first.id, false), (second.id, false)]);
    assert!(sim.refused.is_empty(), "{:?}", sim.refused);
}

fn words(attesters: usize, tasks: usize) -> impl Strategy<Value = Vec<Vec<u8>>> {
    let byte = prop_oneof![8 => Just(0u8), 1 => Just(3u8), 1 => Just(4u8), 1 => Just(255u8)];
    proptest::collection::vec(proptest::collection::vec(byte, tasks), attesters)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(40))]
    #[test]
    fn every_quorum_of_honest_attesters_is_certified_after_one_request(
        (stated, powers) in (3usize..8, 1usize..7).prop_flat_map(|(attesters, tasks)| {
            (words(attesters, tasks), proptest::collection::vec(1u128..4, attesters))
        }),
        seed: u64,
    ) {
        let mut sim = Simulation::new(&powers, stated.into_iter().map(|bytes| (Behaviour::Honest, bytes)).collect());
        sim.run(&shuffled(sim.stated.len(), &mut dice(seed)));
        certified_or_written_off(&sim, seed)?;
        prop_assert!(sim.requests.len() <= 1, "{} requests (seed {})", sim.requests.len(), seed);
    }

    #[test]
    fn every_quorum_is_certified_with_timers_firing_between_votes(
        (stated, powers) in (3usize..8, 1usize..7).prop_flat_map(|(attesters, tasks)| {
            (words(attesters, tasks), proptest::collection::vec(1u128..4, attesters))
        }),
        gossiping: bool,
        seed: u64,
    ) {
        let mut dice = dice(seed);
        let mut sim = Simulation::new(&powers, stated.into_iter().map(|bytes| (Behaviour::Honest, bytes)).collect());
        sim.gossiping = gossiping;
        let order = shuffled(sim.stated.len(), &mut dice);
        sim.run_restless(&order, || dice.random_bool(0.5));
        certified_or_written_off(&sim, seed)?;
    }

    #[test]
    fn a_committee_of_honest_attesters_certifies_every_quorum_of_seats(
        (stated, powers) in (3usize..9, 1usize..5).prop_flat_map(|(attesters, tasks)| {
            (words(attesters, tasks), proptest::collection::vec(1u128..6, attesters))
        }),
        max_attesters in 1u16..8,
        seed: u64,
    ) {
        let stated = stated.into_iter().map(|bytes| (Behaviour::Honest, bytes)).collect();
        let mut sim = Simulation::under(TaskRule { max_attesters, ..RULE }, &powers, stated);
        sim.run(&shuffled(sim.stated.len(), &mut dice(seed)));
        certified_or_written_off(&sim, seed)?;
        prop_assert!(sim.requests.len() <= 1, "{} requests (seed {})", sim.requests.len(), seed);
    }

    #[test]
    fn liars_below_a_third_withhold_nothing_from_an_honest_quorum(
        (stated, liars) in (4usize..8, 1usize..6).prop_flat_map(|(attesters, tasks)| {
            (words(attesters, tasks), proptest::collection::vec(liar(), (attesters - 1) / 3))
        }),
        seed: u64,
    ) {
        withhold_nothing(stated, liars, seed)?;
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(12))]
    #[test]
    fn bad_votes_among_many_cost_logarithmically_many_checks_in_any_order(
        liars in proptest::collection::vec(
            prop_oneof![Just(Behaviour::Bad), Just(Behaviour::Shifted(false)), Just(Behaviour::Shifted(true))], 0..8),
        seed: u64,
    ) {
        const ATTESTERS: usize = 48;
        let mut dice = dice(seed);
        let mut stated = vec![(Behaviour::Honest, vec![0u8, 0]); ATTESTERS];
        let indices = shuffled(ATTESTERS, &mut dice);
        for (at, behaviour) in indices.iter().zip(&liars) {
            stated[*at].0 = *behaviour;
        }
        let mut sim = Simulation::new(&[1; ATTESTERS], stated);
        let (order, counters) = (shuffled(ATTESTERS, &mut dice), Counters::default());
        metrics::with_local_recorder(&counters, || sim.run_restless(&order, || dice.random_bool(0.2)));
        prop_assert_eq!((sim.outcome(), sim.certificates.len()), (vec![0, 0], 1), "seed {}", seed);
        sim.nobody_honest_is_banned();
        // One check per choice of votes, of which each but the last exposed a culprit, and two per level and
        // culprit.
        let (culprits, levels) = (liars.len() as u64, u64::from(ATTESTERS.next_power_of_two().ilog2()));
        let checks = counters.of("ditto_aggregator_pairings_total") / 2;
        let most = 1 + culprits + culprits * (2 * levels + 1);
        prop_assert!(checks <= most, "{} checks for {} bad votes, {} at most (seed {})", checks, culprits, most, seed);
    }
}

pub fn dice(seed: u64) -> StdRng {
    StdRng::seed_from_u64(seed)
}

pub fn shuffled(count: usize, dice: &mut StdRng) -> Vec<usize> {
    let mut order: Vec<usize> = (0..count).collect();
    order.shuffle(dice);
    order
}

/// If all are honest, each task with a quorum of its own has a certificate, and any other ends with how its votes
/// were divided.
fn certified_or_written_off(sim: &Simulation, seed: u64) -> Result<(), TestCaseError> {
    let outcome = sim.outcome();
    for (index, own) in sim.own_quorums(|_| true).into_iter().enumerate() {
        if !own.is_empty() {
            let got = outcome[index];
            prop_assert!(
                own.contains(&got),
                "task {} has a quorum for {:?} and got {} (seed {})",
                index,
                own,
                got,
                seed
            );
            continue;
        }
        prop_assert_eq!(outcome[index], 255, "task {} has no quorum (seed {})", index, seed);
        let tally = sim.verify.vote_pool.tally(&sim.batch, index as u16, &sim.verify.governance);
        let end = written_off(&TaskState::Proposed, None, None, tally);
        let stated = |wanted: fn(u8) -> bool| -> u128 {
            let members = (0..sim.stated.len()).filter(|member| wanted(sim.stated[*member].1[index]));
            members.map(|member| sim.electorate.weight(member)).sum()
        };
        let reason = match tally {
            Some(tally) => {
                prop_assert_eq!(tally.approve, stated(|byte| byte == 0), "task {} (seed {})", index, seed);
                prop_assert_eq!(
                    tally.reject,
                    stated(|byte| byte != 0 && byte != 255),
                    "task {} (seed {})",
                    index,
                    seed
                );
                prop_assert_eq!(tally.approve + tally.reject + tally.abstain + tally.silent, sim.electorate.total());
                format!("no_quorum: {tally}")
            }
            None => {
                prop_assert_eq!(stated(|byte| byte != 255), 0, "an attester stated a verdict (seed {})", seed);
                "no_quorum".to_owned()
            }
        };
        prop_assert_eq!(end, TaskState::Expired { reason });
    }
    Ok(())
}
