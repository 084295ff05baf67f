//! A backup that this node takes: asks partitions until each has its part in the store.

use std::collections::BTreeMap;
use std::io;

use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt};
use skep_engine::Response;
use skep_protocol::{CheckpointIntent, PartitionId, Payload};

use crate::backup::documents::{self, Archived};
use crate::backup::driver::{ClusterFacts, DriverSettings, create_command};
use crate::backup::failures::Failure;
use crate::backup::manifest::{MANIFEST, Manifest, format_of};
use crate::backup::request::{BackupRequest, REQUEST};
use crate::backup::status::{last_from, part_of, unfinished};
use crate::backup::store::Listing;
use crate::backup::{
    BackupId, BackupState, BackupStatus, BackupStore, Part, RemoteError, StoredFile, part_folder,
};
use crate::error::BrokerError;
use crate::{FeatureLevel, limits};

/// What became of a backup.
pub(crate) enum Progress {
    Going,
    Completed,
    Failed(String),
}

/// What is known of a partition.
struct Asked {
    part: Option<Part>,
    /// When it was asked last, monotonic microseconds.
    asked_us: Option<u64>,
    waiting: bool,
    /// When its leader answered last, monotonic microseconds.
    answered_us: u64,
    problem: String,
}

/// Partitions whose part failed without a trace in the store, each with the cause.
pub(crate) type PartFailures = Vec<(PartitionId, String)>;

enum Answer {
    Checkpoint(PartitionId, Result<Response, BrokerError>),
    Failures(PartFailures),
    Archived(Archived),
}

/// The progress of the documents.
enum Archive {
    Due(skep_documents::Documents),
    Writing,
    Done(Archived),
}

fn is_new(response: &Response) -> bool {
    let Response::Accepted { payload, .. } = response else { return false };
    matches!(**payload, Payload::Checkpoint(CheckpointIntent::Created, _))
}

/// A backup under way.
pub(crate) struct Running {
    id: BackupId,
    request: BackupRequest,
    cluster: ClusterFacts,
    partitions: BTreeMap<PartitionId, Asked>,
    answers: FuturesUnordered<BoxFuture<'static, Answer>>,
    heard: Vec<Answer>,
    archive: Archive,
    reported: PartFailures,
    /// When the brokers last reported their failures, monotonic microseconds; none while a request is open.
    reported_us: Option<u64>,
    started_us: u64,
    lease_us: u64,
    /// The store has failed since then, monotonic microseconds.
    store_failing_us: Option<u64>,
}

impl Running {
    pub(crate) fn new(
        id: BackupId,
        request: BackupRequest,
        cluster: ClusterFacts,
        settings: &DriverSettings,
    ) -> Self {
        let now_us = settings.clock.monotonic_us();
        let asked = |partition| Asked {
            part: None,
            asked_us: (partition == 1).then_some(now_us),
            waiting: false,
            answered_us: now_us,
            problem: "no response yet".to_owned(),
        };
        let partitions = (1..=cluster.partition_count).map(|it| (it, asked(it))).collect();
        let mut running = Self {
            id,
            request,
            cluster,
            partitions,
            answers: FuturesUnordered::new(),
            heard: Vec::new(),
            archive: settings.documents.clone().map_or(Archive::Done(Ok(None)), Archive::Due),
            reported: Vec::new(),
            reported_us: Some(now_us),
            started_us: now_us,
            lease_us: now_us,
            store_failing_us: None,
        };
        running.ask(settings, now_us);
        running
    }

    pub(crate) fn id(&self) -> BackupId {
        self.id
    }

    /// What is to be written down of it when it failed.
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
        let parts = self.partitions.values().map(|asked| asked.part.clone().map(Ok));
        unfinished(self.id, &self.request, state, parts)
    }

    /// Waits for an answer of a partition; [`Running::advance`] looks at it.
    pub(crate) async fn heard(&mut self) {
        match self.answers.next().await {
            Some(answer) => self.heard.push(answer),
            None => std::future::pending().await,
        }
    }

    /// One step; called often.
    pub(crate) fn advance(&mut self, settings: &DriverSettings) -> Progress {
        let now_us = settings.clock.monotonic_us();
        let progress = self.try_advance(settings, now_us);
        if matches!(progress, Ok(Progress::Going) | Err(_))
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
                    return Progress::Going;
                }
                Progress::Failed(format!("the backup store cannot be used: {error}"))
            }
        }
    }

    /// A failure that a broker could not write to the store. Polls the brokers for more.
    fn reported_failure(&mut self, settings: &DriverSettings, now_us: u64) -> Option<String> {
        let interval_us = skep_env::knob!(limits::BACKUP_ASK_AGAIN_US);
        if self.reported_us.take_if(|at_us| now_us.saturating_sub(*at_us) >= interval_us).is_some()
        {
            let failures = (settings.part_failures)(self.id);
            self.answers.push(Box::pin(async move { Answer::Failures(failures.await) }));
        }
        let is_open =
            |id: &PartitionId| self.partitions.get(id).is_some_and(|it| it.part.is_none());
        let (partition, reason) = self.reported.iter().find(|(partition, _)| is_open(partition))?;
        Some(format!("partition {partition}: {reason}"))
    }

    /// Fails when the store cannot be used, which may pass.
    fn try_advance(&mut self, settings: &DriverSettings, now_us: u64) -> io::Result<Progress> {
        let store = &*settings.store;
        let overtaken = self.take_answers(now_us)
            && last_from(store, self.id.saturating_add(1))? > Some(self.id);
        let listing = store.listing(Some(self.id))?;
        if let Some(reason) = self.lost_claim(store, &*listing)? {
            return Ok(Progress::Failed(reason.to_owned()));
        }
        for (partition, asked) in &mut self.partitions {
            if asked.part.is_some() {
                continue;
            }
            match part_of(&*listing, self.id, *partition)? {
                Some(Ok(part)) => asked.part = Some(part),
                Some(Err(failure)) => {
                    return Ok(Progress::Failed(format!("partition {partition}: {failure}")));
                }
                None => {}
            }
        }
        if self.partitions.values().all(|asked| asked.part.is_some()) {
            if let Some(progress) = self.complete(settings)? {
                return Ok(progress);
            }
        } else if overtaken {
            let reason = "a backup with a higher id has started";
            return Ok(Progress::Failed(reason.to_owned()));
        }
        if let Some(reason) = self.is_hopeless(&*settings.store, now_us) {
            return Ok(Progress::Failed(reason));
        }
        self.ask(settings, now_us);
        self.renew(store, settings.clock.now_ms(), now_us)?;
        Ok(Progress::Going)
    }

    /// Follows the parts with the documents and the manifest; `None` while the documents are written.
    fn complete(&mut self, settings: &DriverSettings) -> io::Result<Option<Progress>> {
        let documents = match &self.archive {
            Archive::Due(documents) => {
                let archived = documents::archive(settings, documents.clone(), self.id);
                self.answers.push(Box::pin(async move { Answer::Archived(archived.await) }));
                self.archive = Archive::Writing;
                return Ok(None);
            }
            Archive::Writing => return Ok(None),
            Archive::Done(Err(failure)) => {
                return Ok(Some(Progress::Failed(format!("documents: {failure}"))));
            }
            Archive::Done(Ok(file)) => file.clone(),
        };
        if let Some(name) = self.missing_file(&*settings.store)? {
            return Ok(Some(Progress::Failed(format!("its file {name} was deleted"))));
        }
        self.write_manifest(settings, documents)?;
        Ok(Some(Progress::Completed))
    }

    /// Why the backup's id in the store is no longer this coordinator's.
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
        if is_foreign {
            // The other coordinator has to fail too, because our partitions overwrite its files.
            self.request.write(store, self.id)?;
        }
        Ok(is_foreign.then_some(
            "another cluster writes the same backup id; give each cluster its own folder or prefix",
        ))
    }

    /// A file of a finished part that is gone. A backup whose lease has lapsed can be deleted while it runs.
    fn missing_file(&self, store: &dyn BackupStore) -> io::Result<Option<&str>> {
        let listing = store.listing(Some(self.id))?;
        for part in self.partitions.values().filter_map(|it| it.part.as_ref()) {
            let folder = part_folder(part.partition_id);
            let names = listing.files(self.id, &folder)?;
            let mut files = part.snapshot.iter().chain([&part.log]).chain(&part.history);
            let is_stored = |path: &str| names.iter().any(|it| path == format!("{folder}/{it}"));
            if let Some(file) = files.find(|it| !is_stored(&it.name)) {
                return Ok(Some(&file.name));
            }
        }
        Ok(None)
    }

    /// Whether a partition that has no part had made this checkpoint before, or a later one.
    fn take_answers(&mut self, now_us: u64) -> bool {
        let mut refused = false;
        for answer in self.heard.drain(..) {
            let (partition, answer) = match answer {
                Answer::Checkpoint(partition, answer) => (partition, answer),
                Answer::Archived(archived) => {
                    self.archive = Archive::Done(archived);
                    continue;
                }
                Answer::Failures(failures) => {
                    (self.reported, self.reported_us) = (failures, Some(now_us));
                    continue;
                }
            };
            let Some(asked) = self.partitions.get_mut(&partition) else { continue };
            asked.waiting = false;
            match answer {
                Ok(response) => {
                    asked.answered_us = now_us;
                    refused |= asked.part.is_none() && !is_new(&response);
                }
                Err(error) => asked.problem = error.to_string(),
            }
        }
        refused
    }

    fn is_hopeless(&self, store: &dyn BackupStore, now_us: u64) -> Option<String> {
        let timeout_us =
            store.url().map_or(limits::BACKUP_US_MAX, |_| limits::BACKUP_REMOTE_US_MAX);
        if now_us.saturating_sub(self.started_us) > timeout_us {
            return Some(format!("timed out after {} s", timeout_us / 1_000_000));
        }
        let silent = |asked: &&Asked| {
            asked.part.is_none()
                && now_us.saturating_sub(asked.answered_us) > limits::BACKUP_SILENCE_US_MAX
        };
        let (partition, asked) = self.partitions.iter().find(|(_, asked)| silent(asked))?;
        Some(format!(
            "partition {partition} has not responded for {} s: {}",
            limits::BACKUP_SILENCE_US_MAX / 1_000_000,
            asked.problem
        ))
    }

    /// Asks again and again: a new leader does not know that its part is wanted.
    fn ask(&mut self, settings: &DriverSettings, now_us: u64) {
        for (partition, asked) in &mut self.partitions {
            let recent = asked.asked_us.is_some_and(|at_us| {
                now_us.saturating_sub(at_us) < skep_env::knob!(limits::BACKUP_ASK_AGAIN_US)
            });
            if asked.part.is_some() || asked.waiting || recent {
                continue;
            }
            asked.waiting = true;
            asked.asked_us = Some(now_us);
            let partition = *partition;
            let answer = (settings.submit)(partition, create_command(self.id));
            self.answers.push(Box::pin(async move { Answer::Checkpoint(partition, answer.await) }));
        }
    }

    /// Tells other nodes that this one is still at it.
    fn renew(&mut self, store: &dyn BackupStore, now_ms: i64, now_us: u64) -> io::Result<()> {
        if now_us.saturating_sub(self.lease_us) < limits::BACKUP_LEASE_RENEWAL_US {
            return Ok(());
        }
        self.request.alive_until_ms = now_ms.saturating_add(limits::BACKUP_DRIVER_LEASE_MS);
        self.request.write(store, self.id)?;
        self.lease_us = now_us;
        Ok(())
    }

    fn write_manifest(
        &self,
        settings: &DriverSettings,
        documents: Option<StoredFile>,
    ) -> io::Result<()> {
        let partitions: Vec<_> =
            self.partitions.values().filter_map(|it| it.part.clone()).collect();
        // A release that cannot restore documents has to refuse the backup.
        let least = if documents.is_some() { FeatureLevel::V2 } else { FeatureLevel::V1 };
        let manifest = Manifest {
            format_version: format_of(&partitions, settings.features.effective().max(least)),
            backup_id: self.id,
            cluster_id: self.cluster.cluster_id.clone(),
            skep_version: self.request.skep_version.clone(),
            created_at_ms: self.request.created_at_ms,
            completed_at_ms: settings.clock.now_ms(),
            partition_count: self.cluster.partition_count,
            message_partitions: self.cluster.message_partitions,
            replication_factor: self.cluster.replication_factor,
            partitions,
            documents,
            checksum: String::new(),
        };
        settings.store.put(self.id, MANIFEST, &manifest.encode()?)
    }
}
