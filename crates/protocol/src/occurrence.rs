//! Occurrences: workflows that are due in a slot.
//!
//! An occurrence is executed at most once: its operation spends a number at the validator module of the account, and
//! the number contains workflow and slot. All nodes compute the same occurrences, numbers and nonce lanes.

use alloy_core::primitives::{U256, keccak256};
use serde::{Deserialize, Serialize};

use crate::clock::Slot;

/// A workflow's number in the registry, from 1.
pub type WorkflowId = u64;

/// A workflow that is due in a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Occurrence {
    /// The workflow.
    pub workflow: WorkflowId,
    /// The slot in which its triggers fired.
    pub slot: Slot,
}

impl Occurrence {
    /// The occurrence's number: `workflow << 64 | slot`. The validator module marks it as spent, unless the operation
    /// left events to the next run ([`crate::userop::ConsentTerms::number`]). Consecutive slots of a workflow share a word of the
    /// module's bitmap, so most of them are cheap to mark.
    #[must_use]
    pub fn number(&self) -> U256 {
        (U256::from(self.workflow) << 64) | U256::from(self.slot)
    }

    /// The 32-bit nonce lane of this occurrence's operation, which allows an account several operations at once. If
    /// two occurrences of an account have the same lane, they share its sequence: when both are in flight, the
    /// second operation is refused, and tried again later.
    #[must_use]
    pub fn lane(&self) -> u32 {
        let digest = keccak256(self.number().to_be_bytes::<32>());
        u32::from_be_bytes([digest[0], digest[1], digest[2], digest[3]])
    }

    /// The nonce lane that all operations of a workflow share. Operations that
    /// were decided on the same state have the same nonce, so the EntryPoint accepts only one of them. Workflow
    /// numbers beyond 32 bits share lanes, and then wait for each other.
    #[must_use]
    pub fn workflow_lane(&self) -> u32 {
        let [low, _] = halves(self.workflow);
        low
    }

    /// The verification gas of an operation in the workflow's lane. Its upper part is the least sufficient multiple
    /// of [`MARK`], and its lower part marks the slot.
    ///
    /// Otherwise, two slots with the same calls and the same nonce would give the same operation with the same
    /// hash, and a verdict could not say which slot it is about. Unused verification gas is not paid for.
    #[must_use]
    pub fn marked_gas(&self, verification_gas: u64) -> u64 {
        verification_gas.next_multiple_of(MARK).saturating_add(self.slot % MARK)
    }
}

/// Number of slots that [`Occurrence::marked_gas`] distinguishes: hours of the shortest slots, while an operation
/// is valid for a few slots.
pub(crate) const MARK: u64 = 4_096;

/// The low and the high 32 bits.
pub(crate) fn halves(number: u64) -> [u32; 2] {
    #[allow(clippy::cast_possible_truncation)]
    [number as u32, (number >> 32) as u32]
}

impl std::fmt::Display for Occurrence {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}@{}", self.workflow, self.slot)
    }
}

/// The share of a workflow's waiting events that an operation has handled. The number that it spends contains the
/// share, so the chain records which events the next run gets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Share {
    /// All events, or there were none.
    #[default]
    Whole,
    /// As many events as a run can get. The next run gets the following ones.
    Part,
    /// As [`Self::Part`], but it does not count: it makes no call, or an earlier operation of its run has counted.
    Idle,
    /// As [`Self::Whole`], but it does not count: it discards events, only saves state, re-arms a crossing, or ends a run
    /// that has counted.
    Discarded,
}

impl Share {
    /// This bit of a number's low 64 bits is set if the operation handled only some events. Slots are far below it.
    const SOME: u64 = 1 << 63;
    /// Without [`Self::SOME`], this bit is set if the operation discarded its events.
    const DISCARDED: u64 = 1 << 62;

    /// Whether the operation counts towards a workflow's limit: it is the first of its run that makes calls, besides
    /// saving state.
    #[must_use]
    pub fn makes_calls(self) -> bool {
        matches!(self, Self::Whole | Self::Part)
    }

    /// Whether the next run continues with events from before this one's pin.
    #[must_use]
    pub fn leaves_events(self) -> bool {
        matches!(self, Self::Part | Self::Idle)
    }

    /// The part of the bitmap that records such operations.
    #[must_use]
    pub fn region(self) -> Region {
        match self {
            Self::Whole => Region::Whole,
            Self::Part | Self::Idle => Region::Parts,
            Self::Discarded => Region::Discards,
        }
    }

    /// The low 64 bits of the number that an operation of this slot spends: the slot, or two bits for each slot after
    /// [`Self::SOME`].
    #[must_use]
    pub fn code(self, slot: Slot) -> u64 {
        match self {
            Self::Whole => slot,
            Self::Part => Self::SOME | (slot << 1) | 1,
            Self::Idle => Self::SOME | (slot << 1),
            Self::Discarded => Self::DISCARDED | slot,
        }
    }

    /// The slot and the share in a number's low 64 bits.
    #[must_use]
    pub fn read(code: u64) -> (Slot, Self) {
        match (code & Self::SOME, code & 1) {
            (0, _) if code & Self::DISCARDED != 0 => (code & !Self::DISCARDED, Self::Discarded),
            (0, _) => (code, Self::Whole),
            (_, 1) => ((code & !Self::SOME) >> 1, Self::Part),
            _ => ((code & !Self::SOME) >> 1, Self::Idle),
        }
    }
}

/// The part of the module's bitmap with a workflow's executions. A word has 256 bits, which neighbouring slots share.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Region {
    /// Operations that handled all waiting events: one bit for each slot.
    Whole,
    /// Operations that left events to the next run: two bits for each slot.
    Parts,
    /// Operations that discarded all waiting events: one bit for each slot.
    Discards,
}

impl Region {
    /// The number of slots that share a word.
    #[must_use]
    pub fn slots(self) -> u64 {
        match self {
            Self::Whole | Self::Discards => 256,
            Self::Parts => 128,
        }
    }

    /// The module's number of the word that begins with slot `index * slots()`.
    #[must_use]
    pub fn word(self, workflow: WorkflowId, index: u64) -> U256 {
        ((U256::from(workflow) << 64) | U256::from(self.first_code(index))) >> 8
    }

    /// The code of a word's lowest bit.
    fn first_code(self, index: u64) -> u64 {
        let share = match self {
            Self::Whole => Share::Whole,
            Self::Parts => Share::Idle,
            Self::Discards => Share::Discarded,
        };
        share.code(index.saturating_mul(self.slots()))
    }

    /// The executions in such a word, in the order of their slots.
    pub fn executed(self, index: u64, bits: U256) -> impl Iterator<Item = (Slot, Share)> {
        let first = self.first_code(index);
        (0..256u64).filter(move |bit| bits.bit(usize::try_from(*bit).unwrap_or_default())).map(move |bit| {
            // A word begins where its code has eight zeros.
            Share::read(first | bit)
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_number_names_one_occurrence(workflow: u64, slot: u64, other: u64) {
            let occurrence = Occurrence { workflow, slot };
            let [low, high, 0, 0] = *occurrence.number().as_limbs() else { panic!("more than 128 bits") };
            prop_assert_eq!((high, low), (workflow, slot));
            prop_assert_eq!(other == slot, occurrence.number() == (Occurrence { workflow, slot: other }).number());
        }

        #[test]
        fn a_word_shows_which_operations_spent_it(workflow: u64, slot in 0..1u64 << 40) {
            for share in [Share::Whole, Share::Part, Share::Idle, Share::Discarded] {
                let region = share.region();
                prop_assert_eq!(Share::read(share.code(slot)), (slot, share));
                let number: U256 = (U256::from(workflow) << 64) | U256::from(share.code(slot));
                let index = slot / region.slots();
                prop_assert_eq!(number >> 8, region.word(workflow, index));
                let bits = U256::ONE << (number.as_limbs()[0] & 0xff);
                prop_assert_eq!(region.executed(index, bits).collect::<Vec<_>>(), [(slot, share)]);
            }
        }
    }
}
