#![allow(clippy::unwrap_used)]

use alloy::primitives::B256;
use ditto_p2p::NullTransport;
use ditto_protocol::bls::SecretKey;
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::operators::Member;
use ditto_testing::ManualClock;
use proptest::prelude::*;

use super::*;

const NOW: Slot = 10;

/// An operator's view of the network in slot [`NOW`].
struct Network {
    offers: Arc<Offers>,
    set: Arc<OperatorSet>,
}

impl Network {
    fn of(powers: &[u128]) -> Self {
        let key = SecretKey::derive(&[1; 32]).unwrap().public();
        let member = |(index, power): (u8, &u128)| Member {
            controller: Address::repeat_byte(index),
            signer: Address::repeat_byte(100 + index),
            power: *power,
            key,
        };
        let set = Arc::new(OperatorSet::new(1, (0..).zip(powers).map(member).collect(), B256::ZERO));
        let sets = AcceptedSets::new();
        sets.replace(vec![set.clone()]);
        let clock = SlotClock::new(SlotSchedule { genesis_seconds: 0, slot_seconds: 1 }, ManualClock::at(NOW * 1_000));
        Self { offers: Offers::new(Arc::new(NullTransport::default()), sets, clock), set }
    }

    fn hears_from(&self, from: Role, member: u8, slot: Slot, quota: u32) -> Acceptance {
        self.offers.hear(&Offer { slot, set_id: 1, member: member.into(), quota }.encode(), from)
    }

    fn hears(&self, member: u8, slot: Slot, quota: u32) {
        assert_eq!(self.hears_from(Role::Operator([member; 20]), member, slot, quota), Acceptance::Ignore);
    }

    fn agreed(&self, slot: Slot) -> Option<usize> {
        self.offers.agreed(slot, &self.set, &TaskRule::default())
    }
}

#[test]
fn a_slow_operator_limits_nobody_and_the_second_of_four_does() {
    let network = Network::of(&[1; 4]);
    network.hears(0, NOW, 8);
    assert_eq!(network.agreed(NOW), None);
    network.hears(1, NOW, 300);
    assert_eq!(network.agreed(NOW), Some(300));
    network.hears(2, NOW, 250);
    assert_eq!(network.agreed(NOW), Some(250));
}

proptest! {
    #[test]
    fn the_agreed_quota_is_the_most_that_a_quorum_can_do(
        members in proptest::collection::vec((0u128..50, proptest::option::of(0u32..20)), 1..12),
    ) {
        let powers: Vec<u128> = members.iter().map(|(power, _)| *power).collect();
        let (network, total) = (Network::of(&powers), powers.iter().sum::<u128>());
        prop_assume!(total > 0);
        for (member, (_, quota)) in (0..).zip(&members) {
            if let Some(quota) = quota {
                network.hears(member, NOW, *quota);
            }
        }
        let has_quorum = |wanted: &u32| {
            let able = members.iter().filter(|(_, quota)| quota.is_none_or(|quota| quota >= *wanted));
            3 * able.map(|(power, _)| power).sum::<u128>() > 2 * total
        };
        let most = (0..=20).rev().find(has_quorum).filter(|most| *most < 20);
        prop_assert_eq!(network.agreed(NOW), most.map(|most| most as usize));
    }
}

#[tokio::test]
async fn an_offer_counts_for_one_more_slot_unless_it_is_withdrawn() {
    let network = Network::of(&[1]);
    network.offers.make(NOW, &network.set, 0, None).await;
    assert!(network.offers.quotas().is_empty(), "an operator with time to spare makes no offer");
    network.offers.make(NOW, &network.set, 0, Some(50)).await;
    assert_eq!([NOW - 1, NOW, NOW + 1, NOW + 2].map(|slot| network.agreed(slot)), [None, Some(50), Some(50), None]);
    network.offers.make(NOW + 1, &network.set, 0, None).await;
    assert_eq!([NOW, NOW + 1].map(|slot| network.agreed(slot)), [Some(50), None]);
}

#[test]
fn an_offer_counts_only_from_its_author() {
    let network = Network::of(&[1, 1]);
    assert_eq!(network.hears_from(Role::Operator([1; 20]), 0, NOW, 8), Acceptance::Reject);
    assert_eq!(network.hears_from(Role::Operator([1; 20]), 2, NOW, 8), Acceptance::Ignore);
    assert_eq!(network.agreed(NOW), None);
    assert_eq!(network.hears_from(Role::Standby([100; 20]), 0, NOW, 8), Acceptance::Ignore);
    assert_eq!(network.agreed(NOW), Some(8));
}

#[test]
fn offers_for_distant_slots_take_no_memory() {
    let network = Network::of(&[1]);
    (0..100).chain([Slot::MAX]).for_each(|slot| network.hears(0, slot, 8));
    assert!(network.offers.quotas().keys().copied().eq(NOW - 1..=NOW + AHEAD));
}
