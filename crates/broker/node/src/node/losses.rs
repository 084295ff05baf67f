//! History and unexported records that no connected replica has. Health reports them; readiness does not wait for them.

use skep_broker_api::{DataLoss, LossKind};
use skep_partition::{BacklogState, FeedStatus, ReplicaHandle};
use skep_protocol::PartitionId;
use skep_view::{Completeness, Gap, MissingHistory};

use crate::node::{NodeState, RunningNode};

const HOW_TO_ACCEPT: &str = "; restart this broker to acknowledge the loss";

impl RunningNode {
    /// The data that is lost, or only on brokers that are down; at most one entry for each partition and kind.
    #[must_use]
    pub fn data_losses(&self) -> Vec<DataLoss> {
        let mut losses = Vec::new();
        for replica in self.0.registry.all() {
            let Some(Some(feeds)) = replica.feeds.get() else { continue };
            let partition = replica.id;
            let found = [
                (LossKind::History, self.0.history_loss(partition, feeds)),
                (LossKind::Export, self.0.export_loss(partition, feeds)),
            ];
            losses.extend(found.into_iter().filter_map(|(kind, loss)| {
                loss.map(|(reason, is_accepted)| DataLoss { partition, kind, reason, is_accepted })
            }));
        }
        losses
    }
}

impl NodeState {
    /// The data that this broker's replica lacks, and that other replicas may have.
    pub(super) fn not_yet_copied(&self, replica: &ReplicaHandle) -> Vec<LossKind> {
        let Some(Some(feeds)) = replica.feeds.get() else { return Vec::new() };
        let history = self.view.as_ref().map(|it| it.completeness(replica.id, feeds.log_start()));
        let lacks_history = match history {
            Some(Completeness::Incomplete(missing)) => !missing.sources.is_empty(),
            // A view that has stopped does not notice a gap.
            Some(Completeness::Closed(_)) => true,
            Some(Completeness::Complete) | None => false,
        };
        let lacks_backlog = !matches!(feeds.backlog(), BacklogState::Complete);
        let kinds = [(LossKind::History, lacks_history), (LossKind::Export, lacks_backlog)];
        kinds.into_iter().filter(|(_, lacks)| *lacks).map(|(kind, _)| kind).collect()
    }

    fn is_any_connected(&self, nodes: &[u32]) -> bool {
        self.cluster.as_ref().is_some_and(|it| nodes.iter().any(|node| it.is_linked(*node)))
    }

    fn history_loss(&self, partition: PartitionId, feeds: &FeedStatus) -> Option<(String, bool)> {
        let history = self.view.as_ref()?.completeness(partition, feeds.log_start());
        let Completeness::Incomplete(MissingHistory {
            gaps, sources, is_new, is_first_view, ..
        }) = history
        else {
            return None;
        };
        if self.is_any_connected(&sources) {
            return None;
        }
        if !sources.is_empty() {
            return Some((only_elsewhere("history", &sources), false));
        }
        let ranges: Vec<_> =
            gaps.iter().map(|it| format!("{} to {}", it.after + 1, it.last)).collect();
        let extent = match ranges.as_slice() {
            [] => "from before the local log".to_owned(),
            ranges => format!("of the positions {}", ranges.join(", ")),
        };
        // The view was turned on, or a backup was restored without history.
        let is_chosen = is_first_view && !feeds.has_installed_snapshot();
        let is_accepted = !is_new || is_chosen;
        let remedy = if is_accepted { "" } else { HOW_TO_ACCEPT };
        let reason = if gaps == [Gap::UNVERIFIED] {
            format!(
                "the history was merged from replicas with different gaps, and cannot be verified: instances that ran \
                 across both gaps lack their first steps, and deletions during those gaps may have to be repeated{remedy}"
            )
        } else {
            format!(
                "the history {extent} is missing, and no replica can supply it: searches lack the instances that \
                 ended there. Only a backup may have them{remedy}"
            )
        };
        Some((reason, is_accepted))
    }

    fn export_loss(&self, partition: PartitionId, feeds: &FeedStatus) -> Option<(String, bool)> {
        if let BacklogState::Unreachable(nodes) = feeds.backlog()
            && !self.is_any_connected(&nodes)
        {
            return Some((only_elsewhere("unexported log", &nodes), false));
        }
        let config = self.config();
        let given_up = config.iter().flat_map(|config| &config.given_up);
        let given_up = given_up.filter(|it| it.partition_id == partition);
        let accepted_before = given_up.filter_map(|it| it.unexported_before).max();
        let (mut reasons, mut is_accepted) = (Vec::new(), true);
        for (reader, lost) in feeds.lost() {
            // A full backup closes a gap in the log archive.
            if reader == skep_backup::Shipper::NAME {
                continue;
            }
            is_accepted &= lost.is_before_restore || Some(lost.after) < accepted_before;
            reasons.push(format!("{reader} has lost records after log position {}", lost.after));
        }
        let remedy = if is_accepted { "" } else { HOW_TO_ACCEPT };
        let reason = format!(
            "{}: no replica has that part of the log. The sink gets an ERROR record with the range{remedy}",
            reasons.join(", ")
        );
        (!reasons.is_empty()).then_some((reason, is_accepted))
    }
}

fn only_elsewhere(what: &str, nodes: &[u32]) -> String {
    format!(
        "only the brokers {nodes:?} may have {what} that this replica lacks, and they are not connected; start \
         them, or remove them with force=true to give it up"
    )
}
