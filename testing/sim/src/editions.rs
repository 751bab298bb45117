//! The slots in which a simulated network has this release's edition.

use std::ops::Range;

use ditto_protocol::clock::Slot;
use ditto_protocol::edition::{EDITION, EditionStarts};
use serde::Deserialize;

/// When this release's edition begins and ends, in slots of the run. By default, the network has it throughout.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct EditionSpan {
    pub begins_after: Option<u64>,
    /// The next edition begins then.
    pub ends_after: Option<u64>,
}

impl EditionSpan {
    /// The edition's slots in a run that begins with `first_slot`.
    #[must_use]
    pub fn slots(self, first_slot: Slot) -> Range<Slot> {
        let begins = self.begins_after.map_or(0, |after| first_slot + after);
        begins..self.ends_after.map_or(Slot::MAX, |after| first_slot + after)
    }

    /// The first slots of all editions in such a run.
    #[must_use]
    pub fn starts(self, first_slot: Slot) -> EditionStarts {
        EditionStarts::from_fn(|edition| match edition {
            ..EDITION => Some(0),
            EDITION => Some(self.slots(first_slot).start),
            _ => self.ends_after.map(|after| first_slot + after),
        })
    }
}
