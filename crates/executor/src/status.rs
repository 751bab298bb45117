//! An executor's status as read from the chain, for `ditto-operator status`, which may run on another machine.

use std::collections::BTreeSet;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, U256};
use alloy::sol_types::SolEvent;
use ditto_chain::{Head, LogEntry, LogFilter, Receipt, Request, RpcError};

use crate::contracts::DittoEntryPoint::{
    DittoEntryPointEpochArranged as Arranged, DittoEntryPointEpochBegun as Begun,
    DittoEntryPointExecuterRegister as Activated, DittoEntryPointExecuterUnregister as Deactivated,
    DittoEntryPointExecutorPaid as Paid, DittoEntryPointPrefundRefused as Refused,
    DittoEntryPointWorkflowFailed as Failed, getAssignedOperatorCall, stakeOfCall,
};
use crate::node::Node;
use crate::schedule;
use crate::situation::Situation;

/// Maximum number of recent transactions whose gas is summed.
const MAX_TRANSACTIONS: usize = 1_024;

/// An executor's status at a block.
#[derive(Clone, Debug)]
pub struct ExecutorStatus {
    pub now: Situation,
    /// The chain's current block; estimated from the clock while no block arrives.
    pub present: u64,
    /// The operator that delegated to this signer. `None` if there is none; the other fields are then irrelevant.
    pub operator: Option<Address>,
    /// Its delegated stake, as the contract weighs it.
    pub stake: Option<U256>,
    pub turns: Turns,
    pub money: Money,
}

/// Its slots in the present epoch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Turns {
    /// The first blocks of its own slots.
    pub own: Vec<u64>,
    /// Number of slots examined.
    pub of: u64,
    /// Blocks in a slot.
    pub size: u64,
}

/// Its income and costs in the current epoch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Money {
    /// Wei that the entry point paid.
    pub earned: U256,
    /// Wei for the gas of transactions that emitted entry point events: runs, epochs, activations.
    pub spent: U256,
    /// The last block in which it was paid.
    pub last_run: Option<u64>,
}

impl ExecutorStatus {
    /// Reads the status at this block. `present` differs from the head if this node is behind the chain.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn read(node: &Node, head: Head, present: u64) -> Result<Self, RpcError> {
        let now = Situation::read(node, head).await?;
        let (operator, stake) = operator_of(node, &head).await?.unzip();
        let mut turns = Turns::default();
        let mut money = Money::default();
        if now.epoch.number != 0 && operator.is_some() {
            turns = Turns::read(node, &now, present).await?;
            money = Money::read(node, &now).await?;
        }
        Ok(Self { now, present, operator, stake, turns, money })
    }

    /// The first block of its next slot in this epoch, or of the present one.
    #[must_use]
    pub fn next_turn(&self) -> Option<u64> {
        self.turns.own.iter().copied().find(|first| first + self.turns.size > self.present + 1)
    }

    /// Whether it is on duty in the next block.
    #[must_use]
    pub fn is_on_duty(&self) -> bool {
        self.next_turn().is_some_and(|first| first <= self.present + 1)
    }

    /// How many of its turns have passed since the newest block, by the clock.
    #[must_use]
    pub fn passed(&self) -> usize {
        let last_blocks = self.turns.own.iter().map(|first| first + self.turns.size - 1);
        last_blocks.filter(|last| *last > self.now.head.number && *last <= self.present).count()
    }
}

impl Turns {
    async fn read(node: &Node, now: &Situation, present: u64) -> Result<Self, RpcError> {
        let size = u64::from(now.epoch.blockSlotSize).max(1);
        let start = now.epoch.startBlock.to::<u64>();
        let blocks = u64::from(now.epoch.epochSize.to::<u32>());
        // For a longer epoch, report only the slots around the current one.
        let before = ((present + 1).saturating_sub(start) / size).saturating_sub(schedule::MOST / 2);
        let first = start + before * size;
        // An epoch goes on until the next one begins.
        let end = (start + blocks).max(present + 2).min(first + schedule::MOST * size);
        let own = schedule::own(node, &now.epoch, now.head.hash, first..end).await?;
        Ok(Self { own: own.iter().map(|own| own.first).collect(), of: (end - first).div_ceil(size), size })
    }
}

/// The operator that delegated to this signer, and its delegated stake as weighted by the contract.
///
/// # Errors
/// When the node does not answer.
pub async fn operator_of(node: &Node, head: &Head) -> Result<Option<(Address, U256)>, RpcError> {
    let operator = node.ask(&getAssignedOperatorCall { delegatedSigner: node.signer }, head.hash).await?;
    if operator.is_zero() {
        return Ok(None);
    }
    let stake = node.ask(&stakeOfCall { operator }, head.hash).await?;
    Ok(Some((operator, stake)))
}

impl Money {
    async fn read(node: &Node, now: &Situation) -> Result<Self, RpcError> {
        let head = BlockNumHash { number: now.head.number, hash: now.head.hash };
        let filter = |topics| LogFilter {
            address: vec![node.entry_point],
            topics,
            from: now.epoch.startBlock.to(),
            to: now.head.number,
        };
        let own = node.signer.into_word();
        let paid = node.chain.logs(head, &filter(vec![vec![Paid::SIGNATURE_HASH], vec![own]])).await?;
        // These events do not name their sender, so it is read from their transactions.
        let others = [Failed::SIGNATURE_HASH, Refused::SIGNATURE_HASH, Arranged::SIGNATURE_HASH, Begun::SIGNATURE_HASH];
        let others = node.chain.logs(head, &filter(vec![others.to_vec()])).await?;
        let presence = vec![vec![Activated::SIGNATURE_HASH, Deactivated::SIGNATURE_HASH], vec![own]];
        let presence = node.chain.logs(head, &filter(presence)).await?;
        let amount =
            |log: &LogEntry| Paid::decode_raw_log(&log.topics, &log.data).map_or(U256::ZERO, |paid| paid.amount);
        Ok(Self {
            earned: paid.iter().map(amount).fold(U256::ZERO, U256::saturating_add),
            last_run: paid.iter().map(|log| log.block_number).max(),
            spent: spent(node, paid.iter().chain(&others).chain(&presence)).await?,
        })
    }
}

/// The total cost of the signer's transactions among these logs.
async fn spent(node: &Node, logs: impl Iterator<Item = &LogEntry>) -> Result<U256, RpcError> {
    let transactions: BTreeSet<_> = logs.map(|log| (log.block_number, log.transaction_hash)).collect();
    let latest = transactions.iter().rev().take(MAX_TRANSACTIONS);
    let requests = latest.map(|(_, hash)| Request::receipt(*hash)).collect();
    let receipts: Vec<Receipt> = node.chain.rpc().ask_for_all(requests).await?;
    Ok(receipts.iter().filter(|receipt| receipt.from == node.signer).map(Receipt::fee).sum())
}
