//! The invariants of a configuration change.

use skep_broker_api::{ClusterConfig, METADATA_PARTITION, MemberState};

/// Asserts what holds for every successor of a configuration, also for a forced one.
///
/// # Panics
/// When `next` is inconsistent, or changes what keys and messages are routed by.
pub fn assert_successor(before: &ClusterConfig, next: &ClusterConfig) {
    assert_eq!(next.validate(), Ok(()), "a new configuration is consistent");
    assert!(next.version > before.version, "the configuration version increases");
    assert_eq!(next.cluster_id, before.cluster_id, "the cluster id is fixed");
    assert_eq!(
        next.message_partitions, before.message_partitions,
        "the modulus of correlation keys is fixed"
    );
    assert!(next.partition_count >= before.partition_count, "the partition count never decreases");
}

/// Asserts that `next` is one step from `before`. The coordinator records a replica as joining or leaving before it
/// changes the Raft group, so that its successor can resume.
///
/// # Panics
/// When it is not.
pub fn assert_step(before: &ClusterConfig, next: &ClusterConfig) {
    assert_successor(before, next);
    assert_eq!(next.version, before.version + 1, "a step skips no version");
    if let Some(change) = &before.pending {
        let id = next.pending.as_ref().map(|it| it.id).or(next.last.as_ref().map(|it| it.id));
        assert_eq!(id, Some(change.id), "a change is pending until it has finished");
    }
    let mut changed = 0;
    // A partition that `next` lacks was never routed to, and is discarded with all its replicas.
    for partition in next.partitions.keys().copied().chain([METADATA_PARTITION]) {
        let added = next.members(partition).iter();
        for member in added.filter(|it| before.member(partition, it.node).is_none()) {
            assert!(
                matches!(member.state, MemberState::Joining | MemberState::Bootstrapping),
                "a replica is added as joining: {member:?} of partition {partition}"
            );
            changed += 1;
        }
        let removed = before.members(partition).iter();
        for member in removed.filter(|it| next.member(partition, it.node).is_none()) {
            assert!(
                member.state == MemberState::Leaving,
                "only a leaving replica is removed: {member:?} of partition {partition}"
            );
            changed += 1;
        }
    }
    assert!(changed <= 1, "a step adds or removes at most one replica, not {changed}");
}

#[cfg(test)]
mod tests {
    use skep_broker_api::{Member, Operation, check_invariants};

    use super::*;
    use crate::metadata::transition;

    fn add(config: &mut ClusterConfig, partition: u32, state: MemberState) {
        config.members_mut(partition).push(Member { node: 3, priority: 1, state });
    }

    #[test]
    fn each_invariant_of_a_step_fires() {
        let brokers = (0..4).map(|id| (id, format!("b{id}:1"))).collect();
        let first = ClusterConfig::initial("c", &brokers, 2, 2).unwrap();
        let first = ClusterConfig { message_partitions: 1, ..first };
        let before = transition::start(&first, vec![Operation::Purge { purge_id: 1 }], 1);
        let check = |change: fn(&mut ClusterConfig)| {
            let mut next = before.next();
            change(&mut next);
            check_invariants(|| assert_step(&before, &next))
        };
        assert_eq!(check(|next| add(next, 1, MemberState::Joining)), Ok(()));
        let fires = |expected: &str, change| {
            let violation = check(change).unwrap_err().to_string();
            assert!(violation.contains(expected), "{violation}");
        };
        fires("is consistent", |next| next.replication_factor = 5);
        fires("version increases", |next| next.version -= 1);
        fires("skips no version", |next| next.version += 1);
        fires("cluster id", |next| next.cluster_id.push('d'));
        fires("correlation keys", |next| next.message_partitions = 2);
        fires("never decreases", |next| next.partition_count = 1);
        fires("until it has finished", |next| next.pending = None);
        fires("added as joining", |next| add(next, 1, MemberState::Active));
        fires("only a leaving replica", |next| next.members_mut(1).truncate(1));
        fires("only a leaving replica", |next| next.metadata.truncate(1));
        fires("at most one replica", |next| {
            add(next, 1, MemberState::Joining);
            add(next, 2, MemberState::Joining);
        });
    }
}
