//! An executor's own turns, as the contract has drawn them.
//!
//! Turns are known in advance until the next epoch begins. While no block arrives, because a node is frozen or down,
//! passed turns are estimated from the clock. They are counted exactly once blocks resume.

use std::ops::Range;

use alloy::primitives::{B256, U256};
use ditto_chain::RpcError;

use crate::contracts::DittoEntryPoint::{Epoch, isValidExecutorCall};
use crate::node::Node;
use crate::situation::Situation;

/// Maximum number of slots queried at once. After a longer outage, only the latest ones count.
pub const MOST: u64 = 2_048;

/// One of this executor's turns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OwnTurn {
    /// Its epoch, and the slot in it.
    pub slot: (u32, u64),
    /// Its first block.
    pub first: u64,
    /// Its last block.
    pub last: u64,
}

/// The epoch's slots that begin in this block range. The range must start at a slot boundary.
fn slots(epoch: &Epoch, blocks: Range<u64>) -> impl Iterator<Item = OwnTurn> {
    let number = epoch.number;
    let start = epoch.startBlock.to::<u64>();
    let size = u64::from(epoch.blockSlotSize);
    // Before the first epoch there are none.
    let count = if size == 0 { 0 } else { blocks.end.saturating_sub(blocks.start).div_ceil(size) };
    (count.saturating_sub(MOST)..count).map(move |index| {
        let first = blocks.start + index * size;
        OwnTurn { slot: (number, first.saturating_sub(start) / size), first, last: first + size - 1 }
    })
}

/// The signer's turns among the slots that begin in these blocks, as the contract has them at the block `at`.
///
/// # Errors
/// When the node does not answer.
pub async fn own(node: &Node, epoch: &Epoch, at: B256, blocks: Range<u64>) -> Result<Vec<OwnTurn>, RpcError> {
    let slots: Vec<OwnTurn> = slots(epoch, blocks).collect();
    let is_on_duty =
        |slot: &OwnTurn| isValidExecutorCall { blockNumber: U256::from(slot.first), executor: node.signer };
    let requests = slots.iter().map(|slot| node.call(node.entry_point, &is_on_duty(slot), at)).collect();
    let mut own = Vec::new();
    for (slot, answer) in slots.into_iter().zip(node.chain.rpc().ask_all(requests).await) {
        if node.chain.rpc().returned::<isValidExecutorCall>(node.entry_point, answer)? {
            own.push(slot);
        }
    }
    Ok(own)
}

/// The signer's turns that passed between these two states without any block being seen. The contract keeps the
/// schedules of the current and the previous epoch.
///
/// # Errors
/// When the node does not answer.
pub async fn unseen(node: &Node, before: &Situation, now: &Situation) -> Result<Vec<OwnTurn>, RpcError> {
    let from = before.next_slot().last + 1;
    let to = now.next_slot().first;
    if from >= to {
        return Ok(Vec::new());
    }
    // An epoch begins at a slot boundary of the previous epoch.
    let begins = now.epoch.startBlock.to::<u64>().clamp(from, to);
    let mut unseen = own(node, &before.epoch, now.head.hash, from..begins).await?;
    unseen.extend(own(node, &now.epoch, now.head.hash, begins..to).await?);
    Ok(unseen)
}

#[cfg(test)]
mod tests {
    use alloy::primitives::Uint;

    use super::*;

    #[test]
    fn slots_are_counted_from_their_epoch_s_start() {
        let epoch = Epoch {
            number: 3,
            startBlock: Uint::from(100),
            blockSlotSize: 10,
            epochSize: Uint::from(50),
            seedBlock: Uint::ZERO,
            totalStake: Uint::ZERO,
            seed: B256::ZERO,
        };
        let of = |blocks| slots(&epoch, blocks).collect::<Vec<_>>();
        let last = OwnTurn { slot: (3, 3), first: 130, last: 139 };
        assert_eq!(of(120..131), [OwnTurn { slot: (3, 2), first: 120, last: 129 }, last]);
        assert_eq!(of(130..130), []);
        let long = of(100..100 + 10 * (MOST + 5));
        assert_eq!((long.len() as u64, long[0].slot), (MOST, (3, 5)), "the last ones");
        assert_eq!(slots(&Epoch { blockSlotSize: 0, ..epoch }, 0..9).count(), 0, "none has begun");
    }
}
