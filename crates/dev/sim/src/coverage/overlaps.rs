//! Finds the pairs of activities that overlap in one run.
//!
//! A pair is reached when both are active while a leader has uncommitted rounds. An operation
//! becomes active only if its own partition has uncommitted rounds at the instant of its probe.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::time::Instant;

use super::{Activity, Pair};
use crate::fault::Fault;
use crate::life::Crash;
use crate::node_id::NodeId;
use crate::probe::{Hit, Probe};

/// How long an instantaneous event stays active: about one failover.
const EVENT_WINDOW: Duration = Duration::from_millis(250);

/// The overlaps of one run so far.
#[derive(Default)]
pub(crate) struct Overlaps {
    /// Partitions with uncommitted rounds, each with its leader.
    in_flight: BTreeSet<(u32, NodeId)>,
    active_until: BTreeMap<Activity, Instant>,
    reached: BTreeSet<Pair>,
}

impl Overlaps {
    pub(crate) fn observe(&mut self, hit: Hit) {
        if hit.probe == Probe::RoundsInFlight {
            if hit.value == 0 {
                self.in_flight.remove(&(hit.partition, hit.node));
            } else if self.in_flight.insert((hit.partition, hit.node)) {
                self.mark();
            }
        } else if let Some(operation) = Activity::of_probe(hit.probe)
            && self.in_flight.iter().any(|(partition, _)| *partition == hit.partition)
        {
            self.begin(operation, EVENT_WINDOW);
        }
    }

    /// A fault is injected for this long.
    pub(crate) fn fault(&mut self, fault: &Fault, lasting: Duration) {
        let is_event =
            matches!(fault, Fault::Reset { .. } | Fault::FailDisk { .. } | Fault::FlipBit { .. });
        if let Some(activity) = Activity::of_fault(fault) {
            self.begin(activity, if is_event { EVENT_WINDOW } else { lasting });
        }
    }

    /// A node has crashed or stopped.
    pub(crate) fn node_ended(&mut self, node: NodeId, how: Option<Crash>) {
        match how {
            Some(Crash::Kill) => self.begin(Activity::Kill, EVENT_WINDOW),
            Some(Crash::PowerLoss) => self.begin(Activity::PowerLoss, EVENT_WINDOW),
            None => {}
        }
        self.in_flight.retain(|(_, leader)| *leader != node);
    }

    /// All faults have ended early.
    pub(crate) fn heal(&mut self) {
        self.active_until.clear();
    }

    pub(crate) fn reached(&self) -> impl Iterator<Item = Pair> {
        self.reached.iter().copied()
    }

    fn begin(&mut self, activity: Activity, lasting: Duration) {
        let until = Instant::now() + lasting;
        let known = self.active_until.entry(activity).or_insert(until);
        *known = until.max(*known);
        self.mark();
    }

    fn mark(&mut self) {
        let now = Instant::now();
        self.active_until.retain(|_, until| now <= *until);
        if !self.in_flight.is_empty() && self.active_until.len() > 1 {
            let active: Vec<_> = self.active_until.keys().copied().collect();
            self.reached.extend(Pair::among(&active));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hit(probe: Probe, partition: u32, value: u64) -> Hit {
        Hit { probe, node: NodeId(0), partition, value }
    }

    #[tokio::test(start_paused = true)]
    async fn an_operation_counts_only_with_uncommitted_rounds_on_its_own_partition() {
        let mut overlaps = Overlaps::default();
        overlaps.observe(hit(Probe::RoundsInFlight, 1, 100));
        overlaps.observe(hit(Probe::MembershipCommitted, 2, 0));
        overlaps.observe(hit(Probe::CheckpointStored, 1, 0));
        overlaps.node_ended(NodeId(0), Some(Crash::Kill));
        overlaps.fault(&Fault::ExportOutage, 4 * EVENT_WINDOW);
        tokio::time::advance(2 * EVENT_WINDOW).await;
        overlaps.observe(hit(Probe::RoundsInFlight, 1, 100));
        assert!(overlaps.reached().eq([Pair(Activity::Checkpoint, Activity::Kill)]));
    }
}
