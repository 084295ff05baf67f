//! A survivor's part in a forced reconfiguration.
//!
//! Its replicas do not run from the moment it has entered the new incarnation until it has stored the plan, also across
//! restarts. The first survivor computes the plan from the logs of all, and the others fetch it.

use std::io;
use std::sync::Arc;

use skep_broker_api::{ClusterConfig, METADATA_PARTITION, NodeName, RpcError};
use skep_cluster::{Cluster, HostError, Incarnation, StoredIncarnation, TakeoverPlan};
use skep_data_folder::DataFolder;
use skep_env::blocking;
use skep_partition::ControlMessage;
use skep_raft::flush;

use crate::limits::FORCE_REPORT_TIMEOUT;
use crate::node::NodeState;
use crate::node::force::assess::Reports;
use crate::node::force::{BrokerLogs, Progress, ReplicaLog, assess};
use crate::rpc::{NodeRequest, call};

fn failed(error: impl std::fmt::Display) -> HostError {
    HostError(error.to_string())
}

impl NodeState {
    /// Takes the next steps, and succeeds once the plan is stored. The caller holds `replica_changes`.
    pub(crate) async fn take_over(
        &self,
        cluster: &Cluster,
        node: u32,
        stored: &Arc<StoredIncarnation>,
    ) -> Result<(), HostError> {
        let incarnation =
            stored.claim.incarnation().ok_or_else(|| failed("it has no incarnation"))?;
        cluster.remove_replica(METADATA_PARTITION);
        self.control.stop().await;
        let running = self.registry.all();
        for replica in &running {
            replica.inbox.control(ControlMessage::Stop);
        }
        for replica in &running {
            self.stop_replica(replica, ControlMessage::Stop).await;
        }
        let config = cluster.config().filter(|it| it.version >= incarnation.config_version);
        let config = config.ok_or_else(|| failed("waiting for the forced configuration"))?;
        for replica in running {
            // Only partitions that were being added are dropped, and no command has reached them.
            if config.member(replica.id, node).is_none() {
                self.with_data(|data| data.forget(replica.id))?;
            }
            self.divergences.clear(replica.id);
            self.registry.remove(replica.id);
        }
        let logs = match self.stopped_logs() {
            Some(logs) => logs,
            None => self.read_stopped_logs(&config, node).await?,
        };
        *self.control.stopped_logs.lock() = Some((incarnation.id, logs.clone()));
        let plan = self.agree_on_plan(cluster, (node, logs), stored, &config).await?;
        self.with_data(|data| data.forget(METADATA_PARTITION))?;
        let slots = self.with_data(|data| Ok(plan.keys().map(|it| data.slot(*it)).collect()))?;
        tracing::warn!(?plan, "the forced reconfiguration continues from these logs");
        let next =
            StoredIncarnation { plan: Some(plan), slots, ..StoredIncarnation::clone(stored) };
        match cluster.parts.local.replace(stored, next).map_err(failed)? {
            true => Ok(()),
            false => Err(failed("another forced reconfiguration has begun")),
        }
    }

    fn with_data<T>(
        &self,
        with: impl FnOnce(&DataFolder) -> io::Result<T>,
    ) -> Result<T, HostError> {
        blocking(|| with(&self.parts().map_err(failed)?.data).map_err(failed))
    }

    async fn read_stopped_logs(
        &self,
        config: &ClusterConfig,
        node: u32,
    ) -> Result<BrokerLogs, HostError> {
        let mut logs = BrokerLogs::new();
        for (partition, _) in config.partitions_of(node) {
            self.finish_deletion(partition)?;
            let (stream, store) = {
                let parts = self.parts().map_err(failed)?;
                (
                    parts.data.stream(partition),
                    blocking(|| parts.data.store(partition)).map_err(failed)?,
                )
            };
            blocking(|| store.recover()).map_err(failed)?;
            flush(&stream).await.map_err(failed)?;
            logs.insert(
                partition,
                blocking(|| ReplicaLog::read(&stream, &store, self.progress())).map_err(failed)?,
            );
        }
        Ok(logs)
    }

    async fn agree_on_plan(
        &self,
        cluster: &Cluster,
        (node, logs): (u32, BrokerLogs),
        stored: &StoredIncarnation,
        config: &ClusterConfig,
    ) -> Result<TakeoverPlan, HostError> {
        let Incarnation { founders: survivors, possible_losses, .. } =
            stored.claim.incarnation().cloned().unwrap_or_default();
        let mut reports = Reports::from([(node, logs)]);
        let mut missing = Vec::new();
        for (&id, &folder) in survivors.iter().filter(|(id, _)| **id != node) {
            let link = cluster.link(NodeName::Broker(id));
            let progress = match link.filter(|link| link.peer.claim().folder == folder) {
                Some(_) => call(cluster, id, &NodeRequest::Takeover, FORCE_REPORT_TIMEOUT).await,
                None => Err(RpcError::NotConnected(id)),
            };
            match progress {
                Ok(Progress::Planned(plan)) => return Ok(plan),
                Ok(Progress::Stopped(logs)) => drop(reports.insert(id, logs)),
                Err(_) => missing.push(id),
            }
        }
        match survivors.keys().next() {
            _ if !missing.is_empty() => Err(failed(format!(
                "the forced reconfiguration waits for the brokers {missing:?}; if they are lost too, run `skep recover` \
                 again"
            ))),
            Some(first) if *first != node => Err(failed(format!(
                "the forced reconfiguration waits for the plan of broker {first}"
            ))),
            _ => Ok(assess::plan(config, &reports, &possible_losses)),
        }
    }

    /// This broker's logs, while its replicas are stopped for the current incarnation.
    pub(super) fn stopped_logs(&self) -> Option<BrokerLogs> {
        let (stored, node) = (self.local.stored(), self.layout.node_id?);
        let stopped = self.control.stopped_logs.lock();
        let (id, logs) = stopped.as_ref()?;
        (stored.claim.id() == Some(*id) && stored.awaits_plan(node)).then(|| logs.clone())
    }

    /// The response to [`NodeRequest::Takeover`].
    pub(crate) fn takeover_progress(&self) -> Result<Progress, RpcError> {
        let planned = self.local.stored().plan.clone().map(Progress::Planned);
        let progress = planned.or_else(|| self.stopped_logs().map(Progress::Stopped));
        progress.ok_or_else(|| RpcError::refused("this broker's replicas have not stopped yet"))
    }
}
