//! Serves a snapshot of the database to replicas that lack history, piece by piece.
//!
//! The snapshot is verified first, and requests meanwhile get no piece. It is kept as long as pieces are requested.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::blocking;
use crate::error::ViewError;
use crate::limits::{COPY_KEPT, COPY_KEPT_AFTER_END};
use crate::partition::Partition;
use crate::question::{Copied, Copying};
use crate::snapshot::Snapshot;

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct Sending(Mutex<State>);

#[derive(Debug, Default)]
enum State {
    #[default]
    Nothing,
    /// It is being verified.
    Making,
    Ready(Box<Ready>),
    /// There is none, for this reason, which is told once.
    Failed(ViewError),
}

#[derive(Debug)]
struct Ready {
    /// Tells copies apart, and says whether all of it arrived.
    copy: u64,
    position: u64,
    snapshot: Snapshot,
    expires: Instant,
}

impl Sending {
    /// The next piece, or nothing of a copy that is not there yet.
    pub(crate) fn piece(
        &self,
        partition: &Arc<Partition>,
        copying: Copying,
        position: u64,
    ) -> Result<Copied, ViewError> {
        let mut state = self.0.lock();
        match &mut *state {
            State::Making => return Ok(Copied::default()),
            State::Ready(ready) if ready.copy == copying.copy || ready.position >= position => {
                return ready.piece(copying);
            }
            State::Nothing | State::Ready(_) | State::Failed(_) => {}
        }
        if let State::Failed(error) = std::mem::replace(&mut *state, State::Making) {
            *state = State::Nothing;
            return Err(error);
        }
        let partition = partition.clone();
        drop(state);
        blocking::spawn(move || {
            let made = make(&partition);
            *partition.sending().0.lock() = made.map_or_else(State::Failed, State::Ready);
        });
        Ok(Copied::default())
    }

    /// Removes a copy that nobody asks for.
    pub(crate) fn let_go(&self) {
        let Some(mut state) = self.0.try_lock() else { return };
        if matches!(&*state, State::Ready(ready) if ready.expires <= Instant::now()) {
            *state = State::Nothing;
        }
    }
}

impl Ready {
    fn piece(&mut self, copying: Copying) -> Result<Copied, ViewError> {
        let (copy, bytes) = (self.copy, self.snapshot.bytes());
        // Who has pieces of another copy begins anew.
        let offset = if copying.copy == copy { copying.offset } else { 0 };
        let piece = self.snapshot.piece(offset)?;
        let is_last = offset + piece.len() as u64 >= bytes;
        self.expires = Instant::now() + if is_last { COPY_KEPT_AFTER_END } else { COPY_KEPT };
        Ok(Copied { copy, bytes, offset, piece: piece.into() })
    }
}

fn make(partition: &Partition) -> Result<Box<Ready>, ViewError> {
    let position = partition.database().written()?.position;
    let snapshot = partition.database().snapshot()?;
    if partition.is_closed() {
        return Err(ViewError::Closed);
    }
    let copy = copy_number(snapshot.verify()?);
    Ok(Box::new(Ready { copy, position, snapshot, expires: Instant::now() + COPY_KEPT }))
}

/// The number of a copy with this checksum; never 0, which stands for none.
pub(crate) fn copy_number(sum: u32) -> u64 {
    (1 << 32) | u64::from(sum)
}
