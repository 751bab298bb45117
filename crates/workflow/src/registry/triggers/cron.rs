//! Cron schedules: minute, hour, day of month, month, day of week, in UTC.
//!
//! Accepted are numbers, `*`, lists, ranges, steps, and the English three-letter names of months and weekdays.
//! Other features of the parser (seconds, years, `@daily`, `L`, `W`, `#`, `?`, `+`) are refused, because another
//! version of it may interpret them differently, and then operators would disagree on what is due. The registry stores any
//! five fields, so this module decides which are valid: a schedule must not start or stop with the parser's version. If both
//! days are restricted, either suffices, as in crontab(5). UTC has no daylight saving time: no minute is skipped or
//! repeated. A [`Calendar`](super::Calendar) adds time zones and `L`.

use chrono::{DateTime, Timelike, Utc};
use croner::Cron;
use croner::parser::{CronParser, Seconds, Year};
use ditto_protocol::clock::{Slot, SlotSchedule};

use super::Span;

/// The parser's version, which the workspace pins. It is part of the engine's id.
pub const CRON_PARSER: &str = "5.1.3";
/// The longest cron schedule, in bytes.
pub(super) const MAX_SCHEDULE: usize = 128;
const MONTHS: [&str; 12] = ["JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"];
const WEEKDAYS: [&str; 7] = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];
const DAY_OF_MONTH: &str = "day of month";
const FIELDS: [Field; 5] = [
    Field { meaning: "minute", names: &[], first_name: 0 },
    Field { meaning: "hour", names: &[], first_name: 0 },
    Field { meaning: DAY_OF_MONTH, names: &[], first_name: 0 },
    Field { meaning: "month", names: &MONTHS, first_name: 1 },
    Field { meaning: "day of week", names: &WEEKDAYS, first_name: 0 },
];

struct Field {
    meaning: &'static str,
    names: &'static [&'static str],
    /// The number of the first name.
    first_name: usize,
}

impl Field {
    fn number_of(&self, name: &str) -> Option<usize> {
        self.names.iter().position(|known| known.eq_ignore_ascii_case(name)).map(|index| self.first_name + index)
    }

    /// Checks the field's text, and writes it without empty entries and with numbers as steps, which the parser requires.
    fn canonical(&self, text: &str, last_day: bool) -> Result<String, String> {
        let is_known = |word: &str| word.bytes().all(|byte| byte.is_ascii_digit()) || self.number_of(word).is_some();
        let mut entries = Vec::new();
        for entry in text.split(',').filter(|entry| !entry.is_empty()) {
            if entry == "*" && text != "*" {
                return Err("`*` cannot be part of a list".to_owned());
            }
            let is_last_day = last_day && self.meaning == DAY_OF_MONTH && entry.eq_ignore_ascii_case("L");
            if !is_last_day && let Some(word) = entry.split(['*', '-', '/']).find(|word| !is_known(word)) {
                return Err(format!("{word:?} is not known as a {}", self.meaning));
            }
            let named_step = entry.split_once('/').and_then(|(range, step)| Some((range, self.number_of(step)?)));
            entries.push(named_step.map_or_else(|| entry.to_owned(), |(range, step)| format!("{range}/{step}")));
        }
        Ok(entries.join(","))
    }
}

/// The last of these slots that contains a minute of the schedule.
///
/// The parser's own search has no practical bound: for a 30th of February, it searches three thousand years day by day.
pub(super) fn last_in(cron: &Cron, span: Span, schedule: &SlotSchedule) -> Option<Slot> {
    let start = schedule.start_seconds(span.first);
    let mut end = schedule.start_seconds(span.last).saturating_add(schedule.slot_seconds);
    loop {
        let second = end.checked_sub(1)? / 60 * 60;
        if second < start {
            return None;
        }
        let instant = DateTime::<Utc>::from_timestamp(i64::try_from(second).ok()?, 0)?;
        if cron.is_time_matching(&instant).unwrap_or(false) {
            return Some(span.first + (second - start) / schedule.slot_seconds.max(1));
        }
        let hour_matches = cron.pattern.hour_match(instant.hour()).unwrap_or(true);
        end = if hour_matches { second } else { second / 3_600 * 3_600 };
    }
}

/// Parses a schedule, or explains why it is invalid.
pub(super) fn parse(schedule: &str) -> Result<Cron, String> {
    parse_fields(schedule, false)
}

/// As [`parse`], but the days of the month may list `L`, the last one.
pub(super) fn parse_with_last_day(schedule: &str) -> Result<Cron, String> {
    parse_fields(schedule, true)
}

fn parse_fields(schedule: &str, last_day: bool) -> Result<Cron, String> {
    if schedule.len() > MAX_SCHEDULE {
        return Err(format!("it has {} bytes, {MAX_SCHEDULE} are allowed", schedule.len()));
    }
    // Only spaces separate fields, as in the registry's contract.
    let fields: Vec<&str> = schedule.split(' ').filter(|field| !field.is_empty()).collect();
    if fields.len() != FIELDS.len() {
        return Err(format!("it has {} (no seconds, years or time zones: schedules are in UTC)", fields.len()));
    }
    let fields = fields.iter().zip(FIELDS).map(|(text, field)| field.canonical(text, last_day));
    let mut fields = fields.collect::<Result<Vec<_>, _>>()?;
    // Either day suffices, so a list without entries leaves the choice to the other.
    for (day, other) in [(2, 4), (4, 2)] {
        if fields[day].is_empty() && !matches!(fields[other].as_str(), "" | "*") {
            fields[day] = "*".to_owned();
        }
    }
    if let Some((_, field)) = fields.iter().zip(FIELDS).find(|(text, _)| text.is_empty()) {
        return Err(format!("it names no {}", field.meaning));
    }
    // Sets every option, so that changed defaults have no effect.
    let parser = CronParser::builder()
        .seconds(Seconds::Disallowed)
        .year(Year::Disallowed)
        .dom_and_dow(false)
        .alternative_weekdays(false)
        .sloppy_ranges(false)
        .build();
    parser.parse(&fields.join(" ")).map_err(|error| error.to_string())
}

/// Whether some minute matches all of these valid schedules. Within 28 years every date falls on every weekday.
pub(super) fn have_a_common_minute(schedules: &[&str]) -> bool {
    const MINUTE: i64 = 60;
    const HOUR: i64 = 60 * MINUTE;
    const DAY: i64 = 24 * HOUR;
    let fields: Vec<Vec<&str>> =
        schedules.iter().map(|schedule| schedule.split(' ').filter(|field| !field.is_empty()).collect()).collect();
    // Minutes, hours and days are independent of each other.
    let all_match = |part: &dyn Fn(&[&str]) -> String, step: i64, times: i64| {
        let parts: Vec<Cron> = fields.iter().filter_map(|fields| parse_with_last_day(&part(fields)).ok()).collect();
        let mut instants = (0..times).filter_map(|time| DateTime::<Utc>::from_timestamp(time * step, 0));
        instants.any(|instant| parts.iter().all(|part| part.is_time_matching(&instant).unwrap_or(false)))
    };
    let field = |fields: &[&str], at: usize| fields.get(at).copied().unwrap_or("*").to_owned();
    all_match(&|fields: &[&str]| format!("{} * * * *", field(fields, 0)), MINUTE, 60)
        && all_match(&|fields: &[&str]| format!("* {} * * *", field(fields, 1)), HOUR, 24)
        && all_match(&|fields: &[&str]| format!("* * {}", fields.get(2..).unwrap_or_default().join(" ")), DAY, 28 * 366)
}

/// Whether a valid schedule matches any day at all. Four years contain every possible date.
pub(super) fn names_a_day(schedule: &str) -> bool {
    const DAY: i64 = 86_400;
    const DAYS: i64 = 4 * 366;
    let days: Vec<&str> = schedule.split(' ').filter(|field| !field.is_empty()).skip(2).collect();
    let Ok(cron) = parse(&format!("* * {}", days.join(" "))) else { return false };
    let mut midnights = (0..DAYS).filter_map(|day| DateTime::<Utc>::from_timestamp(day * DAY, 0));
    midnights.any(|midnight| cron.is_time_matching(&midnight).unwrap_or(false))
}

#[cfg(test)]
mod tests;
