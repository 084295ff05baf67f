//! `skep status`: the topology.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use serde_json::{Value, json};
use skep_client::AccessProblem;
use skep_client::proto::{BrokerInfo, TopologyResponse};
use skep_rest_model::KnownError;
use skep_rest_model::cluster::Topology;
use skep_rest_model::management::cluster::{Upgrade, Zones};
use skep_terminal::http::{ApiClient, typed};

use crate::connection::{ConnectionArgs, RestArgs};
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{Format, note, print_line, rows_as_table};

/// Timeout of a management request.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Timeout of an optional REST request: a firewall that drops the REST port must not stall the command.
const REST_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  skep status\n  skep status --address cluster.local:26500 --management cluster.local:9600"
)]
pub(crate) struct StatusArgs {
    /// Management address of any node, to also show the feature level, zones, pending deployment distributions
    /// and the lag of that node's view
    #[arg(long, env = "SKEP_MANAGEMENT", value_name = "ADDRESS")]
    management: Option<String>,

    #[command(flatten)]
    rest: RestArgs,
}

impl StatusArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let topology = cx.connect().await?.topology().await?;
        let mut json = topology_json(&topology);
        let (size, connected) = (topology.cluster_size, topology.brokers.len());
        if usize::try_from(size).is_ok_and(|size| connected < size) {
            note!("warning: only {connected} of {size} brokers are reachable");
        }
        let session = self.rest.get_public(&cx.connection, "/console/api/session", REST_TIMEOUT);
        if let Some(is_exposed) = session.and_then(|session| session["exposed"].as_bool()) {
            json["exposed"] = is_exposed.into();
            if is_exposed {
                note!(
                    "warning: this server listens beyond loopback without authentication, so anybody who \
                     reaches it can do everything; see docs/operating/security.md"
                );
            }
        }
        let versions = self.skep_versions(&cx.connection);
        add_versions(json["brokers"].as_array_mut().into_iter().flatten(), "nodeId", &versions);
        let field = |name| {
            Ok::<_, Failure>(self.actuator(&cx.connection, name)?.map(|it| it[name].clone()))
        };
        let (distributions, view) = (field("distributions")?, field("view")?);
        let zones = match self.actuator(&cx.connection, "zones") {
            // An earlier release.
            Err(failure) if failure.is_about(KnownError::NoSuchPath.phrase()) => None,
            zones => zones?,
        };
        let Zones { zones, warnings } = zones.as_ref().map(typed).transpose()?.unwrap_or_default();
        if !zones.is_empty() {
            json["zones"] = json!(zones);
            json["zoneWarnings"] = json!(warnings);
            for warning in warnings {
                note!("warning: {warning}");
            }
        }
        if let Some(distributions) = &distributions {
            json["distributions"] = distributions.clone();
        }
        if let Some(view) = &view {
            json["view"] = view.clone();
        }
        let upgrade = self.actuator(&cx.connection, "upgrade")?;
        if let Some(upgrade) = &upgrade {
            json["upgrade"] = upgrade.clone();
        }
        if cx.format == Format::Json {
            return cx.format.record(&json);
        }
        print_line(&format!(
            "gateway {}, {} broker(s), {} partition(s), replication factor {}\n",
            topology.gateway_version,
            topology.cluster_size,
            topology.partitions_count,
            topology.replication_factor
        ))?;
        print_line(&broker_table(&topology, &versions))?;
        if let Some(upgrade) = &upgrade {
            print_line(&upgrade_text(&typed(upgrade)?))?;
        }
        if !zones.is_empty() {
            let columns = ["name", "brokers", "criticalPartitions"];
            print_line(&format!("\nzones:\n{}", rows_as_table(&columns, &zones)))?;
        }
        if let Some(view) = view.as_ref().and_then(Value::as_array).filter(|view| !view.is_empty())
        {
            let columns = [
                "partitionId",
                "state",
                "lagRecords",
                "lagMs",
                "historySince",
                "historyComplete",
                "bytes",
                "reason",
            ];
            print_line(&format!("\nview of that node:\n{}", rows_as_table(&columns, view)))?;
        }
        match distributions.as_ref().and_then(Value::as_array) {
            Some(pending) if pending.is_empty() => {
                print_line("\nall deployments are distributed to all partitions")
            }
            Some(pending) => {
                let columns =
                    ["partitionId", "receiver", "pending", "valueType", "oldestAgeMs", "attempts"];
                print_line(&format!(
                    "\npending distributions:\n{}",
                    rows_as_table(&columns, pending)
                ))
            }
            None => Ok(()),
        }
    }

    /// Skep's version of each broker, which only the REST topology has. Empty if that cannot be read.
    fn skep_versions(&self, connection: &ConnectionArgs) -> BTreeMap<i64, String> {
        let topology = self.rest.get_optional(connection, "/v2/topology", REST_TIMEOUT);
        let topology = topology.and_then(|it| typed::<Topology>(&it).ok());
        let brokers = topology.into_iter().flat_map(|it| it.brokers);
        brokers.filter_map(|it| Some((it.node_id, it.skep_version?))).collect()
    }

    /// The response of `/actuator/NAME`; `None` without `--management`, or without the permission.
    fn actuator(&self, connection: &ConnectionArgs, name: &str) -> Result<Option<Value>, Failure> {
        let Some(address) = &self.management else { return Ok(None) };
        let (nodes, path) = (connection.management(address)?, format!("/actuator/{name}"));
        match ApiClient::management(nodes, TIMEOUT, |_| "Check --management.").get(&path) {
            Ok(json) => Ok(Some(json)),
            Err(failure) if failure.is(AccessProblem::PermissionDenied) => {
                note!("warning: {path} is left out: {}", failure.text());
                Ok(None)
            }
            // A node of an earlier release.
            Err(Failure::Guided { code: 4, .. }) if name == "upgrade" => Ok(None),
            Err(failure) if failure.is_access_error() => Err(failure),
            Err(failure) => Err(Failure::Unreachable(format!(
                "no response from the management port {address}: {}",
                failure.text()
            ))),
        }
    }
}

/// The feature level; during an upgrade also the releases of the nodes, and what it waits for.
fn upgrade_text(upgrade: &Upgrade) -> String {
    let (level, supported) = (upgrade.feature_level, upgrade.supported_feature_level);
    if level == supported {
        return format!("\nfeature level {level}");
    }
    let columns = ["node", "address", "version", "supportedFeatureLevel", "maxFeatureLevel"];
    let mut lines = vec![
        format!("\nfeature level {level} of {supported}; a rollback is possible"),
        rows_as_table(&columns, &upgrade.nodes),
    ];
    lines.extend(upgrade.waiting_for.iter().map(|it| format!("waiting: {it}")));
    lines.join("\n")
}

fn topology_json(topology: &TopologyResponse) -> Value {
    let brokers: Vec<Value> = topology
        .brokers
        .iter()
        .map(|broker| {
            json!({
                "nodeId": broker.node_id,
                "host": broker.host,
                "port": broker.port,
                "version": broker.version,
                "partitions": broker.partitions.iter().map(|partition| json!({
                    "partitionId": partition.partition_id,
                    "role": partition.role().as_str_name().to_lowercase(),
                    "health": partition.health().as_str_name().to_lowercase(),
                })).collect::<Vec<_>>(),
            })
        })
        .collect();
    json!({
        "gatewayVersion": topology.gateway_version,
        "clusterSize": topology.cluster_size,
        "partitionsCount": topology.partitions_count,
        "replicationFactor": topology.replication_factor,
        "brokers": brokers,
    })
}

/// Adds `skepVersion` to objects whose member `id` names a broker.
fn add_versions<'a>(
    rows: impl Iterator<Item = &'a mut Value>,
    id: &str,
    versions: &BTreeMap<i64, String>,
) {
    for row in rows {
        if let Some(version) = row[id].as_i64().and_then(|it| versions.get(&it)) {
            row["skepVersion"] = version.as_str().into();
        }
    }
}

fn broker_table(topology: &TopologyResponse, versions: &BTreeMap<i64, String>) -> String {
    let mut rows: Vec<Value> = topology.brokers.iter().flat_map(partition_rows).collect();
    add_versions(rows.iter_mut(), "node", versions);
    let mut columns = vec!["node", "address", "version", "partition", "role", "health"];
    columns.extend((!versions.is_empty()).then_some("skepVersion"));
    rows_as_table(&columns, &rows)
}

/// A row for each partition of a broker; a broker without any still gets one.
fn partition_rows(broker: &BrokerInfo) -> Vec<Value> {
    let address = format!("{}:{}", broker.host, broker.port);
    let row = |partition: Value, role: &str, health: &str| {
        json!({
            "node": broker.node_id, "address": address, "version": broker.version,
            "partition": partition, "role": role, "health": health,
        })
    };
    if broker.partitions.is_empty() {
        return vec![row(Value::Null, "", "")];
    }
    let mut partitions: Vec<_> = broker.partitions.iter().collect();
    partitions.sort_by_key(|partition| partition.partition_id);
    partitions
        .into_iter()
        .map(|partition| {
            row(
                partition.partition_id.into(),
                &partition.role().as_str_name().to_lowercase(),
                &partition.health().as_str_name().to_lowercase(),
            )
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use skep_client::proto::Partition;

    use super::*;

    #[test]
    fn each_partition_has_its_row_and_an_empty_broker_one() {
        let partition = |partition_id, role| Partition { partition_id, role, health: 0 };
        let mut broker = BrokerInfo { host: "h".into(), port: 1, ..BrokerInfo::default() };
        assert_eq!(partition_rows(&broker).len(), 1);
        broker.partitions = vec![partition(2, 1), partition(1, 0)];
        let rows = partition_rows(&broker);
        assert_eq!((&rows[0]["partition"], &rows[0]["role"]), (&json!(1), &json!("leader")));
        assert_eq!((&rows[1]["partition"], &rows[1]["role"]), (&json!(2), &json!("follower")));
    }
}
