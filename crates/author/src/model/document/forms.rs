//! Converts older and looser forms of documents, which Ditto's own executor accepts, into the form that this module
//! reads.

use chrono::DateTime;
use serde_json::{Map, Value, json};

/// The year 5138 in seconds. Larger numbers are milliseconds.
pub(crate) const MILLISECONDS: u64 = 100_000_000_000;
/// Schedules by name.
const NAMED: [(&str, &str); 7] = [
    ("@hourly", "0 * * * *"),
    ("@daily", "0 0 * * *"),
    ("@midnight", "0 0 * * *"),
    ("@weekly", "0 0 * * 0"),
    ("@monthly", "0 0 1 * *"),
    ("@yearly", "0 0 1 1 *"),
    ("@annually", "0 0 1 1 *"),
];

/// Converts the document into the form of today's SDK. Other parts stay unchanged.
pub(crate) fn normalize(mut document: Value) -> Value {
    let Some(workflow) = document.get_mut("workflow").and_then(Value::as_object_mut) else { return document };
    for key in ["validAfter", "validUntil"] {
        if let Some(seconds) = workflow.get(key).and_then(seconds) {
            workflow.insert(key.to_owned(), json!(seconds));
        }
    }
    if let Some(triggers) = workflow.get_mut("triggers").and_then(Value::as_array_mut) {
        for trigger in triggers.iter_mut() {
            normalize_trigger(trigger);
        }
        merge_schedules(triggers);
    }
    document
}

/// Converts a time in milliseconds, or written as text, into seconds.
fn seconds(time: &Value) -> Option<u64> {
    if let Some(text) = time.as_str()
        && let Ok(time) = DateTime::parse_from_rfc3339(text)
    {
        return u64::try_from(time.timestamp()).ok();
    }
    let number = time.as_u64().or_else(|| time.as_str()?.parse().ok())?;
    (number >= MILLISECONDS).then_some(number / 1_000)
}

/// Older documents write `{ type, schedule }` for `{ type, params: { schedule } }`.
fn normalize_trigger(trigger: &mut Value) {
    let Some(fields) = trigger.as_object_mut() else { return };
    if !fields.contains_key("params") && fields.contains_key("type") {
        let kind = fields.remove("type").unwrap_or_default();
        let params = std::mem::take(fields);
        fields.extend(Map::from_iter([("type".to_owned(), kind), ("params".to_owned(), Value::Object(params))]));
    }
    if fields.get("type") == Some(&json!("cron"))
        && let Some(schedule) = fields.get_mut("params").and_then(|params| params.get_mut("schedule"))
        && let Some(five) = schedule.as_str().and_then(five_fields)
    {
        *schedule = Value::String(five);
    }
}

/// The five fields that a name such as `@daily` stands for.
pub(crate) fn named(schedule: &str) -> Option<&'static str> {
    NAMED.iter().find(|(name, _)| name.eq_ignore_ascii_case(schedule.trim())).map(|(_, fields)| *fields)
}

/// Normalizes a schedule that is a name, has a seconds field that is always zero, or is missing its first fields.
fn five_fields(schedule: &str) -> Option<String> {
    if let Some(fields) = named(schedule) {
        return Some(fields.to_owned());
    }
    let fields: Vec<&str> = schedule.split_whitespace().collect();
    match fields.as_slice() {
        ["0", five @ ..] if five.len() == 5 => Some(five.join(" ")),
        some if (2..5).contains(&some.len()) => Some([vec!["*"; 5 - some.len()], some.to_vec()].concat().join(" ")),
        _ => None,
    }
}

/// Joins schedules that differ in one field into one. In such documents any of the schedules is enough, while here
/// all triggers must hold.
fn merge_schedules(triggers: &mut Vec<Value>) {
    let mut joined: Vec<Value> = Vec::with_capacity(triggers.len());
    for trigger in triggers.drain(..) {
        let schedule = |trigger: &Value| {
            if trigger["type"] != "cron" {
                return None;
            }
            let text = trigger["params"]["schedule"].as_str()?;
            Some(text.split_whitespace().map(str::to_owned).collect::<Vec<_>>())
        };
        let merged = schedule(&trigger).and_then(|added| {
            joined.iter_mut().find_map(|earlier| Some((merge_two(&schedule(earlier)?, &added)?, earlier)))
        });
        match merged {
            Some((merged, earlier)) => earlier["params"]["schedule"] = Value::String(merged),
            None => joined.push(trigger),
        }
    }
    *triggers = joined;
}

/// A schedule that is due when any of these is, if there is one.
pub(crate) fn any_of(schedules: &[&str]) -> Option<String> {
    let fields = |schedule: &str| schedule.split_whitespace().map(str::to_owned).collect::<Vec<String>>();
    let (first, others) = schedules.split_first()?;
    let joined = others.iter().try_fold(fields(first), |one, other| Some(fields(&merge_two(&one, &fields(other))?)))?;
    Some(joined.join(" "))
}

/// A schedule that is due when either of the two is, if there is one.
fn merge_two(one: &[String], other: &[String]) -> Option<String> {
    let differ = one.iter().zip(other).filter(|(one, other)| one != other).count();
    // When both fields for days are restricted, cron requires only one of them.
    let restricted =
        |fields: &[String]| fields.get(2).is_some_and(|day| day != "*") && fields.get(4).is_some_and(|day| day != "*");
    if one.len() != 5 || other.len() != 5 || differ > 1 || restricted(one) || restricted(other) {
        return None;
    }
    let field = |(one, other): (&String, &String)| match (one.as_str(), other.as_str()) {
        (one, other) if one == other => one.to_owned(),
        ("*", _) | (_, "*") => "*".to_owned(),
        (one, other) => format!("{one},{other}"),
    };
    Some(one.iter().zip(other).map(field).collect::<Vec<_>>().join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn triggers(list: Value) -> Value {
        normalize(json!({ "workflow": { "triggers": list } }))["workflow"]["triggers"].clone()
    }

    fn schedules(list: &[&str]) -> Vec<String> {
        let list = list.iter().map(|schedule| json!({ "type": "cron", "schedule": schedule })).collect();
        let read = triggers(Value::Array(list));
        let text = |trigger: &Value| trigger["params"]["schedule"].as_str().unwrap_or_default().to_owned();
        read.as_array().map_or_default(|list| list.iter().map(text).collect())
    }

    #[test]
    fn schedules_are_written_in_five_fields() {
        for (written, read) in [
            ("*/5 * * * *", "*/5 * * * *"),
            ("0 */5 * * * *", "*/5 * * * *"),
            ("30 0 9 * * *", "30 0 9 * * *"),
            ("@daily", "0 0 * * *"),
            ("* *", "* * * * *"),
            ("@reboot", "@reboot"),
        ] {
            assert_eq!(schedules(&[written]), [read], "{written}");
        }
    }

    #[test]
    fn schedules_are_merged_where_possible() {
        assert_eq!(schedules(&["0 9 * * *", "0 18 * * *", "0 21 * * *"]), ["0 9,18,21 * * *"]);
        assert_eq!(schedules(&["0 9 * * *", "30 18 * * *"]), ["0 9 * * *", "30 18 * * *"]);
        assert_eq!(schedules(&["0 9 1 * *", "0 9 * * MON"]).len(), 2);
    }

    #[test]
    fn times_are_seconds() {
        let after =
            |time: Value| normalize(json!({ "workflow": { "validAfter": time } }))["workflow"]["validAfter"].clone();
        for time in
            [json!(1_700_000_000), json!(1_700_000_000_000_u64), json!("2023-11-14T22:13:20Z"), json!("1700000000999")]
        {
            assert_eq!(after(time.clone()), 1_700_000_000, "{time}");
        }
        assert_eq!(after(json!("tomorrow")), "tomorrow");
    }
}
