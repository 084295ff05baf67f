//! Cluster changes, rebalancing, zones and upgrades.
//!
//! A broker writes the responses, and the gateway forwards them unchanged. The types have the fields that clients read.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::Time;

requests! {
    /// The query parameters of a change.
    pub struct Flags {
        /// Return the plan without applying it.
        #[serde(default)]
        pub dry_run: bool,
        /// Proceed without the brokers that are lost.
        #[serde(default)]
        pub force: bool,
        pub replication_factor: Option<u32>,
    }

    pub struct PurgeFlags {
        #[serde(default)]
        pub dry_run: bool,
    }

    /// The body of `PATCH /actuator/cluster`.
    #[derive(Debug, Default, serde::Serialize)]
    pub struct ClusterChange {
        #[serde(skip_serializing_if = "Option::is_none")]
        pub brokers: Option<BrokersChange>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub partitions: Option<PartitionsChange>,
    }

    /// Either a count, or brokers to add and remove.
    #[derive(Debug, Default, serde::Serialize)]
    pub struct BrokersChange {
        #[serde(skip_serializing_if = "Option::is_none")]
        pub count: Option<u32>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub add: Option<BrokerIds>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub remove: Option<BrokerIds>,
    }

    #[derive(Debug, Default, serde::Serialize)]
    pub struct PartitionsChange {
        #[serde(skip_serializing_if = "Option::is_none")]
        pub count: Option<u32>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub replication_factor: Option<u32>,
    }

    #[derive(Default)]
    pub struct Join {
        pub priority: Option<u32>,
    }
}

/// Broker ids. Each may be written as a number or as a string.
#[derive(Debug, Default, PartialEq, Eq, serde::Serialize, schemars::JsonSchema)]
#[schemars(inline)]
pub struct BrokerIds(pub BTreeSet<u32>);

impl<'de> serde::Deserialize<'de> for BrokerIds {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let id = |value: Value| {
            let id = value
                .as_str()
                .map_or_else(|| value.as_u64()?.try_into().ok(), |it| it.parse().ok());
            id.ok_or_else(|| {
                serde::de::Error::custom(format!(
                    "expected the number of a broker, but found {value}"
                ))
            })
        };
        Vec::<Value>::deserialize(deserializer)?
            .into_iter()
            .map(id)
            .collect::<Result<_, _>>()
            .map(Self)
    }
}

impl ClusterChange {
    /// Scales to these sizes. One that is `None` stays as it is.
    #[must_use]
    pub fn scale(brokers: Option<u32>, partitions: Option<u32>, replicas: Option<u32>) -> Self {
        let change = PartitionsChange { count: partitions, replication_factor: replicas };
        Self {
            brokers: brokers.map(|_| BrokersChange { count: brokers, ..BrokersChange::default() }),
            partitions: partitions.or(replicas).map(|_| change),
        }
    }

    /// Removes these brokers, if there are any.
    #[must_use]
    pub fn removing(self, brokers: BTreeSet<u32>) -> Self {
        let removal =
            |ids| BrokersChange { remove: Some(BrokerIds(ids)), ..BrokersChange::default() };
        Self { brokers: Some(brokers).filter(|ids| !ids.is_empty()).map(removal), ..self }
    }
}

responses! {
    /// `GET /actuator/cluster`.
    pub struct Cluster {
        pub replication_factor: u32,
        pub brokers: Vec<Member>,
        pub routing: Routing,
        pub given_up: Vec<AbandonedData>,
        pub last_change: Option<ChangeStatus>,
        pub pending_change: Option<ChangeStatus>,
        /// Why groups have no quorum. `None` from a node that cannot tell.
        pub outages: Option<Vec<String>>,
    }

    pub struct Member {
        pub id: u32,
    }

    pub struct Routing {
        pub message_correlation: RoutingStrategy,
    }

    pub struct RoutingStrategy {
        pub partition_count: u32,
    }

    /// `GET /actuator/cluster/changes/{id}`.
    pub struct ChangeStatus {
        pub id: u64,
        pub status: String,
        pub completed_at: Time,
        pub completed: Vec<Operation>,
        /// `None` once the change has ended.
        pub pending: Option<Vec<Operation>>,
        pub waiting_for: Option<String>,
        pub given_up: Vec<AbandonedData>,
    }

    /// A step of a change. Its kind decides which fields it has.
    pub struct Operation {
        pub operation: String,
        pub broker_id: Option<u32>,
        pub partition_id: Option<u32>,
        pub priority: Option<u32>,
        pub desired_partition_count: Option<u32>,
        pub replication_factor: Option<u32>,
    }

    /// A replica that a forced change removed, although it may have had the only copy of some data.
    pub struct AbandonedData {
        pub change_id: u64,
        pub broker_id: u32,
        pub partition_id: u32,
        pub reason: String,
    }

    /// The response to a change, also in a dry run.
    pub struct PlannedChange {
        pub change_id: u64,
        pub planned_changes: Vec<Operation>,
        pub warning: Option<String>,
        /// Present if the change is a forced reconfiguration.
        pub forced: Option<Recovery>,
    }

    pub struct Recovery {
        pub partitions: Vec<PartitionRecovery>,
    }

    pub struct PartitionRecovery {
        pub partition_id: u32,
        pub intact_replicas: u32,
        pub replicas: u32,
        pub last_record_at: Option<Time>,
        /// `NONE`, `POSSIBLE` or `TOTAL`.
        pub data_loss: String,
        pub detail: String,
    }

    /// `POST /actuator/rebalance`.
    pub struct Rebalance {
        pub partitions: Vec<LeaderTransfer>,
    }

    pub struct LeaderTransfer {
        pub partition_id: u32,
        pub from: u32,
        pub to: u32,
        pub error: Option<String>,
    }

    /// `GET /actuator/zones`.
    pub struct Zones {
        pub zones: Vec<Value>,
        pub warnings: Vec<String>,
    }

    /// `GET /actuator/upgrade`.
    pub struct Upgrade {
        pub feature_level: u32,
        pub supported_feature_level: u32,
        pub waiting_for: Vec<String>,
        pub nodes: Vec<Value>,
    }
}

impl Cluster {
    /// The ids of its brokers.
    pub fn broker_ids(&self) -> impl Iterator<Item = u32> {
        self.brokers.iter().map(|broker| broker.id)
    }
}

impl ChangeStatus {
    /// The operations that are still to do.
    #[must_use]
    pub fn remaining(&self) -> &[Operation] {
        self.pending.as_deref().unwrap_or_default()
    }
}
