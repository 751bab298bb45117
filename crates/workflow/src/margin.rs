//! The gas limit of an operation's calls.

/// Margin on measured gas: a quarter, because the state may change between pin and execution, and a minimum for
/// small calls.
const GAS_MARGIN: (u64, u64) = (5, 4);
const GAS_FLOOR: u64 = 10_000;
/// Gas limits are rounded up to a multiple of this, so that endpoints with slightly different measurements agree.
const GAS_GRAIN: u64 = 5_000;

/// The gas limit for calls that used this much gas in a dry run.
#[must_use]
pub fn with_margin(gas: u64) -> u64 {
    let (numerator, denominator) = GAS_MARGIN;
    let wide = gas.saturating_mul(numerator) / denominator;
    wide.saturating_add(GAS_FLOOR).div_ceil(GAS_GRAIN).saturating_mul(GAS_GRAIN)
}
