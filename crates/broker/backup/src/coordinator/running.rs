//! A backup in progress: polls the partitions until each has its part in the store.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt};
use skep_broker_api::{
    BackupId, BackupState, BackupStatus, BackupStore, BrokerError, Listing, MANIFEST, Part,
    REQUEST, RemoteError, StoredFile,
};
use skep_engine::Response;
use skep_engine::checkpoint_order::is_after;
use skep_protocol::{FeatureLevel, PartitionId, Payload};

use crate::coordinator::cut::create_command;
use crate::coordinator::documents::{self, Archive};
use crate::coordinator::driver::DriverSettings;
use crate::coordinator::failures::Failure;
use crate::coordinator::increment::{Incremented, start_increment};
use crate::format::{Archived, BackupRequest, Manifest, format_of, missing_file, violated_by_part};
use crate::ids::is_marker;
use crate::limits;
use crate::owner::ClusterFacts;
use crate::status::{part_of, unfinished};

/// The result of one step of a backup.
pub(crate) enum Progress {
    Running,
    Completed(Box<Manifest>),
    /// It cannot be incremental, for this reason.
    NeedsFull(String),
    Failed(String),
}

/// The progress of one partition.
struct PartProgress {
    part: Option<Part>,
    /// When its checkpoint was last requested, in monotonic microseconds.
    requested_us: Option<u64>,
    waiting: bool,
    /// When its leader last responded, in monotonic microseconds.
    responded_us: u64,
    problem: String,
}

/// Partitions whose part failed without a trace in the store, each with the cause.
pub type PartFailures = Vec<(PartitionId, String)>;

enum CheckpointResponse {
    Checkpoint(PartitionId, Result<Response, BrokerError>),
    Failures(PartFailures),
    Archived(Archived),
    Incremented(Box<Incremented>),
}

fn last_checkpoint(response: &Response) -> Option<u64> {
    let Response::Accepted { payload, .. } = response else { return None };
    let Payload::Checkpoint(_, record) = &**payload else { return None };
    Some(record.checkpoint_id)
}

/// A backup in progress.
pub(crate) struct RunningBackup {
    id: BackupId,
    request: BackupRequest,
    cluster: ClusterFacts,
    partitions: BTreeMap<PartitionId, PartProgress>,
    responses: FuturesUnordered<BoxFuture<'static, CheckpointResponse>>,
    received: Vec<CheckpointResponse>,
    archive: Archive,
    /// The outcome of an incremental backup's thread.
    increment: Option<Box<Incremented>>,
    reported: PartFailures,
    /// When the brokers last reported their failures, in monotonic microseconds; `None` while a request is pending.
    reported_us: Option<u64>,
    started_us: u64,
    lease_us: u64,
    /// Since when the store has been failing, in monotonic microseconds.
    store_failing_us: Option<u64>,
}

impl RunningBackup {
    /// A full backup whose checkpoint partition 1 has created.
    pub(crate) fn full(
        id: BackupId,
        request: BackupRequest,
        cluster: ClusterFacts,
        archive: Archive,
        settings: &DriverSettings,
    ) -> Self {
        // The first document may have been uploaded since the archive began.
        let mut running =
            Self { archive: archive.hold(), ..Self::new(id, request, cluster, settings) };
        running.request_checkpoints(settings, running.started_us);
        running
    }

    /// An incremental backup that follows the backup `previous`.
    pub(crate) fn incremental(
        id: BackupId,
        request: BackupRequest,
        cluster: ClusterFacts,
        previous: BackupId,
        settings: &Arc<DriverSettings>,
    ) -> Self {
        let built = start_increment(settings, cluster.clone(), previous);
        let running = Self::new(id, request, cluster, settings);
        running
            .responses
            .push(Box::pin(async move { CheckpointResponse::Incremented(Box::new(built.await)) }));
        running
    }

    fn new(
        id: BackupId,
        request: BackupRequest,
        cluster: ClusterFacts,
        settings: &DriverSettings,
    ) -> Self {
        let now_us = settings.clock.monotonic_us();
        let progress = |partition| PartProgress {
            part: None,
            requested_us: (partition == 1).then_some(now_us),
            waiting: false,
            responded_us: now_us,
            problem: "no response yet".to_owned(),
        };
        let partitions = (1..=cluster.partition_count).map(|it| (it, progress(it))).collect();
        Self {
            id,
            request,
            cluster,
            partitions,
            responses: FuturesUnordered::new(),
            received: Vec::new(),
            archive: Archive::Done(Ok(None)),
            increment: None,
            reported: Vec::new(),
            reported_us: Some(now_us),
            started_us: now_us,
            lease_us: now_us,
            store_failing_us: None,
        }
    }

    pub(crate) fn into_request(self) -> (BackupId, BackupRequest, ClusterFacts) {
        (self.id, self.request, self.cluster)
    }

    fn checkpoint(&self) -> u64 {
        self.request.checkpoint_id.unwrap_or(self.id)
    }

    fn is_incremental(&self) -> bool {
        self.request.base_backup_id.is_some()
    }

    pub(crate) fn id(&self) -> BackupId {
        self.id
    }

    /// The failure to record for this backup.
    pub(crate) fn failed(mut self, reason: String) -> Failure {
        self.request.failure_reason = Some(reason);
        Failure {
            status: self.status(BackupState::Failed),
            request: self.request,
            has_started: true,
        }
    }

    /// Its status as of the last step.
    pub(crate) fn status(&self, state: BackupState) -> BackupStatus {
        let parts = self.partitions.values().map(|progress| progress.part.clone().map(Ok));
        BackupStatus { is_own: Some(true), ..unfinished(self.id, &self.request, state, parts) }
    }

    /// Waits for the next response, and buffers it for [`RunningBackup::advance`].
    pub(crate) async fn receive(&mut self) {
        match self.responses.next().await {
            Some(answer) => self.received.push(answer),
            None => std::future::pending().await,
        }
    }

    /// Runs one step. It is called at the poll interval.
    pub(crate) fn advance(&mut self, settings: &DriverSettings) -> Progress {
        let now_us = settings.clock.monotonic_us();
        let progress = self.try_advance(settings, now_us);
        if matches!(progress, Ok(Progress::Running) | Err(_))
            && !self.is_incremental()
            && let Some(reason) = self.reported_failure(settings, now_us)
        {
            return Progress::Failed(reason);
        }
        match progress {
            Ok(progress) => {
                self.store_failing_us = None;
                progress
            }
            Err(error) => {
                let since_us = *self.store_failing_us.get_or_insert(now_us);
                let is_denied =
                    RemoteError::caused(&error) && error.kind() == io::ErrorKind::PermissionDenied;
                if !is_denied && now_us.saturating_sub(since_us) < limits::BACKUP_SILENCE_US_MAX {
                    return Progress::Running;
                }
                Progress::Failed(format!("the backup store cannot be used: {error}"))
            }
        }
    }

    /// A failure that a broker could not write to the store. Polls the brokers for more.
    fn reported_failure(&mut self, settings: &DriverSettings, now_us: u64) -> Option<String> {
        // The other brokers would look for the request in their own store.
        if let Some(reason) = settings.cluster.facts().and_then(|it| it.mismatches.backups) {
            return Some(reason);
        }
        let interval_us = skep_env::knob!(limits::BACKUP_ASK_AGAIN_US);
        if self.reported_us.take_if(|at_us| now_us.saturating_sub(*at_us) >= interval_us).is_some()
        {
            let failures = (settings.part_failures)(self.checkpoint());
            self.responses
                .push(Box::pin(async move { CheckpointResponse::Failures(failures.await) }));
        }
        let is_open =
            |id: &PartitionId| self.partitions.get(id).is_some_and(|it| it.part.is_none());
        let (partition, reason) = self.reported.iter().find(|(partition, _)| is_open(partition))?;
        Some(format!("partition {partition}: {reason}"))
    }

    /// Fails when the store cannot be used, which may be transient.
    fn try_advance(&mut self, settings: &DriverSettings, now_us: u64) -> io::Result<Progress> {
        let store = &*settings.store;
        let overtaken = self.handle_responses(settings, now_us);
        let listing = store.listing(Some(self.id))?;
        if let Some(reason) = self.lost_claim(store, &*listing)? {
            return Ok(Progress::Failed(reason.to_owned()));
        }
        if self.is_incremental() {
            return self.advance_increment(settings, now_us);
        }
        let checkpoint = self.checkpoint();
        for (partition, progress) in &mut self.partitions {
            if progress.part.is_some() {
                continue;
            }
            match part_of(&*listing, self.id, *partition)? {
                Some(Ok(part)) => {
                    if let Some(rule) = violated_by_part(&part, *partition, checkpoint, false) {
                        return Ok(Progress::Failed(format!(
                            "partition {partition}: its part in the store violates that {rule}; take another backup"
                        )));
                    }
                    progress.part = Some(part);
                }
                Some(Err(failure)) => {
                    return Ok(Progress::Failed(format!("partition {partition}: {failure}")));
                }
                None => {}
            }
        }
        if self.partitions.values().all(|progress| progress.part.is_some()) {
            if let Some(progress) = self.complete(settings)? {
                return Ok(progress);
            }
        } else if overtaken {
            let reason = "a later backup has started";
            return Ok(Progress::Failed(reason.to_owned()));
        }
        if let Some(reason) = self.timeout_or_silence(settings, now_us) {
            return Ok(Progress::Failed(reason));
        }
        self.request_checkpoints(settings, now_us);
        self.renew(store, settings.clock.now_ms(), now_us)?;
        Ok(Progress::Running)
    }

    fn advance_increment(
        &mut self,
        settings: &DriverSettings,
        now_us: u64,
    ) -> io::Result<Progress> {
        let store = &*settings.store;
        let built = match self.increment.as_deref() {
            Some(Ok(built)) => built,
            Some(Err(reason)) => return Ok(Progress::NeedsFull(reason.clone())),
            None => {
                self.renew(store, settings.clock.now_ms(), now_us)?;
                return Ok(self
                    .timeout(settings, now_us)
                    .map_or(Progress::Running, Progress::Failed));
            }
        };
        let manifest = Manifest {
            backup_id: self.id,
            created_at_ms: self.request.created_at_ms,
            completed_at_ms: settings.clock.now_ms(),
            ..built.clone()
        };
        // Check the base again: a concurrent deletion may have missed this request, and removes the manifest first.
        if store.get(manifest.full_backup_id(), MANIFEST)?.is_none() {
            return Ok(Progress::NeedsFull("its base was deleted".to_owned()));
        }
        write_manifest(store, manifest)
    }

    /// Writes the documents and then the manifest, once all parts exist. `None` while the documents are being written.
    fn complete(&mut self, settings: &DriverSettings) -> io::Result<Option<Progress>> {
        let documents = match std::mem::replace(&mut self.archive, Archive::Writing) {
            Archive::Due(hold) => {
                let archived = documents::archive(settings, hold, self.id);
                self.responses
                    .push(Box::pin(async move { CheckpointResponse::Archived(archived.await) }));
                return Ok(None);
            }
            Archive::Writing => return Ok(None),
            Archive::Done(Err(failure)) => {
                return Ok(Some(Progress::Failed(format!("documents: {failure}"))));
            }
            Archive::Done(Ok(file)) => file,
        };
        // A failure of the store repeats this step.
        self.archive = Archive::Done(Ok(documents.clone()));
        if let Some(name) = self.missing_file(&*settings.store)? {
            return Ok(Some(Progress::Failed(format!("its file {name} was deleted"))));
        }
        write_manifest(&*settings.store, self.manifest(settings, documents)).map(Some)
    }

    /// Why this coordinator no longer owns the backup id in the store, if it does not.
    fn lost_claim(
        &self,
        store: &dyn BackupStore,
        listing: &dyn Listing,
    ) -> io::Result<Option<&'static str>> {
        let Some(stored) = listing.get(self.id, REQUEST)? else {
            return Ok(Some("it was deleted while it was in progress"));
        };
        let is_foreign = serde_json::from_slice::<BackupRequest>(&stored)
            .is_ok_and(|it| it.incarnation != self.request.incarnation);
        if is_foreign && listing.get(self.id, MANIFEST)?.is_none() {
            // This happens with an earlier release, or a store without conditional writes. Overwrite the request so
            // that the other coordinator fails too, because our partitions may have overwritten its files.
            self.request.write(store, self.id)?;
        }
        Ok(is_foreign.then_some(
            "another cluster writes the same backup id; give each cluster its own folder or prefix",
        ))
    }

    /// A missing file of a finished part, if any. A backup whose lease has expired can be deleted while it runs.
    fn missing_file(&self, store: &dyn BackupStore) -> io::Result<Option<String>> {
        let parts = self.partitions.values().filter_map(|it| it.part.as_ref());
        missing_file(&*store.listing(Some(self.id))?, self.id, parts, false)
    }

    /// Handles the buffered responses. Returns whether a partition without a part is already at the checkpoint of a
    /// later backup. A later marker does not count: the leader then reports whether it is still writing.
    fn handle_responses(&mut self, settings: &DriverSettings, now_us: u64) -> bool {
        let (checkpoint, has_markers) = (self.checkpoint(), settings.has_markers(&self.cluster));
        let is_later = |last: u64| is_after(last, checkpoint) && !(has_markers && is_marker(last));
        let mut refused = false;
        for answer in self.received.drain(..) {
            let (partition, answer) = match answer {
                CheckpointResponse::Checkpoint(partition, answer) => (partition, answer),
                CheckpointResponse::Archived(archived) => {
                    self.archive = Archive::Done(archived);
                    continue;
                }
                CheckpointResponse::Incremented(built) => {
                    self.increment = Some(built);
                    continue;
                }
                CheckpointResponse::Failures(failures) => {
                    (self.reported, self.reported_us) = (failures, Some(now_us));
                    continue;
                }
            };
            let Some(progress) = self.partitions.get_mut(&partition) else { continue };
            progress.waiting = false;
            match answer {
                Ok(response) => {
                    progress.responded_us = now_us;
                    refused |=
                        progress.part.is_none() && last_checkpoint(&response).is_some_and(is_later);
                }
                Err(error) => progress.problem = error.to_string(),
            }
        }
        refused
    }

    fn timeout(&self, settings: &DriverSettings, now_us: u64) -> Option<String> {
        let timeout_us = settings.timeout_us();
        (now_us.saturating_sub(self.started_us) > timeout_us)
            .then(|| format!("timed out after {} s", timeout_us / 1_000_000))
    }

    fn timeout_or_silence(&self, settings: &DriverSettings, now_us: u64) -> Option<String> {
        if let Some(reason) = self.timeout(settings, now_us) {
            return Some(reason);
        }
        let silent = |progress: &&PartProgress| {
            progress.part.is_none()
                && now_us.saturating_sub(progress.responded_us) > limits::BACKUP_SILENCE_US_MAX
        };
        let (partition, progress) =
            self.partitions.iter().find(|(_, progress)| silent(progress))?;
        Some(format!(
            "partition {partition} has not responded for {} s: {}",
            limits::BACKUP_SILENCE_US_MAX / 1_000_000,
            progress.problem
        ))
    }

    /// Requests the checkpoint again from each partition without a part, because a new leader does not know of the
    /// backup.
    fn request_checkpoints(&mut self, settings: &DriverSettings, now_us: u64) {
        let checkpoint = self.checkpoint();
        for (partition, progress) in &mut self.partitions {
            let recent = progress.requested_us.is_some_and(|at_us| {
                now_us.saturating_sub(at_us) < skep_env::knob!(limits::BACKUP_ASK_AGAIN_US)
            });
            if progress.part.is_some() || progress.waiting || recent {
                continue;
            }
            progress.waiting = true;
            progress.requested_us = Some(now_us);
            let partition = *partition;
            let answer = (settings.submit)(partition, create_command(checkpoint));
            self.responses.push(Box::pin(async move {
                CheckpointResponse::Checkpoint(partition, answer.await)
            }));
        }
    }

    /// Renews the coordinator's lease in the store.
    fn renew(&mut self, store: &dyn BackupStore, now_ms: i64, now_us: u64) -> io::Result<()> {
        if now_us.saturating_sub(self.lease_us) < limits::BACKUP_LEASE_RENEWAL_US {
            return Ok(());
        }
        self.request.alive_until_ms = now_ms.saturating_add(limits::BACKUP_DRIVER_LEASE_MS);
        self.request.write(store, self.id)?;
        self.lease_us = now_us;
        Ok(())
    }

    fn manifest(&self, settings: &DriverSettings, documents: Option<StoredFile>) -> Manifest {
        let ClusterFacts { level, protection, .. } =
            settings.cluster.facts().unwrap_or_else(|| self.cluster.clone());
        let partitions: Vec<_> =
            self.partitions.values().filter_map(|it| it.part.clone()).collect();
        // A release that cannot restore documents has to refuse the backup.
        let least = if documents.is_some() { FeatureLevel::V2 } else { FeatureLevel::V1 };
        Manifest {
            format_version: format_of(&partitions, level.max(least)),
            backup_id: self.id,
            cluster_id: self.cluster.owner.cluster_id.clone(),
            skep_version: self.request.skep_version.clone(),
            created_at_ms: self.request.created_at_ms,
            completed_at_ms: settings.clock.now_ms(),
            partition_count: self.cluster.partition_count,
            message_partitions: self.cluster.message_partitions,
            replication_factor: self.cluster.replication_factor,
            partitions,
            documents,
            lineage: Some(self.cluster.owner.lineage),
            base_backup_id: None,
            document_changes: None,
            is_base: self.request.is_base,
            is_offline: false,
            protection,
            checksum: String::new(),
        }
    }
}

/// Completes a backup, or fails it if its manifest violates an invariant.
fn write_manifest(store: &dyn BackupStore, manifest: Manifest) -> io::Result<Progress> {
    if let Err(violation) = manifest.assert_invariants() {
        return Ok(Progress::Failed(violation.to_string()));
    }
    store.put(manifest.backup_id, MANIFEST, &manifest.clone().encode()?)?;
    Ok(Progress::Completed(Box::new(manifest)))
}

#[cfg(test)]
mod tests {
    use skep_broker_api::Environment;
    use skep_env::MemoryDisk;

    use super::*;
    use crate::folder_store::FolderStore;
    use crate::format::{PART_SUFFIX, part_folder, test_manifest};
    use crate::owner::ClusterSource;

    /// Why a backup fails whose parts and cluster are those of a changed manifest.
    fn failure(change: fn(&mut Manifest)) -> Option<String> {
        let (mut source, env) = (test_manifest(7), Environment::system());
        change(&mut source);
        let store = Arc::new(FolderStore::new(Arc::new(MemoryDisk::new()), "/backups"));
        BackupRequest::default().write(&*store, 7).unwrap();
        for part in &source.partitions {
            let name = format!("{}/node-0{PART_SUFFIX}", part_folder(part.partition_id));
            store.put(7, &name, &serde_json::to_vec(part).unwrap()).unwrap();
            store.put(7, &part.log.name, b"log").unwrap();
        }
        let settings = DriverSettings {
            store: store.clone(),
            clock: env.clock.clock(),
            node_id: 0,
            incarnation: 0,
            submit: Box::new(|_, _| Box::pin(std::future::pending())),
            tasks: env.tasks,
            documents: None,
            cluster: ClusterSource::default(),
            is_archiving: false,
            variable_history: String::new(),
            local: Arc::new(Default::default),
            part_failures: Box::new(|_| Box::pin(std::future::pending())),
        };
        let cluster = ClusterFacts {
            mismatches: crate::owner::StoreMismatches::default(),
            writer_tokens: Vec::new(),
            owner: source.owner(),
            follows_loss: false,
            level: FeatureLevel::LATEST,
            protection: source.protection,
            partition_count: source.partition_count,
            message_partitions: source.message_partitions,
            replication_factor: source.replication_factor,
        };
        let mut running = RunningBackup::full(
            7,
            BackupRequest::default(),
            cluster,
            Archive::begin(&settings),
            &settings,
        );
        let reason = match running.advance(&settings) {
            Progress::Completed(_) => None,
            Progress::Failed(reason) => Some(reason),
            Progress::Running | Progress::NeedsFull(_) => panic!("it has all its parts"),
        };
        assert_eq!(store.get(7, MANIFEST).unwrap().is_some(), reason.is_none());
        reason
    }

    #[test]
    fn a_violated_invariant_fails_the_backup_and_so_does_a_foreign_part() {
        assert_eq!(failure(|_| {}), None);
        let own = failure(|it| it.message_partitions = 3).unwrap();
        assert!(
            own.starts_with("an invariant is violated") && own.contains("correlation"),
            "{own}"
        );
        let foreign = failure(|it| it.partitions[1].checkpoint_id = 6).unwrap();
        assert!(foreign.starts_with("partition 2: its part in the store"), "{foreign}");
    }
}
