//! Replica placement.
//!
//! A new cluster is filled round-robin. Later changes move as few replicas as the balance allows. Each partition is on
//! distinct brokers, and any two brokers differ by at most one in their numbers of replicas and of preferred leaders.
//! With zones, see `spread`.

mod spread;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};

use skep_broker_api::Placement;
use skep_protocol::PartitionId;

pub use spread::ZoneSpread;

/// The placement on these brokers that is nearest to the current one.
#[must_use]
pub(crate) fn rebalanced(
    current: &Placement,
    nodes: &[u32],
    partitions: u32,
    replication_factor: u32,
) -> Placement {
    let mut draft = Draft::new(current, nodes, partitions);
    draft.trim(replication_factor as usize);
    draft.fill((replication_factor as usize).min(nodes.len()));
    draft.balance_load();
    draft.balance_rank(0);
    draft.balance_rank(1);
    draft.placement
}

/// A placement under construction.
struct Draft {
    placement: Placement,
    loads: BTreeMap<u32, usize>,
}

impl Draft {
    /// Starts from the current placement, without the brokers that leave.
    fn new(current: &Placement, nodes: &[u32], partitions: u32) -> Self {
        let mut loads: BTreeMap<u32, usize> = nodes.iter().map(|node| (*node, 0)).collect();
        let mut placement = Placement::new();
        for partition in 1..=partitions {
            let members = current.get(&partition).map_or(&[][..], Vec::as_slice);
            let stay = members.iter().copied().filter(|node| loads.contains_key(node));
            placement.insert(partition, stay.collect());
        }
        for node in placement.values().flatten() {
            *loads.entry(*node).or_default() += 1;
        }
        Self { placement, loads }
    }

    fn load(&self, node: u32) -> usize {
        self.loads.get(&node).copied().unwrap_or(0)
    }

    /// Removes surplus replicas from the most loaded brokers.
    fn trim(&mut self, replicas: usize) {
        let partitions: Vec<PartitionId> = self.placement.keys().copied().collect();
        for partition in partitions {
            while let Some(node) = self.fullest_beyond(partition, replicas) {
                self.remove(partition, node);
            }
        }
    }

    fn fullest_beyond(&self, partition: PartitionId, replicas: usize) -> Option<u32> {
        let members = self.placement.get(&partition)?;
        if members.len() <= replicas {
            return None;
        }
        // On a tie, the replica with the lowest priority is removed.
        members.iter().copied().max_by_key(|node| self.load(*node))
    }

    /// Adds the missing replicas of each partition on the least loaded brokers. Ties go to the lowest broker id.
    fn fill(&mut self, replicas: usize) {
        let partitions: Vec<PartitionId> = self.placement.keys().copied().collect();
        for partition in partitions {
            while self.placement.get(&partition).is_some_and(|members| members.len() < replicas) {
                let Some(node) = self.emptiest_for(partition) else { return };
                self.add(partition, node);
            }
        }
    }

    fn emptiest_for(&self, partition: PartitionId) -> Option<u32> {
        let members = self.placement.get(&partition)?;
        let free = self.loads.keys().copied().filter(|node| !members.contains(node));
        free.min_by_key(|node| (self.load(*node), *node))
    }

    fn add(&mut self, partition: PartitionId, node: u32) {
        self.placement.entry(partition).or_default().push(node);
        *self.loads.entry(node).or_default() += 1;
    }

    fn remove(&mut self, partition: PartitionId, node: u32) {
        if let Some(members) = self.placement.get_mut(&partition) {
            members.retain(|member| *member != node);
        }
        if let Some(load) = self.loads.get_mut(&node) {
            *load -= 1;
        }
    }

    /// Moves replicas from the fullest broker to the emptiest until they are at most one apart.
    fn balance_load(&mut self) {
        loop {
            let fullest = self.loads.iter().max_by_key(|(_, load)| **load);
            let emptiest = self.loads.iter().min_by_key(|(_, load)| **load);
            let (Some((&from, &most)), Some((&to, &least))) = (fullest, emptiest) else { return };
            if most <= least + 1 {
                return;
            }
            // The fuller one has more partitions, so one of them is not on the other.
            let movable = self
                .placement
                .iter()
                .find(|(_, members)| members.contains(&from) && !members.contains(&to));
            let Some((&partition, _)) = movable else { return };
            self.remove(partition, from);
            self.add(partition, to);
        }
    }

    /// Balances how often each broker has this rank in the priority order, by swaps with lower ranks. If the replica
    /// counts are balanced, the first rank can always be balanced too.
    fn balance_rank(&mut self, rank: usize) {
        loop {
            let mut counts: BTreeMap<u32, usize> =
                self.loads.keys().map(|node| (*node, 0)).collect();
            for node in self.placement.values().filter_map(|members| members.get(rank)) {
                *counts.entry(*node).or_default() += 1;
            }
            let Some(path) = self.exchange_path(rank, &counts) else { return };
            for (partition, node) in path {
                self.promote(partition, rank, node);
            }
        }
    }

    /// The shortest chain of promotions that moves this rank from one broker to another that has it at least two times
    /// fewer.
    fn exchange_path(
        &self,
        rank: usize,
        counts: &BTreeMap<u32, usize>,
    ) -> Option<Vec<(PartitionId, u32)>> {
        let mut sources: Vec<u32> = counts.keys().copied().collect();
        sources.sort_by_key(|node| std::cmp::Reverse(counts.get(node).copied()));
        for source in sources {
            let most = counts.get(&source).copied().unwrap_or(0);
            // Breadth-first search: each broker that was reached, with the partition and the broker that led to it.
            let mut reached: BTreeMap<u32, (PartitionId, u32)> = BTreeMap::new();
            let mut open = VecDeque::from([source]);
            while let Some(node) = open.pop_front() {
                if counts.get(&node).is_some_and(|count| count + 2 <= most) {
                    return Some(chain(&reached, source, node));
                }
                for (partition, members) in &self.placement {
                    if members.get(rank) != Some(&node) {
                        continue;
                    }
                    for lower in members.iter().skip(rank + 1) {
                        if *lower != source && !reached.contains_key(lower) {
                            reached.insert(*lower, (*partition, node));
                            open.push_back(*lower);
                        }
                    }
                }
            }
        }
        None
    }

    /// Moves a broker up to this rank; those in between move down.
    fn promote(&mut self, partition: PartitionId, rank: usize, node: u32) {
        let Some(members) = self.placement.get_mut(&partition) else { return };
        members.retain(|member| *member != node);
        members.insert(rank.min(members.len()), node);
    }
}

/// The promotions from `source` to `target`, in the order of the chain.
fn chain(
    reached: &BTreeMap<u32, (PartitionId, u32)>,
    source: u32,
    target: u32,
) -> Vec<(PartitionId, u32)> {
    let mut path = Vec::new();
    let mut node = target;
    while node != source {
        let Some((partition, from)) = reached.get(&node) else { break };
        path.push((*partition, node));
        node = *from;
    }
    path.reverse();
    path
}
