//! The backup driver: the task that takes one backup at a time and serves status requests.

mod marks;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, LocalBoxFuture};
use skep_broker_api::limits::BACKUP_SCHEDULE_POLL;
use skep_broker_api::{
    BackupError, BackupId, BackupState, BackupStatus, BackupStore, BrokerError, RestoreRange,
};
use skep_engine::Response;
use skep_engine::checkpoint_order::rank;
use skep_env::Clock;
use skep_protocol::{Command, FeatureLevel, PartitionId};
use tokio::sync::{mpsc, oneshot};
use tokio::time::MissedTickBehavior;

use crate::archive::{Ownership, prune, ranges};
use crate::coordinator::catalog::{Catalog, Summary};
use crate::coordinator::documents::Archive;
use crate::coordinator::failures::{Failure, Failures, supersedes};
use crate::coordinator::running::{PartFailures, Progress, RunningBackup};
use crate::coordinator::scheduler::ReadLocal;
use crate::format::{BackupRequest, Manifest};
use crate::ids::{IdRules, in_progress, next_checkpoint, taken};
use crate::limits;
use crate::offline;
use crate::owner::{ClusterFacts, ClusterSource};
use crate::status;
use crate::status::{Requester, located, unfinished};

/// Sends a command to the leader of a partition.
pub type Submit = Box<
    dyn Fn(PartitionId, Command) -> BoxFuture<'static, Result<Response, BrokerError>> + Send + Sync,
>;

/// The settings and dependencies of a [`Driver`].
pub struct DriverSettings {
    /// The backup store.
    pub store: Arc<dyn BackupStore>,
    /// The node's clock.
    pub clock: Arc<dyn Clock>,
    /// This broker's id.
    pub node_id: u32,
    /// The random id of this process.
    pub incarnation: u64,
    /// Sends a command to a partition's leader.
    pub submit: Submit,
    /// Starts tasks and threads.
    pub tasks: Arc<dyn skep_env::Tasks>,
    /// The documents that backups include.
    pub documents: Option<skep_documents::Documents>,
    /// The cluster's identity and size, once it has formed.
    pub cluster: ClusterSource,
    /// Whether the node archives its log.
    pub is_archiving: bool,
    /// The setting that selects the processes with a variable history.
    pub variable_history: String,
    /// Reads the state of this node's replicas.
    pub local: ReadLocal,
    /// Asks the brokers for failures that they could not write to the store.
    pub part_failures: Box<dyn Fn(BackupId) -> BoxFuture<'static, PartFailures> + Send + Sync>,
}

impl DriverSettings {
    /// The interval at which the store is polled, in milliseconds.
    pub(crate) fn poll_ms(&self) -> u64 {
        match self.store.url() {
            Some(_) => limits::BACKUP_REMOTE_POLL_MS,
            None => skep_env::knob!(limits::BACKUP_POLL_MS),
        }
    }

    /// The timeout of a backup, in microseconds.
    pub(crate) fn timeout_us(&self) -> u64 {
        self.store.url().map_or(limits::BACKUP_US_MAX, |_| limits::BACKUP_REMOTE_US_MAX)
    }

    /// Fails if a store of this broker is not the cluster's, or another copy of the cluster writes to it. `Store` if that is
    /// unknown.
    pub(crate) fn check_stores(&self) -> Result<(), BackupError> {
        let mismatches = self.cluster.facts().map(|it| it.mismatches).unwrap_or_default();
        if let Some(reason) = mismatches.backups.or(mismatches.documents) {
            return Err(BackupError::Unavailable { reason });
        }
        match self.cluster.ownership(&*self.store, &|| (self.local)().leaders_checkpoint()) {
            Ok(Ownership::Foreign(reason) | Ownership::Overtaken(reason)) => {
                Err(BackupError::Unavailable { reason })
            }
            other => other.map(drop).map_err(|error| BackupError::store(&error)),
        }
    }

    /// Whether backups may be incremental, and odd checkpoints are markers.
    pub(crate) fn has_markers(&self, cluster: &ClusterFacts) -> bool {
        self.is_archiving && cluster.level >= FeatureLevel::V3
    }
}

/// A backup to take.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TakeRequest {
    pub(crate) id: BackupId,
    /// Whether `id` is only a lower bound.
    pub(crate) is_automatic: bool,
    pub(crate) is_full: bool,
    /// Whether the schedule or continuous backup asks for it, and no operator.
    pub(crate) is_scheduled: bool,
}

/// A call that the driver runs on its own task.
pub type DriverRequest = Box<dyn FnOnce(&mut Driver) -> LocalBoxFuture<'_, ()> + Send>;

/// Takes one backup at a time.
pub struct Driver {
    settings: Arc<DriverSettings>,
    requests: mpsc::Receiver<DriverRequest>,
    running: Option<RunningBackup>,
    failures: Failures,
    catalog: Catalog,
    /// Whether the last refresh failed.
    is_store_down: bool,
}

impl Driver {
    /// A driver that serves these requests.
    pub fn new(settings: Arc<DriverSettings>, requests: mpsc::Receiver<DriverRequest>) -> Self {
        Self {
            settings,
            requests,
            running: None,
            failures: Failures::default(),
            catalog: Catalog::default(),
            is_store_down: false,
        }
    }

    /// Runs until the sender of `alive` is dropped, when the node stops.
    pub async fn run(mut self, mut alive: oneshot::Receiver<()>) {
        let poll_ms = self.settings.poll_ms();
        let mut polls = tokio::time::interval(Duration::from_millis(poll_ms));
        let mut refreshes = tokio::time::interval(limits::BACKUP_REFRESH_INTERVAL);
        polls.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let request = match self.running.as_mut() {
                None => tokio::select! {
                    biased;
                    _ = &mut alive => return,
                    _ = refreshes.tick() => {
                        drop(self.refresh());
                        match self.settings.cluster.facts() {
                            Some(_) => refreshes.reset(),
                            None => refreshes.reset_after(BACKUP_SCHEDULE_POLL),
                        }
                        continue;
                    }
                    request = self.requests.recv() => request,
                },
                Some(running) => tokio::select! {
                    biased;
                    _ = &mut alive => return,
                    // Polling has priority, so that requests cannot starve the backup.
                    _ = polls.tick() => {
                        self.advance().await;
                        // Otherwise a slow store would leave no time for requests.
                        polls.reset();
                        continue;
                    }
                    () = running.receive() => continue,
                    request = self.requests.recv() => request,
                },
            };
            let Some(request) = request else { return };
            request(&mut self).await;
        }
    }

    fn is_remote(&self) -> bool {
        self.settings.store.url().is_some()
    }

    async fn advance(&mut self) {
        let Some(mut running) = self.running.take() else { return };
        match running.advance(&self.settings) {
            Progress::Running => self.running = Some(running),
            Progress::Completed(manifest) => self.complete(*manifest),
            Progress::Failed(reason) => self.fail_started(running.failed(reason)),
            Progress::NeedsFull(reason) => {
                tracing::info!(backup = running.id(), %reason, "taking a full backup instead of an incremental one");
                // It records its own failure.
                drop(self.restart_as_full(running).await);
            }
        }
    }

    fn complete(&mut self, manifest: Manifest) {
        let (store, owner) = (&*self.settings.store, manifest.owner());
        tracing::info!(
            backup = manifest.backup_id,
            base = manifest.base_backup_id,
            "the backup is complete"
        );
        if manifest.is_base
            && self.check_may_delete().is_ok()
            && let Err(error) = prune(store, &owner, manifest.partitions.len(), &self.requester())
        {
            tracing::warn!(%error, "cannot delete the archived log before the oldest backup");
        }
        self.catalog.note(&BackupStatus { is_own: Some(true), ..status::completed(manifest) });
        self.publish();
    }

    fn publish(&self) {
        self.catalog.publish(self.settings.clock.now_ms());
    }

    fn fail(&mut self, failure: Failure) {
        let status =
            BackupStatus { is_own: Some(true), ..located(failure.status, &*self.settings.store) };
        let reason = status.failure_reason.as_deref().unwrap_or_default();
        tracing::error!(backup = status.backup_id, %reason, "the backup failed");
        self.catalog.note_failure(Summary::of(&status));
        self.publish();
        self.failures.add(Failure { status, ..failure });
    }

    fn fail_started(&mut self, failure: Failure) {
        self.fail(failure);
        self.failures.flush(&*self.settings.store);
    }

    /// Updates the catalog and the metrics from the store.
    fn refresh(&mut self) -> Result<(), BackupError> {
        let (requester, store) = (self.requester(), &*self.settings.store);
        let mut refreshed = self.catalog.refresh(store, &requester);
        if refreshed.is_ok() && self.failures.statuses().next().is_some() {
            self.failures.flush(store);
            refreshed = self.catalog.refresh(store, &requester);
        }
        match (&refreshed, self.is_store_down) {
            (Err(error), false) => tracing::warn!(%error, "cannot list the backups"),
            (Ok(()), true) => tracing::info!("the backup store is available again"),
            _ => {}
        }
        self.is_store_down = refreshed.is_err();
        self.publish();
        refreshed
    }

    pub(super) async fn take(&mut self, order: TakeRequest) -> Result<BackupId, BackupError> {
        let created_at_ms = self.settings.clock.now_ms();
        if let Some(running) = &self.running {
            return Err(in_progress(running.id()));
        }
        let unknown = "this node has no cluster configuration yet; try again in a moment";
        let cluster = self.settings.cluster.facts();
        let cluster =
            cluster.ok_or_else(|| BackupError::Unavailable { reason: unknown.to_owned() })?;
        let mut refreshed = self.refresh().and_then(|()| self.settings.check_stores());
        if matches!(refreshed, Err(BackupError::Unavailable { .. })) {
            // The cluster may be about to adopt a new store, or this broker about to learn a new token.
            tokio::time::sleep(limits::STORE_ADOPTION_WAIT).await;
            refreshed = self.settings.check_stores();
        }
        if !order.is_automatic {
            // Reject a bad id early, before the slow requests to the partitions.
            self.rules(&cluster, 0).check(order.id)?;
        }
        self.settings.check_partitions(&cluster).await?;
        let rules = self.rules(&cluster, self.settings.last_checkpoint().await?);
        let id = match order {
            TakeRequest { is_automatic: false, id, .. } => rules.check(id).map(|()| id)?,
            TakeRequest { id: 0, .. } => {
                rules.first_from(u64::try_from(created_at_ms).unwrap_or(0))
            }
            TakeRequest { id, .. } => rules.first_from(id),
        };
        let request = self.request(created_at_ms, &cluster, &rules);
        let request = BackupRequest { is_scheduled: order.is_scheduled, ..request };
        let order = TakeRequest { id, ..order };
        if let Err(error @ BackupError::Unavailable { .. }) = refreshed {
            // For the alert on failed backups.
            self.catalog.note_failure(Summary::of(&failure(id, request, &error, false).status));
            self.publish();
            return Err(error);
        }
        let started = match refreshed {
            Ok(()) => self.start(order, request.clone(), cluster, &rules).await,
            // The id of an existing backup must not be reported as FAILED.
            Err(_) if !order.is_automatic && self.catalog.has(id) => Err(taken(id)),
            Err(error) => Err(error),
        };
        let Err(error @ BackupError::Store { .. }) = started else { return started };
        let id = (id..=u64::MAX).find(|it| !self.catalog.has(*it)).unwrap_or(id);
        let failure = failure(id, request, &error, false);
        if !self.is_remote() {
            self.catalog.note_failure(Summary::of(&failure.status));
            self.publish();
            return Err(error);
        }
        self.fail(failure);
        Ok(id)
    }

    fn rules(&self, cluster: &ClusterFacts, last_checkpoint: u64) -> IdRules {
        let failed = self.failures.statuses().map(|it| it.backup_id);
        IdRules {
            now_ms: self.settings.clock.now_ms(),
            can_differ: cluster.level >= FeatureLevel::V3,
            has_markers: self.settings.has_markers(cluster),
            own: self.catalog.own().iter().map(|it| it.id).chain(failed).collect(),
            last_checkpoint,
        }
    }

    /// The rules with the last checkpoint raised to the highest that a stored request names, so that none is used
    /// twice.
    fn after_claims(&self, rules: &IdRules) -> IdRules {
        let claimed = self.catalog.own().into_iter().filter(|it| it.created_at_ms.is_some());
        let last = claimed
            .map(|it| it.checkpoint)
            .chain([rules.last_checkpoint])
            .max_by_key(|it| rank(*it));
        IdRules { last_checkpoint: last.unwrap_or(0), own: Vec::new(), ..*rules }
    }

    /// The request of a backup that has no checkpoint of its own yet.
    fn request(
        &self,
        created_at_ms: i64,
        cluster: &ClusterFacts,
        rules: &IdRules,
    ) -> BackupRequest {
        BackupRequest {
            node_id: self.settings.node_id,
            incarnation: self.settings.incarnation,
            skep_version: env!("CARGO_PKG_VERSION").to_owned(),
            created_at_ms,
            alive_until_ms: rules.now_ms.saturating_add(limits::BACKUP_DRIVER_LEASE_MS),
            partition_count: cluster.partition_count,
            cluster_id: Some(cluster.owner.cluster_id.clone()),
            lineage: Some(cluster.owner.lineage),
            protection: cluster.protection,
            variable_history: self.settings.variable_history.clone(),
            checkpoint_id: Some(self.after_claims(rules).last_checkpoint),
            ..BackupRequest::default()
        }
    }

    /// Reserves an id in the store, and starts the backup.
    async fn start(
        &mut self,
        order: TakeRequest,
        mut request: BackupRequest,
        cluster: ClusterFacts,
        rules: &IdRules,
    ) -> Result<BackupId, BackupError> {
        let (store, rules) = (self.settings.store.clone(), self.after_claims(rules));
        let failed = |error| BackupError::store(&error);
        let own = self.catalog.own();
        let base = own.iter().rfind(|it| it.is_completed() && it.is_base);
        let base = base.filter(|_| rules.has_markers && !order.is_full);
        let base = base.filter(|it| it.is_recent_base(rules.now_ms)).map(|it| it.id);
        (request.base_backup_id, request.is_base) = (base, rules.has_markers && base.is_none());
        for id in (order.id..=u64::MAX).take(limits::BACKUP_CLAIMS_MAX) {
            request.checkpoint_id = Some(match base {
                Some(_) => next_checkpoint(rules.last_checkpoint, true),
                None => rules.checkpoint_for(id),
            });
            if request.claim(&*store, id).map_err(failed)? {
                let Some(base) = base else {
                    return self.start_full(id, request, cluster).await.map(|()| id);
                };
                let previous = own.iter().rfind(|it| it.is_completed() && it.base == Some(base));
                let previous = previous.map_or(base, |it| it.id);
                tracing::info!(backup = id, base, "taking an incremental backup");
                self.running = Some(RunningBackup::incremental(
                    id,
                    request,
                    cluster,
                    previous,
                    &self.settings,
                ));
                return Ok(id);
            }
            let other = BackupRequest::read_intact(&*store, id).map_err(failed)?;
            if other.is_some_and(|it| cluster.owner.owns(it.cluster_id.as_deref(), it.lineage))
                && !self.catalog.has(id)
            {
                return Err(in_progress(id));
            }
            if !order.is_automatic {
                break;
            }
        }
        Err(taken(order.id))
    }

    /// Creates the checkpoint that a stored request names.
    async fn start_full(
        &mut self,
        id: BackupId,
        request: BackupRequest,
        cluster: ClusterFacts,
    ) -> Result<(), BackupError> {
        let archive = Archive::begin(&self.settings);
        let created = async {
            // Partition 1 arbitrates between nodes that start a backup concurrently.
            let checkpoint = request.checkpoint_id.unwrap_or(id);
            let (is_new, last) = self.settings.create_checkpoint(1, checkpoint).await?;
            if !is_new {
                let last = last.checkpoint_id;
                let reason =
                    format!("checkpoint {last} was created at the same time; take another backup");
                return Err(BackupError::Conflict { reason });
            }
            // Check again after the cut, because scaling may have started in between.
            self.settings.check_partitions(&cluster).await
        };
        if let Err(error) = created.await {
            self.fail_started(failure(id, request, &error, true));
            return Err(error);
        }
        tracing::info!(backup = id, partitions = cluster.partition_count, "taking a backup");
        self.running = Some(RunningBackup::full(id, request, cluster, archive, &self.settings));
        Ok(())
    }

    async fn restart_as_full(&mut self, running: RunningBackup) -> Result<(), BackupError> {
        let (id, mut request, cluster) = running.into_request();
        let rewritten = async {
            let last = self.settings.last_checkpoint().await?;
            let rules = self.after_claims(&self.rules(&cluster, last));
            request.checkpoint_id = Some(rules.checkpoint_for(id));
            (request.base_backup_id, request.is_base) = (None, true);
            request.write(&*self.settings.store, id).map_err(|error| BackupError::store(&error))
        };
        if let Err(error) = rewritten.await {
            self.fail_started(failure(id, request, &error, true));
            return Err(error);
        }
        self.start_full(id, request, cluster).await
    }

    fn requester(&self) -> Requester {
        Requester {
            owner: self.settings.cluster.facts().map(|it| it.owner),
            node_id: Some(self.settings.node_id),
            incarnation: self.settings.incarnation,
            running: self.running.as_ref().map(RunningBackup::id),
            now_ms: self.settings.clock.now_ms(),
        }
    }

    pub(super) fn list(&mut self) -> Result<Vec<BackupStatus>, BackupError> {
        let mut statuses =
            status::list(&*self.settings.store, &self.requester()).map_err(|error| {
                match (error, self.failures.statuses().next_back()) {
                    (BackupError::Store { reason }, Some(failed)) => BackupError::Store {
                        reason: format!("{reason}. Backup {} is FAILED", failed.backup_id),
                    },
                    (error, _) => error,
                }
            })?;
        self.failures.merge_into(&mut statuses);
        self.failures.flush(&*self.settings.store);
        statuses.iter().for_each(|status| self.catalog.note(status));
        self.publish();
        Ok(statuses)
    }

    pub(super) fn ranges(&mut self) -> Result<Vec<RestoreRange>, BackupError> {
        self.list().and_then(|it| ranges(&*self.settings.store, &it))
    }

    pub(super) fn summaries(&mut self) -> Vec<Summary> {
        if self.running.is_none() {
            // A failure is logged, and the cached state is returned.
            drop(self.refresh());
        }
        let running =
            self.running.iter().map(|it| Summary::of(&it.status(BackupState::InProgress)));
        let all = self.catalog.own().into_iter().chain(self.failures.statuses().map(Summary::of));
        let by_id: BTreeMap<_, _> = all.chain(running).map(|it| (it.id, it)).collect();
        let mut all: Vec<_> = by_id.into_values().collect();
        all.sort_by_key(Summary::sequence);
        all
    }

    pub(super) fn get(&self, id: BackupId) -> Result<BackupStatus, BackupError> {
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
        let stored = status::get(store, id, &self.requester())?;
        Ok(match self.failures.get(id) {
            Some(failure) if !supersedes(&stored) => failure.status.clone(),
            _ => stored,
        })
    }

    /// A restore may need any backup. This also stops a retention run that began before the mode changed.
    fn check_may_delete(&self) -> Result<(), BackupError> {
        if !(self.settings.local)().is_recovering {
            return self.settings.check_stores();
        }
        let reason = "backups cannot be deleted or reset in recovery mode, because a restore may need them; leave \
                      it with PATCH /v2/mode?mode=PROCESSING";
        Err(BackupError::Conflict { reason: reason.to_owned() })
    }

    pub(super) fn delete(&mut self, id: BackupId) -> Result<(), BackupError> {
        self.check_may_delete()?;
        match offline::delete(&*self.settings.store, id, &self.requester()) {
            Err(BackupError::NotFound { .. }) if self.failures.get(id).is_some() => {}
            other => other?,
        }
        self.failures.remove(id);
        self.catalog.forget(id);
        self.publish();
        tracing::info!(backup = id, "deleted a backup");
        Ok(())
    }
}

/// The failure of a backup for which no partition has written a part.
fn failure(
    id: BackupId,
    request: BackupRequest,
    error: &BackupError,
    has_started: bool,
) -> Failure {
    let request = BackupRequest { failure_reason: Some(error.to_string()), ..request };
    let parts = (0..request.partition_count).map(|_| None);
    Failure { status: unfinished(id, &request, BackupState::Failed, parts), request, has_started }
}
