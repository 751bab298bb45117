#![allow(clippy::unwrap_used)]
use chrono::DateTime;
use proptest::prelude::*;

use super::super::{KIND_CRON, Trigger};
use super::*;

const SCHEDULE: SlotSchedule = SlotSchedule { genesis_seconds: 1_700_000_000, slot_seconds: 2 };

fn cron(schedule: &str) -> Trigger {
    Trigger::parse(KIND_CRON, schedule.as_bytes()).unwrap()
}

fn fires(trigger: &Trigger, slot: u64, schedule: &SlotSchedule) -> bool {
    trigger.may_fire(Span::of(slot), schedule)
}

#[test]
fn a_minute_fires_in_the_one_slot_that_holds_its_first_second() {
    let trigger = Trigger::parse(KIND_CRON, b"* * * * *").unwrap();
    let due = (0..300).filter(|slot| fires(&trigger, *slot, &SCHEDULE)).count();
    assert_eq!(due, 10, "600 seconds hold ten minutes");
}

/// Whether a schedule fires in the slot that starts at this instant.
fn fires_at(schedule: &str, instant: &str) -> bool {
    let seconds = DateTime::parse_from_rfc3339(instant).unwrap().timestamp();
    let slots = SlotSchedule { genesis_seconds: seconds.try_into().unwrap(), slot_seconds: 2 };
    fires(&cron(schedule), 0, &slots)
}

#[test]
fn a_slot_holds_no_minute_or_one_or_several() {
    let slots = |seconds| SlotSchedule { genesis_seconds: 1_700_000_030, slot_seconds: seconds };
    let has_minute = |slot| fires(&cron("* * * * *"), slot, &slots(2));
    assert!(has_minute(5), "a slot contains its first second");
    assert!(!has_minute(4), "a slot does not contain the next slot's first second");
    assert!(!has_minute(0) && !has_minute(u64::MAX));
    let in_long_slot = (0..60).filter(|minute| fires(&cron(&format!("{minute} * * * *")), 0, &slots(150)));
    assert_eq!(in_long_slot.collect::<Vec<_>>(), [14, 15, 16]);
    assert!(fires(&cron("0 12 * * *"), 0, &SlotSchedule { genesis_seconds: 0, slot_seconds: 86_400 }));
}

#[test]
fn the_search_for_a_date_that_never_comes_ends_with_its_span() {
    assert_eq!(cron("0 0 30 2 *").last_in(Span { first: 0, last: 43_200 }, &SCHEDULE), None);
}

proptest! {
    #[test]
    fn the_last_match_is_that_of_a_search_minute_by_minute(
        (minute, hours) in (0u64..60, 1u64..13),
        (slot_seconds, first, length) in (1u64..100, 0u64..5_000, 0u64..1_000),
    ) {
        let slots = SlotSchedule { genesis_seconds: 1_700_000_030, slot_seconds };
        let minutes = slots.start_seconds(first).div_ceil(60)..slots.start_seconds(first + length + 1).div_ceil(60);
        let last = minutes.rev().find(|at| at % 60 == minute && (at / 60 % 24).is_multiple_of(hours));
        let found = cron(&format!("{minute} */{hours} * * *")).last_in(Span { first, last: first + length }, &slots);
        prop_assert_eq!(found, last.and_then(|at| slots.slot_at_ms(at * 60_000)));
    }
}

#[test]
fn days_of_month_and_week_are_read_as_in_crontab() {
    // Friday the 13th, Thursday the 12th, Friday the 20th of September 2024.
    let (both, neither, weekday) = ("2024-09-13T00:00:00Z", "2024-09-12T00:00:00Z", "2024-09-20T00:00:00Z");
    let day = "2024-11-13T00:00:00Z";
    for (schedule, expected) in [
        ("0 0 13 * *", [true, false, false, true]),
        ("0 0 * * 5", [true, false, true, false]),
        ("0 0 13 * 5", [true, false, true, true]),
        ("0 0 13 * fri", [true, false, true, true]),
        ("0 0 13 SEP 5", [true, false, true, false]),
        ("0 0 * * *", [true; 4]),
    ] {
        let found = [both, neither, weekday, day].map(|instant| fires_at(schedule, instant));
        assert_eq!(found, expected, "{schedule}");
    }
    assert!(fires_at("0 0 * * 0", "2024-09-15T00:00:00Z") && fires_at("0 0 * * 7", "2024-09-15T00:00:00Z"));
    assert!(fires_at("30 4 1-31/2 * *", "2024-09-15T04:30:00Z"), "the fields start with the minute, in UTC");
}

#[test]
fn only_five_classic_fields_are_a_schedule() {
    let cause = |schedule: &str| Trigger::parse(KIND_CRON, schedule.as_bytes()).unwrap_err().to_string();
    for schedule in ["", "* * * *", "0 * * * * *", "0 0 0 1 1 * 2030", "@daily", "@yearly"] {
        assert!(cause(schedule).contains("no seconds, years or time zones"), "{schedule}");
    }
    for schedule in [
        "@ * * * *",
        "0\t0 * * * *",
        "0 0 L * *",
        "0 0 15W * *",
        "0 0 ? * *",
        "0 0 * * 5#2",
        "0 0 * * 5L",
        "0 0 13 * +5",
        "MON * * * *",
        "0 0 * MON *",
        "0 0 1 1JAN *",
        "0 0 * * \u{17f}UN",
    ] {
        assert!(cause(schedule).contains("is not known as a"), "{schedule}");
    }
    assert!(Trigger::parse(KIND_CRON, b"0/10 * * * *").is_err());
    let long = format!("{} * * * *", "1,".repeat(60) + "11");
    assert_eq!(long.len(), 130);
    assert!(cause(&long).contains("130 bytes"));
    let longest = format!("{} * * * *", "1,".repeat(59) + "11");
    assert!(Trigger::parse(KIND_CRON, longest.as_bytes()).is_ok());
    assert!(Trigger::parse(KIND_CRON, b"  */15 0-6,8 1 jan-MAR mon-sun ").is_ok());
}

#[test]
fn unusual_spellings_keep_their_meaning() {
    let days = |schedule: &str| {
        let slots = SlotSchedule { genesis_seconds: 0, slot_seconds: 86_400 };
        let trigger = cron(schedule);
        (0..400).filter(|day| fires(&trigger, *day, &slots)).collect::<Vec<_>>()
    };
    for (unusual, plain) in [
        ("0 0 5, * *", "0 0 5 * *"),
        ("0 0 ,5,,20 * *", "0 0 5,20 * *"),
        ("0 0 , * MON", "0 0 * * MON"),
        ("0 0 13 * ,", "0 0 13 * *"),
        ("0 0 1 */MAR *", "0 0 1 */3 *"),
        ("0 0 * * MON-SAT/tue", "0 0 * * 1,3,5"),
        ("0 0 * * SUN-SUN", "0 0 * * 0"),
    ] {
        assert_eq!(days(unusual), days(plain), "{unusual}");
    }
    for never_ran in
        ["*,5 * * * *", "0 0 1,* * MON", "0 0 *, * *", "0 , * * *", "0 0 , * *", "0 0 , * ,", "0 0 * * */SUN"]
    {
        assert!(parse(never_ran).is_err(), "{never_ran}");
    }
}

#[test]
fn the_parser_has_the_version_in_the_engine_id() {
    let manifest = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../Cargo.toml"));
    assert!(manifest.contains(&format!("\ncroner = \"={CRON_PARSER}\"")));
}

#[test]
fn no_minute_is_skipped_or_doubled_where_clocks_are_changed() {
    // The nights of the European and American clock changes in 2024: UTC is unaffected.
    for night in ["2024-03-31T00:00:00Z", "2024-10-27T00:00:00Z", "2024-03-10T00:00:00Z", "2024-11-03T00:00:00Z"] {
        let start = DateTime::parse_from_rfc3339(night).unwrap().timestamp();
        let hours = SlotSchedule { genesis_seconds: start.try_into().unwrap(), slot_seconds: 60 };
        let due: Vec<u64> = (0..1_440).filter(|slot| fires(&cron("30 * * * *"), *slot, &hours)).collect();
        assert_eq!(due, (0..24).map(|hour| hour * 60 + 30).collect::<Vec<u64>>(), "{night}");
    }
}

#[test]
fn a_period_of_slots_fires_when_one_of_them_does() {
    let slots = SlotSchedule { genesis_seconds: 1_700_000_040, slot_seconds: 2 };
    let minutely = cron("* * * * *");
    let fires = |first, last| minutely.may_fire(Span { first, last }, &slots);
    assert!(fires(0, 4) && fires(26, 30) && !fires(1, 5) && !fires(25, 29) && fires(1, 30));
}

#[test]
fn an_impossible_schedule_is_distinguished_from_a_rare_one() {
    for (schedule, names) in [
        ("0 0 30 2 *", false),
        ("0 0 31 4,6,9,11 *", false),
        ("0 0 29 2 *", true),
        ("0 0 30 2 1", true),
        ("0 0 31 4,5 *", true),
        ("59 23 31 12 *", true),
        ("not a schedule at all", false),
    ] {
        assert_eq!(names_a_day(schedule), names, "{schedule}");
    }
}

proptest! {
    #[test]
    fn arbitrary_triggers_never_panic(kind: u8, data: Vec<u8>, slot: u64) {
        if let Ok(trigger) = Trigger::parse(kind, &data) {
            let _fires = fires(&trigger, slot, &SCHEDULE);
        }
    }

    #[test]
    fn schedule_like_text_never_panics(text in "[0-9*,/#?+@LWa-zA-Z -]{0,70}", slot: u64) {
        if let Ok(trigger) = Trigger::parse(KIND_CRON, text.as_bytes()) {
            let _fires = fires(&trigger, slot, &SCHEDULE);
        }
    }

    #[test]
    fn a_time_of_day_fires_in_the_slot_that_holds_it(minute in 0u64..60, hour in 0u64..24, seconds in 1u64..200) {
        let slots = SlotSchedule { genesis_seconds: 1_700_006_400, slot_seconds: seconds };
        let trigger = cron(&format!("{minute} {hour} * * *"));
        let due = (hour * 3_600 + minute * 60) / seconds;
        for slot in due.saturating_sub(2)..due + 3 {
            prop_assert_eq!(fires(&trigger, slot, &slots), slot == due);
        }
    }
}
