//! The cap on one transaction's fee: nodes refuse a transaction whose gas limit times `maxFeePerGas` exceeds it.

const COIN: u128 = 1_000_000_000_000_000_000;
/// Work is sized for a base fee that has risen by one part in this many, which takes two full blocks.
const RISE_PARTS: u128 = 4;

/// The most that one transaction may offer in fees.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FeeCap {
    wei: u128,
}

impl FeeCap {
    /// The default of geth, reth, erigon and besu: one ether, or one of the chain's own coin.
    pub const DEFAULT: Self = Self { wei: COIN };

    /// A cap in whole coins. As in geth's `--rpc.txfeecap`, 0 means none.
    #[must_use]
    pub fn from_coins(coins: u32) -> Self {
        Self { wei: if coins == 0 { u128::MAX } else { u128::from(coins) * COIN } }
    }

    /// The highest `maxFeePerGas` of a transaction with this gas limit.
    #[must_use]
    pub fn most_fee(self, gas: u64) -> u64 {
        self.divided_by(gas.into())
    }

    /// The highest gas limit of a transaction with this `maxFeePerGas`.
    #[must_use]
    pub fn most_gas(self, fee: u64) -> u64 {
        self.divided_by(fee.into())
    }

    /// The gas for which work is sized at this base fee, which may rise before the work executes.
    #[must_use]
    pub fn planned_gas(self, base_fee: u128, tip: u128) -> u64 {
        self.divided_by(base_fee.saturating_add(base_fee / RISE_PARTS).saturating_add(tip))
    }

    fn divided_by(self, divisor: u128) -> u64 {
        u64::try_from(self.wei / divisor.max(1)).unwrap_or(u64::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GWEI: u128 = 1_000_000_000;

    #[test]
    fn planned_work_still_fits_after_the_base_fee_has_risen_by_a_quarter() {
        let gas = FeeCap::DEFAULT.planned_gas(320 * GWEI, 0);
        assert_eq!(gas, 2_500_000);
        assert_eq!(u128::from(FeeCap::DEFAULT.most_fee(gas)), 400 * GWEI);
        assert_eq!(FeeCap::DEFAULT.planned_gas(320 * GWEI, 100 * GWEI), 2_000_000);
    }

    #[test]
    fn a_configured_cap_scales_and_zero_removes_it() {
        let most = |coins| FeeCap::from_coins(coins).most_gas(100_000_000_000);
        assert_eq!([1, 5, 0].map(most), [10_000_000, 50_000_000, u64::MAX]);
    }
}
