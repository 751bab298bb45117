//! Formats amounts exactly, without trailing zeros and without the unit's name.

use alloy::primitives::U256;
use alloy::primitives::utils::{ParseUnits, Unit};

/// Formats wei as ether.
#[must_use]
pub fn exact_ether(wei: U256) -> String {
    exact(wei, Unit::ETHER)
}

/// Formats wei as gwei.
#[must_use]
pub fn exact_gwei(wei: u128) -> String {
    exact(U256::from(wei), Unit::GWEI)
}

fn exact(wei: U256, unit: Unit) -> String {
    // alloy writes all of the unit's decimals.
    ParseUnits::U256(wei).format_units(unit).trim_end_matches('0').trim_end_matches('.').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_zeros_after_the_point_are_dropped() {
        assert_eq!([0, 1, 1_500_000_000, 200_000_000_000].map(exact_gwei), ["0", "0.000000001", "1.5", "200"]);
        assert_eq!(exact_ether(U256::from(10_u64.pow(19))), "10");
    }
}
