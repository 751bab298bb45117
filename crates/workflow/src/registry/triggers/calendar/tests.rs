#![allow(clippy::unwrap_used)]

use alloy::sol_types::SolValue;
use proptest::prelude::*;

use super::super::{KIND_CRON, KIND_LIMIT, Trigger, time_zones};
use super::*;
use crate::registry::Workflow;
use crate::registry::due_slots::{Done, Pace};

const SLOTS: SlotSchedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 12 };

fn midnight(day: &str) -> u64 {
    format!("{day}T00:00:00Z").parse::<DateTime<Utc>>().unwrap().timestamp().unsigned_abs()
}

/// The slots in which a schedule fires during some days.
fn slots(schedule: &str, from: &str, days: u64) -> Vec<Slot> {
    let trigger = Trigger::parse(KIND_CRON, schedule.as_bytes()).unwrap();
    let first = midnight(from) / 12;
    let before = |end: &Slot| trigger.last_in(Span { first, last: end - 1 }, &SLOTS);
    let mut slots: Vec<Slot> = std::iter::successors(before(&(first + days * 7_200)), before).collect();
    slots.reverse();
    slots
}

#[test]
fn local_times_and_last_days_fire_at_these_times_in_utc() {
    for (schedule, from, days, expected) in [
        ("0 9 * * *@Europe/Berlin", "2027-03-27", 2, "03-27 08:00, 03-28 07:00"),
        // Skipped, and repeated.
        ("30 2 * * *@Europe/Berlin", "2027-03-27", 3, "03-27 01:30, 03-28 01:00, 03-29 00:30"),
        ("30 2 * * *@Europe/Berlin", "2027-10-30", 3, "10-30 00:30, 10-31 00:30, 11-01 01:30"),
        ("0 1,2 * * *@America/New_York", "2027-11-07", 1, "11-07 05:00, 11-07 07:00"),
        ("0 2,3 * * *@America/New_York", "2027-03-14", 1, "03-14 07:00"),
        // Its clocks stopped changing in 2026.
        ("0 9 * * *@America/Vancouver", "2027-01-15", 1, "01-15 16:00"),
        // This Sunday has no midnight.
        ("0 0 * * SUN@America/Santiago", "2027-09-04", 3, "09-05 04:00"),
        ("15 2 * * *@Australia/Lord_Howe", "2027-10-01", 3, "10-01 15:45, 10-02 15:30, 10-03 15:15"),
        ("0 0 L * *@Asia/Kathmandu", "2027-01-01", 62, "01-30 18:15, 02-27 18:15"),
        ("0 9 15,l * *@UTC", "2028-02-01", 60, "02-15 09:00, 02-29 09:00, 03-15 09:00, 03-31 09:00"),
        ("0 9 L APR MON@UTC", "2027-04-25", 60, "04-26 09:00, 04-30 09:00"),
    ] {
        let time = |slot: Slot| date(slot as i64 * 12).unwrap().format("%m-%d %H:%M").to_string();
        let times: Vec<String> = slots(schedule, from, days).into_iter().map(time).collect();
        assert_eq!(times.join(", "), expected, "{schedule}");
    }
}

#[test]
fn an_hourly_schedule_keeps_its_pace_when_clocks_change() {
    for day in ["2027-03-28", "2027-10-31"] {
        assert_eq!(slots("30 * * * *@Europe/Berlin", day, 1), slots("30 * * * *", day, 1));
    }
}

#[test]
fn every_zone_has_one_run_on_each_sunday() {
    for zone in time_zones() {
        assert_eq!(slots(&format!("30 2 * * SUN@{zone}"), "2027-01-06", 364).len(), 52, "{zone}");
    }
}

#[test]
fn an_interval_of_a_day_drops_no_run_when_clocks_change() {
    let (pace, limit) = (Pace { schedule: SLOTS, attempt_every: 5, pin_lag: 2 }, (0u64, 86_400u64).abi_encode());
    for schedule in ["0 9 * * *@Europe/Berlin", "30 2 * * *@Europe/Berlin"] {
        let triggers = Trigger::parse_all([(KIND_CRON, schedule.as_bytes()), (KIND_LIMIT, &limit[..])]);
        let workflow = Workflow { triggers, ..Workflow::bare(1) };
        for from in ["2027-03-26", "2027-10-29"] {
            let due = workflow.due_slots(&pace, Done::default(), midnight(from) / 12, 5);
            assert_eq!(due.unwrap(), slots(schedule, from, 5), "{schedule} from {from}");
        }
    }
}

#[test]
fn other_zones_and_other_uses_of_l_are_refused() {
    let zones = ["", "europe/berlin", "+01:00", "UTC@UTC"].map(|zone| format!("0 9 * * *@{zone}"));
    let days =
        ["L-1 * *", "1-L * *", "LW * *", "L/2 * *", "* L *", "* * L", "* * 5L"].map(|days| format!("0 9 {days}@UTC"));
    for schedule in zones.into_iter().chain(days) {
        assert!(Trigger::parse(KIND_CRON, schedule.as_bytes()).is_err(), "{schedule}");
    }
}

proptest! {
    #[test]
    fn the_search_skips_no_minute_that_fires(
        fields in "(0|30|59|\\*/20) ([0-3]|23|\\*) (\\*|L) \\* (\\*|SAT|SUN)",
        (zone, day) in prop::sample::select(vec![
            ("Europe/Berlin", "2027-03-27"), ("Europe/Berlin", "2027-10-30"), ("America/Nuuk", "2027-03-27"),
            ("America/Santiago", "2027-04-03"), ("America/Santiago", "2027-09-04"), ("Pacific/Chatham", "2027-09-25"),
            ("Africa/Lagos=CET-1CEST,M3.5.0,M10.5.0/3", "2027-10-30"),
        ]),
    ) {
        let (calendar, start) = (Calendar::parse(&fields, zone).unwrap(), midnight(day));
        let fired = (start..start + 2 * 86_400).step_by(60).filter(|time| calendar.fires_for(*time as i64).is_some());
        prop_assert_eq!(slots(&format!("{fields}@{zone}"), day, 2), fired.map(|time| time / 12).collect::<Vec<_>>());
    }
}
