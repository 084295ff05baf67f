//! The state's part of a purge: which tables it empties, and the row that records it.

use skep_protocol::{Command, Key, PurgeRecord};

use super::{Caches, IncidentCounts, State};

/// Key of the only row of `last_purge`.
const ROW: u8 = 0;

/// Tables about the cluster instead of its processes: positions and dead letters of exporters, scaling in progress,
/// the retention, and identity data.
const TABLES_KEPT: &[&str] = &[
    "readers",
    "bootstraps",
    "last_purge",
    "last_retention",
    "identities",
    "identities_by_member",
    "identities_initialized",
    "identity_changes",
    "identity_summary",
];

skep_protocol::messages! {
    /// The last PURGED event of a partition.
    pub(crate) struct LastPurge {
        pub(crate) record: PurgeRecord = 1,
        /// On the partition that began it, the key of its distribution.
        pub(crate) key: Key = 2,
    }
}

impl State {
    /// The last purge; all zero before the first.
    pub(crate) fn last_purge(&self) -> LastPurge {
        self.last_purge.get(&ROW).unwrap_or_default()
    }

    /// Number of the last purge; 0 before the first.
    pub(crate) fn purge_id(&self) -> u64 {
        self.last_purge.read(&ROW, |row| row.record.purge_id).unwrap_or_default()
    }

    /// Deletes all data. The counters in the meta bytes stay, so positions and keys are never reused.
    pub(crate) fn purge(&mut self, row: LastPurge) {
        self.clear_tables_except(TABLES_KEPT);
        self.caches = Caches::default();
        self.incident_counts = IncidentCounts::empty();
        self.last_purge.insert(ROW, row);
    }

    /// Marks a command for another partition with this partition's last checkpoint and purge.
    pub(crate) fn stamp(&self, command: &mut Command) {
        command.checkpoint_id = self.meta.checkpoint_id;
        command.purge_id = self.purge_id();
    }
}
