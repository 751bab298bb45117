//! How long events and unfinished runs wait.

use crate::history::{History, Version};
use crate::ledger::Ledger;

pub(crate) const HOUR: u64 = 3_600;
pub(crate) const DAY: u64 = 24 * HOUR;
/// Seconds beyond `late_hours` for which events wait: without a schedule, and with one.
const GRACE: u64 = 300;
const SCHEDULED_GRACE: u64 = HOUR;
/// The longest wait that an author can ask for. It covers a quarterly schedule.
const LONGEST_WAIT: u64 = 100 * DAY;

impl History {
    /// The time up to which a version's events on a chain have expired in a slot.
    ///
    /// An event is late only once a run could have taken it.
    pub(crate) fn expired(&self, version: &Version, ledger: &Ledger, chain: u64, slot: u64) -> u64 {
        let late = self.too_late(version, chain, slot);
        let wait = self.wait(version, chain);
        let needs_several_events = version.filters.len() > 1 && !version.any_event;
        let has_known_turn = version.condition.is_none() && !version.follows_feed && !needs_several_events;
        let missed = match (version.schedule, version.interval) {
            _ if !has_known_turn => 0,
            (None, 0) => late,
            (None, interval) if ledger.paid_for.is_some_and(|last| last + interval > late) => 0,
            (None, _) => late,
            (Some(schedule), 0) => {
                let last_missed = self.first_showing_on(chain, late + wait).checked_sub(1);
                let due = last_missed.and_then(|last| self.last_due(schedule, last));
                due.map_or(0, |due| self.pin_time_on(chain, due) - wait)
            }
            (Some(_), _) => 0,
        };
        let longest = (self.pin_time_on(chain, slot) - LONGEST_WAIT - wait) / DAY * DAY;
        missed.max(longest).min(late)
    }

    /// The last slot in which a run can continue after its operation of slot `last`.
    pub(crate) fn last_chance(&self, version: &Version, last: u64) -> u64 {
        last + (GRACE / self.slot_seconds).max(2 * self.period) + version.late_hours * HOUR / self.slot_seconds
    }

    /// Work that could have been done up to this time is too late in a slot. It moves in steps of a minute.
    fn too_late(&self, version: &Version, chain: u64, slot: u64) -> u64 {
        let grace = if version.schedule.is_some() { SCHEDULED_GRACE } else { GRACE };
        (self.pin_time_on(chain, slot) - version.late_hours * HOUR - grace - self.wait(version, chain)) / 60 * 60
    }
}
