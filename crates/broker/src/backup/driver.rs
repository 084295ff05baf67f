//! The task of a node that takes backups and answers questions about them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use skep_engine::Response;
use skep_env::Clock;
use skep_protocol::{
    CheckpointIntent, CheckpointRecord, Command, NO_KEY, PartitionId, Payload, ScaleIntent,
    ScaleRecord,
};
use tokio::sync::{mpsc, oneshot};
use tokio::time::MissedTickBehavior;

use crate::backup::catalog::{Catalog, Summary};
use crate::backup::failures::{Failure, Failures};
use crate::backup::handle::Ask;
use crate::backup::request::BackupRequest;
use crate::backup::running::{PartFailures, Progress, Running};
use crate::backup::status::{self, Asker, last_from, located, unfinished};
use crate::backup::{BackupError, BackupId, BackupState, BackupStatus, BackupStore, ReadLocal};
use crate::error::BrokerError;
use crate::features::Features;
use crate::limits;

/// Hands a command to the leader of a partition.
pub(crate) type Submit = Box<
    dyn Fn(PartitionId, Command) -> BoxFuture<'static, Result<Response, BrokerError>> + Send + Sync,
>;

/// What a manifest says of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ClusterFacts {
    pub(crate) cluster_id: String,
    pub(crate) partition_count: u32,
    pub(crate) message_partitions: u32,
    pub(crate) replication_factor: u32,
}

/// What a driver is made of.
pub(crate) struct DriverSettings {
    pub(crate) store: Arc<dyn BackupStore>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) node_id: u32,
    /// This life of the node.
    pub(crate) incarnation: u64,
    pub(crate) submit: Submit,
    pub(crate) tasks: Arc<dyn skep_env::Tasks>,
    pub(crate) documents: Option<skep_documents::Documents>,
    pub(crate) cluster: Box<dyn Fn() -> Option<ClusterFacts> + Send + Sync>,
    pub(crate) features: Arc<Features>,
    pub(crate) local: ReadLocal,
    pub(crate) part_failures:
        Box<dyn Fn(BackupId) -> BoxFuture<'static, PartFailures> + Send + Sync>,
}

/// Takes one backup at a time.
pub(crate) struct Driver {
    settings: DriverSettings,
    asks: mpsc::Receiver<Ask>,
    running: Option<Running>,
    failures: Failures,
    catalog: Catalog,
    /// Whether the last refresh failed.
    is_store_down: bool,
}

/// CHECKPOINT CREATE.
pub(crate) fn create_command(id: BackupId) -> Command {
    let value = CheckpointRecord { checkpoint_id: id, ..CheckpointRecord::default() };
    Command::new(NO_KEY, Payload::Checkpoint(CheckpointIntent::Create, value))
}

/// Whether partition 1 made this checkpoint now.
fn created(payload: &Payload, id: BackupId) -> Result<(), BackupError> {
    match payload {
        Payload::Checkpoint(CheckpointIntent::Ignored, value) => Err(BackupError::Conflict {
            reason: format!(
                "the backup id must be higher than the last checkpoint id, {}, but it is {id}",
                value.checkpoint_id
            ),
        }),
        _ => Ok(()),
    }
}

impl Driver {
    pub(crate) fn new(settings: DriverSettings, asks: mpsc::Receiver<Ask>) -> Self {
        Self {
            settings,
            asks,
            running: None,
            failures: Failures::default(),
            catalog: Catalog::default(),
            is_store_down: false,
        }
    }

    /// Works until the node stops: until the other end of `alive` is dropped.
    pub(crate) async fn run(mut self, mut alive: oneshot::Receiver<()>) {
        let poll_ms = if self.is_remote() {
            limits::BACKUP_REMOTE_POLL_MS
        } else {
            skep_env::knob!(limits::BACKUP_POLL_MS)
        };
        let mut looks = tokio::time::interval(Duration::from_millis(poll_ms));
        let mut refreshes = tokio::time::interval(limits::BACKUP_REFRESH_INTERVAL);
        looks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let ask = match self.running.as_mut() {
                None => tokio::select! {
                    biased;
                    _ = &mut alive => return,
                    _ = refreshes.tick() => {
                        self.refresh();
                        refreshes.reset();
                        continue;
                    }
                    ask = self.asks.recv() => ask,
                },
                Some(running) => tokio::select! {
                    biased;
                    _ = &mut alive => return,
                    // Before questions: however many there are, they do not hold the backup up.
                    _ = looks.tick() => {
                        self.advance();
                        // Otherwise a slow store would leave no time for requests.
                        looks.reset();
                        continue;
                    }
                    () = running.heard() => continue,
                    ask = self.asks.recv() => ask,
                },
            };
            match ask {
                Some(ask) => self.answer(ask).await,
                None => return,
            }
        }
    }

    fn is_remote(&self) -> bool {
        self.settings.store.url().is_some()
    }

    fn advance(&mut self) {
        let Some(mut running) = self.running.take() else { return };
        match running.advance(&self.settings) {
            Progress::Going => self.running = Some(running),
            Progress::Completed => {
                tracing::info!(backup = running.id(), "the backup is complete");
                self.catalog.note(Summary::of(&running.status(BackupState::Completed)));
                self.catalog.publish();
            }
            Progress::Failed(reason) => {
                self.fail(running.failed(reason));
                self.failures.flush(&*self.settings.store);
            }
        }
    }

    fn fail(&mut self, failure: Failure) {
        let status = located(failure.status, &*self.settings.store);
        let reason = status.failure_reason.as_deref().unwrap_or_default();
        tracing::error!(backup = status.backup_id, %reason, "the backup failed");
        self.catalog.note_failure(failure.request.created_at_ms);
        self.catalog.publish();
        self.failures.add(Failure { status, ..failure });
    }

    /// Updates the catalog and the metrics from the store.
    fn refresh(&mut self) {
        let (asker, store) = (self.asker(), &*self.settings.store);
        let mut refreshed = self.catalog.refresh(store, asker);
        if refreshed.is_ok() && self.failures.statuses().next().is_some() {
            self.failures.flush(store);
            refreshed = self.catalog.refresh(store, asker);
        }
        match (&refreshed, self.is_store_down) {
            (Err(error), false) => tracing::warn!(%error, "cannot list the backups"),
            (Ok(()), true) => tracing::info!("the backup store is available again"),
            _ => {}
        }
        self.is_store_down = refreshed.is_err();
        self.catalog.publish();
    }

    async fn answer(&mut self, ask: Ask) {
        // Whoever does not wait for the answer any more does not need it.
        match ask {
            Ask::Take(id, reply) => drop(reply.send(self.take(id).await)),
            Ask::List(reply) => drop(reply.send(self.list())),
            Ask::Summaries(reply) => drop(reply.send(Ok(self.summaries()))),
            Ask::Get(id, reply) => drop(reply.send(self.get(id))),
            Ask::Delete(id, reply) => drop(reply.send(self.delete(id))),
        }
    }

    async fn take(&mut self, id: BackupId) -> Result<(), BackupError> {
        let created_at_ms = self.settings.clock.now_ms();
        let error = match self.start(id, created_at_ms).await {
            Err(error @ BackupError::Store { .. }) => error,
            other => return other,
        };
        if !self.is_remote() {
            self.catalog.note_failure(created_at_ms);
            self.catalog.publish();
            return Err(error);
        }
        let partition_count = (self.settings.cluster)().map_or(0, |it| it.partition_count);
        let request = BackupRequest {
            failure_reason: Some(error.to_string()),
            ..self.request(created_at_ms, partition_count)
        };
        let parts = (0..partition_count).map(|_| None);
        let status = unfinished(id, &request, BackupState::Failed, parts);
        self.fail(Failure { request, status, has_started: false });
        Ok(())
    }

    fn request(&self, created_at_ms: i64, partition_count: u32) -> BackupRequest {
        BackupRequest {
            node_id: self.settings.node_id,
            incarnation: self.settings.incarnation,
            skep_version: env!("CARGO_PKG_VERSION").to_owned(),
            created_at_ms,
            alive_until_ms: self
                .settings
                .clock
                .now_ms()
                .saturating_add(limits::BACKUP_DRIVER_LEASE_MS),
            partition_count,
            failure_reason: None,
        }
    }

    async fn start(&mut self, id: BackupId, created_at_ms: i64) -> Result<(), BackupError> {
        self.check(id)?;
        let unknown = "this node has no cluster configuration yet; try again in a moment";
        let cluster = (self.settings.cluster)()
            .ok_or_else(|| BackupError::Unavailable { reason: unknown.to_owned() })?;
        self.check_partitions(&cluster).await?;
        // The first partition decides between nodes that are asked at the same time.
        match (self.settings.submit)(1, create_command(id)).await {
            Ok(Response::Accepted { payload, .. }) => created(&payload, id)?,
            Ok(other) => {
                return Err(BackupError::Unavailable {
                    reason: format!("unexpected response from partition 1: {other:?}"),
                });
            }
            Err(error) => {
                let reason = format!(
                    "partition 1 did not create the checkpoint: {error}; try again with a higher \
                     backup id"
                );
                return Err(BackupError::Unavailable { reason });
            }
        }
        let mut request = self.request(created_at_ms, cluster.partition_count);
        let store = &*self.settings.store;
        // Again, behind the cut: what was true before it may not have been true at it.
        let still = self.check_partitions(&cluster).await;
        request.failure_reason = still.as_ref().err().map(ToString::to_string);
        request.write(store, id).map_err(|error| BackupError::store(&error))?;
        still?;
        tracing::info!(backup = id, partitions = cluster.partition_count, "taking a backup");
        self.running = Some(Running::new(id, request, cluster, &self.settings));
        Ok(())
    }

    /// Whether the partitions that this node knows of are all. Partition 1 is the first that knows of
    /// more, and distributes to them before they are in use: a cut then would have its side of that,
    /// and nothing of theirs.
    async fn check_partitions(&self, cluster: &ClusterFacts) -> Result<(), BackupError> {
        let status = Payload::Scale(ScaleIntent::Status, ScaleRecord::default());
        let unavailable = |reason: String| Err(BackupError::Unavailable { reason });
        let payload = match (self.settings.submit)(1, Command::new(NO_KEY, status)).await {
            Ok(Response::Accepted { payload, .. }) => *payload,
            Ok(other) => {
                let reason = format!("unexpected response from partition 1: {other:?}");
                return unavailable(reason);
            }
            Err(error) => {
                let reason = format!("cannot get the partition count from partition 1: {error}");
                return unavailable(reason);
            }
        };
        match payload {
            Payload::Scale(_, record)
                if record.desired_partition_count == cluster.partition_count =>
            {
                Ok(())
            }
            Payload::Scale(_, record) => Err(BackupError::Conflict {
                reason: format!(
                    "the cluster is scaling from {} to {} partitions; take the backup when \
                     scaling has completed (`skep cluster changes`)",
                    cluster.partition_count, record.desired_partition_count
                ),
            }),
            other => unavailable(format!("unexpected response from partition 1: {other:?}")),
        }
    }

    /// Whether a backup of this number can be begun, as far as this node knows.
    fn check(&self, id: BackupId) -> Result<(), BackupError> {
        let conflict = |reason: String| Err(BackupError::Conflict { reason });
        if let Some(running) = &self.running {
            return conflict(format!(
                "backup {} is in progress; wait until it has finished",
                running.id()
            ));
        }
        let stored = last_from(&*self.settings.store, id);
        let last = match &stored {
            Ok(last) => *last,
            // The id of an existing backup must not be reported as FAILED.
            Err(_) => self
                .catalog
                .summaries()
                .map(|it| it.id)
                .chain([(self.settings.local)().checkpoint])
                .max(),
        };
        match last.max(self.failures.statuses().next_back().map(|it| it.backup_id)) {
            Some(last) if last >= id => conflict(format!(
                "the backup id must be higher than that of the last backup, {last}, but it is {id}"
            )),
            _ => stored.map(drop).map_err(|error| BackupError::store(&error)),
        }
    }

    fn asker(&self) -> Asker {
        Asker {
            node_id: Some(self.settings.node_id),
            incarnation: self.settings.incarnation,
            running: self.running.as_ref().map(Running::id),
            now_ms: self.settings.clock.now_ms(),
        }
    }

    fn list(&mut self) -> Result<Vec<BackupStatus>, BackupError> {
        let mut statuses =
            status::list(&*self.settings.store, self.asker()).map_err(|error| {
                match (error, self.failures.statuses().next_back()) {
                    (BackupError::Store { reason }, Some(failed)) => BackupError::Store {
                        reason: format!("{reason}. Backup {} is FAILED", failed.backup_id),
                    },
                    (error, _) => error,
                }
            })?;
        self.failures.merge_into(&mut statuses);
        self.failures.flush(&*self.settings.store);
        statuses.iter().for_each(|status| self.catalog.note(Summary::of(status)));
        self.catalog.publish();
        Ok(statuses)
    }

    fn summaries(&mut self) -> Vec<Summary> {
        if self.running.is_none() {
            self.refresh();
        }
        let running =
            self.running.iter().map(|it| Summary::of(&it.status(BackupState::InProgress)));
        let all = self
            .catalog
            .summaries()
            .chain(self.failures.statuses().map(Summary::of))
            .chain(running);
        all.map(|it| (it.id, it)).collect::<BTreeMap<_, _>>().into_values().collect()
    }

    fn get(&self, id: BackupId) -> Result<BackupStatus, BackupError> {
        let store = &*self.settings.store;
        // Clients poll this. It must cost no request, and work while the store is down.
        if self.is_remote() {
            if let Some(running) = self.running.as_ref().filter(|it| it.id() == id) {
                return Ok(located(running.status(BackupState::InProgress), store));
            }
            if let Some(failure) = self.failures.get(id) {
                return Ok(failure.status.clone());
            }
        }
        let stored = status::get(store, id, self.asker())?;
        Ok(match self.failures.get(id) {
            Some(failure) if stored.state != BackupState::Completed => failure.status.clone(),
            _ => stored,
        })
    }

    fn delete(&mut self, id: BackupId) -> Result<(), BackupError> {
        match status::delete(&*self.settings.store, id, self.asker()) {
            Err(BackupError::NotFound { .. }) if self.failures.get(id).is_some() => {}
            other => other?,
        }
        self.failures.remove(id);
        self.catalog.forget(id);
        self.catalog.publish();
        tracing::info!(backup = id, "deleted a backup");
        Ok(())
    }
}
