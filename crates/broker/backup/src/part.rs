//! Uploads a partition's part of a backup (snapshot, log and history) on a separate thread.

use std::io;
use std::sync::Arc;

use futures::FutureExt;
use futures::future::try_join;
use skep_broker_api::{BackupId, BackupStore, MANIFEST, Part, StoredFile};
use skep_env::task::MakeBody;
use skep_env::{Clock, Tasks};
use skep_partition::{
    CapturedPart, ControlMessage, Inbox, PartFailure, PartRequest, PartStep, PartWriter,
    SharedStatus,
};
use skep_protocol::{EntryId, FeatureLevel, PartitionId};
use skep_raft::limits::BACKUP_READ_BYTES;
use skep_storage::{StateError, StateView, snapshot};
use skep_view::{Snapshot, View, ViewError};

use crate::format::log_file;
use crate::format::{BackupRequest, FAILED_SUFFIX, MeasuredFile, PART_SUFFIX, PartFiles};
use crate::ids::is_marker;
use crate::limits;
use crate::owner::ClusterSource;

/// Opens the state as of the last stored checkpoint.
pub(crate) type OpenView = Box<dyn Fn() -> Result<Box<dyn StateView + Send>, StateError> + Send>;

/// The settings and dependencies of a replica's part uploads.
pub struct PartSettings {
    /// The backup store.
    pub store: Arc<dyn BackupStore>,
    /// Starts tasks and threads.
    pub tasks: Arc<dyn Tasks>,
    /// The node's clock.
    pub clock: Arc<dyn Clock>,
    /// This broker's id.
    pub node_id: u32,
    /// Opens the state as of the last checkpoint.
    pub view: OpenView,
    /// The view, whose database is part of the backup.
    pub history: Option<View>,
    /// Records a failure that cannot be written to the store.
    pub status: Arc<SharedStatus>,
    /// The cluster's identity and size, once it has formed.
    pub cluster: ClusterSource,
    /// Whether the node archives its log, so that odd checkpoints are markers.
    pub has_markers: bool,
}

impl PartWriter for PartSettings {
    fn node_id(&self) -> u32 {
        self.node_id
    }

    fn open_state(&self) -> Result<Box<dyn StateView + Send>, StateError> {
        (self.view)()
    }

    /// Writes a part, or the reason why it failed, on a thread of its own.
    fn write(
        &self,
        inbox: &Arc<Inbox>,
        partition: PartitionId,
        wanted: PartRequest,
        captured: Result<CapturedPart, PartFailure>,
    ) {
        let id = wanted.id;
        let upload = PartUpload {
            store: self.store.clone(),
            clock: self.clock.clone(),
            id,
            checkpoint: id,
            cluster: self.cluster.clone(),
            partition,
            node_id: self.node_id,
            history: self.history.clone(),
            status: self.status.clone(),
            is_repeated: wanted.is_repeated,
        };
        // Created outside the thread, so that the steps are reported even if it cannot be spawned.
        let guard = |step| StepGuard { inbox: inbox.clone(), step };
        let (ended, copied) = (guard(PartStep::Ended(id)), guard(PartStep::LogCopied(id)));
        let body: MakeBody = Box::new(move || {
            Box::pin(async move {
                skep_env::give_way();
                upload.write(captured, copied).await;
                drop(ended);
            })
        });
        let started = self.tasks.dedicated("skep-backup", body);
        if let Err(error) = started {
            tracing::error!(partition, backup = id, %error, "cannot start the partition backup");
        }
    }

    fn is_wanted(&self, checkpoint: u64) -> bool {
        !(self.has_markers
            && is_marker(checkpoint)
            && self.cluster.facts().is_none_or(|it| it.level >= FeatureLevel::V3))
    }
}

/// Reports a step to the partition when dropped, on every exit path.
struct StepGuard {
    inbox: Arc<Inbox>,
    step: PartStep,
}

impl Drop for StepGuard {
    fn drop(&mut self) {
        self.inbox.control(ControlMessage::Backup(self.step));
    }
}

/// The upload of one part.
struct PartUpload {
    store: Arc<dyn BackupStore>,
    clock: Arc<dyn Clock>,
    /// The backup id, once its request is found; until then the checkpoint id.
    id: BackupId,
    checkpoint: u64,
    cluster: ClusterSource,
    partition: PartitionId,
    node_id: u32,
    history: Option<View>,
    status: Arc<SharedStatus>,
    /// Whether this is a retry for an existing checkpoint.
    is_repeated: bool,
}

impl PartUpload {
    async fn write(mut self, captured: Result<CapturedPart, PartFailure>, copied: StepGuard) {
        // The cluster has not formed yet; the driver retries.
        let Some(cluster) = self.cluster.facts() else { return };
        if let Some(reason) = &cluster.mismatches.backups {
            return self.status.set_backup_failure(self.checkpoint, reason.clone());
        }
        match BackupRequest::backup_of(&*self.store, &cluster, self.checkpoint, self.is_repeated) {
            Ok(Some(id)) => self.id = id,
            Ok(None) => return,
            Err(error) => {
                tracing::warn!(partition = self.partition, %error, "cannot read the backup request");
                let reason = format!("the backup store cannot be used: {error}");
                return self.status.set_backup_failure(self.checkpoint, reason);
            }
        }
        let files = PartFiles {
            store: &*self.store,
            cluster: &cluster,
            id: self.id,
            checkpoint: self.checkpoint,
            partition: self.partition,
            node_id: self.node_id,
        };
        let result = match captured {
            Ok(captured) => self.write_files(files, captured, copied).await,
            Err(failure) => Err(failure),
        };
        if let Err(failure) = result {
            tracing::warn!(
                partition = self.partition, backup = self.id, reason = %failure, "the partition backup failed"
            );
            if let Err(error) = self.write_failure(files, &failure) {
                tracing::warn!(partition = self.partition, %error, "cannot write the failure reason to the backup store");
                self.status.set_backup_failure(self.checkpoint, failure.reason);
            }
        }
        // Below this level, the coordinator of an earlier release may write its request after the part.
        if cluster.level >= FeatureLevel::V3 {
            BackupRequest::remove_orphans(&*self.store, self.id);
        }
    }

    /// Writes nothing if the backup has no request: either its driver retries, or the backup was deleted.
    fn write_failure(&self, files: PartFiles<'_>, failure: &PartFailure) -> io::Result<()> {
        if !self.is_requested()? {
            return Ok(());
        }
        let bytes = serde_json::to_vec(failure)?;
        self.store.put(self.id, &files.name(FAILED_SUFFIX), &bytes)
    }

    fn is_requested(&self) -> io::Result<bool> {
        let request = BackupRequest::read(&*self.store, self.id)?;
        // After a deletion, a later backup may have the same id.
        Ok(request.is_some_and(|it| it.checkpoint_id.is_none_or(|it| it == self.checkpoint)))
    }

    /// Whether there is nothing to write: the backup is complete, or this node wrote the part before.
    fn is_known(&self, files: PartFiles<'_>) -> io::Result<bool> {
        Ok(self.store.get(self.id, MANIFEST)?.is_some()
            || self.store.get(self.id, &files.name(PART_SUFFIX))?.is_some())
    }

    async fn write_files(
        &self,
        files: PartFiles<'_>,
        mut captured: CapturedPart,
        copied: StepGuard,
    ) -> Result<(), PartFailure> {
        let failed = |error: io::Error| {
            PartFailure::new(format!("the backup store cannot be used: {error}"))
        };
        if self.is_known(files).map_err(failed)? {
            return Ok(());
        }
        // Take the view's snapshot concurrently: the view does not hold it for as long as a long log takes to upload.
        let history = self.history(captured.position);
        let log = Self::write_log(files, &mut captured).inspect(|_| drop(copied));
        let (log, history) = try_join(log, history).await?;
        let snapshot = Self::write_snapshot(files, &*captured.view)?;
        let history = history.map(|it| {
            let pieces = it.pieces().map(|piece| piece.map_err(|error| self.lacks_history(&error)));
            files.write_history(it.bytes(), pieces)
        });
        let part = Part {
            partition_id: self.partition,
            node_id: self.node_id,
            checkpoint_id: self.checkpoint,
            checkpoint_position: captured.position,
            entry_term: captured.up_to.term,
            entry_index: captured.up_to.index,
            snapshot,
            log,
            history: history.transpose()?,
            created_at_ms: self.clock.now_ms(),
            increment: None,
        };
        let json = serde_json::to_vec_pretty(&part).map_err(PartFailure::new)?;
        // Not `put`: object storage retries a file for longer, and the whole part depends on this one.
        let mut file = MeasuredFile::create(&*self.store, self.id, files.name(PART_SUFFIX))?;
        file.append(&json)?;
        file.finish()?;
        tracing::info!(
            partition = self.partition,
            backup = self.id,
            position = captured.position,
            bytes = part.bytes(),
            "wrote the partition backup"
        );
        Ok(())
    }

    async fn write_log(
        files: PartFiles<'_>,
        captured: &mut CapturedPart,
    ) -> Result<StoredFile, PartFailure> {
        let mut file = files.create(".log")?;
        file.append(&log_file::header())?;
        let (mut after, mut count) = (captured.after, 0);
        while let Some((backlog, stored)) = captured.backlog.as_mut().zip(after)
            && let Some(entries) = backlog.next(stored.index + 1).await.map_err(PartFailure::new)?
        {
            for skep_feed::Entry { term, index, batch, .. } in entries {
                file.append(&log_file::entry(EntryId { term, index }, &batch))?;
                count += 1;
            }
            tokio::task::yield_now().await;
        }
        while after < Some(captured.up_to) {
            let entries =
                (captured.read)(after, captured.up_to, skep_env::knob!(BACKUP_READ_BYTES))
                    .map_err(PartFailure::new)?;
            if entries.is_empty() {
                let index = captured.up_to.index;
                return Err(PartFailure::new(format!("the log ends before entry {index}")));
            }
            for (id, batch) in entries {
                file.append(&log_file::entry(id, &batch))?;
                after = Some(id);
                count += 1;
            }
            // In a simulation everything runs on this thread.
            tokio::task::yield_now().await;
        }
        file.append(&log_file::footer(count))?;
        file.finish()
    }

    /// Uploads the state; `None` for a partition that has never stored a checkpoint.
    fn write_snapshot(
        files: PartFiles<'_>,
        view: &dyn StateView,
    ) -> Result<Option<StoredFile>, PartFailure> {
        let Some(meta) = view.meta().map_err(PartFailure::new)? else { return Ok(None) };
        let mut file = files.create(".snapshot")?;
        let mut sink = |bytes: &[u8]| file.append(bytes).map_err(io::Error::other);
        snapshot::export(view, &meta, &mut sink).map_err(PartFailure::new)?;
        file.finish().map(Some)
    }

    /// A snapshot of the view as of the checkpoint; `None` on a node without a view on disk.
    async fn history(&self, position: u64) -> Result<Option<Snapshot>, PartFailure> {
        let Some(view) = self.history.as_ref().filter(|it| !it.is_in_memory()) else {
            return Ok(None);
        };
        let snapshot =
            view.snapshot(self.partition, self.checkpoint, position, limits::BACKUP_VIEW_TIMEOUT);
        snapshot.await.map(Some).map_err(|error| self.lacks_history(&error))
    }

    fn lacks_history(&self, error: &ViewError) -> PartFailure {
        PartFailure::new(format!(
            "its history cannot be copied ({error}); take another backup when /actuator/view of broker {} shows it \
             as searchable",
            self.node_id
        ))
    }
}
