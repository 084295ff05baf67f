//! A table's part in a checkpoint: its recent changes are frozen, and then either written or taken back.

use std::marker::PhantomData;
use std::ops::Bound;
use std::sync::Arc;

use super::rows::StoredValue;
use super::{LastKey, Layer, TypedTable};
use crate::state::TableKey;
use crate::state::backing::{BackingError, CheckpointSection};

impl<K: TableKey, V: StoredValue, L: Layer<K, V>> TypedTable<K, V, L> {
    /// Moves the recent changes into the frozen layer and hands it out for writing.
    pub(crate) fn freeze(&mut self) -> Option<Box<dyn CheckpointSection>> {
        // An existing frozen layer would be lost, and uncommitted changes would be written.
        assert!(self.frozen.is_none() && self.undo.is_empty(), "a checkpoint at the wrong time");
        self.clearing.is_frozen = std::mem::take(&mut self.clearing.is_pending);
        if !self.recent.has_slots() && !self.clearing.is_frozen {
            return None;
        }
        let frozen = Arc::new(std::mem::take(&mut self.recent));
        self.recent_bytes = 0;
        self.frozen = Some(Arc::clone(&frozen));
        let section =
            Box::new(Section::<K, V, L> { id: self.id, layer: frozen, marker: PhantomData });
        if self.clearing.is_frozen {
            return Some(self.clearing_section(section));
        }
        Some(section)
    }

    /// Merges the frozen layer back into the recent changes after an aborted checkpoint. Newer changes win.
    pub(crate) fn unfreeze(&mut self) {
        let Some(frozen) = self.frozen.take() else { return };
        self.clearing.is_pending |= self.clearing.is_frozen;
        let frozen = Arc::try_unwrap(frozen).unwrap_or_else(|shared| (*shared).clone());
        let since = std::mem::replace(&mut self.recent, frozen);
        // The failed write may still have reached the store.
        self.recent.each_slot(&mut |slot| slot.fresh = false);
        for (key, slot) in since.slots(Bound::Unbounded, Bound::Unbounded) {
            self.recent.set_slot(key.clone(), slot.clone());
        }
        self.recent_bytes = 0;
        self.recent.each_slot(&mut |slot| self.recent_bytes += slot.weight as usize);
    }

    /// The frozen layer is in the backing now.
    pub(crate) fn thaw(&mut self) -> Result<(), BackingError> {
        self.looked_up.get_mut().clear();
        self.empty_ranges.get_mut().clear();
        if self.frozen.take().is_some() {
            let before = self.backing_last.as_ref().map(|last| last.bytes.clone());
            self.backing_last = self.backing.last_key(self.id)?.max(before).map(LastKey::new);
        }
        Ok(())
    }
}

struct Section<K, V, L> {
    id: u8,
    layer: Arc<L>,
    marker: PhantomData<(K, V)>,
}

impl<K: TableKey, V: StoredValue, L: Layer<K, V>> CheckpointSection for Section<K, V, L> {
    fn visit(&self, visit: &mut dyn FnMut(u8, Vec<u8>, Option<Vec<u8>>)) {
        for (key, slot) in self.layer.slots(Bound::Unbounded, Bound::Unbounded) {
            visit(self.id, key.bytes(), slot.value.as_ref().map(V::to_bytes));
        }
    }
}
