//! Cache of large variables as FEEL values. Without it, each instance of a multi-instance activity would read and check the
//! whole document that its collection is in. Derived, never stored.

use std::collections::VecDeque;

use skep_feel::Value;
use skep_protocol::Key;

use super::{Name, State};
use crate::limits::{DECODED_CACHED_BYTES, DECODED_CACHED_MAX, DECODED_FROM_BYTES};

/// The oldest entry comes first.
pub(super) type Cache = VecDeque<Entry>;

pub(super) struct Entry {
    id: (Key, Name),
    value: Value,
    bytes: usize,
}

impl State {
    /// A variable of exactly this scope. The inner `None`: FEEL cannot represent it.
    pub(crate) fn decoded_variable(&self, scope_key: Key, name: &str) -> Option<Option<Value>> {
        let (id, mut cache) = ((scope_key, Name::new(name)), self.caches.decoded.borrow_mut());
        if let Some(entry) = cache.iter().find(|it| it.id == id) {
            return Some(Some(entry.value.clone()));
        }
        let encoded = self.variables.get(&id)?.value;
        let (bytes, value) = (encoded.len(), Value::from_msgpack_shared(encoded).ok());
        if bytes >= DECODED_FROM_BYTES
            && let Some(value) = value.clone()
        {
            let mut total = bytes + cache.iter().map(|it| it.bytes).sum::<usize>();
            while (total > DECODED_CACHED_BYTES || cache.len() >= DECODED_CACHED_MAX)
                && let Some(oldest) = cache.pop_front()
            {
                total -= oldest.bytes;
            }
            cache.push_back(Entry { id, value, bytes });
        }
        Some(value)
    }

    /// Invalidates a variable of a scope, or all of them.
    pub(crate) fn invalidate_decoded(&mut self, scope_key: Key, name: Option<&str>) {
        let is_other =
            |it: &Entry| it.id.0 != scope_key || name.is_some_and(|name| *name != *it.id.1);
        self.caches.decoded.get_mut().retain(is_other);
    }
}
