//! Data for the cluster page: brokers, partitions, disks, exporters and workers.

use std::collections::{BTreeMap, BTreeSet};

use axum::Extension;
use serde_json::Value;
use skep_broker_api::{
    BrokerReport, BrokerStatus, ManageRequest, PartitionHealth, PartitionRole, PartitionStatus,
    Topology,
};
use skep_rest_model::console::{
    BrokerOverview, ClusterPage, DiskSpace, ExporterLag, ExporterOverview, JobTypeOverview,
    ReplicaOverview, ViewLag,
};
use skep_rest_model::management::exporters::{Exporter, ExporterPartition};

use crate::error::Result;
use crate::json::{Json, saturate};
use crate::limits::CONSOLE_QUERY_TIMEOUT;
use crate::service::query::workers::{self, OpenJobsCache, Workload, Workloads};
use crate::service::{Scope, distributions};

/// Parts that time out, are partial or may be stale are listed in `missing`: this page is needed most during an outage.
pub(super) async fn cluster(
    scope: Scope,
    Extension(cache): Extension<OpenJobsCache>,
) -> Result<Json> {
    let node = scope.gateway().node();
    let exporters =
        tokio::time::timeout(CONSOLE_QUERY_TIMEOUT, node.manage(ManageRequest::Exporters));
    let open_jobs = tokio::time::timeout(CONSOLE_QUERY_TIMEOUT, scope.all_open_jobs(&cache));
    let (reports, exporters, open_jobs) =
        tokio::join!(node.broker_reports(CONSOLE_QUERY_TIMEOUT), exporters, open_jobs);
    let topology = node.topology();
    let mut missing = unknown_parts(&topology, &reports);
    let exporters = exporters.ok().and_then(Result::ok).unwrap_or_else(|| {
        missing.insert("exporters");
        Value::Null
    });
    let work = open_jobs.ok().and_then(Result::ok).unwrap_or_else(|| {
        missing.insert("jobs");
        BTreeMap::new()
    });
    let backups =
        reports.values().flatten().find_map(|it| it.restorability.clone()).unwrap_or_default();
    Ok(Json::of(&ClusterPage {
        version: skep_env::build::full_version(),
        cluster_size: topology.cluster_size.into(),
        partitions_count: topology.partition_count.into(),
        brokers: brokers(&topology, &reports),
        exporters: shown(&exporters),
        workers: all(&scope, work, &reports),
        late_distributions: distributions::late(scope.gateway()),
        restorable_time: backups.verified_ms.map(skep_env::rfc3339),
        backup_problem: backups.problem,
        missing: missing.into_iter().map(str::to_owned).collect(),
    }))
}

/// The parts that an outage makes partial or stale, although their queries succeed.
fn unknown_parts(
    topology: &Topology,
    reports: &BTreeMap<u32, Option<BrokerReport>>,
) -> BTreeSet<&'static str> {
    let responded = |broker: &&BrokerStatus| matches!(reports.get(&broker.node_id), Some(Some(_)));
    let reachable: Vec<&BrokerStatus> = topology.brokers.iter().filter(responded).collect();
    let mut unknown = BTreeSet::new();
    // A broker reports its own disk, its faults and the workers that are connected to it.
    if reachable.len() < reports.len().max(topology.cluster_size as usize).max(1) {
        unknown.extend(["brokers", "workers"]);
    }
    // Only a leader runs exporters, and without one a follower's view may lack committed jobs.
    let replicas = reachable.iter().flat_map(|broker| &broker.partitions);
    let led: BTreeSet<_> =
        replicas.filter(|it| it.role == PartitionRole::Leader).map(|it| it.id).collect();
    if (1..=topology.partition_count.max(1)).any(|id| !led.contains(&id)) {
        unknown.extend(["partitions", "exporters", "jobs"]);
    }
    unknown
}

/// All brokers, including unreachable ones.
fn brokers(
    topology: &Topology,
    reports: &BTreeMap<u32, Option<BrokerReport>>,
) -> Vec<BrokerOverview> {
    let known = topology.brokers.iter().map(|broker| (broker.node_id, Some(broker)));
    let mut brokers: BTreeMap<u32, Option<&BrokerStatus>> =
        reports.keys().map(|node| (*node, None)).collect();
    brokers.extend(known);
    let shown = brokers.into_iter().map(|(node, status)| {
        let report = reports.get(&node).and_then(Option::as_ref);
        let disk = report.and_then(|report| report.disk);
        let partitions = status.map_or(&[][..], |status| &status.partitions);
        BrokerOverview {
            node_id: node.into(),
            version: status.map(|status| status.version.clone()),
            is_reachable: status.is_some() && report.is_some(),
            disk: disk.map(|it| DiskSpace {
                free_bytes: saturate(it.free),
                total_bytes: saturate(it.total),
            }),
            faults: report.map(|report| report.faults.clone()).unwrap_or_default(),
            partitions: partitions.iter().map(|it| replica(it, report)).collect(),
        }
    });
    shown.collect()
}

fn replica(status: &PartitionStatus, report: Option<&BrokerReport>) -> ReplicaOverview {
    let view = report.and_then(|it| it.views.iter().find(|view| view.partition == status.id));
    let role = match status.role {
        PartitionRole::Leader => "leader",
        PartitionRole::Follower => "follower",
        PartitionRole::Inactive => "inactive",
    };
    ReplicaOverview {
        partition_id: status.id.into(),
        role: role.to_owned(),
        is_healthy: status.health == PartitionHealth::Healthy,
        view: view.map(|view| ViewLag {
            state: view.state.clone(),
            lag_records: saturate(view.lag_records),
            lag_ms: saturate(view.lag_ms),
        }),
    }
}

/// The exporter status that brokers report, reduced to what the page shows.
fn shown(reported: &Value) -> Vec<ExporterOverview> {
    let exporters: Vec<Exporter> = skep_rest_model::read(reported).unwrap_or_default();
    let lag = |it: ExporterPartition| ExporterLag {
        partition_id: it.partition_id,
        position: it.position,
        lag_records: it.lag_records,
        lag_ms: it.lag_ms,
        error: it.last_error.filter(|_| it.phase == "RETRYING"),
    };
    let overview = |exporter: Exporter| ExporterOverview {
        phase: phase(&exporter).to_owned(),
        name: exporter.exporter_id,
        partitions: exporter.partitions.into_iter().map(lag).collect(),
    };
    exporters.into_iter().map(overview).collect()
}

/// The state that an operator set, or else the worst state on any partition.
fn phase(exporter: &Exporter) -> &'static str {
    let is = |phase: &str| exporter.partitions.iter().any(|partition| partition.phase == phase);
    if exporter.status == "DISABLED" {
        "disabled"
    } else if exporter.paused || is("PAUSED") {
        "paused"
    } else if is("RETRYING") {
        "retrying"
    } else {
        "exporting"
    }
}

/// Job types that have open jobs or workers. A restricted caller gets only the types of the jobs that it may read.
fn all(
    scope: &Scope,
    mut work: Workloads,
    reports: &BTreeMap<u32, Option<BrokerReport>>,
) -> Vec<JobTypeOverview> {
    let reads_all = scope.reads_all_jobs();
    for (job_type, connected) in workers::connected(reports.values().flatten()) {
        if reads_all || work.contains_key(job_type) {
            work.entry(job_type.to_owned()).or_default().connected = connected;
        }
    }
    let mut unauthorized: BTreeMap<&String, BTreeSet<&String>> = BTreeMap::new();
    for (job_type, names) in reports.values().flatten().flat_map(|it| &it.unauthorized_workers) {
        work.entry(job_type.clone()).or_default();
        unauthorized.entry(job_type).or_default().extend(names);
    }
    let shown = work.into_iter().map(|(job_type, work)| {
        let Workload { connected, waiting, taken, failed } = work;
        let unauthorized =
            unauthorized.get(&job_type).map(|names| names.iter().copied().cloned().collect());
        JobTypeOverview { job_type, connected, waiting, taken, failed, unauthorized }
    });
    shown.collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_exporter_is_as_bad_as_its_worst_partition() {
        let partition = |phase: &str| json!({"partitionId": 1, "phase": phase, "position": 4, "lagRecords": 2, "lagMs": 7, "lastError": "503"});
        let exporter = json!({
            "exporterId": "search", "status": "ENABLED", "paused": false,
            "partitions": [partition("EXPORTING"), partition("RETRYING")],
        });
        let shown = json!(shown(&json!([exporter])));
        assert_eq!((&shown[0]["name"], &shown[0]["phase"]), (&json!("search"), &json!("retrying")));
        let errors = [0, 1].map(|index| shown[0]["partitions"][index]["error"].clone());
        assert_eq!(errors, [Value::Null, json!("503")]);
    }

    /// Three brokers and one partition. `responding` have sent a report, and the topology still lists `leader`.
    fn unknown(responding: &[u32], leader: Option<u32>) -> Vec<&'static str> {
        let broker = |node_id| {
            let role = if Some(node_id) == leader {
                PartitionRole::Leader
            } else {
                PartitionRole::Follower
            };
            let replica =
                PartitionStatus { id: 1, role, health: PartitionHealth::Healthy, last_position: 0 };
            BrokerStatus {
                node_id,
                client_address: String::new(),
                version: String::new(),
                partitions: vec![replica],
            }
        };
        let brokers = (0..3)
            .filter(|it| responding.contains(it) || Some(*it) == leader)
            .map(broker)
            .collect();
        let topology =
            Topology { cluster_size: 3, partition_count: 1, brokers, ..Topology::unknown(Some(0)) };
        let reports = (0..3).map(|it| (it, responding.contains(&it).then(BrokerReport::default)));
        unknown_parts(&topology, &reports.collect()).into_iter().collect()
    }

    #[test]
    fn an_outage_lists_what_is_unknown() {
        let all = ["brokers", "exporters", "jobs", "partitions", "workers"];
        assert_eq!(unknown(&[0, 1, 2], Some(1)), [""; 0]);
        assert_eq!(unknown(&[0, 1], Some(1)), ["brokers", "workers"]);
        assert_eq!(unknown(&[0, 1, 2], None), ["exporters", "jobs", "partitions"]);
        assert_eq!(unknown(&[0], None), all);
        assert_eq!(unknown(&[0], Some(1)), all);
        assert_eq!(unknown_parts(&Topology::unknown(None), &BTreeMap::new()), all.into());
    }

    #[test]
    fn a_broker_that_is_away_is_shown_as_such() {
        let topology = Topology::unknown(None);
        let shown = brokers(&topology, &[(2, None)].into());
        assert_eq!(
            json!(shown),
            json!([{
                "nodeId": 2, "version": null, "isReachable": false, "disk": null, "faults": [], "partitions": [],
            }])
        );
    }
}
