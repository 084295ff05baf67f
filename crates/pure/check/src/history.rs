//! The client history of a run: calls and their responses.

use skep_protocol::{Key, PartitionId};

/// The kind of a call, as far as the checkers distinguish them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CallKind {
    /// DEPLOYMENT CREATE.
    Deploy,
    /// PROCESS_INSTANCE_CREATION CREATE. Repetitions have the reference of the first attempt.
    Create,
    /// MESSAGE PUBLISH with a message id that no other call has.
    Publish,
    /// JOB COMPLETE.
    Complete {
        /// The job.
        job: Key,
    },
    /// A call that must have succeeded once all its retries are done.
    Expected,
    /// JOB_BATCH ACTIVATE.
    Activate,
    /// Anything else.
    Other,
}

/// How a call ended, as its client sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// Succeeded, with the event that fulfilled it.
    Acknowledged {
        /// Key of the event.
        key: Key,
        /// Its position on the called partition.
        position: u64,
        /// Value type and intent of the event.
        event: (&'static str, &'static str),
    },
    /// Jobs were activated.
    Jobs(Vec<Key>),
    /// The engine rejected it.
    Rejected(String),
    /// Definitely not accepted: it must never have an effect.
    NotTaken(String),
    /// Lost or timed out: it may have taken effect, or still may.
    Unknown(String),
}

/// One call of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    /// The called partition.
    pub partition: PartitionId,
    /// Operation reference; unique, but for repetitions of a creation. 0: none.
    pub reference: u64,
    /// Its kind.
    pub kind: CallKind,
    /// A description for messages.
    pub what: String,
    /// When it was made, simulated milliseconds.
    pub invoked_ms: u64,
    /// When it returned.
    pub returned_ms: u64,
    /// How it ended.
    pub reply: Reply,
}

/// Calls by reply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct ReplyCounts {
    /// Answered with an event or with jobs.
    pub acknowledged: u64,
    /// Rejected by the engine.
    pub rejected: u64,
    /// Definitely not accepted.
    pub not_taken: u64,
    /// Outcome unknown.
    pub unknown: u64,
}

impl ReplyCounts {
    /// Counts these calls.
    #[must_use]
    pub fn of(calls: &[Call]) -> Self {
        let mut counts = Self::default();
        for call in calls {
            match call.reply {
                Reply::Acknowledged { .. } | Reply::Jobs(_) => counts.acknowledged += 1,
                Reply::Rejected(_) => counts.rejected += 1,
                Reply::NotTaken(_) => counts.not_taken += 1,
                Reply::Unknown(_) => counts.unknown += 1,
            }
        }
        counts
    }

    /// Adds those of another run.
    pub fn add(&mut self, other: Self) {
        self.acknowledged += other.acknowledged;
        self.rejected += other.rejected;
        self.not_taken += other.not_taken;
        self.unknown += other.unknown;
    }
}
