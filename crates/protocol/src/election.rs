//! Elects the performers of a slot.
//!
//! Members are drawn without replacement, each with a probability proportional to its power. The randomness is
//! keccak256(seed ‖ slot ‖ rank). The seed is the hash of a block that came after the set froze and is final when
//! the set takes over, so nobody could know it when joining. Rank 0 performs; rank r may propose after r delays.
//!
//! A suspended member stays in the draw, but ranks after all others. So a suspension changes only the slots in which
//! that member was drawn, and a slot has a performer however many members are suspended.

use alloy_core::primitives::{U256, keccak256};

use crate::clock::Slot;
use crate::operators::OperatorSet;

/// The first `ranks` performers of a slot, as indices in the set, by rank.
#[must_use]
pub fn performers(set: &OperatorSet, slot: Slot, ranks: usize) -> Vec<usize> {
    let mut drawn = candidates(set, slot, ranks);
    drawn.truncate(ranks);
    drawn
}

/// The performers of a slot, followed by the suspended members that would otherwise be performers. Nodes learn of a
/// suspension's start and end at different times, so a node that forwards or collects must accept them all.
#[must_use]
pub fn candidates(set: &OperatorSet, slot: Slot, ranks: usize) -> Vec<usize> {
    let mut left: Vec<(usize, u128)> =
        set.members.iter().enumerate().map(|(i, m)| (i, m.power)).filter(|(_, power)| *power > 0).collect();
    let mut drawn = Vec::with_capacity(ranks.min(left.len()));
    let mut suspended = Vec::new();
    while drawn.len() < ranks && !left.is_empty() {
        let total: u128 = left.iter().map(|(_, power)| power).sum();
        let ticket = ticket(set, slot, (drawn.len() + suspended.len()) as u64, total);
        let mut below = 0;
        let at = left
            .iter()
            .position(|(_, power)| {
                below += power;
                ticket < below
            })
            // The ticket is below the total, so a holder exists while any member is left.
            .unwrap_or(0);
        let (member, _) = left.remove(at);
        if set.resting().contains_key(&member) {
            suspended.push(member);
        } else {
            drawn.push(member);
        }
    }
    drawn.append(&mut suspended);
    drawn
}

/// A uniform number below `total` (whose bias is under 2^-128: 256 bits are reduced by at most 128).
fn ticket(set: &OperatorSet, slot: Slot, rank: u64, total: u128) -> u128 {
    let mut bytes = [0; 48];
    bytes[..32].copy_from_slice(set.seed.as_slice());
    bytes[32..40].copy_from_slice(&slot.to_be_bytes());
    bytes[40..].copy_from_slice(&rank.to_be_bytes());
    let number = U256::from_be_bytes(keccak256(bytes).0) % U256::from(total.max(1));
    let [low, high, ..] = *number.as_limbs();
    u128::from(low) | (u128::from(high) << 64)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::bls::SecretKey;
    use crate::operators::Member;
    use alloy_core::primitives::{Address, B256};
    use serde::Deserialize;

    fn set(powers: &[u128]) -> OperatorSet {
        let members = powers
            .iter()
            .enumerate()
            .map(|(i, power)| Member {
                controller: Address::with_last_byte(i as u8),
                signer: Address::with_last_byte(i as u8),
                power: *power,
                key: SecretKey::derive(&[i as u8; 32]).unwrap().public(),
            })
            .collect();
        OperatorSet::new(1, members, B256::repeat_byte(3))
    }

    #[derive(Deserialize)]
    struct Case {
        powers: Vec<String>,
        seed: B256,
        slot: String,
        ranks: usize,
        performers: Vec<usize>,
    }

    #[derive(Deserialize)]
    struct Vectors {
        cases: Vec<Case>,
    }

    /// Results of an independent implementation: `contracts/test/vectors/generate.cjs`.
    #[test]
    fn performers_match_the_independent_vectors() {
        let vectors: Vectors =
            serde_json::from_str(include_str!("../../../contracts/test/vectors/election.json")).unwrap();
        assert_eq!(vectors.cases.len(), 13);
        for (at, case) in vectors.cases.iter().enumerate() {
            let powers: Vec<u128> = case.powers.iter().map(|power| power.parse().unwrap()).collect();
            let mut set = set(&powers);
            set.seed = case.seed;
            assert_eq!(performers(&set, case.slot.parse().unwrap(), case.ranks), case.performers, "case {at}");
        }
    }

    #[test]
    fn members_are_drawn_once_and_never_with_zero_power() {
        let set = set(&[5, 0, 1, 9]);
        for slot in 0..200 {
            let mut drawn = performers(&set, slot, 10);
            drawn.sort_unstable();
            assert_eq!(drawn, [0, 2, 3]);
        }
    }

    #[test]
    fn suspended_members_rank_last_and_the_others_keep_their_order() {
        let all = set(&[5, 0, 1, 9, 4]);
        let resting = |members: &[u8]| {
            all.with_resting(&members.iter().map(|member| (Address::with_last_byte(*member), 1)).collect())
        };
        for slot in 0..200 {
            let order = performers(&all, slot, 4);
            let (rest, others): (Vec<usize>, Vec<usize>) = order.iter().partition(|member| [0, 3].contains(*member));
            let one = performers(&resting(&[0, 3]), slot, 4);
            assert_eq!(one, [others.clone(), rest].concat());
            assert_eq!(performers(&resting(&[0, 3]), slot, 2), others);
            assert_eq!(performers(&resting(&[0, 2, 3, 4]), slot, 4), order, "a slot always has a performer");
            // A node with an outdated view of suspensions also elects only candidates.
            let known = candidates(&resting(&[0, 3]), slot, 2);
            assert!(order[..2].iter().all(|member| known.contains(member)), "{known:?} {order:?}");
        }
    }

    #[test]
    fn rank_zero_goes_by_power() {
        let set = set(&[3, 1]);
        let first = (0..4_000).filter(|slot| performers(&set, *slot, 1) == [0]).count();
        assert!((2_800..3_200).contains(&first), "3 of 4 slots are expected, {first} of 4000 were drawn");
    }
}
