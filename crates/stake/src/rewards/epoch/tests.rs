#![allow(clippy::unwrap_used)]
use alloy::primitives::{B256, keccak256};
use ditto_protocol::bls::SecretKey;
use ditto_protocol::consent::Proposal;
use ditto_protocol::operators::{Member, signer_bitmap};
use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::rewards::Tree;

const AGGREGATOR: Address = Address::repeat_byte(0xa9);
const MEMBERS: usize = 6;

fn controller(index: usize) -> Address {
    Address::from_word(keccak256([index as u8]))
}

fn signer(index: usize) -> Address {
    Address::from_word(keccak256(controller(index)))
}

fn set(powers: &[u128]) -> OperatorSet {
    let key = SecretKey::derive(&[1; 32]).unwrap().public();
    let member = |(index, power): (usize, &u128)| Member {
        controller: controller(index),
        signer: signer(index),
        power: *power,
        key,
    };
    OperatorSet::new(1, powers.iter().enumerate().map(member).collect(), B256::ZERO)
}

fn rates(performer: u64, attesters: u64, aggregator: u64) -> Rates {
    Rates { performer, attesters, aggregator, seats: 0 }
}

/// A certificate by these members, of whom one performed; sent by the aggregator, or by a member.
#[derive(Clone, Debug)]
struct Case {
    performer: usize,
    signers: Vec<bool>,
    sender: Option<usize>,
    executed: u32,
}

impl Case {
    fn certified(&self) -> Certified {
        let signers = self.signers.iter().enumerate().filter(|(_, signs)| **signs).map(|(index, _)| index);
        Certified {
            proposal: Proposal {
                slot: 7,
                setId: 1,
                taskDefinitionId: 0,
                performer: signer(self.performer),
                aggregator: AGGREGATOR,
                pins: B256::ZERO,
                tasks: B256::ZERO,
                targetChainId: U256::ZERO,
            },
            executed: self.executed,
            signers: signer_bitmap(self.signers.len(), signers).into(),
            sender: self.sender.map_or(AGGREGATOR, signer),
        }
    }
}

fn case() -> impl Strategy<Value = Case> {
    let sender = prop_oneof![3 => Just(None), 1 => (0..MEMBERS).prop_map(Some)];
    (0..MEMBERS, vec(proptest::bool::weighted(0.8), MEMBERS), sender, 0u32..25)
        .prop_map(|(performer, signers, sender, executed)| Case { performer, signers, sender, executed })
}

fn earned(cases: &[Case], powers: &[u128], rates: &Rates) -> Sums {
    let set = set(powers);
    let (mut epoch, mut sums) = (Epoch::default(), Sums::default());
    for case in cases {
        epoch.add(&case.certified(), &set, rates);
    }
    epoch.close(&mut sums);
    sums
}

proptest! {
    /// Compared with a reference that goes from the operator to the certificates, and not the other way round.
    #[test]
    fn each_account_earns_by_role(
        cases in vec(case(), 0..30),
        powers in vec(1u128..1 << 80, MEMBERS),
        (performer, attesters, aggregator) in (0u64..1 << 50, 0u64..1 << 50, 0u64..1 << 50),
    ) {
        let sums = earned(&cases, &powers, &rates(performer, attesters, aggregator));
        let total: u128 = powers.iter().sum();
        let operations = |cases: &mut dyn Iterator<Item = &Case>| cases.map(|case| u128::from(case.executed)).sum::<u128>();
        for (index, power) in powers.iter().enumerate() {
            let performed = operations(&mut cases.iter().filter(|case| case.performer == index));
            let sent = operations(&mut cases.iter().filter(|case| case.sender == Some(index)));
            let attested = cases.iter().filter(|case| case.signers[index]);
            let expected = Earned {
                account: controller(index),
                as_performer: performed * u128::from(performer),
                as_attester: attested
                    .map(|case| {
                        let pot = U256::from(u128::from(attesters) * u128::from(case.executed));
                        (pot * U256::from(*power) / U256::from(total)).to::<u128>()
                    })
                    .sum(),
                as_aggregator: sent * u128::from(aggregator),
            };
            prop_assert_eq!(sums.of(controller(index)), expected);
        }
        let sent = operations(&mut cases.iter().filter(|case| case.sender.is_none()));
        prop_assert_eq!(sums.of(AGGREGATOR).as_aggregator, sent * u128::from(aggregator));
        // Never more than the rates.
        let paid: u128 = sums.list().iter().map(Earned::total).sum();
        let all = operations(&mut cases.iter());
        prop_assert!(paid <= all * (u128::from(performer) + u128::from(attesters) + u128::from(aggregator)));
    }

    /// Operators read in any order, and epochs may be certified together: the bytes are the same.
    #[test]
    fn order_and_epochs_do_not_matter(cases in vec(case(), 1..20), cut in 0usize..20, powers in vec(1u128..1 << 80, MEMBERS)) {
        let rates = rates(5, 1 << 40, 3);
        let whole = earned(&cases, &powers, &rates);
        let mut reversed = cases.clone();
        reversed.reverse();
        prop_assert_eq!(&earned(&reversed, &powers, &rates), &whole);
        let (first, second) = cases.split_at(cut.min(cases.len()));
        let parts = [first, second].iter().flat_map(|part| earned(part, &powers, &rates).list()).collect::<Sums>();
        prop_assert_eq!(Tree::new(&parts.list()).root(), Tree::new(&whole.list()).root());
    }

    #[test]
    fn each_leaf_has_a_proof_and_no_other_way_up(sums in vec((0u8..200, 1u128..1 << 90), 1..40)) {
        let earned = |(account, as_performer)| Earned { account: Address::repeat_byte(account), as_performer, ..Earned::default() };
        let list = sums.into_iter().map(earned).collect::<Sums>().list();
        let tree = Tree::new(&list);
        let climb = |leaf: B256, proof: &[B256]| proof.iter().fold(leaf, |node, sibling| {
            let mut pair = [node, *sibling];
            pair.sort();
            keccak256([pair[0].0, pair[1].0].concat())
        });
        for (index, earned) in list.iter().enumerate() {
            let proof = tree.proof(index);
            prop_assert_eq!(climb(earned.leaf(), &proof), tree.root());
            let forged = Earned { as_attester: 1, ..*earned };
            prop_assert_ne!(climb(forged.leaf(), &proof), tree.root());
        }
    }
}

/// An epoch may be computed late, after some of its operators were jailed. The result must be the same.
#[test]
fn later_jailing_changes_nothing() {
    let case = Case { performer: 2, signers: vec![true; MEMBERS], sender: Some(2), executed: 1 };
    let earned = |set: &OperatorSet| {
        let (mut epoch, mut sums) = (Epoch::default(), Sums::default());
        epoch.add(&case.certified(), set, &rates(100, 600, 10));
        epoch.close(&mut sums);
        sums
    };
    let set = set(&[1; MEMBERS]);
    assert_eq!(earned(&set.without(|index| index == 2)), earned(&set));
    assert_eq!(earned(&set).of(controller(2)).total(), 210);
}

/// Three seats for six members: one with half of the power, which always has a seat, and five others, which seldom do.
#[test]
fn a_seat_earns_its_part() {
    let set = set(&[5, 1, 1, 1, 1, 1]);
    let mut signers = vec![true, true, true];
    signers.resize(MEMBERS, false);
    let case = Case { performer: 0, signers, sender: None, executed: 1 };
    let (mut epoch, mut sums) = (Epoch::default(), Sums::default());
    epoch.add(&case.certified(), &set, &Rates { seats: 3, ..rates(0, 3_000, 0) });
    epoch.close(&mut sums);
    assert_eq!([0, 1, 3].map(|index| sums.of(controller(index)).total()), [1_500, 1_000, 0]);
}
