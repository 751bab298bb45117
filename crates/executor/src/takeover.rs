//! Decides when an executor takes over a turn that it is drawn for.
//!
//! The turn's own executor may be about to run the same workflows, and the later transaction would revert at its sender's
//! cost. So a workflow must have been due for a while.

use crate::contracts::Workflow;
use crate::packing::Success;
use crate::situation::Slot;

/// The wait is this part of a turn, and at least this many blocks: one to see the work, and one for a late transaction.
const PART_OF_TURN: u64 = 8;
const LEAST_BLOCKS: u64 = 2;

/// The workflows that were due at a block of a turn.
#[derive(Debug, Default)]
pub(crate) struct Overdue {
    first_seen: Option<(Slot, u64, Vec<Workflow>)>,
}

impl Overdue {
    /// Whether one of the workflows that are due at this block has waited long enough.
    pub(crate) fn has_waited(&mut self, turn: Slot, block: u64, due: &[Success]) -> bool {
        let is_same = |(seen_in, _, earlier): &(Slot, u64, Vec<Workflow>)| {
            *seen_in == turn && due.iter().any(|run| earlier.contains(&run.workflow))
        };
        let seen = self.first_seen.take().filter(is_same);
        let seen = seen.unwrap_or_else(|| (turn, block, due.iter().map(|run| run.workflow.clone()).collect()));
        let (_, since, _) = self.first_seen.insert(seen);
        block >= *since + ((turn.last + 1 - turn.first) / PART_OF_TURN).max(LEAST_BLOCKS)
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{Address, U256};

    use super::*;

    #[test]
    fn only_work_that_stays_due_leads_to_a_takeover() {
        let due = |id: u64| {
            let workflow = Workflow { vaultAddress: Address::ZERO, workflowId: U256::from(id) };
            [Success { workflow, gas_used: 1, gas_limit: 1 }]
        };
        let turn = Slot { epoch: 1, first: 0, last: 7 };
        let mut overdue = Overdue::default();
        assert!(!overdue.has_waited(turn, 2, &due(1)));
        assert!(!overdue.has_waited(turn, 3, &due(2)) && !overdue.has_waited(turn, 4, &due(2)));
        assert!(overdue.has_waited(turn, 5, &due(2)));
        assert!(!overdue.has_waited(Slot { first: 8, last: 15, ..turn }, 11, &due(2)));
    }
}
