//! Empties a table without reading it: a partition that is blocked for long loses its leadership.
//!
//! The table only stops looking at the frozen layer and the backing. The next checkpoint deletes the stored rows, on the
//! thread that writes it.

use std::collections::BTreeMap;
use std::mem::{replace, take};
use std::ops::ControlFlow;
use std::sync::{Arc, OnceLock};

use super::layer::Slot;
use super::rows::StoredValue;
use super::{LastKey, Layer, TypedTable};
use crate::state::TableKey;
use crate::state::backing::{Backing, BackingError, CheckpointSection};

/// Which checkpoint has to delete the rows of the backing.
pub(super) struct Clearing<K, V, L> {
    /// The next one.
    pub(super) is_pending: bool,
    /// The one that writes the frozen layer.
    pub(super) is_frozen: bool,
    /// The table before each clear since the last commit.
    undo: Vec<Before<K, V, L>>,
    /// Cleared rows. Freeing them takes long, so they leave with the next checkpoint, and count as its bytes.
    garbage: Vec<L>,
}

impl<K, V, L> Clearing<K, V, L> {
    pub(super) fn commit(&mut self) {
        while let Some(before) = self.undo.pop() {
            self.garbage.push(before.recent);
        }
    }
}

impl<K, V, L> Default for Clearing<K, V, L> {
    fn default() -> Self {
        Self { is_pending: false, is_frozen: false, undo: Vec::new(), garbage: Vec::new() }
    }
}

struct Before<K, V, L> {
    recent: L,
    recent_bytes: usize,
    frozen: Option<Arc<L>>,
    backing_last: Option<LastKey<K>>,
    undo: Vec<(K, Option<Slot<V>>)>,
    is_pending: bool,
}

impl<K: TableKey, V: StoredValue, L: Layer<K, V>> TypedTable<K, V, L> {
    /// Removes every row.
    pub(crate) fn clear(&mut self) {
        self.used.add(self.id);
        if let Some(mut written) = self.written.take() {
            for (key, _) in &self.undo {
                written.insert(key.encoded());
            }
            self.scan(&K::smallest(), None, &mut |key, _| {
                written.insert(key.encoded());
                ControlFlow::Continue(())
            });
            self.written = Some(written);
        }
        self.looked_up.get_mut().clear();
        let before = Before {
            recent: take(&mut self.recent),
            recent_bytes: self.recent_bytes,
            frozen: self.frozen.take(),
            backing_last: self.backing_last.take(),
            undo: take(&mut self.undo),
            is_pending: replace(&mut self.clearing.is_pending, true),
        };
        self.clearing.undo.push(before);
    }

    /// Takes back the last clear, after the writes that followed it. False when there is none.
    pub(super) fn undo_clear(&mut self) -> bool {
        let Some(before) = self.clearing.undo.pop() else { return false };
        self.recent = before.recent;
        self.recent_bytes = before.recent_bytes;
        self.frozen = before.frozen;
        self.backing_last = before.backing_last;
        self.undo = before.undo;
        self.clearing.is_pending = before.is_pending;
        self.reveal_all();
        true
    }

    /// Adds the deletion of all stored rows to the changes of a checkpoint.
    pub(super) fn clearing_section(
        &mut self,
        changes: Box<dyn CheckpointSection>,
    ) -> Box<dyn CheckpointSection> {
        Box::new(ClearingSection {
            id: self.id,
            backing: Arc::clone(&self.backing),
            changes,
            failure: OnceLock::new(),
            _garbage: Box::new(take(&mut self.clearing.garbage)),
        })
    }
}

/// The changes of a cleared table: a deletion for every stored row that is not rewritten.
struct ClearingSection {
    id: u8,
    backing: Arc<dyn Backing>,
    changes: Box<dyn CheckpointSection>,
    failure: OnceLock<BackingError>,
    _garbage: Box<dyn Send + Sync>,
}

impl CheckpointSection for ClearingSection {
    fn visit(&self, visit: &mut dyn FnMut(u8, Vec<u8>, Option<Vec<u8>>)) {
        let mut rows = BTreeMap::new();
        let scanned = self.backing.scan(self.id, &[], None, &mut |key, _| {
            rows.insert(key.to_vec(), None);
            ControlFlow::Continue(())
        });
        if let Err(error) = scanned {
            self.failure.get_or_init(|| error);
        }
        self.changes.visit(&mut |_, key, value| drop(rows.insert(key, value)));
        for (key, value) in rows {
            visit(self.id, key, value);
        }
    }

    fn failure(&self) -> Option<BackingError> {
        self.failure.get().cloned()
    }
}
