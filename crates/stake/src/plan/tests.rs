#![allow(clippy::unwrap_used)]
use std::assert_matches;
use std::collections::BTreeMap;

use alloy::primitives::{B256, keccak256};
use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::{L1Block, Registration, Rescue, Stake};

const VALID_UNTIL: u64 = 1_800_000_000;
/// A block of L1 that is later than those of all states.
const NOW: u64 = 1_000;

/// One operator, as both chains know it.
#[derive(Clone, Debug)]
struct Operator {
    power: u128,
    barred: bool,
    registered: bool,
    active: bool,
    jailed: bool,
    /// Its power in the set in force.
    had: u128,
}

fn operator() -> impl Strategy<Value = Operator> {
    // Few different powers, so that many are equal.
    let power = prop_oneof![0u128..4, 0u128..1 << 87];
    let had = prop_oneof![Just(0u128), 0u128..4];
    let often = || proptest::bool::weighted(0.8);
    let seldom = || proptest::bool::weighted(0.15);
    (power, seldom(), often(), often(), seldom(), had).prop_map(|(power, barred, registered, active, jailed, had)| {
        Operator { power, barred, registered, active, jailed, had }
    })
}

fn key(index: usize) -> B256 {
    keccak256(index.to_be_bytes())
}

fn controller(index: usize) -> Address {
    Address::from_word(keccak256(key(index)))
}

fn signer(index: usize) -> Address {
    Address::from_word(keccak256(controller(index)))
}

fn states(operators: &[Operator], most: usize, waits: bool) -> (L1State, ChainState) {
    let all = || operators.iter().enumerate();
    let block = L1Block { number: NOW, hash: B256::repeat_byte(1), timestamp: 0 };
    let l1 = L1State {
        block,
        members: most,
        stakes: all().map(|(index, operator)| Stake { key: key(index), power: operator.power }).collect(),
        barred: all().filter(|(_, operator)| operator.barred).map(|(index, _)| key(index)).collect(),
    };
    let registration = |(index, operator): (usize, &Operator)| {
        let (controller, signer) = (controller(index), signer(index));
        (key(index), Registration { controller, signer, active: operator.active, jailed: operator.jailed })
    };
    let seat = |(index, operator): (usize, &Operator)| Seat {
        controller: controller(index),
        signer: signer(index),
        power: operator.had,
    };
    let chain = ChainState {
        in_force: 1,
        next_set: 2,
        waits,
        members: all().filter(|(_, operator)| operator.registered && operator.had > 0).map(seat).collect(),
        registrations: all().filter(|(_, operator)| operator.registered).map(registration).collect(),
        last_blocks: (NOW - 1, NOW - 1),
        jailed: all()
            .filter(|(_, operator)| operator.registered && operator.jailed)
            .map(|(index, _)| controller(index))
            .collect(),
        refuses_jailing: false,
        rescue: None,
    };
    (l1, chain)
}

fn set_of(messages: &[Message]) -> Option<&NextSet> {
    messages.iter().find_map(|message| if let Message::Set(next) = message { Some(next) } else { None })
}

/// The chain's state after the contracts execute the messages.
fn apply(chain: &ChainState, messages: &[Message]) -> ChainState {
    let mut after = chain.clone();
    for message in messages {
        match message {
            Message::Jail(list) => {
                for registration in after.registrations.values_mut() {
                    let listed = list.controllers.contains(&registration.controller);
                    registration.jailed =
                        listed || registration.jailed && !chain.jailed.contains(&registration.controller);
                }
                (after.jailed, after.last_blocks.1) = (list.controllers.clone(), list.l1Block);
            }
            Message::Set(next) | Message::Replace(next) => {
                let by_controller: BTreeMap<Address, Registration> =
                    after.registrations.values().map(|one| (one.controller, *one)).collect();
                let listed = next.controllers.iter().zip(&next.powers);
                after.members = listed
                    .filter(|(controller, _)| by_controller[*controller].active && !by_controller[*controller].jailed)
                    .map(|(controller, power)| Seat {
                        controller: *controller,
                        signer: by_controller[controller].signer,
                        power: power.to(),
                    })
                    .collect();
                (after.next_set, after.last_blocks.0) = (next.setId + 1, next.l1Block);
                after.rescue = None;
            }
            // These do not follow from L1's stakes.
            Message::Rewards(_)
            | Message::Idle(_)
            | Message::Rest(_)
            | Message::OnL1 { .. }
            | Message::Sync
            | Message::JailConvicted(_)
            | Message::Unsigned { .. } => {}
        }
    }
    after
}

proptest! {
    #[test]
    fn the_plan_does_not_depend_on_the_order_of_operators(operators in vec(operator(), 0..12), most in 1usize..9, turn in 0usize..12) {
        let (l1, chain) = states(&operators, most, false);
        let messages = plan(&l1, &chain, VALID_UNTIL);
        let (mut other_l1, mut other_chain) = (l1, chain);
        let turn = turn.min(operators.len());
        other_l1.stakes.rotate_left(turn);
        other_l1.barred.reverse();
        other_chain.members.reverse();
        other_chain.jailed.reverse();
        prop_assert_eq!(plan(&other_l1, &other_chain, VALID_UNTIL), messages);
    }

    #[test]
    fn a_set_has_only_the_most_powerful_operators(operators in vec(operator(), 0..12), most in 1usize..9) {
        let (l1, chain) = states(&operators, most, false);
        let messages = plan(&l1, &chain, VALID_UNTIL);
        let Some(next) = set_of(&messages) else { return Ok(()) };
        prop_assert!(next.controllers.is_sorted_by(|a, b| a < b), "ascending, nobody twice");
        prop_assert_eq!(next.controllers.len(), next.powers.len());
        prop_assert!(next.controllers.len() <= most);
        let least: u128 = next.powers.iter().min().unwrap().to();
        for (index, operator) in operators.iter().enumerate() {
            let may = operator.power > 0 && operator.registered && operator.active && !operator.jailed && !operator.barred;
            match next.controllers.iter().position(|one| *one == controller(index)) {
                Some(idx) => prop_assert!(may && next.powers[idx].to::<u128>() == operator.power),
                None => prop_assert!(!may || next.controllers.len() == most && operator.power <= least),
            }
        }
    }

    /// Once everything was certified, there is nothing to do until something changes. A released operator needs a
    /// second set, because it was still jailed when the first was computed.
    #[test]
    fn planning_converges(operators in vec(operator(), 1..12), most in 1usize..9) {
        let (mut l1, mut chain) = states(&operators, most, false);
        for _ in 0..2 {
            chain = apply(&chain, &plan(&l1, &chain, VALID_UNTIL));
            l1.block.number += 1;
        }
        prop_assert_eq!(plan(&l1, &chain, VALID_UNTIL), vec![]);
    }

    #[test]
    fn a_pending_set_blocks_new_sets_but_not_jailing(operators in vec(operator(), 0..12), most in 1usize..9) {
        let (l1, chain) = states(&operators, most, true);
        let jailings = |messages: Vec<Message>| -> Vec<Message> {
            messages.into_iter().filter(|message| matches!(message, Message::Jail(_))).collect()
        };
        let waiting = plan(&l1, &chain, VALID_UNTIL);
        prop_assert!(set_of(&waiting).is_none());
        prop_assert_eq!(jailings(waiting), jailings(plan(&l1, &ChainState { waits: false, ..chain }, VALID_UNTIL)));
    }
}

fn plain(power: u128) -> Operator {
    Operator { power, barred: false, registered: true, active: true, jailed: false, had: 1 }
}

#[test]
fn an_older_block_of_l1_changes_nothing() {
    let (l1, mut chain) = states(&[plain(5), Operator { barred: true, ..plain(5) }], 9, false);
    assert_eq!(plan(&l1, &chain, VALID_UNTIL).len(), 2);
    chain.last_blocks = (NOW, NOW);
    assert_eq!(plan(&l1, &chain, VALID_UNTIL), []);
}

#[test]
fn under_notice_a_jail_list_only_releases() {
    let jailed = Operator { jailed: true, ..plain(1) };
    let operators = [Operator { barred: true, ..plain(1) }, Operator { barred: true, ..jailed }, jailed];
    let (mut l1, chain) = states(&operators, 9, true);
    let chain = ChainState { refuses_jailing: true, ..chain };
    let messages = plan(&l1, &chain, VALID_UNTIL);
    assert_matches!(&messages[..], [Message::Jail(list)] if list.controllers == [controller(1)], "{messages:?}");
    l1.block.number += 1;
    assert_eq!(plan(&l1, &apply(&chain, &messages), VALID_UNTIL), []);
}

#[test]
fn a_network_without_stake_keeps_its_set() {
    let (l1, chain) = states(&[plain(0), plain(0)], 9, false);
    assert_eq!(plan(&l1, &chain, VALID_UNTIL), []);
}

#[test]
fn another_signer_needs_another_set() {
    let (l1, mut chain) = states(&[plain(1), plain(1)], 9, false);
    assert_eq!(plan(&l1, &chain, VALID_UNTIL), []);
    chain.registrations.get_mut(&key(0)).unwrap().signer = Address::repeat_byte(9);
    assert_eq!(set_of(&plan(&l1, &chain, VALID_UNTIL)).unwrap().powers.len(), 2);
}

#[test]
fn a_live_network_voids_a_rescue_with_a_set() {
    let (l1, mut chain) = states(&[plain(1)], 9, false);
    chain.rescue = Some(Rescue { hash: B256::repeat_byte(3), from: 77 });
    let messages = plan(&l1, &chain, VALID_UNTIL);
    assert_matches!(&messages[..], [Message::Set(set)] if set.controllers.len() == 1, "{messages:?}");
    assert_eq!(plan(&l1, &apply(&chain, &messages), VALID_UNTIL), []);
}

proptest! {
    #[test]
    fn the_power_for_a_seat_is_the_least_that_wins_one(mut operators in vec(operator(), 1..8), most in 1..5_usize) {
        operators[0] = Operator { barred: false, registered: true, active: true, jailed: false, ..operators[0] };
        let (mut l1, chain) = states(&operators, most, false);
        let needed = power_for_seat(&l1, &chain.registrations, key(0));
        for power in [needed - 1, needed] {
            l1.stakes[0].power = power;
            let is_member = members(&l1, &chain).iter().any(|seat| seat.controller == controller(0));
            prop_assert_eq!(is_member, power == needed);
        }
    }
}
