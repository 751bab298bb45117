//! Decides which runs a new version of a workflow takes over from the one that it replaces.

use super::Workflow;
use super::due_slots::Pace;
use super::options::Takeover;
use super::triggers::Trigger;

/// The Unix time after which a version's events count: its publication or the time that it took over, but not before
/// its validity.
#[must_use]
pub fn events_start(workflow: &Workflow) -> u64 {
    workflow.events_since().max(workflow.valid_after.saturating_sub(1))
}

/// As [`Workflow::takeover_from`], for a version that has used up its `count`. Its events wait for a higher one, but it
/// has had no due times since.
#[must_use]
pub fn takeover_of_events(takeover: Takeover) -> Option<Takeover> {
    takeover.events_since.is_some().then_some(Takeover { due_since: None, ..takeover })
}

impl Workflow {
    /// The option `takes_over` for this workflow, if it replaces a running one at Unix time `now`.
    ///
    /// With a changed schedule, a due time is taken over only if it is the last one of both. Otherwise moving a daily
    /// payment from nine to ten o'clock would pay twice on that day.
    #[must_use]
    pub fn takeover_from(&self, old: &Self, pace: &Pace, now: u64) -> Option<Takeover> {
        if self.account != old.account || self.publication().overlap || old.publication().overlap {
            return None;
        }
        let schedule = &pace.schedule;
        let first = old.first_due_time(pace);
        // A run that only conditions or feeds began may have several operations, and the new version must finish it instead
        // of beginning it again.
        let is_polled = |workflow: &Self| !workflow.is_scheduled() && !workflow.has_events();
        if is_polled(self) && is_polled(old) {
            return Some(Takeover { due_since: Some(schedule.start_seconds(first)), events_since: None });
        }
        let slot = schedule.slot_at_ms(now.saturating_mul(1_000)).unwrap_or_default();
        let earliest = first.max(slot.saturating_sub(self.late_slots(schedule)));
        let due_since = if !self.is_scheduled() || !old.is_scheduled() {
            None
        } else if self.has_schedules_of(old) && old.has_schedules_of(self) {
            Some(first)
        } else {
            let last = self.last_due_time(earliest, slot, schedule);
            last.filter(|last| old.last_due_time(earliest, slot, schedule) == Some(*last))
        };
        // Nothing is owed for the time outside a workflow's validity.
        let is_running = old.valid_after <= now && (old.valid_until == 0 || now <= old.valid_until);
        let has_events = self.has_events() && old.has_events();
        let takeover = Takeover {
            due_since: due_since.map(|slot| schedule.start_seconds(slot)),
            events_since: has_events.then(|| events_start(old)),
        };
        (is_running && takeover != Takeover::default()).then_some(takeover)
    }

    /// Whether it has every schedule that `other` has.
    fn has_schedules_of(&self, other: &Self) -> bool {
        let has = |wanted: &Trigger| {
            self.triggers().iter().any(|own| match (wanted, own) {
                (Trigger::Interval { every, phase }, Trigger::Interval { every: period, phase: offset }) => {
                    (every, phase) == (period, offset)
                }
                (Trigger::Cron(wanted), Trigger::Cron(own)) => wanted.as_str() == own.as_str(),
                (Trigger::Calendar(wanted), Trigger::Calendar(own)) => wanted == own,
                _ => !wanted.is_schedule(),
            })
        };
        other.triggers().iter().all(has)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use ditto_protocol::clock::SlotSchedule;

    use super::*;
    use crate::registry::options::Options;
    use crate::registry::triggers::KIND_CRON;

    const HOUR: u64 = 3_600;
    const PACE: Pace =
        Pace { schedule: SlotSchedule { genesis_seconds: 0, slot_seconds: 2 }, attempt_every: 5, pin_lag: 2 };

    fn scheduled(cron: &str, published_at: u64) -> Workflow {
        Workflow { triggers: Trigger::parse_all([(KIND_CRON, cron.as_bytes())]), published_at, ..Workflow::bare(1) }
    }

    fn edit(old: &Workflow, cron: &str, now: u64) -> Workflow {
        let new = scheduled(cron, now);
        let takes_over = new.takeover_from(old, &PACE, now).map(Box::new);
        Workflow { options: Ok(Options { replaces: vec![1], takes_over, ..Options::default() }), ..new }
    }

    /// The hour of the due time that is open at noon.
    fn open(workflow: &Workflow) -> Option<u64> {
        let due = workflow.last_due_time(workflow.first_due_time(&PACE), PACE.slot_from(12 * HOUR), &PACE.schedule);
        due.map(|slot| PACE.schedule.start_seconds(slot) / HOUR)
    }

    #[test]
    fn an_edit_takes_over_only_a_due_time_that_the_old_version_had() {
        let old = scheduled("0 9 * * *", HOUR);
        for (cron, hour) in
            [("0 9 * * *", Some(9)), ("0 9,18 * * *", Some(9)), ("0 10 * * *", None), ("0 8 * * *", None)]
        {
            let new = edit(&old, cron, 11 * HOUR);
            assert_eq!(open(&new), hour, "{cron}");
            assert_eq!(open(&edit(&new, cron, 11 * HOUR + 60)), hour, "{cron}, edited again");
        }
        assert_eq!(open(&edit(&scheduled("0 9 * * *", 10 * HOUR), "0 9 * * *", 11 * HOUR)), None);
        assert_eq!(open(&edit(&Workflow { valid_until: 8 * HOUR, ..old }, "0 9 * * *", 11 * HOUR)), None);
    }

    #[test]
    fn nothing_is_taken_over_from_a_version_that_is_no_longer_listed() {
        let second = edit(&scheduled("0 9 * * *", HOUR), "0 9 * * *", 10 * HOUR);
        let mut third = Workflow { predecessors: vec![second.publication()], ..edit(&second, "0 9 * * *", 11 * HOUR) };
        assert_eq!(open(&third), None, "the first version may have paid");
        third.set_predecessors(Vec::new());
        assert_eq!(open(&third), None);
    }
}
