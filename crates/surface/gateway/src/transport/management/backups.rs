//! The backup API: take, inspect and delete backups.
//!
//! Paths and shapes match the Zeebe management API, under both its older and its newer name.

use axum::extract::{Path, State};
use axum::response::{IntoResponse, Response};
use http::StatusCode;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use skep_broker_api::{
    BackupCall, BackupState, BackupStatus, ManageRequest, PartStatus, RestoreRange,
};
use skep_env::rfc3339;

use super::Management;
use super::route::{Route, Rule, route};
use crate::json::Json;
use crate::service::Operation;
use crate::transport::http::{Body, Problem};

type Reply = Result<Response, Problem>;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Take {
    backup_id: u64,
}

async fn ask<T: DeserializeOwned>(management: &Management, call: BackupCall) -> Result<T, Problem> {
    let answer = management.gateway().node().manage(ManageRequest::Backups(call)).await?;
    serde_json::from_value(answer).map_err(|error| {
        let detail = format!("incompatible response from a node of another version: {error}");
        Problem::new(StatusCode::INTERNAL_SERVER_ERROR, "INTERNAL", detail)
    })
}

async fn start(management: &Management, id: u64) -> Reply {
    if id == 0 {
        return Err(Problem::bad_request("Expected the id of a backup to be 1 or more, found 0"));
    }
    ask::<()>(management, BackupCall::Take { id }).await?;
    Ok(started(id, Json::object()))
}

fn started(id: u64, mut json: Json) -> Response {
    let text = format!(
        "A backup with id {id} has been scheduled. Use GET actuator/backups/{id} to monitor its \
         status."
    );
    json.string("message", &text);
    (StatusCode::ACCEPTED, json.into_response()).into_response()
}

async fn take(State(management): State<Management>, Body(asked): Body<Take>) -> Reply {
    start(&management, asked.backup_id).await
}

async fn take_named(State(management): State<Management>, Path(id): Path<String>) -> Reply {
    if id == "next" {
        let id: u64 = ask(&management, BackupCall::TakeNext).await?;
        let mut json = Json::object();
        json.raw("backupId", &id.to_string());
        return Ok(started(id, json));
    }
    start(&management, number(&id)?).await
}

async fn list(State(management): State<Management>) -> Reply {
    let backups: Vec<BackupStatus> = ask(&management, BackupCall::List).await?;
    let items: Vec<String> = backups.iter().map(backup_json).collect();
    let text = format!("[{}]", items.join(","));
    Ok(([(http::header::CONTENT_TYPE, "application/json")], text).into_response())
}

async fn show(State(management): State<Management>, Path(id): Path<String>) -> Reply {
    let text = if id == "ranges" {
        ranges_json(&ask::<Vec<RestoreRange>>(&management, BackupCall::Ranges).await?)
    } else {
        backup_json(&ask(&management, BackupCall::Get { id: number(&id)? }).await?)
    };
    Ok(([(http::header::CONTENT_TYPE, "application/json")], text).into_response())
}

async fn delete(State(management): State<Management>, Path(id): Path<String>) -> Reply {
    ask::<()>(&management, BackupCall::Delete { id: number(&id)? }).await?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

fn number(text: &str) -> Result<u64, Problem> {
    let wrong = |_| {
        Problem::bad_request(format!("Expected the id of a backup in the path, found '{text}'"))
    };
    text.parse().map_err(wrong)
}

fn state_name(state: BackupState) -> &'static str {
    match state {
        BackupState::InProgress => "IN_PROGRESS",
        BackupState::Completed => "COMPLETED",
        BackupState::Failed => "FAILED",
        BackupState::Incomplete => "INCOMPLETE",
        BackupState::DoesNotExist => "DOES_NOT_EXIST",
    }
}

/// A backup as the management API shows it.
#[must_use]
pub fn backup_json(backup: &BackupStatus) -> String {
    let mut json = Json::object();
    json.raw("backupId", &backup.backup_id.to_string());
    json.string("state", state_name(backup.state));
    json.string_or_null("failureReason", backup.failure_reason.as_deref().unwrap_or(""));
    let created = backup.created_at_ms.map(rfc3339).unwrap_or_default();
    json.string_or_null("createdAt", &created);
    let version = backup.skep_version.as_deref().unwrap_or("");
    if let Some(folder) = &backup.backup_dir {
        json.string("backupDir", folder);
    }
    if let Some(url) = &backup.backup_url {
        json.string("backupUrl", url);
    }
    if let Some(bytes) = backup.document_bytes {
        json.integer("documentBytes", bytes.cast_signed());
    }
    if let Some(cluster_id) = &backup.cluster_id {
        json.string("clusterId", cluster_id);
        json.raw("lineage", &backup.lineage.unwrap_or_default().id.to_string());
    }
    if let Some(is_own) = backup.is_own {
        json.boolean("own", is_own);
    }
    if let Some(base) = backup.base_backup_id {
        json.raw("baseBackupId", &base.to_string());
    }
    json.list("details", backup.partitions.iter().map(|part| part_json(part, version)));
    json.end()
}

/// The recovery windows as the management API shows them.
#[must_use]
pub fn ranges_json(ranges: &[RestoreRange]) -> String {
    let item = |range: &RestoreRange| {
        let mut json = Json::object();
        json.string("clusterId", &range.cluster_id);
        json.raw("lineage", &range.lineage.id.to_string());
        if let Some(is_own) = range.is_own {
            json.boolean("own", is_own);
        }
        json.string("from", &rfc3339(range.from_ms));
        json.string("to", &rfc3339(range.to_ms));
        json.integer("restorePoints", range.restore_points.cast_signed());
        json.integer("longestGapMs", range.longest_gap_ms);
        json.end()
    };
    format!("[{}]", ranges.iter().map(item).collect::<Vec<_>>().join(","))
}

fn part_json(status: &PartStatus, version: &str) -> String {
    let mut json = Json::object();
    json.integer("partitionId", i64::from(status.partition_id));
    json.string("state", state_name(status.state));
    json.string_or_null("failureReason", status.failure_reason.as_deref().unwrap_or(""));
    if let Some(part) = &status.part {
        let at = rfc3339(part.created_at_ms);
        json.string("createdAt", &at);
        json.string("lastUpdatedAt", &at);
        json.integer("checkpointPosition", part.checkpoint_position.cast_signed());
        json.integer("brokerId", i64::from(part.node_id));
        json.integer("bytes", part.bytes().cast_signed());
    }
    json.string("brokerVersion", version);
    json.end()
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
