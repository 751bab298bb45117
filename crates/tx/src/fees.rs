//! The fees of a transaction, and of its replacements.

use ditto_protocol::FeeCap;

use crate::submission::Signed;

/// How a sender raises the fees of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FeeRule {
    /// Increase of both fees in a replacement, in percent. Nodes require at least ten.
    pub bump_percent: u64,
    /// Highest total fee of a replacement, in wei per gas.
    pub ceiling: u64,
    /// Most immediate replacements of a transaction that an endpoint reports as underpriced.
    pub underpriced_retries: usize,
}

impl FeeRule {
    /// The fees of a replacement for `before`, at least the `current` ones; see [`Fees::replacing`].
    #[must_use]
    pub fn replacement(self, current: Fees, before: &Signed, gas: u64) -> Option<Fees> {
        current.replacing(before, gas, self.bump_percent, self.ceiling)
    }
}

/// Fees of a transaction, in wei per gas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fees {
    /// Highest total fee.
    pub max: u64,
    /// Highest tip for the block's proposer.
    pub priority: u64,
}

/// Least fee of a replacement that endpoints accept, in percent of the replaced one: the default of geth and anvil.
const LEAST_BUMP: u64 = 110;

impl Fees {
    /// The present fees: enough for six full blocks (twice the base fee), up to the ceiling.
    #[must_use]
    pub fn now(base: u128, priority: u64, floor: u64, ceiling: u64) -> Self {
        let base = u64::try_from(base).unwrap_or(u64::MAX);
        let priority = priority.max(floor).min(ceiling);
        Self { max: base.saturating_mul(2).saturating_add(priority).min(ceiling), priority }
    }

    /// The same fees with the tip that operations pay for, if it is at least `floor`, so that no submitter loses
    /// money. If the transaction is not mined soon, its replacement offers the usual tip.
    #[must_use]
    pub fn within(self, earned: Option<u64>, floor: u64) -> Self {
        let Some(earned) = earned else { return self };
        let priority = self.priority.min(earned.max(floor));
        Self { max: self.max - (self.priority - priority), priority }
    }

    /// The fees for a transaction with this much gas. If the total would exceed what endpoints accept, the margin
    /// for a rising base fee is smaller: a transaction that no endpoint accepts would block every later nonce.
    #[must_use]
    pub fn for_gas(self, gas: u64, base: u128) -> Self {
        self.trimmed_to(FeeCap::DEFAULT.most_fee(gas), base)
    }

    /// Like [`Self::for_gas`]. `accepted` is the highest fee per gas that the endpoint's cap allows.
    pub(crate) fn trimmed_to(self, accepted: u64, base: u128) -> Self {
        // A fee below the base fee would not be mined, while some endpoints accept a higher total.
        let least = u64::try_from(base).unwrap_or(u64::MAX).saturating_add(self.priority);
        Self { max: self.max.min(accepted.max(least)), ..self }
    }

    /// Whether this much gas would cost more than endpoints accept by default.
    #[must_use]
    pub fn are_too_dear_for(self, gas: u64) -> bool {
        self.max > FeeCap::DEFAULT.most_fee(gas)
    }

    /// Fees with which endpoints accept a replacement of `before`: both higher by `percent`, or in the last step as
    /// high as the ceiling allows. `None` when that is less than endpoints require.
    #[must_use]
    pub fn replacing(self, before: &Signed, gas: u64, percent: u64, ceiling: u64) -> Option<Self> {
        self.outbidding(before, FeeCap::DEFAULT.most_fee(gas), percent, ceiling)
    }

    /// Like [`Self::replacing`]. `accepted` is the highest fee per gas that the endpoint's cap allows.
    pub(crate) fn outbidding(self, before: &Signed, accepted: u64, percent: u64, ceiling: u64) -> Option<Self> {
        // A replacement that no endpoint accepts would be sent from then on instead of `before`. So the limit is
        // exceeded only if `before` cannot be mined.
        let ceiling = if self.max > accepted.max(before.max_fee) { ceiling } else { ceiling.min(accepted) };
        // Rounded up, and by at least one wei, because endpoints compare exactly.
        let bump = |fee: u64| fee.saturating_add((fee.saturating_mul(percent)).div_ceil(100).max(1));
        let max = self.max.max(bump(before.max_fee)).min(ceiling);
        let priority = self.priority.max(bump(before.priority_fee)).min(max);
        let enough = |now: u64, then: u64| u128::from(now) * 100 >= u128::from(then) * u128::from(LEAST_BUMP);
        (enough(max, before.max_fee) && enough(priority, before.priority_fee)).then_some(Self { max, priority })
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{B256, Bytes};

    use super::*;

    const GWEI: u64 = 1_000_000_000;

    fn signed(max_fee: u64, priority_fee: u64) -> Signed {
        Signed { hash: B256::ZERO, raw: Bytes::new(), max_fee, priority_fee, at_ms: 0, cancels: false }
    }

    #[test]
    fn fees_follow_the_base_fee_up_to_the_ceiling() {
        assert_eq!(Fees::now(100, 5, 1, 1_000), Fees { max: 205, priority: 5 });
        assert_eq!(Fees::now(900, 5, 10, 1_000), Fees { max: 1_000, priority: 10 });
        assert_eq!(Fees::now(u128::MAX, u64::MAX, 0, 7), Fees { max: 7, priority: 7 });
    }

    #[test]
    fn the_tip_matches_the_operations_payment() {
        let fees = Fees { max: 205, priority: 5 };
        assert_eq!(fees.within(Some(3), 1), Fees { max: 203, priority: 3 });
        assert_eq!(fees.within(Some(0), 2), Fees { max: 202, priority: 2 }, "less is not mined");
        assert_eq!([fees.within(Some(9), 1), fees.within(None, 1)], [fees; 2]);
    }

    #[test]
    fn fees_for_a_large_transaction_respect_the_nodes_total_fee_cap() {
        let offered = |gas, base: u64| {
            let base = u128::from(base * GWEI);
            Fees::now(base, GWEI, 0, u64::MAX).for_gas(gas, base).max
        };
        assert_eq!(offered(16_000_000, 30), 61 * GWEI, "the fee covers twice the base fee and the tip");
        assert_eq!(offered(16_000_000, 40), 62 * GWEI + GWEI / 2, "the whole transaction costs at most one coin");
        assert_eq!(offered(16_000_000, 70), 71 * GWEI, "the fee is never below the chain's current fee");
        assert_eq!(offered(21_000, 70), 141 * GWEI);
        let at = |base: u64| Fees { max: base * GWEI, priority: GWEI };
        assert!(at(63).are_too_dear_for(16_000_000) && !at(62).are_too_dear_for(16_000_000));
    }

    #[test]
    fn a_replacement_pays_enough_more_or_is_not_made() {
        let before = signed(200, 3);
        let now = Fees { max: 100, priority: 1 };
        assert_eq!(now.replacing(&before, 21_000, 15, 1_000), Some(Fees { max: 230, priority: 4 }));
        assert_eq!(
            Fees { max: 500, priority: 9 }.replacing(&before, 21_000, 15, 1_000),
            Some(Fees { max: 500, priority: 9 })
        );
        assert_eq!(
            now.replacing(&before, 21_000, 15, 229),
            Some(Fees { max: 229, priority: 4 }),
            "the fee stops at the ceiling"
        );
        assert_eq!(now.replacing(&before, 21_000, 15, 219), None, "nodes require a greater increase");
    }

    #[test]
    fn a_large_replacement_respects_the_nodes_total_fee_cap() {
        let again = |base: u64, before: u64, gas| {
            let now = Fees { max: base * GWEI + GWEI, priority: GWEI };
            now.replacing(&signed(before, GWEI), gas, 15, 200 * GWEI).map(|fees| fees.max)
        };
        let coin = 62 * GWEI + GWEI / 2;
        assert_eq!(again(40, 40 * GWEI, 16_000_000), Some(46 * GWEI));
        assert_eq!(again(40, 55 * GWEI, 16_000_000), Some(coin), "the whole transaction costs at most one coin");
        assert_eq!(again(40, coin, 16_000_000), None, "the accepted transaction is sent again instead");
        assert_eq!(again(70, coin, 16_000_000), Some(71_875_000_000), "the earlier transaction can no longer be mined");
        assert_eq!(again(70, 71_875_000_000, 16_000_000), None, "the earlier transaction can still be mined");
        assert_eq!(again(70, 71_875_000_000, 21_000), Some(82_656_250_000), "a cancellation costs little");
    }
}
