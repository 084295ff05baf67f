//! Health probes.
//!
//! *Startup* is up once the data is recovered and every port is served. *Liveness* is up unless a replica of this node is dead,
//! the only case in which a restart helps. *Readiness* of a broker means that the next one may be stopped and lose its
//! disk; the node decides that (ADR 42). A standalone gateway is ready while any partition has a leader. With
//! authentication, both also need current identity data. The overall status combines them and gives the reasons. It is
//! also down while replicas diverge without a majority, and while data is missing that no operator has given up. Neither
//! takes a node out of service. A node whose settings omit the cluster's access control is neither ready nor healthy.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use http::{Extensions, StatusCode};
use skep_broker_api::{PartitionHealth, PartitionStatus, Topology};

use super::Management;
use crate::json::Json;
use crate::service::{Call, Operation, Protocol, distributions};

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

/// A reason can quote a record, so a probe without SYSTEM READ gets only the status.
fn may_read_reasons(management: &Management, request: &Extensions) -> bool {
    let call = Call::new(management.gateway(), Protocol::Rest, request);
    call.authorize(Operation::ReadManagement).is_ok()
}

fn add_component(components: &mut Json, name: &str, up: bool, reason: Option<&str>) {
    let mut component = Json::object();
    component.string("status", if up { "UP" } else { "DOWN" });
    if let Some(reason) = reason {
        component.string("reason", reason);
    }
    components.raw(name, &component.end());
}

/// Adds a component for each replica, and one for the node if it has a reason of its own. Returns whether it is ready.
fn add_readiness(management: &Management, components: &mut Json) -> bool {
    let (topology, not_ready) = (topology(management), management.gateway().node().not_ready());
    let local = topology.local().iter().map(|replica| replica.id);
    let partitions: BTreeSet<_> =
        local.chain(not_ready.iter().filter_map(|it| it.partition)).collect();
    for partition in partitions.into_iter().map(Some).chain([None]) {
        let reason =
            not_ready.iter().find(|it| it.partition == partition).map(|it| it.reason.as_str());
        match partition {
            Some(id) => {
                add_component(components, &format!("partition-{id}"), reason.is_none(), reason);
            }
            None if reason.is_some() => add_component(components, "readiness", false, reason),
            None => {}
        }
    }
    not_ready.is_empty()
}

/// The response of a node that refuses requests. Anybody may read this reason, and no other.
fn refusal(management: &Management) -> Option<Response> {
    let error = management.gateway().check_protection().err()?;
    let mut components = Json::object();
    add_component(&mut components, "protection", false, Some(&error.message));
    Some(answer(false, Some(components.end())))
}

pub(super) async fn readiness(
    State(management): State<Management>,
    request: Extensions,
) -> Response {
    if let Some(response) = refusal(&management) {
        return response;
    }
    let can_check_access = management.gateway().identity_replica().check().is_ok();
    let mut components = Json::object();
    let is_ready = add_readiness(&management, &mut components);
    let details = (!is_ready && may_read_reasons(&management, &request)).then(|| components.end());
    answer(is_serving(&management) && can_check_access && is_ready, details)
}

pub(super) async fn overall(State(management): State<Management>, request: Extensions) -> Response {
    if let Some(response) = refusal(&management) {
        return response;
    }
    let mut components = Json::object();
    let mut up = add_readiness(&management, &mut components) && is_serving(&management);
    for loss in management.gateway().node().data_losses() {
        up &= loss.is_accepted;
        let name = format!("{}-{}", loss.kind.name(), loss.partition);
        add_component(&mut components, &name, loss.is_accepted, Some(&loss.reason));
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
    if let Some(late) = distributions::late(management.gateway()) {
        let mut component = Json::object();
        component.string("status", "UP");
        component.string("reason", &late);
        components.raw("distribution", &component.end());
    }
    super::warnings::add_components(&management, &mut components);
    answer(up, may_read_reasons(&management, &request).then(|| components.end()))
}
