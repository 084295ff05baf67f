//! The health of the whole cluster, and the progress of its upgrade. Anybody may ask, so the brokers are asked at most
//! once in [`STATUS_REPORTS_AGE_US_MAX`].

use std::collections::BTreeMap;

use skep_broker_api::{BrokerHealth, PartitionHealth, PartitionRole, UpgradeStatus};

use crate::limits::{BROKER_REPORT_TIMEOUT, STATUS_REPORTS_AGE_US_MAX};
use crate::service::Gateway;

/// The cluster's health.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Health {
    /// Every broker reports that it has no fault, every replica is healthy, and every partition processes.
    Healthy,
    Degraded,
    /// No partition processes commands.
    Down,
}

/// What each broker has reported; `None` if it is silent, or runs an earlier release.
type Healths = BTreeMap<u32, Option<BrokerHealth>>;

/// The last reports, and when they arrived on the monotonic clock. Locked during a refresh, which callers then share.
#[derive(Default)]
pub(crate) struct RecentReports(tokio::sync::Mutex<Option<(u64, Healths)>>);

impl Gateway {
    async fn broker_healths(&self) -> Healths {
        let now_us = || self.inner.clock.monotonic_us();
        let mut recent = self.inner.recent_reports.0.lock().await;
        if let Some((at_us, healths)) = &*recent
            && now_us().saturating_sub(*at_us) <= STATUS_REPORTS_AGE_US_MAX
        {
            return healths.clone();
        }
        let reports = self.node().broker_reports(BROKER_REPORT_TIMEOUT).await.into_iter();
        let healths: Healths = reports.map(|(id, it)| (id, it.and_then(|it| it.health))).collect();
        *recent = Some((now_us(), healths.clone()));
        healths
    }

    pub(crate) async fn cluster_health(&self) -> Health {
        if self.is_recovering() || self.check_protection().is_err() {
            return Health::Down;
        }
        let mut healths = self.broker_healths().await;
        let (node, topology) = (self.node(), self.node().topology());
        let own = node.replicas();
        let has_fault = own.iter().flat_map(|it| &it.divergence).any(|it| !it.is_repaired)
            || node.data_losses().iter().any(|it| !it.is_accepted)
            || !node.outages().is_empty()
            || node.fatal_error().is_some()
            || self.identity_replica().check().is_err();
        if let Some(id) = topology.node_id {
            let is_paused = own.iter().any(|it| it.processing_paused);
            healths.insert(id, Some(BrokerHealth { is_paused, has_fault }));
        }
        let is_paused =
            |id: u32| healths.get(&id).copied().flatten().is_some_and(|it| it.is_paused);
        let running = topology.brokers.iter().filter(|it| !is_paused(it.node_id));
        let processing = running
            .flat_map(|it| &it.partitions)
            .filter(|it| it.role == PartitionRole::Leader && it.health == PartitionHealth::Healthy)
            .count();
        if processing == 0 {
            return Health::Down;
        }
        let mut replicas = topology.brokers.iter().flat_map(|it| &it.partitions);
        let is_healthy = !has_fault
            && processing >= topology.partition_count as usize
            && topology.brokers.len() >= topology.cluster_size as usize
            && replicas.all(|it| it.health == PartitionHealth::Healthy)
            && healths.values().all(|it| *it == Some(BrokerHealth::default()));
        if is_healthy { Health::Healthy } else { Health::Degraded }
    }
}

/// Whether all nodes run one release, at its highest feature level; `None` if only an unknown node could tell.
pub(crate) fn is_upgraded(status: &UpgradeStatus) -> Option<bool> {
    // Builds of one release may differ in their build metadata.
    let versions: Vec<_> =
        status.nodes.iter().filter_map(|it| it.version.as_ref()?.split('+').next()).collect();
    if !status.nodes.iter().any(|it| it.version.is_some() && it.node.starts_with("node")) {
        return None;
    }
    if status.feature_level < status.supported_feature_level
        || versions.windows(2).any(|pair| pair[0] != pair[1])
    {
        return Some(false);
    }
    (versions.len() == status.nodes.len()).then_some(true)
}

#[cfg(test)]
mod tests {
    use skep_broker_api::NodeVersion;

    use super::*;

    #[test]
    fn an_upgrade_has_ended_only_when_every_node_says_so() {
        let (old, new) = (Some("0.1.0"), Some("0.2.0"));
        for (feature_level, nodes, expected) in [
            (3, &[("node 0", new), ("gateway 1", new)][..], Some(true)),
            (3, &[("node 0", new), ("gateway 1", old)], Some(false)),
            (3, &[("node 0", new), ("node 1", Some("0.2.0+0123456789ab"))], Some(true)),
            (2, &[("node 0", new), ("node 1", None)], Some(false)),
            (3, &[("node 0", new), ("node 1", None)], None),
            (1, &[("gateway 1", new)], None),
        ] {
            let node = |(node, version): &(&str, Option<&str>)| NodeVersion {
                node: (*node).to_owned(),
                version: version.map(str::to_owned),
                address: None,
                supported_feature_level: None,
                max_feature_level: None,
            };
            let (nodes, waiting_for) = (nodes.iter().map(node).collect(), Vec::new());
            let status =
                UpgradeStatus { feature_level, supported_feature_level: 3, waiting_for, nodes };
            assert_eq!(is_upgraded(&status), expected, "{status:?}");
        }
    }
}
