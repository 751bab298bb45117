//! Fetches and keeps the code of published workflows.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use alloy::primitives::{Address, B256, keccak256};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::{Batcher, RpcError};
use ditto_daemon::stage::Deadline;
use futures::StreamExt;
use parking_lot::Mutex;

use super::Registry;

/// Codes fetched per request. They are large: a full batch would time out.
const CONCURRENT_FETCHES: usize = 8;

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

/// The cache of a registry's code. It is separate from [`Registry`], so that fetching code and reading events do not
/// wait for each other.
pub struct Codes {
    pub(super) registry: Address,
    by_hash: Mutex<HashMap<B256, Arc<[u8]>>>,
    /// The code last in force for workflows that follow a curator, by their own code hash.
    pub(super) followed: Mutex<HashMap<B256, B256>>,
}

impl Codes {
    pub(super) fn new(registry: Address) -> Self {
        Self { registry, by_hash: Mutex::default(), followed: Mutex::default() }
    }

    /// A handle to this registry's cache.
    #[must_use]
    pub fn from_registry(registry: &Registry) -> Arc<Self> {
        registry.codes.clone()
    }

    /// Whether this code needs no request.
    #[must_use]
    pub fn has(&self, hash: B256) -> bool {
        self.by_hash.lock().contains_key(&hash)
    }

    /// The code of these hashes, each fetched once and checked. A code that cannot be fetched, or not before
    /// `until`, is an error of that code alone.
    pub(super) async fn fetch(
        &self,
        node: &Batcher,
        hashes: HashSet<B256>,
        block: B256,
        until: Deadline,
    ) -> HashMap<B256, Result<Arc<[u8]>, CodeError>> {
        let (cached, missing): (Vec<_>, Vec<_>) = hashes.into_iter().partition(|hash| self.has(*hash));
        let address = self.registry;
        let fetched: Vec<_> = futures::stream::iter(missing)
            .map(|hash| async move {
                // After the deadline, do not load the endpoint, which must answer the next slot's requests.
                if until.expired() {
                    return (hash, Err(CodeError::Late));
                }
                let code = until.within(fetch(node, address, hash, block)).await;
                (hash, code.unwrap_or(Err(CodeError::Late)))
            })
            .buffer_unordered(CONCURRENT_FETCHES)
            .collect()
            .await;
        let mut codes = self.by_hash.lock();
        codes.extend(fetched.iter().filter_map(|(hash, code)| Some((*hash, code.as_ref().ok()?.clone()))));
        let cached = cached.into_iter().filter_map(|hash| Some((hash, Ok(codes.get(&hash)?.clone()))));
        cached.chain(fetched).collect()
    }
}

impl Registry {
    /// Drops code that no published workflow uses.
    pub fn forget_unused_code(&mut self) {
        let mut used: HashSet<_> = self.published.workflows().map(|workflow| workflow.code_hash).collect();
        let mut followed = self.codes.followed.lock();
        followed.retain(|hash, _| used.contains(hash));
        used.extend(followed.values());
        self.codes.by_hash.lock().retain(|hash, _| used.contains(hash));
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
