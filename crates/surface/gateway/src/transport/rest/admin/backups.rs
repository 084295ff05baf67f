//! Backups and their state. The runtime and the history backup of an id are one backup, so they share most handlers.

use axum::extract::{MatchedPath, Path};
use axum::response::{IntoResponse, Response};
use http::StatusCode;
use skep_broker_api::{
    BackupCall, BackupHalf, BackupId, BackupStatus, Part, PartStatus, RestoreRange,
};
use skep_rest_model::backups::{
    BackupCheckpoint, BackupListing, BackupRange, Checkpoint, ClusterRuntimeBackup,
    ClusterRuntimeBackupState, ClusterScheduledRuntimeBackup, PhysicalTenant, RuntimeBackup,
    RuntimeBackupPart, RuntimeBackupRequest, RuntimeBackupState, ScheduledRuntimeBackup,
    TenantRuntimeBackup, TenantRuntimeBackupState, TenantScheduledRuntimeBackup,
};

use super::{default_tenant, history_backups, is_cluster_wide};
use crate::error::{ErrorKind, Result};
use crate::json::{Json, time};
use crate::service::admin::backup_id;
use crate::service::{Call, Operation as Op, Scope, physical_tenant, validate};
use crate::transport::http::{OptionalBody, Query};

fn id_in_path(text: &str) -> Result<BackupId> {
    backup_id(text.parse().map_err(|_| validate::mismatch("a backup id", text))?)
}

/// The backups whose ids have the prefix, highest id first.
pub(super) async fn list(
    scope: Scope,
    path: MatchedPath,
    Query(listing): Query<BackupListing>,
) -> Result<Json> {
    physical_tenant::check(listing.physical_tenant_id.as_deref())?;
    let prefix = listing.prefix.as_deref().unwrap_or("*");
    let digits = prefix.strip_suffix('*').filter(|it| it.bytes().all(|it| it.is_ascii_digit()));
    let digits =
        digits.ok_or_else(|| validate::mismatch("a prefix of digits and one *", prefix))?;
    let mut backups: Vec<BackupStatus> = scope.backups(BackupCall::List).await?;
    // A lineage that began after this one is a rehearsal. An earlier one may be what a restore needs.
    let start_of = |it: &BackupStatus| it.lineage.unwrap_or_default().started_ms;
    if let Some(own) = backups.iter().filter(|it| it.is_own == Some(true)).map(start_of).min() {
        backups.retain(|it| it.is_own != Some(false) || start_of(it) <= own);
    }
    backups.retain(|it| it.backup_id.to_string().starts_with(digits));
    backups.sort_by_key(|it| std::cmp::Reverse(it.backup_id));
    Ok(Json::of(&backups.iter().map(|it| response(it, &path)).collect::<Vec<_>>()))
}

pub(super) async fn take(
    call: Call,
    path: MatchedPath,
    Query(tenant): Query<PhysicalTenant>,
    OptionalBody(request): OptionalBody<RuntimeBackupRequest>,
) -> Result<Response> {
    let taken = call.run(Op::TakeBackup, async |scope| {
        physical_tenant::check(tenant.physical_tenant_id.as_deref())?;
        let id = request.backup_id.map(backup_id).transpose()?;
        scope.backups(BackupCall::TakeHalf { id, half: BackupHalf::Runtime }).await
    });
    let taken = taken.await;
    if !is_cluster_wide(&path) {
        let scheduled = ScheduledRuntimeBackup { backup_id: taken? };
        return Ok((StatusCode::ACCEPTED, Json::of(&scheduled)).into_response());
    }
    // For these statuses the contract has the outcome instead of a problem detail.
    let (status, outcome, backup_id, reason) = match taken {
        Ok(id) => (StatusCode::ACCEPTED, "TRIGGERED", Some(id), None),
        Err(error) if !matches!(error.kind, ErrorKind::InvalidState | ErrorKind::Unavailable) => {
            return Err(error);
        }
        Err(error) if error.may_have_been_applied => {
            let id = request.backup_id.map(i64::cast_unsigned);
            (error.kind.status(), "UNKNOWN", id, Some(error.message))
        }
        Err(error) => (error.kind.status(), "FAILED", None, Some(error.message)),
    };
    let (physical_tenant_id, outcome) = (default_tenant(), outcome.to_owned());
    let physical_tenants =
        vec![TenantScheduledRuntimeBackup { physical_tenant_id, backup_id, outcome, reason }];
    Ok((status, Json::of(&ClusterScheduledRuntimeBackup { physical_tenants })).into_response())
}

pub(super) async fn get(
    scope: Scope,
    path: MatchedPath,
    Path(id): Path<String>,
    Query(tenant): Query<PhysicalTenant>,
) -> Result<Json> {
    physical_tenant::check(tenant.physical_tenant_id.as_deref())?;
    Ok(response(&scope.backups(BackupCall::Get { id: id_in_path(&id)? }).await?, &path))
}

/// The contract counts a missing runtime backup as deleted, but not a missing history backup.
pub(super) async fn delete(
    scope: Scope,
    path: MatchedPath,
    Path(id): Path<String>,
    Query(tenant): Query<PhysicalTenant>,
) -> Result<()> {
    physical_tenant::check(tenant.physical_tenant_id.as_deref())?;
    match scope.backups::<()>(BackupCall::Delete { id: id_in_path(&id)? }).await {
        Err(error) if error.kind == ErrorKind::NotFound && !is_history(&path) => Ok(()),
        result => result,
    }
}

fn is_history(path: &MatchedPath) -> bool {
    path.as_str().contains("/backups/history")
}

fn response(backup: &BackupStatus, path: &MatchedPath) -> Json {
    if is_history(path) {
        return history_backups::response(backup, path);
    }
    let detail = |status: &PartStatus| {
        let part = status.part.as_ref();
        RuntimeBackupPart {
            partition_id: status.partition_id.into(),
            state: status.state.name().to_owned(),
            failure_reason: status.failure_reason.clone(),
            created_at: backup.created_at_ms.map(time),
            last_updated_at: part.map(|it| it.created_at_ms).or(backup.created_at_ms).map(time),
            snapshot_id: part.and_then(|it| Some(it.snapshot.as_ref()?.name.clone())),
            first_log_position: None,
            checkpoint_position: part.map(|it| it.checkpoint_position.cast_signed()),
            broker_id: part.map(|it| it.node_id.into()),
            broker_version: backup.skep_version.clone(),
        }
    };
    let (backup_id, state) = (backup.backup_id, backup.state.name().to_owned());
    let failure_reason = backup.failure_reason.clone();
    let details = backup.partitions.iter().map(detail).collect();
    if !is_cluster_wide(path) {
        return Json::of(&RuntimeBackup { backup_id, state, failure_reason, details });
    }
    let physical_tenants = vec![TenantRuntimeBackup {
        physical_tenant_id: default_tenant(),
        state: state.clone(),
        failure_reason: failure_reason.clone(),
        details,
    }];
    Json::of(&ClusterRuntimeBackup { backup_id, state, failure_reason, physical_tenants })
}

pub(super) async fn reset_state(scope: Scope, Query(tenant): Query<PhysicalTenant>) -> Result<()> {
    physical_tenant::check(tenant.physical_tenant_id.as_deref())?;
    scope.backups(BackupCall::Reset).await
}

/// The store is the state. Reading it also writes the failures that a broker could not store before, which is all that a
/// sync has to do.
pub(super) async fn state(
    scope: Scope,
    path: MatchedPath,
    Query(tenant): Query<PhysicalTenant>,
) -> Result<Json> {
    physical_tenant::check(tenant.physical_tenant_id.as_deref())?;
    let backups: Vec<BackupStatus> = scope.backups(BackupCall::SinceReset).await?;
    let windows: Vec<RestoreRange> = scope.backups(BackupCall::Ranges).await?;
    let backup_states: Vec<_> = backups.last().into_iter().flat_map(checkpoints).collect();
    let checkpoint = |it: &BackupCheckpoint| Checkpoint {
        checkpoint_id: it.checkpoint_id,
        checkpoint_type: it.checkpoint_type.clone(),
        partition_id: it.partition_id,
        checkpoint_position: it.checkpoint_position,
        checkpoint_timestamp: it.checkpoint_timestamp.clone(),
    };
    let own = windows.iter().filter(|it| it.is_own == Some(true));
    let state = RuntimeBackupState {
        checkpoint_states: backup_states.iter().map(checkpoint).collect(),
        backup_states,
        ranges: own.flat_map(|window| ranges(window, &backups)).collect(),
    };
    if !is_cluster_wide(&path) {
        return Ok(Json::of(&state));
    }
    let physical_tenants =
        vec![TenantRuntimeBackupState { physical_tenant_id: default_tenant(), state }];
    Ok(Json::of(&ClusterRuntimeBackupState { physical_tenants }))
}

fn checkpoints(backup: &BackupStatus) -> impl Iterator<Item = BackupCheckpoint> {
    let checkpoint = |part: &Part| BackupCheckpoint {
        checkpoint_id: part.checkpoint_id,
        checkpoint_type: if backup.is_scheduled { "SCHEDULED_BACKUP" } else { "MANUAL_BACKUP" }
            .to_owned(),
        partition_id: part.partition_id.into(),
        checkpoint_position: part.checkpoint_position.cast_signed(),
        first_log_position: -1,
        checkpoint_timestamp: time(backup.created_at_ms.unwrap_or(part.created_at_ms)),
    };
    backup.partitions.iter().filter_map(|it| it.part.as_ref()).map(checkpoint)
}

/// The first and the last backup of each partition within a recovery window. Later backups may have more partitions.
fn ranges(window: &RestoreRange, backups: &[BackupStatus]) -> Vec<BackupRange> {
    let is_within = |at_ms| (window.from_ms..=window.to_ms).contains(&at_ms);
    let mut ranges = Vec::<BackupRange>::new();
    for backup in backups.iter().filter(|it| it.completed_at_ms.is_some_and(is_within)) {
        for (index, end) in checkpoints(backup).enumerate() {
            match ranges.get_mut(index) {
                Some(range) => range.end = end,
                None => ranges.push(BackupRange {
                    partition_id: end.partition_id,
                    start: end.clone(),
                    end,
                }),
            }
        }
    }
    ranges
}
