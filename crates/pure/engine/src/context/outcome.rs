//! The result of a command: records for the log, and effects that leave the partition.

use std::collections::VecDeque;

use bytes::Bytes;
use skep_protocol::{
    Command, JobRecord, Key, PartitionId, Payload, Record, Rejection, UserTaskRecord,
};

use crate::limits::RECYCLED_RECORDS_MAX;
use crate::state::step::Queued;
use crate::value::buffers::StringPool;

/// Identifies a client request that waits for its response. The broker assigns it, and it is never logged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u64);

/// The result of one command.
#[derive(Debug, Default)]
pub struct Outcome {
    /// To be written as one log entry; empty when nothing happened (a poll that found no job).
    pub records: Vec<Record>,
    /// To be released when the entry is committed, in this order, on the leader only.
    pub effects: Vec<Effect>,
    /// The state store could not be read while deciding: do not log this outcome, stop the partition.
    pub failure: Option<crate::state::BackingError>,
    pub(crate) strings: StringPool,
    /// An empty queue, for the steps of the next command.
    pub(crate) steps: VecDeque<Queued>,
}

impl Outcome {
    /// Removes the records, and keeps some of their memory for the next command.
    pub fn recycle_records(&mut self) {
        for record in &mut self.records {
            self.strings.recycle(&mut record.payload);
        }
        self.records.clear();
        self.records.shrink_to(RECYCLED_RECORDS_MAX);
    }
}

/// A side effect, which leaves the partition after the commit.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// Answer a request. Not every request is answered by its own command: a result is awaited, a
    /// correlation is confirmed by another partition.
    Respond {
        /// The request.
        request: RequestId,
        /// The answer.
        response: Response,
    },
    /// Hand a command to another partition (or this one), at least once; the engine repeats it
    /// until it is acknowledged.
    Send {
        /// Receiver.
        partition: PartitionId,
        /// The command. Boxed, because it is several times as large as the other effects.
        command: Box<Command>,
    },
    /// Jobs of this type can be activated.
    JobsAvailable {
        /// Job type.
        job_type: String,
    },
    /// A distribution timed out and is retried. The caller should log this.
    DistributionRetried {
        /// Receiver.
        partition: PartitionId,
        /// The distribution.
        key: Key,
        /// How often it was sent in vain.
        attempts: u32,
    },
    /// This partition's part of a cut is decided: a backup with this id holds what is up to this
    /// position. Comes again when the same checkpoint is asked for again.
    CheckpointCreated {
        /// Number of the cut.
        id: u64,
        /// Position of the CREATED event.
        position: u64,
    },
}

/// The response to a request.
#[derive(Clone, Debug, PartialEq)]
pub enum Response {
    /// The event that fulfilled the command.
    Accepted {
        /// Key of the event.
        key: Key,
        /// Position of the event: a later read that waits for it sees this command's doing.
        position: u64,
        /// Event. Of a completed job it has only the process instance key, for traces: clients get an empty response.
        payload: Box<Payload>,
    },
    /// Refused.
    Rejected {
        /// Name of the command's intent, for the message that clients see.
        intent: &'static str,
        /// Why.
        rejection: Rejection,
    },
    /// Activated jobs; possibly none.
    Jobs {
        /// The jobs.
        jobs: Vec<ActivatedJob>,
        /// More were there, but the answer would have been too large.
        truncated: bool,
    },
}

/// A job as its worker sees it.
#[derive(Clone, Debug, PartialEq)]
pub struct ActivatedJob {
    /// The job.
    pub key: Key,
    /// Its record; `worker` and `deadline_ms` are those of this activation.
    pub job: JobRecord,
    /// Variables visible to it, a MessagePack map.
    pub variables: Bytes,
    /// For a task listener job: the user task with the pending change applied.
    pub user_task: Option<Box<UserTaskRecord>>,
}
