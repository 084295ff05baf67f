use skep_broker_api::{BrokerSelection, RefusalKind, TopologyChange, Zone};
use skep_env::{Random, SeededRandom};

use super::*;
use crate::metadata::planner::plan;

/// One letter for each broker; `-` names no zone.
fn zones(letters: &str) -> Zones {
    let zone = |letter: char| (letter != '-').then(|| letter.to_string().parse::<Zone>().unwrap());
    Zones((0..).zip(letters.chars().map(zone)).collect())
}

fn initial(brokers: usize, partitions: u32, replication_factor: u32) -> ClusterConfig {
    let brokers = (0..).take(brokers).map(|node| (node, format!("node-{node}:26502"))).collect();
    ClusterConfig::initial("test", &brokers, partitions, replication_factor).unwrap()
}

fn after(config: &ClusterConfig, wanted: &TopologyChange, zones: &Zones) -> ClusterConfig {
    plan(config, wanted, zones).unwrap().expected
}

fn is_safe(config: &ClusterConfig, zones: &Zones) -> bool {
    zones.critical(config).values().all(Vec::is_empty)
}

#[test]
fn a_name_is_a_label_value() {
    assert_eq!("eu-west-1a".parse::<Zone>().unwrap().as_str(), "eu-west-1a");
    for wrong in ["", "a b", "a\nb", "zoné", "a,b", &"z".repeat(64)] {
        let error = wrong.parse::<Zone>().unwrap_err();
        assert!(error.contains("1 to 63") && !error.contains('\n'), "{error}");
    }
}

#[test]
fn a_quorum_in_one_zone_is_reported_until_the_replicas_are_spread() {
    let (config, zones) = (initial(6, 6, 3), zones("aabbcc"));
    let report = zones.report(&config);
    assert_eq!(
        report["zones"][0],
        json!({ "name": "a", "brokers": [0, 1], "criticalPartitions": [1, 6] })
    );
    assert_eq!(
        report["warnings"][0],
        "without zone a, partitions [1, 6] would have no quorum; spread the replicas with PATCH \
         /actuator/cluster and the body {}"
    );
    let spread = after(&config, &TopologyChange::SAME_SHAPE, &zones);
    assert_eq!(zones.warnings(&spread), Vec::<String>::new());
    assert_eq!(plan(&spread, &TopologyChange::SAME_SHAPE, &zones).unwrap().operations, []);
}

#[test]
fn warnings_name_what_no_placement_can_repair() {
    for (letters, factor) in [("aabb", 3), ("aaa", 3), ("abc", 2), ("abc", 1), ("aabbcc", 4)] {
        let zones = zones(letters);
        let config = after(&initial(letters.len(), 6, factor), &TopologyChange::SAME_SHAPE, &zones);
        let warnings = zones.warnings(&config);
        assert!(!warnings.is_empty(), "{letters}");
        assert!(warnings.iter().all(|it| it.contains("three zones")), "{warnings:?}");
    }
    let warnings = zones("a-c").warnings(&initial(4, 1, 3));
    assert!(warnings[0].starts_with("brokers [1] name no zone"), "{warnings:?}");
    assert!(warnings[1].starts_with("the zones of brokers [3] are unknown"), "{warnings:?}");
    assert_eq!(zones("---").report(&initial(3, 1, 1)), json!({ "zones": [], "warnings": [] }));
}

#[test]
fn the_metadata_group_shrinks_if_only_that_survives_a_zone() {
    for (letters, voters) in [("aabc", 3), ("aaaabc", 3), ("aaabbbccc", 5), ("aabb", 4)] {
        let zones = zones(letters);
        let config = after(&initial(letters.len(), 3, 3), &TopologyChange::SAME_SHAPE, &zones);
        assert_eq!(config.metadata.len(), voters, "{letters}");
        assert_eq!(is_safe(&config, &zones), letters != "aabb", "{letters}");
    }
}

#[test]
fn a_broker_whose_zone_is_unknown_gets_no_replicas() {
    let config = initial(3, 3, 3);
    let brokers = Some(BrokerSelection::Count(4));
    let grow = TopologyChange::Shape { brokers, partition_count: None, replication_factor: None };
    for wanted in [grow, TopologyChange::AddBroker(3)] {
        let refusal = plan(&config, &wanted, &zones("abc")).unwrap_err();
        assert_eq!(refusal.kind, RefusalKind::Unavailable);
        assert!(refusal.reason.contains("brokers [3]"), "{refusal}");
        assert!(plan(&config, &wanted, &zones("---")).is_ok(), "without zones it may start later");
    }
    assert!(plan(&initial(4, 3, 3), &TopologyChange::RemoveBroker(3), &zones("abc")).is_ok());
}

#[test]
fn every_change_keeps_a_quorum_outside_each_of_three_zones() {
    let random = SeededRandom::new(31);
    // Brokers 0 to 2 stay, so there are always three zones.
    let mut removed = 0;
    for _ in 0..60 {
        let others = (0..9).map(|_| ['a', 'b', 'c', 'd', '-'][random.below(5) as usize]);
        let zones = zones(&"abc".chars().chain(others).collect::<String>());
        let first = initial(3 + random.below(6) as usize, 1 + random.below(9) as u32, 3);
        let mut config = after(&first, &TopologyChange::SAME_SHAPE, &zones);
        for _ in 0..6 {
            assert!(is_safe(&config, &zones), "{zones:?} {config:?}");
            let broker = 3 + random.below(9) as u32;
            let wanted = match (random.below(2), config.brokers.contains_key(&broker)) {
                (0, true) => TopologyChange::RemoveBroker(broker),
                (0, false) => TopologyChange::AddBroker(broker),
                _ => TopologyChange::Shape {
                    brokers: Some(BrokerSelection::Count(3 + random.below(9) as u32)),
                    partition_count: Some(config.partition_count + random.below(3) as u32),
                    replication_factor: None,
                },
            };
            removed += usize::from(matches!(wanted, TopologyChange::RemoveBroker(_)));
            config = after(&config, &wanted, &zones);
        }
    }
    assert!(removed > 20);
}

#[test]
fn responses_name_the_zones_of_brokers() {
    let mut response = json!({ "brokers": [{ "id": 0 }, { "id": 1 }], "version": 1 });
    zones("a-").annotate(&mut response);
    assert_eq!(
        response,
        json!({ "brokers": [{ "id": 0, "zone": "a" }, { "id": 1 }], "version": 1 })
    );
}
