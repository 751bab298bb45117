//! Arranging and beginning epochs.
//!
//! These calls are unpaid, but new executors cannot join without them. The executor on duty sends them. If it does
//! not, the other executors rotate by block, so that they rarely send the same call twice.
//!
//! After an epoch, anybody calls `arrangeExecutors()`, which fixes the stakes and names the fourth block after the
//! call. Within 256 blocks, anybody calls `beginEpoch(header)` with that block's header, whose RANDAO value determines
//! the order. The new epoch starts with the next turn. An executor that `arrangeExecutors()` included in the current
//! epoch is active as soon as it activates. If governance shortens `epochSize`, that also ends a longer epoch.

use alloy::primitives::{Address, Bytes, U256, keccak256};
use alloy::rpc::types::Block;
use alloy::sol_types::SolCall;
use ditto_chain::{EthCall, Request, RpcError};

use crate::contracts::DittoEntryPoint::{arrangeExecutorsCall, beginEpochCall};
use crate::node::Node;
use crate::situation::Situation;

/// Number of recent blocks whose hashes the contract can read.
const BLOCKHASH_WINDOW: u64 = 256;
/// The start of an epoch that did not begin: the largest number of 40 bits.
const NOT_BEGUN: u64 = (1 << 40) - 1;
/// Blocks during which only the executor on duty sends the call.
const EXCLUSIVE_BLOCKS: u64 = 4;

/// The next call that an epoch needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Arrange,
    /// Submit the header of this block.
    Begin(u64),
}

/// The progress of the next epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// It can be arranged from this block on.
    NotOver(u64),
    /// This call has been due since this block.
    Due(Step, u64),
    /// The block whose RANDAO value draws its order does not exist yet.
    Drawing(u64),
    /// It starts with this block.
    Begun(u64),
}

impl Progress {
    /// Determines the progress as of the next block.
    #[must_use]
    pub fn of(now: &Situation) -> Self {
        let block = now.head.number + 1;
        let end = now.epoch.startBlock.to::<u64>() + u64::from(now.epoch.epochSize.to::<u32>());
        if now.next.number == 0 {
            return if block >= end { Self::Due(Step::Arrange, end) } else { Self::NotOver(end) };
        }
        let start = now.next.startBlock.to::<u64>();
        if start != NOT_BEGUN {
            return Self::Begun(start);
        }
        let seed = now.next.seedBlock.to::<u64>();
        if block > seed + BLOCKHASH_WINDOW {
            Self::Due(Step::Arrange, seed + BLOCKHASH_WINDOW + 1)
        } else if block > seed {
            Self::Due(Step::Begin(seed), seed + 1)
        } else {
            Self::Drawing(seed)
        }
    }
}

/// Slots since the epoch is over, while no other one has started. 0 before the first epoch.
#[must_use]
pub fn overdue_slots(now: &Situation) -> u64 {
    if now.epoch.number == 0 {
        return 0;
    }
    let slots_per_epoch = u64::from(now.epoch.epochSize.to::<u32>()) / u64::from(now.epoch.blockSlotSize).max(1);
    now.slot().saturating_sub(slots_per_epoch)
}

/// Whether this executor should send the call in the next block.
#[must_use]
pub fn is_ours(now: &Situation, since: u64, signer: Address) -> bool {
    let block = now.head.number + 1;
    if now.role.has_turn() {
        return true;
    }
    // Nobody is on duty before the first epoch.
    let late = now.epoch.number == 0 || block >= since + EXCLUSIVE_BLOCKS;
    let position = U256::from_be_bytes(keccak256(signer).0) % U256::from(now.executors.max(1));
    late && U256::from(block % now.executors.max(1)) == position
}

/// The call that a step needs.
///
/// # Errors
/// When the node does not answer, or its header does not have the block's hash.
pub async fn call(node: &Node, step: Step) -> Result<Bytes, RpcError> {
    let Step::Begin(number) = step else { return Ok(arrangeExecutorsCall {}.abi_encode().into()) };
    let chain = node.chain.rpc().chain();
    let block: Block = node.chain.rpc().ask_for(Request::block(number)).await?;
    let header = alloy::rlp::encode(&block.header.inner);
    if keccak256(&header) != block.header.hash {
        return Err(RpcError::shape(chain, format!("the header of block {number} has fields that are not known here")));
    }
    Ok(beginEpochCall { header: header.into() }.abi_encode().into())
}

/// The gas of a call. Unlike a run, these revert when they fail, so that nodes can estimate them.
///
/// # Errors
/// If the call would revert, because another executor sent it first.
pub async fn gas(node: &Node, data: &Bytes) -> Result<u64, RpcError> {
    let call = EthCall::new(node.entry_point, data.clone()).sent_by(node.signer);
    Ok(node.chain.rpc().estimate_gas(&call, None).await?.saturating_mul(5) / 4)
}
