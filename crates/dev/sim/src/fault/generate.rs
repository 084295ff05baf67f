//! Random schedules of faults, by swarm testing: each seed enables a random subset of the kinds.
//!
//! With every kind enabled in every run, faults mask each other and no kind is ever frequent.

use skep_random::Chance;

use super::mistakes::add_mistakes;
use super::operations::{add_backups, scaling};
use super::{Fault, Planned};
use crate::probe::Probe;
use crate::scenario::Shape;
use crate::seeds::{Seeds, time_below};

/// Faults of a run, at most.
const FAULTS_MAX: usize = 12;
/// Longest fault, in milliseconds.
pub(super) const FAULT_MS_MAX: u64 = 4_000;
/// Steps until a crash at a step, at most: about a second of a busy node.
const STEPS_MAX: usize = 2_000;
/// Upper bounds of the steps between a probe and its crash: at once, within the next write, within
/// the next commit.
const STEPS_AFTER_PROBE: [usize; 3] = [1, 8, 60];
/// Largest jump of a clock, in milliseconds: the checker of timers allows for it.
const JUMP_MS_MAX: usize = 3_000;
/// Chance that a run enables a kind of fault, in percent; each run draws one of these.
const ENABLED_PERCENTS: [usize; 4] = [20, 40, 60, 100];
/// Runs without faults, in percent: what fails there fails without them.
const CALM_PERCENT: usize = 5;
/// Runs with replicas in which the data of one node may be damaged, in percent.
const DAMAGE_PERCENT: usize = 40;
/// Runs in which the cluster is scaled, in percent.
const SCALING_PERCENT: usize = 35;
/// The same with one replica, where a move leaves no second copy to repair from.
const SINGLE_REPLICA_SCALING_PERCENT: usize = 85;
/// Runs in which backups are taken, in percent.
const BACKUPS_PERCENT: usize = 16;
/// Runs with a view in which SQLite gets IO errors, in percent.
const VIEW_ERRORS_PERCENT: usize = 20;
/// Faults that wait for a probe, in percent.
const AIMED_PERCENT: usize = 35;
/// Faults that begin together with an earlier one, in percent. Independent times rarely overlap.
const CORRELATED_PERCENT: usize = 40;
/// Longest delay between two such faults, in milliseconds.
const CORRELATED_MS_MAX: u64 = 30;

/// Makes a fault of one kind; nothing when the run cannot have it.
type Kind = fn(&mut Maker) -> Option<Fault>;

/// Every kind of fault with its weight.
const KINDS: [(usize, Kind); 24] = [
    (3, |it| Some(Fault::Kill { node: it.node() })),
    (3, |it| Some(Fault::PowerLoss { node: it.broker() })),
    (1, |_| Some(Fault::Blackout)),
    (3, |it| {
        let steps = it.up_to(STEPS_MAX);
        Some(Fault::CrashAtStep { node: it.broker(), steps, power: it.chance.percent(60) })
    }),
    (8, |it| {
        let (probe, most) = (it.target().1, it.chance.pick(&STEPS_AFTER_PROBE));
        Some(Fault::CrashAtProbe { probe, steps: it.up_to(most), power: it.chance.percent(50) })
    }),
    (3, |it| Some(Fault::Pause { node: it.node() })),
    (2, |it| Some(Fault::Isolate { node: it.broker(), lose: it.loses() })),
    (2, |it| it.two().map(|(one, other)| Fault::Cut { one, other, lose: it.loses() })),
    (3, |it| it.two().map(|(from, to)| Fault::CutOneWay { from, to, lose: it.loses() })),
    (3, |it| Some(it.bad_network())),
    (2, |it| it.two().map(|(from, to)| Fault::SlowLink { from, to, extra_ms: it.up_to(300) })),
    (2, |it| it.two().map(|(one, other)| Fault::Reset { one, other })),
    (2, |it| {
        let longest_ms = it.chance.pick(&[200, 200, 2_500]);
        Some(Fault::SlowDisk { node: it.broker(), sync_ms: it.up_to(longest_ms) })
    }),
    (2, |it| Some(Fault::FullDisk { node: it.broker(), room: it.up_to(200_000) })),
    (2, |it| {
        Some(Fault::FailDisk { node: it.broker(), nth: it.up_to(20), sync: it.chance.percent(50) })
    }),
    (3, |it| it.victim.map(|node| Fault::FlipBit { node })),
    (4, |it| it.victim.map(|node| Fault::Wipe { node })),
    // A broker that joins has witnessed nothing.
    (6, |it| {
        it.victim
            .filter(|_| !it.planned.iter().any(|it| it.fault.scales()))
            .map(|node| Fault::Rollback { node })
    }),
    (3, |it| it.victim.filter(|_| it.shape.view).map(|node| Fault::DamageView { node })),
    (2, |it| Some(Fault::ClockJump { node: it.broker(), by_ms: it.signed(JUMP_MS_MAX) })),
    (1, |it| Some(Fault::ClockDrift { node: it.broker(), ppm: it.signed(100_000) })),
    (2, |_| Some(Fault::RollingRestart)),
    (3, |it| (it.shape.replication_factor > 1).then_some(Fault::Rebalance)),
    (4, |it| it.shape.export.then_some(Fault::ExportOutage)),
];

/// Operations and faults for a run of this length.
#[must_use]
pub fn generate(seed: u64, shape: &Shape, duration_ms: u64) -> Vec<Planned> {
    let mut chance = Seeds::new(seed).part("swarm").chance();
    let has_victim = shape.replication_factor >= 2 && chance.percent(DAMAGE_PERCENT);
    let victim = has_victim.then(|| below(&mut chance, shape.brokers));
    let is_cluster = shape.brokers > 1 || shape.gateways > 0;
    let scaling_percent = if shape.replication_factor == 1 {
        SINGLE_REPLICA_SCALING_PERCENT
    } else {
        SCALING_PERCENT
    };
    let mut planned = Vec::new();
    if is_cluster && chance.percent(scaling_percent) {
        planned = scaling(&mut chance, shape, duration_ms, has_victim);
    }
    if chance.percent(BACKUPS_PERCENT) {
        add_backups(seed, duration_ms, &mut planned);
    }
    if !chance.percent(CALM_PERCENT) {
        let mut maker = Maker { chance, shape: *shape, duration_ms, victim, planned };
        maker.add_faults();
        if shape.view && maker.chance.percent(VIEW_ERRORS_PERCENT) {
            maker.add_view_errors();
        }
        planned = maker.planned;
        add_mistakes(seed, shape, duration_ms, &mut planned);
    }
    planned.sort_by_key(|planned| planned.at_ms);
    planned
}

pub(super) fn below(chance: &mut Chance, end: u32) -> u32 {
    u32::try_from(chance.below(end.max(1) as usize)).unwrap_or(0)
}

/// The probes that an operation leads to.
fn probes_of(fault: &Fault) -> &'static [Probe] {
    use Probe::{
        BackupCut, Handover, HistoryFetched, MembershipApplied, MembershipCommitted, Reconfiguring,
        SnapshotInstalled, SnapshotReceived, SnapshotSending,
    };
    match fault {
        Fault::Backup => &[BackupCut, BackupCut],
        Fault::Rebalance | Fault::RollingRestart => &[Handover],
        Fault::Wipe { .. } => &[SnapshotSending, SnapshotInstalled, HistoryFetched],
        _ if fault.scales() => &[
            Reconfiguring,
            MembershipApplied,
            MembershipCommitted,
            MembershipCommitted,
            SnapshotReceived,
            SnapshotInstalled,
        ],
        _ => &[],
    }
}

struct Maker {
    chance: Chance,
    shape: Shape,
    duration_ms: u64,
    /// The only node whose data may be damaged.
    victim: Option<u32>,
    planned: Vec<Planned>,
}

impl Maker {
    fn add_faults(&mut self) {
        let percent = self.chance.pick(&ENABLED_PERCENTS);
        let enabled = KINDS.into_iter().filter(|_| self.chance.percent(percent));
        let enabled = enabled.flat_map(|(weight, kind)| std::iter::repeat_n(kind, weight));
        let enabled: Vec<Kind> = enabled.collect();
        for _ in 0..1 + self.chance.below(FAULTS_MAX) {
            if let Some(fault) = self.chance.pick_any(enabled.iter()).and_then(|kind| kind(self)) {
                self.schedule(fault);
            }
        }
    }

    /// They damage no data, so they may hit every replica.
    fn add_view_errors(&mut self) {
        for _ in 0..self.up_to(4) {
            let (after, count) =
                (self.chance.pick(&[0, 1, 4, 16]), self.chance.pick(&[1, 2, 8, 1_000]));
            let fault = Fault::FailView {
                node: self.broker(),
                after,
                count,
                write: self.chance.percent(40),
            };
            self.schedule(fault);
        }
    }

    fn schedule(&mut self, fault: Fault) {
        let (mut at_ms, mut after) = (time_below(&mut self.chance, self.duration_ms), None);
        if self.chance.percent(CORRELATED_PERCENT)
            && let Some(other) = self.chance.pick_any(self.planned.iter())
        {
            let delay_ms = time_below(&mut self.chance, CORRELATED_MS_MAX);
            (at_ms, after) = ((other.at_ms + delay_ms).min(self.duration_ms), other.after);
        } else if self.chance.percent(AIMED_PERCENT) {
            let (from_ms, probe) = self.target();
            (at_ms, after) = (from_ms, Some(probe));
        } else if let Fault::CrashAtProbe { probe, .. } = fault
            && let Some(cause) =
                self.planned.iter().find(|it| probes_of(&it.fault).contains(&probe))
        {
            at_ms = cause.at_ms;
        }
        // Short ones are likelier: they overlap with elections and retries.
        let longest = time_below(&mut self.chance, FAULT_MS_MAX) + 1;
        let for_ms = (20 + time_below(&mut self.chance, longest)).min(self.duration_ms - at_ms);
        self.planned.push(Planned { at_ms, after, for_ms, fault });
    }

    /// A probe that this run is likely to reach, and the time from which on to wait for it.
    fn target(&mut self) -> (u64, Probe) {
        use Probe::{CheckpointStored, CheckpointWritten, Elected, SnapshotInstalled};
        let any_ms = time_below(&mut self.chance, self.duration_ms);
        let mut targets = vec![(any_ms, CheckpointWritten), (any_ms, CheckpointStored)];
        targets.extend([(any_ms / 2, Elected), (any_ms / 2, SnapshotInstalled)]);
        targets.extend([(any_ms / 2, Probe::Quiesced), (any_ms / 2, Probe::Woken)]);
        targets.push((any_ms / 2, Probe::HistoryChunk));
        for planned in &self.planned {
            targets.extend(probes_of(&planned.fault).iter().map(|probe| (planned.at_ms, *probe)));
        }
        self.chance.pick(&targets)
    }

    fn up_to(&mut self, most: usize) -> u64 {
        1 + self.chance.below(most) as u64
    }

    fn signed(&mut self, most: usize) -> i64 {
        self.up_to(most).cast_signed() * self.chance.pick(&[1, -1])
    }

    /// Whether a cut drops frames instead of holding them.
    fn loses(&mut self) -> bool {
        self.chance.percent(40)
    }

    fn broker(&mut self) -> u32 {
        below(&mut self.chance, self.shape.brokers)
    }

    /// Brokers mostly, sometimes a gateway.
    fn node(&mut self) -> u32 {
        if self.shape.gateways > 0 && self.chance.percent(15) {
            crate::NodeId::gateway(below(&mut self.chance, self.shape.gateways)).0
        } else {
            self.broker()
        }
    }

    /// Two different nodes; nothing when a few draws find no second one.
    fn two(&mut self) -> Option<(u32, u32)> {
        let one = self.node();
        (0..4).map(|_| self.node()).find(|other| *other != one).map(|other| (one, other))
    }

    fn bad_network(&mut self) -> Fault {
        let mut ppm =
            |most: u32| if self.chance.percent(50) { below(&mut self.chance, most) } else { 0 };
        Fault::BadNetwork {
            lose_ppm: ppm(200_000),
            repeat_ppm: ppm(600_000),
            reorder_ppm: ppm(200_000),
            spike_ppm: ppm(100_000),
            spike_ms: self.up_to(400),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::exceeded;
    use std::collections::BTreeSet;

    #[test]
    fn schedules_repeat_keep_to_the_budget_and_know_every_fault() {
        let shape = Shape { brokers: 4, export: true, view: true, ..Shape::default() };
        let (mut kinds, mut crashes) = (BTreeSet::new(), BTreeSet::new());
        for seed in 0..1_000 {
            let faults = generate(seed, &shape, 10_000);
            assert_eq!(faults, generate(seed, &shape, 10_000));
            assert_eq!(exceeded(&faults, shape.replication_factor), None, "seed {seed}");
            for planned in faults {
                assert!(planned.at_ms + planned.for_ms <= 10_000, "faults end with the phase");
                kinds.insert(planned.fault.name());
                if let Fault::CrashAtProbe { probe, .. } = planned.fault {
                    crashes.insert(probe);
                }
            }
        }
        assert_eq!(kinds.len(), 39, "{kinds:?}");
        use Probe::{BackupCut, CheckpointStored, MembershipCommitted, SnapshotInstalled};
        let aimed = [CheckpointStored, MembershipCommitted, SnapshotInstalled, BackupCut];
        assert!(crashes.is_superset(&aimed.into()), "{crashes:?}");
    }

    #[test]
    fn a_single_copy_is_never_damaged() {
        let shape = Shape { brokers: 1, replication_factor: 1, ..Shape::default() };
        for seed in 0..500 {
            let faults = generate(seed, &shape, 10_000);
            assert!(faults.iter().all(|planned| planned.fault.damages().is_none()));
        }
    }
}
