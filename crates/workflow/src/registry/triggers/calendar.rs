//! Cron schedules in a named time zone, published as `0 9 L * *@Europe/Berlin`. `L` is the month's last day.
//!
//! When clocks change, a skipped time fires in the first minute after the gap, and a repeated time fires only at its
//! first occurrence. A schedule for all 24 hours simply follows the clock.

use chrono::{DateTime, Timelike, Utc};
use croner::Cron;
use ditto_protocol::clock::{Slot, SlotSchedule};
use jiff::Timestamp;

use super::zones::{self, Zone};
use super::{Span, cron};

const MINUTE: i64 = 60;
const HOUR: i64 = 60 * MINUTE;
const DAY: i64 = 24 * HOUR;

/// A schedule in a time zone. *Local* times here are a wall clock's reading, in seconds since 1970.
#[derive(Clone, Debug, PartialEq)]
pub struct Calendar {
    fields: String,
    zone: Zone,
    times: Cron,
    /// Every minute of the schedule's days.
    days: Cron,
    is_hourly: bool,
}

impl Calendar {
    pub(crate) const MAX_SHIFT: u64 = zones::MAX_SHIFT;

    /// The fields and the zone of a published schedule, if it has a zone.
    pub(super) fn split(schedule: &str) -> Option<(&str, &str)> {
        schedule.split_once('@').filter(|(fields, _)| !fields.is_empty())
    }

    pub(super) fn parse(fields: &str, zone: &str) -> Result<Self, String> {
        if fields.len() + 1 + zone.len() > cron::MAX_SCHEDULE {
            return Err(format!("with its time zone it has more than {} bytes", cron::MAX_SCHEDULE));
        }
        let zone = Zone::parse(zone)?;
        let times = cron::parse_with_last_day(fields)?;
        let days: Vec<&str> = fields.split_whitespace().skip(2).collect();
        let days = cron::parse_with_last_day(&format!("* * {}", days.join(" ")))?;
        let is_hourly = (0..24).all(|hour| times.pattern.hour_match(hour).unwrap_or(false));
        Ok(Self { fields: fields.to_owned(), zone, times, days, is_hourly })
    }

    /// The five fields.
    #[must_use]
    pub fn fields(&self) -> &str {
        &self.fields
    }

    /// The zone's name.
    #[must_use]
    pub fn zone(&self) -> &'static str {
        self.zone.name
    }

    /// The seconds by which a change of the clocks shortens the interval between two scheduled Unix times.
    #[must_use]
    pub fn skipped_between(&self, earlier: u64, later: u64) -> u64 {
        if self.is_hourly {
            return 0;
        }
        let shift = |time: u64| {
            let time = i64::try_from(time).ok()?;
            Some(self.fires_for(time)? - time)
        };
        let shifts = shift(earlier).zip(shift(later));
        shifts.and_then(|(earlier, later)| u64::try_from(later - earlier).ok()).unwrap_or(0)
    }

    /// The last of these slots that contains a minute of the schedule.
    pub(super) fn last_in(&self, span: Span, schedule: &SlotSchedule) -> Option<Slot> {
        let start = i64::try_from(schedule.start_seconds(span.first)).ok()?;
        let end = i64::try_from(schedule.start_seconds(span.last).saturating_add(schedule.slot_seconds)).ok()?;
        let mut time = (end - 1).div_euclid(MINUTE) * MINUTE;
        while time >= start {
            if self.fires_for(time).is_some() {
                return Some(span.first + (time - start).unsigned_abs() / schedule.slot_seconds.max(1));
            }
            time -= self.step_back(time)?;
        }
        None
    }

    /// The distance to the previous minute that may fire. Skips days and hours, but never a change of the clocks.
    fn step_back(&self, time: i64) -> Option<i64> {
        let local = self.local(time)?;
        let has_hour = self.times.pattern.hour_match(date(local)?.hour()).unwrap_or(true);
        let has_day = matches(&self.days, local);
        let idle = [(DAY, has_day), (HOUR, has_day && has_hour)].into_iter().filter(|(_, may_fire)| !may_fire);
        let mut steps = idle.map(|(unit, _)| local.rem_euclid(unit) + MINUTE);
        Some(steps.find(|step| self.local(time - step) == Some(local - step)).unwrap_or(MINUTE))
    }

    /// The scheduled local time for which it fires in the minute that starts at this Unix time.
    fn fires_for(&self, time: i64) -> Option<i64> {
        let local = self.local(time)?;
        if self.is_hourly {
            return matches(&self.times, local).then_some(local);
        }
        // One minute, unless the clocks have just changed.
        let passed = self.local(time - MINUTE)? + MINUTE..=local;
        let scheduled = passed.step_by(MINUTE as usize).find(|local| matches(&self.times, *local))?;
        let instant = Timestamp::from_second(time).ok()?;
        let first = self.zone.rules.to_ambiguous_timestamp(self.zone.rules.to_datetime(instant)).earlier().ok()?;
        (first == instant).then_some(scheduled)
    }

    fn local(&self, time: i64) -> Option<i64> {
        Some(time + i64::from(self.zone.rules.to_offset(Timestamp::from_second(time).ok()?).seconds()))
    }
}

/// The reading of the wall clock in a schedule's zone at a Unix time, in seconds since 1970.
#[must_use]
pub fn local_time(calendar: &Calendar, time: i64) -> Option<i64> {
    calendar.local(time)
}

/// The `TZ` string that a schedule declares for its zone.
#[must_use]
pub fn declared_rules(calendar: &Calendar) -> Option<&str> {
    calendar.zone.declared.as_deref()
}

/// When a schedule's zone first differs from a newer database's file, and the `time_zone` that follows that file.
#[must_use]
pub fn zone_correction(calendar: &Calendar, tzif: &[u8], now: u64) -> Option<(u64, String)> {
    calendar.zone.correction(tzif, now)
}

fn date(seconds: i64) -> Option<DateTime<Utc>> {
    DateTime::from_timestamp(seconds, 0)
}

fn matches(cron: &Cron, local: i64) -> bool {
    date(local).is_some_and(|date| cron.is_time_matching(&date).unwrap_or(false))
}

#[cfg(test)]
mod tests;
