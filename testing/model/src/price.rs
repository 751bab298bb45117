//! What an operation may pay its submitter for the certificate, on a chain with the default terms and no data fee.

use std::ops::RangeInclusive;

/// The terms' amount, which a performer may always keep.
const USUAL_GAS: u64 = 80_000;
/// A certificate's gas for the smallest set, and for the largest that seeds draw.
const CERTIFICATE_GAS: RangeInclusive<u64> = 275_000..=290_000;
/// The operation's own part of the transaction.
const OWN_GAS: u64 = 15_000;
/// The submitter's margin in a batch with a discount.
const MARGIN_GAS: u64 = 6_000;
/// The most that a paymaster's data adds.
const PAYMASTER_GAS: u64 = 1_000;

/// The batch in which an operation was proposed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PricedBatch {
    pub operations: u64,
    /// Whether older publications pay a surcharge in it: in a proposal's only batch, and in any of the seventh edition.
    pub has_surcharge: bool,
}

impl PricedBatch {
    /// The bounds of an operation's `preVerificationGas`, without that for its call data. No account pays more than the
    /// usual amount unless its share needs that, and none pays less unless its share and the margin are covered.
    ///
    /// A price `is_binding` for a publication of the sixth edition, which pays its share of any batch.
    pub fn fair_prices(self, is_binding: bool) -> RangeInclusive<u64> {
        let share = |certificate: &u64| certificate / self.operations + OWN_GAS;
        let least = (share(CERTIFICATE_GAS.start()) + MARGIN_GAS).min(USUAL_GAS);
        let least = if is_binding { least.max(share(CERTIFICATE_GAS.start())) } else { least };
        let most = if self.has_surcharge || is_binding { share(CERTIFICATE_GAS.end()) } else { 0 };
        least..=most.max(USUAL_GAS) + PAYMASTER_GAS
    }
}
