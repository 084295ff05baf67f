//! Topology, status, license, identity, configuration and clock.

use axum::extract::State;
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use skep_broker_api::{BrokerStatus, PartitionHealth, PartitionRole};
use skep_protocol::DEFAULT_TENANT;

use crate::error::{ErrorKind, GatewayError};
use crate::json::Json;
use crate::limits::REQUEST_BYTES_MAX;
use crate::service::{Address, Call, Gateway, Operation};
use crate::transport::http::{Body, Problem};
use crate::version::COMPATIBLE_VERSION;

pub(super) async fn topology(call: Call) -> Result<Json, GatewayError> {
    call.run(Operation::Topology, async |scope| Ok(topology_json(scope.gateway()))).await
}

fn topology_json(gateway: &Gateway) -> Json {
    let topology = gateway.node().topology();
    let mut json = Json::object();
    json.list("brokers", topology.brokers.iter().map(|broker| broker_json(broker, gateway)));
    json.string_or_null("clusterId", &topology.cluster_id);
    json.integer("clusterSize", i64::from(topology.cluster_size));
    json.integer("partitionsCount", i64::from(topology.partition_count));
    json.integer("replicationFactor", i64::from(topology.replication_factor));
    json.string("gatewayVersion", COMPATIBLE_VERSION);
    // -1: no change of the topology has ever been asked for.
    let change = topology.last_completed_change.map_or("-1".to_owned(), |id| id.to_string());
    json.string("lastCompletedChangeId", &change);
    json
}

fn broker_json(status: &BrokerStatus, gateway: &Gateway) -> String {
    let partitions = status.partitions.iter().map(|partition| {
        let mut json = Json::object();
        json.integer("partitionId", i64::from(partition.id));
        let role = match partition.role {
            PartitionRole::Leader => "leader",
            PartitionRole::Follower => "follower",
            PartitionRole::Inactive => "inactive",
        };
        let health = match partition.health {
            PartitionHealth::Healthy => "healthy",
            PartitionHealth::Unhealthy { .. } => "unhealthy",
            PartitionHealth::Dead { .. } => "dead",
        };
        json.string("role", role);
        json.string("health", health);
        json.string("state", "active");
        json.end()
    });
    let mut broker = Json::object();
    let address = Address::of_broker(status, gateway.address());
    broker.integer("nodeId", i64::from(status.node_id));
    broker.string("brokerId", &status.node_id.to_string());
    broker.string("host", &address.host);
    broker.integer("port", i64::from(address.port));
    broker.list("partitions", partitions);
    broker.string("version", COMPATIBLE_VERSION);
    broker.end()
}

pub(super) async fn status(State(gateway): State<Gateway>) -> Result<StatusCode, Problem> {
    let topology = gateway.node().topology();
    let led = |id| topology.leader(id).is_some_and(|it| it.health == PartitionHealth::Healthy);
    if (1..=topology.partition_count).any(led) {
        return Ok(StatusCode::NO_CONTENT);
    }
    let detail =
        "No partition has a healthy leader; see /actuator/partitions on the management port";
    Err(GatewayError::new(ErrorKind::Unavailable, detail).into())
}

pub(super) async fn license() -> Json {
    let mut json = Json::object();
    json.boolean("validLicense", true);
    json.string("licenseType", "apache-2.0");
    json.boolean("isCommercial", false);
    json.null("expiresAt");
    json
}

/// The API is unprotected: every caller is the same anonymous user.
pub(super) fn anonymous() -> Json {
    let mut tenant = Json::object();
    tenant.string("name", "Default");
    tenant.string("tenantId", DEFAULT_TENANT);
    tenant.null("description");

    let mut json = Json::object();
    json.string("username", "anonymous");
    json.string("displayName", "Anonymous");
    json.null("email");
    json.strings("authorizedComponents", &["*".to_owned()]);
    json.list("tenants", [tenant.end()]);
    json.strings("groups", &[]);
    json.strings("roles", &[]);
    json.null("salesPlanType");
    json.raw("c8Links", "{}");
    json.boolean("canLogout", false);
    json
}

pub(super) async fn configuration(State(gateway): State<Gateway>) -> Json {
    let policy = gateway.policy();
    let mut job_metrics = Json::object();
    // The view counts them by the minute.
    job_metrics.boolean("enabled", true);
    job_metrics.string("exportInterval", "PT1M");
    job_metrics.integer("maxWorkerNameLength", 100);
    job_metrics.integer("maxJobTypeLength", 100);
    job_metrics.integer("maxTenantIdLength", 30);
    job_metrics.integer("maxUniqueKeys", 9500);
    let mut components = Json::object();
    components.strings("active", &[]);
    let mut deployment = Json::object();
    deployment.boolean("isMultiTenancyEnabled", policy.has_tenants);
    deployment.integer("maxRequestSize", i64::try_from(REQUEST_BYTES_MAX).unwrap_or(i64::MAX));
    let mut authentication = Json::object();
    authentication.boolean("canLogout", policy.authenticates);
    authentication.boolean("isLoginDelegated", gateway.has_identity_provider());
    let mut cloud = Json::object();
    cloud.null("stage");

    let mut json = Json::object();
    json.raw("jobMetrics", &job_metrics.end());
    json.raw("components", &components.end());
    json.raw("deployment", &deployment.end());
    json.raw("authentication", &authentication.end());
    json.raw("cloud", &cloud.end());
    json
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ClockPin {
    /// Epoch milliseconds.
    timestamp: i64,
}

pub(super) async fn pin_clock(
    call: Call,
    Body(request): Body<ClockPin>,
) -> Result<StatusCode, GatewayError> {
    call.run(Operation::ChangeClock, async |scope| {
        scope.gateway().pin_clock(request.timestamp).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn reset_clock(call: Call) -> Result<StatusCode, GatewayError> {
    call.run(Operation::ChangeClock, async |scope| scope.gateway().reset_clock().await).await?;
    Ok(StatusCode::NO_CONTENT)
}
