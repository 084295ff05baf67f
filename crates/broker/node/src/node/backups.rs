//! Starts the backup driver, its scheduler and the log archive.

use std::sync::{Arc, Weak};
use std::time::Duration;

use skep_backup::{
    BackupSettings, Backups, ClusterFacts, ClusterSource, Driver, DriverSettings, FolderStore,
    LocalState, Owner, PartFailures, ReadLocal, Recorder, RestorePointLag, Scheduler, Shipper,
    Submit, Verifier, is_marker, record_starts,
};
use skep_broker_api::{
    BackupCall, BackupError, BackupId, BackupStore, BrokerError, Environment, InvariantMonitor,
    ManageResult, Refusal, RefusalKind, Restorability,
};
use skep_data_folder::DataLocation;
use skep_engine::checkpoint_order::{is_after, rank};
use skep_env::{Disk, watch};
use skep_partition::ReplicaHandle;
use skep_protocol::{Command, FeatureLevel, PartitionId};
use tokio::sync::oneshot;

use crate::config::BrokerConfig;
use crate::limits;
use crate::node::shared_settings::OwnBackupStore;
use crate::node::{NodeState, RunningNode};
use crate::replica::Replicas;
use crate::rpc::{self, NodeRequest, call_all};

/// The running backup tasks. Dropping this stops them.
pub(super) struct RunningBackups {
    handle: Backups,
    store: Arc<dyn BackupStore>,
    pub(super) restorability: watch::Receiver<Option<Restorability>>,
    /// `None` without continuous backup.
    lag: Option<Arc<RestorePointLag>>,
    _alive: Vec<oneshot::Sender<()>>,
}

impl Drop for RunningBackups {
    fn drop(&mut self) {
        self.store.close();
    }
}

/// Puts the backup store and the log shipper into the configuration before the replicas start, and returns that store. A
/// broker that keeps its data in memory has none.
pub(super) fn prepare(
    config: &mut BrokerConfig,
    disk: &Arc<dyn Disk>,
    invariants: &InvariantMonitor,
) -> Option<OwnBackupStore> {
    config.backups.cluster = ClusterSource::default();
    let cluster = config.backups.cluster.clone();
    let own = match (&config.data, config.backups.store.take(), &config.backup_dir) {
        (DataLocation::Memory, ..) | (_, None, None) => return None,
        (_, Some(store), _) => OwnBackupStore { store, folder: None, cluster },
        (_, None, Some(folder)) => {
            let store = FolderStore::with_deadline(disk.clone(), folder);
            OwnBackupStore {
                folder: Some(store.identity().clone()),
                store: Arc::new(store),
                cluster,
            }
        }
    };
    let store = config.backups.store.insert(own.store.clone());
    if let (Some(archiving), DataLocation::Folder(folder)) =
        (config.backups.archiving, &config.data)
    {
        let (disk, folder) = (disk.clone(), folder.clone());
        config.readers.push(Arc::new(Shipper {
            store: store.clone(),
            cluster: config.backups.cluster.clone(),
            interval: archiving.interval,
            free_bytes: Arc::new(move || disk.free_bytes(&folder).unwrap_or(u64::MAX)),
            invariants: invariants.clone(),
        }));
        config.view.iter().for_each(|view| view.skip_markers(is_marker));
    }
    Some(own)
}

/// Submits commands to partitions, without keeping the node alive.
fn submit(node: Weak<NodeState>) -> Submit {
    Box::new(move |partition: PartitionId, command: Command| {
        let node = node.clone();
        Box::pin(async move {
            let stopping = || BrokerError::unavailable("the broker is stopping");
            let broker = RunningNode(node.upgrade().ok_or_else(stopping)?);
            let wait = Duration::from_millis(limits::BACKUP_CREATE_WAIT_MS);
            broker.submit(partition, command, wait).await
        })
    })
}

impl RunningNode {
    /// The handle to this node's backup driver.
    ///
    /// # Errors
    /// When the node has no backup store, or is stopping.
    pub fn backups(&self) -> Result<Backups, BackupError> {
        let backups = self.0.backups.lock();
        backups.as_ref().map(|it| it.handle.clone()).ok_or(BackupError::NotConfigured)
    }

    pub(super) fn publish_restore_point_lag(&self) {
        let Some(lag) = self.0.backups.lock().as_ref().and_then(|it| it.lag.clone()) else {
            return;
        };
        metrics::gauge!("skep_backup_restore_point_lag_seconds")
            .set(lag.at(self.clock().monotonic_us()));
    }

    /// Runs a client of the driver on a thread of its own, until the returned sender is dropped.
    fn spawn_client<F: Future<Output = ()> + 'static>(
        &self,
        name: &'static str,
        env: &Environment,
        client: impl FnOnce() -> F + Send + 'static,
    ) -> Result<oneshot::Sender<()>, BrokerError> {
        let (alive, stopped) = oneshot::channel::<()>();
        let run = move || async move {
            tokio::select! {
            biased;
            _ = stopped => {}
            () = client() => {}
            }
        };
        let thread = env.tasks.dedicated(name, Box::new(move || Box::pin(run()) as _));
        let thread = thread.map_err(|error| {
            BrokerError::internal(format!("cannot start the thread {name}: {error}"))
        })?;
        self.0.threads.lock().push((None, thread));
        Ok(alive)
    }

    /// Starts the backup driver and its clients, if there is a store.
    pub(super) fn start_backups(
        &self,
        store: Option<Arc<dyn BackupStore>>,
        BackupSettings { documents, schedule, retention, archiving, cluster, .. }: BackupSettings,
        env: &Environment,
    ) -> Result<(), BrokerError> {
        let Some(store) = store else { return Ok(()) };
        let node = Arc::downgrade(&self.0);
        let [facts, replicas, reports] = [(); 3].map(|()| node.clone());
        cluster.connect(Box::new(move || facts.upgrade()?.facts()));
        let local: ReadLocal =
            Arc::new(move || replicas.upgrade().map(|it| it.local_state()).unwrap_or_default());
        let url = store.url();
        let (backups, asks) = Backups::new();
        let settings = Arc::new(DriverSettings {
            store: store.clone(),
            clock: env.clock.clock(),
            node_id: self.0.layout.node_id.unwrap_or(0),
            incarnation: env.random.next_u64(),
            submit: submit(node),
            tasks: env.tasks.clone(),
            documents,
            cluster,
            is_archiving: archiving.is_some(),
            variable_history: self
                .0
                .view
                .as_ref()
                .map(|it| it.variable_history().to_string())
                .unwrap_or_default(),
            local: local.clone(),
            part_failures: Box::new(move |id| {
                Box::pin(part_failures(reports.clone(), id, url.clone()))
            }),
        });
        let continuous = archiving.filter(|it| it.is_continuous);
        let (result, is_automatic) =
            (watch::Sender::default(), continuous.is_some() || schedule.is_some());
        let restorability = result.subscribe();
        let verifier =
            Verifier { settings: settings.clone(), backups: backups.clone(), is_automatic, result };
        let mut alive = vec![self.spawn_client("skep-verify", env, || verifier.run())?];
        let lag = continuous.map(|_| Arc::<RestorePointLag>::default());
        if let Some((continuous, lag)) = continuous.zip(lag.clone()) {
            let (settings, backups) = (settings.clone(), backups.clone());
            let recorder = Recorder { settings, backups, interval: continuous.interval, lag };
            alive.push(self.spawn_client("skep-backup-log", env, || recorder.run())?);
        }
        let scheduler = Scheduler {
            backups: backups.clone(),
            clock: env.clock.clock(),
            local,
            has_restore_points: continuous.is_some(),
            schedule,
            retention,
        };
        let driver = Driver::new(settings.clone(), asks);
        let (drives, stopped) = oneshot::channel();
        alive.push(drives);
        let run = move || async move {
            tokio::select! {
                biased;
                () = driver.run(stopped) => {}
                () = scheduler.run() => {}
                () = record_starts(settings) => {}
            }
        };
        let body = Box::new(move || Box::pin(run()) as _);
        let thread = env.tasks.dedicated("skep-backups", body).map_err(|error| {
            BrokerError::internal(format!("cannot start the backup task: {error}"))
        })?;
        self.0.threads.lock().push((None, thread));
        *self.0.backups.lock() =
            Some(RunningBackups { handle: backups, store, restorability, lag, _alive: alive });
        Ok(())
    }
}

/// Timeout of a backup request to another node, which may have to wait for partition 1.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);

/// Collects from all connected brokers the failures that they cannot write to the store.
async fn part_failures(node: Weak<NodeState>, id: BackupId, url: Option<String>) -> PartFailures {
    let here =
        |node: Arc<NodeState>| (node.part_failures_here(id, url.as_deref()), node.cluster.clone());
    let Some((mut failures, cluster)) = node.upgrade().map(here) else { return Vec::new() };
    let request = NodeRequest::BackupFailures { id, url };
    let responses = call_all::<PartFailures>(cluster.as_deref(), &request, RESPONSE_TIMEOUT).await;
    failures.extend(responses.into_iter().flat_map(|(_, failures)| failures));
    failures
}

impl NodeState {
    /// The partitions that this broker cannot back up into the coordinator's store, each with the cause. `id` is the
    /// backup's checkpoint.
    pub(super) fn part_failures_here(&self, id: BackupId, url: Option<&str>) -> PartFailures {
        let config = |it: &Replicas| {
            let BrokerConfig { backup_dir, backups, .. } = &it.parts.config;
            (
                backup_dir.is_some() || backups.store.is_some(),
                backups.store.as_ref().and_then(|it| it.url()),
                backups.archiving.is_some(),
            )
        };
        let Some((has_store, own, is_archiving)) = self.replicas.lock().as_ref().map(config) else {
            return Vec::new();
        };
        // A broker that is shutting down has closed its store. The next leader writes the part.
        if has_store && self.backups.lock().is_none() {
            return Vec::new();
        }
        let mismatch = (!has_store || own.as_deref() != url).then(|| {
            let own = if has_store { own.as_deref().unwrap_or("a folder") } else { "not set" };
            let other = url.unwrap_or("a folder");
            format!("its backup store is {own}, but the coordinator's is {other}; give all brokers the same store")
        });
        let node = self.layout.node_id.unwrap_or(0);
        let failure = |replica: Arc<ReplicaHandle>| {
            let mismatch = || mismatch.clone().filter(|_| replica.status.is_leader());
            let missed = || {
                let is_past =
                    replica.status.backup_checkpoint().is_some_and(|it| is_after(it.0, id));
                let reason = if is_marker(id) && self.features.effective() >= FeatureLevel::V3 {
                    "it archives its log, but the coordinator does not; give all brokers the same backup settings"
                } else if is_past && replica.status.backup_started() != id {
                    "it became the leader after the backup's checkpoint; take another backup"
                } else {
                    return None;
                };
                (is_archiving && replica.status.is_leader()).then(|| reason.to_owned())
            };
            let reason = replica.status.backup_failure(id).or_else(mismatch).or_else(missed)?;
            Some((replica.id, format!("broker {node}: {reason}")))
        };
        self.registry.all().into_iter().filter_map(failure).collect()
    }

    pub(super) fn local_state(&self) -> LocalState {
        let members = self.registry.all();
        let checkpoints = members.iter().filter_map(|it| it.status.backup_checkpoint());
        let is_recovering = self.registry.is_recovering();
        LocalState {
            is_recovering,
            // In recovery mode the schedule would fail, and the retention could delete the backup to restore.
            leads_first_partition: !is_recovering
                && members.iter().any(|it| it.id == 1 && it.status.is_leader()),
            checkpoint: checkpoints.map(|(id, _)| id).max_by_key(|id| rank(*id)).unwrap_or(0),
        }
    }

    /// Handles a backup request, or forwards it to a broker that has a store.
    pub(super) async fn manage_backups(&self, call: BackupCall) -> ManageResult {
        let writes = matches!(
            call,
            BackupCall::Take { .. }
                | BackupCall::TakeNext
                | BackupCall::TakeHalf { .. }
                | BackupCall::Delete { .. }
                | BackupCall::Reset
        );
        if writes && self.known().current().is_some_and(|it| it.recovery.is_recovering()) {
            return Err(Refusal::conflict(
                "backups cannot be taken, deleted or reset while the cluster is in recovery mode; leave it with \
                 PATCH /v2/mode?mode=PROCESSING",
            ));
        }
        let here = self.backups.lock().as_ref().map(|it| it.handle.clone());
        if let Some(backups) = here {
            return backups.manage(call).await;
        }
        let mut refusal = Refusal::from(BackupError::NotConfigured);
        let Some(cluster) = &self.cluster else { return Err(refusal) };
        let brokers = cluster.config().map(|config| config.brokers.clone()).unwrap_or_default();
        if matches!(call, BackupCall::TakeHalf { .. } | BackupCall::SinceReset | BackupCall::Reset)
        {
            self.check_level_3("/actuator/backups")?;
        }
        if self.layout.node_id.is_none() {
            // A gateway cannot tell whether brokers that it does not reach have a store.
            refusal = Refusal::unavailable("no broker is connected; try again");
        }
        for node in brokers.into_keys().filter(|node| cluster.is_linked(*node)) {
            // Without a response the outcome is unknown, so do not try another broker.
            let request = NodeRequest::Backups(call);
            match rpc::call::<ManageResult>(cluster, node, &request, RESPONSE_TIMEOUT).await? {
                Err(other) if other.kind == RefusalKind::Unsupported => refusal = other,
                answer => return answer,
            }
        }
        Err(refusal)
    }

    /// Handles a backup request that a node without a store has forwarded.
    pub(super) async fn serve_backups(&self, call: BackupCall) -> ManageResult {
        let here = self.backups.lock().as_ref().map(|it| it.handle.clone());
        match here {
            Some(backups) => backups.manage(call).await,
            None => Err(BackupError::NotConfigured.into()),
        }
    }

    /// `None` until the cluster has formed.
    pub(super) fn facts(&self) -> Option<ClusterFacts> {
        let (incarnation, level) = (self.local.current()?, self.features.effective());
        let config = self.known().current()?;
        Some(ClusterFacts {
            owner: Owner { cluster_id: config.cluster_id.clone(), lineage: incarnation.lineage },
            follows_loss: incarnation.follows_loss(),
            level,
            protection: self.protection.current(),
            partition_count: config.partition_count,
            message_partitions: config.message_partitions,
            replication_factor: config.replication_factor,
            mismatches: self.settings.store_mismatches(&config.settings),
            writer_tokens: config.settings.writer_tokens.clone(),
        })
    }
}
