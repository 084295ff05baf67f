//! Placement across zones.
//!
//! Zones come first: a zone has two replicas of a partition more than another only if every broker of the other has one.
//! Among those placements, augmenting paths find the best balance of replicas over brokers, as in a flow network. A broker
//! without a zone is a zone of its own.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use skep_broker_api::Placement;
use skep_broker_api::limits::METADATA_VOTERS_MAX;
use skep_protocol::PartitionId;

use crate::limits::METADATA_VOTERS_FEW;
use crate::metadata::placement::{Draft, chain, rebalanced};
use crate::metadata::zones::Zones;

/// How many replicas of one partition each zone may have.
pub struct ZoneSpread {
    replicas: usize,
    /// The index of each broker's zone in `quotas`.
    zone_of: BTreeMap<u32, usize>,
    quotas: Vec<Quota>,
}

struct Quota {
    min: usize,
    max: usize,
}

impl ZoneSpread {
    /// The even spread of so many replicas over these brokers.
    pub fn new(zones: &Zones, nodes: &[u32], replicas: usize) -> Self {
        let (mut indexes, mut zone_of, mut sizes) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
        for &node in nodes {
            let index = *indexes.entry(zones.of(node).ok_or(node)).or_insert_with(|| {
                sizes.push(0);
                sizes.len() - 1
            });
            sizes[index] += 1;
            zone_of.insert(node, index);
        }
        let replicas = replicas.min(nodes.len());
        let room = |level: usize| sizes.iter().map(|size| level.min(*size)).sum::<usize>();
        let level = (1..replicas).find(|level| room(*level) >= replicas).unwrap_or(replicas.max(1));
        let quota = |size: &usize| Quota { min: (level - 1).min(*size), max: level.min(*size) };
        Self { replicas, zone_of, quotas: sizes.iter().map(quota).collect() }
    }

    /// The size of the metadata group on these brokers: smaller than usual, if only that survives the loss of a zone.
    pub(crate) fn metadata_voters(zones: &Zones, nodes: &[u32]) -> usize {
        let survives = |voters| Self::new(zones, nodes, voters).survives_a_zone();
        let is_better = !survives(METADATA_VOTERS_MAX) && survives(METADATA_VOTERS_FEW);
        if is_better { METADATA_VOTERS_FEW } else { METADATA_VOTERS_MAX }
    }

    /// Whether every zone has less than half of the replicas.
    pub(crate) fn survives_a_zone(&self) -> bool {
        self.quotas.iter().all(|quota| 2 * quota.max < self.replicas)
    }

    /// Whether zones can rule out a placement: there are several, and some brokers share one.
    pub fn is_constraining(&self) -> bool {
        (2..self.zone_of.len()).contains(&self.quotas.len())
    }

    /// The evenly spread placement that is near the current one.
    pub(crate) fn place(&self, current: &Placement, partitions: u32) -> Placement {
        let nodes: Vec<u32> = self.zone_of.keys().copied().collect();
        if !self.is_constraining() {
            let replicas = u32::try_from(self.replicas).unwrap_or(u32::MAX);
            return rebalanced(current, &nodes, partitions, replicas);
        }
        let mut draft = Draft::new(current, &nodes, partitions);
        for partition in 1..=partitions {
            while let Some(node) = self.surplus(&draft, partition) {
                draft.remove(partition, node);
            }
        }
        for partition in 1..=partitions {
            while let Some(node) = self.candidate(&draft, partition) {
                draft.add(partition, node);
            }
        }
        while let Some(moves) = self.augmenting_path(&draft, current) {
            for (partition, from, to) in moves {
                draft.remove(partition, from);
                draft.add(partition, to);
            }
        }
        draft.balance_rank(0);
        draft.balance_rank(1);
        draft.placement
    }

    /// The replicas in each zone.
    fn counts<'a>(&self, members: impl IntoIterator<Item = &'a u32>) -> Vec<usize> {
        let mut counts = vec![0; self.quotas.len()];
        for zone in members.into_iter().filter_map(|node| self.zone_of.get(node)) {
            counts[*zone] += 1;
        }
        counts
    }

    /// Whether these members are an even spread, or can be completed to one.
    fn fits<'a>(&self, members: impl IntoIterator<Item = &'a u32>) -> bool {
        let counts = self.counts(members);
        let zones = || counts.iter().zip(&self.quotas);
        zones().all(|(count, quota)| *count <= quota.max)
            && zones().map(|(count, quota)| quota.min.max(*count)).sum::<usize>() <= self.replicas
    }

    /// A replica to remove: from a zone above its maximum if there is one, and from the most loaded broker.
    fn surplus(&self, draft: &Draft, partition: PartitionId) -> Option<u32> {
        let members = draft.placement.get(&partition).filter(|members| !self.fits(*members))?;
        let counts = self.counts(members);
        members.iter().copied().max_by_key(|node| {
            let zone = self.zone_of[node];
            let (count, quota) = (counts[zone], &self.quotas[zone]);
            (count > quota.max, count > quota.min, draft.load(*node))
        })
    }

    /// The emptiest broker that may get a replica that the partition lacks.
    fn candidate(&self, draft: &Draft, partition: PartitionId) -> Option<u32> {
        let members = draft.placement.get(&partition)?;
        let is_free =
            |node: &u32| !members.contains(node) && self.fits(members.iter().chain([node]));
        draft.loads.keys().copied().filter(is_free).min_by_key(|node| draft.load(*node))
    }

    /// A shortest chain of moves (partition, from, to) that takes a replica from a broker to one with at least two fewer.
    /// Because it has no shortcut, two of its moves in one partition fit together.
    fn augmenting_path(
        &self,
        draft: &Draft,
        current: &Placement,
    ) -> Option<Vec<(PartitionId, u32, u32)>> {
        let mut by_load: Vec<u32> = draft.loads.keys().copied().collect();
        by_load.sort_by_key(|node| draft.load(*node));
        // Brokers that a failed search from a more loaded broker has visited cannot help a less loaded one.
        let mut visited = BTreeSet::new();
        for &source in by_load.iter().rev() {
            if !visited.insert(source) {
                continue;
            }
            let mut reached = BTreeMap::new();
            let mut open = VecDeque::from([source]);
            while let Some(from) = open.pop_front() {
                let held = held_by(draft, current, from);
                for &to in &by_load {
                    let allows = |(_, members): &&(&PartitionId, &Vec<u32>)| {
                        let staying = members.iter().filter(|node| **node != from);
                        !members.contains(&to) && self.fits(staying.chain([&to]))
                    };
                    if visited.contains(&to) {
                        continue;
                    }
                    let Some((partition, _)) = held.iter().find(allows) else { continue };
                    visited.insert(to);
                    reached.insert(to, (**partition, from));
                    if draft.load(to) + 2 <= draft.load(source) {
                        let step =
                            |(partition, to): (PartitionId, u32)| (partition, reached[&to].1, to);
                        return Some(chain(&reached, source, to).into_iter().map(step).collect());
                    }
                    open.push_back(to);
                }
            }
        }
        None
    }
}

/// The partitions that a draft gives to a broker. Those that it does not have yet come first: moving them copies no data.
fn held_by<'a>(
    draft: &'a Draft,
    current: &Placement,
    node: u32,
) -> Vec<(&'a PartitionId, &'a Vec<u32>)> {
    let mut held: Vec<_> = draft.placement.iter().filter(|(_, it)| it.contains(&node)).collect();
    held.sort_by_key(|(id, _)| Reverse(current.get(*id).is_none_or(|it| !it.contains(&node))));
    held
}
