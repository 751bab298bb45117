//! The active workflows: loaded in pages at one block, and then updated from events.

use std::collections::BTreeSet;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, U256};
use alloy::sol_types::SolEvent;
use ditto_chain::{Heads, LogEntry, LogFilter, RpcError};

use crate::contracts::DittoEntryPoint::{
    DittoEntryPointCancelWorkflow as Cancelled, DittoEntryPointRegisterWorkflow as Registered, getActiveWorkflowsCall,
};
use crate::contracts::Workflow;
use crate::node::Node;
use crate::situation::Situation;

/// Workflows per page: 32 KB of an answer.
const PAGE_SIZE: u64 = 500;
/// Maximum number of blocks to catch up from events. After a longer gap, reloading the pages is faster.
const MAX_CATCH_UP_BLOCKS: u64 = 200;

/// The list as of a block.
#[derive(Debug, Default)]
pub struct Workflows {
    at: Option<BlockNumHash>,
    active: BTreeSet<(Address, U256)>,
}

impl Workflows {
    /// Brings the list to the situation's block.
    ///
    /// # Errors
    /// When the node does not answer. The next call continues.
    pub async fn follow(&mut self, node: &Node, heads: &Heads, now: &Situation, most: usize) -> Result<(), RpcError> {
        let head = BlockNumHash { number: now.head.number, hash: now.head.hash };
        let most = most as u64;
        match self.at {
            Some(at) if at == head => return Ok(()),
            Some(at)
                if now.workflows <= most
                    && at.number < head.number
                    && head.number - at.number <= MAX_CATCH_UP_BLOCKS =>
            {
                // Events can update the list only if its block was not reorganised away.
                let ancestor =
                    heads.latest().and_then(|latest| heads.followed_by(latest.number.checked_sub(at.number)?));
                if ancestor.is_some_and(|block| block.hash == at.hash) {
                    let filter = LogFilter {
                        address: vec![node.entry_point],
                        topics: vec![vec![Registered::SIGNATURE_HASH, Cancelled::SIGNATURE_HASH]],
                        from: at.number + 1,
                        to: head.number,
                    };
                    for log in node.chain.logs(head, &filter).await? {
                        self.apply(&log);
                    }
                    self.at = Some(head);
                    if self.active.len() as u64 == now.workflows {
                        return Ok(());
                    }
                    tracing::warn!(
                        followed = self.active.len(),
                        active = now.workflows,
                        "the node's events do not add up to the list of workflows; reading it again"
                    );
                }
            }
            _ => {}
        }
        self.read(node, head, now.workflows.min(most)).await?;
        if now.workflows > most {
            tracing::warn!(active = now.workflows, followed = most, "more workflows than this executor follows");
        }
        Ok(())
    }

    /// Reads all pages at the same block: cancelling moves workflows from one page to another.
    async fn read(&mut self, node: &Node, head: BlockNumHash, count: u64) -> Result<(), RpcError> {
        let page = |from: u64| getActiveWorkflowsCall {
            from: U256::from(from),
            to: U256::from((from + PAGE_SIZE).min(count)),
        };
        let step = usize::try_from(PAGE_SIZE).unwrap_or(usize::MAX);
        let pages = (0..count).step_by(step).map(|from| node.call(node.entry_point, &page(from), head.hash)).collect();
        let mut active = BTreeSet::new();
        for answer in node.chain.rpc().ask_all(pages).await {
            let page = node.chain.rpc().returned::<getActiveWorkflowsCall>(node.entry_point, answer)?;
            active.extend(page.into_iter().map(|workflow| (workflow.vaultAddress, workflow.workflowId)));
        }
        self.at = Some(head);
        self.active = active;
        Ok(())
    }

    fn apply(&mut self, log: &LogEntry) {
        if let Ok(event) = Registered::decode_raw_log(&log.topics, &log.data) {
            self.active.insert((event.vault, event.workflowId));
        } else if let Ok(event) = Cancelled::decode_raw_log(&log.topics, &log.data) {
            self.active.remove(&(event.vault, event.workflowId));
        }
    }

    /// All workflows, starting at a different index for each block, so that none is always last when not all fit.
    #[must_use]
    pub fn from_place(&self, block: u64) -> Vec<Workflow> {
        let first = usize::try_from(block.wrapping_mul(0x9e37_79b9_7f4a_7c15) % (self.active.len() as u64).max(1));
        let mut all: Vec<_> =
            self.active.iter().map(|&(vault, id)| Workflow { vaultAddress: vault, workflowId: id }).collect();
        all.rotate_left(first.unwrap_or_default());
        all
    }
}
