//! Ties an operation's nonce to the executions on which its run was decided.
//!
//! The plan reads a lane's nonce to verify a workflow's executions, and the build stage reads it again for the operation.
//! A node that is importing a block may answer the second read from that block's state. The operation would then be valid
//! after an execution that the plan has not seen, and would pay its run again.

use std::collections::HashMap;

use alloy::primitives::{Address, U256};
use parking_lot::Mutex;

/// The number of operations in each lane whose executions a slot has read, by account and lane.
#[derive(Debug, Default)]
pub struct CheckedNonces(Mutex<HashMap<(Address, u32), u64>>);

impl CheckedNonces {
    /// Records a reading. A slot may read a lane twice, and the lower result counts.
    pub(crate) fn record(&self, account: Address, lane: u32, operations: u64) {
        self.0.lock().entry((account, lane)).and_modify(|known| *known = operations.min(*known)).or_insert(operations);
    }

    /// Whether an operation with this nonce would follow an execution that the slot has not read.
    pub(crate) fn is_ahead(&self, account: Address, lane: u32, nonce: U256) -> bool {
        self.0.lock().get(&(account, lane)).is_some_and(|operations| nonce.wrapping_to::<u64>() > *operations)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_nonce_may_not_exceed_the_lowest_reading_of_its_lane() {
        let checked = CheckedNonces::default();
        for operations in [3, 2, 3] {
            checked.record(Address::ZERO, 7, operations);
        }
        let is_ahead =
            |lane, sequence: u64| checked.is_ahead(Address::ZERO, lane, U256::from_limbs([sequence, 9, 9, 9]));
        assert_eq!([1, 2, 3].map(|sequence| is_ahead(7, sequence)), [false, false, true]);
        assert!(!is_ahead(8, 3), "no run in that lane depends on earlier ones");
    }
}
