//! Receives a snapshot in chunks.
//!
//! Chunks are written to a file; the state changes only after the whole snapshot is received and
//! verified. There is one transfer at a time. A new one discards an incomplete one, but is refused
//! while a complete one awaits installation.

use std::io;
use std::sync::Arc;

use openraft::Snapshot;
use tokio::time::Instant;

use crate::limits::SNAPSHOT_ABANDONED_AFTER;
use crate::replica::state_machine::{FileLease, SnapshotSink, SnapshotStore, StateSnapshot};
use crate::replica::types::{SnapshotMeta, TypeConfig};
use crate::replica::wire::{SnapshotPiece, SnapshotReply};

type ReceivedSnapshot = openraft::type_config::alias::SnapshotOf<TypeConfig, StateSnapshot>;

/// Tracks the current snapshot transfer.
pub(crate) struct SnapshotReceive {
    store: Arc<dyn SnapshotStore>,
    transfer: Option<Transfer>,
    lease: Arc<FileLease>,
    /// When the last transfer counts as abandoned.
    abandoned_at: Option<Instant>,
}

struct Transfer {
    from: u64,
    id: u64,
    next: u64,
    /// `None` once the last chunk is written.
    sink: Option<Box<dyn SnapshotSink>>,
}

/// The caller's next step after a chunk.
pub(crate) enum PieceAction {
    /// Send this reply.
    Reply(SnapshotReply),
    /// The snapshot is complete: install it, then reply.
    Complete(ReceivedSnapshot),
}

impl SnapshotReceive {
    pub(crate) fn new(store: Arc<dyn SnapshotStore>) -> Self {
        Self { store, transfer: None, lease: Arc::new(FileLease), abandoned_at: None }
    }

    /// When [`Self::abandon`] is due.
    pub(crate) fn abandoned_at(&self) -> Option<Instant> {
        self.abandoned_at
    }

    /// Removes the file of a transfer that has stopped, or whose snapshot openraft did not need. It would keep deleted data.
    pub(crate) fn abandon(&mut self) {
        self.abandoned_at = Some(Instant::now() + SNAPSHOT_ABANDONED_AFTER);
        if Arc::strong_count(&self.lease) == 1 {
            self.transfer = None;
            match self.store.discard_received() {
                Ok(true) => self.abandoned_at = None,
                Ok(false) => {}
                Err(error) => tracing::warn!(%error, "cannot remove an abandoned snapshot"),
            }
        }
    }

    /// Handles a chunk. Duplicates of the previous chunk are acknowledged again.
    ///
    /// # Errors
    /// When the disk fails, the snapshot is damaged, or another is being installed: the transfer has to begin again.
    pub(crate) fn take(&mut self, from: u64, piece: &SnapshotPiece) -> io::Result<PieceAction> {
        let is_known =
            self.transfer.as_ref().is_some_and(|it| (it.from, it.id) == (from, piece.transfer));
        if !is_known && Arc::strong_count(&self.lease) > 1 {
            return Err(io::Error::other("an earlier snapshot is still being installed"));
        }
        let taken = self.take_piece(from, piece, is_known);
        self.abandoned_at = Some(Instant::now() + SNAPSHOT_ABANDONED_AFTER);
        if taken.is_err() {
            self.transfer = None;
        }
        taken
    }

    fn take_piece(
        &mut self,
        from: u64,
        piece: &SnapshotPiece,
        is_known: bool,
    ) -> io::Result<PieceAction> {
        if !is_known {
            if piece.offset != 0 {
                return Ok(PieceAction::Reply(SnapshotReply::Restart));
            }
            // The previous transfer is dropped first, because both use the same file.
            self.transfer = None;
            let sink = Some(self.store.receive()?);
            self.transfer = Some(Transfer { from, id: piece.transfer, next: 0, sink });
        }
        let Some(transfer) = &mut self.transfer else {
            return Ok(PieceAction::Reply(SnapshotReply::Restart));
        };
        let end = piece.offset + piece.data.len() as u64;
        if piece.offset == transfer.next
            && let Some(sink) = &mut transfer.sink
        {
            sink.push(&piece.data)?;
            transfer.next = end;
        } else if end != transfer.next {
            return Ok(PieceAction::Reply(SnapshotReply::Restart));
        }
        // A duplicate, whose response was lost, also gets here.
        if !piece.last {
            return Ok(PieceAction::Reply(SnapshotReply::Continue(transfer.next)));
        }
        if let Some(sink) = transfer.sink.take() {
            sink.finish()?;
        }
        let meta: SnapshotMeta = serde_json::from_slice(&piece.meta)?;
        Ok(PieceAction::Complete(Snapshot {
            meta,
            snapshot: StateSnapshot::received(self.lease.clone()),
        }))
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use parking_lot::Mutex;

    use super::*;
    use crate::replica::state_machine::CheckpointView;
    use crate::replica::types::new_vote;

    #[derive(Default)]
    struct Store(Arc<Mutex<Vec<u8>>>);

    struct Sink(Arc<Mutex<Vec<u8>>>);

    impl SnapshotStore for Store {
        fn view(&self) -> io::Result<Option<CheckpointView>> {
            Ok(None)
        }

        fn receive(&self) -> io::Result<Box<dyn SnapshotSink>> {
            self.0.lock().clear();
            Ok(Box::new(Sink(self.0.clone())))
        }

        fn install(&self) -> io::Result<()> {
            Ok(())
        }
    }

    impl SnapshotSink for Sink {
        fn push(&mut self, piece: &[u8]) -> io::Result<()> {
            self.0.lock().extend_from_slice(piece);
            Ok(())
        }

        fn finish(self: Box<Self>) -> io::Result<()> {
            self.0.lock().push(b'.');
            Ok(())
        }
    }

    fn piece(transfer: u64, offset: u64, data: &'static [u8], last: bool) -> SnapshotPiece {
        let meta = serde_json::to_vec(&SnapshotMeta::default()).unwrap();
        SnapshotPiece {
            vote: new_vote(1, 1, true),
            transfer,
            offset,
            last,
            meta: Bytes::from(meta),
            data: Bytes::from_static(data),
        }
    }

    fn reply(taken: io::Result<PieceAction>) -> Option<SnapshotReply> {
        match taken.unwrap() {
            PieceAction::Reply(reply) => Some(reply),
            PieceAction::Complete(_) => None,
        }
    }

    #[test]
    fn a_snapshot_that_waits_for_its_installation_is_not_overwritten() {
        let store = Store::default();
        let bytes = store.0.clone();
        let mut receive = SnapshotReceive::new(Arc::new(store));
        let waiting = receive.take(1, &piece(7, 0, b"old", true)).unwrap();
        assert!(receive.take(2, &piece(8, 0, b"new", true)).is_err());
        assert_eq!(reply(receive.take(1, &piece(7, 0, b"old", true))), None);
        assert_eq!(*bytes.lock(), b"old.");
        drop(waiting);
        assert_eq!(reply(receive.take(2, &piece(8, 0, b"new", true))), None);
        assert_eq!(*bytes.lock(), b"new.");
    }

    #[test]
    fn pieces_add_up_whatever_is_sent_twice() {
        let store = Store::default();
        let bytes = store.0.clone();
        let mut receive = SnapshotReceive::new(Arc::new(store));
        assert_eq!(
            reply(receive.take(1, &piece(7, 3, b"def", false))),
            Some(SnapshotReply::Restart),
            "the beginning is not there"
        );
        for _ in 0..2 {
            let first = piece(7, 0, b"abc", false);
            assert_eq!(reply(receive.take(1, &first)), Some(SnapshotReply::Continue(3)));
        }
        assert_eq!(
            reply(receive.take(2, &piece(7, 3, b"xyz", false))),
            Some(SnapshotReply::Restart),
            "another node's"
        );
        assert_eq!(
            reply(receive.take(1, &piece(7, 6, b"ghi", false))),
            Some(SnapshotReply::Restart),
            "a gap"
        );
        for _ in 0..2 {
            assert_eq!(reply(receive.take(1, &piece(7, 3, b"def", true))), None);
            assert_eq!(*bytes.lock(), b"abcdef.", "checked once");
        }
        let other = piece(8, 0, b"new", false);
        assert_eq!(reply(receive.take(1, &other)), Some(SnapshotReply::Continue(3)));
        assert_eq!(*bytes.lock(), b"new", "a new transfer drops the old one");
    }
}
