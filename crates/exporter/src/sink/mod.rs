//! Where records go: one file for each kind of system.

pub(crate) mod elasticsearch;
pub(crate) mod file;
pub(crate) mod postgresql;
pub(crate) mod pull;
pub(crate) mod webhook;

use std::future::Future;

use skep_feed::Timelines;
use skep_protocol::{PartitionId, ValueType};

use crate::batch::Part;
use crate::http::NoAnswer;

/// A record on its way out.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Exported<'a> {
    /// Its export position.
    pub position: u64,
    /// When it was written, epoch milliseconds.
    pub timestamp_ms: i64,
    /// The type of its value.
    pub value_type: ValueType,
    /// Whose it is.
    pub partition: PartitionId,
    /// The record as one JSON object, without what the settings hide.
    pub json: &'a str,
    /// Counts the exported records of its value type; with the partition in the upper bits it is one of a kind.
    /// `None` for a dead letter: its JSON has the sequence, if the sink uses one.
    pub sequence: Option<u64>,
}

/// The log that a sink is opened for.
#[derive(Clone, Debug, Default)]
pub(crate) struct Source {
    /// Its partition.
    pub partition: PartitionId,
    /// Its restores.
    pub timelines: Timelines,
    /// Export position of its last record when this leadership began. No earlier leader exported more.
    pub end: u64,
}

/// A record that the sink rejected while it processed the rest of the request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Refused {
    /// Its place in the part that was sent.
    pub index: usize,
    /// What the system said.
    pub reason: String,
}

/// Why nothing of a part is known to have arrived.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Trouble {
    /// Nobody answers, or somebody has to act first: the same part is sent again.
    Away(String),
    /// The system answers that it cannot now, or takes too long: less at a time may be easier for it.
    Busy(String),
    /// It rejects the request for its size or content. The cause is the size, one of the records, or the sink itself.
    Rejected(String),
}

impl From<NoAnswer> for Trouble {
    fn from(error: NoAnswer) -> Self {
        match error {
            NoAnswer::Away(reason) => Self::Away(reason),
            NoAnswer::Slow(reason) => Self::Busy(reason),
        }
    }
}

/// A way out for the records of one partition.
pub(crate) trait Sink: Send {
    /// After it has accepted a record, it may report success for earlier ones without processing them.
    const IGNORES_EARLIER_RECORDS: bool = false;

    /// Appends a record as it is sent.
    fn encode(&mut self, record: &Exported<'_>, out: &mut Vec<u8>);

    /// The JSON in the bytes that [`Sink::encode`] wrote for one record.
    fn decode(encoded: &[u8]) -> &[u8] {
        encoded.trim_ascii_end()
    }

    /// Sends records in the order of the log, all again after trouble: they arrive at least once.
    fn send(
        &mut self,
        part: Part<'_>,
    ) -> impl Future<Output = Result<Vec<Refused>, Trouble>> + Send;
}

/// A system that records are brought to.
pub(crate) trait Target: Send + Sync + 'static {
    /// Its way out for one partition.
    type Sink: Sink;

    /// Opens one. What can fail is left to [`Sink::send`], which is tried again.
    fn open(&self, source: &Source) -> Self::Sink;
}
