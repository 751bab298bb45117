//! The recent pins or heads on which calls run, with their loaded state.

use std::collections::VecDeque;
use std::sync::Arc;

use alloy::primitives::B256;
use parking_lot::Mutex;

use super::pinned::Pinned;
use super::recent::Recent;

/// The last pins, or the last heads.
pub(super) struct Blocks {
    capacity: usize,
    recent: Arc<Recent>,
    kept: Mutex<Kept>,
}

#[derive(Default)]
struct Kept {
    /// How many blocks were ever added. That is the newest one's [`Pinned::number`].
    added: u64,
    /// The oldest first.
    blocks: VecDeque<Arc<Pinned>>,
}

impl Blocks {
    /// Keeps `capacity` blocks, and prefetches a limited number of state entries for each.
    pub(crate) fn new(capacity: usize, keys: usize) -> Self {
        Self { capacity, recent: Arc::new(Recent::new(keys)), kept: Mutex::default() }
    }

    /// Adds a block; `None` if it is known.
    pub(crate) fn add(&self, hash: B256) -> Option<Arc<Pinned>> {
        let mut kept = self.kept.lock();
        if kept.blocks.iter().any(|pinned| pinned.hash == hash) {
            return None;
        }
        kept.added += 1;
        let pinned = Arc::new(Pinned::new(hash, kept.added, self.recent.clone()));
        kept.blocks.push_back(pinned.clone());
        if kept.blocks.len() > self.capacity {
            kept.blocks.pop_front();
        }
        Some(pinned)
    }

    pub(crate) fn get(&self, hash: B256) -> Option<Arc<Pinned>> {
        self.kept.lock().blocks.iter().find(|pinned| pinned.hash == hash).cloned()
    }

    /// Whether the block was added here, which tells a pin from a head.
    pub(crate) fn has(&self, pinned: &Pinned) -> bool {
        Arc::ptr_eq(&self.recent, &pinned.recent)
    }

    /// Discards the state of these blocks, because the node returned false state.
    pub(crate) fn discard(&self) {
        for pinned in &self.kept.lock().blocks {
            pinned.discard();
        }
    }
}
