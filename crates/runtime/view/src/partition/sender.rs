//! The sending side of a snapshot transfer: serves the database in chunks to replicas that lack history.
//!
//! The snapshot is verified first, and requests meanwhile get no chunk. It is kept as long as chunks are requested.

use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use skep_protocol::fnv;
use tokio::time::Instant;

use crate::blocking;
use crate::error::ViewError;
use crate::files::snapshot::{Checksums, Snapshot};
use crate::limits::{COPY_KEPT, COPY_KEPT_AFTER_END};
use crate::request::{Copied, Copying};

/// The snapshot that a partition is serving, if any.
#[derive(Debug, Default)]
pub(crate) struct SnapshotSender(Arc<Mutex<State>>);

#[derive(Debug, Default)]
enum State {
    #[default]
    Nothing,
    /// It is being verified.
    Making,
    Ready(Box<Ready>),
    /// Preparing it failed. The error is reported once.
    Failed(ViewError),
}

#[derive(Debug)]
struct Ready {
    checksums: Checksums,
    /// The end of the last chunk that any replica has received.
    sent_bytes: u64,
    position: u64,
    snapshot: Snapshot,
    expires: Instant,
}

impl SnapshotSender {
    /// The next chunk, or an empty one while the snapshot is being prepared. `open` takes a new snapshot, and returns a
    /// position that it includes.
    pub(crate) fn piece(
        &self,
        copying: Copying,
        position: u64,
        open: impl FnOnce() -> Result<(Snapshot, u64), ViewError> + Send + 'static,
    ) -> Result<Copied, ViewError> {
        let mut state = self.0.lock();
        match &mut *state {
            State::Making => return Ok(Copied::default()),
            State::Ready(ready) if ready.continues(&copying) || ready.position >= position => {
                return ready.piece(copying);
            }
            State::Nothing | State::Ready(_) | State::Failed(_) => {}
        }
        if let State::Failed(error) = std::mem::replace(&mut *state, State::Making) {
            *state = State::Nothing;
            return Err(error);
        }
        drop(state);
        let state = self.0.clone();
        blocking::spawn(move || {
            let verified = open().and_then(verify);
            *state.lock() = verified.map_or_else(State::Failed, State::Ready);
        });
        Ok(Copied::default())
    }

    /// Drops a snapshot that is no longer requested.
    pub(crate) fn release_expired(&self) {
        let Some(mut state) = self.0.try_lock() else { return };
        if matches!(&*state, State::Ready(ready) if ready.expires <= Instant::now()) {
            *state = State::Nothing;
        }
    }
}

impl Ready {
    /// Whether the requester's chunks are of this snapshot. For an earlier release that can only be ruled out.
    fn continues(&self, copying: &Copying) -> bool {
        copying.copy == self.checksums.copy_number()
            && copying
                .digest
                .map_or(copying.offset <= self.sent_bytes, |it| it == self.checksums.digest)
    }

    fn piece(&mut self, copying: Copying) -> Result<Copied, ViewError> {
        let (copy, bytes) = (self.checksums.copy_number(), self.snapshot.bytes());
        let offset = if self.continues(&copying) { copying.offset } else { 0 };
        let piece = self.snapshot.piece(offset)?;
        self.sent_bytes = self.sent_bytes.max(offset + piece.len() as u64);
        let is_last = offset + piece.len() as u64 >= bytes;
        self.expires = Instant::now() + if is_last { COPY_KEPT_AFTER_END } else { COPY_KEPT };
        let is_known = offset == copying.offset
            && copying.known.is_some_and(|it| it == fnv::add(fnv::EMPTY, &piece));
        let piece = if is_known { Bytes::new() } else { piece.into() };
        Ok(Copied { copy, bytes, offset, piece, digest: Some(self.checksums.digest), is_known })
    }
}

fn verify((snapshot, position): (Snapshot, u64)) -> Result<Box<Ready>, ViewError> {
    let (checksums, expires) = (snapshot.verify()?, Instant::now() + COPY_KEPT);
    Ok(Box::new(Ready { checksums, sent_bytes: 0, position, snapshot, expires }))
}
