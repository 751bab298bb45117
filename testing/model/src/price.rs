//! What an operation may pay its submitter for the certificate, on a chain with the default terms and no data fee.

use std::ops::RangeInclusive;

/// The terms' amount.
const USUAL_GAS: u64 = 80_000;
/// A certificate's gas for the smallest set, and for the largest that seeds draw.
const CERTIFICATE_GAS: RangeInclusive<u64> = 275_000..=290_000;
/// The operation's own part of the transaction.
const OWN_GAS: u64 = 15_000;
/// The submitter's margin in a batch with a discount.
const MARGIN_GAS: u64 = 6_000;
/// The most that a paymaster's data adds.
const PAYMASTER_GAS: u64 = 1_000;

/// The bounds of an operation's `preVerificationGas` in a batch of this size, without that for its call data.
///
/// Every account pays its share. None pays more than the usual amount unless its share needs that, and none pays less
/// unless its share and the margin are covered.
pub(crate) fn fair_prices(operations: u64) -> RangeInclusive<u64> {
    let share = |certificate: &u64| certificate / operations + OWN_GAS;
    let least_share = share(CERTIFICATE_GAS.start());
    let least = (least_share + MARGIN_GAS).min(USUAL_GAS).max(least_share);
    least..=share(CERTIFICATE_GAS.end()).max(USUAL_GAS) + PAYMASTER_GAS
}
