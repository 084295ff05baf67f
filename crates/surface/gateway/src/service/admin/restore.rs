//! Recovery mode and online restores: the requests for the coordinator, and the status from all brokers (ADR 59).

use std::collections::BTreeMap;

use skep_broker_api::{
    BrokerReport, ClusterConfig, ManageRequest, RecoveryCall, RecoveryPlan, Restore, RestorePhase,
};
use skep_protocol::PartitionId;

use crate::error::{GatewayError, Result};
use crate::limits::BROKER_REPORT_TIMEOUT;
use crate::service::{Gateway, Scope};

type Reports = BTreeMap<u32, Option<BrokerReport>>;

/// A restore that has not completed, and how far each broker has come.
pub(crate) struct RestoreProgress {
    pub(crate) restore: Restore,
    pub(crate) brokers: BTreeMap<u32, BrokerProgress>,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct BrokerProgress {
    pub(crate) partitions: BTreeMap<PartitionId, PartitionProgress>,
    /// Why it makes no progress.
    pub(crate) problem: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PartitionProgress {
    Pending,
    Restoring,
    /// Restored and verified at this time, in epoch milliseconds, which only its broker knows.
    Restored(Option<i64>),
}

impl RestoreProgress {
    /// Whether the brokers replace their data.
    pub(crate) fn is_committed(&self) -> bool {
        is_committed(&self.restore)
    }
}

fn is_committed(restore: &Restore) -> bool {
    matches!(restore.phase, RestorePhase::Committed | RestorePhase::Starting)
}

impl Gateway {
    /// Whether the cluster is in recovery mode, or is entering it.
    #[must_use]
    pub fn is_recovering(&self) -> bool {
        self.node().cluster_config().is_some_and(|it| it.recovery.is_recovering())
    }
}

impl Scope {
    /// Sends a request to the coordinator.
    pub(crate) async fn recover(&self, call: RecoveryCall) -> Result<RecoveryPlan> {
        self.manage(ManageRequest::Recovery(call)).await
    }

    /// The restore in progress, or the last one if it has not completed. It needs no coordinator, because there is none
    /// while the brokers switch.
    pub(crate) async fn restore_progress(&self) -> Result<RestoreProgress> {
        let node = self.gateway().node();
        let reports = node.broker_reports(BROKER_REPORT_TIMEOUT).await;
        let unknown = || {
            let reason = "Too few brokers have reported whether a restore is in progress; retry with backoff";
            GatewayError::unavailable(reason)
        };
        let config = node.cluster_config().ok_or_else(unknown)?;
        progress(&config, &reports).ok_or_else(|| {
            // Clients take a 404 for completion, and only a majority is sure to include one that knows.
            if !reports.is_empty() && reports.values().flatten().count() * 2 <= reports.len() {
                return unknown();
            }
            GatewayError::not_found("No restore is in progress")
        })
    }
}

fn progress(config: &ClusterConfig, reports: &Reports) -> Option<RestoreProgress> {
    // This node may not have the newest configuration yet.
    let known = reports.values().flatten().filter_map(|it| it.recovery.as_ref());
    let known = known.map(|it| (it.config_version, &it.state));
    let (_, newest) = known.chain([(config.version, &config.recovery)]).max_by_key(|it| it.0)?;
    let restore = newest.restore.as_ref()?;
    let has_ended = newest.running_restore().is_none();
    let broker = |&node: &u32| {
        let report = reports.get(&node).and_then(Option::as_ref);
        let staging = report.and_then(|it| it.recovery.as_ref()?.staging.as_ref());
        let staging = staging.filter(|it| it.token == restore.token);
        let partition = |id: PartitionId| match staging.map(|it| it.partitions.get(&id)) {
            // The staged data is gone.
            _ if has_ended => PartitionProgress::Pending,
            Some(Some(Some(at_ms))) => PartitionProgress::Restored(Some(*at_ms)),
            Some(Some(None)) => PartitionProgress::Restoring,
            // The coordinator has checked every replica before the commit.
            None if report.is_none() && is_committed(restore) => PartitionProgress::Restored(None),
            Some(None) | None => PartitionProgress::Pending,
        };
        let partitions = config.partitions_of(node).map(|(id, _)| (id, partition(id))).collect();
        let problem = match report {
            None => Some("It is not connected to this node, or does not respond".to_owned()),
            Some(_) => staging.and_then(|it| it.error.clone()),
        };
        (node, BrokerProgress { partitions, problem })
    };
    let brokers = config.brokers.keys().map(broker).collect();
    Some(RestoreProgress { restore: restore.clone(), brokers })
}

#[cfg(test)]
mod tests {
    use skep_broker_api::{Mode, Recovery, RecoveryChange, RecoveryReport, RestoreSource, Staging};

    use super::PartitionProgress::{Pending, Restored, Restoring};
    use super::*;

    /// Broker 0 has restored one of three partitions, in a restore that this node has not heard of. Broker 1 is silent.
    fn states(phase: RestorePhase) -> Vec<Vec<PartitionProgress>> {
        let brokers = (0..2).map(|id| (id, format!("b{id}:1"))).collect();
        let config = ClusterConfig::initial("c", &brokers, 3, 2).unwrap();
        let change = RecoveryChange { id: 2, started_ms: 1 };
        let restore = Some(Restore { change, token: 7, source: RestoreSource::default(), phase });
        let partitions = [(1, Some(5)), (2, None)].into();
        let recovery = Some(RecoveryReport {
            config_version: 4,
            state: Recovery { mode: Mode::Recovering, transition: None, restore },
            staging: Some(Staging { token: 7, partitions, ..Staging::default() }),
            ..RecoveryReport::default()
        });
        let reports = [(0, Some(BrokerReport { recovery, ..BrokerReport::default() })), (1, None)];
        let brokers = progress(&config, &Reports::from(reports)).unwrap().brokers;
        assert!(brokers[&0].problem.is_none() && brokers[&1].problem.is_some());
        brokers.into_values().map(|it| it.partitions.into_values().collect()).collect()
    }

    #[test]
    fn a_replica_is_restored_only_if_its_broker_or_the_commit_says_so() {
        let reported = [Restored(Some(5)), Restoring, Pending];
        assert_eq!(states(RestorePhase::Staging), [reported, [Pending; 3]]);
        assert_eq!(states(RestorePhase::Committed), [reported, [Restored(None); 3]]);
        assert_eq!(states(RestorePhase::Cancelled), [[Pending; 3]; 2]);
    }
}
