//! The JavaScript that sources compile to, for runs without a template. An entry takes kilobytes where a template takes
//! a megabyte, and serves all workers.
//!
//! The host never parses it. A source that compromises the compiler can affect only runs of the same source.

use std::{
    collections::BTreeMap,
    hash::{BuildHasher, RandomState},
    sync::Arc,
};

use parking_lot::Mutex;

/// The source and its nesting limit.
type Key = (Arc<[u8]>, u32);

/// An entry's share of the map, and the headers of its allocations.
const ENTRY_BYTES: u64 = 128;

pub(crate) struct CodeCache {
    budget: u64,
    hasher: RandomState,
    stored: Mutex<Stored>,
}

#[derive(Default)]
struct Stored {
    by_hash: BTreeMap<u64, Entry>,
    bytes: u64,
}

struct Entry {
    key: Key,
    javascript: Arc<str>,
}

impl Entry {
    fn bytes(&self) -> u64 {
        ENTRY_BYTES + (self.key.0.len() + self.javascript.len()) as u64
    }
}

pub(crate) enum Cached {
    Hit(Arc<str>),
    Miss(Vacancy),
}

/// The place for one source's JavaScript.
pub(crate) struct Vacancy {
    cache: Arc<CodeCache>,
    hash: u64,
    key: Key,
}

impl CodeCache {
    /// `budget` is in bytes, sources included.
    pub(crate) fn new(budget: u64) -> Arc<CodeCache> {
        Arc::new(CodeCache { budget, hasher: RandomState::new(), stored: Mutex::default() })
    }

    pub(crate) fn lookup(self: &Arc<Self>, code: &Arc<[u8]>, nesting: u32) -> Cached {
        let key = (code.clone(), nesting);
        let hash = self.hasher.hash_one(&key);
        match self.stored.lock().by_hash.get(&hash) {
            Some(entry) if entry.key == key => Cached::Hit(entry.javascript.clone()),
            _ => Cached::Miss(Vacancy { cache: self.clone(), hash, key }),
        }
    }
}

impl Vacancy {
    /// Evicts at random: scripts run in turn, so the least recently used one would always be the next to run.
    pub(crate) fn fill(self, javascript: &str) {
        let Vacancy { cache, hash, key } = self;
        let entry = Entry { key, javascript: javascript.into() };
        if javascript.is_empty() || entry.bytes() > cache.budget {
            return;
        }
        let Stored { by_hash, bytes } = &mut *cache.stored.lock();
        *bytes += entry.bytes();
        *bytes -= by_hash.remove(&hash).map_or(0, |replaced| replaced.bytes());
        while *bytes > cache.budget {
            let from = RandomState::new().hash_one(hash);
            let Some((&victim, _)) = by_hash.range(from..).next().or(by_hash.first_key_value()) else { break };
            *bytes -= by_hash.remove(&victim).map_or(0, |evicted| evicted.bytes());
        }
        by_hash.insert(hash, entry);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs this many scripts once each, and counts those that did not compile.
    fn hits(cache: &Arc<CodeCache>, scripts: u32, nesting: u32) -> u32 {
        let mut hits = 0;
        for number in 0..scripts {
            let (source, javascript) = (format!("{number:0436}"), format!("{number:436}"));
            match cache.lookup(&source.as_bytes().into(), nesting) {
                Cached::Hit(cached) => {
                    assert_eq!(*cached, javascript);
                    hits += 1;
                }
                Cached::Miss(vacancy) => vacancy.fill(&javascript),
            }
        }
        hits
    }

    #[test]
    fn scripts_that_fit_compile_once_per_nesting_limit() {
        let cache = CodeCache::new(10_000_000);
        assert_eq!([256, 256, 16].map(|nesting| hits(&cache, 10_000, nesting)), [0, 10_000, 0]);
    }

    #[test]
    fn a_few_scripts_too_many_leave_most_cached() {
        let cache = CodeCache::new(1_000_000);
        hits(&cache, 1_100, 256);
        assert!(hits(&cache, 1_100, 256) > 550);
        assert_eq!(cache.stored.lock().by_hash.len(), 1_000);
    }
}
