//! Reads durations as people write them.

/// The units' names, and their seconds.
const UNITS: [(&[&str], u64); 4] = [
    (&["s", "sec", "second", "seconds"], 1),
    (&["m", "min", "minute", "minutes"], 60),
    (&["h", "hour", "hours"], 3_600),
    (&["d", "day", "days"], 86_400),
];

/// The seconds of a whole number with a unit, such as `5m` or `2 hours`.
#[must_use]
pub fn duration_seconds(text: &str) -> Option<u64> {
    let (number, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit())?);
    let (_, length) = UNITS.iter().find(|(names, _)| names.contains(&unit.trim()))?;
    number.parse::<u64>().ok()?.checked_mul(*length)
}
