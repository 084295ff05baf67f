//! What brokers tell people about themselves, wherever those ask.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use serde::{Deserialize, Serialize};
use skep_protocol::PartitionId;
use skep_view::Phase;

use crate::cluster::NoAnswer;
use crate::node::control::request::{NodeRequest, decode, encode};
use crate::node::{Inner, RunningNode};

/// What a broker knows of itself that the others do not. What an older one does not tell is missing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Portrait {
    /// The disk with its data; none when that is in memory.
    pub disk: Option<DiskRoom>,
    /// Faults that are armed in it, in words.
    pub faults: Vec<String>,
    /// How its views are.
    pub views: Vec<ViewState>,
    /// By job type and name, the workers that ask it for jobs or have streams, and how many there are of this name.
    pub workers: BTreeMap<String, BTreeMap<String, u32>>,
    /// By job type, the workers that lack the right to get any job. They are not among `workers`.
    pub unauthorized_workers: BTreeMap<String, BTreeSet<String>>,
    /// It can purge, and its settings allow that.
    pub allows_purge: bool,
}

/// How much room a disk has, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DiskRoom {
    /// What the broker may still write.
    pub free: u64,
    /// All of it.
    pub total: u64,
}

/// How the view of a partition is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ViewState {
    /// The partition.
    pub partition: PartitionId,
    /// `searchable`, `seeding` or `stopped`.
    pub state: String,
    /// How many records it is behind.
    pub lag_records: u64,
    /// How long ago those were committed, milliseconds.
    pub lag_ms: u64,
}

impl RunningNode {
    /// What each broker of the cluster tells about itself; nothing of those that do not answer in time.
    pub async fn portraits(&self, patience: Duration) -> BTreeMap<u32, Option<Portrait>> {
        let own = self.0.shape.node_id.map(|node| (node, Some(self.0.portrait())));
        let mut portraits: BTreeMap<_, _> = own.into_iter().collect();
        if let Some(cluster) = &self.0.cluster
            && let Some(config) = cluster.config()
        {
            let others = config.brokers.keys().filter(|node| Some(**node) != self.0.shape.node_id);
            let asked = others.map(async |node| {
                if !cluster.is_linked(*node) {
                    return (*node, None);
                }
                let Ok(request) = encode(&NodeRequest::Portrait) else { return (*node, None) };
                let told = match cluster.manage(*node, request, patience).await {
                    Ok(answer) => decode(&answer).ok(),
                    // It is there, and too old to know the question.
                    Err(NoAnswer::Refused(_)) => Some(Portrait::default()),
                    Err(_) => None,
                };
                (*node, told)
            });
            portraits.extend(join_all(asked).await);
        }
        portraits
    }
}

impl Inner {
    /// What this node tells.
    pub(super) fn portrait(&self) -> Portrait {
        let faults = self.faults.iter().flat_map(|points| points.list());
        Portrait {
            disk: self.disk_room(),
            faults: faults.map(|fault| fault.text).collect(),
            views: self.view.iter().flat_map(|view| view.reports()).map(view_state).collect(),
            workers: self.workers(),
            unauthorized_workers: self.unauthorized_workers(),
            allows_purge: self.allows_purge(),
        }
    }

    pub(super) fn disk_room(&self) -> Option<DiskRoom> {
        let (disk, folder) = {
            let replicas = self.replicas.lock();
            let data = &replicas.as_ref()?.parts.data;
            (data.disk.clone(), data.folder.clone())
        };
        let total = disk.total_bytes(&folder).ok()?;
        Some(DiskRoom { free: disk.free_bytes(&folder).ok()?, total })
    }

    /// One with a stream has as many as are open; one that only asks is one.
    fn workers(&self) -> BTreeMap<String, BTreeMap<String, u32>> {
        let mut workers: BTreeMap<String, BTreeMap<String, u32>> = BTreeMap::new();
        for stream in self.hub.status().into_iter().filter(|it| it.spec.is_authorized()) {
            let of_type = workers.entry(stream.spec.job_type).or_default();
            *of_type.entry(stream.spec.worker).or_default() += 1;
        }
        for (job_type, names) in self.members.workers.names() {
            let of_type = workers.entry(job_type).or_default();
            for name in names {
                of_type.entry(name).or_insert(1);
            }
        }
        workers
    }

    fn unauthorized_workers(&self) -> BTreeMap<String, BTreeSet<String>> {
        let polling = self.members.unauthorized_workers.names().into_iter();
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
