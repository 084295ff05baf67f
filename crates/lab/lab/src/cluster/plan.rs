//! Cluster plans: numbers of brokers, partitions, replicas and gateways, under the plan names of Camunda SaaS.
//!
//! Zeebe's chaos experiments run on `production-s`. The others scale it: first more partitions on the same brokers,
//! then more of everything.

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

/// The name of a plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PlanName {
    /// 1 broker with 1 partition and an embedded gateway
    Development,
    /// 3 brokers, 3 partitions, replication factor 3, 2 gateways
    ProductionS,
    /// 3 brokers, 6 partitions, replication factor 3, 2 gateways
    ProductionM,
    /// 6 brokers, 12 partitions, replication factor 3, 3 gateways
    ProductionL,
}

/// The size of a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Plan {
    /// The plan's name.
    pub name: PlanName,
    /// The number of brokers.
    pub brokers: u16,
    /// The number of partitions.
    pub partitions: u32,
    /// Replicas per partition.
    pub replication_factor: u16,
    /// Standalone gateways; with none, the brokers' embedded gateways are used.
    pub gateways: u16,
}

impl PlanName {
    /// The plan's sizes.
    pub fn plan(self) -> Plan {
        let (brokers, partitions, replication_factor, gateways) = match self {
            Self::Development => (1, 1, 1, 0),
            Self::ProductionS => (3, 3, 3, 2),
            Self::ProductionM => (3, 6, 3, 2),
            Self::ProductionL => (6, 12, 3, 3),
        };
        Plan { name: self, brokers, partitions, replication_factor, gateways }
    }

    /// The name on the command line.
    pub fn text(self) -> &'static str {
        match self {
            Self::Development => "development",
            Self::ProductionS => "production-s",
            Self::ProductionM => "production-m",
            Self::ProductionL => "production-l",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_has_a_plan_that_can_be_placed() {
        for name in PlanName::value_variants() {
            let plan = name.plan();
            assert_eq!(plan.name, *name, "{} is in the table", name.text());
            assert!(plan.replication_factor <= plan.brokers, "{}", name.text());
            assert!(plan.replication_factor % 2 == 1, "an even majority costs and gains nothing");
            assert!(plan.partitions >= 1);
            let typed = name.to_possible_value().unwrap();
            assert_eq!(typed.get_name(), name.text());
        }
    }

    #[test]
    fn production_s_is_the_one_of_the_experiments() {
        let plan = PlanName::ProductionS.plan();
        assert_eq!(
            (plan.brokers, plan.partitions, plan.replication_factor, plan.gateways),
            (3, 3, 3, 2)
        );
    }
}
