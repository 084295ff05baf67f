//! Per-seed tuning: limits, timeouts and latencies.
//!
//! With production values a run of some seconds never fills a round, splits a snapshot or purges
//! its log, and on an instantaneous disk no round stays in flight.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use skep_broker_api::Timeouts;

use crate::net::Link;
use crate::seeds::Seeds;

/// The constants that production code reads with `knob!`, each with its alternatives. Durations are
/// in milliseconds, unless the name has another unit.
pub(crate) const KNOBS: &[(&str, &[u64])] = &[
    // Partitions.
    ("ROUND_COMMANDS_MAX", &[1, 2, 8]),
    ("ROUND_BYTES_MAX", &[1, 2_048]),
    ("ROUND_DUE_COMMANDS_MAX", &[1, 4]),
    ("ROUNDS_IN_FLIGHT_MAX", &[2, 4, 16]),
    ("REPLAY_READ_BYTES", &[1, 4_096]),
    ("RETAINED_CHECKPOINTS_MAX", &[0, 0, 2]),
    ("DUE_SLEEP_MAX_MS", &[200, 1_000]),
    // Replication.
    ("RAFT_APPEND_BYTES", &[512, 8_192]),
    ("RAFT_WINDOW_BYTES", &[2_048, 65_536]),
    ("RAFT_WINDOW_REQUESTS", &[1, 4]),
    ("RAFT_BACKOFF_MAX_MS", &[40, 640]),
    ("RAFT_IDLE_AFTER", &[0, 0, 1_000]),
    ("SNAPSHOT_PIECE_BYTES", &[1_024, 16_384]),
    ("SNAPSHOT_REPLY_FIRST_MS", &[50, 300]),
    // Links between nodes.
    ("SILENCE_MAX", &[400, 700]),
    ("LINK_BUSY_COMMANDS", &[1, 2]),
    ("BACKOFF_MAX", &[80, 1_000]),
    ("STATUS_INTERVAL", &[300, 3_000]),
    ("LEADER_WAIT_MAX", &[50, 500]),
    // Scaling.
    ("CHANGE_STEP_PAUSE_MS", &[5, 20, 100]),
    ("LEARNER_LAG_MAX", &[2, 16, 4_096]),
    ("METADATA_DECISION_TIMEOUT_MS", &[100, 1_000]),
    // Log readers.
    ("FEED_BYTES", &[0, 4_096]),
    ("FEED_READ_BYTES", &[1, 4_096]),
    ("FEED_TELL_MS", &[50, 250]),
    // Backups.
    ("BACKUP_READ_BYTES", &[1, 4_096]),
    ("BACKUP_POLL_MS", &[20, 400]),
    ("BACKUP_ASK_AGAIN_US", &[100_000, 500_000]),
    ("RESTORE_DIRTY_BYTES", &[1, 8_192]),
    // Views.
    ("WRITE_PAUSE", &[50, 600]),
    ("ACKNOWLEDGE_PAUSE", &[100, 300, 1_000]),
    ("ROWS_WAITING_MAX", &[8, 64]),
    ("ROWS_DEFERRED_MIN", &[1, 4]),
    ("BACKLOG_BYTES_MAX", &[1_024, 65_536]),
    ("ROWS_UNZONED_MAX", &[0]),
    ("SEARCH_COST_KEYS", &[1, 2_000]),
    ("DELTA_CHUNK_BYTES", &[512, 4_096]),
    // Whole pages only.
    ("COPY_PIECE_BYTES", &[32_768, 131_072]),
    ("COPY_PAUSE", &[20, 2_000, 3_000]),
    ("COPY_PATIENCE", &[200, 2_000]),
    ("REPAIR_PAUSE", &[200, 2_000]),
    ("REPAIR_RETRY_PAUSE", &[300, 2_000]),
];

/// Chance that a run overrides a knob, in percent; each run draws one of these.
const OVERRIDE_PERCENTS: [usize; 4] = [20, 50, 50, 90];

/// Knobs whose production value keeps the log of a short run from ever being purged, so that no
/// replica would need a snapshot or the history of another one.
const PURGE_KNOBS: [&str; 3] = ["ACKNOWLEDGE_PAUSE", "RETAINED_CHECKPOINTS_MAX", "FEED_TELL_MS"];

/// Chance that a run overrides one of those, in percent.
const PURGE_OVERRIDE_PERCENT: usize = 85;

/// Chance that history expires during a run, in percent.
const RETENTION_PERCENT: usize = 15;

/// The tuning of a run. The default overrides nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Tuning {
    /// Overridden constants, by name.
    pub knobs: BTreeMap<String, u64>,
    /// Longest time without a checkpoint, in milliseconds.
    pub checkpoint_interval_ms: Option<u64>,
    /// Memory for the state of a broker, in bytes; beyond it a checkpoint is due.
    pub memory_bytes: Option<usize>,
    /// Heartbeat interval, election timeout and flush timeout, in milliseconds.
    pub timeouts_ms: Option<[u64; 3]>,
    /// Time between two comparisons of replicas, in milliseconds.
    pub state_check_interval_ms: Option<u64>,
    /// Retention period of the history, in milliseconds; by default nothing expires.
    pub retention_ms: Option<u64>,
    /// The period that broker 1 has instead in every second life, in milliseconds.
    pub mistaken_retention_ms: Option<u64>,
    /// The time in which deleted data has to leave a broker's files, in milliseconds.
    pub erase_within_ms: Option<u64>,
    /// How many repairs of a view fail on each broker, before one may succeed.
    pub failed_repairs: u64,
    /// Latencies during the fault phase.
    pub latency: Latency,
}

/// Baseline latencies of the simulated machines. They decide how long rounds stay in flight.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Latency {
    /// Longest disk sync, in milliseconds.
    pub sync_ms: u64,
    /// Extra delay of every link, in milliseconds.
    pub link_ms: u64,
    /// Duration of a write to the export sink, in milliseconds.
    pub sink_ms: u64,
}

impl Latency {
    pub(crate) fn link(self) -> Link {
        Link::default().slower(Duration::from_millis(self.link_ms))
    }

    /// Shortest and longest sync.
    pub(crate) fn sync(self) -> (Duration, Duration) {
        let longest = Duration::from_millis(self.sync_ms);
        (longest / 4, longest)
    }
}

impl Tuning {
    /// The tuning of a seed. Each knob has its own random stream, so a new one changes no other.
    #[must_use]
    pub fn random(seeds: Seeds) -> Self {
        let mut chance = seeds.chance();
        let percent = chance.pick(&OVERRIDE_PERCENTS);
        let knob = |(name, values): &(&str, &[u64])| {
            let mut chance = seeds.part(name).chance();
            let percent = if PURGE_KNOBS.contains(name) { PURGE_OVERRIDE_PERCENT } else { percent };
            chance.percent(percent).then(|| ((*name).to_owned(), chance.pick(values)))
        };
        Self {
            knobs: KNOBS.iter().filter_map(knob).collect(),
            checkpoint_interval_ms: chance.pick(&[None, Some(30), Some(300), Some(1_000)]),
            memory_bytes: chance.pick(&[None, None, None, Some(16 * 1024)]),
            latency: Latency {
                sync_ms: chance.pick(&[0, 2, 8, 8, 20]),
                link_ms: chance.pick(&[0, 0, 1, 4]),
                sink_ms: chance.pick(&[0, 10, 200]),
            },
            timeouts_ms: chance.pick(&[
                None,
                None,
                Some([100, 400, 1_000]),
                Some([200, 1_000, 3_000]),
            ]),
            state_check_interval_ms: chance.pick(&[None, Some(300), Some(2_000)]),
            retention_ms: chance
                .percent(RETENTION_PERCENT)
                .then(|| chance.pick(&[500, 2_000, 6_000, 15_000])),
            mistaken_retention_ms: seeds.part("retention").chance().pick(&[
                None,
                None,
                Some(100),
                Some(60_000),
            ]),
            failed_repairs: seeds.part("repairs").chance().pick(&[0, 1, 2]),
            erase_within_ms: seeds.part("erasure").chance().pick(&[
                None,
                None,
                Some(2_000),
                Some(10_000),
            ]),
        }
    }

    pub(crate) fn timeouts(&self) -> Timeouts {
        let times = self.timeouts_ms.map(|times| times.map(Duration::from_millis));
        times.map_or_else(Timeouts::default, |[heartbeat, election, flush]| Timeouts {
            heartbeat,
            election,
            flush,
        })
    }

    /// An overridden knob that does not exist.
    pub(crate) fn unknown_knob(&self) -> Option<&String> {
        self.knobs.keys().find(|name| KNOBS.iter().all(|(known, _)| known != name))
    }
}
