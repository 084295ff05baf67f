//! Health probes.
//!
//! *Startup* is up once the data is recovered and every port is served. *Liveness* is up unless a replica of this node is dead,
//! the only case in which a restart helps. *Readiness* of a broker means that the next one may be stopped and lose its
//! disk; the node decides that (ADR 42). A standalone gateway is ready while any partition has a leader, unless
//! a broken link cuts it off from one. With authentication, both also need current identity data. The overall status combines them and gives the reasons. It is
//! also down while replicas diverge without a majority, and while data is missing that no operator has given up. Neither
//! takes a node out of service. A node whose settings omit the cluster's access control is neither ready nor healthy.

use std::collections::BTreeSet;

use axum::response::{IntoResponse, Response};
use http::{Extensions, StatusCode};
use skep_broker_api::{PartitionHealth, PartitionStatus};
use skep_rest_model::OrderedMap;
use skep_rest_model::management::{Health, HealthComponent};

use super::Management;
use crate::json::Json;
use crate::service::{Call, Operation, Protocol, distributions};

/// The components of a response, by name.
pub(super) type Components = Vec<(String, HealthComponent)>;

fn status_name(up: bool) -> String {
    if up { "UP" } else { "DOWN" }.to_owned()
}

fn response(up: bool, components: Option<Components>) -> Response {
    let health = Health { status: status_name(up), components: components.map(OrderedMap) };
    let status = if up { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    (status, Json::of(&health)).into_response()
}

/// The response to a probe before the node has started. A restart would only repeat the recovery, so it is live.
pub(crate) fn probe_while_starting(path: &str) -> Response {
    response(path == "/actuator/health/liveness", None)
}

fn is_serving(management: &Management) -> bool {
    management.started() && !management.gateway().is_stopping()
}

pub(super) async fn startup(management: Management) -> Response {
    response(management.started(), None)
}

pub(super) async fn liveness(management: Management) -> Response {
    let dead =
        |partition: &PartitionStatus| matches!(partition.health, PartitionHealth::Dead { .. });
    let is_intact = management.node().fatal_error().is_none();
    let is_live = is_intact && !management.node().topology().local().iter().any(dead);
    // During a switch to restored data the replicas have stopped on purpose.
    response(is_live || !management.started(), None)
}

/// A reason can quote a record, so a probe without SYSTEM READ gets only the status.
fn may_read_reasons(management: &Management, request: &Extensions) -> bool {
    let call = Call::new(management.gateway(), Protocol::Rest, request);
    call.authorize(Operation::ReadManagement).is_ok()
}

fn add_component(components: &mut Components, name: &str, up: bool, reason: Option<&str>) {
    let (status, reason) = (status_name(up), reason.map(str::to_owned));
    components.push((name.to_owned(), HealthComponent { status, reason, offsets: Vec::new() }));
}

/// Adds a component for each replica, and one for the node if it has a reason of its own. Returns whether it is ready.
fn add_readiness(management: &Management, components: &mut Components) -> bool {
    let (topology, not_ready) = (management.node().topology(), management.node().not_ready());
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
    let mut components = Components::new();
    add_component(&mut components, "protection", false, Some(&error.message));
    Some(response(false, Some(components)))
}

pub(super) async fn readiness(management: Management, request: Extensions) -> Response {
    if let Some(response) = refusal(&management) {
        return response;
    }
    let can_check_access = management.gateway().identity_replica().check().is_ok();
    let mut components = Components::new();
    let is_ready = add_readiness(&management, &mut components);
    let details = (!is_ready && may_read_reasons(&management, &request)).then_some(components);
    response(is_serving(&management) && can_check_access && is_ready, details)
}

pub(super) async fn overall(management: Management, request: Extensions) -> Response {
    if let Some(response) = refusal(&management) {
        return response;
    }
    let mut components = Components::new();
    let mut up = add_readiness(&management, &mut components) && is_serving(&management);
    for loss in management.node().data_losses() {
        up &= loss.is_accepted;
        let name = format!("{}-{}", loss.kind.name(), loss.partition);
        add_component(&mut components, &name, loss.is_accepted, Some(&loss.reason));
    }
    for replica in management.node().replicas() {
        let Some(divergence) = replica.divergence else { continue };
        up &= divergence.is_repaired;
        let name = format!("divergence-{}", replica.status.id);
        add_component(&mut components, &name, divergence.is_repaired, Some(&divergence.reason));
    }
    for view in management.node().views() {
        if let skep_view::Phase::Stopped(reason) = &view.phase {
            up = false;
            add_component(
                &mut components,
                &format!("view-{}", view.partition),
                false,
                Some(reason),
            );
        }
    }
    let outages = management.node().outages();
    if !outages.is_empty() {
        up = false;
        add_component(&mut components, "cluster", false, Some(&outages.join(". ")));
    }
    if let Some(failure) = management.node().fatal_error() {
        up = false;
        let reason = format!("{failure}; see the log for the cause, and restart this broker");
        add_component(&mut components, "broker", false, Some(&reason));
    }
    if let Err(error) = management.gateway().identity_replica().check() {
        up = false;
        add_component(&mut components, "identity", false, Some(&error.message));
    }
    // Degraded but up: some partitions lack a deployment.
    if let Some(late) = distributions::late(management.gateway()) {
        add_component(&mut components, "distribution", true, Some(&late));
    }
    super::warnings::add_components(&management, &mut components);
    response(up, may_read_reasons(&management, &request).then_some(components))
}
