//! A read snapshot of a replica's tables as of its last checkpoint.

use std::ops::ControlFlow;

use parking_lot::Mutex;
use skep_engine::{Backing, BackingError};
use skep_storage::StateView;

use crate::state::store::{Store, unreadable};
use crate::state::stored_meta::{StoreError, StoredMeta};

/// Meant for one thread. The store reuses no pages while it is held.
pub(crate) struct CheckpointSnapshot {
    view: Mutex<Box<dyn StateView + Send>>,
    pub(crate) meta: StoredMeta,
}

impl CheckpointSnapshot {
    /// `None` while the store has no complete state.
    pub(crate) fn of(store: &Store) -> Result<Option<Self>, StoreError> {
        let view = store.tables.view()?;
        let Some(meta) = view.meta()? else { return Ok(None) };
        Ok(Some(Self { meta: StoredMeta::decode(&meta)?, view: Mutex::new(view) }))
    }
}

impl Backing for CheckpointSnapshot {
    fn get(&self, table: u8, key: &[u8]) -> Result<Option<Vec<u8>>, BackingError> {
        self.view.lock().get(table, key).map_err(unreadable)
    }

    fn scan(
        &self,
        table: u8,
        from: &[u8],
        to: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), BackingError> {
        self.view.lock().scan(table, from, to, visit).map_err(unreadable)
    }

    fn last_key(&self, table: u8) -> Result<Option<Vec<u8>>, BackingError> {
        self.view.lock().last_key(table).map_err(unreadable)
    }

    fn meta(&self) -> Result<Option<Vec<u8>>, BackingError> {
        Ok(Some(self.meta.engine.clone()))
    }
}
