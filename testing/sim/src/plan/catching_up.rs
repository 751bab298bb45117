//! Stalls the operators' endpoints in some seeds, from an announcement until its change is in force.
//!
//! All of them stall, as behind one provider. So operators that signed under the old rules would be a quorum, and the
//! executed operations would show the wrong tip.

use ditto_announcement::NOTICE_SLOTS;

use super::{FaultEvent, Setting};
use crate::chain::{TipChange, View};
use crate::random::Random;

/// The endpoints catch up within this many slots after the change, so at any time between two readings of the announcement.
const SPREAD_SLOTS: u64 = 3;

impl Setting {
    pub(super) fn add_catching_up(&mut self, random: &mut Random) {
        let change = self.happenings.iter().find(|(_, event)| *event == FaultEvent::Announce(TipChange::Lower));
        let Some(&(announced, _)) = change.filter(|_| random.happens(500)) else { return };
        let slot_ms = self.slot_seconds * 1_000;
        let block_ms = self.block_seconds * 1_000;
        let caught_up = announced + block_ms + NOTICE_SLOTS * slot_ms + random.within(0, SPREAD_SLOTS * slot_ms);
        for at in 1..=self.operators {
            for (time, behind) in (announced..caught_up).step_by(block_ms as usize).zip(1..) {
                self.happenings.push((time, FaultEvent::Sees(at, View { behind, ..View::default() })));
            }
            self.happenings.push((caught_up, FaultEvent::Sees(at, View::default())));
        }
        self.happenings.sort_by_key(|(time, _)| *time);
        self.slots = self.slots.max(caught_up.div_ceil(slot_ms) + 1);
    }
}
