//! The coordinator's handlers of management requests.

use std::sync::Arc;

use serde_json::{Value, json};
use skep_broker_api::{
    ClusterConfig, ExporterChange, ExportingState, METADATA_PARTITION, ManageRequest, ManageResult,
    Refusal, TopologyChange, exporter_state_json,
};
use skep_protocol::{FeatureLevel, PartitionId};

use crate::metadata::coordinator::Coordinator;
use crate::metadata::group::ProposeError;
use crate::metadata::host::Reconfiguration;
use crate::metadata::planner::{ChangePlan, check_idle, plan, plan_purge};
use crate::metadata::removal::repeats_pending;
use crate::metadata::step::preferred_leader;
use crate::metadata::{transition, view};

/// Attempts to commit a change that conflicts with concurrent ones.
const ATTEMPTS_MAX: usize = 5;

const FORCE_NEEDS_LEVEL: &str = "force=true gives up no data below feature level 3; finish the upgrade first \
                                 (see /actuator/upgrade), or start the broker that has the data";

impl Coordinator {
    /// Handles a management request.
    ///
    /// # Errors
    /// When this node is not the coordinator, or the request is refused.
    pub async fn manage(&self, request: ManageRequest) -> ManageResult {
        if !self.group.is_leading() {
            return Err(Refusal::unavailable(
                "this node is not the coordinator of the cluster; try again in a moment",
            ));
        }
        if matches!(request, ManageRequest::Change { .. } | ManageRequest::Purge { .. }) {
            drop(self.proposing.lock().await);
        }
        match request {
            ManageRequest::Cluster => {
                Ok(view::cluster_view(&*self.config()?, self.waiting_for().as_deref()))
            }
            ManageRequest::Change { wanted, dry_run, force } => {
                self.change(&wanted, dry_run, force).await
            }
            ManageRequest::ShowChange { id } => {
                let view = view::change_view(&*self.config()?, id, self.waiting_for().as_deref());
                view.ok_or_else(|| Refusal::not_found(format!("there is no change {id}")))
            }
            ManageRequest::CancelChange { id } => {
                let now_ms = self.clock.now_ms();
                self.commit(|config| transition::cancel(config, id, now_ms)).await?;
                Ok(view::cluster_view(&*self.config()?, self.waiting_for().as_deref()))
            }
            ManageRequest::Rebalance => self.rebalance().await,
            ManageRequest::CoordinatedRebalance(_) | ManageRequest::Recovery(_) => {
                Err(Refusal::unsupported("the coordinator's node serves this request itself"))
            }
            ManageRequest::Zones => Ok(self.host.zones().report(&*self.config()?)),
            ManageRequest::Exporting { state } => self.exporting(state).await,
            ManageRequest::Exporter { name, change } => self.exporter(&name, &change).await,
            ManageRequest::Exporters | ManageRequest::DeadLetters(_) => Err(Refusal::unsupported(
                "the coordinator does not serve exporter requests; send the request to any node",
            )),
            ManageRequest::Backups(_) => Err(Refusal::unsupported(
                "the coordinator does not serve backup requests; send the request to a broker \
                 with --backup-dir or --backup-url",
            )),
            ManageRequest::Purge { dry_run } => self.purge(dry_run).await,
        }
    }

    fn config(&self) -> Result<Arc<ClusterConfig>, Refusal> {
        let known = self.group.known().current();
        known.ok_or_else(|| Refusal::unavailable("the cluster configuration is not known yet"))
    }

    async fn change(&self, wanted: &TopologyChange, dry_run: bool, force: bool) -> ManageResult {
        let now_ms = self.clock.now_ms();
        let may_force = self.host.feature_level() >= FeatureLevel::V3;
        let mut answer = Value::Null;
        let mut next = |config: &ClusterConfig| {
            let repeated =
                config.pending.as_ref().filter(|_| force && repeats_pending(config, wanted));
            let mut next = match repeated {
                Some(_) if !may_force => return Err(Refusal::conflict(FORCE_NEEDS_LEVEL)),
                Some(change) => {
                    let expected = transition::expected(config, &change.pending);
                    let plan = ChangePlan { operations: change.pending.clone(), expected };
                    answer = view::planned_view(config, &plan, change.id);
                    config.next()
                }
                None => {
                    let plan = plan(config, wanted, &self.host.zones())?;
                    answer = view::planned_view(config, &plan, config.next_change_id());
                    transition::start(config, plan.operations, now_ms)
                }
            };
            if let Some(change) = &mut next.pending {
                change.force = force && may_force;
            }
            Ok(next)
        };
        if dry_run {
            next(&*self.config()?)?;
        } else {
            self.commit(next).await?;
        }
        if force && !may_force {
            answer["warning"] = json!(FORCE_NEEDS_LEVEL);
        }
        Ok(answer)
    }

    async fn purge(&self, dry_run: bool) -> ManageResult {
        // The purge id is read after the configuration, so a purge that ends in between makes it outdated.
        let config = self.config()?;
        check_idle(&config)?;
        let purge_id = self.host.next_purge_id(!dry_run).await.map_err(|error| {
            Refusal::unavailable(format!("nothing was purged: {error}; try again"))
        })?;
        let (plan, change_id) = (plan_purge(&config, purge_id), config.next_change_id());
        let answer = view::planned_view(&config, &plan, change_id);
        let start = |config: &ClusterConfig| {
            if config.next_change_id() != change_id {
                return Err(Refusal::conflict(
                    "the cluster configuration was changed concurrently; try again",
                ));
            }
            check_idle(config)?;
            Ok(transition::start(config, plan.operations.clone(), self.clock.now_ms()))
        };
        if !dry_run {
            self.commit(start).await?;
        }
        Ok(answer)
    }

    /// Commits `next` of the current configuration, and retries if that changes concurrently.
    async fn commit(
        &self,
        mut next: impl FnMut(&ClusterConfig) -> Result<ClusterConfig, Refusal> + Send,
    ) -> Result<(), Refusal> {
        for _ in 0..ATTEMPTS_MAX {
            let config = self.config()?;
            match self.group.propose(next(&config)?).await {
                Ok(()) => return Ok(()),
                Err(ProposeError::Outdated) => {}
                Err(error) => return Err(Refusal::unavailable(error.to_string())),
            }
        }
        Err(Refusal::unavailable("the cluster configuration keeps changing; try again"))
    }

    async fn rebalance(&self) -> ManageResult {
        let config = self.config()?;
        let mut partitions = Vec::new();
        for &partition in config.partitions.keys().filter(|it| **it != METADATA_PARTITION) {
            partitions.push(self.rebalance_partition(&config, partition).await);
        }
        Ok(json!({ "partitions": partitions }))
    }

    async fn rebalance_partition(&self, config: &ClusterConfig, partition: PartitionId) -> Value {
        let status = match self.host.status(partition).await {
            Ok(status) => status,
            Err(error) => return json!({ "partitionId": partition, "error": error.to_string() }),
        };
        let wanted = preferred_leader(config, partition, &status, None).unwrap_or(status.leader);
        let mut view = json!({ "partitionId": partition, "from": status.leader, "to": wanted });
        let transfer = Reconfiguration::TransferLeader(wanted);
        if wanted != status.leader
            && let Err(error) = self.host.reconfigure(config.version, partition, &transfer).await
        {
            view["error"] = json!(error.to_string());
        }
        view
    }

    async fn exporter(&self, name: &str, change: &ExporterChange) -> ManageResult {
        self.commit(|config| {
            let mut next = config.next();
            let desired = next.exporters.entry(name.to_owned()).or_default();
            *desired = desired.after(change);
            Ok(next)
        })
        .await?;
        Ok(exporter_state_json(self.config()?.exporters.get(name)))
    }

    async fn exporting(&self, state: Option<ExportingState>) -> ManageResult {
        if let Some(state) = state
            && self.config()?.exporting != state
        {
            let next =
                |config: &ClusterConfig| Ok(ClusterConfig { exporting: state, ..config.next() });
            self.commit(next).await?;
        }
        Ok(json!({ "state": self.config()?.exporting }))
    }
}
