//! Collects the status reports of all brokers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use skep_broker_api::{Backend, BrokerHealth, BrokerReport, DiskSpace, RpcError, ViewState};
use skep_env::blocking;
use skep_view::Phase;

use crate::node::{NodeState, RunningNode};
use crate::rpc::{NodeRequest, decode, encode};

impl RunningNode {
    /// The report of each broker of the cluster; `None` for one that does not respond in time.
    pub async fn broker_reports(&self, timeout: Duration) -> BTreeMap<u32, Option<BrokerReport>> {
        let own = self.0.layout.node_id.map(|node| (node, Some(self.0.report())));
        let mut reports: BTreeMap<_, _> = own.into_iter().collect();
        if let Some(cluster) = &self.0.cluster
            && let Some(config) = cluster.config()
        {
            let others = config.brokers.keys().filter(|node| Some(**node) != self.0.layout.node_id);
            let asked = others.map(async |node| {
                if !cluster.is_linked(*node) {
                    return (*node, None);
                }
                let Ok(request) = encode(&NodeRequest::Portrait) else { return (*node, None) };
                let report = match cluster.manage(*node, request, timeout).await {
                    Ok(answer) => decode(&answer).ok(),
                    // It is reachable, but its release does not know the request.
                    Err(RpcError::Refused(_)) => Some(BrokerReport::default()),
                    Err(_) => None,
                };
                (*node, report)
            });
            reports.extend(join_all(asked).await);
        }
        reports
    }

    fn health(&self) -> BrokerHealth {
        let replicas = self.replicas();
        BrokerHealth {
            is_paused: replicas.iter().any(|it| it.processing_paused),
            has_fault: replicas.iter().flat_map(|it| &it.divergence).any(|it| !it.is_repaired)
                || self.data_losses().iter().any(|it| !it.is_accepted)
                || !self.outages().is_empty()
                || self.fatal_error().is_some(),
        }
    }
}

impl NodeState {
    /// This node's report.
    pub(super) fn report(self: &Arc<Self>) -> BrokerReport {
        let faults = self.faults.iter().flat_map(|points| points.list());
        BrokerReport {
            disk: self.disk_space(),
            faults: faults.map(|fault| fault.text).collect(),
            views: self.view.iter().flat_map(|view| view.reports()).map(view_state).collect(),
            is_view_off: self.view.is_none(),
            workers: self.workers(),
            unauthorized_workers: self.unauthorized_workers(),
            allows_purge: self.allows_purge(),
            exporting: self.exporting_here(),
            is_exporting: self.is_exporting(),
            health: Some(RunningNode(self.clone()).health()),
            recovery: self.recovery_report(),
            restorability: RunningNode(self.clone()).restorability(),
        }
    }

    pub(super) fn disk_space(&self) -> Option<DiskSpace> {
        let (disk, folder) = {
            let replicas = self.replicas.lock();
            let data = &replicas.as_ref()?.parts.data;
            (data.disk.clone(), data.folder.clone())
        };
        let (free, total) = blocking(|| (disk.free_bytes(&folder), disk.total_bytes(&folder)));
        Some(DiskSpace { free: free.ok()?, total: total.ok()? })
    }

    /// The number of workers by job type and name. Each open stream counts as one; a worker that only polls counts
    /// once.
    fn workers(&self) -> BTreeMap<String, BTreeMap<String, u32>> {
        let mut workers: BTreeMap<String, BTreeMap<String, u32>> = BTreeMap::new();
        for stream in self.hub.status().into_iter().filter(|it| it.spec.is_authorized()) {
            let of_type = workers.entry(stream.spec.job_type).or_default();
            *of_type.entry(stream.spec.worker).or_default() += 1;
        }
        for (job_type, names) in self.registry.workers.names() {
            let of_type = workers.entry(job_type).or_default();
            for name in names {
                of_type.entry(name).or_insert(1);
            }
        }
        workers
    }

    fn unauthorized_workers(&self) -> BTreeMap<String, BTreeSet<String>> {
        let polling = self.registry.unauthorized_workers.names().into_iter();
        let mut workers: BTreeMap<String, BTreeSet<String>> =
            polling.map(|(job_type, names)| (job_type, names.into_iter().collect())).collect();
        for stream in self.hub.status().into_iter().filter(|it| !it.spec.is_authorized()) {
            workers.entry(stream.spec.job_type).or_default().insert(stream.spec.worker);
        }
        workers
    }
}

fn view_state(report: skep_view::Report) -> ViewState {
    let state = match report.phase {
        Phase::Searchable(_) => "searchable",
        Phase::Seeding => "seeding",
        Phase::Stopped(_) => "stopped",
    };
    ViewState {
        partition: report.partition,
        state: state.to_owned(),
        lag_records: report.progress.behind_records,
        lag_ms: u64::try_from(report.progress.behind.as_millis()).unwrap_or(u64::MAX),
    }
}
