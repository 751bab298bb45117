//! A short test of whether an endpoint has the registry's oldest events, for `doctor`.

use alloy::eips::BlockNumHash;
use alloy::primitives::B256;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowPublished;
use ditto_chain::{Batcher, LogFilter, Pager, RpcError};

use super::Registry;
use super::audit::published_count;

/// Pages that are searched for the first publication, which may come long after the registry's creation.
const PAGES: usize = 16;

/// The result of [`Registry::probe`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FirstEvents {
    /// The endpoint returns the first publication, or there is none.
    Present,
    /// The endpoint has pruned the first publication, or that is older than the first block.
    Missing,
    /// The endpoint answers, but the searched blocks have no publication.
    NotReached { searched_to: u64 },
}

impl Registry {
    /// Reads logs from the first block on, until the first publication.
    ///
    /// # Errors
    /// When the endpoint does not return them.
    pub async fn probe(self, node: &Batcher, head: BlockNumHash) -> Result<FirstEvents, RpcError> {
        let is_empty = published_count(node, self.address, head.hash).await? == 0;
        let topics = vec![vec![WorkflowPublished::SIGNATURE_HASH]];
        let mut filter = LogFilter { address: vec![self.address], topics, from: self.first_block, to: head.number };
        let mut pager = Pager::limited(PAGES);
        while pager.pages() < PAGES && filter.from <= head.number {
            let page = pager.first(node.rpc(), head, &filter).await?;
            match page.logs.first().and_then(|log| log.topics().get(1)) {
                Some(id) if *id == B256::with_last_byte(1) => return Ok(FirstEvents::Present),
                Some(_) => return Ok(FirstEvents::Missing),
                None if is_empty => break,
                None => filter.from = page.to + 1,
            }
        }
        Ok(if is_empty {
            FirstEvents::Present
        } else if filter.from > head.number {
            FirstEvents::Missing
        } else {
            FirstEvents::NotReached { searched_to: filter.from - 1 }
        })
    }
}
