//! The sending side of a delta transfer: keeps one snapshot for as long as chunks of it are requested.

use parking_lot::Mutex;
use tokio::time::Instant;

use super::Partition;
use crate::delta::source::Source;
use crate::error::ViewError;
use crate::limits::{COPY_KEPT, COPY_KEPT_AFTER_END};
use crate::request::{DeltaQuery, ViewResponse};

/// The snapshot that a partition is serving, and when it is dropped.
#[derive(Default)]
pub(super) struct DeltaSender(Mutex<Option<(Source, Instant)>>);

impl DeltaSender {
    pub(super) fn release(&self) {
        *self.0.lock() = None;
    }

    /// Drops a snapshot that is no longer requested, because the WAL grows while it exists.
    pub(super) fn release_expired(&self) {
        if let Some(mut open) = self.0.try_lock() {
            open.take_if(|(_, expires)| *expires <= Instant::now());
        }
    }
}

impl std::fmt::Debug for DeltaSender {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("DeltaSender").finish_non_exhaustive()
    }
}

impl Partition {
    /// A chunk of rows, for a replica that needs the history up to `position`. It blocks the thread.
    pub(crate) fn delta(
        &self,
        query: &DeltaQuery,
        position: u64,
    ) -> Result<ViewResponse, ViewError> {
        let mut open = self.delta_sender.0.lock();
        // A new transfer must not get a snapshot from before a gap was filled.
        let is_current =
            |it: &Source| query.snapshot.is_some() || it.state.coverage == self.coverage();
        let kept =
            open.take_if(|(source, _)| source.state.position >= position && is_current(source));
        let mut source =
            kept.map_or_else(|| self.open_source(position), |(source, _)| Ok(source))?;
        let chunk = source.read(query).inspect_err(|error| self.database.note_error(error));
        let is_more = chunk.as_ref().is_ok_and(|it| it.next.is_some());
        *open =
            Some((source, Instant::now() + if is_more { COPY_KEPT } else { COPY_KEPT_AFTER_END }));
        Ok(ViewResponse { delta: Some(Box::new(chunk?)), ..ViewResponse::default() })
    }

    fn open_source(&self, position: u64) -> Result<Source, ViewError> {
        self.check_can_send(position)?;
        if !self.database.packs_rows() {
            return Err(ViewError::NoChanges { after: position });
        }
        let source =
            self.database.delta_source().inspect_err(|error| self.database.note_error(error))?;
        if self.is_closed() { Err(ViewError::Closed) } else { Ok(source) }
    }
}
