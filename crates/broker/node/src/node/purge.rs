//! Purge: the permission check, the commands for partition 1, and the whole procedure on a standalone broker.
//!
//! In a cluster a purge is a change that the coordinator carries out. See `docs/adr/0026-purge.md`.

use std::time::Duration;

use parking_lot::Mutex;
use skep_broker_api::{
    Backend, ChangeStatus, ClusterConfig, FinishedChange, ManageRequest, ManageResult, Refusal,
};
use skep_cluster::planned_view;
use skep_cluster::{HostError, plan_purge};
use skep_protocol::{Feature, Payload, PurgeIntent, PurgeRecord};

use crate::limits::{PURGE_CONSENT_TIMEOUT, PURGE_TIMEOUT};
use crate::node::first_partition::unexpected_response;
use crate::node::{NodeState, RunningNode};

/// The purges of a standalone broker. They use the purge id as the change id, unless mode changes have passed it.
#[derive(Default)]
pub(super) struct Standalone {
    /// Held during a purge.
    running: tokio::sync::Mutex<()>,
    last: Mutex<Option<FinishedChange>>,
}

impl Standalone {
    /// The last purge that all partitions have confirmed.
    pub(super) fn last(&self) -> Option<FinishedChange> {
        self.last.lock().clone()
    }
}

impl NodeState {
    pub(super) fn allows_purge(&self) -> bool {
        self.replicas.lock().as_ref().is_some_and(|replicas| replicas.parts.config.allows_purge)
    }

    /// Fails unless this broker allows a purge. A standalone gateway always passes.
    pub(super) fn check_purge_allowed(&self) -> Result<(), Refusal> {
        match self.layout.node_id.filter(|_| !self.allows_purge()) {
            None => Ok(()),
            Some(node) if self.cluster.is_some() => Err(forbidden_by(node)),
            Some(_) => Err(Refusal::forbidden(
                "a purge deletes all data, and this server does not allow it; start it with \
                 --allow-purge (SKEP_ALLOW_PURGE=true) or --virtual-time",
            )),
        }
    }
}

fn forbidden_by(node: u32) -> Refusal {
    Refusal::forbidden(format!(
        "a purge deletes all data, and broker {node} does not allow it or runs a release without \
         purge; start every broker with --allow-purge (SKEP_ALLOW_PURGE=true)"
    ))
}

impl RunningNode {
    /// Purges a standalone node, or asks the coordinator if every broker that responds allows it.
    pub(super) async fn purge(&self, dry_run: bool) -> ManageResult {
        self.0.check_purge_allowed()?;
        if let Some(reason) = Feature::PURGE.unavailable_at(self.0.features.effective()) {
            return Err(Refusal::conflict(reason));
        }
        if self.0.cluster.is_none() {
            return self.purge_standalone(dry_run).await;
        }
        for (node, report) in self.broker_reports(PURGE_CONSENT_TIMEOUT).await {
            if report.is_some_and(|it| !it.allows_purge) {
                return Err(forbidden_by(node));
            }
        }
        self.0.manage(ManageRequest::Purge { dry_run }).await
    }

    /// Submits a PURGE command to partition 1.
    pub(super) async fn submit_purge(
        &self,
        intent: PurgeIntent,
        purge_id: u64,
        timeout: Duration,
    ) -> Result<PurgeRecord, HostError> {
        let record = PurgeRecord { purge_id, ..PurgeRecord::default() };
        match self.submit_to_first(Payload::Purge(intent, record), timeout).await? {
            Payload::Purge(_, record) => Ok(record),
            _ => Err(unexpected_response()),
        }
    }

    /// Starts a purge unless it has started, waits a moment for the other partitions, and returns its status.
    pub(super) async fn advance_purge(
        &self,
        purge_id: u64,
        timeout: Duration,
    ) -> Result<PurgeRecord, HostError> {
        self.submit_purge(PurgeIntent::Purge, purge_id, timeout).await?;
        let status = self.submit_purge(PurgeIntent::Status, 0, timeout).await?;
        if status.purge_id < purge_id {
            return Err(HostError("a former leader of partition 1 responded".to_owned()));
        }
        Ok(status)
    }

    /// Whether this is a standalone node that allows purges.
    pub(super) fn allows_standalone_purge(&self) -> bool {
        self.0.cluster.is_none() && self.0.allows_purge()
    }

    /// The configuration of a standalone broker, as a cluster of one.
    pub(super) fn standalone_config(&self) -> Result<ClusterConfig, Refusal> {
        let config =
            self.cluster_config().ok_or_else(|| Refusal::unavailable("this node is starting"))?;
        let exporting = self.0.standalone_exporting().state;
        Ok(ClusterConfig { exporting, ..(*config).clone() })
    }

    /// Purges a standalone broker, and returns when all partitions have confirmed it.
    async fn purge_standalone(&self, dry_run: bool) -> ManageResult {
        let _running = self.0.purges.running.lock().await;
        let last = self.submit_purge(PurgeIntent::Status, 0, PURGE_TIMEOUT).await;
        let last =
            last.map_err(|error| Refusal::unavailable(format!("nothing was purged: {error}")))?;
        let (config, purge_id) = (self.standalone_config()?, last.purge_id + 1);
        let change_id = purge_id.max(config.next_change_id());
        if !dry_run {
            self.complete_purge(purge_id, change_id).await.map_err(|error| {
                Refusal::unavailable(format!("the purge may have started: {error}; try again"))
            })?;
        }
        Ok(planned_view(&config, &plan_purge(&config, purge_id), change_id))
    }

    async fn complete_purge(&self, purge_id: u64, change_id: u64) -> Result<(), HostError> {
        let deadline = tokio::time::Instant::now() + PURGE_TIMEOUT;
        loop {
            let status = self.advance_purge(purge_id, PURGE_TIMEOUT).await?;
            if status.pending_partitions.is_empty() {
                self.note_purge(&status, change_id, self.clock().now_ms());
                return Ok(());
            }
            if tokio::time::Instant::now() >= deadline {
                let pending = status.pending_partitions;
                return Err(HostError(format!("partitions {pending:?} have not confirmed it yet")));
            }
        }
    }

    fn note_purge(&self, purge: &PurgeRecord, id: u64, completed_ms: i64) {
        let (started_ms, status) = (purge.purged_ms, ChangeStatus::Completed);
        *self.0.purges.last.lock() = Some(FinishedChange { id, status, started_ms, completed_ms });
    }

    /// At the start of a standalone node: loads its last purge, and completes one that a crash interrupted.
    pub(super) async fn resume_purge(&self) {
        if !self.allows_standalone_purge() || self.0.features.effective() < Feature::PURGE.level {
            return;
        }
        let resumed = match self.submit_purge(PurgeIntent::Status, 0, PURGE_TIMEOUT).await {
            Ok(last) if !last.pending_partitions.is_empty() => {
                self.complete_purge(last.purge_id, last.purge_id).await
            }
            Ok(last) if last.purge_id == 0 => Ok(()),
            last => last.map(|last| self.note_purge(&last, last.purge_id, last.purged_ms)),
        };
        if let Err(error) = resumed {
            tracing::warn!(%error, "the status of the last purge is unknown");
        }
    }
}
