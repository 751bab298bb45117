//! Decides which members of an operator set count for a slot's tasks, and with which weight.
//!
//! A task definition may set a minimum power, below which a member does not count, and may cap the number of
//! attesters. If more members are eligible than the cap allows, seats are drawn for every slot, by power: the line
//! of all eligible power, in the set's order, is cut into as many equal stretches as there are seats, and one point
//! is drawn on each. The member whose share contains the point gets the seat. Every unit of power has the same
//! chance, and no member's seats differ from its share by two or more. This varies less than independent draws, and
//! favours no position in the set.
//!
//! The draw uses the powers at the snapshot. A member that is jailed later keeps its seats, but they count zero,
//! both in the signed weight and in the total: the other signatures stay valid. Jailed weight beyond a third of
//! all stays in the total. `contracts/src/Committee.sol` computes the same.

use alloy_core::primitives::{B256, U256, keccak256};

use crate::clock::Slot;
use crate::operators::OperatorSet;
use crate::quorum::TaskRule;
use crate::verdict::VerdictVector;

/// Most seats that the contract draws: each costs gas.
pub const MAX_SEATS: u16 = 256;

/// Whether a member's vote counts for a slot's tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Eligibility {
    /// Its vote counts.
    Attests,
    /// It is not in the set, or has no power in it: jailed.
    Powerless,
    /// Its power is below the minimum per attester.
    BelowMinimum,
    /// It has no seat in the slot's committee.
    Unseated,
}

/// The members whose votes count for a slot's tasks: by power, or by seats where there is a cap and more are eligible.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Electorate {
    rule: TaskRule,
    eligibilities: Vec<Eligibility>,
    weights: Vec<u128>,
    total: u128,
    /// The weight that thresholds are fractions of. Jailed weight is subtracted, up to a third of the whole, as in
    /// the contract. Without that limit, jailing could leave a small minority that approves alone.
    whole: u128,
    attesters: usize,
    seats: Option<Vec<usize>>,
}

impl Electorate {
    /// The electorate of `slot`, for this set and rule.
    #[must_use]
    pub fn new(set: &OperatorSet, rule: &TaskRule, slot: Slot) -> Self {
        let drawn = seats(set, rule, slot);
        let mut weights = vec![0; set.members.len()];
        match &drawn {
            Some(owners) => {
                for owner in owners {
                    weights[*owner] += 1;
                }
            }
            None => weights.clone_from_slice(set.frozen_powers()),
        }
        let mut jailed = 0u128;
        let mut eligibilities = Vec::with_capacity(weights.len());
        for ((weight, member), frozen) in weights.iter_mut().zip(&set.members).zip(set.frozen_powers()) {
            let eligibility = if member.power == 0 {
                Eligibility::Powerless
            } else if *frozen < rule.minimum_attester_power {
                Eligibility::BelowMinimum
            } else if *weight == 0 {
                Eligibility::Unseated
            } else {
                Eligibility::Attests
            };
            if eligibility == Eligibility::Powerless && *frozen >= rule.minimum_attester_power {
                jailed = jailed.saturating_add(*weight);
            }
            if eligibility != Eligibility::Attests {
                *weight = 0;
            }
            eligibilities.push(eligibility);
        }
        let total = weights.iter().fold(0, |sum: u128, weight| sum.saturating_add(*weight));
        let all = total.saturating_add(jailed);
        let whole = all - jailed.min(all / 3);
        let attesters = weights.iter().filter(|weight| **weight > 0).count();
        Self { rule: *rule, eligibilities, weights, total, whole, attesters, seats: drawn }
    }

    #[must_use]
    pub fn rule(&self) -> &TaskRule {
        &self.rule
    }

    /// A member's eligibility, by its index in the set.
    #[must_use]
    pub fn eligibility(&self, member: usize) -> Eligibility {
        self.eligibilities.get(member).copied().unwrap_or(Eligibility::Powerless)
    }

    /// The weight of a member's vote.
    #[must_use]
    pub fn weight(&self, member: usize) -> u128 {
        self.weights.get(member).copied().unwrap_or_default()
    }

    /// The weight of several members' votes.
    pub fn weight_of<'a>(&self, members: impl IntoIterator<Item = &'a usize>) -> u128 {
        members.into_iter().fold(0, |sum: u128, member| sum.saturating_add(self.weight(*member)))
    }

    /// The weight of all votes.
    #[must_use]
    pub fn total(&self) -> u128 {
        self.total
    }

    /// Number of members whose votes count.
    #[must_use]
    pub fn attesters(&self) -> usize {
        self.attesters
    }

    /// Number of members in the set: the length of a certificate's bitmap.
    #[must_use]
    pub fn members(&self) -> usize {
        self.weights.len()
    }

    /// The owners of the seats, ascending; `None` when votes are weighted by power.
    #[must_use]
    pub fn seats(&self) -> Option<&[usize]> {
        self.seats.as_deref()
    }

    /// Whether votes of weight `signed` decide these verdicts: by the approval fraction if the vector approves any
    /// task, otherwise by the rejection fraction.
    #[must_use]
    pub fn decides(&self, verdicts: &VerdictVector, signed: u128) -> bool {
        self.suffices(verdicts.approves_any(), signed)
    }

    /// Like [`Self::decides`], given whether the verdicts approve any task.
    #[must_use]
    pub fn suffices(&self, approves: bool, signed: u128) -> bool {
        let quorum = &self.rule.quorum;
        let reached = if approves { quorum.approves(signed, self.whole) } else { quorum.rejects(signed, self.whole) };
        reached && signed != 0 && signed >= self.rule.minimum_power
    }
}

/// The owners of a slot's seats, ascending, as indices in the set. `None` when there is no cap, or no more members
/// are eligible than it allows; votes are then weighted by power.
#[must_use]
pub fn seats(set: &OperatorSet, rule: &TaskRule, slot: Slot) -> Option<Vec<usize>> {
    let eligible = || {
        let powers = set.frozen_powers().iter().copied().enumerate();
        powers.filter(|(_, power)| *power >= rule.minimum_attester_power.max(1))
    };
    let count = u128::from(rule.max_attesters.min(MAX_SEATS));
    if count == 0 || eligible().count() as u128 <= count {
        return None;
    }
    // Counted in units of power divided by the number of seats, so that the stretches have equal, whole lengths.
    // All powers of a set together have at most 96 bits and seats 9, so the products fit.
    let total: u128 = eligible().map(|(_, power)| power).sum();
    let seed = seed(set, rule, slot);
    let mut line = eligible();
    let (mut owner, power) = line.next()?;
    let mut up_to = power * count;
    let mut owners = Vec::with_capacity(usize::from(rule.max_attesters));
    for seat in 0..count {
        let point = seat * total + random_offset(seed, seat, total);
        while point >= up_to {
            let (next, power) = line.next()?;
            owner = next;
            up_to += power * count;
        }
        owners.push(owner);
    }
    Some(owners)
}

/// The seed of a slot's draw: hash of domain, randomness of the set, set id, slot and task definition, each a
/// 32-byte word.
fn seed(set: &OperatorSet, rule: &TaskRule, slot: Slot) -> B256 {
    let mut words = Vec::with_capacity(5 * 32);
    words.extend_from_slice(keccak256("DITTO-V01-COMMITTEE").as_slice());
    words.extend_from_slice(set.randomness.as_slice());
    for number in [u64::from(set.id), slot, u64::from(rule.task_definition)] {
        words.extend_from_slice(&U256::from(number).to_be_bytes::<32>());
    }
    keccak256(words)
}

/// A number below `width`, uniform except for a bias below 2^-160: 256 bits are reduced by at most 96.
fn random_offset(seed: B256, seat: u128, width: u128) -> u128 {
    let words = [seed.0, U256::from(seat).to_be_bytes::<32>()].concat();
    let number = U256::from_be_bytes(keccak256(words).0) % U256::from(width.max(1));
    let [low, high, ..] = *number.as_limbs();
    u128::from(low) | (u128::from(high) << 64)
}

#[cfg(test)]
mod tests;
