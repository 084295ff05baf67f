//! The disk budget of a node's replicas.
//!
//! The log and the states of all partitions share one disk. An accepted command takes space in the log at once, and in
//! the state at the next checkpoint, before the log can be compacted. The budget reserves both, and a further reserve
//! for commands that free space. Free pages inside a state store count too, although the file system does not see them.
//!
//! The view never skips the log, so the budget also covers the view's backlog and its reserve.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use skep_broker_api::RESTORE_FOLDER;
use skep_env::{Clock, Disk, OpenMode};
use skep_partition::limits::{SPACE_MARGIN_BYTES, SPACE_RESERVE_BYTES};
use skep_partition::{AdmissionLevel, DiskBudget, PendingBytes};
use skep_protocol::PartitionId;
use skep_raft::LOG_COPY_FOLDER;
use skep_storage::{Journal, StateStore};
use skep_view::{SpaceDemand, View, limits as view_limits};

use crate::limits;

/// The free space of a node's disk, and what its replicas are about to write.
pub(crate) struct DiskUsage {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    journal: Arc<Journal>,
    clock: Arc<dyn Clock>,
    shared: Mutex<Shared>,
    view: OnceLock<View>,
}

#[derive(Default)]
struct Shared {
    /// The pending growth of each partition's state store, in bytes.
    growth: BTreeMap<PartitionId, u64>,
    /// The bytes that each partition has yet to write to the log.
    log: BTreeMap<PartitionId, u64>,
}

/// One partition's cached sample of the free space.
pub(crate) struct SpaceMonitor {
    space: Arc<DiskUsage>,
    partition: PartitionId,
    tables: Arc<dyn StateStore>,
    /// The time of the last sample, in monotonic microseconds.
    sampled_us: Option<u64>,
    /// The free bytes on the disk and, below, inside the partition's own store.
    free_bytes: u64,
    store_bytes: u64,
    view: Option<SpaceDemand>,
    is_view_behind: bool,
}

impl DiskUsage {
    pub(crate) fn new(
        disk: Arc<dyn Disk>,
        folder: PathBuf,
        journal: Arc<Journal>,
        clock: Arc<dyn Clock>,
    ) -> Arc<Self> {
        Arc::new(Self {
            disk,
            folder,
            journal,
            clock,
            shared: Mutex::default(),
            view: OnceLock::new(),
        })
    }

    /// Adds a view that is on the same disk to the budget. `retains_log`: exporters or other replicas may hold the log.
    pub(crate) fn share_with(self: &Arc<Self>, view: &View, retains_log: bool) {
        self.view.get_or_init(|| view.clone());
        // The view may outlive the node.
        let (needed, transient) = (Arc::downgrade(self), Arc::downgrade(self));
        view.share_disk(
            Arc::new(move || needed.upgrade().map_or(0, |it| it.pending_bytes())),
            Arc::new(move || transient.upgrade().map_or(0, |it| it.transient_bytes(retains_log))),
        );
    }

    /// Bytes of snapshots in transit, of the other data of an online restore, and of log that may be retained: all but
    /// the current segment.
    fn transient_bytes(&self, retains_log: bool) -> u64 {
        let children = |folder: PathBuf| {
            let names = self.disk.list(&folder).unwrap_or_default();
            names.into_iter().map(move |name| folder.join(name))
        };
        let folders = children(self.folder.clone());
        let folders = folders.flat_map(|it| [it.join("snapshots"), it.join(LOG_COPY_FOLDER)]);
        let sizes = folders
            .flat_map(children)
            .flat_map(|path| self.disk.open(&path, OpenMode::Read)?.len_bytes());
        let log = self.journal.disk_bytes().saturating_sub(self.journal.segment_bytes());
        let restores = self.tree_bytes(&self.folder.join(RESTORE_FOLDER));
        sizes.sum::<u64>() + restores + if retains_log { log } else { 0 }
    }

    fn tree_bytes(&self, path: &Path) -> u64 {
        match self.disk.list(path) {
            Ok(names) => names.iter().map(|name| self.tree_bytes(&path.join(name))).sum(),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => 0,
            Err(_) => {
                self.disk.open(path, OpenMode::Read).and_then(|it| it.len_bytes()).unwrap_or(0)
            }
        }
    }

    /// The bytes that all partitions are about to write.
    fn pending_bytes(&self) -> u64 {
        let shared = self.shared.lock();
        shared.growth.values().sum::<u64>() + shared.log.values().sum::<u64>()
    }

    /// A monitor for the partition with this store.
    pub(crate) fn watch(
        self: &Arc<Self>,
        partition: PartitionId,
        tables: Arc<dyn StateStore>,
    ) -> SpaceMonitor {
        SpaceMonitor {
            space: self.clone(),
            partition,
            tables,
            sampled_us: None,
            free_bytes: 0,
            store_bytes: 0,
            view: None,
            is_view_behind: false,
        }
    }
}

impl SpaceMonitor {
    /// The disk budget, given the bytes that this partition has yet to write.
    pub(crate) fn budget(&mut self, pending: PendingBytes) -> DiskBudget {
        self.sample(pending.position);
        let space = &self.space;
        let (growth, log) = {
            let mut shared = space.shared.lock();
            let growth = pending.state_bytes.saturating_sub(self.store_bytes);
            shared.growth.insert(self.partition, growth);
            shared.log.insert(self.partition, pending.log_bytes);
            (shared.growth.values().sum::<u64>(), shared.log.values().sum::<u64>())
        };
        let left_in_store = self.store_bytes.saturating_sub(pending.state_bytes);
        let reserve = SPACE_RESERVE_BYTES + SPACE_MARGIN_BYTES;
        let state = SpaceRequirement {
            bytes: growth + reserve.saturating_sub(left_in_store),
            reserve: SPACE_RESERVE_BYTES,
        };
        let segment_bytes = space.journal.segment_bytes();
        let reserve = limits::LOG_RESERVE_BYTES.min(segment_bytes / 4);
        let log = SpaceRequirement { bytes: log + reserve, reserve };
        // While another segment fits on the disk, the journal can grow.
        let is_log_free = self.free_bytes >= segment_bytes;
        let state_has = self.free_bytes.saturating_add(space.journal.ballast_bytes());
        let log_has = if is_log_free { u64::MAX } else { space.journal.room_bytes() };
        let (state, log) = (state.admission_with(state_has), log.admission_with(log_has));
        let view = self.view.map_or((AdmissionLevel::Everything, 0), |view| {
            let reserve = view_limits::SPACE_RESERVE_BYTES;
            let need = SpaceRequirement {
                bytes: growth + view.backlog_bytes + reserve,
                reserve: 2 * (reserve - view_limits::SPACE_OUT_BYTES),
            };
            need.admission_with(self.free_bytes.saturating_add(view.ballast_bytes))
        });
        let (admits, missing) = (state.0.min(log.0).min(view.0), state.1.max(log.1).max(view.1));
        let reason =
            if admits == AdmissionLevel::Everything { String::new() } else { self.reason(missing) };
        DiskBudget { admits, reason, is_view_behind: self.is_view_behind }
    }

    /// Samples the free space, at most once per interval because it costs system calls.
    fn sample(&mut self, position: u64) {
        let now_us = self.space.clock.monotonic_us();
        let is_known = |sampled_us: u64| now_us.saturating_sub(sampled_us) < limits::SPACE_LOOK_US;
        if self.sampled_us.is_some_and(is_known) {
            return;
        }
        self.sampled_us = Some(now_us);
        // If the free space is unknown, assume no limit. A full disk still fails the write.
        self.free_bytes = self.space.disk.free_bytes(&self.space.folder).unwrap_or(u64::MAX);
        self.store_bytes = self.tables.room_bytes().unwrap_or(0);
        let view = self.space.view.get();
        self.view = view.and_then(View::space_demand);
        self.is_view_behind = view.is_some_and(|it| it.is_overloaded(self.partition, position));
    }

    fn reason(&self, missing: u64) -> String {
        // Round up, so that the message does not change with every command.
        let megabytes = missing.div_ceil(SHOWN_STEP_BYTES) * SHOWN_STEP_BYTES / 1_000_000;
        format!(
            "the disk is full: {} needs {megabytes} MB more before new work is accepted. Commands \
             that cancel, complete, fail, resolve or delete are still accepted and release space, \
             as does a shorter --history; or free space on that disk, or move the data folder to \
             a larger disk",
            self.space.folder.display()
        )
    }
}

impl Drop for SpaceMonitor {
    fn drop(&mut self) {
        let mut shared = self.space.shared.lock();
        shared.growth.remove(&self.partition);
        shared.log.remove(&self.partition);
    }
}

/// The granularity of sizes in messages.
const SHOWN_STEP_BYTES: u64 = 5_000_000;

/// The required free bytes, and the part of them that is the reserve.
struct SpaceRequirement {
    bytes: u64,
    reserve: u64,
}

impl SpaceRequirement {
    /// The admission level with this many free bytes, and the bytes that are missing for full admission.
    fn admission_with(&self, bytes: u64) -> (AdmissionLevel, u64) {
        let missing = self.bytes.saturating_sub(bytes);
        let admits = match missing {
            0 => AdmissionLevel::Everything,
            _ if missing <= self.reserve / 2 => AdmissionLevel::Finishing,
            _ => AdmissionLevel::Freeing,
        };
        (admits, missing)
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use skep_env::{ControlledClock, MemoryDisk};
    use skep_storage::{JournalOptions, StateError, StateView, WriteBatch};

    use super::*;

    /// A store on the disk that has so much room in its own file.
    struct Stored(u64);

    impl StateView for Stored {
        fn get(&self, _: u8, _: &[u8]) -> Result<Option<Vec<u8>>, StateError> {
            Ok(None)
        }

        fn scan(
            &self,
            _: u8,
            _: &[u8],
            _: Option<&[u8]>,
            _: &mut skep_storage::state::Visit<'_>,
        ) -> Result<(), StateError> {
            Ok(())
        }

        fn last_key(&self, _: u8) -> Result<Option<Vec<u8>>, StateError> {
            Ok(None)
        }

        fn meta(&self) -> Result<Option<Vec<u8>>, StateError> {
            Ok(None)
        }
    }

    impl StateStore for Stored {
        fn commit(&self, _: WriteBatch, _: &[u8]) -> Result<(), StateError> {
            Ok(())
        }

        fn commit_part(&self, _: WriteBatch) -> Result<(), StateError> {
            Ok(())
        }

        fn clear(&self) -> Result<(), StateError> {
            Ok(())
        }

        fn view(&self) -> Result<Box<dyn StateView + Send>, StateError> {
            Ok(Box::new(Self(0)))
        }

        fn bytes(&self) -> Result<u64, StateError> {
            Ok(0)
        }

        fn room_bytes(&self) -> Result<u64, StateError> {
            Ok(self.0)
        }
    }

    const MB: u64 = 1024 * 1024;

    /// A node whose disk has so much free, with its log in place.
    fn space(free_bytes: u64) -> Arc<DiskUsage> {
        let memory = MemoryDisk::new();
        let disk: Arc<dyn Disk> = Arc::new(memory.clone());
        let options = JournalOptions {
            segment_bytes: MB as u32,
            ballast_bytes: 0,
            ..JournalOptions::default()
        };
        let (journal, _) =
            Journal::open(disk.clone(), Path::new("/data/journal"), options).unwrap();
        memory.set_capacity(Some(memory.used_bytes() + free_bytes));
        let clock = Arc::new(ControlledClock::default());
        DiskUsage::new(disk, PathBuf::from("/data"), Arc::new(journal), clock)
    }

    fn of(state_bytes: u64) -> PendingBytes {
        PendingBytes { state_bytes, log_bytes: 0, position: 0 }
    }

    #[test]
    fn what_is_on_its_way_and_the_reserve_must_fit() {
        let space = space(100 * MB);
        let budget = |state_bytes, store_bytes| {
            space.watch(1, Arc::new(Stored(store_bytes))).budget(of(state_bytes)).admits
        };
        assert_eq!(budget(50 * MB, 0), AdmissionLevel::Everything);
        assert_eq!(budget(70 * MB, 0), AdmissionLevel::Finishing);
        assert_eq!(budget(90 * MB, 0), AdmissionLevel::Freeing);
        assert_eq!(
            budget(90 * MB, 90 * MB),
            AdmissionLevel::Everything,
            "the store has room of its own"
        );
        let mut other = space.watch(2, Arc::new(Stored(0)));
        assert_eq!(other.budget(of(50 * MB)).admits, AdmissionLevel::Everything);
        assert_eq!(budget(50 * MB, 0), AdmissionLevel::Freeing, "partitions share the disk");
        drop(other);
        assert_eq!(budget(50 * MB, 0), AdmissionLevel::Everything);
    }

    #[test]
    fn new_work_leaves_the_view_its_reserve() {
        let folder = tempfile::tempdir().unwrap();
        let view = View::new(skep_view::DatabaseLocation::Folder(folder.path().to_owned()));
        for (free, admits) in [
            (33, AdmissionLevel::Everything),
            (20, AdmissionLevel::Finishing),
            (5, AdmissionLevel::Freeing),
        ] {
            let space = space(free * MB);
            space.share_with(&view, false);
            assert_eq!(space.watch(1, Arc::new(Stored(90 * MB))).budget(of(0)).admits, admits);
        }
    }

    #[test]
    fn people_are_told_how_much_is_missing_and_where() {
        let room = space(20 * MB).watch(1, Arc::new(Stored(0))).budget(of(0));
        assert!(room.reason.contains("/data needs 25 MB more"), "{}", room.reason);
    }
}
