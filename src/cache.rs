//! A shared map of bounded size, for values that can be computed or read again.

use std::collections::HashMap;
use std::hash::Hash;

use ditto_runtime::eviction::keep_most;
use parking_lot::Mutex;

/// Holds at most `CAPACITY` entries. When it is full, a new key evicts a part of them.
#[derive(Debug)]
pub(crate) struct Cache<K, V, const CAPACITY: usize>(Mutex<HashMap<K, V>>);

impl<K, V, const CAPACITY: usize> Default for Cache<K, V, CAPACITY> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Eq + Hash, V: Clone, const CAPACITY: usize> Cache<K, V, CAPACITY> {
    pub(crate) fn get(&self, key: &K) -> Option<V> {
        self.0.lock().get(key).cloned()
    }

    pub(crate) fn insert(&self, key: K, value: V) {
        self.update(key, |_| value);
    }

    /// Replaces a key's value with a function of the old value. Returns the old value.
    pub(crate) fn update(&self, key: K, new: impl FnOnce(Option<&V>) -> V) -> Option<V> {
        let mut entries = self.0.lock();
        if entries.len() >= CAPACITY && !entries.contains_key(&key) {
            let mut keep = keep_most();
            entries.retain(|_, _| keep());
        }
        let value = new(entries.get(&key));
        entries.insert(key, value)
    }

    /// Changes a key's value if it has one, and returns the new value.
    pub(crate) fn modify(&self, key: &K, change: impl FnOnce(&mut V)) -> Option<V> {
        let mut entries = self.0.lock();
        let value = entries.get_mut(key)?;
        change(value);
        Some(value.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_cache_evicts_only_for_a_new_key() {
        let cache = Cache::<u8, u8, 16>::default();
        let known = || (0..=16).filter_map(|key| cache.get(&key)).count();
        for key in 0..16 {
            cache.insert(key, 1);
        }
        assert_eq!(
            (cache.update(3, |old| old.map_or(0, |old| old + 1)), cache.get(&3), known()),
            (Some(1), Some(2), 16)
        );
        cache.insert(16, 1);
        assert_eq!((cache.get(&16), known()), (Some(1), 15));
    }
}
