//! Builds the manifest of an incremental backup or a restore point from a base and a cut.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use skep_broker_api::{BackupId, Increment, Part, REQUEST};
use skep_protocol::PartitionId;
use tokio::sync::oneshot;

use crate::archive::{Archive, DocumentChain, broken, chain};
use crate::coordinator::cut::Cut;
use crate::coordinator::driver::DriverSettings;
use crate::format::{
    BackupRequest, FORMAT_OF_LEVEL_3, Manifest, format_of, missing_file, read_manifest, verify_file,
};
use crate::limits;
use crate::owner::ClusterFacts;

impl Archive<'_> {
    /// A partition that has not shipped its log up to the cut.
    pub(super) fn lagging_partition(&self, cut: &Cut) -> io::Result<Option<PartitionId>> {
        for (partition, position) in (1..).zip(&cut.positions) {
            if !self.segments(partition, *position)?.iter().any(|it| it.is_of(cut.lineage)) {
                return Ok(Some(partition));
            }
        }
        Ok(None)
    }

    /// The base's manifest, extended with the archived log up to the cut. It keeps the base's id and documents.
    pub(super) fn extend(&self, base: &Manifest, cut: &Cut) -> io::Result<Manifest> {
        if base.partitions.len() != cut.positions.len() {
            return Err(broken("partitions were added".to_owned()));
        }
        if let Some(rule) = base.violated_invariant() {
            return Err(broken(format!("backup {} violates that {rule}", base.backup_id)));
        }
        if base.format_version < FORMAT_OF_LEVEL_3 {
            return Err(broken(format!(
                "the format of backup {} has no increments",
                base.backup_id
            )));
        }
        let parts = base.partitions.iter().zip(&cut.positions);
        let parts = parts.map(|(part, position)| self.extend_part(part, cut, *position));
        Ok(Manifest {
            // The level may have risen since the base.
            format_version: base.format_version.max(format_of(&base.partitions, cut.level)),
            skep_version: env!("CARGO_PKG_VERSION").to_owned(),
            created_at_ms: cut.at_ms,
            completed_at_ms: cut.at_ms,
            partitions: parts.collect::<io::Result<_>>()?,
            base_backup_id: Some(base.backup_id),
            is_base: false,
            lineage: Some(cut.lineage),
            protection: base.protection.max(cut.protection),
            ..base.clone()
        })
    }

    fn extend_part(&self, base: &Part, cut: &Cut, position: u64) -> io::Result<Part> {
        let all = self.segments(base.partition_id, base.checkpoint_position)?;
        let start = (base.checkpoint_id, base.checkpoint_position);
        let ends = all
            .iter()
            .filter(|it| it.checkpoint == (cut.checkpoint, position) && it.is_of(cut.lineage));
        let chains = ends.filter_map(|last| Some((*last, chain(&all, start, *last)?)));
        let chains = chains.filter(|_| position >= base.checkpoint_position);
        let Some((last, segments)) = chains.max_by_key(|(last, _)| last.last_entry.term) else {
            return Err(broken(format!(
                "the archived log of partition {} has a gap",
                base.partition_id
            )));
        };
        Ok(Part {
            checkpoint_id: cut.checkpoint,
            checkpoint_position: position,
            entry_term: last.last_entry.term,
            entry_index: last.last_entry.index,
            created_at_ms: cut.at_ms,
            increment: Some(Increment {
                base_checkpoint_id: base.checkpoint_id,
                base_position: base.checkpoint_position,
                last_segment: last.name(),
                segments: segments.len() as u64,
                bytes: segments.iter().map(|it| it.bytes).sum(),
            }),
            ..base.clone()
        })
    }
}

impl DriverSettings {
    /// Fails if a full backup has lost a file, or would restore the log after it with another setting.
    pub(super) fn check_base(&self, base: &Manifest) -> io::Result<()> {
        let (id, listing) = (base.backup_id, self.store.listing(Some(base.backup_id))?);
        if let Some(name) = missing_file(&*listing, id, &base.partitions, base.documents.is_some())?
        {
            return Err(broken(format!("the file {name} of backup {id} is missing")));
        }
        let request = listing
            .get(id, REQUEST)?
            .and_then(|it| serde_json::from_slice::<BackupRequest>(&it).ok());
        if request.unwrap_or_default().variable_history != self.variable_history {
            return Err(broken(format!(
                "the setting variable-history has changed since backup {id}"
            )));
        }
        Ok(())
    }
}

/// Whether a restore would have to fetch too many segments.
pub(super) fn has_long_chain(manifest: &Manifest) -> bool {
    let mut increments = manifest.partitions.iter().filter_map(|it| it.increment.as_ref());
    increments.any(|it| it.segments > limits::ARCHIVE_CHAIN_SEGMENTS_MAX)
}

/// The manifest of an incremental backup, or why a full one is needed.
pub(crate) type Incremented = Result<Manifest, String>;

/// Builds an incremental backup on a thread of its own. `previous` is the base, or the newest backup that is based on
/// it.
pub(crate) fn start_increment(
    settings: &Arc<DriverSettings>,
    cluster: ClusterFacts,
    previous: BackupId,
) -> impl Future<Output = Incremented> + use<> {
    let ((mut sender, receiver), shared) = (oneshot::channel(), settings.clone());
    let run = move || async move {
        tokio::select! {
            biased;
            () = sender.closed() => {}
            built = build(&shared, &cluster, previous) => drop(sender.send(built.map_err(|it| it.to_string()))),
        }
    };
    let started =
        settings.tasks.dedicated("skep-backup", Box::new(move || Box::pin(run()) as _)).map(drop);
    async move {
        started.map_err(|error| error.to_string())?;
        receiver.await.map_err(|error| error.to_string())?
    }
}

async fn build(
    settings: &DriverSettings,
    cluster: &ClusterFacts,
    previous: BackupId,
) -> io::Result<Manifest> {
    let store = &*settings.store;
    let previous = read_manifest(store, previous).map_err(io::Error::other)?;
    let base = read_manifest(store, previous.full_backup_id()).map_err(io::Error::other)?;
    let archive = Archive::of(store, &cluster.owner)?;
    let cut = settings.cut_with_retries(cluster).await.map_err(io::Error::other)?;
    let started_us = settings.clock.monotonic_us();
    while archive.lagging_partition(&cut)?.is_some() {
        if settings.clock.monotonic_us().saturating_sub(started_us) > limits::ARCHIVE_WAIT_US_MAX {
            return Err(io::Error::other("the log archive lags behind"));
        }
        tokio::time::sleep(Duration::from_millis(settings.poll_ms())).await;
    }
    settings.check_base(&base)?;
    let mut manifest = archive.extend(&base, &cut)?;
    let added: u64 = manifest.partitions.iter().map(Part::bytes).sum();
    // Uncompressed, like the log: the limit bounds the time of a restore.
    let full: u64 = base.partitions.iter().flat_map(Part::files).map(|it| it.bytes).sum();
    if added > full || has_long_chain(&manifest) {
        return Err(io::Error::other("the log since the last full backup is too long"));
    }
    // A backup must not be completed on top of damaged files.
    for file in base.partitions.iter().flat_map(Part::files).chain(&base.documents) {
        verify_file(store, base.backup_id, file).map_err(io::Error::other)?;
        tokio::task::yield_now().await;
    }
    manifest.partitions.iter().try_for_each(|part| archive.verify_segments(part))?;
    if let Some(documents) = &settings.documents {
        let stem = format!("{}-{}", base.backup_id, cut.checkpoint);
        let chain = DocumentChain::load(store, &previous)?;
        let chain = chain.extend(&archive, (documents, &cut.documents), &stem)?;
        if chain.missed > 0 {
            return Err(io::Error::other(
                "documents of the cut were deleted before they were archived",
            ));
        }
        manifest.document_changes = chain.head;
    } else {
        manifest.documents = None;
    }
    Ok(Manifest { replication_factor: cluster.replication_factor, ..manifest })
}

#[cfg(test)]
mod tests {
    use skep_env::OsDisk;

    use super::*;
    use crate::folder_store::FolderStore;
    use crate::owner::Owner;
    use skep_broker_api::Lineage;

    #[test]
    fn an_inconsistent_base_in_the_store_is_an_error() {
        let store = FolderStore::new(Arc::new(skep_env::MemoryDisk::new()), "/backups");
        let base = Manifest { replication_factor: 0, ..crate::format::test_manifest(2) };
        let (lineage, protection) = (Lineage::default(), base.protection);
        let cut = Cut {
            checkpoint: 5,
            positions: vec![50, 50],
            at_ms: 300,
            lineage,
            protection,
            level: skep_protocol::FeatureLevel::V3,
            documents: Arc::default(),
            document_changes: None,
        };
        let error = Archive::of(&store, &base.owner()).unwrap().extend(&base, &cut).unwrap_err();
        assert!(crate::archive::is_broken(&error));
        assert!(error.to_string().contains("replication factor"), "{error}");
    }

    #[test]
    fn a_cut_waits_for_the_log_of_its_own_incarnation() {
        let folder = tempfile::tempdir().unwrap();
        let store = FolderStore::new(Arc::new(OsDisk), folder.path());
        let lineage = Lineage { id: 1, started_ms: 200 };
        let archive = Archive::of(&store, &Owner { cluster_id: "c".to_owned(), lineage }).unwrap();
        let protection = skep_broker_api::Protection::Open;
        let cut = Cut {
            checkpoint: 5,
            positions: vec![20],
            at_ms: 300,
            lineage,
            protection,
            level: skep_protocol::FeatureLevel::V3,
            documents: Arc::default(),
            document_changes: None,
        };
        for (started_ms, content, has_reached) in [(100, "a", false), (200, "abc", true)] {
            let name = format!("{:020}-10-1-4-5-20-3-0-0-{started_ms}.log", 20);
            archive.put("partition-1", &name, content.as_bytes()).unwrap();
            assert_eq!(archive.lagging_partition(&cut).unwrap().is_none(), has_reached);
        }
        assert_eq!(archive.whole_segments(1).unwrap().len(), 1, "the first one is truncated");
    }
}
