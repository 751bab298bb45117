//! Decides when an executor takes over a turn that it is drawn for.
//!
//! The turn's own executor may be about to run the same workflows, and the later transaction would revert at its sender's
//! cost. So a workflow must have been due for a while.

use crate::contracts::Workflow;
use crate::packing::Success;
use crate::situation::Slot;

/// A workflow must have been due for an eighth of the turn.
const TURN_DIVISOR: u64 = 8;
/// The shortest wait: one block to see the work, and one for a late transaction.
const MIN_WAIT_BLOCKS: u64 = 2;

/// Tracks for how long workflows have been due in another executor's turn.
#[derive(Debug, Default)]
pub(crate) struct Overdue {
    first_seen: Option<DueAt>,
}

/// The workflows that were due at a block of a turn.
#[derive(Debug)]
struct DueAt {
    turn: Slot,
    block: u64,
    workflows: Vec<Workflow>,
}

impl Overdue {
    /// Whether one of the workflows that are due at this block has waited long enough.
    pub(crate) fn has_waited(&mut self, turn: Slot, block: u64, due: &[Success]) -> bool {
        let is_still_due =
            |seen: &DueAt| seen.turn == turn && due.iter().any(|run| seen.workflows.contains(&run.workflow));
        let seen = match self.first_seen.take() {
            Some(seen) if is_still_due(&seen) => seen,
            _ => DueAt { turn, block, workflows: due.iter().map(|run| run.workflow.clone()).collect() },
        };
        let since = self.first_seen.insert(seen).block;
        let wait = ((turn.last + 1 - turn.first) / TURN_DIVISOR).max(MIN_WAIT_BLOCKS);
        block >= since + wait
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
