//! The recent pins or heads on which calls run, with their loaded state.

use std::collections::VecDeque;
use std::sync::Arc;

use alloy::primitives::B256;
use parking_lot::Mutex;

use super::pinned::Pinned;
use super::recent::Recent;

/// The last pins, or the last heads.
pub(super) struct Blocks {
    most: usize,
    recent: Arc<Recent>,
    /// The number of the newest one, and the blocks.
    last: Mutex<(u64, VecDeque<Arc<Pinned>>)>,
}

impl Blocks {
    /// Keeps `most` blocks, and prefetches a limited number of state entries for each.
    pub(crate) fn new(most: usize, keys: usize) -> Self {
        Self { most, recent: Arc::new(Recent::new(keys)), last: Mutex::default() }
    }

    /// Adds a block; `None` if it is known.
    pub(crate) fn add(&self, hash: B256) -> Option<Arc<Pinned>> {
        let mut last = self.last.lock();
        if last.1.iter().any(|pinned| pinned.hash == hash) {
            return None;
        }
        last.0 += 1;
        let pinned = Arc::new(Pinned::new(hash, last.0, self.recent.clone()));
        last.1.push_back(pinned.clone());
        if last.1.len() > self.most {
            last.1.pop_front();
        }
        Some(pinned)
    }

    pub(crate) fn get(&self, hash: B256) -> Option<Arc<Pinned>> {
        self.last.lock().1.iter().find(|pinned| pinned.hash == hash).cloned()
    }

    /// Whether the block is of this kind.
    pub(crate) fn has(&self, pinned: &Pinned) -> bool {
        Arc::ptr_eq(&self.recent, &pinned.recent)
    }

    /// Discards the state of these blocks, because the node returned false state.
    pub(crate) fn forget(&self) {
        self.last.lock().1.iter().for_each(|pinned| pinned.forget());
    }
}
