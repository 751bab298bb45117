//! Computes the next messages to certify. The result depends only on the states of both chains.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::aliases::U96;
use alloy::primitives::{Address, B256};

use crate::bindings::handler::InternalTaskHandler::{JailList, NextSet};
use crate::{ChainState, L1State, Message, Registration, Seat};

/// The messages that follow from the states of L1 and of a target chain, most urgent first; none when powers and jail
/// are as they should be.
///
/// All operators must pass the same `valid_until`, the last Unix second at which the target chain takes the messages.
#[must_use]
pub fn plan(l1: &L1State, chain: &ChainState, valid_until: u64) -> Vec<Message> {
    let jail = jail_list(l1, chain, valid_until);
    let set = next_set(l1, chain, valid_until);
    jail.map(Message::Jail).into_iter().chain(set.map(Message::Set)).collect()
}

/// Whether the powers in force are those that L1's stakes give. While a newer set settles, they are not.
#[must_use]
pub fn follows(l1: &L1State, chain: &ChainState) -> bool {
    members(l1, chain).iter().eq(&chain.members.iter().copied().collect::<BTreeSet<_>>())
}

fn jail_list(l1: &L1State, chain: &ChainState, valid_until: u64) -> Option<JailList> {
    let barred = l1.barred.iter().filter_map(|key| chain.registrations.get(key));
    // A list that OBLS refuses would release nobody either, and would hold up earnings, which wait for a round without one.
    let jailable = barred.filter(|registration| registration.jailed || !chain.refuses_jailing);
    let wanted: BTreeSet<Address> = jailable.map(|registration| registration.controller).collect();
    let changed = wanted != chain.jailed.iter().copied().collect();
    let (_, last_list_block) = chain.last_blocks;
    if !changed || l1.block.number <= last_list_block {
        return None;
    }
    Some(JailList {
        l1Block: l1.block.number,
        l1BlockHash: l1.block.hash,
        validUntil: valid_until,
        controllers: wanted.into_iter().collect(),
    })
}

fn next_set(l1: &L1State, chain: &ChainState, valid_until: u64) -> Option<NextSet> {
    // A fresh set voids a rescue, even with the same members.
    if chain.waits || (follows(l1, chain) && chain.rescue.is_none()) {
        return None;
    }
    set_message(&members(l1, chain), l1, chain, valid_until)
}

/// The message for a set with these members, which must be ascending.
pub(crate) fn set_message(wanted: &[Seat], l1: &L1State, chain: &ChainState, valid_until: u64) -> Option<NextSet> {
    let (last_set_block, _) = chain.last_blocks;
    // An empty set could never be replaced.
    if wanted.is_empty() || l1.block.number <= last_set_block {
        return None;
    }
    Some(NextSet {
        setId: chain.next_set,
        l1Block: l1.block.number,
        l1BlockHash: l1.block.hash,
        validUntil: valid_until,
        controllers: wanted.iter().map(|seat| seat.controller).collect(),
        powers: wanted.iter().map(|seat| U96::saturating_from(seat.power)).collect(),
    })
}

/// The operators with most power that registered on the chain, and are neither paused, jailed nor barred; ascending by
/// controller.
pub(crate) fn members(l1: &L1State, chain: &ChainState) -> Vec<Seat> {
    let mut seats = ranked(l1, &chain.registrations);
    seats.truncate(l1.members);
    seats.sort_unstable();
    seats
}

/// The least power with which the operator of this key would be a member, if the others kept theirs.
#[must_use]
pub fn power_for_seat(l1: &L1State, registrations: &BTreeMap<B256, Registration>, key: B256) -> u128 {
    let own = registrations.get(&key).map(|registration| registration.controller);
    let mut rivals = ranked(l1, registrations);
    rivals.retain(|seat| Some(seat.controller) != own);
    let Some(last) = rivals.get(l1.members.saturating_sub(1)) else { return 1 };
    let wins_tie = own.is_some_and(|own| own < last.controller);
    if wins_tie { last.power } else { last.power.saturating_add(1) }
}

/// The operators that may have a seat, in the order in which they get one.
fn ranked(l1: &L1State, registrations: &BTreeMap<B256, Registration>) -> Vec<Seat> {
    let barred: BTreeSet<_> = l1.barred.iter().collect();
    let mut seats: Vec<Seat> = l1
        .stakes
        .iter()
        .filter(|stake| stake.power > 0 && !barred.contains(&stake.key))
        .filter_map(|stake| {
            let registration = registrations.get(&stake.key)?;
            let controller = registration.controller;
            let signer = registration.signer;
            (registration.active && !registration.jailed).then_some(Seat { controller, signer, power: stake.power })
        })
        .collect();
    seats.sort_unstable_by_key(|seat| (Reverse(seat.power), seat.controller));
    seats
}

#[cfg(test)]
mod tests;
