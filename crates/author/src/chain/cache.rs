//! Lets the checks of one command share what they have found out about a block.
//!
//! The native client keeps the answers to single requests. This keeps the results of whole searches, including failed ones, which
//! the client would repeat. In WebAssembly, the client keeps nothing.
//!
//! A command holds the cache, and reads find it by their client and block. So a copy of a [`Network`] at another block
//! does not share it.

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use alloy::primitives::{Address, B256};
use ditto_chain::{LogFilter, Rpc};
use ditto_protocol::task::{Occurrence, WorkflowId};
use parking_lot::Mutex;

use crate::chain::network::Network;

/// Enough for an account with hundreds of versions. Further results are read each time.
const MAX_ENTRIES: usize = 4_096;

static OPEN: Mutex<Vec<Weak<Cache>>> = Mutex::new(Vec::new());

/// Names a result. Each variant has one type of value.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Key {
    Anchor,
    Modules,
    HasLists,
    HasPruned,
    Inputs,
    Moved(Occurrence),
    Published(WorkflowId),
    Publications(Address),
    Spent { account: Address, workflow: WorkflowId },
    BlockBefore(u64),
    BlockAfter { chain: u64, second: u64 },
    Events { chain: u64, filter: LogFilter },
    Logs { filter: LogFilter, pages: usize },
    FirstPage(LogFilter),
}

pub(crate) struct Cache {
    rpc: Arc<Rpc>,
    block: B256,
    entries: Mutex<BTreeMap<Key, Arc<dyn Any + Send + Sync>>>,
}

impl Cache {
    /// Results at the network's block, including failures, are kept until the last holder drops this.
    #[must_use]
    pub(crate) fn open(network: &Network) -> Arc<Self> {
        let mut open = OPEN.lock();
        open.retain(|cache| cache.strong_count() > 0);
        let is_same = |cache: &Arc<Self>| Arc::ptr_eq(&cache.rpc, &network.rpc) && cache.block == network.block.hash;
        if let Some(cache) = open.iter().filter_map(Weak::upgrade).find(is_same) {
            return cache;
        }
        let cache = Arc::new(Self { rpc: network.rpc.clone(), block: network.block.hash, entries: Mutex::default() });
        open.push(Arc::downgrade(&cache));
        cache
    }
}

/// A mutable value that the command's reads share. Its lock lets them extend it one after another.
pub(super) fn shared<T: Default + Send + 'static>(network: &Network, key: Key) -> Arc<futures::lock::Mutex<T>> {
    let cache = Cache::open(network);
    let mut entries = cache.entries.lock();
    if let Some(cached) = entries.get(&key).and_then(|entry| entry.clone().downcast().ok()) {
        return cached;
    }
    let value = Arc::<futures::lock::Mutex<T>>::default();
    if entries.len() < MAX_ENTRIES {
        entries.insert(key, value.clone());
    }
    value
}

/// The result of the command's first read with this key.
pub(super) async fn once<T: Clone + Send + 'static>(
    network: &Network,
    key: Key,
    read: futures::future::BoxFuture<'_, T>,
) -> T {
    let entry = shared::<Option<T>>(network, key);
    let mut cached = entry.lock().await;
    if let Some(cached) = cached.as_ref() {
        return cached.clone();
    }
    cached.insert(read.await).clone()
}
