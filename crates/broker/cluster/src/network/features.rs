//! Propagates the feature level and the protection over links, and rejects nodes that do not support the level.

use skep_broker_api::{NodeName, Protection};
use skep_engine::Response;
use skep_env::blocking;
use skep_partition::CommandResult;
use skep_protocol::{Command, FeatureLevel, Rejection, RejectionType};

use crate::network::frame::{Frame, HandshakeRejection, Hello, NodeStatus};
use crate::network::link::Link;
use crate::network::node::Cluster;

impl Cluster {
    /// Learns the level from a handshake, before any other frame of that node, and checks that it supports the level.
    pub(super) fn admit_level(&self, theirs: &Hello) -> Result<(), HandshakeRejection> {
        self.learn_protection(theirs.protection);
        // A gateway may have outlived the cluster that it learned its level from.
        if theirs.name.broker().is_some() {
            let is_older = theirs.levels.supported < FeatureLevel::LATEST;
            self.learn_level(theirs.levels.current.or(is_older.then_some(theirs.levels.supported)));
        }
        let Some(reason) = self.unsupported(theirs) else { return Ok(()) };
        if self.parts.features.current().is_some() {
            return Err(HandshakeRejection::fatal(reason));
        }
        // Another broker may still turn out to have a lower level.
        let reason =
            format!("{} does not know the feature level of its cluster yet", self.parts.name);
        Err(HandshakeRejection { fatal: false, reason })
    }

    pub(super) fn learn_level(&self, level: Option<FeatureLevel>) {
        // This link's later frames wait for the write, because they may have records of the new level.
        let level = level.filter(|it| self.parts.features.current() < Some(*it));
        if level.is_some_and(|level| blocking(|| self.parts.features.learn(level))) {
            self.level_changed();
        }
    }

    pub(super) fn learn_protection(&self, protection: Protection) {
        if self.parts.protection.learn(protection) {
            self.parts.registry.notify_changed();
        }
    }

    /// Closes the links to nodes that do not support the new level, and notifies the others.
    pub fn level_changed(&self) {
        self.links().iter().for_each(|link| self.drop_if_unsupported(link));
        self.parts.registry.notify_changed();
    }

    pub(super) fn drop_if_unsupported(&self, link: &Link) {
        if let Some(reason) = self.unsupported(&link.peer) {
            link.close(&reason);
        }
    }

    /// The highest level that the release of a connected broker supports.
    pub fn supported_level(&self, node: u32) -> Option<FeatureLevel> {
        self.link(NodeName::Broker(node)).map(|link| link.peer.levels.supported)
    }

    fn unsupported(&self, peer: &Hello) -> Option<String> {
        let (level, supported) = (self.parts.features.effective(), peer.levels.supported);
        (supported < level).then(|| {
            format!(
                "the cluster is at feature level {level}, and {} runs a release that supports level {supported}; \
                 it can no longer be rolled back, so start it with the release of the other nodes",
                peer.name
            )
        })
    }

    /// Rejects a request that needs a higher feature level than the cluster has, or that this leader would misread.
    pub(super) fn reject_unsupported(
        &self,
        leader: &Link,
        command: &Command,
    ) -> Option<CommandResult> {
        let level = self.parts.features.effective();
        let of_cluster = command.requested_features().find_map(|it| it.rejection_at(level));
        let rejection = of_cluster.or_else(|| {
            let feature = command.leader_feature();
            let feature = feature.filter(|it| it.level > leader.peer.levels.supported)?;
            let reason = format!(
                "Expected a partition leader that supports {}, but {} runs an earlier release; upgrade it",
                feature.name,
                leader.name()
            );
            Some(Rejection::new(RejectionType::InvalidState, reason))
        })?;
        let intent = command.payload.intent_name();
        Some(CommandResult::Response(Response::Rejected { intent, rejection }))
    }
}

/// The status frame for this peer, without the fields that its release would reject as trailing bytes.
pub(super) fn status_frame(link: &Link, status: &NodeStatus) -> Frame {
    let level = status.level.filter(|_| link.peer.levels.supported > FeatureLevel::V1);
    let has_protection = link.peer.levels.supported >= FeatureLevel::V3;
    let protection = if has_protection { status.protection } else { Protection::Open };
    Frame::Status(NodeStatus { level, protection, ..status.clone() })
}
