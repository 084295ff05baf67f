//! Forced reconfiguration: the survivors continue after a quorum is lost (`docs/adr/0040-forced-reconfiguration.md`).
//!
//! - `request`: validates an operator's request, reports what may be lost, and begins a new incarnation.
//! - `takeover`: on every survivor, stops the replicas and agrees on the logs that are kept.
//! - `assess`: compares the logs. Pure.
//! - `invariants`: what the forced configuration must satisfy.

mod assess;
mod invariants;
mod request;
mod takeover;

use std::collections::BTreeMap;
use std::io;

use serde::{Deserialize, Serialize};
use skep_broker_api::LossKind;
use skep_cluster::{ProgressRecord, TakeoverPlan};
use skep_partition::Store;
use skep_protocol::{PartitionId, codec};
use skep_raft::{LogTail, read_tail};
use skep_storage::StreamHandle;

/// A summary of one replica's log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ReplicaLog {
    tail: LogTail,
    /// Position of its last record.
    position: u64,
    /// Time of that record, epoch milliseconds, if the record is after the checkpoint.
    timestamp_ms: Option<i64>,
    /// The data that it has yet to copy from other replicas. Only a running replica knows that.
    #[serde(default)]
    lacks: Vec<LossKind>,
}

/// The replicas of one broker.
pub(super) type BrokerLogs = BTreeMap<PartitionId, ReplicaLog>;

/// A survivor's progress in a forced reconfiguration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Progress {
    /// Its replicas have stopped, with these logs.
    Stopped(BrokerLogs),
    /// It has the plan.
    Planned(TakeoverPlan),
}

impl ReplicaLog {
    fn read(
        stream: &StreamHandle,
        store: &Store,
        progress: Option<&ProgressRecord>,
    ) -> io::Result<Self> {
        let meta = store.stored_meta().map_err(io::Error::other)?;
        let (mut tail, batch) = read_tail(stream, meta.as_ref().map(|meta| &*meta.replication))?;
        tail.is_intact &= !progress.is_some_and(ProgressRecord::has_conflict);
        let records = batch.map(codec::decode_entries).transpose().map_err(io::Error::other)?;
        let last = records.as_ref().and_then(|records| records.last());
        let stored = || skep_engine::position_of_meta(&meta?.engine);
        Ok(Self {
            tail,
            position: last.map(|record| record.position).or_else(stored).unwrap_or(0),
            timestamp_ms: last.map(|record| record.timestamp_ms),
            lacks: Vec::new(),
        })
    }
}
