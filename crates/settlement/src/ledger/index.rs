//! The in-memory index of open batches: their nonces, and when they expire.

use std::collections::{BTreeSet, HashMap};

use ditto_protocol::proposal::BatchId;

use crate::batch::{AccountNonce, PartId};

/// Bounded by the `batches` table on disk.
#[derive(Default)]
pub(super) struct Index {
    /// The open parts, by the last second of their validity.
    pub by_end: BTreeSet<(u64, PartId)>,
    /// The chain executes one operation per nonce, so its holders compete.
    pub by_nonce: HashMap<AccountNonce, BTreeSet<(BatchId, u16)>>,
    nonces: HashMap<(BatchId, u16), AccountNonce>,
    /// When each open part expires, and how many of its tasks are open.
    open: HashMap<PartId, (u64, usize)>,
}

impl Index {
    pub fn add(&mut self, id: PartId, end: u64, index: u16, nonce: AccountNonce) {
        if self.by_nonce.entry(nonce).or_default().insert((id.batch, index)) {
            self.nonces.insert((id.batch, index), nonce);
            self.by_end.insert((end, id));
            self.open.entry(id).or_insert((end, 0)).1 += 1;
        }
    }

    pub fn remove(&mut self, id: PartId, index: u16) {
        let Some(nonce) = self.nonces.remove(&(id.batch, index)) else { return };
        if let Some(holders) = self.by_nonce.get_mut(&nonce) {
            holders.remove(&(id.batch, index));
            if holders.is_empty() {
                self.by_nonce.remove(&nonce);
            }
        }
        // A part is open while one of its tasks is.
        if let Some((end, tasks)) = self.open.get_mut(&id) {
            *tasks = tasks.saturating_sub(1);
            if *tasks == 0 {
                self.by_end.remove(&(*end, id));
                self.open.remove(&id);
            }
        }
    }
}
