use skep_broker_api::round_robin;
use skep_env::{Random, SeededRandom};

use super::*;
use crate::metadata::placement::tests::{moved, spread as imbalance};

/// A cluster and the sizes that are wanted of it.
#[derive(Debug)]
struct Case {
    zones: Zones,
    nodes: Vec<u32>,
    partitions: u32,
    replicas: usize,
}

impl Case {
    fn new(zones: &[u32], partitions: u32, replicas: usize) -> Self {
        let zone = |number: &u32| (*number > 0).then(|| format!("z{number}").parse().unwrap());
        let zones = Zones((0..).zip(zones.iter().map(zone)).collect());
        Self { nodes: zones.0.keys().copied().collect(), zones, partitions, replicas }
    }

    /// Uneven zones, and some brokers without one.
    fn random(random: &SeededRandom, brokers_max: u64, partitions_max: u64) -> Self {
        let count = 2 + random.below(4);
        let zones: Vec<u32> =
            (0..=random.below(brokers_max)).map(|_| random.below(count) as u32).collect();
        let replicas = 1 + random.below(zones.len().min(7) as u64) as usize;
        Self::new(&zones, 1 + random.below(partitions_max) as u32, replicas)
    }

    fn place(&self, current: &Placement) -> Placement {
        ZoneSpread::new(&self.zones, &self.nodes, self.replicas).place(current, self.partitions)
    }

    fn first(&self) -> Placement {
        round_robin(&self.nodes, self.partitions, self.replicas as u32)
    }

    fn in_zone_of(&self, node: u32, members: &[u32]) -> usize {
        let zone = |node| self.zones.of(node).ok_or(node);
        members.iter().filter(|other| zone(**other) == zone(node)).count()
    }

    /// No replica could go to a zone that has two fewer.
    fn is_even(&self, members: &[u32]) -> bool {
        let most = members.iter().map(|node| self.in_zone_of(*node, members)).max().unwrap();
        let mut free = self.nodes.iter().filter(|node| !members.contains(node));
        free.all(|node| self.in_zone_of(*node, members) + 1 >= most)
    }

    /// Every set of brokers that a partition could have.
    fn subsets(&self) -> Vec<Vec<u32>> {
        let subset =
            |bits: u32| self.nodes.iter().copied().filter(|it| bits >> it & 1 == 1).collect();
        let all = 0..1_u32 << self.nodes.len();
        all.filter(|bits| bits.count_ones() as usize == self.replicas).map(subset).collect()
    }

    fn survives(&self, members: &[u32]) -> bool {
        members.iter().all(|node| 2 * self.in_zone_of(*node, members) < members.len())
    }

    #[track_caller]
    fn check(&self, placement: &Placement) {
        assert!(placement.keys().copied().eq(1..=self.partitions));
        for members in placement.values() {
            let distinct: BTreeSet<_> = members.iter().collect();
            assert_eq!((distinct.len(), members.len()), (self.replicas, self.replicas), "{self:?}");
            assert!(self.is_even(members), "{self:?} {placement:?}");
        }
        let leaders = placement.values().map(|members| members[0]);
        assert!(imbalance(&self.nodes, leaders) <= 1, "leaders of {self:?} {placement:?}");
    }
}

fn sum_of_squares(loads: &[usize]) -> usize {
    loads.iter().map(|load| load * load).sum()
}

#[test]
fn no_placement_survives_more_or_is_balanced_better() {
    let random = SeededRandom::new(21);
    for _ in 0..400 {
        let case = Case::random(&random, 6, 4);
        let placement = case.place(&case.first());
        case.check(&placement);
        let subsets = case.subsets();
        let can_survive = subsets.iter().any(|members| case.survives(members));
        assert!(placement.values().all(|it| case.survives(it) == can_survive), "{case:?}");
        let spread = ZoneSpread::new(&case.zones, &case.nodes, case.replicas);
        assert_eq!(spread.survives_a_zone(), can_survive, "{case:?}");

        let with = |loads: &Vec<usize>, members: &Vec<u32>| {
            let mut loads = loads.clone();
            members.iter().for_each(|node| loads[*node as usize] += 1);
            loads
        };
        let empty = vec![0; case.nodes.len()];
        let even: Vec<_> = subsets.iter().filter(|members| case.is_even(members)).collect();
        let mut possible = BTreeSet::from([empty.clone()]);
        for _ in 0..case.partitions {
            let next = possible.iter().flat_map(|loads| even.iter().map(|it| with(loads, it)));
            possible = next.collect();
        }
        let loads = placement.values().fold(empty, |loads, members| with(&loads, members));
        let best = possible.iter().map(|loads| sum_of_squares(loads)).min();
        assert_eq!(Some(sum_of_squares(&loads)), best, "{case:?} {placement:?}");
    }
}

#[test]
fn random_changes_stay_spread_and_a_second_run_moves_nothing() {
    let random = SeededRandom::new(22);
    for _ in 0..100 {
        let mut placement = Placement::new();
        for _ in 0..5 {
            let mut case = Case::random(&random, 14, 24);
            case.partitions = case.partitions.max(placement.len() as u32);
            placement = case.place(&placement);
            case.check(&placement);
            assert_eq!(case.place(&placement), placement, "{case:?}");
        }
    }
}

#[test]
fn equal_zones_balance_replicas_with_few_moves() {
    for (per_zone, partitions) in [(2, 6), (2, 7), (3, 12), (10, 128)] {
        let zones: Vec<u32> = (0..3 * per_zone).map(|node| 1 + node / per_zone).collect();
        let case = Case::new(&zones, partitions, 3);
        let (before, after) = (case.first(), case.place(&case.first()));
        case.check(&after);
        assert!(imbalance(&case.nodes, after.values().flatten().copied()) <= 1, "{after:?}");
        let zones_of =
            |members: &Vec<u32>| members.iter().map(|it| it / per_zone).collect::<BTreeSet<_>>();
        let needed: usize = before.values().map(|members| 3 - zones_of(members).len()).sum();
        assert!(moved(&before, &after) <= needed + needed / 5, "{needed}: {before:?} {after:?}");

        let grown = Case::new(&[zones, vec![1, 2, 3]].concat(), partitions, 3);
        let larger = grown.place(&after);
        grown.check(&larger);
        let on_new = larger.values().flatten().filter(|node| **node >= 3 * per_zone).count();
        assert_eq!(moved(&after, &larger), on_new, "replicas move only to the new brokers");
    }
}

#[test]
fn without_zones_that_constrain_the_placement_is_the_usual_one() {
    let random = SeededRandom::new(23);
    for _ in 0..100 {
        let Case { nodes, partitions, replicas, .. } = Case::random(&random, 9, 20);
        let before = round_robin(&[0, 1, 2, 3], partitions, 3);
        let usual = rebalanced(&before, &nodes, partitions, replicas as u32);
        let distinct = nodes.iter().map(|node| node + 1).collect();
        for zones in [vec![0; nodes.len()], vec![1; nodes.len()], distinct] {
            assert_eq!(Case::new(&zones, partitions, replicas).place(&before), usual);
        }
    }
}
