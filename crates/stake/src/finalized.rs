//! The block of L1 that belongs to a round.
//!
//! It is the last one at or before the round's time, so every operator finds the same block independently.
//! The round's time must be further in the past than L1 needs to finalize a block (up to 20 minutes on
//! Ethereum). An operator whose node has not finalized it abstains.

use alloy::eips::{BlockId, BlockNumHash};
use alloy::primitives::B256;
use ditto_chain::{Header, LATEST, Rpc, RpcError};

use crate::ReadError;

/// A finalized block of L1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct L1Block {
    pub number: u64,
    pub hash: B256,
    /// Unix time, in seconds.
    pub timestamp: u64,
}

impl From<Header> for L1Block {
    fn from(header: Header) -> Self {
        Self { number: header.number, hash: header.hash, timestamp: header.timestamp }
    }
}

impl L1Block {
    /// Reads the last finalized block.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn finalized(l1: &Rpc) -> Result<Self, RpcError> {
        Ok(l1.header(BlockId::finalized()).await?.into())
    }

    /// Reads the newest block.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn latest(l1: &Rpc) -> Result<Self, RpcError> {
        Ok(l1.header(LATEST).await?.into())
    }

    /// Reads a block by its number.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn read(l1: &Rpc, number: u64) -> Result<Self, RpcError> {
        Ok(l1.header(number.into()).await?.into())
    }
}

/// Finds the last block at or before this Unix time; the chain's first block when all are later.
///
/// # Errors
/// When the block is not final yet, when most endpoints have another one, or when there is no answer.
pub async fn finalized_at(l1: &Rpc, seconds: u64) -> Result<L1Block, ReadError> {
    let finalized = L1Block::finalized(l1).await?;
    if finalized.timestamp < seconds {
        return Err(ReadError::NotFinal { finalized: finalized.timestamp, needed: seconds });
    }
    let found = search(l1, finalized, seconds).await?;
    if l1.agree(BlockNumHash { number: found.number, hash: found.hash }).await {
        Ok(found)
    } else {
        Err(ReadError::Outvoted { number: found.number })
    }
}

/// Looks for the block backwards from `late`, in growing steps, and then between the last two steps.
async fn search(l1: &Rpc, late: L1Block, seconds: u64) -> Result<L1Block, RpcError> {
    if late.timestamp <= seconds {
        return Ok(late);
    }
    // `early` is at or before the time, `late` is after it.
    let mut late = late.number;
    let mut step = 1;
    let mut early = loop {
        let block = L1Block::read(l1, late.saturating_sub(step)).await?;
        if block.timestamp <= seconds || block.number == 0 {
            break block;
        }
        late = block.number;
        step = step.saturating_mul(2);
    };
    while early.number + 1 < late {
        let middle = L1Block::read(l1, early.number + (late - early.number) / 2).await?;
        if middle.timestamp <= seconds {
            early = middle;
        } else {
            late = middle.number;
        }
    }
    Ok(early)
}
