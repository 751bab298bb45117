#![allow(clippy::unwrap_used)]
use ditto_protocol::bls::Purpose;

use super::*;
use crate::simulator::{Behaviour, Simulation};
use crate::testing::*;

const ATTESTERS: usize = 48;

fn sim() -> (Simulation, Vec<usize>, Counters) {
    let sim = Simulation::new(&[1; ATTESTERS], vec![(Behaviour::Honest, vec![0, 0]); ATTESTERS]);
    (sim, (0..ATTESTERS).collect(), Counters::default())
}

/// Gossips a forged vote in every member's name.
fn forge(sim: &mut Simulation, forger: usize) {
    let gossiping = std::mem::replace(&mut sim.gossiping, true);
    for attester in 0..ATTESTERS {
        let mut forged = vote(&sim.batch, attester, &[0, 0]);
        forged.signature = secret(ATTESTERS + forger).sign(&[attester as u8; 32], Purpose::Vote).to_bytes();
        sim.send(attester, forged);
    }
    sim.gossiping = gossiping;
}

fn checks(counters: &Counters) -> u64 {
    counters.of("ditto_aggregator_pairings_total") / 2
}

#[test]
fn a_flood_of_forgeries_costs_its_allowance_and_direct_votes_decide_with_one_check() {
    let (mut sim, everybody, counters) = sim();
    metrics::with_local_recorder(&counters, || {
        (0..3).for_each(|forger| forge(&mut sim, forger));
        while sim.fire() {}
    });
    let spent = checks(&counters);
    assert!((1..=CHECKS).contains(&spent), "{spent} checks of {} forgeries", 3 * ATTESTERS);
    assert!(sim.certificates.is_empty());
    metrics::with_local_recorder(&counters, || sim.run(&everybody));
    assert_eq!((sim.outcome(), sim.certificates.len()), (vec![0, 0], 1));
    assert_eq!(checks(&counters), spent + 1);
    sim.nobody_honest_is_banned();
}

#[test]
fn nothing_is_spent_on_gossip_while_direct_votes_decide() {
    let (mut sim, everybody, counters) = sim();
    metrics::with_local_recorder(&counters, || {
        forge(&mut sim, 0);
        sim.run(&everybody);
    });
    assert_eq!((sim.outcome(), checks(&counters)), (vec![0, 0], 1));
}

#[test]
fn gossiped_votes_count_when_nobody_reaches_the_aggregator_though_a_forger_was_faster() {
    let (mut sim, everybody, counters) = sim();
    sim.gossiping = true;
    metrics::with_local_recorder(&counters, || {
        forge(&mut sim, 0);
        sim.run(&everybody);
    });
    assert_eq!((sim.outcome(), sim.certificates.len()), (vec![0, 0], 1));
    // First all at once, then in parts, then the submitted sum.
    assert!(checks(&counters) <= 1 + RETRY_CHECKS + 1, "{} checks", checks(&counters));
    sim.nobody_honest_is_banned();
}

#[test]
fn an_allowance_is_spent_once_in_a_sweep() {
    let mut allowance = Allowance::default();
    let spend = |allowance: &mut Allowance| std::iter::from_fn(|| allowance.take(RETRY_CHECKS, 0)).sum::<u64>();
    assert_eq!(spend(allowance.at(SWEEP_MS)), CHECKS);
    assert!(allowance.at(2 * SWEEP_MS - 1).is_spent());
    assert_eq!(spend(allowance.at(2 * SWEEP_MS)), CHECKS);
    let many = (CHECKS * WEIGHTED_PER_CHECK) as usize;
    assert_eq!(allowance.at(3 * SWEEP_MS).take(1, many), Some(1));
    assert!(allowance.is_spent(), "adding up so many weights uses up the allowance");
}
