//! A shared map of bounded size, for values that can be computed or read again.

use std::hash::Hash;
use std::num::NonZeroUsize;

use lru::LruCache;
use parking_lot::Mutex;

/// When it is full, a new key evicts the one that was used least recently.
#[derive(Debug)]
pub struct Cache<K: Eq + Hash, V, const CAPACITY: usize>(Mutex<LruCache<K, V>>);

impl<K: Eq + Hash, V, const CAPACITY: usize> Default for Cache<K, V, CAPACITY> {
    fn default() -> Self {
        Self(Mutex::new(LruCache::sparse(const { NonZeroUsize::new(CAPACITY).unwrap() })))
    }
}

impl<K: Eq + Hash, V: Clone, const CAPACITY: usize> Cache<K, V, CAPACITY> {
    pub fn get(&self, key: &K) -> Option<V> {
        self.0.lock().get(key).cloned()
    }

    pub fn get_or_insert(&self, key: K, new: impl FnOnce() -> V) -> V {
        self.0.lock().get_or_insert(key, new).clone()
    }

    pub fn insert(&self, key: K, value: V) {
        self.0.lock().put(key, value);
    }

    /// Replaces a key's value with a function of the old value. Returns the old value.
    pub fn update(&self, key: K, new: impl FnOnce(Option<&V>) -> V) -> Option<V> {
        let mut entries = self.0.lock();
        let value = new(entries.peek(&key));
        entries.put(key, value)
    }

    /// Changes a key's value if it has one, and returns the new value.
    pub fn modify(&self, key: &K, change: impl FnOnce(&mut V)) -> Option<V> {
        let mut entries = self.0.lock();
        let value = entries.get_mut(key)?;
        change(value);
        Some(value.clone())
    }

    pub fn remove(&self, key: &K) {
        self.0.lock().pop(key);
    }

    pub fn remove_if(&self, key: &K, is_obsolete: impl FnOnce(&V) -> bool) {
        let mut entries = self.0.lock();
        if entries.peek(key).is_some_and(is_obsolete) {
            entries.pop(key);
        }
    }

    pub fn is_empty(&self) -> bool {
        self.0.lock().is_empty()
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
        assert_eq!((cache.get(&16), known()), (Some(1), 16));
    }
}
