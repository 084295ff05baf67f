//! Garbage collection of the log archive: removes the files that no remaining base needs.

use std::io;

use skep_broker_api::{BackupId, BackupState, BackupStatus, BackupStore};

use crate::archive::points::PointName;
use crate::archive::segment::Segment;
use crate::archive::{Archive, documents, points};
use crate::format::part_folder;
use crate::owner::Owner;
use crate::status::{Requester, read};

/// Deletes the restore points and documents of deleted bases, and the log before the oldest base.
pub(crate) fn prune(
    store: &dyn BackupStore,
    owner: &Owner,
    partition_count: usize,
    requester: &Requester,
) -> io::Result<()> {
    let archive = Archive::of(store, owner)?;
    // Files are listed before backups: a backup that starts in between needs none of them.
    let (points, changes) =
        (archive.list(points::FOLDER, "")?, archive.list(documents::FOLDER, "")?);
    let mut logs = Vec::new();
    for partition in 1.. {
        let segments = archive.segments(partition, 0)?;
        if segments.is_empty() && partition as usize > partition_count {
            break;
        }
        logs.push((partition, segments));
    }
    let mut backups = read(store, None, requester)?;
    backups.retain(|it| it.is_base && owner.owns(it.cluster_id.as_deref(), it.lineage));
    let is_gone = |base: BackupId| backups.iter().all(|it| it.backup_id != base);
    let points = points.iter().filter(|it| PointName::parse(it).is_some_and(|it| is_gone(it.base)));
    let base_of = |name: &str| name.split('-').next()?.parse().ok();
    let changes = changes.iter().filter(|it| base_of(it).is_some_and(is_gone));
    // Delete restore points first, so that none is listed without its log.
    archive.files.remove_files(points.map(|it| archive.key(points::FOLDER, it)).collect())?;
    archive.files.remove_files(changes.map(|it| archive.key(documents::FOLDER, it)).collect())?;
    // Keep the whole log if the cut of a base is unknown: it is unfinished, or has the manifest of a newer release.
    let is_unknown =
        |it: &BackupStatus| it.state == BackupState::InProgress || it.created_at_ms.is_none();
    if backups.iter().any(is_unknown) {
        return Ok(());
    }
    backups.retain(|it| it.state == BackupState::Completed);
    for (partition, segments) in logs {
        let parts = backups.iter().flat_map(|it| &it.partitions).filter_map(|it| it.part.as_ref());
        let cuts = parts.filter(|it| it.partition_id == partition).map(|it| it.checkpoint_position);
        let oldest = cuts.min().unwrap_or(u64::MAX);
        let key = |it: &Segment| archive.key(&part_folder(partition), &it.name());
        archive
            .files
            .remove_files(segments.iter().filter(|it| it.position < oldest).map(key).collect())?;
    }
    Ok(())
}
