//! A cache of parsed resources by key. It is not part of the state: a missing entry is parsed again.

use std::borrow::Cow;
use std::sync::Arc;

use lru::LruCache;
use skep_bpmn::Violations;
use skep_protocol::Key;

use crate::limits::MODELS_CACHED_MIN;

/// An LRU cache of parsed resources, with a budget in bytes.
pub(crate) struct Parsed<T> {
    entries: LruCache<Key, (Arc<T>, usize)>,
    bytes: usize,
    bytes_max: usize,
}

impl<T> Parsed<T> {
    pub(crate) fn new(bytes_max: usize) -> Self {
        Self { entries: LruCache::unbounded(), bytes: 0, bytes_max }
    }

    /// The cached value, or the one that `parse` returns with its estimated bytes.
    pub(crate) fn get(
        &mut self,
        key: Key,
        parse: impl FnOnce() -> Option<(T, usize)>,
    ) -> Option<Arc<T>> {
        // The steps of a command mostly use one model, which needs no hashing.
        if let Some((_, (parsed, _))) = self.entries.peek_mru().filter(|(last, _)| **last == key) {
            return Some(Arc::clone(parsed));
        }
        if let Some((parsed, _)) = self.entries.get(&key) {
            return Some(Arc::clone(parsed));
        }
        let (parsed, bytes) = parse()?;
        let parsed = Arc::new(parsed);
        self.entries.put(key, (Arc::clone(&parsed), bytes));
        self.bytes += bytes;
        while self.bytes > self.bytes_max && self.entries.len() > MODELS_CACHED_MIN {
            self.bytes -= self.entries.pop_lru().map_or(0, |(_, (_, bytes))| bytes);
        }
        Some(parsed)
    }

    /// Whether it is parsed already.
    pub(crate) fn has(&self, key: Key) -> bool {
        self.entries.contains(&key)
    }

    /// Forgets what changed or went away.
    pub(crate) fn forget(&mut self, key: Key) {
        self.bytes -= self.entries.pop(&key).map_or(0, |(_, bytes)| bytes);
    }
}

/// The text of a model's file, or why it has none, as the readers of models say it.
pub(crate) fn text_of(content: &[u8]) -> Result<Cow<'_, str>, Violations> {
    skep_text::xml(content).map_err(|error| Violations::of_file(error.line, error.reason))
}

/// The text of a file that a data folder has. One that is UTF-8 may declare something else there, which
/// is refused at deployment.
pub(crate) fn stored_text_of(content: &[u8]) -> Option<Cow<'_, str>> {
    text_of(content).ok().or_else(|| std::str::from_utf8(content).ok().map(Cow::Borrowed))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_least_recently_used_models_leave_beyond_the_budget() {
        let mut cache = Parsed::new(200);
        for key in 1..=100 {
            cache.get(key, || Some(((), 10)));
            assert!(cache.get(1, || None).is_some());
        }
        assert_eq!((cache.bytes, cache.has(81), cache.has(82)), (200, false, true));
        cache.get(101, || Some(((), 1_000)));
        assert_eq!(cache.entries.len(), MODELS_CACHED_MIN);
        cache.forget(101);
        assert_eq!(cache.bytes, 10 * (MODELS_CACHED_MIN - 1));
    }

    #[test]
    fn what_was_stored_is_read_whatever_it_declares() {
        let untrue = "<?xml version=\"1.0\" encoding=\"latin1\"?>\n<a>Größe</a>";
        assert!(
            text_of(untrue.as_bytes())
                .unwrap_err()
                .to_string()
                .starts_with("ERROR: file (line 1): ")
        );
        assert_eq!(stored_text_of(untrue.as_bytes()).unwrap(), untrue);
        let utf_16: Vec<u8> = untrue.encode_utf16().flat_map(u16::to_be_bytes).collect();
        assert_eq!(stored_text_of(&utf_16).unwrap(), untrue);
        assert_eq!(stored_text_of(b"\xff"), None);
    }
}
