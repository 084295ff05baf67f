//! Cluster administration. A handler serves a route under `/v2` and its twin under `/cluster/v2`, whose response groups
//! the same data by physical tenant.

mod backups;
mod exporting;
mod history_backups;
mod rebalance;
mod restore;
mod status;

use axum::extract::MatchedPath;
use skep_rest_model::backups as backup;
use skep_rest_model::cluster_admin::{
    ClusterBalance, ClusterHealth, ClusterTopology, ExportingStatus, RebalanceCancellation,
    UpgradeReadiness,
};
use skep_rest_model::restore::{PlannedModeChange, PlannedRestore, RestoreStatus};

use crate::service::{Operation as Op, physical_tenant};
use crate::transport::http::{Route, route, scoped};

const ONE_BACKUP: &str =
    "The history backup and the runtime backup with one id are the same backup.";
const REPLACES_ALL: &str = "It needs recovery mode, replaces all data and users by those of the backup, and then \
    resumes processing.";

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    vec![
        route("POST /v2/backups/runtime", "Take a backup", backups::take)
            .responds_with::<backup::ScheduledRuntimeBackup>(202),
        scoped("GET /v2/backups/runtime", "List backups", Op::ReadBackups, backups::list)
            .returns::<Vec<backup::RuntimeBackup>>().errors(&[404]),
        scoped("GET /v2/backups/runtime/{backupId}", "Get a backup", Op::ReadBackups, backups::get)
            .returns::<backup::RuntimeBackup>(),
        scoped("DELETE /v2/backups/runtime/{backupId}", "Delete a backup", Op::DeleteBackup, backups::delete),
        scoped("GET /v2/backups/runtime/state", "Get the newest backup and the ranges", Op::ReadBackups, backups::state)
            .returns::<backup::RuntimeBackupState>().errors(&[404, 409]),
        scoped("POST /v2/backups/runtime/state/sync", "Reconcile that state with the store",
            Op::SyncBackupState, backups::state).returns::<backup::RuntimeBackupState>(),
        scoped("DELETE /v2/backups/runtime/state", "Reset that state, and keep the backups",
            Op::ResetBackupState, backups::reset_state),
        scoped("POST /v2/backups/history", "Take a backup with its history", Op::TakeBackup, history_backups::take)
            .responds_with::<backup::ScheduledHistoryBackup>(202).note(ONE_BACKUP),
        scoped("GET /v2/backups/history", "List the history in backups", Op::ReadBackups, backups::list)
            .returns::<Vec<backup::HistoryBackup>>().errors(&[404]),
        scoped("GET /v2/backups/history/{backupId}", "Get the history in a backup", Op::ReadBackups, backups::get)
            .returns::<backup::HistoryBackup>(),
        scoped("DELETE /v2/backups/history/{backupId}", "Delete a whole backup", Op::DeleteBackup, backups::delete)
            .note(ONE_BACKUP),
        scoped("GET /v2/exporting", "Check whether exporting is paused", Op::ReadExporting, exporting::status)
            .returns::<ExportingStatus>(),
        scoped("POST /v2/exporting/pause", "Pause all exporters", Op::PauseExporting, exporting::pause),
        scoped("POST /v2/exporting/resume", "Resume exporting", Op::PauseExporting, exporting::resume),
        route("PATCH /v2/mode", "Enter or leave recovery mode", restore::change_mode)
            .returns::<PlannedModeChange>(),
        route("POST /v2/restore", "Restore a backup or a point in time", restore::start)
            .responds_with::<PlannedRestore>(202).note(REPLACES_ALL),
        scoped("GET /v2/restore", "Get the restore in progress", Op::PlanRestore, restore::status)
            .returns::<RestoreStatus>().errors(&[404]).note("404 once the restore has completed."),
    ]
}

#[rustfmt::skip]
pub(super) fn cluster_routes() -> Vec<Route> {
    vec![
        route("POST /cluster/v2/backups/runtime", "Take a backup", backups::take)
            .responds_with::<backup::ClusterScheduledRuntimeBackup>(202)
            .responds_with::<backup::ClusterScheduledRuntimeBackup>(409)
            .responds_with::<backup::ClusterScheduledRuntimeBackup>(503),
        scoped("GET /cluster/v2/backups/runtime", "List backups", Op::ReadBackups, backups::list)
            .returns::<Vec<backup::ClusterRuntimeBackup>>().errors(&[404]),
        scoped("GET /cluster/v2/backups/runtime/{backupId}", "Get a backup", Op::ReadBackups, backups::get)
            .returns::<backup::ClusterRuntimeBackup>(),
        scoped("DELETE /cluster/v2/backups/runtime/{backupId}", "Delete a backup", Op::DeleteBackup, backups::delete),
        scoped("GET /cluster/v2/backups/runtime/state", "Get the newest backup and the ranges",
            Op::ReadBackups, backups::state).returns::<backup::ClusterRuntimeBackupState>().errors(&[404, 409]),
        scoped("POST /cluster/v2/backups/runtime/state/sync", "Reconcile that state with the store",
            Op::SyncBackupState, backups::state).returns::<backup::ClusterRuntimeBackupState>(),
        scoped("DELETE /cluster/v2/backups/runtime/state", "Reset that state, and keep the backups",
            Op::ResetBackupState, backups::reset_state),
        scoped("POST /cluster/v2/backups/history", "Take a backup with its history", Op::TakeBackup, history_backups::take)
            .responds_with::<backup::ClusterScheduledHistoryBackup>(202).note(ONE_BACKUP),
        scoped("GET /cluster/v2/backups/history", "List the history in backups", Op::ReadBackups, backups::list)
            .returns::<Vec<backup::ClusterHistoryBackup>>().errors(&[404]),
        scoped("GET /cluster/v2/backups/history/{backupId}", "Get the history in a backup", Op::ReadBackups, backups::get)
            .returns::<backup::ClusterHistoryBackup>(),
        scoped("DELETE /cluster/v2/backups/history/{backupId}", "Delete a whole backup", Op::DeleteBackup, backups::delete)
            .note(ONE_BACKUP),
        scoped("GET /cluster/v2/exporting", "Check whether exporting is paused", Op::ReadExporting, exporting::status)
            .returns::<ExportingStatus>(),
        scoped("POST /cluster/v2/exporting/pause", "Pause all exporters", Op::PauseExporting, exporting::pause),
        scoped("POST /cluster/v2/exporting/resume", "Resume exporting", Op::PauseExporting, exporting::resume),
        route("PATCH /cluster/v2/mode", "Enter or leave recovery mode", restore::change_mode)
            .returns::<PlannedModeChange>(),
        route("POST /cluster/v2/restore", "Restore a backup or a point in time", restore::start)
            .responds_with::<PlannedRestore>(202).note(REPLACES_ALL),
        route("POST /cluster/v2/rebalance", "Move each partition to its preferred leader", rebalance::start)
            .responds_with::<ClusterBalance>(202),
        scoped("GET /cluster/v2/rebalance", "Get the leaders and the rebalance", Op::ReadManagement, rebalance::status)
            .returns::<ClusterBalance>().errors(&[409]),
        scoped("DELETE /cluster/v2/rebalance", "Stop the rebalance", Op::ChangeCluster, rebalance::cancel)
            .returns::<RebalanceCancellation>(),
        route("GET /cluster/v2/status", "Check the cluster's health", status::health)
            .returns::<ClusterHealth>().responds_with::<ClusterHealth>(503).public(),
        route("GET /cluster/v2/status/upgrade", "Check whether an upgrade has ended", status::upgrade)
            .returns::<UpgradeReadiness>().public(),
        scoped("GET /cluster/v2/topology", "Get brokers and partitions", Op::ReadManagement, status::topology)
            .returns::<ClusterTopology>(),
    ]
}

fn is_cluster_wide(path: &MatchedPath) -> bool {
    path.as_str().starts_with("/cluster/")
}

fn default_tenant() -> String {
    physical_tenant::DEFAULT.to_owned()
}
