//! Thresholds by voting power, or by seats of a committee ([`crate::committee`]), in integers.
//!
//! A verdict vector that approves a task needs strictly more than the approval fraction of the total power
//! (default: two thirds). One that only rejects needs at least the rejection fraction (default: one third). A rule
//! is valid only if the two exclude each other.

use serde::{Deserialize, Serialize};

/// The fractions of a task definition. Powers have at most 96 bits and fractions 32, so products fit 128 bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct QuorumRule {
    pub approve_numerator: u32,
    pub approve_denominator: u32,
    pub reject_numerator: u32,
    pub reject_denominator: u32,
}

impl Default for QuorumRule {
    fn default() -> Self {
        Self { approve_numerator: 2, approve_denominator: 3, reject_numerator: 1, reject_denominator: 3 }
    }
}

impl QuorumRule {
    /// Whether `signed` of `total` approves: strictly more than the fraction.
    #[must_use]
    pub fn approves(&self, signed: u128, total: u128) -> bool {
        total > 0 && signed * u128::from(self.approve_denominator) > total * u128::from(self.approve_numerator)
    }

    /// Whether `signed` of `total` rejects: at least the fraction.
    #[must_use]
    pub fn rejects(&self, signed: u128, total: u128) -> bool {
        total > 0 && signed * u128::from(self.reject_denominator) >= total * u128::from(self.reject_numerator)
    }

    /// Whether approval and rejection exclude each other, as a valid rule must guarantee.
    #[must_use]
    pub fn is_exclusive(&self) -> bool {
        let approve_num = u128::from(self.approve_numerator);
        let approve_den = u128::from(self.approve_denominator);
        let reject_num = u128::from(self.reject_numerator);
        let reject_den = u128::from(self.reject_denominator);
        let are_fractions = approve_den > 0
            && reject_den > 0
            && approve_num < approve_den
            && reject_num <= reject_den
            && reject_num > 0;
        // The two fractions add up to at least one.
        are_fractions && approve_num * reject_den + reject_num * approve_den >= approve_den * reject_den
    }
}

/// Governance's settings of a task definition: `TaskDefinition` in the AttestationCenter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TaskRule {
    /// The task definition's id.
    pub task_definition: u16,
    pub quorum: QuorumRule,
    /// Power that must have signed, whatever the fractions. The contract keeps it at 0 under a cap.
    pub minimum_power: u128,
    /// The cap: if more members are eligible, this many seats are drawn for every slot. 0: no cap.
    pub max_attesters: u16,
    /// Members with less power when the set froze do not count.
    pub minimum_attester_power: u128,
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn the_boundaries_are_exact() {
        let rule = QuorumRule::default();
        assert!(!rule.approves(2, 3), "exactly two thirds is not more than two thirds");
        assert!(rule.approves(3, 4));
        assert!(rule.rejects(1, 3), "exactly one third rejects");
        assert!(!rule.rejects(1, 4));
        assert!(!rule.approves(0, 0) && !rule.rejects(0, 0), "an empty set decides nothing");
    }

    proptest! {
        #[test]
        fn nothing_is_both_approved_and_rejected(total in 1u128..=u128::from(u64::MAX), part: u64, other: u64) {
            let rule = QuorumRule::default();
            prop_assert!(rule.is_exclusive());
            let approving = u128::from(part) % (total + 1);
            let rejecting = u128::from(other) % (total - approving + 1);
            prop_assert!(!(rule.approves(approving, total) && rule.rejects(rejecting, total)));
        }
    }
}
