//! Compares the survivors' logs: which one is kept, and what may be lost. Pure.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use skep_broker_api::{ClusterConfig, LossKind, MemberState};
use skep_cluster::{PossibleLoss, Takeover, TakeoverPlan};
use skep_env::rfc3339;
use skep_protocol::PartitionId;
use skep_raft::{Authorship, LogTail, quorum};

use crate::node::force::{BrokerLogs, ReplicaLog};

/// The logs of the survivors, by broker.
pub(super) type Reports = BTreeMap<u32, BrokerLogs>;

/// The surviving replicas of a partition.
fn replicas<'a>(
    config: &'a ClusterConfig,
    reports: &'a Reports,
    partition: PartitionId,
) -> impl Iterator<Item = (u32, &'a ReplicaLog)> + Clone {
    let members = config.members(partition).iter();
    members.filter_map(move |it| Some((it.node, reports.get(&it.node)?.get(&partition)?)))
}

/// Whether a log has a conflicting entry at an index that `other` has committed. A deposed leader can leave such a log.
fn contradicts(log: &LogTail, other: &LogTail) -> bool {
    let (Some(last), Some(committed)) = (log.last, other.committed) else { return false };
    last.term > committed.term && log.last_term_from.is_some_and(|from| from <= committed.index)
}

/// The most up-to-date log, as a Raft election would choose it. A tie goes to the leader that wrote it, which knows
/// what it has acknowledged.
fn source<'a>(
    replicas: impl Iterator<Item = (u32, &'a ReplicaLog)> + Clone,
) -> Option<(u32, &'a ReplicaLog)> {
    let is_valid = |log: &LogTail| !replicas.clone().any(|(_, it)| contradicts(log, &it.tail));
    let candidates =
        replicas.clone().filter(|(_, it)| it.tail.last.is_some() && is_valid(&it.tail));
    candidates.min_by_key(|(_, log)| std::cmp::Reverse((log.tail.last, log.tail.keep.is_some())))
}

/// The number of surviving voters that still have all they acknowledged, and the number of all voters.
fn intact(config: &ClusterConfig, reports: &Reports, partition: PartitionId) -> (usize, usize) {
    let members = config.members(partition);
    let is_intact = |node: u32| {
        replicas(config, reports, partition).any(|(id, log)| id == node && log.tail.is_intact)
    };
    let voters = members.iter().filter(|it| it.state != MemberState::Joining);
    (voters.clone().filter(|it| is_intact(it.node)).count(), voters.count())
}

/// Whether the reported replicas can elect a leader without force.
pub(super) fn has_quorum(
    config: &ClusterConfig,
    reports: &Reports,
    partition: PartitionId,
) -> bool {
    let (intact, voters) = intact(config, reports, partition);
    intact >= quorum(voters)
}

/// Whether any survivor has data of a partition.
pub(super) fn has_data(config: &ClusterConfig, reports: &Reports, partition: PartitionId) -> bool {
    source(replicas(config, reports, partition)).is_some()
}

/// `None` if every quorum included an intact survivor. `config` is the one before the reconfiguration.
pub(super) fn possible_loss(
    config: &ClusterConfig,
    reports: &Reports,
    partition: PartitionId,
) -> Option<PossibleLoss> {
    let (intact, voters) = intact(config, reports, partition);
    // While voters change, the configuration does not say which quorum has acknowledged a command.
    let is_changing = config.members(partition).iter().any(|it| it.state != MemberState::Active);
    let is_complete = intact + quorum(voters) > voters + usize::from(is_changing);
    (!is_complete).then_some(PossibleLoss { partition, voters })
}

/// Whether the end of a log may never have reached a quorum.
fn may_be_uncommitted(log: &LogTail, voters: usize) -> bool {
    match log.authorship {
        Authorship::Follower => quorum(voters) > 2,
        Authorship::SteppedDown => false,
        Authorship::Interrupted => true,
    }
}

/// The report on a partition for the operator. `config` is the one before the reconfiguration.
pub(super) fn describe(config: &ClusterConfig, reports: &Reports, partition: PartitionId) -> Value {
    let (intact, voters) = intact(config, reports, partition);
    let members = config.members(partition);
    let is_complete = possible_loss(config, reports, partition).is_none();
    let source = source(replicas(config, reports, partition));
    let with_data = replicas(config, reports, partition).filter(|(_, it)| it.tail.last.is_some());
    let mut missing = source.map(|(_, log)| log.lacks.clone()).unwrap_or_default();
    missing.retain(|kind| with_data.clone().all(|(_, it)| it.lacks.contains(kind)));
    let (mut loss, mut detail) = match source {
        None => ("TOTAL", "no surviving replica has its data; restore a backup".to_owned()),
        Some(_) if is_complete => ("NONE", "every quorum included a surviving replica".to_owned()),
        Some((node, log)) => {
            let time = log.timestamp_ms.map(|ms| format!(" ({})", rfc3339(ms))).unwrap_or_default();
            let detail = format!(
                "broker {node} has the log up to position {}{time}, and later commands may have been acknowledged",
                log.position
            );
            ("POSSIBLE", detail)
        }
    };
    for kind in &missing {
        loss = "POSSIBLE";
        detail += match kind {
            LossKind::History => "; no survivor has all ended instances",
            LossKind::Export => "; no survivor has all records that exporters have not sent",
        };
    }
    let nodes = |survives: bool| -> Vec<u32> {
        let nodes = members.iter().map(|it| it.node);
        nodes.filter(|node| reports.contains_key(node) == survives).collect()
    };
    json!({
        "partitionId": partition,
        "survivingBrokers": nodes(true),
        "removedBrokers": nodes(false),
        "intactReplicas": intact,
        "replicas": voters,
        "sourceBroker": source.map(|(node, _)| node),
        "lastPosition": source.map(|(_, log)| log.position),
        "lastRecordAt": source.and_then(|(_, log)| log.timestamp_ms).map(rfc3339),
        "dataLoss": loss,
        "incomplete": missing.iter().map(|kind| kind.name()).collect::<Vec<_>>(),
        "detail": detail,
    })
}

/// The takeover of each partition of the new configuration. One without data gets none, and stays without a leader.
pub(super) fn plan(
    config: &ClusterConfig,
    reports: &Reports,
    losses: &[PossibleLoss],
) -> TakeoverPlan {
    let takeover = |&partition: &PartitionId| {
        let replicas = replicas(config, reports, partition);
        let (source, log) = source(replicas.clone())?;
        let terms = replicas.map(|(_, it)| it.tail.term.max(it.tail.last.map_or(0, |it| it.term)));
        let voters = config.members(partition).iter().map(|member| member.node).collect();
        let mut losses = losses.iter().filter(|it| it.partition == partition);
        Some((
            partition,
            Takeover {
                source,
                term: terms.max()? + 1,
                voters,
                keep: log.tail.keep,
                position: log.position,
                may_be_superseded: losses.any(|it| may_be_uncommitted(&log.tail, it.voters)),
            },
        ))
    };
    config.partitions.keys().filter_map(takeover).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_protocol::EntryId;

    fn config(brokers: u32) -> ClusterConfig {
        let addresses = (0..brokers).map(|id| (id, format!("b{id}:1"))).collect();
        ClusterConfig::initial("c", &addresses, 1, brokers).unwrap()
    }

    fn log(term: u64, index: u64) -> ReplicaLog {
        let last = Some(EntryId { term, index });
        let tail = LogTail { last, term, is_intact: true, ..LogTail::default() };
        ReplicaLog { tail, position: index * 10, ..ReplicaLog::default() }
    }

    fn reports(logs: impl IntoIterator<Item = (u32, ReplicaLog)>) -> Reports {
        logs.into_iter().map(|(node, log)| (node, BrokerLogs::from([(1, log)]))).collect()
    }

    #[test]
    fn nothing_is_lost_only_if_every_quorum_included_an_intact_survivor() {
        let empty = ReplicaLog::default;
        for (brokers, logs, loss) in [
            (4, vec![(0, log(1, 5)), (2, log(1, 4))], "NONE"),
            (2, vec![(1, log(1, 5))], "NONE"),
            (3, vec![(2, log(1, 5))], "POSSIBLE"),
            (3, vec![(0, empty()), (1, empty()), (2, log(1, 5))], "POSSIBLE"),
            (5, vec![(0, log(1, 5)), (1, log(1, 5))], "POSSIBLE"),
            (3, vec![(0, empty())], "TOTAL"),
        ] {
            let (config, reports) = (config(brokers), reports(logs));
            assert!(!has_quorum(&config, &reports, 1));
            assert_eq!(describe(&config, &reports, 1)["dataLoss"], loss, "{reports:?}");
        }
    }

    #[test]
    fn history_that_no_survivor_has_copied_is_a_possible_loss() {
        let lacking = || ReplicaLog { lacks: vec![LossKind::History], ..log(1, 5) };
        for (other, loss, incomplete) in
            [(log(1, 4), "NONE", json!([])), (lacking(), "POSSIBLE", json!(["history"]))]
        {
            let report = describe(&config(4), &reports([(0, lacking()), (2, other)]), 1);
            assert_eq!((&report["dataLoss"], &report["incomplete"]), (&loss.into(), &incomplete));
        }
    }

    #[test]
    fn the_most_recent_log_is_kept_in_a_term_above_all() {
        let mut voted = log(2, 9);
        voted.tail.term = 7;
        let reports = reports([(0, ReplicaLog::default()), (1, voted), (2, log(3, 8))]);
        let takeover = &plan(&config(3), &reports, &[])[&1];
        assert_eq!((takeover.source, takeover.term, takeover.position), (2, 8, 80));
    }

    #[test]
    fn only_an_end_that_may_lack_a_quorum_may_be_superseded() {
        use Authorship::{Follower, Interrupted, SteppedDown};
        for (brokers, authorship, expected) in [
            (3, Follower, false),
            (3, SteppedDown, false),
            (3, Interrupted, true),
            (5, Follower, true),
            (2, Interrupted, false),
        ] {
            let mut survivor = log(1, 5);
            survivor.tail.authorship = authorship;
            let (config, reports) = (config(brokers), reports([(0, survivor)]));
            let losses = Vec::from_iter(possible_loss(&config, &reports, 1));
            let takeover = &plan(&config, &reports, &losses)[&1];
            assert_eq!(takeover.may_be_superseded, expected, "{brokers} {authorship:?}");
        }
    }

    #[test]
    fn a_log_that_contradicts_a_committed_entry_is_not_kept() {
        let (mut committed, mut deposed) = (log(2, 5), log(3, 5));
        committed.tail.committed = committed.tail.last;
        deposed.tail.last_term_from = Some(5);
        assert_eq!(plan(&config(5), &reports([(0, deposed), (1, committed)]), &[])[&1].source, 1);
    }
}
