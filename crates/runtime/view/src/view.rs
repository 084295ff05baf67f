//! [`View`]: the registry of a node's partition views, and the entry point for queries and backups.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use skep_env::{Disk, OsDisk};
use skep_protocol::{FeatureLevel, PartitionId};
use tokio::time::Instant;

use crate::ballast::Ballast;
use crate::blocking::{self, SearchSlots};
use crate::clock::RetentionTime;
use crate::error::ViewError;
use crate::files::{self, database_name};
use crate::limits::{
    BACKLOG_BYTES_MAX, BACKLOG_SHARE_BYTES_MIN, SNAPSHOT_POLL_PAUSE, SPACE_LOW_BYTES,
};
use crate::others::Others;
use crate::partition::Partition;
use crate::question::{ViewQuery, ViewRequest, ViewResponse};
use crate::report::{Phase, Progress, Report};
use crate::retention::History;
use crate::snapshot::Snapshot;
use crate::steps::VariableHistory;

/// Where the databases are stored.
#[derive(Clone, Debug)]
pub enum Place {
    /// In files of this folder.
    Folder(PathBuf),
    /// In memory; they end with the process.
    Memory,
}

/// The settings of a view.
#[derive(Clone)]
pub struct Keeping {
    /// Retention of ended instances.
    pub history: History,
    /// The processes whose steps and variable changes are recorded, besides those whose model asks for it.
    pub variable_history: VariableHistory,
    /// Retention of audit log entries.
    pub audit_retention: Duration,
    /// The clock of retention.
    pub time: RetentionTime,
    /// Whether ended instances are evicted early when the disk is nearly full.
    pub forgets_when_full: bool,
    /// Measures the free space of the view's disk.
    pub free_bytes: FreeBytes,
}

/// Measures a number of bytes on a disk.
pub type FreeBytes = Arc<dyn Fn() -> u64 + Send + Sync>;

impl Keeping {
    /// Retention by log time, without eviction.
    #[must_use]
    pub fn new(history: impl Into<History>, place: &Place) -> Self {
        let free_bytes: FreeBytes = match place {
            Place::Memory => Arc::new(|| u64::MAX),
            Place::Folder(folder) => {
                let folder = folder.clone();
                // If the free space is unknown there is no limit; a full disk still fails the write.
                Arc::new(move || OsDisk.free_bytes(&folder).unwrap_or(u64::MAX))
            }
        };
        Self {
            history: history.into(),
            variable_history: VariableHistory::default(),
            audit_retention: crate::limits::AUDIT_RETENTION_DEFAULT,
            time: RetentionTime::Log,
            forgets_when_full: false,
            free_bytes,
        }
    }
}

impl fmt::Debug for Keeping {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Keeping").field("history", &self.history).finish_non_exhaustive()
    }
}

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
    place: Place,
    keeping: Keeping,
    needed_bytes: Mutex<Option<FreeBytes>>,
    transient_bytes: Mutex<Option<FreeBytes>>,
    ballast: Option<Ballast>,
    searches: SearchSlots,
    steps: OnceLock<Arc<AtomicU64>>,
    others: Mutex<Option<Arc<dyn Others>>>,
    feature_level: Mutex<Box<dyn Fn() -> FeatureLevel + Send>>,
    is_marker: OnceLock<fn(u64) -> bool>,
    partitions: Mutex<BTreeMap<PartitionId, Seat>>,
}

impl fmt::Debug for Inner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("View").field("place", &self.place).finish_non_exhaustive()
    }
}

/// The state of a partition's view.
#[derive(Clone, Debug)]
pub(crate) enum Seat {
    Open(Arc<Partition>),
    /// It has stopped, for this reason.
    Stopped(String),
}

impl View {
    /// A view without partitions: each is opened when its log is read.
    #[must_use]
    pub fn new(place: Place) -> Self {
        let keeping = Keeping::new(History::default(), &place);
        Self::keeping(place, keeping)
    }

    /// Like [`Self::new`], with other settings than the defaults.
    #[must_use]
    pub fn keeping(place: Place, keeping: Keeping) -> Self {
        let ballast = match &place {
            // The disk of a simulation is not the one that this folder is on.
            Place::Folder(folder) if !skep_env::simulation::is_active() => {
                Some(Ballast::new(folder))
            }
            Place::Folder(_) | Place::Memory => None,
        };
        let (needed_bytes, transient_bytes, others, partitions) = Default::default();
        let searches = SearchSlots::new();
        Self(Arc::new(Inner {
            place,
            keeping,
            needed_bytes,
            transient_bytes,
            ballast,
            searches,
            steps: OnceLock::new(),
            is_marker: OnceLock::new(),
            others,
            feature_level: Mutex::new(Box::new(|| FeatureLevel::LATEST)),
            partitions,
        }))
    }

    /// Its settings.
    pub(crate) fn kept(&self) -> &Keeping {
        &self.0.keeping
    }

    /// The processes that the server's setting selects for variable history.
    #[must_use]
    pub fn variable_history(&self) -> &VariableHistory {
        &self.0.keeping.variable_history
    }

    pub(crate) fn folder(&self) -> Option<&Path> {
        match &self.0.place {
            Place::Folder(folder) => Some(folder),
            Place::Memory => None,
        }
    }

    /// The file of a partition's database.
    pub(crate) fn path(&self, number: PartitionId) -> Option<PathBuf> {
        self.folder().map(|folder| folder.join(database_name(number)))
    }

    /// Registers how the broker uses the disk: the bytes that it is about to need, and those that it holds only temporarily.
    /// History is never evicted to make room for the latter.
    pub fn share_disk(&self, needed_bytes: FreeBytes, transient_bytes: FreeBytes) {
        *self.0.needed_bytes.lock() = Some(needed_bytes);
        *self.0.transient_bytes.lock() = Some(transient_bytes);
    }

    /// Free bytes on the disk that the engine is not about to need.
    pub(crate) fn free_bytes(&self) -> u64 {
        let needed = self.0.needed_bytes.lock().clone();
        (self.0.keeping.free_bytes)().saturating_sub(needed.map_or(0, |needed| needed()))
    }

    /// Whether the policy allows eviction, and the disk would be nearly full even without Skep's temporary files.
    pub(crate) fn must_evict(&self) -> bool {
        let of_broker = self.0.transient_bytes.lock().clone();
        let transient = || {
            of_broker.as_ref().map_or(0, |bytes| bytes())
                + self.folder().map_or(0, files::overhead_bytes)
        };
        self.0.keeping.forgets_when_full && {
            // Measured twice, because such a file may come or go in between.
            let (before, free) = (transient(), self.free_bytes());
            free.saturating_add(before.max(transient())) < SPACE_LOW_BYTES
        }
    }

    /// Its demand for disk space; `None` if it is not on the broker's disk.
    #[must_use]
    pub fn space_demand(&self) -> Option<SpaceDemand> {
        let ballast_bytes = self.0.ballast.as_ref()?.bytes();
        let backlog = |seat: &Seat| match seat {
            Seat::Open(partition) => partition.backlog_bytes.load(Ordering::Relaxed),
            Seat::Stopped(_) => 0,
        };
        let backlog_bytes = self.0.partitions.lock().values().map(backlog).sum();
        Some(SpaceDemand { backlog_bytes, ballast_bytes })
    }

    /// Whether the view of a partition reads its log more slowly than that grows, and is too far behind this position.
    /// The caller measures it, because a view that is starved of CPU time would notice late.
    #[must_use]
    pub fn is_overloaded(&self, number: PartitionId, committed: u64) -> bool {
        let partitions = self.0.partitions.lock();
        let Some(Seat::Open(partition)) = partitions.get(&number) else { return false };
        let share = (BACKLOG_BYTES_MAX / partitions.len() as u64).max(BACKLOG_SHARE_BYTES_MIN);
        partition.unread_bytes(committed).is_some_and(|bytes| bytes > share)
    }

    pub(crate) fn replenish_ballast(&self) {
        self.0.ballast.iter().for_each(|ballast| ballast.replenish(self.free_bytes()));
    }

    /// See [`Ballast::release`].
    pub(crate) fn release_ballast(&self) -> bool {
        self.0.ballast.as_ref().is_some_and(Ballast::release)
    }

    /// Registers the other replicas, from which missing history is fetched.
    pub fn know(&self, others: Arc<dyn Others>) {
        *self.0.others.lock() = Some(others);
    }

    /// Registers how to read the cluster's feature level; the default is the latest. At level 1 the databases stay usable by
    /// earlier releases.
    pub fn follow_feature_level(&self, level: impl Fn() -> FeatureLevel + Send + 'static) {
        *self.0.feature_level.lock() = Box::new(level);
    }

    /// From feature level 3 no backup copies the view at these checkpoints, so it holds no snapshot for them.
    pub fn skip_markers(&self, is_marker: fn(u64) -> bool) {
        self.0.is_marker.get_or_init(|| is_marker);
    }

    pub(crate) fn is_marker(&self, checkpoint: u64) -> bool {
        self.0.is_marker.get().is_some_and(|it| it(checkpoint))
            && self.feature_level() >= FeatureLevel::V3
    }

    pub(crate) fn feature_level(&self) -> FeatureLevel {
        self.0.feature_level.lock()()
    }

    pub(crate) fn others(&self) -> Option<Arc<dyn Others>> {
        self.0.others.lock().clone()
    }

    /// Sets the state of a partition, and closes its previous database.
    pub(crate) fn set_seat(&self, number: PartitionId, seat: Option<Seat>) {
        let is_removed = seat.is_none();
        let before = match seat {
            Some(seat) => self.0.partitions.lock().insert(number, seat),
            None => self.0.partitions.lock().remove(&number),
        };
        if let Some(Seat::Open(partition)) = before {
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
        }
    }

    /// Whether this node's view of a partition serves searches.
    #[must_use]
    pub fn has(&self, number: PartitionId) -> bool {
        self.seat(number).is_ok_and(|it| !it.has_gap() && !it.is_outdone())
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
            let error = match self.seat(number) {
                Ok(partition) if self.has_others(number) && partition.has_unconfirmed_gaps() => {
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

    pub(crate) fn has_others(&self, number: PartitionId) -> bool {
        self.others().is_some_and(|it| !it.nodes(number).is_empty())
    }

    /// See [`Partition::release_snapshots`].
    pub(crate) fn release_snapshots(&self, partition: &Partition) {
        partition
            .release_snapshots(self.others().is_none_or(|it| it.is_leader(partition.number())));
    }

    pub(crate) fn seat(&self, number: PartitionId) -> Result<Arc<Partition>, ViewError> {
        match self.0.partitions.lock().get(&number).cloned() {
            Some(Seat::Open(partition)) => Ok(partition),
            Some(Seat::Stopped(reason)) => Err(ViewError::Stopped { partition: number, reason }),
            None => Err(ViewError::NoPartition(number)),
        }
    }

    /// For tests of how queries scale: the steps of SQLite's virtual machine in all queries since the first call. From that
    /// call on queries are slower, and have no time limit.
    #[must_use]
    pub fn query_steps(&self) -> u64 {
        self.0.steps.get_or_init(Arc::default).load(Ordering::Relaxed)
    }

    /// Whether it is in memory only.
    #[must_use]
    pub fn is_in_memory(&self) -> bool {
        matches!(self.0.place, Place::Memory)
    }

    /// The status of each partition's view.
    #[must_use]
    pub fn reports(&self) -> Vec<Report> {
        let partitions = self.0.partitions.lock();
        let reports = partitions.iter().map(|(number, seat)| match seat {
            Seat::Open(partition) => partition.report(),
            Seat::Stopped(reason) => Report {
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
    /// first search after a start waits for it, because the positions that were acknowledged before are unknown.
    pub async fn ask(
        &self,
        number: PartitionId,
        asked: ViewRequest,
        committed: u64,
        patience: Duration,
    ) -> ViewResponse {
        let answer = self.answer(number, asked, committed, patience).await;
        answer.unwrap_or_else(|error| ViewResponse::failed(&error))
    }

    pub(crate) async fn answer(
        &self,
        number: PartitionId,
        asked: ViewRequest,
        committed: u64,
        patience: Duration,
    ) -> Result<ViewResponse, ViewError> {
        let partition = self.seat(number)?;
        let position = match &asked.question {
            Some(ViewQuery::Inventory(())) => {
                // A replica that wants a copy waits for this position, and a deferred write could outlast it every time.
                partition.want(asked.position);
                return Ok(partition.inventory());
            }
            Some(ViewQuery::Copy(copying)) => {
                let (copying, position) = (*copying, asked.position);
                return blocking::run(move || partition.copy(copying, position)).await;
            }
            Some(ViewQuery::Usage(_)) => asked.position,
            _ if partition.is_outdone() => return Err(ViewError::Incomplete(number)),
            _ => asked.position.max(partition.begin_search(committed)),
        };
        partition.reach(position, patience).await?;
        let steps = self.0.steps.get().cloned();
        if self.is_in_memory() {
            return partition.answer(&asked, steps);
        }
        let slot = self.0.searches.acquire().await?;
        blocking::run(move || {
            let _slot = slot;
            partition.answer(&asked, steps)
        })
        .await
    }
}
