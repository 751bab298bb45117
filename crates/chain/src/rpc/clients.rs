//! The RPC clients of a process, so that a reload can replace their endpoints.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::{ChainConfig, Rpc, RpcConfigError};

/// A process's clients, by chain. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Clients(pub(crate) Arc<Mutex<BTreeMap<u64, Arc<Rpc>>>>);

impl Clients {
    /// Creates and registers a chain's client.
    ///
    /// # Errors
    /// As [`Rpc::new`].
    pub fn start(&self, chain: u64, config: &ChainConfig) -> Result<Arc<Rpc>, RpcConfigError> {
        let rpc = Arc::new(Rpc::new(chain, config)?);
        self.0.lock().insert(chain, rpc.clone());
        Ok(rpc)
    }

    /// The client of a chain, if this process has one.
    #[must_use]
    pub fn of(&self, chain: u64) -> Option<Arc<Rpc>> {
        self.0.lock().get(&chain).cloned()
    }

    /// All clients.
    pub(crate) fn all(&self) -> Vec<Arc<Rpc>> {
        self.0.lock().values().cloned().collect()
    }
}
