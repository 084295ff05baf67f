//! The zones of brokers, and which partitions would lose their quorum with a zone.
//!
//! Zones are not in the cluster configuration, which earlier releases read strictly. Each broker names its own in the
//! handshake. They are only an input of the planner, and the metadata group decides on its plan, so nodes need not agree
//! on them.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_broker_api::{ClusterConfig, METADATA_PARTITION, Refusal, Zone};
use skep_protocol::PartitionId;

use crate::metadata::placement::ZoneSpread;

/// The zone that each broker announced in its last handshake. A broker without an entry has never connected to this
/// node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Zones(pub BTreeMap<u32, Option<Zone>>);

impl Zones {
    /// The zone of a broker, if it is known to have one.
    pub(crate) fn of(&self, node: u32) -> Option<&Zone> {
        self.0.get(&node)?.as_ref()
    }

    /// Whether any broker names a zone.
    pub fn are_used(&self) -> bool {
        self.0.values().any(Option::is_some)
    }

    /// Refuses to place replicas on a broker whose zone is unknown.
    pub(super) fn check_known(&self, nodes: &[u32]) -> Result<(), Refusal> {
        let unknown: Vec<_> = nodes.iter().filter(|node| !self.0.contains_key(node)).collect();
        if unknown.is_empty() || !self.are_used() {
            return Ok(());
        }
        Err(Refusal::unavailable(format!(
            "this cluster uses zones, and the zones of brokers {unknown:?} are unknown because they \
             have not connected to the coordinator; start them and repeat the request, or leave \
             them out"
        )))
    }

    /// For each zone of the cluster, the partitions that have no quorum without it. 0 is the metadata group.
    pub fn critical(&self, config: &ClusterConfig) -> BTreeMap<&Zone, Vec<PartitionId>> {
        let zones: BTreeSet<_> = config.brokers.keys().filter_map(|node| self.of(*node)).collect();
        let partitions_of = |zone| {
            let is_lost = |partition: &PartitionId| {
                let members = config.members(*partition);
                2 * members.iter().filter(|it| self.of(it.node) == Some(zone)).count()
                    >= members.len()
            };
            (zone, groups(config).filter(is_lost).collect())
        };
        zones.into_iter().map(partitions_of).collect()
    }

    /// Warnings about the placement, each with its remedy.
    pub fn warnings(&self, config: &ClusterConfig) -> Vec<String> {
        let critical = self.critical(config);
        if critical.is_empty() {
            return Vec::new();
        }
        let nodes: Vec<u32> = config.brokers.keys().copied().collect();
        let (without, unknown): (Vec<u32>, Vec<u32>) = nodes
            .iter()
            .filter(|node| self.of(**node).is_none())
            .partition(|node| self.0.contains_key(node));
        let mut warnings = Vec::new();
        if !without.is_empty() {
            warnings.push(format!(
                "brokers {without:?} name no zone, so each counts as a zone of its own; start them \
                 with --zone, on a release that has it"
            ));
        }
        if !unknown.is_empty() {
            warnings.push(format!(
                "the zones of brokers {unknown:?} are unknown: they have not connected to this node"
            ));
        }
        let can_survive = |replicas| ZoneSpread::new(self, &nodes, replicas).survives_a_zone();
        let (factor, voters) =
            (config.replication_factor as usize, ZoneSpread::metadata_voters(self, &nodes));
        for (zone, partitions) in critical.iter().filter(|(_, it)| !it.is_empty()) {
            let data: Vec<_> = partitions.iter().filter(|id| **id != METADATA_PARTITION).collect();
            let groups = match (data.is_empty(), partitions.contains(&METADATA_PARTITION)) {
                (true, _) => "the metadata group".to_owned(),
                (false, true) => format!("the metadata group and partitions {data:?}"),
                (false, false) => format!("partitions {data:?}"),
            };
            let remedy = if !can_survive(if data.is_empty() { voters } else { factor }) {
                "surviving that takes brokers in three zones, and a replication factor such as 3"
            } else if config.pending.is_some() {
                "a cluster change is in progress, so check again when it has ended"
            } else {
                "spread the replicas with PATCH /actuator/cluster and the body {}"
            };
            warnings.push(format!("without zone {zone}, {groups} would have no quorum; {remedy}"));
        }
        warnings
    }

    /// The response of `GET /actuator/zones`.
    pub fn report(&self, config: &ClusterConfig) -> Value {
        let zone = |(zone, partitions): (&Zone, Vec<PartitionId>)| {
            let brokers: Vec<_> =
                config.brokers.keys().filter(|node| self.of(**node) == Some(zone)).collect();
            json!({ "name": zone, "brokers": brokers, "criticalPartitions": partitions })
        };
        let zones: Vec<Value> = self.critical(config).into_iter().map(zone).collect();
        json!({ "zones": zones, "warnings": self.warnings(config) })
    }

    /// Adds `zone` to the brokers in a response of the cluster API.
    pub fn annotate(&self, response: &mut Value) {
        for list in ["brokers", "currentTopology", "expectedTopology"] {
            for broker in response.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten()
            {
                let node = broker["id"].as_u64().and_then(|id| u32::try_from(id).ok());
                if let Some(zone) = node.and_then(|node| self.of(node)) {
                    broker["zone"] = json!(zone);
                }
            }
        }
    }
}

/// The metadata group and all partitions.
fn groups(config: &ClusterConfig) -> impl Iterator<Item = PartitionId> {
    [METADATA_PARTITION].into_iter().chain(config.partitions.keys().copied())
}
