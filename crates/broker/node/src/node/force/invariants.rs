//! The invariants of a forced configuration, which no quorum commits.

use std::collections::BTreeSet;

use skep_broker_api::{ClusterConfig, MemberState};
use skep_cluster::assert_successor;

/// Asserts that `next` has exactly the survivors and their replicas. An added replica would vote without data, and a
/// dropped one may have the longest log.
pub(super) fn assert_forced(
    before: &ClusterConfig,
    next: &ClusterConfig,
    survivors: &BTreeSet<u32>,
) {
    assert_successor(before, next);
    assert!(next.brokers.keys().eq(survivors), "exactly the survivors {survivors:?} remain");
    for (&partition, members) in &next.partitions {
        let earlier = before.members(partition).iter().map(|member| member.node);
        assert_eq!(
            BTreeSet::from_iter(members.iter().map(|member| member.node)),
            BTreeSet::from_iter(earlier.filter(|node| survivors.contains(node))),
            "partition {partition} keeps exactly its surviving replicas"
        );
    }
    let mut members = next.partitions.values().flatten().chain(&next.metadata);
    assert!(members.all(|it| it.state == MemberState::Active), "every surviving replica votes");
}

#[cfg(test)]
mod tests {
    use skep_broker_api::{BrokerEntry, active_members, check_invariants};
    use skep_cluster::forced_config;

    use super::*;

    #[test]
    fn each_invariant_of_a_forced_configuration_fires() {
        let brokers = (0..4).map(|id| (id, format!("b{id}:1"))).collect();
        let before = ClusterConfig::initial("c", &brokers, 2, 3).unwrap();
        let survivors = BTreeSet::from([0, 1]);
        let check = |change: fn(&mut ClusterConfig)| {
            let mut next = forced_config(&before, &survivors, 3, 1);
            change(&mut next);
            check_invariants(|| assert_forced(&before, &next, &survivors))
        };
        assert_eq!(check(|_| {}), Ok(()));
        let fires = |expected: &str, change| {
            let violation = check(change).unwrap_err().to_string();
            assert!(violation.contains(expected), "{violation}");
        };
        fires("version increases", |next| next.version = 1);
        fires("exactly the survivors", |next| {
            next.brokers.insert(2, BrokerEntry { address: "b2:1".to_owned() });
        });
        fires("partition 1 keeps", |next| next.members_mut(1).truncate(1));
        fires("partition 2 keeps", |next| *next.members_mut(2) = active_members(&[1, 0]));
        fires("replica votes", |next| next.members_mut(1)[0].state = MemberState::Joining);
    }
}
