//! Certificates that leave tasks open, or lose their power: after a restart, and when signers are jailed.

#![allow(clippy::unwrap_used)]

use std::assert_matches;
use std::collections::BTreeMap;

use alloy::primitives::Address;
use ditto_protocol::quorum::TaskRule;

use super::*;
use crate::batch::{Certified, PartId};
use crate::claims::Claims;
use crate::collect::Screening;
use crate::config::{CollectionConfig, LedgerConfig};
use crate::ledger::{self, Ledger, Recorded, Unfinished};
use crate::pipeline::recovery::restore;
use crate::simulator::{RULE, Simulation, honest};
use crate::testing::{SLOT, domain, now_ms};

impl Simulation {
    /// The certificate, as the ledger stores it.
    fn certified(&self, made: &Verified) -> Certified {
        Certified {
            batch: made.batch.clone(),
            part: made.part,
            verdicts: made.verdicts.clone(),
            signers: made.signers.clone(),
            members: self.set.members.len(),
            signature: made.signature,
        }
    }

    /// Jails these members, so that the chain refuses a certificate.
    fn refuse(&mut self, made: &Verified, jailed: impl Fn(usize) -> bool) {
        let governance = &self.verify.governance;
        governance.sets().replace(vec![Arc::new(self.set.without(jailed))]);
        self.electorate = governance.electorate(1, SLOT).unwrap().1;
        self.verify.vote_pool.reopen(&made.batch, made.part, &made.verdicts, governance);
    }

    /// Restarts the aggregator with only the ledger's content.
    fn restart(&mut self) {
        let left: Vec<_> = self
            .certificates
            .iter()
            .map(|made| self.certified(made))
            .map(|certified| Unfinished {
                batch: certified.batch.clone(),
                part: certified.part,
                certified: Some(Arc::new(certified)),
                powerless: false,
                submission: None,
                since_block: 0,
                notes: Default::default(),
            })
            .collect();
        let (bans, requested) = (self.verify.bans.clone(), RequestedParts::default());
        self.verify.vote_pool = SharedVotePool::default();
        self.verify.requested = requested.clone();
        self.screening = Screening::new(CollectionConfig::default(), bans, requested);
        restore(&left, &mut self.screening, &self.verify.vote_pool, &Claims::default(), now_ms());
    }
}

#[test]
fn tasks_left_open_by_a_certificate_are_decided_after_a_restart() {
    // One third rejects the first task; another third rejects the second one, after the first certificate.
    let first: &[u8] = &[3, 255];
    let mut sim = Simulation::new(&[1; 6], honest(&[first, first, &[255, 4], &[255, 4], &[0, 255], &[255, 0]]));
    sim.run(&[0, 1]);
    assert_eq!(sim.outcome(), [3, 255]);
    sim.restart();
    // Operators send their votes again.
    sim.run(&[0, 1, 2, 3, 4, 5]);
    assert_eq!(sim.outcome(), [3, 4]);
    assert!(sim.refused.is_empty(), "{:?}", sim.refused);
}

#[test]
fn other_votes_make_up_for_signers_that_lost_their_power() {
    for (restarts, gossiping) in [(false, false), (true, false), (false, true), (true, true)] {
        let mut sim = Simulation::new(&[1; 7], honest(&[[0u8].as_slice(); 7]));
        // In the second case the aggregator is a standby: all votes are gossiped, and nobody repeats them.
        sim.gossiping = gossiping;
        sim.run(&[0, 1, 2, 3, 4]);
        let made = sim.certificates.remove(0);
        assert_eq!(made.signers, [0, 1, 2, 3, 4]);
        sim.run(&[5, 6]);
        assert!(sim.certificates.is_empty(), "the votes come too late");
        if restarts {
            sim.certificates.push(made.clone());
            sim.restart();
            sim.certificates.clear();
            sim.run(&[0, 1, 2, 3, 4, 5, 6]);
        }
        sim.refuse(&made, |member| member < 2);
        sim.run(&[]);
        let renewed: Vec<_> = sim.certificates.iter().map(|made| (made.part, made.signers.clone())).collect();
        assert_eq!(renewed, [(0, vec![2, 3, 4, 5, 6])], "restarts: {restarts}, gossiping: {gossiping}");
        assert!(sim.is_sound(&sim.certificates[0]));
    }
}

#[test]
fn a_signer_that_lost_eligibility_is_left_out() {
    let mut sim = Simulation::new(&[1, 2, 2, 2, 2], honest(&[[0u8].as_slice(); 5]));
    sim.run(&[0, 1, 2, 3, 4]);
    let made = sim.certificates.remove(0);
    assert_eq!(made.signers, [0, 1, 2, 3, 4]);
    // Governance raises the minimum power, and the contract refuses a certificate with a signer below it.
    let governance = &sim.verify.governance;
    governance.set_rule(Some(TaskRule { minimum_attester_power: 2, ..RULE }));
    sim.electorate = governance.electorate(1, SLOT).unwrap().1;
    sim.verify.vote_pool.reopen(&made.batch, made.part, &made.verdicts, governance);
    sim.run(&[]);
    assert_eq!((sim.outcome(), &sim.certificates[0].signers[..]), (vec![0], &[1, 2, 3, 4][..]));
}

#[test]
fn a_reopened_batch_waits_for_enough_other_votes() {
    let mut sim = Simulation::new(&[1; 7], honest(&[[0u8].as_slice(); 7]));
    sim.run(&[0, 1, 2, 3, 4]);
    let made = sim.certificates.remove(0);
    sim.refuse(&made, |member| member < 2);
    sim.run(&[]);
    assert!(sim.certificates.is_empty(), "three of five votes are not enough");
    sim.run(&[5]);
    assert_eq!(sim.certificates[0].signers, [2, 3, 4, 5]);
}

#[tokio::test]
async fn a_certificate_that_lost_its_power_is_rebuilt_in_parts() {
    let whole: &[u8] = &[0, 0];
    let mut sim = Simulation::new(&[1; 7], honest(&[whole, whole, whole, whole, whole, &[0, 255], &[255, 0]]));
    let identity = ledger::identity("test", &domain(), Address::ZERO);
    let ledger = Ledger::open(sim.state.path(), &identity, domain(), &LedgerConfig::default()).unwrap();
    ledger.propose(&sim.batch, 1).await.unwrap();
    sim.run(&[0, 1, 2, 3, 4, 5, 6]);
    let made = sim.certificates.remove(0);
    let first = sim.certified(&made);
    assert_matches!(ledger.certify(&first).await.unwrap(), Recorded::First(tasks) if tasks.len() == 2);

    // Three of five remain who approve both tasks, and four for each task alone.
    ledger.lost_power(&first).await.unwrap();
    sim.refuse(&made, |member| member < 2);
    sim.run(&[]);
    assert_eq!((sim.outcome(), sim.certificates.len()), (vec![0, 0], 2));
    for made in &sim.certificates {
        assert_eq!(ledger.certify(&sim.certified(made)).await.unwrap(), Recorded::Anew(Vec::new()));
    }
    let mut left = ledger.unfinished().unwrap();
    left.sort_by_key(|left| left.part);
    let signers = |left: &Unfinished| left.certified.as_ref().unwrap().signers.clone();
    let held: BTreeMap<PartId, _> = left.iter().map(|left| (left.id(), signers(left))).collect();
    let part = |part| PartId { batch: sim.batch.id, part };
    assert_eq!(held, BTreeMap::from([(part(1), vec![2, 3, 4, 5]), (part(2), vec![2, 3, 4, 6])]));

    // If the first certificate had been sent again, the ledger would have refused these. They are made again when
    // it fails.
    sim.certificates.clear();
    sim.refuse(&made, |member| member < 2);
    sim.run(&[]);
    assert_eq!((sim.outcome(), sim.certificates.len()), (vec![0, 0], 2));
}
