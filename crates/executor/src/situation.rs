//! This executor's on-chain state at a block, read in one batch.

use alloy::primitives::{U64, U256};
use ditto_chain::{Anchor, Head, Request, RpcError, at};

use crate::batch::Method;
use crate::contracts::DittoEntryPoint::{
    Epoch, currentEpochCall, getAmountActiveWorkflowsCall, getAmountExecutorsCall, isActiveExecutorCall,
    isExecutorCall, isValidExecutorCall, nextEpochCall, takeoverAtCall,
};
use crate::contracts::fees::ProtocolFees::{ExecutionTerms, executionTermsCall};
use crate::node::Node;

/// An executor's role in the next block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// No role in this epoch: it is inactive, or waits for the next arrangement.
    NotExecutor,
    /// Another executor is on duty.
    Waiting,
    /// On duty in the next block and in the one after it, so that a transaction may miss one.
    OnDuty,
    /// On duty in the next block only: nothing new is sent.
    Ending,
}

impl Role {
    /// Whether the next block belongs to this executor's turn.
    pub(crate) fn has_turn(self) -> bool {
        matches!(self, Self::OnDuty | Self::Ending)
    }

    /// The log message for this role, as quoted in the operator's guide.
    #[must_use]
    pub fn said(self) -> &'static str {
        match self {
            Self::NotExecutor => "not executor",
            Self::Waiting => "Not my turn to execute",
            Self::OnDuty | Self::Ending => "My turn to execute",
        }
    }
}

/// A turn: the blocks for which one executor is on duty.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Slot {
    pub epoch: u32,
    pub first: u64,
    pub last: u64,
}

impl Slot {
    /// The first block of its second half.
    pub(crate) fn second_half(self) -> u64 {
        self.first + (self.last + 1 - self.first) / 2
    }
}

/// The state at a block.
#[derive(Clone, Debug)]
pub struct Situation {
    pub head: Head,
    pub role: Role,
    /// Whether the next arrangement counts this executor.
    pub active: bool,
    /// The signer's next nonce.
    pub nonce: u64,
    /// The signer's balance, in wei.
    pub balance: U256,
    /// The tip that the node suggests, in wei per gas.
    pub tip: u64,
    pub terms: ExecutionTerms,
    /// Number of active workflows.
    pub workflows: u64,
    /// Number of active executors.
    pub executors: u64,
    pub epoch: Epoch,
    /// The next epoch, if it is arranged.
    pub next: Epoch,
    /// How this executor can run workflows in the next block.
    pub(crate) method: Method,
}

impl Situation {
    /// Whether this executor may take over the next block's turn.
    pub(crate) fn may_take_over(&self) -> bool {
        matches!(self.method, Method::Takeover(_))
    }

    /// The next block's slot, counted from the epoch's start.
    #[must_use]
    pub fn slot(&self) -> u64 {
        let size = u64::from(self.epoch.blockSlotSize).max(1);
        (self.head.number + 1).saturating_sub(self.epoch.startBlock.to()) / size
    }

    /// The next block's epoch, and its slot in that epoch.
    pub(crate) fn turn(&self) -> (u32, u64) {
        let epoch = self.next_slot().epoch;
        (epoch, if epoch == self.epoch.number { self.slot() } else { 0 })
    }

    /// The slot of the next block, which may be the first one of the next epoch.
    #[must_use]
    pub fn next_slot(&self) -> Slot {
        let block = self.head.number + 1;
        let begins = self.next.number != 0 && self.next.startBlock.to::<u64>() <= block;
        let epoch = if begins { &self.next } else { &self.epoch };
        let start = epoch.startBlock.to::<u64>();
        let size = u64::from(epoch.blockSlotSize).max(1);
        let first = block - block.saturating_sub(start) % size;
        Slot { epoch: epoch.number, first, last: first + size - 1 }
    }

    /// Reads everything at this block, in one round trip.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn read(node: &Node, head: Head) -> Result<Self, RpcError> {
        let block = head.hash;
        let entry_point = node.entry_point;
        let on_duty =
            |ahead| isValidExecutorCall { blockNumber: U256::from(head.number + ahead), executor: node.signer };
        let requests = vec![
            node.call(entry_point, &isExecutorCall {}, block),
            node.call(entry_point, &isActiveExecutorCall { delegatedSigner: node.signer }, block),
            node.call(entry_point, &on_duty(1), block),
            node.call(entry_point, &on_duty(2), block),
            node.call(entry_point, &currentEpochCall {}, block),
            node.call(entry_point, &nextEpochCall {}, block),
            node.call(entry_point, &getAmountActiveWorkflowsCall {}, block),
            node.call(entry_point, &getAmountExecutorsCall {}, block),
            node.call(node.fees, &executionTermsCall {}, block),
            node.call(entry_point, &takeoverAtCall { blockNumber: U256::from(head.number + 1) }, block),
            Request::nonce(node.signer, at(block)).anchored(Anchor::Hash(block)),
            Request::balance(node.signer, at(block)).anchored(Anchor::Hash(block)),
            Request::suggested_tip(),
        ];
        let rpc = node.chain.rpc();
        let mut answers = rpc.ask_all(requests).await.into_iter();
        let mut next = || answers.next().unwrap_or_else(|| Err(RpcError::shape(rpc.chain(), "no answer")));
        let takes_part = rpc.returned::<isExecutorCall>(entry_point, next())?;
        let active = rpc.returned::<isActiveExecutorCall>(entry_point, next())?;
        let ahead = [
            rpc.returned::<isValidExecutorCall>(entry_point, next())?,
            rpc.returned::<isValidExecutorCall>(entry_point, next())?,
        ];
        Ok(Self {
            head,
            active,
            role: match (takes_part, ahead) {
                (_, [true, true]) => Role::OnDuty,
                (_, [true, false]) => Role::Ending,
                (true, _) => Role::Waiting,
                (false, _) => Role::NotExecutor,
            },
            epoch: rpc.returned::<currentEpochCall>(entry_point, next())?,
            next: rpc.returned::<nextEpochCall>(entry_point, next())?,
            workflows: rpc.returned::<getAmountActiveWorkflowsCall>(entry_point, next())?.saturating_to(),
            executors: rpc.returned::<getAmountExecutorsCall>(entry_point, next())?.saturating_to(),
            terms: rpc.returned::<executionTermsCall>(node.fees, next())?,
            method: match rpc.returned::<takeoverAtCall>(entry_point, next()) {
                Ok(takeover) if takeover.signer == node.signer && !node.signer.is_zero() => {
                    Method::Takeover(takeover.absent)
                }
                Ok(_) => Method::Capped,
                // The entry point of release 0.4 lacks the function.
                Err(RpcError::Reverted(_)) => Method::Uncapped,
                Err(error) => return Err(error),
            },
            nonce: rpc.decode::<U64>(Some(next()))?.to(),
            balance: rpc.decode(Some(next()))?,
            tip: suggested_tip(rpc.decode(Some(next())))?,
        })
    }
}

/// The tip that the node suggests. It is 0 if the node answers without one, so that the configured tip applies.
fn suggested_tip(answer: Result<U256, RpcError>) -> Result<u64, RpcError> {
    match answer {
        Ok(tip) => Ok(tip.saturating_to()),
        // Nodes that lack the method do not agree on an error code.
        Err(error @ (RpcError::Node { .. } | RpcError::Shape { .. })) => {
            tracing::debug!(%error, "the node suggests no tip; using the configured one");
            Ok(0)
        }
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unanswered_request_is_not_a_tip_of_zero() {
        assert_eq!(suggested_tip(Ok(U256::from(7))), Ok(7));
        let unsupported = RpcError::Node { chain: 1, code: -32_601, message: "method not found".into() };
        assert_eq!(suggested_tip(Err(unsupported)), Ok(0));
        let unanswered = RpcError::Transport { chain: 1, urls: "node.test".into(), cause: "timed out".into() };
        assert_eq!(suggested_tip(Err(unanswered.clone())), Err(unanswered));
    }
}
