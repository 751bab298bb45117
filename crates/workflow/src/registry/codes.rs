//! The state of following the registry, and the code of its workflows.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use alloy::primitives::{Address, B256, keccak256};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::{Batcher, LogPager, RpcError};
use ditto_protocol::task::WorkflowId;
use ditto_runtime::stage::Deadline;
use futures::StreamExt;

use super::audit::Audit;
use super::published::{Published, Workflow};
use super::store;

/// Codes fetched per request. They are large: a full batch would time out.
const CODES: usize = 8;

/// The state of following the registry.
pub struct Registry {
    pub(super) address: Address,
    pub(super) first_block: u64,
    pub(super) pager: LogPager,
    pub(super) audit: Audit,
    pub(super) published: Published,
    pub(super) store: Option<store::EventStore>,
    pub(super) codes: HashMap<B256, Arc<[u8]>>,
    /// The code last in force for workflows that follow a curator, by their own code hash.
    pub(super) followed: HashMap<B256, B256>,
}

/// Why code cannot be fetched.
#[derive(Clone, Debug, thiserror::Error)]
pub enum CodeError {
    #[error(transparent)]
    Rpc(#[from] RpcError),
    /// The endpoint returned other bytes than were published.
    #[error("the node gave code with hash {found} for {expected}")]
    Hash {
        /// The requested hash.
        expected: B256,
        /// The hash of the returned bytes.
        found: B256,
    },
    /// The endpoint did not answer in time.
    #[error("the code did not come in time")]
    Late,
}

impl Registry {
    /// The registry at this address, created in or after `first_block`.
    #[must_use]
    pub fn new(address: Address, first_block: u64) -> Self {
        Self {
            address,
            first_block,
            pager: LogPager::default(),
            audit: Audit::default(),
            published: Published::default(),
            store: None,
            codes: HashMap::new(),
            followed: HashMap::new(),
        }
    }

    /// The workflows that are published and not cancelled at the synced block.
    pub fn workflows(&self) -> impl Iterator<Item = &Arc<Workflow>> {
        self.published.workflows()
    }

    /// One of [`Self::workflows`].
    #[must_use]
    pub fn workflow(&self, id: WorkflowId) -> Option<&Arc<Workflow>> {
        self.published.get(id)
    }

    /// The workflows that were published or cancelled since the last call. `None` if any may have been: at first, and
    /// after a reorganisation.
    pub fn take_changes(&mut self) -> Option<Vec<WorkflowId>> {
        self.published.changed.replace(Vec::new())
    }

    /// The code of these hashes, each fetched once and checked. A code that cannot be fetched, or not before
    /// `until`, is an error of that code alone.
    pub async fn codes(
        &mut self,
        node: &Batcher,
        hashes: HashSet<B256>,
        block: B256,
        until: Deadline,
    ) -> HashMap<B256, Result<Arc<[u8]>, CodeError>> {
        let (known, missing): (Vec<_>, Vec<_>) = hashes.into_iter().partition(|hash| self.codes.contains_key(hash));
        let address = self.address;
        let fetched: Vec<_> = futures::stream::iter(missing)
            .map(|hash| async move {
                // After the deadline, do not load the endpoint, which must answer the next slot's requests.
                if until.expired() {
                    return (hash, Err(CodeError::Late));
                }
                let code = until.within(fetch(node, address, hash, block)).await;
                (hash, code.unwrap_or(Err(CodeError::Late)))
            })
            .buffer_unordered(CODES)
            .collect()
            .await;
        self.codes.extend(fetched.iter().filter_map(|(hash, code)| Some((*hash, code.as_ref().ok()?.clone()))));
        let known = known.into_iter().filter_map(|hash| Some((hash, Ok(self.codes.get(&hash)?.clone()))));
        known.chain(fetched).collect()
    }

    /// Whether [`Self::codes`] needs no request for this hash.
    #[must_use]
    pub fn has_code(&self, hash: B256) -> bool {
        self.codes.contains_key(&hash)
    }

    /// Drops code that no published workflow uses.
    pub fn forget_unused_code(&mut self) {
        let mut used: HashSet<_> = self.published.workflows().map(|workflow| workflow.code_hash).collect();
        self.followed.retain(|hash, _| used.contains(hash));
        used.extend(self.followed.values());
        self.codes.retain(|hash, _| used.contains(hash));
    }
}

async fn fetch(node: &Batcher, registry: Address, hash: B256, block: B256) -> Result<Arc<[u8]>, CodeError> {
    let call = WorkflowRegistry::codeOfCall { codeHash: hash };
    let bytes = node.call_at_node(registry, &call, block).await?;
    let found = keccak256(&bytes);
    if found != hash {
        return Err(CodeError::Hash { expected: hash, found });
    }
    Ok(bytes.to_vec().into())
}
