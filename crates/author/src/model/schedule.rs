//! Finds schedules that do not mean what most people expect: by crontab(5), or because all triggers must hold at once.

use std::collections::BTreeMap;

use ditto_evaluator::{Code, Diagnostic};
use ditto_workflow::registry::triggers::{KIND_CRON, Trigger, crons_have_a_common_minute};

use crate::model::document;
use crate::model::manifest::{Manifest, TriggerTable};

/// The fields, and the number of values of each.
const FIELDS: [(&str, u64); 5] =
    [("minute", 60), ("hour", 24), ("day of the month", 31), ("month", 12), ("day of the week", 7)];

/// Interprets schedules like crontab(5). If both day fields are restricted, one match is enough, for operators as for
/// cron. But in cron, a field that begins with `*` does not count as restricted, so that both must match. This takes
/// two triggers, which must both be due.
#[must_use]
pub(crate) fn as_crontab(tables: Vec<TriggerTable>) -> Vec<TriggerTable> {
    tables
        .into_iter()
        .flat_map(|table| split_day_fields(&table).or_else(|| day_or_last(&table)).unwrap_or_else(|| vec![table]))
        .collect()
}

/// Expands `30L`: the 30th, or a shorter month's last day. That is the only day in both `30,L` and `28-30`.
fn day_or_last(table: &TriggerTable) -> Option<Vec<TriggerTable>> {
    let fields: Vec<&str> = table.cron.as_deref()?.split_whitespace().collect();
    let [minute, hour, day, months, "*"] = fields.as_slice() else { return None };
    let days: &[&str] = match day.strip_suffix(['L', 'l'])? {
        "29" => &["29,L", "28-29"],
        "30" => &["30,L", "28-30"],
        "31" => &["L"],
        _ => return None,
    };
    let on = |days| TriggerTable { cron: Some(format!("{minute} {hour} {days} {months} *")), ..table.clone() };
    Some(days.iter().map(on).collect())
}

/// Splits a schedule whose day fields must both match into one for each.
fn split_day_fields(table: &TriggerTable) -> Option<Vec<TriggerTable>> {
    let fields: Vec<&str> = table.cron.as_deref()?.split_whitespace().collect();
    let [minute, hour, days, month, weekdays] = fields.as_slice() else { return None };
    if *days == "*" || *weekdays == "*" || !(days.starts_with('*') || weekdays.starts_with('*')) {
        return None;
    }
    let all = |field: &&&str| **field == "*/1";
    let mut schedules = Vec::new();
    if !all(&days) {
        schedules.push(format!("{minute} {hour} {days} {month} *"));
    }
    if !all(&weekdays) || schedules.is_empty() {
        schedules.push(format!("{minute} {hour} * {month} {}", if all(&weekdays) { "*" } else { *weekdays }));
    }
    Some(schedules.into_iter().map(|cron| TriggerTable { cron: Some(cron), ..table.clone() }).collect())
}

/// Why published triggers never hold at once, and what to write instead; `None` if they may.
#[must_use]
pub(crate) fn never_together<'a>(published: impl IntoIterator<Item = (u8, &'a [u8])>) -> Option<String> {
    let mut by_zone = BTreeMap::<&str, Vec<&str>>::new();
    let mut intervals = Vec::new();
    for (kind, data) in published {
        match Trigger::parse(kind, data) {
            Ok(trigger) if trigger.is_cron() => {
                let text = std::str::from_utf8(data).unwrap_or_default();
                let (fields, zone) = text.split_once('@').unwrap_or((text, "UTC"));
                by_zone.entry(zone).or_default().push(fields);
            }
            Ok(Trigger::Interval { every, phase }) => intervals.push(Interval { every, phase }),
            _ => {}
        }
    }
    let disjoint =
        by_zone.into_values().find(|schedules| schedules.len() > 1 && !crons_have_a_common_minute(schedules));
    let (named, merged) = if let Some(schedules) = disjoint {
        let named: Vec<String> = schedules.iter().map(|schedule| format!("`{schedule}`")).collect();
        (named, document::any_of(&schedules))
    } else {
        let apart = intervals
            .iter()
            .enumerate()
            .find_map(|(at, one)| intervals[..at].iter().find(|other| !one.meets(**other)).map(|other| [*other, *one]));
        let named = |Interval { every, phase }: Interval| format!("`every = {every}, phase = {phase}`");
        (apart?.map(named).to_vec(), None)
    };
    let advice = match merged {
        Some(merged) => format!("For any one of them, write a single trigger: cron = \"{merged}\""),
        None => "For any one of them, publish a workflow for each, with a name of its own".to_owned(),
    };
    Some(format!(
        "it would never be due: all triggers must hold at once, and {} have no common time. {advice}",
        named.join(" and ")
    ))
}

/// An interval trigger, which is due in the slots whose number modulo `every` is `phase`.
#[derive(Clone, Copy)]
struct Interval {
    every: u64,
    phase: u64,
}

impl Interval {
    /// Whether the two have a common slot: their phases must agree modulo the periods' greatest common divisor.
    fn meets(self, other: Self) -> bool {
        let mut divisor = self.every;
        let mut rest = other.every;
        while rest != 0 {
            (divisor, rest) = (rest, divisor % rest);
        }
        self.phase % divisor == other.phase % divisor
    }
}

/// Schedules that may not mean what the author expects.
#[must_use]
pub(crate) fn warnings(manifest: &Manifest) -> Vec<Diagnostic> {
    let offsets = manifest.triggers.iter().filter_map(|table| inverted_offset(table.time_zone.as_deref()?));
    let schedules = manifest.triggers.iter().filter_map(|table| table.cron.as_deref());
    // Invalid schedules are rejected elsewhere.
    schedules
        .filter(|schedule| Trigger::parse(KIND_CRON, format!("{schedule}@UTC").as_bytes()).is_ok())
        .flat_map(|schedule| cron_warnings(schedule, manifest.payments.is_some()))
        .chain(Code::Schedule.warnings(offsets))
        .collect()
}

/// Warns about `Etc/GMT+N`: the database names fixed offsets as POSIX does, with the opposite of the usual sign.
fn inverted_offset(zone: &str) -> Option<String> {
    let hours =
        zone.trim().to_ascii_lowercase().strip_prefix("etc/gmt")?.parse::<i8>().ok().filter(|hours| *hours != 0)?;
    let side = if hours > 0 { "behind" } else { "ahead of" };
    Some(format!("{zone} is {} hours {side} UTC, against the usual sign: name a region and city", hours.unsigned_abs()))
}

/// Warns if a schedule names a day that some of its months lack, and no other day from the 28th on in those months.
fn missing_days(days: &str, months: &str) -> Option<String> {
    const MONTHS: [(&str, u64); 5] =
        [("February", 28), ("April", 30), ("June", 30), ("September", 30), ("November", 30)];
    let named = |day: u64, month: &str| {
        crons_have_a_common_minute(&[&format!("0 0 {days} {months} *"), &format!("0 0 {day} {month} *")])
    };
    let latest = (29..=31)
        .rev()
        .find(|day| crons_have_a_common_minute(&[&format!("0 0 {days} * *"), &format!("0 0 {day} * *")]))?;
    let lacks = |(name, length): &&(&str, u64)| {
        let month = &name[..3];
        let is_listed = crons_have_a_common_minute(&[&format!("0 0 * {months} *"), &format!("0 0 * {month} *")]);
        is_listed && latest > *length && !(28..=*length).any(|day| named(day, month))
    };
    let without: Vec<&str> = MONTHS.iter().filter(lacks).map(|(name, _)| *name).collect();
    (!without.is_empty()).then(|| {
        let advice = match months {
            "*" => format!("`{latest}L` (then the last day)"),
            _ => "`L` (its last day)".to_owned(),
        };
        format!("day {latest} is left out in {}: for every month, write {advice} or at most 28", without.join(", "))
    })
}

fn cron_warnings(schedule: &str, is_payroll: bool) -> Vec<Diagnostic> {
    let fields: Vec<&str> = schedule.split_whitespace().collect();
    let [.., hours, days, months, weekdays] = fields.as_slice() else { return Vec::new() };
    // A range of hours or of whole days suggests a keeper that is meant to check in every minute. A single hour does not.
    let is_keeper = !is_payroll && schedule.contains('-') && hours.contains(['*', '-']);
    let code = if is_keeper { Code::Schedule } else { Code::ScheduleTooOften };
    let mut found = code.warnings(every_minute(&fields, is_payroll));
    for (field, (name, size)) in fields.iter().zip(FIELDS) {
        for part in field.split(',') {
            let step = part.split_once('/').and_then(|(_, step)| step.parse::<u64>().ok());
            if let Some(step) = step.filter(|step| *step >= size) {
                let code = if step > size { Code::ScheduleTooOften } else { Code::Schedule };
                found.push(code.warning(format!(
                    "{part} names the first {name} and no other, as a step of {step} leads out of the field: a step restarts \
                     with each larger unit. For longer pauses write `interval`, in seconds"
                )));
            } else if let Some(step) =
                step.filter(|step| part.starts_with('*') && size > 7 && !size.is_multiple_of(*step))
            {
                found.push(Code::Schedule.warning(format!(
                    "{part} is not every {step} of them: the {name} restarts, so the last pause of each round is shorter"
                )));
            }
        }
    }
    if *weekdays == "*" && !days.contains(['*', 'L', 'l']) {
        found.extend(Code::Schedule.warnings(missing_days(days, months)));
    }
    if *days != "*" && *weekdays != "*" {
        found.push(Code::ScheduleTooOften.warning(format!(
            "either day suffices: it is due on days {days} of the month, and on {} as well. If both must match, write two \
             triggers, each with `*` in one of these fields",
            weekdays_in_words(weekdays)
        )));
    }
    found
}

/// `every Monday` for `1` or `MON`; lists and ranges as they are written.
fn weekdays_in_words(field: &str) -> String {
    const NAMES: [&str; 7] = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];
    let numbered = field.parse::<usize>().ok().filter(|day| *day <= 7).and_then(|day| NAMES.get(day % 7));
    let named = || NAMES.iter().find(|name| name.get(..3).is_some_and(|short| short.eq_ignore_ascii_case(field)));
    match numbered.or_else(named) {
        Some(name) => format!("every {name}"),
        None => format!("the weekdays {field}"),
    }
}

/// Warns about a schedule that is due in every minute of certain hours or days. Its author probably left the first field
/// open because it seemed not to matter. One that is always due is a mistake only in a payroll.
fn every_minute(fields: &[&str], is_payroll: bool) -> Option<String> {
    let [minute @ ("*" | "*/1"), hour, rest @ ..] = fields else { return None };
    let is_wildcard = |field: &&str| matches!(*field, "*" | "*/1");
    if !is_payroll && is_wildcard(hour) && rest.iter().all(is_wildcard) {
        return None;
    }
    let (often, once, at) = if is_wildcard(hour) {
        ("1,440 times a day", "once a day", "0")
    } else {
        ("60 times an hour", "once an hour", *hour)
    };
    Some(format!(
        "`{minute} {hour} {}` is due in every minute of that time, {often}: for {once}, write `0 {at} {}`",
        rest.join(" "),
        rest.join(" ")
    ))
}

#[cfg(test)]
mod second_tests;

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::sol_types::SolValue;
    use ditto_workflow::registry::triggers::KIND_INTERVAL;

    use super::*;
    use crate::fixtures::{GOOD, load};

    fn apart(schedules: &[&str]) -> Option<String> {
        never_together(schedules.iter().map(|schedule| (KIND_CRON, schedule.as_bytes())))
    }

    #[test]
    fn disjoint_schedules_are_reported_with_a_merged_one() {
        let cases: [(&[&str], &str); 5] = [
            (&["0 9 * * *", "0 18 * * *"], "cron = \"0 9,18 * * *\""),
            (&["0 9 * * MON", "0 9 * * FRI"], "cron = \"0 9 * * MON,FRI\""),
            (&["0 9 * * *", "30 18 * * *"], "a workflow for each"),
            (&["0 9 * 2 *", "0 9 30 * *"], "a workflow for each"),
            (&["*/2 * * * *", "1-59/2 * * * *", "* * * * *"], "no common time"),
        ];
        for (schedules, advice) in cases {
            let text = apart(schedules).unwrap();
            assert!(text.contains(advice), "{text}");
        }
        // A first of February that is a Monday comes every few years, the 29th every 28 years.
        for fine in [&["0 9 * * *"][..], &["0 * * * *", "0 9 * * MON"], &["0 0 29 2 *", "0 0 * * MON"], &[]] {
            assert_eq!(apart(fine), None, "{fine:?}");
        }
    }

    #[test]
    fn disjoint_intervals_are_reported() {
        let apart = |intervals: [(u64, u64); 2]| {
            let data = intervals.map(|interval| interval.abi_encode());
            never_together(data.iter().map(|data| (KIND_INTERVAL, data.as_slice())))
        };
        assert!(apart([(4, 1), (6, 2)]).unwrap().contains("`every = 4, phase = 1` and `every = 6, phase = 2`"));
        assert_eq!(apart([(4, 1), (6, 3)]), None);
        assert_eq!(apart([(5, 4), (7, 0)]), None);
    }

    #[test]
    fn invalid_schedules_get_no_warning() {
        let result_of = |cron: &str| warnings(&load(&GOOD.replace("0 * * * *", cron)).unwrap());
        assert_eq!(result_of("every 5 minutes"), []);
        assert_eq!(result_of("*/25 * * * *").len(), 1);
        assert!(
            inverted_offset("Etc/GMT+3").is_some_and(|text| text.contains("3 hours behind"))
                && inverted_offset("Etc/GMT").is_none()
        );
    }

    #[test]
    fn only_a_schedule_that_is_due_far_too_often_is_a_risk() {
        let is_risk = |schedule| cron_warnings(schedule, false)[0].code.is_risk();
        assert_eq!(["* 9 * * MON", "0 */48 * * *", "0 9 1-7 * MON"].map(is_risk), [true; 3]);
        assert_eq!(["* 9-17 * * *", "0 */24 * * *", "*/25 * * * *"].map(is_risk), [false; 3]);
        assert_eq!(["* 9 * * MON-FRI", "* 9,17 1-5 * *"].map(is_risk), [true; 2]);
        assert_eq!(["* 9-17 * * MON-FRI", "* * * * MON-FRI"].map(is_risk), [false; 2]);
    }

    #[test]
    fn a_payroll_in_every_minute_is_a_risk() {
        for schedule in ["* * * * *", "* 9-17 * * *", "* * * * MON-FRI"] {
            assert_eq!(cron_warnings(schedule, true)[0].code, Code::ScheduleTooOften, "{schedule}");
        }
        assert_eq!(cron_warnings("0 9 * * MON-FRI", true), []);
    }

    #[test]
    fn surprising_schedules_get_a_warning() {
        for (schedule, words) in [
            ("*/90 * * * *", "first minute"),
            ("0 */48 * * *", "first hour"),
            ("*/25 * * * *", "not every 25"),
            ("0 9 1 * MON", "on every Monday as well"),
            ("0 9 1 * 1", "on every Monday as well"),
            ("0 9 1 * 1-5", "on the weekdays 1-5 as well"),
            ("0 9 31 * *", "day 31 is left out in February, April, June, September, November"),
            ("0 9 31 3,6,9,12 *", "left out in June, September:"),
            ("0 9 30 JAN-MAR *", "left out in February:"),
            ("0 9 30,31 * *", "left out in February:"),
            ("17 9 15,31 * *", "day 31 is left out"),
            ("* 9 * * MON", "60 times an hour: for once an hour, write `0 9 * * MON`"),
            ("* * * * MON", "1,440 times a day: for once a day, write `0 0 * * MON`"),
        ] {
            let text = cron_warnings(schedule, false);
            assert!(text.len() == 1 && text[0].message.contains(words), "{schedule}: {text:?}");
        }
        for fine in [
            "*/5 * * * *",
            "* * * * *",
            "*/10 9 * * *",
            "0 9 * * 1-5",
            "0 0 1 */3 *",
            "30 8-18/2 * * *",
            "0 0 1,15 * *",
            "0 9 * * */2",
            "0 9 28,31 * *",
            "0 9 31 12 *",
        ] {
            assert!(cron_warnings(fine, false).is_empty(), "{fine}: {:?}", cron_warnings(fine, false));
        }
    }
}
