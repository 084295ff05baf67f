//! The LRU cache of models, HTTP clients, tokens and key sets.

use std::hash::Hash;

use lru::LruCache;
use parking_lot::Mutex;

use crate::limits::CACHE_ENTRIES_MAX;

pub(crate) struct Cache<K, V>(Mutex<LruCache<K, V>>);

impl<K: Hash + Eq, V> Default for Cache<K, V> {
    fn default() -> Self {
        Self(LruCache::new(CACHE_ENTRIES_MAX).into())
    }
}

impl<K: Hash + Eq, V: Clone> Cache<K, V> {
    pub(crate) fn get(&self, key: K, new: impl FnOnce() -> V) -> V {
        self.0.lock().get_or_insert(key, new).clone()
    }

    pub(crate) fn try_get<E>(&self, key: K, new: impl FnOnce() -> Result<V, E>) -> Result<V, E> {
        self.0.lock().try_get_or_insert(key, new).cloned()
    }

    pub(crate) fn clear(&self) {
        self.0.lock().clear();
    }
}
