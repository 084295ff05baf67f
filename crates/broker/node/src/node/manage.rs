//! Dispatches management requests.

use skep_broker_api::{Backend, ManageRequest, ManageResult, Refusal};
use skep_cluster::{change_view, cluster_view};
use skep_protocol::FeatureLevel;

use crate::node::{NodeState, RunningNode};

impl NodeState {
    /// Fails while a node of the cluster may not know a request. `alternative` is a route of the management port.
    pub(super) fn check_level_3(&self, alternative: &str) -> Result<(), Refusal> {
        // Without a configuration the level is unknown, and the request finds no node.
        let is_unknown = self.cluster.as_ref().is_some_and(|it| it.config().is_none());
        if is_unknown || self.features.effective() >= FeatureLevel::V3 {
            return Ok(());
        }
        Err(Refusal::conflict(format!(
            "this request needs feature level 3; finish the upgrade (see /actuator/upgrade), or use {alternative} \
             on the management port"
        )))
    }
}

impl RunningNode {
    /// Whether this is a standalone broker that has had a change, or may have a purge.
    fn has_standalone_changes(&self) -> bool {
        let has_changes = || self.cluster_config().is_some_and(|it| it.next_change_id() > 1);
        self.allows_standalone_purge() || (self.0.cluster.is_none() && has_changes())
    }

    /// Routes a management request to the node that can serve it: usually the coordinator, and for backups a broker
    /// with a store.
    ///
    /// # Errors
    /// When the request is refused, or no such node is reachable.
    pub async fn manage(&self, request: ManageRequest) -> ManageResult {
        if self.0.recovery.is_restored() {
            // Its data folder may hold the restored data already.
            return Err(Refusal::unavailable(
                "this broker is switching to the restored data; try again",
            ));
        }
        match request {
            ManageRequest::Backups(call) => self.0.manage_backups(call).await,
            ManageRequest::Exporters => Ok(self.0.exporters().await.into_values().collect()),
            ManageRequest::Exporter { name, change } => self.0.change_exporter(&name, change).await,
            ManageRequest::DeadLetters(request) => {
                self.0.dead_letters(&request, self.topology().partition_count).await
            }
            ManageRequest::Zones => Ok(self.0.zone_report()),
            ManageRequest::Purge { dry_run } => self.purge(dry_run).await,
            ManageRequest::CoordinatedRebalance(call) if self.0.cluster.is_none() => {
                self.0.rebalance(call)
            }
            ManageRequest::CoordinatedRebalance(_) => {
                self.0.check_level_3("POST /actuator/rebalance")?;
                self.0.manage(request).await
            }
            ManageRequest::Recovery(call) if self.0.cluster.is_none() => self.0.recover(call).await,
            ManageRequest::Recovery(_) => {
                self.0.check_recovery_level()?;
                self.0.manage(request).await
            }
            ManageRequest::CancelChange { id }
                if self.0.cluster.is_none() && self.0.is_recovery_change(id) =>
            {
                self.0.cancel_recovery().await
            }
            // Clients poll these for the end of a purge, a mode change or a restore.
            ManageRequest::Cluster if self.has_standalone_changes() => {
                let waiting_for = self.0.recovery.waiting_for();
                Ok(cluster_view(&self.standalone_config()?, waiting_for.as_deref()))
            }
            ManageRequest::ShowChange { id } if self.has_standalone_changes() => {
                change_view(&self.standalone_config()?, id, None)
                    .ok_or_else(|| Refusal::not_found(format!("there is no change {id}")))
            }
            request => {
                let forced = match &request {
                    ManageRequest::Change { wanted, dry_run, force: true } => {
                        self.0.force(wanted, *dry_run).await?
                    }
                    _ => None,
                };
                let shows_cluster = request == ManageRequest::Cluster;
                let mut response = match forced {
                    Some(response) => response,
                    None => self.0.manage(request).await?,
                };
                if let Some(incarnation) = self.0.local.current().filter(|_| shows_cluster) {
                    response["incarnation"] = incarnation.view();
                    response["outages"] = self.outages().into();
                }
                self.0.zones().annotate(&mut response);
                Ok(response)
            }
        }
    }
}
