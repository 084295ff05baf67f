//! Topology, status, license, identity, configuration and clock.

use axum::extract::State;
use http::StatusCode;
use skep_broker_api::{BrokerStatus, ClusterConfig, MemberState, PartitionHealth, PartitionRole};
use skep_protocol::DEFAULT_TENANT;
use skep_rest_model::cluster::{
    AuthenticationConfiguration, Broker, ClockOffset, ClockPin, ClockTime, Configuration,
    DeploymentConfiguration, JobMetricsConfiguration, License, Partition, Topology,
};
use skep_rest_model::identity::{Caller, DefaultTenant};
use skep_rest_model::statistics::UsageMetrics;

use super::{identity, statistics};
use crate::error::{GatewayError, Result};
use crate::json::{Json, non_empty, saturate, time};
use crate::limits::REQUEST_BYTES_MAX;
use crate::service::{Address, Gateway, Operation as Op, Scope, validate};
use crate::transport::http::{Body, Problem, Route, route, scoped};
use crate::version::COMPATIBLE_VERSION;

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    const VIRTUAL_TIME: &str = "Responds with 403 unless the server runs with `--virtual-time`.";
    vec![
        scoped("GET /v2/topology", "Get brokers and partitions", Op::Topology, topology).returns::<Topology>(),
        route("GET /v2/status", "Check that a partition has a healthy leader", status).public(),
        route("GET /v2/license", "Get the license", license).returns::<License>().public(),
        scoped("GET /v2/authentication/me", "Get the caller's identity", Op::GetCaller, identity::me).returns::<Caller>(),
        route("GET /v2/system/configuration", "Get the settings that concern clients", configuration)
            .returns::<Configuration>().needs_login(),
        route("GET /v2/system/usage-metrics", "Count instances and assignees in a period", statistics::usage)
            .returns::<UsageMetrics>(),
        scoped("PUT /v2/clock", "Pin the clock", Op::ChangeClock, pin_clock).errors(&[500, 504]).note(VIRTUAL_TIME),
        scoped("GET /v2/clock", "Get the engine's time", Op::ReadManagement, clock).returns::<ClockTime>(),
        scoped("POST /v2/clock/add", "Move the clock", Op::ChangeClock, advance_clock).returns::<ClockTime>()
            .note(VIRTUAL_TIME),
        scoped("POST /v2/clock/reset", "Reset the clock", Op::ChangeClock, reset_clock).errors(&[500, 504])
            .note(VIRTUAL_TIME),
    ]
}

pub(super) async fn topology(scope: Scope) -> Result<Json> {
    Ok(Json::of(&topology_of(scope.gateway())))
}

pub(super) fn topology_of(gateway: &Gateway) -> Topology {
    let (topology, config) = (gateway.node().topology(), gateway.node().cluster_config());
    let brokers = topology.brokers.iter().map(|it| broker(it, config.as_deref(), gateway));
    Topology {
        brokers: brokers.collect(),
        cluster_id: non_empty(&topology.cluster_id),
        cluster_size: topology.cluster_size.into(),
        partitions_count: topology.partition_count.into(),
        replication_factor: topology.replication_factor.into(),
        gateway_version: COMPATIBLE_VERSION.to_owned(),
        last_completed_change_id: topology
            .last_completed_change
            .map_or("-1".to_owned(), |id| id.to_string()),
    }
}

/// A replica's state in the configuration. Scripts wait for it, so it changes only when a mode change or a restore has
/// completed.
fn replica_state(config: &ClusterConfig, partition: u32, node: u32) -> &'static str {
    let recovery = &config.recovery;
    let is_recovering = recovery.is_recovering() != recovery.transition.is_some();
    if is_recovering || recovery.running_restore().is_some() {
        return "recovering";
    }
    match config.member(partition, node).map(|member| member.state) {
        Some(MemberState::Active) => "active",
        Some(MemberState::Bootstrapping | MemberState::Joining) => "joining",
        Some(MemberState::Leaving) => "leaving",
        None => "unknown",
    }
}

fn broker(status: &BrokerStatus, config: Option<&ClusterConfig>, gateway: &Gateway) -> Broker {
    // Raft still has leaders then, but they take no commands.
    let is_inactive =
        config.is_some_and(|it| it.recovery.is_recovering() && it.recovery.transition.is_none());
    let partitions = status.partitions.iter().map(|partition| {
        let role = match partition.role {
            _ if is_inactive => "inactive",
            PartitionRole::Leader => "leader",
            PartitionRole::Follower => "follower",
            PartitionRole::Inactive => "inactive",
        };
        let health = match partition.health {
            PartitionHealth::Healthy => "healthy",
            PartitionHealth::Unhealthy { .. } => "unhealthy",
            PartitionHealth::Dead { .. } => "dead",
        };
        Partition {
            partition_id: partition.id.into(),
            role: role.to_owned(),
            health: health.to_owned(),
            state: config
                .map_or("unknown", |it| replica_state(it, partition.id, status.node_id))
                .to_owned(),
        }
    });
    let address = Address::of_broker(status, gateway.address());
    Broker {
        node_id: status.node_id.into(),
        broker_id: status.node_id.to_string(),
        host: address.host,
        port: address.port.into(),
        partitions: partitions.collect(),
        version: COMPATIBLE_VERSION.to_owned(),
        skep_version: non_empty(&status.version),
    }
}

async fn status(State(gateway): State<Gateway>) -> Result<StatusCode, Problem> {
    if gateway.is_recovering() {
        let detail = "The cluster is in recovery mode, and processes nothing";
        return Err(GatewayError::unavailable(detail).into());
    }
    let topology = gateway.node().topology();
    let led = |id| topology.leader(id).is_some_and(|it| it.health == PartitionHealth::Healthy);
    if (1..=topology.partition_count).any(led) {
        return Ok(StatusCode::NO_CONTENT);
    }
    let detail =
        "No partition has a healthy leader; see /actuator/partitions on the management port";
    Err(GatewayError::unavailable(detail).into())
}

async fn license() -> Json {
    let license_type = "apache-2.0".to_owned();
    Json::of(&License { valid_license: true, license_type, is_commercial: false, expires_at: None })
}

/// The API is unprotected: every caller is the same anonymous user.
pub(super) fn anonymous() -> Json {
    let (name, tenant_id) = ("Default".to_owned(), DEFAULT_TENANT.to_owned());
    Json::of(&Caller {
        username: "anonymous".to_owned(),
        display_name: "Anonymous".to_owned(),
        authorized_components: vec!["*".to_owned()],
        tenants: vec![DefaultTenant { name, tenant_id, description: None }],
        ..Caller::default()
    })
}

async fn configuration(State(gateway): State<Gateway>) -> Json {
    let policy = gateway.policy();
    Json::of(&Configuration {
        // The view counts them by the minute.
        job_metrics: JobMetricsConfiguration {
            enabled: true,
            export_interval: "PT1M".to_owned(),
            max_worker_name_length: 100,
            max_job_type_length: 100,
            max_tenant_id_length: 30,
            max_unique_keys: 9500,
        },
        deployment: DeploymentConfiguration {
            is_multi_tenancy_enabled: policy.has_tenants,
            is_tenants_api_enabled: true,
            max_request_size: saturate(REQUEST_BYTES_MAX),
        },
        authentication: AuthenticationConfiguration {
            can_logout: policy.authenticates,
            is_login_delegated: gateway.has_identity_provider(),
            is_camunda_groups_enabled: !gateway.has_token_groups(),
        },
        ..Configuration::default()
    })
}

fn clock_time(gateway: &Gateway) -> Json {
    Json::of(&ClockTime { timestamp: time(gateway.node().now_ms()) })
}

async fn clock(scope: Scope) -> Result<Json> {
    Ok(clock_time(scope.gateway()))
}

async fn advance_clock(scope: Scope, Body(request): Body<ClockOffset>) -> Result<Json> {
    scope.gateway().advance_clock(validate::duration_ms("offset", &request.offset)?).await?;
    Ok(clock_time(scope.gateway()))
}

async fn pin_clock(scope: Scope, Body(request): Body<ClockPin>) -> Result<()> {
    scope.gateway().pin_clock(request.timestamp).await
}

async fn reset_clock(scope: Scope) -> Result<()> {
    scope.gateway().reset_clock().await
}
