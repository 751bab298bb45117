//! A shared map of bounded size, for values that can be computed or read again.

use std::collections::HashMap;
use std::hash::Hash;

use ditto_runtime::eviction::keep_most;
use parking_lot::Mutex;

/// Holds at most `MOST` entries. When it is full, a new key evicts a part of them.
#[derive(Debug)]
pub(crate) struct Cache<K, V, const MOST: usize>(Mutex<HashMap<K, V>>);

impl<K, V, const MOST: usize> Default for Cache<K, V, MOST> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Eq + Hash, V: Clone, const MOST: usize> Cache<K, V, MOST> {
    pub(crate) fn get(&self, key: &K) -> Option<V> {
        self.0.lock().get(key).cloned()
    }

    pub(crate) fn insert(&self, key: K, value: V) {
        self.update(key, |_| value);
    }

    /// Replaces a key's value with a function of the old one, which it returns.
    pub(crate) fn update(&self, key: K, new: impl FnOnce(Option<&V>) -> V) -> Option<V> {
        let mut all = self.0.lock();
        if all.len() >= MOST && !all.contains_key(&key) {
            let mut keep = keep_most();
            all.retain(|_, _| keep());
        }
        let value = new(all.get(&key));
        all.insert(key, value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_cache_evicts_only_for_a_new_key() {
        let cache = Cache::<u8, u8, 16>::default();
        let known = || (0..=16).filter_map(|key| cache.get(&key)).count();
        (0..16).for_each(|key| cache.insert(key, 1));
        assert_eq!(
            (cache.update(3, |old| old.map_or(0, |old| old + 1)), cache.get(&3), known()),
            (Some(1), Some(2), 16)
        );
        cache.insert(16, 1);
        assert_eq!((cache.get(&16), known()), (Some(1), 15));
    }
}
