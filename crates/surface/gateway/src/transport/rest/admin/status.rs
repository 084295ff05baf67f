//! The health, upgrade status and topology of the whole cluster.

use axum::extract::State;
use http::StatusCode;
use skep_rest_model::cluster::Broker;
use skep_rest_model::cluster_admin::{
    BrokerAddress, BrokerPartitions, ClusterHealth, ClusterTopology, TenantTopology,
    UpgradeReadiness,
};

use super::default_tenant;
use crate::error::Result;
use crate::json::Json;
use crate::service::admin::{Health, is_upgraded};
use crate::service::{Gateway, Scope};
use crate::transport::rest::cluster::topology_of;

pub(super) async fn health(State(gateway): State<Gateway>) -> (StatusCode, Json) {
    let (code, status) = match gateway.cluster_health().await {
        Health::Healthy => (StatusCode::OK, "HEALTHY"),
        Health::Degraded => (StatusCode::OK, "DEGRADED"),
        Health::Down => (StatusCode::SERVICE_UNAVAILABLE, "DOWN"),
    };
    (code, Json::of(&ClusterHealth { status: status.to_owned() }))
}

pub(super) async fn upgrade(State(gateway): State<Gateway>) -> Json {
    let status = match is_upgraded(&gateway.node().upgrade_status()) {
        Some(true) => "MIGRATED",
        Some(false) => "MIGRATION_IN_PROGRESS",
        None => "UNKNOWN",
    };
    Json::of(&UpgradeReadiness { status: status.to_owned() })
}

pub(super) async fn topology(scope: Scope) -> Result<Json> {
    let topology = topology_of(scope.gateway());
    let split = |Broker { broker_id, host, port, partitions, version, .. }| {
        let address = BrokerAddress { broker_id: broker_id.clone(), host, port, version };
        (address, BrokerPartitions { broker_id, partitions })
    };
    let (addresses, brokers) = topology.brokers.into_iter().map(split).unzip();
    Ok(Json::of(&ClusterTopology {
        brokers: addresses,
        cluster_id: topology.cluster_id,
        cluster_size: topology.cluster_size,
        gateway_version: topology.gateway_version,
        physical_tenants: vec![TenantTopology {
            physical_tenant_id: default_tenant(),
            partitions_count: topology.partitions_count,
            replication_factor: topology.replication_factor,
            last_completed_change_id: topology.last_completed_change_id,
            brokers,
        }],
    }))
}
