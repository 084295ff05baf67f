//! Snapshots of a partition's database, for backups and other replicas.

use std::sync::Arc;

use tokio::time::Instant;

use super::Partition;
use crate::batch::{Batch, Watermark};
use crate::error::ViewError;
use crate::files::snapshot::Snapshot;
use crate::limits::{SNAPSHOT_KEPT, WAL_BYTES_KEPT};
use crate::request::{Copying, ViewResponse};

/// A snapshot as of a checkpoint, until the backup takes it.
#[derive(Debug)]
pub(super) struct Held {
    position: u64,
    since: Instant,
    snapshot: Result<Snapshot, ViewError>,
}

impl Partition {
    /// Writes the batch that ends with a checkpoint, and keeps a snapshot for its backup.
    pub(crate) fn write_and_hold(
        &self,
        batch: &Batch,
        written: Watermark,
    ) -> Result<(), ViewError> {
        let mut held = self.held.lock();
        *held = None;
        self.write(batch, written)?;
        let snapshot = self.database.snapshot();
        *held = Some(Held { position: written.position, since: Instant::now(), snapshot });
        Ok(())
    }

    /// Takes the snapshot as of a checkpoint; `None` while the view has not reached its position.
    pub(crate) fn take_snapshot(
        &self,
        checkpoint: u64,
        position: u64,
    ) -> Option<Result<Snapshot, ViewError>> {
        let mut held = self.held.lock();
        if self.is_closed() || self.position() < position {
            return None;
        }
        // Replicas that all evict are never equal, and their backups must not fail for that.
        let coverage = self.coverage();
        let has_only_evicted = coverage.gaps.is_empty() && coverage.evicted_ms.is_some();
        Some(match held.take_if(|held| held.position == position) {
            _ if self.is_outdone() && !has_only_evicted => Err(ViewError::Incomplete(self.number)),
            Some(held) => held.snapshot,
            None => Err(ViewError::NoSnapshot { partition: self.number, checkpoint }),
        })
    }

    /// Drops snapshots that nobody takes, because the WAL grows while they exist. A follower needs its snapshot only if it
    /// becomes the leader during the backup, so it keeps it only while that is cheap, and no erasure needs the WAL emptied.
    pub(crate) fn release_snapshots(&self, is_leader: bool, is_erasing: bool) {
        self.held.lock().take_if(|held| {
            held.since.elapsed() > SNAPSHOT_KEPT
                || (!is_leader && (is_erasing || self.database.wal_bytes() > WAL_BYTES_KEPT))
        });
        self.sender.release_expired();
        self.delta_sender.release_expired();
    }

    /// A chunk of a snapshot, for a replica that needs the history up to `position`.
    pub(crate) fn copy(
        self: &Arc<Self>,
        copying: Copying,
        position: u64,
    ) -> Result<ViewResponse, ViewError> {
        self.check_can_send(position)?;
        let partition = self.clone();
        let copied = self.sender.piece(copying, position, move || partition.snapshot_to_send())?;
        Ok(ViewResponse { copied: Some(copied), ..ViewResponse::default() })
    }

    /// Fails unless it has the history up to `position`.
    pub(super) fn check_can_send(&self, position: u64) -> Result<(), ViewError> {
        match *self.written.borrow() {
            _ if self.has_gap() => Err(ViewError::NoHistory),
            Some(has) if has >= position => Ok(()),
            Some(has) => Err(ViewError::Behind { partition: self.number, has, wanted: position }),
            None => Err(ViewError::NoHistory),
        }
    }

    /// A snapshot, and a position that it includes.
    fn snapshot_to_send(&self) -> Result<(Snapshot, u64), ViewError> {
        let position = self.database.written()?.position;
        let snapshot = self.database.snapshot()?;
        if self.is_closed() { Err(ViewError::Closed) } else { Ok((snapshot, position)) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database::Database;

    #[tokio::test(start_paused = true)]
    async fn only_a_follower_drops_the_snapshot_for_a_backup_for_an_erasure() {
        let folder = tempfile::tempdir().unwrap();
        let database = Database::open(&folder.path().join("view.sqlite")).unwrap();
        let partition = Partition::new(1, database).unwrap();
        let written = Watermark { next_entry: 1, position: 5, is_seeding: false };
        partition.write_and_hold(&Batch::default(), written).unwrap();
        for (is_leader, is_erasing) in [(true, true), (false, false), (false, true)] {
            partition.release_snapshots(is_leader, is_erasing);
            assert_eq!(partition.database.erase_wal().unwrap(), !is_leader && is_erasing);
        }
    }
}
