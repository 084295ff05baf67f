//! History backups: the same backups as the runtime ones, described by the history in them.

use axum::extract::MatchedPath;
use http::StatusCode;
use skep_broker_api::{BackupId, BackupState, BackupStatus, PartStatus};
use skep_protocol::PartitionId;
use skep_rest_model::backups::{
    ClusterHistoryBackup, ClusterScheduledHistoryBackup, HistoryBackup, HistoryBackupRequest,
    HistorySnapshot, PhysicalTenant, ScheduledHistoryBackup, TenantHistoryBackup,
    TenantScheduledHistoryBackup,
};

use super::{default_tenant, is_cluster_wide};
use crate::error::Result;
use crate::json::{Json, time};
use crate::service::admin::backup_id;
use crate::service::{Scope, physical_tenant};
use crate::transport::http::{Body, Query};

const NO_HISTORY: &str =
    "the backup has no history of this partition; does its broker run with --view off?";

fn snapshot_name(id: BackupId, partition: PartitionId) -> String {
    format!("{id}/partition-{partition}")
}

pub(super) async fn take(
    scope: Scope,
    path: MatchedPath,
    Query(tenant): Query<PhysicalTenant>,
    Body(request): Body<HistoryBackupRequest>,
) -> Result<(StatusCode, Json)> {
    physical_tenant::check(tenant.physical_tenant_id.as_deref())?;
    let backup_id = scope.take_history_backup(backup_id(request.backup_id)?).await?;
    let partitions = scope.gateway().node().partitions();
    let scheduled_snapshots = (1..=partitions).map(|it| snapshot_name(backup_id, it)).collect();
    let response = if is_cluster_wide(&path) {
        let tenant = TenantScheduledHistoryBackup {
            physical_tenant_id: default_tenant(),
            scheduled_snapshots,
        };
        Json::of(&ClusterScheduledHistoryBackup { backup_id, physical_tenants: vec![tenant] })
    } else {
        Json::of(&ScheduledHistoryBackup { backup_id, scheduled_snapshots })
    };
    Ok((StatusCode::ACCEPTED, response))
}

fn lacks_history(status: &PartStatus) -> bool {
    status.part.as_ref().is_some_and(|part| part.history.is_none())
}

pub(super) fn response(backup: &BackupStatus, path: &MatchedPath) -> Json {
    let snapshot = |status: &PartStatus| {
        let (state, failure) = match status.state {
            _ if lacks_history(status) => ("FAILED", Some(NO_HISTORY.to_owned())),
            BackupState::Completed => ("SUCCESS", None),
            state => (state.name(), status.failure_reason.clone()),
        };
        HistorySnapshot {
            snapshot_name: snapshot_name(backup.backup_id, status.partition_id),
            state: state.to_owned(),
            start_time: backup.created_at_ms.map(time),
            failures: failure.into_iter().collect(),
        }
    };
    let (state, failure_reason) = match backup.partitions.iter().find(|it| lacks_history(it)) {
        Some(it) if backup.state == BackupState::Completed => {
            (BackupState::Failed, Some(format!("partition {}: {NO_HISTORY}", it.partition_id)))
        }
        _ => (backup.state, backup.failure_reason.clone()),
    };
    let (backup_id, state) = (backup.backup_id, state.name().to_owned());
    let details = backup.partitions.iter().map(snapshot).collect();
    if !is_cluster_wide(path) {
        return Json::of(&HistoryBackup { backup_id, state, failure_reason, details });
    }
    let tenant = TenantHistoryBackup {
        physical_tenant_id: default_tenant(),
        state,
        failure_reason,
        details,
    };
    Json::of(&ClusterHistoryBackup { backup_id, physical_tenants: vec![tenant] })
}
