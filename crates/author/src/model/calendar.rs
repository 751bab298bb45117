//! Converts `cron` and `time_zone` into the published schedule.

use ditto_workflow::registry::triggers::{KIND_CRON, PublishedTrigger, Trigger, TriggerError, time_zones};
use serde_json::json;

use crate::model::document::{self, TriggerKind};

const UTC: &str = "UTC";
/// The index of the field for the day of the month.
const DAYS: usize = 2;

/// A schedule in UTC without `L` is published without a zone. An error has the key and the problem.
pub(crate) fn trigger(schedule: &str, zone: Option<&str>) -> Result<PublishedTrigger, (&'static str, String)> {
    let zone = published_zone(zone.unwrap_or(UTC)).map_err(|problem| ("time_zone", problem))?;
    let fields: Vec<&str> = schedule.split_whitespace().collect();
    if schedule.contains("TZ=") || schedule.trim().rfind('@').is_some_and(|at| at > 0) {
        return Err(("cron", "write the zone on a line of its own, such as `time_zone = \"Europe/Berlin\"`".into()));
    }
    let has_last_day = fields.get(DAYS).is_some_and(|days| days.split(',').any(|day| day.eq_ignore_ascii_case("L")));
    let mut data = if has_last_day {
        fields.join(" ").into_bytes()
    } else {
        let published = document::single_trigger(TriggerKind::Cron, &json!({ "schedule": schedule }), "");
        published.map_err(|error| ("cron", error.problem))?.data
    };
    if has_last_day || zone != UTC {
        data.extend(format!("@{zone}").bytes());
    }
    Trigger::parse(KIND_CRON, &data)
        .map_err(|error| ("cron", document::schedule_mistake(schedule).unwrap_or_else(|| error.to_string())))?;
    Ok(PublishedTrigger { kind: KIND_CRON, data })
}

/// The zone's name, and the rules that are declared after `=`.
fn published_zone(written: &str) -> Result<String, String> {
    let Some((name, rules)) = written.split_once('=') else { return find_zone(written).map(str::to_owned) };
    let zone = format!("{}={}", find_zone(name)?, rules.trim());
    let is_offset = |name| rules.trim().strip_prefix(name).is_some_and(|rest| rest.starts_with(['+', '-']));
    if is_offset("UTC") || is_offset("GMT") {
        return Err(format!(
            "POSIX counts westwards, so {rules:?} is ambiguous: write `<-04>4` for four hours behind UTC"
        ));
    }
    match Trigger::parse(KIND_CRON, format!("0 0 * * *@{zone}").as_bytes()) {
        Err(TriggerError::Cron { cause, .. }) => Err(format!("{cause}. Examples: `CDT4`, `CST5CDT,M3.2.0,M11.1.0`")),
        _ => Ok(zone),
    }
}

/// The zone's name in the database's spelling. Abbreviations are refused: `EST` would have no summer time.
fn find_zone(written: &str) -> Result<&'static str, String> {
    let name = written.trim().replace(' ', "_");
    let zones = || time_zones().filter(|zone| zone.contains('/') || *zone == UTC);
    zones().find(|zone| zone.eq_ignore_ascii_case(&name)).ok_or_else(|| {
        let city = |zone: &str| zone.rsplit('/').next().unwrap_or_default().to_ascii_lowercase();
        // `Etc/GMT+3` is three hours behind UTC.
        let example =
            zones().find(|zone| city(zone) == city(&name) && !zone.starts_with("Etc/")).unwrap_or("America/New_York");
        format!("{written:?} is not a region and city of the IANA time zone database: write for example {example:?}")
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn schedules_are_published_in_one_spelling() {
        for (schedule, zone, expected) in [
            ("0 9 * * *", Some("utc"), "0 9 * * *"),
            ("0 9 * * *", Some("america/havana = CDT4"), "0 9 * * *@America/Havana=CDT4"),
            (" 0  9 15,L * *\n", None, "0 9 15,L * *@UTC"),
            ("@daily", Some(" america/new york"), "0 0 * * *@America/New_York"),
        ] {
            assert_eq!(trigger(schedule, zone).unwrap().data, expected.as_bytes());
        }
    }

    #[test]
    fn mistakes_name_the_key_and_the_fix() {
        for (schedule, zone, key, fix) in [
            ("0 9 * * *", "Berlin", "time_zone", "Europe/Berlin"),
            ("0 9 * * *", "America/Havana=-4", "time_zone", "POSIX TZ string"),
            ("0 9 * * *", "America/Havana=UTC-4", "time_zone", "westwards"),
            ("0 9 * * *", "EST", "time_zone", "America/New_York"),
            ("0 9 * * *", "GMT+3", "time_zone", "America/New_York"),
            ("0 9 * * *", "UTC+2", "time_zone", "region and city"),
            ("CRON_TZ=Asia/Tokyo 0 9 * * *", "UTC", "cron", "time_zone ="),
            ("0 24 L * *", "UTC", "cron", "0 to 23"),
            ("0 9 30 2 *", "Asia/Tokyo", "cron", "no year has"),
        ] {
            let error = trigger(schedule, Some(zone)).unwrap_err();
            assert!(error.0 == key && error.1.contains(fix), "{schedule} {zone}: {error:?}");
        }
    }
}
