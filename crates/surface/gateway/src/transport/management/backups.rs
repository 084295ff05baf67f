//! The backup API: take, inspect and delete backups.
//!
//! Paths and shapes match the Zeebe management API, under both its older and its newer name.

use axum::extract::Path;
use axum::response::{IntoResponse, Response};
use http::StatusCode;
use serde::de::DeserializeOwned;
use skep_broker_api::{BackupCall, BackupStatus, ManageRequest, PartStatus, RestoreRange};
use skep_rest_model::management::{Backup, PartitionBackup, RecoveryWindow, ScheduledBackup, Take};

use super::route::{Route, Rule, route};
use super::{Management, Reply, number};
use crate::json::{Json, non_empty, time};
use crate::service::Operation;
use crate::transport::http::{Body, Problem};

const ID: &str = "id of a backup";

async fn call<T: DeserializeOwned>(
    management: &Management,
    request: BackupCall,
) -> Result<T, Problem> {
    let response = management.node().manage(ManageRequest::Backups(request)).await?;
    serde_json::from_value(response).map_err(|error| {
        let detail = format!("incompatible response from a node of another version: {error}");
        Problem::new(StatusCode::INTERNAL_SERVER_ERROR, "INTERNAL", detail)
    })
}

async fn start(management: &Management, id: u64) -> Reply {
    if id == 0 {
        return Err(Problem::bad_request("Expected the id of a backup to be 1 or more, found 0"));
    }
    call::<()>(management, BackupCall::Take { id }).await?;
    Ok(started(id, None))
}

fn started(id: u64, backup_id: Option<u64>) -> Response {
    let message = format!(
        "A backup with id {id} has been scheduled. Use GET actuator/backups/{id} to monitor its \
         status."
    );
    (StatusCode::ACCEPTED, Json::of(&ScheduledBackup { backup_id, message })).into_response()
}

async fn take(management: Management, Body(request): Body<Take>) -> Reply {
    start(&management, request.backup_id).await
}

async fn take_named(management: Management, Path(id): Path<String>) -> Reply {
    if id == "next" {
        let id: u64 = call(&management, BackupCall::TakeNext).await?;
        return Ok(started(id, Some(id)));
    }
    start(&management, number(ID, &id)?).await
}

async fn list(management: Management) -> Reply {
    let backups: Vec<BackupStatus> = call(&management, BackupCall::List).await?;
    Ok(Json::of(&backups.iter().map(backup_response).collect::<Vec<_>>()).into_response())
}

async fn show(management: Management, Path(id): Path<String>) -> Result<Json, Problem> {
    if id == "ranges" {
        let ranges: Vec<RestoreRange> = call(&management, BackupCall::Ranges).await?;
        return Ok(Json::of(&ranges_response(&ranges)));
    }
    let backup = call(&management, BackupCall::Get { id: number(ID, &id)? }).await?;
    Ok(Json::of(&backup_response(&backup)))
}

async fn delete(management: Management, Path(id): Path<String>) -> Reply {
    call::<()>(&management, BackupCall::Delete { id: number(ID, &id)? }).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// A backup as the management API shows it.
#[must_use]
pub fn backup_response(backup: &BackupStatus) -> Backup {
    let version = backup.skep_version.as_deref().unwrap_or("");
    Backup {
        backup_id: backup.backup_id,
        state: backup.state.name().to_owned(),
        failure_reason: backup.failure_reason.as_deref().and_then(non_empty),
        created_at: backup.created_at_ms.map(time),
        backup_dir: backup.backup_dir.clone(),
        backup_url: backup.backup_url.clone(),
        document_bytes: backup.document_bytes,
        cluster_id: backup.cluster_id.clone(),
        lineage: backup.cluster_id.is_some().then(|| backup.lineage.unwrap_or_default().id),
        own: backup.is_own,
        base_backup_id: backup.base_backup_id,
        details: backup.partitions.iter().map(|status| partition(status, version)).collect(),
    }
}

/// The recovery windows as the management API shows them.
#[must_use]
pub fn ranges_response(ranges: &[RestoreRange]) -> Vec<RecoveryWindow> {
    let window = |range: &RestoreRange| RecoveryWindow {
        cluster_id: range.cluster_id.clone(),
        lineage: range.lineage.id,
        own: range.is_own,
        from: time(range.from_ms),
        to: time(range.to_ms),
        restore_points: range.restore_points,
        longest_gap_ms: range.longest_gap_ms,
    };
    ranges.iter().map(window).collect()
}

fn partition(status: &PartStatus, version: &str) -> PartitionBackup {
    let part = status.part.as_ref();
    PartitionBackup {
        partition_id: status.partition_id.into(),
        state: status.state.name().to_owned(),
        failure_reason: status.failure_reason.as_deref().and_then(non_empty),
        created_at: part.map(|it| time(it.created_at_ms)),
        last_updated_at: part.map(|it| time(it.created_at_ms)),
        checkpoint_position: part.map(|it| it.checkpoint_position.cast_signed()),
        broker_id: part.map(|it| it.node_id.into()),
        bytes: part.map(|it| it.bytes()),
        broker_version: version.to_owned(),
    }
}

/// The routes, under each of the names that the API has had.
#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let [read, create] = [Operation::ReadBackups, Operation::TakeBackup].map(Rule::Needs);
    let under = |name: &str| [
        route(&format!("GET /actuator/{name}"), read, list),
        route(&format!("POST /actuator/{name}"), create, take),
        route(&format!("GET /actuator/{name}/{{id}}"), read, show),
        route(&format!("POST /actuator/{name}/{{id}}"), create, take_named),
        route(&format!("DELETE /actuator/{name}/{{id}}"), Rule::Needs(Operation::DeleteBackup), delete),
    ];
    ["backups", "backupRuntime", "backup-runtime"].into_iter().flat_map(under).collect()
}

#[cfg(test)]
mod tests;
