//! Sampled metrics of a node: its identity, its knowledge of the cluster, its replicas and its disk.

use std::collections::BTreeSet;

use metrics::{counter, gauge};
use skep_broker_api::{Backend, LossKind, PartitionHealth, PartitionRole, Topology};
use skep_partition::metrics::{COMMANDS_REFUSED, metric_value, seconds};
use skep_protocol::PartitionId;
use skep_view::Phase;

use crate::node::RunningNode;
use crate::node::pause::Activity;

impl RunningNode {
    /// Samples the metrics that no event updates; call it about once a second.
    pub fn publish_metrics(&self) {
        let topology = self.topology();
        publish_cluster(&topology);
        self.publish_clock_offsets();
        metrics::gauge!("skep_feature_level").set(self.0.features.effective().number());
        metrics::gauge!("skep_feature_level_supported")
            .set(skep_protocol::FeatureLevel::LATEST.number());
        gauge!("skep_cluster_broken_links").set(metric_value(self.broken_links().len() as u64));
        let mismatches = self.settings_warnings().len() + self.0.store_outages().len();
        gauge!("skep_settings_problems").set(metric_value(mismatches as u64));
        if topology.node_id.is_some() {
            self.publish_restore_point_lag();
            self.publish_replicas();
            self.publish_storage();
            self.publish_erasure();
        }
    }

    fn publish_replicas(&self) {
        let (mut healthy, mut unhealthy, mut dead) = (0, 0, 0);
        self.0.registry.each(|replica| match replica.status.read().health {
            PartitionHealth::Healthy => healthy += 1,
            PartitionHealth::Unhealthy { .. } => unhealthy += 1,
            PartitionHealth::Dead { .. } => dead += 1,
        });
        for (health, count) in [("healthy", healthy), ("unhealthy", unhealthy), ("dead", dead)] {
            gauge!("skep_replicas", "health" => health).set(metric_value(count));
        }
        let (mut searchable, mut seeding, mut stopped) = (0, 0, 0);
        for report in self.views() {
            match report.phase {
                Phase::Searchable(_) => searchable += 1,
                Phase::Seeding => seeding += 1,
                Phase::Stopped(_) => stopped += 1,
            }
        }
        for (state, count) in
            [("searchable", searchable), ("seeding", seeding), ("stopped", stopped)]
        {
            gauge!("skep_views", "state" => state).set(metric_value(count));
        }
        for activity in Activity::ALL {
            let is_paused = self.0.is_paused(activity);
            gauge!("skep_paused", "activity" => activity.name()).set(u8::from(is_paused));
        }
        let losses = self.data_losses();
        for kind in [LossKind::History, LossKind::Export] {
            let count = losses.iter().filter(|it| it.kind == kind && !it.is_accepted).count();
            gauge!("skep_data_losses", "kind" => kind.name()).set(metric_value(count as u64));
        }
        // `rate` misses the first increment of a counter that does not start at 0.
        for reason in ["exhausted", "unavailable", "paused"] {
            counter!(COMMANDS_REFUSED, "reason" => reason).increment(0);
        }
    }

    fn publish_erasure(&self) {
        let status = self.erasure_status();
        let erased_ms = u64::try_from(status.erased_ms.unwrap_or(0)).unwrap_or(0);
        gauge!("skep_erasure_timestamp_seconds").set(seconds(erased_ms.saturating_mul(1_000)));
        gauge!("skep_erasure_overdue").set(u8::from(status.is_overdue));
    }

    fn publish_storage(&self) {
        if let Some(disk) = self.0.disk_space() {
            gauge!("skep_disk_free_bytes").set(metric_value(disk.free));
            gauge!("skep_disk_size_bytes").set(metric_value(disk.total));
        }
        let Ok(parts) = self.0.parts() else { return };
        let journal = &parts.data.journal;
        let stats = journal.flushed_stats();
        counter!("skep_journal_bytes_total").absolute(stats.bytes);
        counter!("skep_journal_fsyncs_total").absolute(stats.fsyncs);
        gauge!("skep_journal_fsync_seconds_total").set(seconds(stats.fsync_us_total));
        gauge!("skep_journal_fsync_seconds_max").set(seconds(stats.fsync_us_max));
        gauge!("skep_journal_disk_bytes").set(metric_value(journal.disk_bytes()));
    }
}

fn publish_cluster(topology: &Topology) {
    let role = if topology.node_id.is_some() { "broker" } else { "gateway" };
    let labels = [
        ("cluster_id", topology.cluster_id.clone()),
        ("role", role.to_owned()),
        ("node_id", topology.node_id.map(|id| id.to_string()).unwrap_or_default()),
        ("version", env!("CARGO_PKG_VERSION").to_owned()),
    ];
    gauge!("skep_node_info", &labels).set(1.0);
    gauge!("skep_cluster_brokers").set(topology.cluster_size);
    gauge!("skep_cluster_brokers_reachable").set(metric_value(topology.brokers.len() as u64));
    // Every node reports every partition: one whose brokers are all down would have no series otherwise.
    let replicas = topology.brokers.iter().flat_map(|broker| &broker.partitions);
    let led: BTreeSet<PartitionId> =
        replicas.filter(|it| it.role == PartitionRole::Leader).map(|it| it.id).collect();
    for partition in 1..=topology.partition_count {
        gauge!("skep_partition_has_leader", "partition" => partition.to_string())
            .set(u8::from(led.contains(&partition)));
    }
}
