//! Bounds the runs that can execute in one day (UTC), for sizing daily limits.
//!
//! A run counts on the day on which it executes, so a day also has the runs that are caught up on. The bound does not depend on the
//! present time, so publishing a manifest again gives the same limits.

use ditto_protocol::clock::SlotSchedule;
use ditto_workflow::registry::options::Options;
use ditto_workflow::registry::triggers::{KIND_CRON, Trigger};

use crate::model::due::DAY;
use crate::model::manifest::Manifest;
use crate::model::publication;

const HOUR: u64 = 3_600;
/// The days after which dates and weekdays repeat: 28 years.
const CALENDAR_DAYS: u64 = 10_227;

/// How often one trigger can make a workflow due.
struct Frequency {
    in_a_day: u64,
    /// The due times that a neighbouring day can add: a late one, or an hour's when a zone's clocks change.
    from_another_day: u64,
    /// The least seconds between the due times of two days.
    gap: u64,
}

/// The most runs that can execute in one day. It is at least 1, and `None` without a schedule, `interval` or `count`.
#[must_use]
pub(crate) fn most(manifest: &Manifest) -> Option<u64> {
    // Invalid triggers are refused elsewhere.
    let triggers = publication::triggers(manifest).unwrap_or_default();
    let crons = triggers.iter().filter(|trigger| trigger.kind == KIND_CRON);
    let crons = crons.filter_map(|trigger| Frequency::of_cron(&String::from_utf8_lossy(&trigger.data)));
    let periods = manifest.triggers.iter().filter_map(|table| table.every);
    let periods = periods.map(|slots| slots.saturating_mul(slot_seconds(manifest))).chain(manifest.interval);
    let frequencies = crons.chain(periods.filter(|seconds| *seconds > 0).map(Frequency::of_period));
    let runs = frequencies.map(|frequency| frequency.runs(manifest)).chain(manifest.limiting_count()).min()?;
    Some(runs.min(most_operations(manifest)))
}

/// The most operations that can execute in one day, because a workflow has one for each slot.
#[must_use]
pub(crate) fn most_operations(manifest: &Manifest) -> u64 {
    Frequency::of_period(slot_seconds(manifest)).runs(manifest)
}

/// No network's slots are shorter than a second.
fn slot_seconds(manifest: &Manifest) -> u64 {
    manifest.network.map_or(1, |network| network.slot_seconds.max(1))
}

impl Frequency {
    fn of_period(seconds: u64) -> Self {
        Self { in_a_day: DAY.div_ceil(seconds), from_another_day: 1, gap: seconds }
    }

    /// `None` unless the schedule is in its published form.
    fn of_cron(schedule: &str) -> Option<Self> {
        let fields = schedule.split('@').next()?;
        let [minute, hour, day, month, weekday] = Vec::from_iter(fields.split_whitespace())[..] else { return None };
        let minutes = matches(&format!("{minute} * * * *"), 60, 60)?.count() as u64;
        let hours = matches(&format!("0 {hour} * * *"), HOUR, 24)?.count() as u64;
        let days = Vec::from_iter(matches(&format!("0 0 {day} {month} {weekday}"), DAY, CALENDAR_DAYS)?);
        let days_between = days.array_windows().map(|[earlier, later]| later - earlier - 1).min().unwrap_or_default();
        Some(Self { in_a_day: minutes * hours, from_another_day: minutes, gap: days_between * DAY })
    }

    fn runs(&self, manifest: &Manifest) -> u64 {
        let late = manifest.late_hours.unwrap_or(Options::default().late_hours).saturating_mul(HOUR);
        if self.gap >= late.saturating_add(DAY) {
            return self.in_a_day;
        }
        // Without `overlap`, only the latest missed time is made up for.
        let missed = if manifest.overlap { self.in_a_day.saturating_mul(late.div_ceil(DAY)) } else { 0 };
        self.in_a_day.saturating_add(missed.max(self.from_another_day))
    }
}

/// Which of the first `count` multiples of `step` seconds a schedule in UTC names.
fn matches(fields: &str, step: u64, count: u64) -> Option<impl Iterator<Item = u64> + use<>> {
    const MINUTES: SlotSchedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 60 };
    let trigger = Trigger::parse(KIND_CRON, format!("{fields}@UTC").as_bytes()).ok()?;
    Some((0..count).filter(move |index| trigger.fires(index * step / 60, &MINUTES)))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::collections::BTreeMap;

    use super::*;
    use crate::fixtures::{GOOD, load};
    use crate::model::due;

    fn manifest(top: &str, trigger: &str) -> Manifest {
        load(&format!("{top}\n{}", GOOD.replace("cron = \"0 * * * *\"", trigger))).unwrap()
    }

    #[test]
    fn a_day_has_its_own_runs_and_those_that_are_caught_up_on() {
        for (top, trigger, expected) in [
            ("late_hours = 72", "cron = '0 9 L * *'\ntime_zone = 'Europe/Berlin'", 1),
            ("late_hours = 72", "cron = '0 9,17 * * MON'", 2),
            ("", "cron = '@monthly'", 1),
            ("", "cron = '0 9 1,15 * *'", 1),
            ("", "cron = '0 9 1,L * *'", 2),
            ("", "cron = '0 9 * * MON,THU'", 1),
            ("late_hours = 72", "cron = '0 9 * * MON,THU'", 2),
            ("", "cron = '0 9 * * *'", 2),
            ("", "cron = '0 9,17 * * *'", 3),
            ("overlap = true\nlate_hours = 48", "cron = '0 * * * *'", 72),
            ("", "every = '7d'", 1),
            ("", "every = '1h'", 25),
            ("", "every = 1", 43_201),
            ("interval = 86400", "every = 1", 2),
            ("count = 3\ninterval = 0", "every = 1", 3),
        ] {
            assert_eq!(most(&manifest(top, trigger)), Some(expected), "{top} {trigger}");
        }
    }

    #[test]
    fn the_bound_holds_when_the_clocks_change() {
        let manifest = manifest("", "cron = '*/20 0 * * *'\ntime_zone = 'Europe/London'");
        // From 2027-03-26 on. The clocks go forward on the 28th.
        let times = due::next(&manifest, &publication::triggers(&manifest).unwrap(), 1_806_019_200, 15).unwrap();
        let mut by_day = BTreeMap::<_, u64>::new();
        for (_, time) in times {
            *by_day.entry(time.date_naive()).or_default() += 1;
        }
        assert_eq!((by_day.into_values().max(), most(&manifest)), (Some(6), Some(6)));
    }
}
