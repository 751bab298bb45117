//! Operator sets: the voters and their power, under a set id.
//!
//! A set is a snapshot that the OBLS contract keeps; its order is the order of the bits in a certificate. Powers are
//! at most 96 bits, so that sums and quorum products fit 128.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use alloy_core::primitives::{Address, B256};

use crate::bls::{KeySum, PublicKey};
use crate::clock::Slot;

#[derive(Clone, Debug)]
pub struct Member {
    /// The account that registered the operator: the ECDSA key or Safe that holds its stake.
    pub controller: Address,
    /// The delegated signer: signs proposals and sends routine transactions.
    pub signer: Address,
    /// Voting power.
    pub power: u128,
    /// The consensus key.
    pub key: PublicKey,
}

/// A snapshot of the active operators.
#[derive(Clone, Debug)]
pub struct OperatorSet {
    /// The set's id, from 1.
    pub id: u32,
    pub members: Vec<Member>,
    /// Their total power.
    pub total_power: u128,
    /// The seed of elections under this set: the hash of a block after the set froze, final when the set takes
    /// over.
    pub seed: B256,
    /// The sum of all members' keys, computed on first use. A set's members never change.
    keys: OnceLock<KeySum>,
    /// The randomness of committees under this set: prevrandao of the block in which the set froze.
    pub randomness: B256,
    /// All members' power when the set froze, including that of members jailed later.
    frozen: Arc<[u128]>,
    /// Suspended performers, with the Unix second at which each suspension ends.
    resting: BTreeMap<usize, u64>,
}

impl OperatorSet {
    /// A set of these members, none of them jailed.
    #[must_use]
    pub fn new(id: u32, members: Vec<Member>, seed: B256) -> Self {
        let total_power = members.iter().map(|member| member.power).fold(0, u128::saturating_add);
        let frozen = members.iter().map(|member| member.power).collect();
        Self {
            id,
            members,
            total_power,
            seed,
            randomness: B256::ZERO,
            frozen,
            keys: OnceLock::new(),
            resting: BTreeMap::new(),
        }
    }

    /// Sums these members' keys (ascending indices) with the fewest additions: adds the members, or subtracts the
    /// others from the sum of all.
    #[must_use]
    pub fn key_sum(&self, signers: &[usize]) -> KeySum {
        if signers.len() * 2 <= self.members.len() {
            return KeySum::of(signers.iter().filter_map(|signer| self.members.get(*signer)).map(|member| &member.key));
        }
        let all_keys = self.keys.get_or_init(|| KeySum::of(self.members.iter().map(|member| &member.key)));
        let mut signers = signers.iter().peekable();
        let missing = self.members.iter().enumerate().filter(|(index, _)| signers.next_if_eq(&index).is_none());
        all_keys.without(&KeySum::of(missing.map(|(_, member)| &member.key)))
    }

    /// Sets the randomness, which drawing committees needs.
    #[must_use]
    pub fn with_randomness(mut self, randomness: B256) -> Self {
        self.randomness = randomness;
        self
    }

    /// A copy with these members jailed: they keep their index, and their power is zero.
    #[must_use]
    pub fn without(&self, jailed: impl Fn(usize) -> bool) -> Self {
        let mut set = self.clone();
        for (_, member) in set.members.iter_mut().enumerate().filter(|(index, _)| jailed(*index)) {
            member.power = 0;
        }
        set.total_power = set.members.iter().map(|member| member.power).fold(0, u128::saturating_add);
        set
    }

    /// A copy in which exactly these controllers are suspended as performers, each until a Unix second. They still vote.
    #[must_use]
    pub fn with_resting(&self, resting: &BTreeMap<Address, u64>) -> Self {
        let until = |(index, member): (usize, &Member)| Some((index, *resting.get(&member.controller)?));
        Self { resting: self.members.iter().enumerate().filter_map(until).collect(), ..self.clone() }
    }

    /// Suspended performers, by index, with the Unix second at which each suspension ends.
    #[must_use]
    pub fn resting(&self) -> &BTreeMap<usize, u64> {
        &self.resting
    }

    /// All members' power when the set froze. Committees are drawn by it, so that jailing moves no seat.
    #[must_use]
    pub fn frozen_powers(&self) -> &[u128] {
        &self.frozen
    }

    /// The member with this consensus key, and its index.
    #[must_use]
    pub fn by_key(&self, key: &PublicKey) -> Option<(usize, &Member)> {
        self.members.iter().enumerate().find(|(_, member)| member.key == *key)
    }

    /// The members with power, in the order in which they submit batches of this slot that the aggregator did not.
    /// The set's own order, rotated by slot: each member is first in turn, without coordination.
    pub fn standbys(&self, slot: Slot) -> impl Iterator<Item = &Member> {
        let active: Vec<&Member> = self.members.iter().filter(|member| member.power > 0).collect();
        let first = usize::try_from(slot % (active.len() as u64).max(1)).unwrap_or_default();
        (0..active.len()).map(move |offset| active[(first + offset) % active.len()])
    }

    /// The position in [`Self::standbys`] of the member with this delegated signer; `None` for an unknown signer.
    #[must_use]
    pub fn standby_rank(&self, slot: Slot, signer: Address) -> Option<usize> {
        self.standbys(slot).position(|member| member.signer == signer)
    }
}

/// The delay before a new operator set takes over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settling {
    /// The delay in blocks.
    pub blocks: u64,
    /// The delay in seconds, and the block timestamp from which it applies to new sets. A chain may change the time
    /// between its blocks, and with it the meaning of a number of blocks.
    pub seconds: Option<(u64, u64)>,
}

impl From<u64> for Settling {
    fn from(blocks: u64) -> Self {
        Self { blocks, seconds: None }
    }
}

/// The bitmap of signers, as the contract reads it: member `i` is bit `i % 8` (from the lowest) of byte `i / 8`.
#[must_use]
pub fn signer_bitmap(size: usize, signers: impl IntoIterator<Item = usize>) -> Vec<u8> {
    let mut bitmap = vec![0; size.div_ceil(8)];
    for signer in signers {
        if let Some(byte) = bitmap.get_mut(signer / 8) {
            *byte |= 1 << (signer % 8);
        }
    }
    bitmap
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::bls::SecretKey;

    #[test]
    fn a_key_sum_is_the_same_by_addition_and_subtraction() {
        let keys: Vec<_> = (1..=7).map(|seed| SecretKey::derive(&[seed; 32]).unwrap().public()).collect();
        let member = |key: &PublicKey| Member { controller: Address::ZERO, signer: Address::ZERO, power: 1, key: *key };
        let set = OperatorSet::new(1, keys.iter().map(member).collect(), B256::ZERO);
        for bits in 0..1u32 << keys.len() {
            let signers: Vec<usize> = (0..keys.len()).filter(|index| bits >> index & 1 == 1).collect();
            assert_eq!(set.key_sum(&signers), KeySum::of(signers.iter().map(|index| &keys[*index])), "{signers:?}");
        }
    }

    #[test]
    fn standby_ranks_rotate_and_are_unique() {
        let member = |seed: u8, power| Member {
            controller: Address::with_last_byte(seed),
            signer: Address::with_last_byte(seed + 100),
            power,
            key: SecretKey::derive(&[seed; 32]).unwrap().public(),
        };
        let set = OperatorSet::new(1, vec![member(1, 5), member(2, 0), member(3, 5), member(4, 1)], B256::ZERO);
        let ranks = |slot| [101, 103, 104].map(|byte| set.standby_rank(slot, Address::with_last_byte(byte)).unwrap());
        assert_eq!([ranks(0), ranks(1), ranks(2), ranks(3)], [[0, 1, 2], [2, 0, 1], [1, 2, 0], [0, 1, 2]]);
        assert_eq!(
            set.standby_rank(0, Address::with_last_byte(102)),
            None,
            "an operator without power does not stand by"
        );
        assert_eq!(set.standby_rank(0, Address::with_last_byte(1)), None, "a controller does not submit");
        let nobody = OperatorSet::new(1, vec![member(2, 0)], B256::ZERO);
        assert_eq!(nobody.standbys(u64::MAX).count(), 0);
    }
}
