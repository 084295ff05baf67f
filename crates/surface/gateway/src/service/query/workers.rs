//! Open jobs and connected workers, by job type.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::{Value, json};
use skep_broker_api::BrokerReport;
use skep_protocol::access::{Ids, Rights};
use skep_protocol::permission;
use skep_view::statistic;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::statistics::Aggregation;
use super::statistics::reports::OPEN_JOBS;
use crate::error::Result;
use crate::limits::{CONSOLE_QUERY_TIMEOUT, OPEN_JOBS_CACHE_FACTOR};
use crate::service::Scope;

/// The workers and open jobs of one job type.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Workload {
    /// Workers that poll or stream.
    pub(crate) connected: i64,
    /// Activatable jobs.
    pub(crate) waiting: i64,
    /// Activated jobs.
    pub(crate) taken: i64,
    /// Jobs with an incident.
    pub(crate) failed: i64,
}

/// Workloads by job type.
pub(crate) type Workloads = BTreeMap<String, Workload>;

/// The last counts of all open jobs. A count scans every open job, so a slow one is cached for longer.
#[derive(Clone, Default)]
pub(crate) struct OpenJobsCache(Arc<Mutex<Vec<CachedCount>>>);

struct CachedCount {
    /// The rights that it was counted with; `None` if they cover every job.
    restriction: Option<Rights>,
    jobs: Workloads,
    expiry: Instant,
}

impl Scope {
    /// The open jobs of all types that the caller may read. Concurrent callers with the same rights share one count.
    pub(crate) async fn all_open_jobs(&self, cache: &OpenJobsCache) -> Result<Workloads> {
        let restriction = self.restriction(statistic::OPEN_JOBS.over.access);
        let restriction = restriction.map(|rights| Rights { username: None, ..rights });
        let mut cached = cache.0.lock().await;
        let start = Instant::now();
        cached.retain(|count| start < count.expiry);
        if let Some(count) = cached.iter().find(|count| count.restriction == restriction) {
            return Ok(count.jobs.clone());
        }
        let jobs = self.open_jobs(Value::Null).await?;
        let expiry = Instant::now() + start.elapsed() * OPEN_JOBS_CACHE_FACTOR;
        cached.push(CachedCount { restriction, jobs: jobs.clone(), expiry });
        Ok(jobs)
    }

    /// Whether the caller may read the jobs of every process and tenant, and so know every job type.
    pub(crate) fn reads_all_jobs(&self) -> bool {
        self.restriction(statistic::OPEN_JOBS.over.access).is_none()
    }

    /// The workers and open jobs of these types.
    pub(crate) async fn workloads(&self, types: &BTreeSet<String>) -> Result<Workloads> {
        if types.is_empty() {
            return Ok(BTreeMap::new());
        }
        let (jobs, brokers) = tokio::join!(
            self.open_jobs(json!({"jobType": {"$in": types}})),
            self.gateway().node().broker_reports(CONSOLE_QUERY_TIMEOUT)
        );
        let (jobs, connected) = (jobs?, connected(brokers.values().flatten()));
        // A worker may serve other tenants. Without SYSTEM READ the caller learns only whether there is one.
        let reads_all = self.reads_all_jobs() || self.ids(permission!(System: Read)) == Ids::All;
        let connected_max = if reads_all { i64::MAX } else { 1 };
        let of_type = |job_type: &String| {
            let connected = connected.get(job_type.as_str()).copied().unwrap_or_default();
            let jobs = jobs.get(job_type).copied().unwrap_or_default();
            (job_type.clone(), Workload { connected: connected.min(connected_max), ..jobs })
        };
        Ok(types.iter().map(of_type).collect())
    }

    async fn open_jobs(&self, filter: Value) -> Result<Workloads> {
        let request = Aggregation::read(&OPEN_JOBS, &json!({"filter": filter}))?;
        let groups = self.aggregate(&request).await?;
        let workloads = groups.iter().map(|group| {
            let [waiting, taken, failed] = [1, 2, 3].map(|column| group.number(column));
            (group.text(0).to_owned(), Workload { connected: 0, waiting, taken, failed })
        });
        Ok(workloads.collect())
    }
}

/// The number of workers by job type. Several brokers report the same worker, so each worker name
/// counts with the maximum over the brokers.
pub(crate) fn connected<'a>(
    broker_reports: impl Iterator<Item = &'a BrokerReport>,
) -> BTreeMap<&'a str, i64> {
    let mut named: BTreeMap<(&str, &str), u32> = BTreeMap::new();
    for (job_type, workers) in broker_reports.flat_map(|report| &report.workers) {
        for (name, count) in workers {
            let known = named.entry((job_type, name)).or_default();
            *known = (*known).max(*count);
        }
    }
    let mut connected = BTreeMap::new();
    for ((job_type, _), count) in named {
        *connected.entry(job_type).or_default() += i64::from(count);
    }
    connected
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_worker_that_several_brokers_know_is_one() {
        let report = |workers: &[(&str, &str, u32)]| {
            let mut report = BrokerReport::default();
            for (job_type, name, count) in workers {
                let of_type = report.workers.entry((*job_type).to_owned()).or_default();
                of_type.insert((*name).to_owned(), *count);
            }
            report
        };
        let told = [
            report(&[("pay", "ada", 1), ("pay", "default", 3)]),
            report(&[("pay", "ada", 1), ("pay", "default", 2), ("pack", "ben", 1)]),
        ];
        assert_eq!(connected(told.iter()), [("pack", 1), ("pay", 4)].into());
    }
}
