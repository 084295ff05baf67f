//! What operators want of an exporter, and what it tells them.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::{Value, json};
use skep_env::watch;
use skep_feed::{DeadLetterRequest, Timelines};
use skep_protocol::PartitionId;

use crate::dead_letters::DeadLetters;

/// What an exporter shall do. It holds until somebody wants something else.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Wish {
    /// It exports nothing and needs no log: when it is enabled again it goes on with what comes then.
    pub disabled: bool,
    /// It stands still, and the log is kept for it.
    pub paused: bool,
    /// It stands still until this time, epoch milliseconds.
    pub paused_until_ms: Option<i64>,
    /// It exports, and the log is kept all the same.
    pub keeps_log: bool,
    /// Records up to these positions are left out, by partition.
    pub skip_to: BTreeMap<PartitionId, u64>,
    /// Raised by one, it exports again what the log still holds.
    pub resets: u64,
}

/// What an exporter does on one partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Phase {
    /// It exports what comes.
    #[default]
    Exporting,
    /// What it sends does not arrive; it tries again.
    Retrying,
    /// It stands still, and the log is kept for it.
    Paused,
    /// It exports nothing.
    Disabled,
}

impl Phase {
    /// The name in answers.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Exporting => "EXPORTING",
            Self::Retrying => "RETRYING",
            Self::Paused => "PAUSED",
            Self::Disabled => "DISABLED",
        }
    }
}

/// What went wrong last.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LastError {
    /// When, epoch milliseconds.
    pub at_ms: i64,
    /// What.
    pub reason: String,
}

/// How an exporter stands on one partition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// What it does.
    pub phase: Phase,
    /// Position of the last record that it needs no more.
    pub position: u64,
    /// Position of the record that it tries to send; 0 when there is none.
    pub sending: u64,
    /// Records of the log that are committed and not exported.
    pub lag_records: u64,
    /// Age of the oldest of them, milliseconds.
    pub lag_ms: u64,
    /// Bytes of log that are retained for it.
    pub held_bytes: u64,
    /// Records that arrived since this node leads.
    pub exported: u64,
    /// Records that were left out since this node leads, because they were refused or somebody wanted it.
    pub skipped: u64,
    /// Records in the dead-letter queue.
    pub dead_letters: u64,
    /// Their size in bytes.
    pub dead_letter_bytes: u64,
    /// The restores at which its positions jump.
    pub timelines: Timelines,
    /// What went wrong last since this node leads.
    pub last_error: Option<LastError>,
}

/// The side of an exporter that operators see. It is shared by its partitions, and paused until it is told what to do.
#[derive(Debug)]
pub struct Control {
    wish: watch::Sender<Wish>,
    reports: Mutex<BTreeMap<PartitionId, Report>>,
    dead_letters: Mutex<BTreeMap<PartitionId, Arc<DeadLetters>>>,
}

impl Default for Control {
    fn default() -> Self {
        let wish = Wish { paused: true, ..Wish::default() };
        Self {
            wish: watch::Sender::new(wish),
            reports: Mutex::default(),
            dead_letters: Mutex::default(),
        }
    }
}

impl Control {
    /// Lets the exporter do something else.
    pub fn want(&self, wish: Wish) {
        self.wish.send_if_modified(|known| {
            let is_new = *known != wish;
            *known = wish;
            is_new
        });
    }

    /// How it stands on the partitions that this node leads.
    #[must_use]
    pub fn reports(&self) -> BTreeMap<PartitionId, Report> {
        self.reports.lock().clone()
    }

    /// How it stands, for operators: an entry for each partition that this node leads.
    pub(crate) fn to_json(&self, name: &str) -> Value {
        let partition = |(id, report): (&PartitionId, &Report)| {
            let error = report.last_error.as_ref();
            json!({
                "partitionId": id,
                "phase": report.phase.name(),
                "position": report.position,
                "sendingPosition": report.sending,
                "lagRecords": report.lag_records,
                "lagMs": report.lag_ms,
                "logBytes": report.held_bytes,
                "exported": report.exported,
                "skipped": report.skipped,
                "deadLetters": report.dead_letters,
                "deadLetterBytes": report.dead_letter_bytes,
                "restores": restores(&report.timelines),
                "lastError": error.map(|error| &error.reason),
                "lastErrorAt": error.map(|error| error.at_ms),
            })
        };
        let partitions: Vec<Value> = self.reports.lock().iter().map(partition).collect();
        json!({ "exporterId": name, "partitions": partitions })
    }

    /// Serves a request on the partitions that this node leads.
    pub(crate) fn serve(&self, request: &DeadLetterRequest) -> Value {
        let queues = self.dead_letters.lock().clone();
        let selected =
            queues.iter().filter(|(id, _)| request.partition.is_none_or(|it| it == **id));
        selected.map(|(id, queue)| queue.serve(*id, request)).collect()
    }

    pub(crate) fn register(&self, partition: PartitionId, dead_letters: Arc<DeadLetters>) {
        self.dead_letters.lock().insert(partition, dead_letters);
    }

    pub(crate) fn wishes(&self) -> watch::Receiver<Wish> {
        self.wish.subscribe()
    }

    pub(crate) fn report(&self, partition: PartitionId, report: &Report) {
        self.reports.lock().insert(partition, report.clone());
    }

    pub(crate) fn forget(&self, partition: PartitionId) {
        self.reports.lock().remove(&partition);
        self.dead_letters.lock().remove(&partition);
    }
}

/// For each restore the export positions between which a sink may hold records that the backup did not have.
fn restores(timelines: &Timelines) -> Value {
    let restore = |timeline: &skep_feed::Timeline| {
        json!({
            "backupPosition": timelines.export_position(timeline.cut),
            "backupKey": timeline.last_key.to_string(),
            "nextPosition": timelines.export_position(timeline.cut + 1),
        })
    };
    timelines.restores().map(restore).collect()
}
