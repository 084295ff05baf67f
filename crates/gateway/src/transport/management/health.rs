//! Health probes.
//!
//! *Startup* is up once the data is recovered and every port is served. *Liveness* is up unless a replica of this node is dead,
//! the only case in which a restart helps. *Readiness* is up while all replicas assigned to this
//! node are healthy, including those of new partitions, and their partitions have leaders; after
//! a start they also have to catch up once (`catch_up`), and a shutdown ends it. A
//! standalone gateway is ready while any partition has a leader. With authentication, both also need
//! current identity data. The overall status combines them
//! and gives the reason for each replica. It is also down while replicas diverge without a
//! majority, which does not take them out of service.

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use http::{Extensions, StatusCode};
use skep_broker::{PartitionHealth, PartitionStatus, Topology};

use super::{Management, distributions};
use crate::json::Json;
use crate::service::{Call, Operation, Protocol};

fn answer(up: bool, details: Option<String>) -> Response {
    let mut json = Json::object();
    json.string("status", if up { "UP" } else { "DOWN" });
    if let Some(details) = details {
        json.raw("components", &details);
    }
    let status = if up { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    (status, json.into_response()).into_response()
}

fn topology(management: &Management) -> Topology {
    management.gateway().node().topology()
}

/// Whether a local replica is healthy and its partition has a leader.
fn works(topology: &Topology, replica: &PartitionStatus) -> bool {
    replica.health == PartitionHealth::Healthy && topology.leader(replica.id).is_some()
}

fn is_ready(topology: &Topology) -> bool {
    if topology.node_id.is_none() {
        return (1..=topology.partition_count).any(|id| topology.leader(id).is_some());
    }
    topology.missing().next().is_none()
        && topology.local().iter().all(|replica| works(topology, replica))
}

/// The response to a probe before the node has started. A restart would only repeat the recovery, so it is live.
pub(crate) fn probe_while_starting(path: &str) -> Response {
    answer(path == "/actuator/health/liveness", None)
}

fn is_serving(management: &Management) -> bool {
    management.started() && !management.gateway().is_stopping()
}

pub(super) async fn startup(State(management): State<Management>) -> Response {
    answer(management.started(), None)
}

pub(super) async fn liveness(State(management): State<Management>) -> Response {
    let dead =
        |partition: &PartitionStatus| matches!(partition.health, PartitionHealth::Dead { .. });
    let is_intact = management.gateway().node().fatal_error().is_none();
    answer(is_intact && !topology(&management).local().iter().any(dead), None)
}

pub(super) async fn readiness(State(management): State<Management>) -> Response {
    let can_check_access = management.gateway().identity_replica().check().is_ok();
    let topology = topology(&management);
    let is_ready = is_ready(&topology) && management.inner.catch_up.lagging(&topology).is_empty();
    answer(is_serving(&management) && can_check_access && is_ready, None)
}

pub(super) async fn overall(State(management): State<Management>, request: Extensions) -> Response {
    let topology = topology(&management);
    let is_ready = is_ready(&topology);
    let lagging = if is_ready { management.inner.catch_up.lagging(&topology) } else { Vec::new() };
    let mut up = is_serving(&management) && is_ready && lagging.is_empty();
    let mut components = Json::object();
    for partition in topology.local() {
        let mut component = Json::object();
        let works = works(&topology, partition);
        let lags = lagging.contains(&partition.id);
        component.string("status", if works && !lags { "UP" } else { "DOWN" });
        match &partition.health {
            PartitionHealth::Unhealthy { reason } | PartitionHealth::Dead { reason } => {
                component.string("reason", reason);
            }
            PartitionHealth::Healthy if !works => {
                component.string("reason", "the partition has no known leader");
            }
            PartitionHealth::Healthy if lags => {
                component.string("reason", "the replica is catching up with its leader");
            }
            PartitionHealth::Healthy => {}
        }
        components.raw(&format!("partition-{}", partition.id), &component.end());
    }
    for partition in topology.missing() {
        let mut component = Json::object();
        component.string("status", "DOWN");
        component.string("reason", "the replica has not started yet");
        components.raw(&format!("partition-{partition}"), &component.end());
    }
    for replica in management.gateway().node().replicas() {
        let Some(divergence) = replica.divergence else { continue };
        up &= divergence.is_repaired;
        let mut component = Json::object();
        component.string("status", if divergence.is_repaired { "UP" } else { "DOWN" });
        component.string("reason", &divergence.reason);
        components.raw(&format!("divergence-{}", replica.status.id), &component.end());
    }
    let outages = management.gateway().node().outages();
    if !outages.is_empty() {
        up = false;
        let mut component = Json::object();
        component.string("status", "DOWN");
        component.string("reason", &outages.join(". "));
        components.raw("cluster", &component.end());
    }
    if let Some(failure) = management.gateway().node().fatal_error() {
        up = false;
        let mut component = Json::object();
        component.string("status", "DOWN");
        let reason = format!("{failure}; check the disk, and restart this broker");
        component.string("reason", &reason);
        components.raw("broker", &component.end());
    }
    if let Err(error) = management.gateway().identity_replica().check() {
        up = false;
        let mut component = Json::object();
        component.string("status", "DOWN");
        component.string("reason", &error.message);
        components.raw("identity", &component.end());
    }
    // Degraded but up: some partitions lack a deployment.
    if let Some(late) = distributions::late(&management) {
        let mut component = Json::object();
        component.string("status", "UP");
        component.string("reason", &late);
        components.raw("distribution", &component.end());
    }
    super::warnings::add_components(&management, &mut components);
    // A reason can quote a record, so a probe without SYSTEM READ gets only the status.
    let call = Call::new(management.gateway(), Protocol::Rest, &request);
    answer(up, call.authorize(Operation::ReadManagement).is_ok().then(|| components.end()))
}
