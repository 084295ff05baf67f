//! Open jobs and connected workers, by job type.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::{Value, json};
use skep_broker::Portrait;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::statistics::Aggregation;
use super::statistics::reports::OPEN_JOBS;
use crate::error::GatewayError;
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

/// The last count of all open jobs, and its expiry. A count scans every open job, so a slow one is
/// cached for longer.
#[derive(Clone, Default)]
pub(crate) struct OpenJobsCache(Arc<Mutex<Option<(Workloads, Instant)>>>);

impl Scope {
    /// The open jobs of all types. Concurrent callers share one count.
    pub(crate) async fn all_open_jobs(
        &self,
        cache: &OpenJobsCache,
    ) -> Result<Workloads, GatewayError> {
        let mut cached = cache.0.lock().await;
        let start = Instant::now();
        if let Some((jobs, _)) = cached.as_ref().filter(|(_, expiry)| start < *expiry) {
            return Ok(jobs.clone());
        }
        let jobs = self.open_jobs(Value::Null).await?;
        *cached = Some((jobs.clone(), Instant::now() + start.elapsed() * OPEN_JOBS_CACHE_FACTOR));
        Ok(jobs)
    }

    /// The workers and open jobs of these types.
    pub(crate) async fn workloads(
        &self,
        types: &BTreeSet<String>,
    ) -> Result<Workloads, GatewayError> {
        if types.is_empty() {
            return Ok(BTreeMap::new());
        }
        let (jobs, brokers) = tokio::join!(
            self.open_jobs(json!({"jobType": {"$in": types}})),
            self.gateway().node().portraits(CONSOLE_QUERY_TIMEOUT)
        );
        let (jobs, connected) = (jobs?, connected(brokers.values().flatten()));
        let of_type = |job_type: &String| {
            let connected = connected.get(job_type.as_str()).copied().unwrap_or_default();
            let jobs = jobs.get(job_type).copied().unwrap_or_default();
            (job_type.clone(), Workload { connected, ..jobs })
        };
        Ok(types.iter().map(of_type).collect())
    }

    async fn open_jobs(&self, filter: Value) -> Result<Workloads, GatewayError> {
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
    portraits: impl Iterator<Item = &'a Portrait>,
) -> BTreeMap<&'a str, i64> {
    let mut named: BTreeMap<(&str, &str), u32> = BTreeMap::new();
    for (job_type, workers) in portraits.flat_map(|portrait| &portrait.workers) {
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
        let portrait = |workers: &[(&str, &str, u32)]| {
            let mut portrait = Portrait::default();
            for (job_type, name, count) in workers {
                let of_type = portrait.workers.entry((*job_type).to_owned()).or_default();
                of_type.insert((*name).to_owned(), *count);
            }
            portrait
        };
        let told = [
            portrait(&[("pay", "ada", 1), ("pay", "default", 3)]),
            portrait(&[("pay", "ada", 1), ("pay", "default", 2), ("pack", "ben", 1)]),
        ];
        assert_eq!(connected(told.iter()), [("pack", 1), ("pay", 4)].into());
    }
}
