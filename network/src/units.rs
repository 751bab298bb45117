//! Parses and formats amounts and times.

use alloy::primitives::U256;
use alloy::primitives::utils::parse_ether;
use ditto_service::exact_ether;

pub(crate) const DAY: u64 = 86_400;

/// Formats wei as ether, rounded up to six decimals.
#[must_use]
pub fn ether(wei: U256) -> String {
    let step = U256::from(10_u64.pow(12));
    format!("{} ether", exact_ether(wei.div_ceil(step).saturating_mul(step)))
}

/// Parses an amount of ether, such as `0.5`, into wei.
pub fn parse_amount(text: &str) -> Result<U256, String> {
    // alloy alone would accept a sign, and drop surplus decimals.
    let is_number = |part: &str| (1..=18).contains(&part.len()) && part.bytes().all(|byte| byte.is_ascii_digit());
    let amount = if text.splitn(2, '.').all(is_number) { parse_ether(text).ok() } else { None };
    amount.ok_or_else(|| "write an amount of ether with up to 18 decimals, such as 0.5".to_owned())
}

/// Formats seconds, such as `1 d 12 h`.
#[must_use]
pub fn duration(seconds: u64) -> String {
    let parts = [(seconds / DAY, "d"), (seconds / 3_600 % 24, "h"), (seconds / 60 % 60, "min"), (seconds % 60, "s")];
    let parts: Vec<_> =
        parts.iter().filter(|(count, _)| *count > 0).map(|(count, unit)| format!("{count} {unit}")).collect();
    if parts.is_empty() { "0 s".to_owned() } else { parts.join(" ") }
}

/// Formats a Unix time.
#[must_use]
pub fn date(seconds: u64) -> String {
    let time = i64::try_from(seconds).ok().and_then(|seconds| chrono::DateTime::from_timestamp(seconds, 0));
    time.map_or_else(|| "never".to_owned(), |time| time.to_string())
}

#[cfg(test)]
mod tests {
    use alloy::primitives::utils::format_ether;
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn amounts_round_trip(wei in 0..10_u128.pow(30)) {
            prop_assert_eq!(parse_amount(&format_ether(U256::from(wei))), Ok(U256::from(wei)));
        }
    }

    #[test]
    fn ambiguous_input_is_refused() {
        for text in ["", "-1", "1,5", "1e3", "1.2.3", "0.0000000000000000001"] {
            assert!(parse_amount(text).is_err(), "{text}");
        }
    }

    #[test]
    fn formats() {
        assert_eq!([0, 1, 10_u64.pow(19)].map(U256::from).map(ether), ["0 ether", "0.000001 ether", "10 ether"]);
        assert_eq!([0, 90, DAY + 3_600].map(duration), ["0 s", "1 min 30 s", "1 d 1 h"]);
    }
}
