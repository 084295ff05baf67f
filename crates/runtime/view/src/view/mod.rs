//! [`View`]: the registry of a node's partition views, and the entry point for queries and backups.

pub(crate) mod completeness;
pub(crate) mod config;
pub(crate) mod erasure;
mod lifecycle;
mod pacer;
pub(crate) mod peers;
mod query;
mod retention;

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use skep_protocol::{FeatureLevel, PartitionId};
use tokio::time::Instant;

use self::config::{DatabaseLocation, FreeBytes, ViewConfig};
use self::pacer::Pacer;
use self::peers::PeerViews;
use crate::blocking::{self, ScanSlots, SearchSlots};
use crate::error::ViewError;
use crate::files::ballast::Ballast;
use crate::files::snapshot::Snapshot;
use crate::files::{self, database_name};
use crate::limits::{
    BACKLOG_BYTES_MAX, BACKLOG_SHARE_BYTES_MIN, SNAPSHOT_POLL_PAUSE, SPACE_LOW_BYTES,
};
use crate::partition::Partition;
use crate::partition::report::{Phase, Progress, Report};
use crate::request::{ViewQuery, ViewRequest, ViewResponse};
use crate::retention::History;
use crate::write::steps::definitions::VariableHistory;

/// The view's demand for disk space, for the admission of new work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SpaceDemand {
    /// Estimated bytes that it has yet to write for the committed log.
    pub backlog_bytes: u64,
    /// Bytes of its reserve that it holds in a file.
    pub ballast_bytes: u64,
}

/// The views of all partitions of a node. Clones share them.
#[derive(Clone, Debug)]
pub struct View(Arc<Inner>);

struct Inner {
    location: DatabaseLocation,
    config: ViewConfig,
    ballast: Option<Ballast>,
    searches: SearchSlots,
    scans: ScanSlots,
    pacer: Pacer,
    /// See [`View::create`].
    template: Mutex<Weak<Mutex<Vec<u8>>>>,
    hooks: Hooks,
    partitions: Mutex<BTreeMap<PartitionId, PartitionState>>,
}

/// What the broker or a test registers after it has created the view.
#[derive(Default)]
struct Hooks {
    needed_bytes: Mutex<Option<FreeBytes>>,
    transient_bytes: Mutex<Option<FreeBytes>>,
    steps: OnceLock<Arc<AtomicU64>>,
    peers: Mutex<Option<Arc<dyn PeerViews>>>,
    feature_level: Mutex<Option<Box<dyn Fn() -> FeatureLevel + Send>>>,
    is_marker: OnceLock<fn(u64) -> bool>,
}

impl fmt::Debug for Inner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("View").field("location", &self.location).finish_non_exhaustive()
    }
}

/// The state of a partition's view.
#[derive(Clone, Debug)]
pub(crate) enum PartitionState {
    Open(Arc<Partition>),
    /// It has stopped, for this reason.
    Stopped(String),
}

impl View {
    /// A view without partitions: each is opened when its log is read.
    #[must_use]
    pub fn new(location: DatabaseLocation) -> Self {
        let config = ViewConfig::new(History::default(), &location);
        Self::keeping(location, config)
    }

    /// Like [`Self::new`], with other settings than the defaults.
    #[must_use]
    pub fn keeping(location: DatabaseLocation, config: ViewConfig) -> Self {
        let ballast = match &location {
            // The disk of a simulation is not the one that this folder is on.
            DatabaseLocation::Folder(folder) if !skep_env::simulation::is_active() => {
                Some(Ballast::new(folder))
            }
            DatabaseLocation::Folder(_) | DatabaseLocation::Memory => None,
        };
        let (searches, (pacer, template, hooks, partitions)) =
            (SearchSlots::new(), Default::default());
        Self(Arc::new(Inner {
            location,
            config,
            ballast,
            searches,
            scans: ScanSlots::new(),
            pacer,
            template,
            hooks,
            partitions,
        }))
    }

    /// Its settings.
    pub(crate) fn config(&self) -> &ViewConfig {
        &self.0.config
    }

    /// The processes that the server's setting selects for variable history.
    #[must_use]
    pub fn variable_history(&self) -> &VariableHistory {
        &self.0.config.variable_history
    }

    pub(crate) fn folder(&self) -> Option<&Path> {
        match &self.0.location {
            DatabaseLocation::Folder(folder) => Some(folder),
            DatabaseLocation::Memory => None,
        }
    }

    /// The file of a partition's database.
    pub(crate) fn path(&self, number: PartitionId) -> Option<PathBuf> {
        self.folder().map(|folder| folder.join(database_name(number)))
    }

    /// Registers how the broker uses the disk: the bytes that it is about to need, and those that it holds only temporarily.
    /// History is never evicted to make room for the latter.
    pub fn share_disk(&self, needed_bytes: FreeBytes, transient_bytes: FreeBytes) {
        *self.0.hooks.needed_bytes.lock() = Some(needed_bytes);
        *self.0.hooks.transient_bytes.lock() = Some(transient_bytes);
    }

    /// Free bytes on the disk that the engine is not about to need.
    pub(crate) fn free_bytes(&self) -> u64 {
        let needed = self.0.hooks.needed_bytes.lock().clone();
        (self.0.config.free_bytes)().saturating_sub(needed.map_or(0, |needed| needed()))
    }

    /// Whether the policy allows eviction, and the disk would be nearly full even without Skep's temporary files.
    pub(crate) fn must_evict(&self) -> bool {
        let of_broker = self.0.hooks.transient_bytes.lock().clone();
        let transient = || {
            of_broker.as_ref().map_or(0, |bytes| bytes())
                + self.folder().map_or(0, files::overhead_bytes)
        };
        self.0.config.forgets_when_full && {
            // Measured twice, because such a file may come or go in between.
            let (before, free) = (transient(), self.free_bytes());
            free.saturating_add(before.max(transient())) < SPACE_LOW_BYTES
        }
    }

    /// Its demand for disk space; `None` if it is not on the broker's disk.
    #[must_use]
    pub fn space_demand(&self) -> Option<SpaceDemand> {
        let ballast_bytes = self.0.ballast.as_ref()?.bytes();
        let backlog = |state: &PartitionState| match state {
            PartitionState::Open(partition) => partition.backlog_bytes.load(Ordering::Relaxed),
            PartitionState::Stopped(_) => 0,
        };
        let backlog_bytes = self.0.partitions.lock().values().map(backlog).sum();
        Some(SpaceDemand { backlog_bytes, ballast_bytes })
    }

    /// Whether the view of a partition reads its log more slowly than that grows, and is too far behind this position.
    /// The caller measures it, because a view that is starved of CPU time would notice late.
    #[must_use]
    pub fn is_overloaded(&self, number: PartitionId, committed: u64) -> bool {
        let partitions = self.0.partitions.lock();
        let Some(PartitionState::Open(partition)) = partitions.get(&number) else { return false };
        let total = skep_env::knob!(BACKLOG_BYTES_MAX);
        let share = (total / partitions.len() as u64).max(BACKLOG_SHARE_BYTES_MIN).min(total);
        partition.unread_bytes(committed).is_some_and(|bytes| bytes > share)
    }

    /// Has the view of a partition write its log up to a committed position without the usual pause. Returns true when
    /// there is nothing to wait for: it has done so, or is not applying the log at all.
    #[must_use]
    pub fn catch_up(&self, number: PartitionId, position: u64) -> bool {
        let partitions = self.0.partitions.lock();
        let Some(PartitionState::Open(partition)) = partitions.get(&number) else { return true };
        let is_behind =
            matches!(partition.report().phase, Phase::Searchable(has) if has < position);
        if is_behind {
            partition.want(position);
        }
        !is_behind
    }

    pub(crate) fn replenish_ballast(&self) {
        self.0.ballast.iter().for_each(|ballast| ballast.replenish(self.free_bytes()));
    }

    /// See [`Ballast::release`].
    pub(crate) fn release_ballast(&self) -> bool {
        self.0.ballast.as_ref().is_some_and(Ballast::release)
    }

    /// Registers the other replicas, from which missing history is fetched.
    pub fn know(&self, peers: Arc<dyn PeerViews>) {
        *self.0.hooks.peers.lock() = Some(peers);
    }

    /// Registers how to read the cluster's feature level; the default is the latest. At level 1 the databases stay usable by
    /// earlier releases.
    pub fn follow_feature_level(&self, level: impl Fn() -> FeatureLevel + Send + 'static) {
        *self.0.hooks.feature_level.lock() = Some(Box::new(level));
    }

    /// From feature level 3 no backup copies the view at these checkpoints, so it holds no snapshot for them.
    pub fn skip_markers(&self, is_marker: fn(u64) -> bool) {
        self.0.hooks.is_marker.get_or_init(|| is_marker);
    }

    pub(crate) fn is_marker(&self, checkpoint: u64) -> bool {
        self.0.hooks.is_marker.get().is_some_and(|it| it(checkpoint))
            && self.feature_level() >= FeatureLevel::V3
    }

    pub(crate) fn feature_level(&self) -> FeatureLevel {
        self.0.hooks.feature_level.lock().as_ref().map_or(FeatureLevel::LATEST, |level| level())
    }

    pub(crate) fn pacer(&self) -> &Pacer {
        &self.0.pacer
    }

    pub(crate) fn peers(&self) -> Option<Arc<dyn PeerViews>> {
        self.0.hooks.peers.lock().clone()
    }

    /// Sets the state of a partition, and closes its previous database.
    pub(crate) fn set_state(&self, number: PartitionId, state: Option<PartitionState>) {
        let is_removed = state.is_none();
        let before = match state {
            Some(state) => self.0.partitions.lock().insert(number, state),
            None => self.0.partitions.lock().remove(&number),
        };
        if let Some(PartitionState::Open(partition)) = before {
            partition.close();
        }
        if is_removed {
            // Series remain until the process exits, and must not report a replica that has moved away.
            for name in [
                "skep_view_lag_records",
                "skep_view_lag_seconds",
                "skep_view_incomplete",
                "skep_view_bytes",
            ] {
                metrics::gauge!(name, "partition" => number.to_string()).set(0.0);
            }
            metrics::gauge!("skep_view_backfill_ratio", "partition" => number.to_string()).set(1.0);
        }
    }

    /// Whether this node's view of a partition serves searches.
    #[must_use]
    pub fn has(&self, number: PartitionId) -> bool {
        self.partition(number).is_ok_and(|it| !it.has_gap() && !it.is_outdone())
    }

    /// The view of a partition as of the checkpoint at this position, for a backup. It waits for a view that is behind, until
    /// that has made no progress for `timeout`.
    ///
    /// # Errors
    /// When there is no such snapshot, or another replica has or may have more history.
    pub async fn snapshot(
        &self,
        number: PartitionId,
        checkpoint: u64,
        position: u64,
        timeout: Duration,
    ) -> Result<Snapshot, ViewError> {
        let (mut has, mut since) = (0, Instant::now());
        loop {
            let error = match self.partition(number) {
                // `take_snapshot` decides on an outdone view.
                Ok(partition) if self.may_peer_fill_gap(&partition) && !partition.is_outdone() => {
                    ViewError::Unconfirmed(number)
                }
                Ok(partition) => {
                    if let Some(snapshot) = partition.take_snapshot(checkpoint, position) {
                        return snapshot;
                    }
                    if partition.is_blocked() {
                        return Err(ViewError::NoSpace);
                    }
                    if partition.position() != has {
                        (has, since) = (partition.position(), Instant::now());
                    }
                    ViewError::Behind { partition: number, has, wanted: position }
                }
                Err(stopped @ ViewError::Stopped { .. }) => return Err(stopped),
                Err(error) => error,
            };
            if since.elapsed() >= timeout {
                return Err(error);
            }
            tokio::time::sleep(SNAPSHOT_POLL_PAUSE).await;
        }
    }

    /// Whether it has a gap that another replica may be able to fill.
    pub(crate) fn may_peer_fill_gap(&self, partition: &Partition) -> bool {
        !partition.are_gaps_confirmed() && self.has_peers(partition.number)
    }

    pub(crate) fn has_peers(&self, number: PartitionId) -> bool {
        self.peers().is_some_and(|it| !it.nodes(number).is_empty())
    }

    /// See [`Partition::release_snapshots`].
    pub(crate) fn release_snapshots(&self, partition: &Partition, is_erasing: bool) {
        let is_leader = self.peers().is_none_or(|it| it.is_leader(partition.number));
        partition.release_snapshots(is_leader, is_erasing);
    }

    pub(crate) fn partition(&self, number: PartitionId) -> Result<Arc<Partition>, ViewError> {
        match self.0.partitions.lock().get(&number).cloned() {
            Some(PartitionState::Open(partition)) => Ok(partition),
            Some(PartitionState::Stopped(reason)) => {
                Err(ViewError::Stopped { partition: number, reason })
            }
            None => Err(ViewError::NoPartition(number)),
        }
    }

    /// For tests of how queries scale: the steps of SQLite's virtual machine in all queries since the first call. From that
    /// call on queries are slower, and have no time limit.
    #[must_use]
    pub fn query_steps(&self) -> u64 {
        self.0.hooks.steps.get_or_init(Arc::default).load(Ordering::Relaxed)
    }

    /// Whether it is in memory only.
    #[must_use]
    pub fn is_in_memory(&self) -> bool {
        matches!(self.0.location, DatabaseLocation::Memory)
    }

    /// The status of each partition's view.
    #[must_use]
    pub fn reports(&self) -> Vec<Report> {
        let partitions = self.0.partitions.lock();
        let reports = partitions.iter().map(|(number, state)| match state {
            PartitionState::Open(partition) => partition.report(),
            PartitionState::Stopped(reason) => Report {
                partition: *number,
                phase: Phase::Stopped(reason.clone()),
                progress: Progress::default(),
            },
        });
        reports.collect()
    }

    /// The number of partitions that have a view on this node.
    pub(crate) fn partition_count(&self) -> u32 {
        u32::try_from(self.0.partitions.lock().len()).unwrap_or(u32::MAX)
    }

    /// Runs a query as soon as the view has reached the requested position. `committed` is this node's commit position. The
    /// first search after a start waits for it, because the positions that were acknowledged before are unknown. A scan goes
    /// on until the future is dropped, for [`crate::limits::SCAN_TIME_MAX`] at most.
    pub async fn ask(
        &self,
        number: PartitionId,
        request: ViewRequest,
        committed: u64,
        timeout: Duration,
    ) -> ViewResponse {
        let response = self.execute(number, request, committed, timeout).await;
        response.unwrap_or_else(|error| ViewResponse::failed(&error))
    }

    pub(crate) async fn execute(
        &self,
        number: PartitionId,
        request: ViewRequest,
        committed: u64,
        timeout: Duration,
    ) -> Result<ViewResponse, ViewError> {
        let partition = self.partition(number)?;
        let position = match &request.question {
            Some(ViewQuery::Inventory(())) => {
                // A replica that wants a copy waits for this position, and a deferred write could outlast it every time.
                partition.want(request.position);
                if request.position > partition.durable.lock().position {
                    partition.request_flush(false);
                }
                let (position, inventory) = (partition.position(), Some(partition.inventory()));
                return Ok(ViewResponse { position, inventory, ..ViewResponse::default() });
            }
            Some(ViewQuery::Delta(query)) => {
                let (query, position) = (*query, request.position);
                return blocking::run(move || partition.delta(&query, position)).await;
            }
            Some(ViewQuery::Copy(copying)) => {
                let (copying, position) = (*copying, request.position);
                return blocking::run(move || partition.copy(copying, position)).await;
            }
            Some(ViewQuery::Usage(_) | ViewQuery::Retained(_)) => request.position,
            _ if partition.is_outdone() => return Err(ViewError::Incomplete(number)),
            _ => request.position.max(partition.begin_search(committed)),
        };
        partition.wait_for(position, timeout).await?;
        if matches!(request.question, Some(ViewQuery::Documents(_))) {
            self.check_gaps_confirmed(&partition)?;
        }
        self.query(partition, request).await
    }
}
