//! Detects executors that left a turn idle. Operators certify these verdicts about each other's executors.
//!
//! Each operator judges from its own checks ([`Records`]), which differ slightly when a block arrives late or a
//! process restarts. The criteria are therefore coarse. A turn was left idle if
//!
//! - the same workflow was due in every check of the turn's second half;
//! - its executor attempted no run in that half;
//! - another executor ran the workflow later, which shows that the run would have paid.
//!
//! The last two follow from the chain. Reasons: `docs/spec/decisions/0021-operators-certify-idle-executors.md`.
//!
//! An operator judges a turn only if it checked at least half of the blocks in its second half, and retries a verdict
//! for 2,048 blocks.

use std::collections::BTreeSet;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, U256};
use alloy::sol_types::SolEvent;
use ditto_chain::{Batcher, LogEntry, LogFilter, RpcError};
use ditto_daemon::store::StoreError;

use crate::checks::{Check, Records};
use crate::contracts::DittoEntryPoint::{
    DittoEntryPointPrefundRefused as Refused, DittoEntryPointWorkflowFailed as Failed,
    DittoEntryPointWorkflowSuccess as Succeeded,
};
use crate::situation::Slot;

/// Blocks for which a turn can be judged: several operator rounds, plus time for others to run the skipped workflows.
const WINDOW_BLOCKS: u64 = 2_048;
/// Maximum number of verdicts at a time. Each costs a transaction.
const MAX_VERDICTS: usize = 8;
/// Maximum number of skipped workflows to search for in later blocks. One is enough for a verdict.
const MAX_SEARCHED_WORKFLOWS: usize = 64;

/// An operator whose executor left a turn idle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Idle {
    pub epoch: u32,
    pub operator: Address,
}

/// Why turns cannot be judged at the moment.
#[derive(Debug, thiserror::Error)]
pub enum JudgeError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Rpc(#[from] RpcError),
}

/// Finds the operators whose executors left a turn idle, among the turns that ended before the final block `until`.
///
/// # Errors
/// When the records cannot be read, or the node does not answer.
pub async fn idle(
    records: &Records,
    chain: &Batcher,
    entry_point: Address,
    until: BlockNumHash,
) -> Result<BTreeSet<Idle>, JudgeError> {
    let checks = records.between(until.number.saturating_sub(WINDOW_BLOCKS), until.number).await?;
    let halves: Vec<SecondHalf> =
        checks.chunk_by(|one, next| one.slot == next.slot).filter_map(SecondHalf::from_checks).collect();
    let mut idle = BTreeSet::new();
    for half in halves {
        let found = Idle { epoch: half.slot.epoch, operator: half.operator };
        if idle.len() < MAX_VERDICTS && !idle.contains(&found) && half.was_idle(chain, entry_point, until).await? {
            idle.insert(found);
        }
    }
    Ok(idle)
}

/// The second half of a turn, throughout which a workflow was due.
#[derive(Clone, Debug, PartialEq, Eq)]
struct SecondHalf {
    slot: Slot,
    /// Its first block.
    from: u64,
    operator: Address,
    due: BTreeSet<(Address, U256)>,
}

impl SecondHalf {
    /// Builds it from a turn's checks. `None` if no workflow was due throughout, if the executor changed or none was on
    /// duty, or if fewer than half of the blocks were checked.
    fn from_checks(turn: &[Check]) -> Option<Self> {
        let slot = turn.first()?.slot;
        let from = slot.second_half();
        let checks = &turn[turn.partition_point(|check| check.block < from)..];
        let operator = checks.first()?.operator;
        let has_one_operator = !operator.is_zero() && checks.iter().all(|check| check.operator == operator);
        if !has_one_operator || checks.len() as u64 * 2 < slot.last + 1 - from {
            return None;
        }
        let due =
            |check: &Check| check.due.iter().map(|one| (one.vaultAddress, one.workflowId)).collect::<BTreeSet<_>>();
        let due = checks.iter().map(due).reduce(|all, next| &all & &next)?;
        (!due.is_empty()).then_some(Self { slot, from, operator, due })
    }

    /// Whether the chain shows no attempt by this executor, and a later success by another one.
    async fn was_idle(&self, chain: &Batcher, entry_point: Address, until: BlockNumHash) -> Result<bool, RpcError> {
        if self.slot.last >= until.number {
            return Ok(false);
        }
        let address = vec![entry_point];
        // The executor on duty emits these events, or one that took its turn over. Either prevents a verdict.
        let topics = vec![vec![Succeeded::SIGNATURE_HASH, Failed::SIGNATURE_HASH, Refused::SIGNATURE_HASH]];
        let attempts = LogFilter { address: address.clone(), topics, from: self.from, to: self.slot.last };
        if !chain.logs(until, &attempts).await?.is_empty() {
            return Ok(false);
        }
        if ditto_chain::has_pruned_logs(chain.rpc(), self.from, until.number).await? {
            return Ok(false);
        }
        let vaults = self.due.iter().take(MAX_SEARCHED_WORKFLOWS).map(|(vault, _)| vault.into_word()).collect();
        let topics = vec![vec![Succeeded::SIGNATURE_HASH], vaults];
        let later = LogFilter { address, topics, from: self.slot.last + 1, to: until.number };
        let later = chain.logs(until, &later).await?;
        Ok(later.iter().filter_map(succeeded_workflow).any(|workflow| self.due.contains(&workflow)))
    }
}

fn succeeded_workflow(log: &LogEntry) -> Option<(Address, U256)> {
    Succeeded::decode_raw_log(&log.topics, &log.data).ok().map(|event| (event.vault, event.workflowId))
}

#[cfg(test)]
mod tests {
    use alloy::primitives::B256;

    use super::*;
    use crate::contracts::Workflow;

    const SLOT: Slot = Slot { epoch: 3, first: 100, last: 109 };
    const OPERATOR: Address = Address::repeat_byte(1);

    /// A check of a block at which these workflows were due.
    fn check(block: u64, due: &[u64]) -> Check {
        let workflow = |id: &u64| Workflow { vaultAddress: Address::repeat_byte(9), workflowId: U256::from(*id) };
        let due = due.iter().map(workflow).collect();
        let executor = Address::repeat_byte(2);
        Check { block, parent: B256::ZERO, slot: SLOT, executor, operator: OPERATOR, due }
    }

    fn due(half: Option<SecondHalf>) -> Option<Vec<u64>> {
        Some(half?.due.into_iter().map(|(_, id)| id.to()).collect())
    }

    #[test]
    fn workflows_due_throughout_the_second_half_count() {
        let whole: Vec<Check> = (100..110).map(|block| check(block, if block < 105 { &[] } else { &[1, 2] })).collect();
        assert_eq!(due(SecondHalf::from_checks(&whole)), Some(vec![1, 2]));
        let mut late = whole.clone();
        late[5] = check(105, &[2]);
        assert_eq!(due(SecondHalf::from_checks(&late)), Some(vec![2]), "the first one was not due yet");
        late[9] = check(109, &[]);
        assert_eq!(due(SecondHalf::from_checks(&late)), None, "it has run, or waits for something");
    }

    /// Operators with slightly different checks must reach the same verdict.
    #[test]
    fn some_missing_checks_change_nothing() {
        let of = |blocks: &[u64]| {
            SecondHalf::from_checks(&blocks.iter().map(|block| check(*block, &[7])).collect::<Vec<_>>())
        };
        let whole = of(&[100, 101, 102, 103, 104, 105, 106, 107, 108, 109]);
        assert!(whole.is_some());
        assert_eq!(of(&[105, 107, 109]), whole);
        assert_eq!(of(&[103, 104, 106, 107, 108]), whole);
        assert_eq!(of(&[100, 101, 102, 103, 104, 108, 109]), None, "too few to judge");
        assert_eq!(of(&[100, 101]), None);
    }

    #[test]
    fn an_executor_not_on_duty_to_the_end_is_not_judged() {
        let mut turn: Vec<Check> = (100..110).map(|block| check(block, &[7])).collect();
        turn[8] = Check { operator: Address::ZERO, executor: Address::ZERO, ..check(108, &[]) };
        assert_eq!(SecondHalf::from_checks(&turn), None);
    }
}
