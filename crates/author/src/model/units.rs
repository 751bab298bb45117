//! Formats sizes and times.

use std::time::Duration;

use chrono::{DateTime, SecondsFormat};

/// Bytes in the largest binary unit that they fill.
#[must_use]
pub(crate) fn bytes(count: u64) -> String {
    let (unit, name) = match count {
        0..1_024 => return format!("{count} B"),
        1_024..1_048_576 => (1_024.0, "KiB"),
        1_048_576..1_073_741_824 => (1_048_576.0, "MiB"),
        _ => (1_073_741_824.0, "GiB"),
    };
    // Displayed with one decimal, so the lost precision does not matter.
    let value = count as f64 / unit;
    if value.fract() < 0.05 { format!("{value:.0} {name}") } else { format!("{value:.1} {name}") }
}

/// A time, in milliseconds.
#[must_use]
pub(crate) fn millis(time: Duration) -> String {
    let ms = time.as_secs_f64() * 1_000.0;
    if ms < 10.0 { format!("{ms:.1} ms") } else { format!("{} ms", grouped(ms.round() as u64)) }
}

/// A period as a number of the largest unit that divides it, such as `(90, "minute")`.
pub(crate) fn in_largest_unit(seconds: u64) -> (u64, &'static str) {
    if seconds == 0 {
        return (0, "second");
    }
    let units = [(86_400, "day"), (3_600, "hour"), (60, "minute")];
    let (length, name) = units.into_iter().find(|(length, _)| seconds.is_multiple_of(*length)).unwrap_or((1, "second"));
    (seconds / length, name)
}

/// A number with its digits in groups of three.
#[must_use]
pub(crate) fn grouped(number: u64) -> String {
    in_groups(&number.to_string())
}

/// As [`grouped`], for a number of any size.
pub(crate) fn in_groups(digits: &str) -> String {
    let mut text = String::with_capacity(digits.len() + digits.len() / 3);
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// An item's key in quotes. An event without an item has the key `CHAIN:BLOCK:INDEX`, which is spelled out.
#[must_use]
pub(crate) fn item_key(key: &str) -> String {
    let numbers: Result<Vec<u64>, _> = key.split(':').map(str::parse).collect();
    match numbers.as_deref() {
        Ok([chain, block, index]) => format!("the event {key:?} (chain {chain}, block {block}, log {index})"),
        _ => format!("{key:?}"),
    }
}

/// Serializes a number as text, in decimal digits, because JSON readers lose digits of large numbers.
///
/// # Errors
/// As the serializer.
pub(crate) fn digits<S: serde::Serializer>(number: &impl std::fmt::Display, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(number)
}

/// As [`digits`], for a number that may be missing.
///
/// # Errors
/// As the serializer.
pub(crate) fn maybe_digits<S: serde::Serializer>(
    number: &Option<impl std::fmt::Display>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    match number {
        Some(number) => digits(number, serializer),
        None => serializer.serialize_none(),
    }
}

/// A second of Unix time as a date.
#[must_use]
pub(crate) fn date(seconds: u64) -> String {
    let time = i64::try_from(seconds).ok().and_then(|seconds| DateTime::from_timestamp(seconds, 0));
    time.map_or_else(|| seconds.to_string(), |time| time.format("%Y-%m-%d %H:%M:%S UTC").to_string())
}

/// A Unix time in the form of RFC 3339.
pub(crate) fn timestamp(seconds: u64) -> String {
    let time = i64::try_from(seconds).ok().and_then(|seconds| DateTime::from_timestamp(seconds, 0));
    time.unwrap_or_default().to_rfc3339_opts(SecondsFormat::Secs, true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_readable() {
        assert_eq!(bytes(0), "0 B");
        assert_eq!(bytes(1_536), "1.5 KiB");
        assert_eq!(bytes(64 << 20), "64 MiB");
        assert_eq!(bytes(u64::MAX), "17179869184 GiB");
        assert_eq!(millis(Duration::from_micros(1_234)), "1.2 ms");
        assert_eq!(millis(Duration::from_millis(1_234)), "1,234 ms");
        assert_eq!([0, 999, 1_000, 1_234_567].map(grouped), ["0", "999", "1,000", "1,234,567"]);
        assert_eq!(date(1_700_000_000), "2023-11-14 22:13:20 UTC");
    }
}
