use Verdict::{Approve, Reject};

use super::*;
use crate::bls::SecretKey;

const CENTER: Deployment = Deployment { chain_id: 8453, address: Address::repeat_byte(0x33) };

fn task() -> Task {
    Task { proof_of_task: "proof".into(), data: [1].into(), performer: Address::ZERO, definition: 0 }
}

fn rules(total_power: u64) -> Rules {
    Rules { total_power: U256::from(total_power), ..Rules::default() }
}

fn operator(id: u8, power: u64) -> Option<Operator> {
    let key = Ok(SecretKey::derive(&id.to_string()).public());
    Some(Operator { id: U256::from(id), power: U256::from(power), key })
}

fn vote(id: u8, verdict: Verdict) -> Vote {
    let signature = SecretKey::derive(&id.to_string()).sign(&task().vote_point(CENTER, verdict));
    Vote { attester: Address::repeat_byte(id), verdict, signature, task_hash: None, chain_id: None, center: None }
}

/// The cases were measured on the deployed bytecode.
#[test]
fn quorums_are_the_contracts() {
    for (operators, voters, verdict, accepted) in [
        (4, 2, Approve, false),
        (4, 3, Approve, true),
        (4, 1, Reject, false),
        (4, 2, Reject, true),
        (3, 2, Approve, true),
        (3, 1, Reject, true),
        (3, 0, Reject, false),
    ] {
        let rules = rules(operators * 100);
        let mut tally = Tally::new(&rules, CENTER, &task());
        for id in 1..=voters {
            tally.add(&vote(id, verdict), operator(id, 100)).unwrap();
        }
        assert_eq!(tally.quorum(verdict).is_some(), accepted, "{voters} of {operators} {verdict}");
        assert_eq!(tally.quorum(verdict.opposite()), None);
    }
    assert_eq!([Approve, Reject].map(|verdict| rules(5).required(verdict)), [U256::from(3), U256::from(1)]);
}

#[test]
fn each_invalid_vote_has_its_reason_and_does_not_displace_the_real_one() {
    let (power, minimum) = (U256::from(9), U256::from(10));
    let rules = Rules { minimum_power: minimum, restricted: vec![U256::from(1)], ..rules(10) };
    let mut tally = Tally::new(&rules, CENTER, &task());
    let (real, forged, registered) = (vote(1, Approve), vote(2, Approve), operator(1, 10));
    let broken = registered.map(|operator| Operator { key: Err(PointError::Zero), ..operator });
    for (vote, operator, reason) in [
        (real, None, InvalidVote::NotAnOperator),
        (real, broken, InvalidVote::Key(PointError::Zero)),
        (forged, registered, InvalidVote::Signature),
        (Vote { task_hash: Some(B256::ZERO), ..forged }, registered, InvalidVote::OtherTask(B256::ZERO)),
        (Vote { chain_id: Some(1), ..forged }, registered, InvalidVote::OtherChain(1)),
        (Vote { center: Some(Address::ZERO), ..forged }, registered, InvalidVote::OtherCenter(Address::ZERO)),
        (Vote { verdict: Reject, ..real }, registered, InvalidVote::OppositeVerdict),
        (forged, operator(2, 10), InvalidVote::Restricted),
        (real, operator(1, 9), InvalidVote::BelowMinimum { power, minimum }),
    ] {
        assert_eq!(tally.add(&vote, operator).unwrap_err(), reason);
    }
    assert_eq!(tally.quorum(Approve), None);
    tally.add(&real, registered).unwrap();
    assert_eq!(tally.add(&real, registered).unwrap_err(), InvalidVote::Duplicate);
    assert_eq!(tally.certificate(Approve).1, minimum);
}

#[test]
fn a_limit_on_attesters_keeps_the_most_powerful() {
    let rules = Rules { max_attesters: 2, ..rules(100) };
    let mut tally = Tally::new(&rules, CENTER, &task());
    for (id, power) in [(4, 50), (1, 10), (3, 20), (2, 20)] {
        tally.add(&vote(id, Approve), operator(id, power)).unwrap();
    }
    let ids: Vec<_> = tally.quorum(Approve).unwrap().votes.into_keys().collect();
    assert_eq!(ids, [U256::from(2), U256::from(4)]);
}
