//! Status and control of this broker's replicas.

use axum::extract::Path;
use axum::response::{IntoResponse, Response};
use http::StatusCode;
use serde::Serialize;
use skep_broker_api::{
    ExportingState, ManageRequest, PartitionHealth, PartitionRole, ReplicaControl, ReplicaReport,
};
use skep_protocol::PartitionId;
use skep_rest_model::OrderedMap;
use skep_rest_model::management::exporters::Exporting;
use skep_rest_model::management::{Flow, FlowControl, Replica, ReplicaState, RequestLimit};

use super::Management;
use super::route::{READ, Route, Rule, route};
use crate::json::{Json, non_empty, saturate};
use crate::service::Operation;
use crate::transport::http::{Body, Problem};

async fn partitions(management: Management) -> Response {
    // Without a coordinator the replicas are shown all the same.
    let exporting = management.node().manage(ManageRequest::Exporting { state: None });
    let exporting: Exporting =
        skep_rest_model::read(&exporting.await.unwrap_or_default()).unwrap_or_default();
    let exporting = exporting.state.as_deref();
    let replicas = management.node().replicas();
    by_partition(replicas.iter().map(|replica| (replica.status.id, entry(replica, exporting))))
}

fn by_partition<T: Serialize>(members: impl IntoIterator<Item = (PartitionId, T)>) -> Response {
    Json::of(&OrderedMap::from_iter(members)).into_response()
}

fn entry(replica: &ReplicaReport, exporting: Option<&str>) -> Replica {
    let (role, processing) = match replica.status.role {
        PartitionRole::Leader => ("LEADER", "PROCESSING"),
        PartitionRole::Follower => ("FOLLOWER", "REPLAY"),
        PartitionRole::Inactive => ("INACTIVE", "FAILED"),
    };
    let (health, reason) = match &replica.status.health {
        PartitionHealth::Healthy => ("HEALTHY", ""),
        PartitionHealth::Unhealthy { reason } => ("UNHEALTHY", reason.as_str()),
        PartitionHealth::Dead { reason } => ("DEAD", reason.as_str()),
    };
    let processing = if replica.processing_paused { "PAUSED" } else { processing };
    let paused = ExportingState::Paused.name();
    let exporting = exporting.unwrap_or(ExportingState::Exporting.name());
    Replica {
        role: role.to_owned(),
        health: health.to_owned(),
        reason: non_empty(reason),
        processed_position: replica.status.last_position.cast_signed(),
        stream_processor_phase: processing.to_owned(),
        exporter_phase: if replica.exporting_paused { paused } else { exporting }.to_owned(),
        divergence: replica.divergence.as_ref().map(|it| it.reason.clone()),
    }
}

async fn control(
    management: Management,
    Path(action): Path<String>,
) -> Result<StatusCode, Problem> {
    let control = match action.as_str() {
        "pauseProcessing" => ReplicaControl::PauseProcessing(true),
        "resumeProcessing" => ReplicaControl::PauseProcessing(false),
        "pauseExporting" => ReplicaControl::PauseExporting(true),
        "resumeExporting" => ReplicaControl::PauseExporting(false),
        "takeSnapshot" => ReplicaControl::TakeSnapshot,
        _ => {
            return Err(Problem::not_found(format!(
                "Expected takeSnapshot, pauseProcessing, resumeProcessing, pauseExporting or \
                     resumeExporting, but found '{action}'"
            )));
        }
    };
    management.node().control_replicas(control)?;
    Ok(StatusCode::NO_CONTENT)
}

/// Reads the whole state of each replica, row by row, so that replicas can be compared.
async fn state(management: Management) -> Response {
    let backend = management.node();
    let mut states = Vec::new();
    for replica in backend.replicas() {
        let Some(summary) = backend.summarize(replica.status.id).await else { continue };
        let tables = summary.tables.iter().map(|(&name, &rows)| (name.to_owned(), rows));
        let state = ReplicaState {
            position: summary.position,
            rows: summary.rows,
            digest: format!("{:016x}", summary.digest),
            tables: tables.collect(),
        };
        states.push((replica.status.id, state));
    }
    by_partition(states)
}

async fn flow(management: Management) -> Response {
    by_partition(management.node().replicas().iter().map(|replica| {
        let (inflight, limit) = (saturate(replica.requests), saturate(replica.requests_limit));
        (replica.status.id, FlowControl { request: RequestLimit { inflight, limit } })
    }))
}

async fn set_flow(
    management: Management,
    Body(Flow { request }): Body<Flow>,
) -> Result<Response, Problem> {
    if request.limit == Some(0) {
        return Err(Problem::bad_request(
            "Expected a limit of at least 1, or null for an adaptive limit; to reject all commands use POST \
             /actuator/partitions/pauseProcessing",
        ));
    }
    let control = ReplicaControl::LimitRequests(request.limit);
    management.node().control_replicas(control)?;
    Ok(flow(management).await)
}

/// The routes.
#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let by_action = Rule::PauseOr(["pauseExporting", "resumeExporting"], Operation::ControlPartitions);
    vec![
        route("GET /actuator/partitions", READ, partitions),
        route("GET /actuator/partitions/state", READ, state),
        route("POST /actuator/partitions/{action}", by_action, control),
        route("GET /actuator/flowControl", READ, flow),
        route("POST /actuator/flowControl", Rule::Needs(Operation::ControlPartitions), set_flow),
    ]
}

#[cfg(test)]
mod tests;
