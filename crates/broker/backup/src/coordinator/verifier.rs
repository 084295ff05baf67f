//! Verifies the newest restore point or backup periodically, on the leader of partition 1 (ADR 69).
//!
//! Every round checks that all of its files are listed, and reads those that it has not read for a day. The first one
//! also checks that the log is not behind the store.

use std::collections::BTreeMap;
use std::io::Read;
use std::sync::Arc;
use std::time::Duration;

use skep_broker_api::{BackupError, BackupId, MANIFEST, Part, Restorability, StoredFile};
use skep_engine::checkpoint_order::{is_after, rank};
use skep_env::watch;
use tokio::time::{Instant, sleep};

use crate::archive::Archive;
use crate::coordinator::catalog::Summary;
use crate::coordinator::driver::DriverSettings;
use crate::coordinator::handle::Backups;
use crate::format::{
    Manifest, measure, missing_file, open_file, read_error, read_manifest, verify_measured,
};
use crate::limits;
use crate::owner::Owner;
use crate::restore::archive_error;

/// The settings of the verifier.
pub struct Verifier {
    /// The settings that it shares with the driver.
    pub settings: Arc<DriverSettings>,
    /// The handle to the backup driver.
    pub backups: Backups,
    /// Whether a damaged backup is replaced: backups are scheduled or continuous.
    pub is_automatic: bool,
    /// Gets the result; `None` while this broker does not verify, or the cluster has no backup.
    pub result: watch::Sender<Option<Restorability>>,
}

/// The verifier's state during one term as leader.
#[derive(Default)]
struct Progress {
    next_round: Option<Instant>,
    /// When each file was read, and the damage that was found in it.
    files: BTreeMap<String, (Instant, Option<BackupError>)>,
    /// The predecessor of each change set of documents that is among `files`.
    predecessors: BTreeMap<String, Option<String>>,
    /// When the next damaged backup may be replaced.
    next_replacement: Option<Instant>,
    /// The log has been compared with the store.
    is_compared: bool,
    /// The result of that, if the log was behind.
    rollback: Option<String>,
}

impl Progress {
    /// Verifies a file unless its result is known. `read` returns the bytes that the rate has yet to account for.
    async fn verify(
        &mut self,
        name: String,
        read: impl Future<Output = Result<u64, BackupError>>,
    ) -> Result<(), BackupError> {
        if let Some((_, damage)) = self.files.get(&name) {
            return damage.clone().map_or(Ok(()), Err);
        }
        let result = read.await;
        if !matches!(result, Err(BackupError::Store { .. })) {
            self.files.insert(name, (Instant::now(), result.clone().err()));
        }
        throttle(result?).await;
        Ok(())
    }
}

async fn throttle(bytes: u64) {
    sleep(Duration::from_micros(bytes.saturating_mul(1_000_000) / limits::VERIFY_BYTES_PER_SECOND))
        .await;
}

/// Cause and remedy, if a manifest of this incarnation has a later checkpoint than the leader of partition 1.
fn rollback(manifest: &Manifest, owner: &Owner, last_checkpoint: u64) -> Option<String> {
    // The checkpoint of an offline backup is in no log.
    let is_witness = manifest.lineage == Some(owner.lineage) && !manifest.is_offline;
    let is_ahead = manifest.partitions.iter().any(|it| is_after(it.checkpoint_id, last_checkpoint));
    (is_witness && is_ahead).then(|| {
        let at = skep_env::rfc3339(manifest.created_at_ms);
        format!(
            "this cluster runs on an older copy of its data, or a copy of it uses the same backup store: the store has a \
             later state, of {at}. To get that back, stop the clients and restore that time. Otherwise a restart after \
             the next backup ends this warning"
        )
    })
}

impl Verifier {
    /// Runs until it is dropped.
    pub async fn run(self) {
        let mut progress = Progress::default();
        loop {
            sleep(limits::VERIFY_POLL).await;
            let cluster = self.settings.cluster.facts();
            match cluster.filter(|_| (self.settings.local)().leads_first_partition) {
                None => {
                    progress = Progress::default();
                    self.publish(None);
                }
                Some(_) if progress.next_round > Some(Instant::now()) => {}
                Some(cluster) => {
                    progress.files.retain(|_, (at, _)| at.elapsed() < limits::VERIFY_AGAIN);
                    progress.predecessors.retain(|name, _| progress.files.contains_key(name));
                    let result = self.round(&cluster.owner, &mut progress).await;
                    self.publish(result);
                    progress.next_round = Some(Instant::now() + limits::VERIFY_INTERVAL);
                }
            }
        }
    }

    fn publish(&self, result: Option<Restorability>) {
        let verified_ms = result.as_ref().and_then(|it| it.verified_ms).unwrap_or(0);
        metrics::gauge!("skep_backup_verified_timestamp_seconds").set(verified_ms as f64 / 1_000.0);
        let problem = result.as_ref().and_then(|it| it.problem.clone());
        let before = self.result.send_replace(result).and_then(|it| it.problem);
        if let Some(problem) = problem.filter(|it| before.as_ref() != Some(it)) {
            tracing::warn!(%problem, "the newest backup is not known to be restorable");
        }
    }

    /// Finds the newest time that can be restored.
    async fn round(&self, owner: &Owner, progress: &mut Progress) -> Option<Restorability> {
        let mut own = self.backups.summaries().await.ok()?;
        own.retain(Summary::is_completed);
        let newest = own.last()?;
        let point = self.newest_point(owner, &own);
        if let (Ok(point), false) = (&point, progress.is_compared)
            && let Ok(manifest) =
                point.clone().map_or_else(|| read_manifest(&*self.settings.store, newest.id), Ok)
        {
            // The log is read after the store, so a leader cannot be behind by a race.
            progress.rollback = rollback(&manifest, owner, (self.settings.local)().checkpoint);
            progress.is_compared = true;
            progress.rollback.iter().for_each(|reason| tracing::error!("{reason}"));
        }
        let backups = own.iter().rev().take(limits::VERIFY_BACKUPS_MAX);
        let backups = backups.map(|it| read_manifest(&*self.settings.store, it.id));
        let (mut result, mut is_damaged) = (
            Restorability { rollback: progress.rollback.clone(), ..Restorability::default() },
            false,
        );
        for manifest in point.transpose().into_iter().chain(backups) {
            let verified = async {
                let manifest = manifest?;
                self.verify(&manifest, progress).await.map(|()| manifest.created_at_ms)
            };
            match verified.await {
                Ok(at_ms) => {
                    result.verified_ms = Some(at_ms);
                    break;
                }
                // An outage does not refute the last result.
                Err(error @ BackupError::Store { .. }) => {
                    let known = self.result.borrow().as_ref().and_then(|it| it.verified_ms);
                    result.verified_ms = known.filter(|_| !is_damaged);
                    result.problem.get_or_insert(error.to_string());
                    break;
                }
                // The retention has deleted it meanwhile.
                Err(BackupError::NotFound { .. }) => {}
                Err(error) => {
                    is_damaged = true;
                    result.problem.get_or_insert(error.to_string());
                }
            }
        }
        if is_damaged && self.is_automatic && progress.next_replacement < Some(Instant::now()) {
            self.replace(newest.id, progress).await;
        }
        Some(result)
    }

    async fn replace(&self, id: BackupId, progress: &mut Progress) {
        tracing::warn!(backup = id, "taking a full backup, because the newest one is damaged");
        match self.backups.take_full().await {
            Ok(_) => {
                let pause = Duration::from_millis(limits::BACKUP_RETRY_MS_MAX.unsigned_abs());
                progress.next_replacement = Some(Instant::now() + pause);
            }
            Err(error) => tracing::warn!(%error, "cannot start the full backup; retrying"),
        }
    }

    /// The last restore point, if it is newer than every backup.
    fn newest_point(
        &self,
        owner: &Owner,
        own: &[Summary],
    ) -> Result<Option<Manifest>, BackupError> {
        let Some(base) = own.iter().rfind(|it| it.is_base) else { return Ok(None) };
        let failed = |error| BackupError::store(&error);
        let archive = Archive::of(&*self.settings.store, owner).map_err(failed)?;
        let last = own.last().map_or(0, |it| it.checkpoint);
        let points = archive.points().map_err(failed)?.into_iter();
        let points = points.filter(|it| it.base == base.id && is_after(it.checkpoint, last));
        let point = points.max_by_key(|it| rank(it.checkpoint));
        point
            .map(|it| archive.read_point(&it).map_err(|error| archive_error(base.id, &error)))
            .transpose()
    }

    async fn verify(
        &self,
        manifest: &Manifest,
        progress: &mut Progress,
    ) -> Result<(), BackupError> {
        let (store, id) = (&*self.settings.store, manifest.full_backup_id());
        let failed = |error| archive_error(manifest.backup_id, &error);
        let missing = store.listing(Some(id)).and_then(|it| {
            missing_file(&*it, id, &manifest.partitions, manifest.documents.is_some())
        });
        if let Some(name) = missing.map_err(failed)? {
            read_manifest(store, id)?;
            return Err(BackupError::Unusable {
                id,
                reason: format!("its file {name} is missing"),
            });
        }
        for file in manifest.partitions.iter().flat_map(Part::files).chain(&manifest.documents) {
            progress
                .verify(format!("{id}/{}/{}", file.name, file.checksum), self.read(id, file))
                .await?;
        }
        if manifest.base_backup_id.is_none() {
            return Ok(());
        }
        let archive = Archive::of(store, &manifest.owner()).map_err(failed)?;
        for part in &manifest.partitions {
            for segment in archive.segments_of(part).map_err(failed)? {
                let read = async {
                    archive
                        .verify_segment(part.partition_id, &segment)
                        .map(|()| segment.bytes)
                        .map_err(failed)
                };
                progress.verify(format!("{}/{}", part.partition_id, segment.name()), read).await?;
            }
        }
        let mut next = manifest.document_changes.clone();
        while let Some(name) = next {
            let mut previous = progress.predecessors.get(&name).cloned().flatten();
            let read = async {
                let (found, bytes) = archive.verify_changes(&name).map_err(failed)?;
                previous = found;
                Ok(bytes)
            };
            progress.verify(name.clone(), read).await?;
            progress.predecessors.insert(name, previous.clone());
            next = previous;
        }
        Ok(())
    }

    /// Verifies a file of a full backup, which may be large, at the allowed rate.
    async fn read(&self, id: BackupId, file: &StoredFile) -> Result<u64, BackupError> {
        let store = &*self.settings.store;
        let failed = |error| match store.get(id, MANIFEST) {
            // A deletion removes the manifest first, and then the chunks that are not read yet.
            Ok(None) => BackupError::NotFound { id },
            _ => read_error(id, &error),
        };
        let (mut reader, mut measured) = (open_file(store, id, file).map_err(failed)?, (0, 0));
        loop {
            let piece = measure(
                &mut reader.by_ref().take(limits::VERIFY_BYTES_PER_SECOND / 10),
                measured.1,
            );
            let (bytes, crc) = piece.map_err(failed)?;
            if bytes == 0 {
                return verify_measured(id, file, measured).map(|()| 0);
            }
            measured = (measured.0 + bytes, crc);
            throttle(bytes).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use skep_broker_api::Lineage;

    use super::*;
    use crate::format::test_manifest;

    #[test]
    fn only_a_later_online_checkpoint_of_this_incarnation_proves_a_rollback() {
        let manifest = Manifest { lineage: Some(Lineage::default()), ..test_manifest(8) };
        let owner = manifest.owner();
        assert!(rollback(&manifest, &owner, 7).unwrap().contains("older copy"));
        assert_eq!(rollback(&manifest, &owner, 8), None);
        assert_eq!(rollback(&Manifest { is_offline: true, ..manifest.clone() }, &owner, 7), None);
        let recovered = Owner { lineage: Lineage { started_ms: 1, ..owner.lineage }, ..owner };
        assert_eq!(rollback(&manifest, &recovered, 7), None);
    }
}
