//! A run, complete enough to be repeated: seed, shape of the cluster, what clients do, what goes
//! wrong. Failing runs are kept as files of this.

use serde::{Deserialize, Serialize};

use crate::disaster::Disaster;
use crate::fault::{self, Planned};
use crate::seeds::{Seeds, time_below};
use crate::tuning::Tuning;
use crate::workload::{self, Action, Burst, File, Timed};

/// The shape of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shape {
    /// Brokers.
    pub brokers: u32,
    /// Gateways of their own.
    pub gateways: u32,
    /// Partitions.
    pub partitions: u32,
    /// Copies of each partition.
    pub replication_factor: u32,
    /// Log that makes a checkpoint due, in bytes.
    pub checkpoint_log_bytes: u64,
    /// Size of a segment of the journal, in bytes.
    pub segment_bytes: u64,
    /// Brokers keep a view, which is searched at the end.
    #[serde(default)]
    pub view: bool,
    /// Leaders export their logs to a sink, which is checked at the end.
    #[serde(default)]
    pub export: bool,
}

impl Default for Shape {
    fn default() -> Self {
        Self {
            brokers: 3,
            gateways: 2,
            partitions: 3,
            replication_factor: 3,
            checkpoint_log_bytes: 64 * 1024,
            segment_bytes: 256 * 1024,
            view: false,
            export: false,
        }
    }
}

/// Which processes are there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Models {
    /// Those that the random generator of the engine's tests makes of this seed.
    Random(u64),
    /// A set for what crosses partitions: messages, calls, decisions, timers.
    Fixed,
}

/// See the module.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scenario {
    /// Its name; that of the file.
    pub name: String,
    /// What it is about, for people.
    #[serde(default)]
    pub about: String,
    /// Decides everything that is not written down here.
    pub seed: u64,
    /// The cluster.
    pub shape: Shape,
    /// Limits, timeouts and latencies.
    #[serde(default)]
    pub tuning: Tuning,
    /// The processes.
    pub models: Models,
    /// Length of the phase with faults, in simulated milliseconds.
    pub duration_ms: u64,
    /// What clients do.
    pub actions: Vec<Timed>,
    /// The load that accompanies each fault and operation.
    #[serde(default)]
    pub burst: Option<Burst>,
    /// What goes wrong.
    pub faults: Vec<Planned>,
    /// What happens once the cluster has recovered from those.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disaster: Option<Disaster>,
}

/// Every so many seeds one is noise only.
const NOISY_EVERY: u64 = 16;
/// Every so many seeds one has a broken link, and no other fault.
const BROKEN_LINK_EVERY: u64 = 50;
/// Every so many seeds one has only slow disks and restarts.
const ROUTINE_EVERY: u64 = 25;

/// How long a broken link lasts, in milliseconds: twice the time until leaders react to it.
const BROKEN_LINK_MS: u64 = 14_000;

/// Longest phase with faults, in milliseconds.
const DURATION_MS_MAX: usize = 7_000;

impl Scenario {
    /// The run of a seed.
    #[must_use]
    pub fn random(seed: u64) -> Self {
        if seed.is_multiple_of(NOISY_EVERY) {
            Self::noisy(seed)
        } else if seed % BROKEN_LINK_EVERY == BROKEN_LINK_EVERY - 1 {
            Self::broken_link(seed)
        } else if seed % ROUTINE_EVERY == ROUTINE_EVERY / 2 {
            Self::routine(seed)
        } else {
            Self::with_shape(seed, shape(seed))
        }
    }

    /// A run of messages and deployments on a network that loses, repeats and reorders frames all
    /// the time, and of nothing else.
    #[must_use]
    pub fn noisy(seed: u64) -> Self {
        let seeds = Seeds::new(seed).part("noise");
        let mut chance = seeds.chance();
        let duration_ms = 1_000 + chance.below(4_000) as u64;
        let mut ppm = |most: usize| u32::try_from(chance.below(most)).unwrap_or(0);
        let fault = fault::Fault::BadNetwork {
            lose_ppm: ppm(200_000),
            repeat_ppm: ppm(900_000),
            reorder_ppm: ppm(300_000),
            spike_ppm: 0,
            spike_ms: 1,
        };
        Self {
            name: format!("seed-{seed}"),
            about: String::new(),
            seed,
            shape: Shape { gateways: 1, ..Shape::default() },
            tuning: Tuning::random(seeds.part("tuning")),
            models: Models::Fixed,
            duration_ms,
            actions: workload::messages(seeds.part("actions").value(), duration_ms),
            burst: None,
            faults: vec![Planned::at(20, duration_ms - 20, fault)],
            disaster: None,
        }
    }

    /// A run of messages and deployments while two of three brokers cannot reach each other.
    fn broken_link(seed: u64) -> Self {
        let seeds = Seeds::new(seed).part("broken link");
        let mut chance = seeds.chance();
        let (one, other) = chance.pick(&[(0, 1), (0, 2), (1, 2)]);
        let fault = fault::Fault::Cut { one, other, lose: chance.percent(50) };
        let base = Self::noisy(seed);
        Self {
            shape: Shape { view: true, ..base.shape },
            duration_ms: BROKEN_LINK_MS,
            actions: workload::messages(seeds.part("actions").value(), BROKEN_LINK_MS),
            faults: vec![Planned::at(20, BROKEN_LINK_MS - 20, fault)],
            ..base
        }
    }

    /// A run with a slow disk, a rolling restart, and those of its seed's faults that are routine.
    fn routine(seed: u64) -> Self {
        let mut scenario = Self { disaster: None, ..Self::with_shape(seed, shape(seed)) };
        let mut chance = Seeds::new(seed).part("routine").chance();
        let node = u32::try_from(chance.below(scenario.shape.brokers as usize)).unwrap_or(0);
        let slow = fault::Fault::SlowDisk { node, sync_ms: chance.pick(&[50, 400, 2_500]) };
        scenario.faults.retain(|it| it.fault.is_routine());
        for fault in [slow, fault::Fault::RollingRestart] {
            let at_ms = time_below(&mut chance, scenario.duration_ms / 2);
            scenario.faults.push(Planned::at(at_ms, scenario.duration_ms / 2, fault));
        }
        scenario.faults.sort_by_key(|it| it.at_ms);
        scenario
    }

    /// The run of a seed on a cluster of this shape.
    #[must_use]
    pub fn with_shape(seed: u64, shape: Shape) -> Self {
        let seeds = Seeds::new(seed).part("scenario");
        let mut chance = seeds.part("sizes").chance();
        let models = if chance.percent(60) {
            Models::Random(seeds.part("models").value() % 1_000_000)
        } else {
            Models::Fixed
        };
        let duration_ms = 2_000 + chance.below(DURATION_MS_MAX - 2_000) as u64;
        let faults = fault::generate(seeds.part("faults").value(), &shape, duration_ms);
        let tuning = Tuning::random(seeds.part("tuning"));
        let commit_ms = tuning.latency.sync_ms + 2 * tuning.latency.link_ms;
        let burst = chance.percent(BURST_PERCENT).then(|| Burst::random(&mut chance, commit_ms));
        let mut actions = workload::generate(seeds.part("actions").value(), models, duration_ms);
        actions.extend(workload::occasional(seeds, duration_ms));
        actions.sort_by_key(|timed| timed.at_ms);
        if burst.is_some() {
            let action = Action::Deploy { files: vec![File::Instant] };
            actions.insert(0, Timed { at_ms: 0, action });
        }
        Self {
            name: format!("seed-{seed}"),
            about: String::new(),
            seed,
            shape,
            tuning,
            models,
            duration_ms,
            actions,
            burst,
            faults,
            disaster: Disaster::random(seeds.part("disaster"), &shape),
        }
    }

    /// The same, with backups.
    #[must_use]
    pub fn with_backups(mut self) -> Self {
        if self.faults.iter().all(|planned| planned.fault != fault::Fault::Backup) {
            let seed = Seeds::new(self.seed).part("scenario").part("faults").value();
            fault::add_backups(seed, self.duration_ms, &mut self.faults);
        }
        self
    }

    /// Reads a file.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn read(text: &str) -> Result<Self, String> {
        let scenario: Self = serde_json::from_str(text).map_err(|error| error.to_string())?;
        if let Some(name) = scenario.tuning.unknown_knob() {
            return Err(format!("there is no knob {name}; see crates/dev/sim/src/tuning.rs"));
        }
        match fault::exceeded(&scenario.faults, scenario.shape.replication_factor) {
            Some(reason) => Err(reason),
            None => Ok(scenario),
        }
    }

    /// What a file of it holds.
    #[must_use]
    pub fn write(&self) -> String {
        serde_json::to_string_pretty(self).unwrap_or_default() + "\n"
    }
}

/// Runs with views, in percent.
const VIEW_PERCENT: usize = 50;

/// Runs with an export, in percent.
const EXPORT_PERCENT: usize = 50;

/// Runs with bursts, in percent.
const BURST_PERCENT: usize = 85;

/// Mostly three replicas. Few partitions are cheaper, and concentrate the load.
fn shape(seed: u64) -> Shape {
    let mut chance = Seeds::new(seed).part("shape").chance();
    let (brokers, partitions, replication_factor) = match chance.below(20) {
        0 => (1, 3, 1),
        1..5 => (chance.pick(&[1, 2, 2]), chance.pick(&[1, 2]), 1),
        5 | 9 => (chance.pick(&[2, 3]), chance.pick(&[1, 2, 3]), 2),
        6 => (5, 3, 3),
        7 | 8 => (4, chance.pick(&[1, 2]), 3),
        10..14 => (3, 1, 3),
        14..17 => (3, 2, 3),
        _ => (3, 3, 3),
    };
    Shape {
        brokers,
        gateways: chance.pick(&[0, 0, 1, 1, 2]),
        partitions,
        replication_factor,
        checkpoint_log_bytes: chance.pick(&[512, 4 * 1024, 4 * 1024, 64 * 1024, 1024 * 1024]),
        segment_bytes: chance.pick(&[128 * 1024, 256 * 1024, 1024 * 1024]),
        view: chance.percent(VIEW_PERCENT),
        export: chance.percent(EXPORT_PERCENT),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scenario_reads_back() {
        for seed in 0..50 {
            let scenario = Scenario::random(seed);
            assert_eq!(Scenario::read(&scenario.write()), Ok(scenario));
        }
    }

    #[test]
    fn a_scenario_that_damages_too_much_is_refused() {
        let mut scenario = Scenario::random(1);
        scenario.shape.replication_factor = 3;
        scenario.faults =
            [0, 1].map(|node| Planned::at(1, 1, fault::Fault::Wipe { node })).to_vec();
        assert!(Scenario::read(&scenario.write()).is_err());
    }
}
