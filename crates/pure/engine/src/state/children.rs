//! Lookups of a scope's children by element. A scope with many has an index in memory, derived on first use.

use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::{Key, ProcessInstanceRecord};

use super::State;
use crate::limits::{CHILD_INDEXES_MAX, CHILDREN_INDEXED_FROM};

/// Element id to its instances. No set is empty.
type Index = BTreeMap<String, BTreeSet<Key>>;

/// By scope.
pub(super) type Indexes = BTreeMap<Key, Index>;

impl State {
    /// Whether a scope has an instance of an element whose id matches.
    pub(crate) fn has_child(&self, scope_key: Key, matches: impl Fn(&str) -> bool) -> bool {
        self.with_children(scope_key, |index| index.keys().any(|id| matches(id)))
    }

    /// The instances of an element directly inside a scope, oldest first.
    pub(crate) fn children_with_id(&self, scope_key: Key, element_id: &str) -> Vec<Key> {
        self.with_children(scope_key, |index| {
            index.get(element_id).into_iter().flatten().copied().collect()
        })
    }

    fn with_children<R>(&self, scope_key: Key, read: impl FnOnce(&Index) -> R) -> R {
        let mut indexes = self.caches.child_indexes.borrow_mut();
        if let Some(index) = indexes.get(&scope_key) {
            return read(index);
        }
        let (children, mut index) = (self.children_of(scope_key), Index::new());
        for key in &children {
            self.element_instances.read(key, |it| {
                index.entry(it.record.element_id.clone()).or_default().insert(*key)
            });
        }
        if children.len() < CHILDREN_INDEXED_FROM {
            return read(&index);
        }
        if indexes.len() >= CHILD_INDEXES_MAX {
            indexes.pop_first();
        }
        read(indexes.entry(scope_key).or_insert(index))
    }

    /// Adds an element instance to the index of its scope, if that has one.
    pub(crate) fn index_child(&mut self, key: Key, record: &ProcessInstanceRecord) {
        if let Some(index) = self.caches.child_indexes.get_mut().get_mut(&record.flow_scope_key) {
            index.entry(record.element_id.clone()).or_default().insert(key);
        }
    }

    /// Removes it, and the index with the last child.
    pub(crate) fn unindex_child(&mut self, key: Key, record: &ProcessInstanceRecord) {
        let indexes = self.caches.child_indexes.get_mut();
        let Some(index) = indexes.get_mut(&record.flow_scope_key) else { return };
        if index
            .get_mut(&record.element_id)
            .is_some_and(|keys| keys.remove(&key) && keys.is_empty())
        {
            index.remove(&record.element_id);
        }
        if index.is_empty() {
            indexes.remove(&record.flow_scope_key);
        }
    }
}
