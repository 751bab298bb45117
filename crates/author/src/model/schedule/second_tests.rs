//! A second implementation of cron schedules, written only from crontab(5), to compare with the first one. Each field
//! is the set of its values. A day must be in one of both sets, or in both if a field begins with `*`.

#![allow(clippy::unwrap_used)]

use chrono::{DateTime, Datelike, Timelike, Utc};
use ditto_protocol::clock::SlotSchedule;
use ditto_workflow::registry::triggers::{KIND_CRON, Trigger};
use proptest::prelude::*;

use crate::model::manifest::TriggerTable;
use crate::model::schedule::as_crontab;

/// The values of a field.
fn values(field: &str, first: u32, last: u32) -> Vec<u32> {
    let part = |part: &str| {
        let (range, step) = part.split_once('/').map_or((part, 1), |(range, step)| (range, step.parse().unwrap()));
        let (from, to) = match range.split_once('-') {
            _ if range == "*" => (first, last),
            Some((from, to)) => (from.parse().unwrap(), to.parse().unwrap()),
            None => (range.parse().unwrap(), range.parse().unwrap()),
        };
        (from..=to).step_by(step).collect::<Vec<u32>>()
    };
    field.split(',').flat_map(part).collect()
}

fn is_due(schedule: &str, at: DateTime<Utc>) -> bool {
    let fields: Vec<&str> = schedule.split(' ').collect();
    let [minute, hour, day, month, weekday] = fields[..] else { panic!("{schedule}") };
    let of_month = values(day, 1, 31).contains(&at.day());
    let today = at.weekday().num_days_from_sunday();
    let of_week = values(weekday, 0, 6).iter().any(|named| named % 7 == today);
    let both = day.starts_with('*') || weekday.starts_with('*');
    values(minute, 0, 59).contains(&at.minute())
        && values(hour, 0, 23).contains(&at.hour())
        && values(month, 1, 12).contains(&at.month())
        && if both { of_month && of_week } else { of_month || of_week }
}

/// Generates a field: `*`, `*` with steps, values, ranges with and without steps, and lists of them.
fn field(first: u32, last: u32) -> impl Strategy<Value = String> {
    let value = first..=last;
    let range = (value.clone(), value.clone()).prop_map(|(a, b)| (a.min(b), a.max(b)));
    let part = prop_oneof![
        value.prop_map(|value| value.to_string()),
        range.clone().prop_map(|(from, to)| format!("{from}-{to}")),
        (range, 1..=last).prop_map(|((from, to), step)| format!("{from}-{to}/{step}")),
    ];
    prop_oneof![
        3 => Just("*".to_owned()),
        2 => (1..=last).prop_map(|step| format!("*/{step}")),
        3 => prop::collection::vec(part, 1..4).prop_map(|parts| parts.join(",")),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2_000))]
    #[test]
    fn schedules_are_due_when_crontab_says(
        fields in (field(0, 59), field(0, 23), field(1, 31), field(1, 12), field(0, 7)),
        minutes in prop::collection::vec(0_i64..4 * 366 * 1_440, 8),
    ) {
        let (minute, hour, day, month, weekday) = fields;
        let schedule = format!("{minute} {hour} {day} {month} {weekday}");
        let table = TriggerTable { cron: Some(schedule.clone()), ..TriggerTable::default() };
        let parsed = |table: TriggerTable| Trigger::parse(KIND_CRON, table.cron.unwrap().as_bytes());
        let triggers: Result<Vec<Trigger>, _> = as_crontab(vec![table]).into_iter().map(parsed).collect();
        // Reading all triggers together refuses dates that never come. This test does not do that.
        let triggers = triggers.map_err(|error| TestCaseError::fail(format!("{schedule}: {error}")))?;
        for minute in minutes {
            // Matching hours and minutes are rare, so the test also checks those of the schedule.
            let any = DateTime::from_timestamp(1_700_000_040 + minute * 60, 0).unwrap();
            let hour = values(&hour, 0, 23)[0];
            let of_hour = values(&schedule[..schedule.find(' ').unwrap()], 0, 59)[0];
            let fitting = any.with_hour(hour).unwrap().with_minute(of_hour).unwrap();
            for at in [any, fitting] {
                let slots = SlotSchedule { genesis_seconds: at.timestamp().unsigned_abs(), slot_seconds: 12 };
                let found = triggers.iter().all(|trigger| trigger.fires(0, &slots));
                prop_assert_eq!(found, is_due(&schedule, at), "{} at {}", schedule, at);
            }
        }
    }
}
