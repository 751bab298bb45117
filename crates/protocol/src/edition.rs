//! The edition of the protocol that this release runs, and the first slots of all editions: `docs/spec/editions.md`.
//!
//! A release has one set of rules. To change them after a release, edit the rules, raise [`EDITION`], and give
//! [`NetworkConfig`](crate::network::NetworkConfig) the key of the edition after it.
//!
//! The first slots of earlier editions remain as data, because a workflow's history reaches back into them. Code that
//! reads the past asks for them by what they changed, as in [`EditionStarts::lanes_since`].

use crate::clock::Slot;

/// The edition whose rules this release has. Nodes work only in its slots.
pub const EDITION: u32 = 8;

/// The first edition that has to be announced. A network that announces none is in the one before it.
const FIRST_ANNOUNCED: u32 = 2;

/// The table ends with the edition after [`EDITION`]. Later ones cannot begin before it, so they never matter.
const TABLE_LENGTH: usize = EDITION as usize;

/// Why a slot does not have this release's rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OutsideEdition {
    #[error(
        "this release runs edition {EDITION} of the protocol, which the network has not announced. Governance must set \
         `network.edition_{EDITION}_from`, and every earlier edition's key, and run `ditto-network apply` \
         (docs/operator/upgrading.md)"
    )]
    Unannounced,
    #[error(
        "this release runs edition {EDITION} of the protocol, which begins in slot {from}. Until then, only the \
         earlier release executes and publishes workflows; wait for that slot (docs/operator/upgrading.md)"
    )]
    NotBegun { from: Slot },
    #[error(
        "this release runs edition {EDITION} of the protocol, which the network left in slot {from}; install the release \
         for edition {} (docs/operator/upgrading.md)",
        EDITION + 1
    )]
    Ended { from: Slot },
}

/// The announced first slot of each edition, from the second to the one after [`EDITION`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EditionStarts(pub(crate) [Option<Slot>; TABLE_LENGTH]);

impl EditionStarts {
    /// All editions up to [`EDITION`] begin in one slot. For a new network, that is slot 0.
    #[must_use]
    pub fn since(slot: Slot) -> Self {
        Self::from_fn(|edition| (edition <= EDITION).then_some(slot))
    }

    /// Calls `start` for each edition of the table.
    pub fn from_fn(mut start: impl FnMut(u32) -> Option<Slot>) -> Self {
        Self(std::array::from_fn(|index| start(FIRST_ANNOUNCED + index as u32)))
    }

    /// The key of an edition's start in the `[network]` table, such as `edition_2_from`.
    #[must_use]
    pub fn key(edition: u32) -> String {
        format!("edition_{edition}_from")
    }

    /// The value of an edition's key. The first edition starts in slot 0.
    #[must_use]
    pub fn get(self, edition: u32) -> Option<Slot> {
        match edition.checked_sub(FIRST_ANNOUNCED) {
            Some(index) => *self.0.get(index as usize)?,
            None => Some(0),
        }
    }

    /// The editions of the table, each with the value of its key.
    pub fn iter(self) -> impl Iterator<Item = (u32, Option<Slot>)> {
        (FIRST_ANNOUNCED..).zip(self.0)
    }

    /// Takes the missing starts from `other`.
    #[must_use]
    pub fn or(self, other: Self) -> Self {
        Self::from_fn(|edition| self.get(edition).or(other.get(edition)))
    }

    /// The slot in which an edition begins. None begins before the previous one.
    #[must_use]
    pub fn first_slot(self, edition: u32) -> Option<Slot> {
        (FIRST_ANNOUNCED..=edition).try_fold(0, |latest, edition| Some(self.get(edition)?.max(latest)))
    }

    /// The edition of a slot.
    #[must_use]
    pub fn edition(self, slot: Slot) -> u32 {
        let begun = self.iter().take_while(|(_, from)| from.is_some_and(|from| from <= slot));
        begun.last().map_or(1, |(edition, _)| edition)
    }

    /// Checks that a slot has this release's rules.
    ///
    /// # Errors
    /// Names the slot to wait for, or the step to take.
    pub fn check(self, slot: Slot) -> Result<(), OutsideEdition> {
        let first = self.first_slot(EDITION).ok_or(OutsideEdition::Unannounced)?;
        if slot < first {
            return Err(OutsideEdition::NotBegun { from: first });
        }
        match self.first_slot(EDITION + 1) {
            Some(from) if from <= slot => Err(OutsideEdition::Ended { from }),
            _ => Ok(()),
        }
    }
}

/// The slots since which the chain records the past as it does today. Each is [`Slot::MAX`], or `None`, until it is announced.
impl EditionStarts {
    /// Since this slot, a workflow's operations share a nonce lane. Each earlier one had its own nonce.
    #[must_use]
    pub fn lanes_since(self) -> Slot {
        self.first_slot_or_never(2)
    }

    /// Operator sets that were committed since this slot settle by seconds, if the network has `set_settles_seconds`.
    #[must_use]
    pub fn timed_settling_since(self) -> Option<Slot> {
        self.first_slot(2)
    }

    /// Since this slot, an operation without calls can discard events.
    #[must_use]
    pub fn discards_since(self) -> Slot {
        self.first_slot_or_never(3)
    }

    /// Since this slot, operations log a cursor in their workflow's events.
    #[must_use]
    pub fn cursors_since(self) -> Slot {
        self.first_slot_or_never(4)
    }

    /// Since this slot, the AttestationCenter checks a proposal's pin, so a pin needs no later block.
    #[must_use]
    pub fn checked_pins_since(self) -> Slot {
        self.first_slot_or_never(4)
    }

    /// Since this slot, an operation's price includes the default service fee.
    #[must_use]
    pub fn service_fee_since(self) -> Slot {
        self.first_slot_or_never(5)
    }

    /// Since this slot, a run can have several operations, whose trailers record its progress.
    #[must_use]
    pub fn trailers_since(self) -> Slot {
        self.first_slot_or_never(5)
    }

    /// Since this slot, events do not expire while they wait for their workflow. Those that had expired stay expired.
    #[must_use]
    pub fn long_waits_since(self) -> Slot {
        self.first_slot_or_never(5)
    }

    /// Since this slot, operations have their chain's least validity.
    #[must_use]
    pub fn least_validity_since(self) -> Slot {
        self.first_slot_or_never(5)
    }

    /// Since this slot, an owner can record a payment by hand. What was given up earlier may have been paid without one.
    #[must_use]
    pub fn hand_payments_since(self) -> Slot {
        self.first_slot_or_never(6)
    }

    /// Since this slot, an idle executor can forfeit an epoch's earnings.
    #[must_use]
    pub fn forfeits_since(self) -> Slot {
        self.first_slot_or_never(6)
    }

    /// Since this slot, triggers on other chains wait for finality by default.
    #[must_use]
    pub fn default_waits_since(self) -> Slot {
        self.first_slot_or_never(8)
    }

    fn first_slot_or_never(self, edition: u32) -> Slot {
        self.first_slot(edition).unwrap_or(Slot::MAX)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn next_edition_from(slot: Slot) -> EditionStarts {
        EditionStarts::from_fn(|edition| (edition > EDITION).then_some(slot))
    }

    #[test]
    fn a_release_works_only_between_its_editions_first_slot_and_the_next_ones() {
        let starts = EditionStarts::since(10).or(next_edition_from(20));
        assert_eq!(starts.check(9), Err(OutsideEdition::NotBegun { from: 10 }));
        assert_eq!([10, 19].map(|slot| starts.check(slot)), [Ok(()); 2]);
        assert_eq!(starts.check(20), Err(OutsideEdition::Ended { from: 20 }));
        assert_eq!(EditionStarts::since(0).check(Slot::MAX), Ok(()));
    }

    #[test]
    fn an_edition_needs_the_keys_of_all_earlier_ones() {
        let starts = EditionStarts::from_fn(|edition| (edition <= EDITION && edition != 5).then_some(0));
        assert_eq!(starts.check(100), Err(OutsideEdition::Unannounced));
        assert_eq!([starts.cursors_since(), starts.forfeits_since()], [0, Slot::MAX]);
        assert!(OutsideEdition::Unannounced.to_string().contains(&EditionStarts::key(EDITION)));
    }

    #[test]
    fn each_record_began_with_its_own_edition() {
        let starts = EditionStarts::from_fn(|edition| Some(100 * Slot::from(edition)));
        assert_eq!((starts.lanes_since(), starts.timed_settling_since()), (200, Some(200)));
        assert_eq!(starts.discards_since(), 300);
        assert_eq!([starts.cursors_since(), starts.checked_pins_since()], [400; 2]);
        assert_eq!([starts.trailers_since(), starts.long_waits_since()], [500; 2]);
        assert_eq!([starts.least_validity_since(), starts.service_fee_since()], [500; 2]);
        assert_eq!([starts.hand_payments_since(), starts.forfeits_since()], [600; 2]);
    }

    proptest! {
        #[test]
        fn a_slots_edition_is_the_last_that_has_begun(
            starts in prop::array::uniform::<_, TABLE_LENGTH>(prop::option::weighted(0.9, 0..20_u64)),
            slot in 0..25_u64,
        ) {
            let starts = EditionStarts(starts);
            for edition in 1..=EDITION + 1 {
                let has_begun = starts.first_slot(edition).is_some_and(|from| from <= slot);
                prop_assert_eq!(has_begun, edition <= starts.edition(slot));
            }
            prop_assert_eq!(starts.check(slot).is_ok(), starts.edition(slot) == EDITION);
        }
    }
}
