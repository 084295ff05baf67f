//! A simulated export: a log reader on leaders, and a sink that de-duplicates by exported position,
//! as the primary key of the PostgreSQL exporter does.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_feed::{Feed, News, Reader, Reading, RunsOn};
use skep_protocol::{PartitionId, Record, codec};
use tokio::time::{Instant, sleep};

/// Pause before the exporter retries a sink that is down.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// The external system. It outlives brokers and clusters; clones are the same sink.
#[derive(Clone, Default)]
pub(crate) struct Sink(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    /// By partition and exported position; the first write wins.
    rows: BTreeMap<(PartitionId, u64), Row>,
    /// The highest log position that an exporter of this cluster has passed.
    progress: BTreeMap<PartitionId, u64>,
    /// Rows from before this time may be of records that were lost.
    lost_before: Option<Instant>,
    /// Partitions that may have exported their last records again, after a forced reconfiguration with a possible loss.
    may_repeat: BTreeSet<PartitionId>,
    latency: Duration,
    down_until: Option<Instant>,
}

#[derive(Clone)]
struct Row {
    /// With its log position.
    record: Record,
    /// When this cluster wrote it; `None` for the cluster before a restore.
    written: Option<Instant>,
}

impl Sink {
    pub(crate) fn set_latency(&self, latency: Duration) {
        self.0.lock().latency = latency;
    }

    /// Rejects all writes until then.
    pub(crate) fn fail_until(&self, until: Instant) {
        let mut state = self.0.lock();
        state.down_until = state.down_until.max(Some(until));
    }

    pub(crate) fn heal(&self) {
        let mut state = self.0.lock();
        (state.latency, state.down_until) = (Duration::ZERO, None);
    }

    /// The sink that a restored cluster finds, when the first one was lost at this time.
    pub(crate) fn as_of(&self, lost: Instant) -> Self {
        let mut rows = self.0.lock().rows.clone();
        rows.retain(|_, row| row.written.take() <= Some(lost));
        let may_repeat = self.0.lock().may_repeat.clone();
        Self(Arc::new(Mutex::new(State { rows, may_repeat, ..State::default() })))
    }

    /// A forced reconfiguration may drop records that were exported.
    pub(crate) fn begin_incarnation(&self, possible_losses: BTreeSet<PartitionId>) {
        let mut state = self.0.lock();
        state.may_repeat = possible_losses;
        state.progress.clear();
        state.lost_before = Some(Instant::now());
    }

    /// The highest log position that was exported or skipped.
    pub(crate) fn progress(&self, partition: PartitionId) -> u64 {
        self.0.lock().progress.get(&partition).copied().unwrap_or(0)
    }

    /// Checks that it has every record of a committed log once, and no other from this cluster.
    pub(crate) fn check(&self, partition: PartitionId, log: &[Record]) -> Result<(), String> {
        let state = self.0.lock();
        let mut copies = vec![0; log.len()];
        for (_, row) in state.rows.range((partition, 0)..=(partition, u64::MAX)) {
            let index = usize::try_from(row.record.position - 1).unwrap_or(usize::MAX);
            match log.get(index).zip(copies.get_mut(index)) {
                Some((record, copies)) if *record == row.record => *copies += 1,
                Some(_) if row.written > state.lost_before => {
                    return Err(format!(
                        "{} was exported, but not committed",
                        describe(&row.record)
                    ));
                }
                _ => {}
            }
        }
        let allowed = 1..=1 + i32::from(state.may_repeat.contains(&partition));
        match log.iter().zip(copies).find(|(_, copies)| !allowed.contains(copies)) {
            Some((record, copies)) => {
                Err(format!("the sink has {copies} copies of {}", describe(record)))
            }
            None => Ok(()),
        }
    }

    fn is_down(&self) -> bool {
        self.0.lock().down_until.is_some_and(|until| Instant::now() < until)
    }

    fn write(&self, partition: PartitionId, position: u64, record: Record) {
        let row = Row { record, written: Some(Instant::now()) };
        self.0.lock().rows.entry((partition, position)).or_insert(row);
    }

    async fn export(self, mut feed: Box<dyn Feed>) {
        let (partition, timelines) = (feed.partition(), feed.timelines());
        let mut place = feed.acknowledged();
        loop {
            let progress = self.progress(partition).max(place.position);
            self.0.lock().progress.insert(partition, progress);
            let Some(news) = feed.next(place).await else { return };
            let latency = self.0.lock().latency;
            if !latency.is_zero() {
                sleep(latency).await;
            }
            while self.is_down() {
                if tokio::time::timeout(RETRY_PAUSE, feed.ended()).await.is_ok() {
                    return;
                }
            }
            match news {
                News::Gap(end) => place = end,
                News::Entries(entries) => {
                    for entry in entries {
                        place = entry.end();
                        for record in codec::decode_entries(entry.batch).unwrap_or_default() {
                            self.write(
                                partition,
                                timelines.export_position(record.position),
                                record,
                            );
                        }
                    }
                }
            }
            feed.acknowledge(place);
        }
    }
}

fn describe(record: &Record) -> String {
    let (value_type, intent) = (record.payload.value_type().name(), record.payload.intent_name());
    format!("{value_type} {intent} at position {}", record.position)
}

impl Reader for Sink {
    fn name(&self) -> &str {
        "exporter-sink"
    }

    fn runs_on(&self) -> RunsOn {
        RunsOn::Leaders
    }

    fn read(&self, feed: Box<dyn Feed>) -> Reading {
        Box::pin(self.clone().export(feed))
    }
}

impl fmt::Debug for Sink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sink").finish_non_exhaustive()
    }
}
