//! Where records go: one file for each kind of system.

pub(crate) mod elasticsearch;
pub(crate) mod file;
mod http;
pub(crate) mod postgresql;
pub(crate) mod pull;
pub(crate) mod webhook;

use std::future::Future;
use std::ops::RangeInclusive;

use skep_feed::Timelines;
use skep_http::tls::Roots;
use skep_protocol::{PartitionId, ValueType};
use tokio::time::Instant;

use crate::arguments::{Arguments, SettingError};
use crate::batch::Part;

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
    /// Its restores and restarts.
    pub timelines: Timelines,
    /// Export position of its last record when this leadership began. No earlier leader exported more.
    pub end: u64,
    /// The sink has accepted none of its records so far.
    pub is_new: bool,
}

impl Source {
    /// Whether a sink that has this export position got it from another log. A restart must not make that pass.
    pub(crate) fn is_foreign(&self, position: u64) -> bool {
        position > self.end || (self.is_new && self.timelines.is_skipped_by_restart(position))
    }
}

/// A record that the sink rejected while it processed the rest of the request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Refused {
    /// Its place in the part that was sent.
    pub index: usize,
    /// What the system said.
    pub reason: String,
}

/// A failed request: no record of it is known to be accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SinkError {
    /// The sink is unreachable or misconfigured. The same request is retried.
    Unavailable(String),
    /// The sink is overloaded or timed out. Smaller requests may succeed.
    Overloaded(String),
    /// It rejects the request for its size or content. The cause is the size, one of the records, or the sink itself.
    Rejected(String),
}

/// A way out for the records of one partition.
pub(crate) trait Sink: Send {
    /// After it has accepted a record, it may report success for earlier ones without processing them.
    const IGNORES_EARLIER_RECORDS: bool = false;

    /// Appends a record as it is sent; by default as a line of JSON.
    fn encode(&mut self, record: &Exported<'_>, out: &mut Vec<u8>) {
        out.extend_from_slice(record.json.as_bytes());
        out.push(b'\n');
    }

    /// The JSON in the bytes that [`Sink::encode`] wrote for one record.
    fn decode(encoded: &[u8]) -> &[u8] {
        encoded.trim_ascii_end()
    }

    /// Sends records in the order of the log, all again after an error: they arrive at least once.
    fn send(
        &mut self,
        part: Part<'_>,
    ) -> impl Future<Output = Result<Vec<Refused>, SinkError>> + Send;

    /// The export positions that it has accepted, and may still lose. Their log is retained.
    fn unconfirmed(&self) -> Option<RangeInclusive<u64>> {
        None
    }

    /// Waits until nothing up to this export position is [unconfirmed](Self::unconfirmed).
    fn confirmed(&self, _position: u64) -> impl Future<Output = ()> + Send {
        std::future::ready(())
    }

    /// Gives up the unconfirmed records up to this export position, because they are skipped or dropped.
    fn discard(&mut self, _position: u64) {}

    /// The earliest time for the next attempt, if the last response named one.
    fn retry_at(&self) -> Option<Instant> {
        None
    }
}

/// A system that records are brought to.
pub(crate) trait Target: Send + Sync + 'static {
    /// Its way out for one partition.
    type Sink: Sink;

    /// Opens one. What can fail is left to [`Sink::send`], which is tried again.
    fn open(&self, source: &Source) -> Self::Sink;
}

/// Takes `ca-file` out of the settings, and checks that it has certificates and that TLS is in use.
fn take_roots(arguments: &mut Arguments, uses_tls: bool) -> Result<Roots, SettingError> {
    let read = |file: &str| {
        if !uses_tls {
            return Err("has no effect unless url has https:// or sslmode=require".to_owned());
        }
        let roots = Roots::File(file.into());
        roots.load().map(|_| roots)
    };
    Ok(arguments.read("ca-file", read)?.unwrap_or_default())
}
