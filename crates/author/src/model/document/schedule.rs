//! Explains why the parser refuses a cron schedule: names the field, and what to write instead.

/// The fields: name, first and last value, and names that may stand for values.
const FIELDS: [(&str, u64, u64, &[&str]); 5] = [
    ("minute", 0, 59, &[]),
    ("hour", 0, 23, &[]),
    ("day of the month", 1, 31, &[]),
    ("month", 1, 12, &["JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"]),
    ("day of the week", 0, 7, &["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"]),
];

/// The first mistake that has a known correction.
pub(crate) fn mistake(schedule: &str) -> Option<String> {
    // With another number of fields, each could be mistaken for the next.
    let fields: Vec<&str> = schedule.split_whitespace().collect();
    if fields.len() != FIELDS.len() {
        return None;
    }
    fields.into_iter().zip(FIELDS).find_map(|(field, (name, first, last, names))| {
        let value = |word: &str| {
            let named = names.iter().position(|name| name.eq_ignore_ascii_case(word));
            named.map(|at| at as u64 + first).or_else(|| word.parse().ok())
        };
        field.split(',').find_map(|part| {
            let range = part.split('/').next().unwrap_or_default();
            let ends: Vec<u64> = range.split('-').filter_map(value).collect();
            if let Some(outside) = ends.iter().find(|end| !(first..=last).contains(end)) {
                return Some(format!("{outside} is not a valid {name}: the range is {first} to {last}"));
            }
            match ends.as_slice() {
                [from, to] if from > to => {
                    let top = if last == 7 { 6 } else { last };
                    Some(format!("{range} goes over the end of the field: write {from}-{top},{first}-{to}"))
                }
                _ => None,
            }
        })
    })
}

/// Reports a schedule that crontab(5) and Ditto's own executor interpret differently: both days are restricted, and one
/// field begins with `*`.
pub(crate) fn ambiguity(schedule: &str) -> Option<String> {
    let fields: Vec<&str> = schedule.split_whitespace().collect();
    let [_, _, days, _, weekdays] = fields.as_slice() else { return None };
    let both = *days != "*" && *weekdays != "*";
    (both && (days.starts_with('*') || weekdays.starts_with('*'))).then(|| {
        format!(
            "{schedule:?}: with days of the month and of the week, a field that begins with * is read in two ways: write the days out \
             (1-31/2 for */2) if either is enough, and * for */1"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ambiguous_day_fields_are_reported() {
        for schedule in ["0 9 */2 * MON", "0 9 1 * */2", "0 12 */1 * MON"] {
            assert!(ambiguity(schedule).is_some(), "{schedule}");
        }
        for schedule in ["0 9 */2 * *", "0 9 1-31/2 * MON", "*/5 * * * MON", "0 9 1 * 1"] {
            assert_eq!(ambiguity(schedule), None, "{schedule}");
        }
    }

    #[test]
    fn mistakes_are_reported_with_a_fix() {
        let result_of = |schedule| mistake(schedule).unwrap_or_default();
        assert_eq!(result_of("0 22-4 * * *"), "22-4 goes over the end of the field: write 22-23,0-4");
        assert_eq!(result_of("0 9 * * FRI-MON"), "FRI-MON goes over the end of the field: write 5-6,0-1");
        assert_eq!(result_of("60 * * * *"), "60 is not a valid minute: the range is 0 to 59");
        assert_eq!(result_of("0 0 1 nov-2 *"), "nov-2 goes over the end of the field: write 11-12,1-2");
        assert_eq!(result_of("*/5 8-18/2 1,15 * MON-FRI"), "");
        assert_eq!(result_of("0 30 9 * * *"), "", "a field for seconds is a different mistake");
    }
}
