//! The progress of a rolling upgrade, and the rule for raising the feature level.

use skep_broker_api::{NodeName, NodeVersion, UpgradeStatus};
use skep_protocol::FeatureLevel;

use crate::features::FeatureLevels;

/// A connected node.
#[derive(Clone, Debug)]
pub struct ConnectedNode {
    /// Where clients reach it.
    pub address: String,
    /// Its version.
    pub version: String,
    /// The feature levels that it supports and uses.
    pub levels: FeatureLevels,
    /// Whether all its assigned replicas run and are healthy.
    pub is_healthy: bool,
}

/// The status of a cluster at this level, with these nodes; `None` for one that is not connected.
pub fn upgrade_status(
    level: FeatureLevel,
    nodes: &[(NodeName, Option<ConnectedNode>)],
) -> UpgradeStatus {
    let obstacles =
        |next| nodes.iter().filter_map(move |(name, node)| obstacle(next, *name, node.as_ref()));
    let version = |(name, node): &(NodeName, Option<ConnectedNode>)| NodeVersion {
        node: name.to_string(),
        address: node.as_ref().map(|it| it.address.clone()),
        version: node.as_ref().map(|it| it.version.clone()),
        supported_feature_level: node.as_ref().map(|it| it.levels.supported.number()),
        max_feature_level: node.as_ref().map(|it| it.levels.allowed.number()),
    };
    UpgradeStatus {
        feature_level: level.number(),
        supported_feature_level: FeatureLevel::LATEST.number(),
        waiting_for: level.next().into_iter().flat_map(obstacles).collect(),
        nodes: nodes.iter().map(version).collect(),
    }
}

fn obstacle(next: FeatureLevel, name: NodeName, node: Option<&ConnectedNode>) -> Option<String> {
    let Some(ConnectedNode { address, levels, is_healthy, .. }) = node else {
        return Some(format!("{name} is not connected; start it, or remove it from the cluster"));
    };
    if levels.supported < next {
        Some(format!("{name} at {address} runs a release without feature level {next}; upgrade it"))
    } else if levels.allowed < next {
        Some(format!("{name} has --max-feature-level {}; restart it without", levels.allowed))
    } else {
        // The operator may still want to roll it back.
        (!is_healthy).then(|| format!("{name} has replicas that are not healthy; see its /health"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn waiting_for(
        level: FeatureLevel,
        name: NodeName,
        node: Option<(FeatureLevels, bool)>,
    ) -> String {
        let node = node.map(|(levels, is_healthy)| ConnectedNode {
            address: "host:1".to_owned(),
            version: "1".to_owned(),
            levels,
            is_healthy,
        });
        upgrade_status(level, &[(name, node)]).waiting_for.concat()
    }

    #[test]
    fn the_level_waits_for_every_node_that_is_down_old_held_or_unhealthy() {
        let (v1, v2, broker) = (FeatureLevel::V1, FeatureLevel::V2, NodeName::Broker(2));
        let upgraded = FeatureLevels { supported: v2, allowed: v2, current: Some(v1) };
        let held = FeatureLevels { allowed: v1, ..upgraded };
        assert_eq!(waiting_for(v1, broker, Some((upgraded, true))), "");
        assert!(waiting_for(v1, broker, None).contains("node 2 is not connected"));
        assert!(waiting_for(v1, broker, Some((held, true))).contains("--max-feature-level 1"));
        assert!(waiting_for(v1, broker, Some((upgraded, false))).contains("not healthy"));
        for name in [broker, NodeName::Gateway(7)] {
            assert!(
                waiting_for(v1, name, Some((FeatureLevels::LEGACY, true))).contains("upgrade it")
            );
        }
        assert_eq!(waiting_for(FeatureLevel::LATEST, broker, None), "");
    }
}
