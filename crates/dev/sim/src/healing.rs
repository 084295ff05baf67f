//! The healing phase of a run: ends all faults, and waits until the cluster has converged.

use std::time::Duration;

use tokio::time::Instant;

use crate::evidence::End;
use crate::fault::{leader, settled_replication_factor};
use crate::life::Crash;
use crate::net::Link;
use crate::run::{Run, Tasks};
use crate::workload::{Janitor, Manner};

/// How long healing and finishing may take after the last fault, in simulated time.
const HEAL_MAX: Duration = Duration::from_secs(120);
/// How often the cluster is checked for remaining work.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

impl Run<'_> {
    /// Nothing goes wrong any more, and everything that somebody waits for is done.
    pub(crate) async fn healing_phase(&self, tasks: &mut Tasks) -> End {
        // A fault that ends with the phase may not have put back what it changed.
        self.cluster.network().set_default(Link::default());
        self.cluster.heal_machines();
        self.outages.end_all();
        self.sink.heal();
        self.cluster.world().hooks().overlaps().heal();
        self.cluster.world().hooks().heal();
        for node in self.cluster.nodes() {
            // A crash that is still armed would fall into the checks.
            self.cluster.crash_after_steps(node, u64::MAX, Crash::Kill);
        }
        self.manner.set(Manner::Careful);
        self.finish(tasks).await
    }

    /// Does what is waited for until nothing is left to do.
    pub(crate) async fn finish(&self, tasks: &mut Tasks) -> End {
        let began = Instant::now();
        let janitor = Janitor {
            client: self.client.clone(),
            models: self.scenario.models,
            chance: self.seeds.part("janitor").chance(),
        };
        tasks.spawn(janitor.run());
        let mut left = Vec::new();
        let mut end = End { healing_from_ms: self.cluster.world().now_ms(), ..End::default() };
        while began.elapsed() < HEAL_MAX {
            tokio::time::sleep(POLL_INTERVAL).await;
            left = self.left().await;
            if left.is_empty() {
                let after_ms = u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX);
                end.healed_after_ms = Some(after_ms);
                return end;
            }
        }
        end.left = left;
        end
    }

    /// What is not done yet.
    async fn left(&self) -> Vec<String> {
        let partitions = self.cluster.partitions();
        let mut left = self.outages.refusals();
        let mut replication_factor = self.cluster.config().replication_factor;
        let scales = self.scenario.faults.iter().any(|planned| planned.fault.scales());
        if scales && self.outages.has_open_request() {
            left.push("a management request has no response".to_owned());
        }
        if scales || self.scenario.disaster.is_some() {
            match settled_replication_factor(&self.cluster).await {
                Ok(factor) => replication_factor = factor,
                Err(reason) => left.push(reason),
            }
        }
        for partition in 1..=partitions {
            if leader(&self.cluster, partition).is_none() {
                left.push(format!("partition {partition} has no leader"));
            }
        }
        left.extend(self.left_in_logs());
        if left.is_empty() {
            left = self.replicas_behind(replication_factor).await;
            // The end of a limited job is reported by a later command, which the logs have only now.
            left.extend(self.left_in_logs());
        }
        if left.is_empty() && self.cluster.config().backups {
            left = self.backups.left(&self.cluster).await;
        }
        left
    }

    /// Instances and distributions that have not ended.
    fn left_in_logs(&self) -> Vec<String> {
        let (recorded, mut left) = (self.recorder.0.lock(), Vec::new());
        for (partition, log) in &recorded.logs {
            left.extend(crate::workload::left(&log.reader.history, *partition));
            if let Some(key) = log.pending_distribution() {
                left.push(format!("distribution {key} is not acknowledged everywhere"));
            }
        }
        left
    }

    /// Replicas that do not have all that is committed.
    pub(crate) async fn replicas_behind(&self, replication_factor: u32) -> Vec<String> {
        let mut behind = Vec::new();
        let states = self.states().await;
        for partition in 1..=self.cluster.partitions() {
            let replicas: Vec<_> =
                states.iter().filter(|state| state.partition == partition).collect();
            let newest = replicas.iter().map(|state| state.position).max().unwrap_or(0);
            if self.recorder.position(partition) < newest {
                behind.push(format!(
                    "no replica has reported position {newest} of partition {partition}"
                ));
            }
            if replicas.len() < replication_factor as usize {
                behind.push(format!("partition {partition} has {} replicas", replicas.len()));
            }
            for replica in replicas {
                if replica.position < newest {
                    behind.push(format!(
                        "node {} is at position {} of partition {partition}, another one at {newest}",
                        replica.node, replica.position
                    ));
                }
            }
        }
        behind
    }
}
