//! Caches all logs of recent blocks, against which answers are verified.

use std::collections::VecDeque;
use std::sync::Arc;

use alloy::primitives::B256;
use alloy::rpc::types::Log;
use parking_lot::Mutex;
use tokio::sync::OnceCell;

/// Blocks up to the anchor that are verified: far more than providers are late.
pub(crate) const RECENT: u64 = 64;
/// Cached blocks: the recent ones of several anchors.
const CACHED_BLOCKS: usize = 2 * RECENT as usize;
/// Size of the cached logs. The recent blocks of Ethereum need about half of it.
const CACHED_BYTES: usize = 64 << 20;

/// All logs of a block. `None` if the endpoint refuses both ways to get them; then its answers cannot be verified.
pub(crate) type AllLogs = Option<Arc<[Log]>>;

/// The complete logs of recent blocks, the oldest entry first.
#[derive(Debug, Default)]
pub(crate) struct BlockLogs(Mutex<VecDeque<(B256, Arc<OnceCell<Cached>>)>>);

#[derive(Debug)]
pub(crate) struct Cached {
    pub(crate) logs: AllLogs,
    bytes: usize,
}

impl Cached {
    pub(crate) fn new(logs: AllLogs) -> Self {
        Self { bytes: bytes_of(logs.as_deref().unwrap_or_default()), logs }
    }
}

/// The size of logs in memory.
pub(crate) fn bytes_of(logs: &[Log]) -> usize {
    logs.iter().map(|log| size_of::<Log>() + size_of_val(log.topics()) + log.data().data.len()).sum()
}

impl BlockLogs {
    /// Whether the endpoint has refused the logs of the last block that was fetched.
    pub(crate) fn are_refused(&self) -> bool {
        self.0.lock().iter().rev().find_map(|(_, entry)| entry.get()).is_some_and(|cached| cached.logs.is_none())
    }

    /// A block's entry, which concurrent searches share.
    pub(crate) fn entry(&self, block: B256) -> Arc<OnceCell<Cached>> {
        let mut entries = self.0.lock();
        if let Some((_, entry)) = entries.iter().find(|(hash, _)| *hash == block) {
            return entry.clone();
        }
        let size = |(_, entry): &(B256, Arc<OnceCell<Cached>>)| entry.get().map_or(0, |cached| cached.bytes);
        while entries.len() >= CACHED_BLOCKS || entries.iter().map(size).sum::<usize>() > CACHED_BYTES {
            entries.pop_front();
        }
        let entry = Arc::<OnceCell<Cached>>::default();
        entries.push_back((block, entry.clone()));
        entry
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_cache_is_bounded() {
        let cache = BlockLogs::default();
        for block in 0..=u8::MAX {
            cache.entry(B256::repeat_byte(block));
        }
        assert_eq!(cache.0.lock().len(), CACHED_BLOCKS);
        cache.entry(B256::repeat_byte(u8::MAX)).set(Cached { logs: None, bytes: CACHED_BYTES + 1 }).unwrap();
        cache.entry(B256::ZERO);
        assert_eq!(cache.0.lock().len(), 1);
    }
}
