//! The cluster's mode, and restores.

use std::collections::BTreeMap;

use crate::Time;

requests! {
    pub struct ModeChange {
        /// `PROCESSING` or `RECOVERING`.
        pub mode: String,
        /// Only validate the request, and return its plan.
        pub dry_run: Option<bool>,
        /// Only `default` exists.
        pub physical_tenant_id: Option<String>,
    }

    pub struct RestoreFlags {
        /// Only validate the request, and return its plan. It works in either mode.
        pub dry_run: Option<bool>,
        /// Only `default` exists.
        pub physical_tenant_id: Option<String>,
    }

    /// Without a selection, the latest restore point is restored.
    #[derive(Default)]
    pub struct RestoreRequest {
        /// An RFC 3339 timestamp. The restore point must not be earlier.
        pub from: Option<String>,
        /// An RFC 3339 timestamp. The latest restore point up to it is selected.
        pub to: Option<String>,
        /// One backup for all partitions, named once or repeatedly.
        pub backup_ids: Option<Vec<i64>>,
        /// Replaces the selection, by physical tenant.
        pub overrides: Option<BTreeMap<String, RestoreSelection>>,
    }

    pub struct RestoreSelection {
        pub from: Option<String>,
        pub to: Option<String>,
        pub backup_ids: Option<Vec<i64>>,
    }
}

responses! {
    pub struct PlannedModeChange {
        /// The change. If the cluster has that mode already, it is the last completed one, or `-1`.
        pub change_id: String,
        pub planned_changes: Vec<TenantModeChange>,
    }

    pub struct TenantModeChange {
        pub physical_tenant_id: String,
        pub operations: Vec<ModeOperation>,
    }

    pub struct ModeOperation {
        pub operation: String,
        pub mode: String,
    }

    pub struct PlannedRestore {
        pub change_id: String,
        pub planned_changes: Vec<TenantRestore>,
        /// The time of the state that is restored.
        pub restore_point: Time,
    }

    pub struct TenantRestore {
        pub physical_tenant_id: String,
        pub operations: Vec<RestoreOperation>,
    }

    /// A step on one broker. Its kind decides which fields it has.
    pub struct RestoreOperation {
        pub operation: String,
        pub broker_id: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub partition_id: Option<i64>,
        /// The full backup that it reads, and an incremental one that builds on it.
        #[serde(skip_serializing_if = "Option::is_none")]
        pub backup_ids: Option<Vec<u64>>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub mode: Option<String>,
    }

    pub struct RestoreStatus {
        /// `IN_PROGRESS`, `FAILED` or `CANCELLED`. A completed restore has no status.
        pub status: String,
        pub change_id: String,
        pub started_at: Time,
        pub brokers: Vec<BrokerRestoreStatus>,
        /// The time of the state that is restored.
        pub restore_point: Time,
        /// Whether the brokers replace their data. Until then it is unchanged, and the restore can be cancelled.
        pub is_committed: bool,
        pub failure_reason: Option<String>,
    }

    pub struct BrokerRestoreStatus {
        pub broker_id: String,
        pub partitions_restored: i64,
        pub partitions_to_restore: i64,
        pub partitions: Vec<PartitionRestoreStatus>,
        /// Why the broker makes no progress.
        pub problem: Option<String>,
    }

    pub struct PartitionRestoreStatus {
        pub partition_id: i64,
        /// `PENDING`, `RESTORING`, or `RESTORED` once it is verified.
        pub state: String,
        pub backup_ids: Vec<u64>,
        pub completed_at: Option<Time>,
    }
}
