//! Rows of the tables that are more than a record.

use bytes::Bytes;
use skep_protocol::{
    BatchOperationRecord, GlobalListenerRecord, JobRecord, Key, MessageRecord,
    MessageSubscriptionRecord, ProcessInstanceRecord, ProcessMessageSubscriptionRecord,
    UserTaskRecord, VariableDocumentRecord,
};

use super::{Shared, TenantName};
use crate::value::buffers::refill;

/// Counters of a partition.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub(crate) struct Meta {
    /// Position of the last record.
    #[prost(uint64, tag = "1")]
    pub(crate) last_position: u64,
    /// Counter part of the highest key so far.
    #[prost(uint64, tag = "2")]
    pub(crate) key_counter: u64,
    /// Last CHECKPOINT, 0 when none: what a backup is called.
    #[prost(uint64, tag = "3")]
    pub(crate) checkpoint_id: u64,
    /// Position of its CREATED event.
    #[prost(uint64, tag = "4")]
    pub(crate) checkpoint_position: u64,
    /// How many partitions there are; 0 while it is the number that the cluster began with.
    #[prost(uint32, tag = "5")]
    pub(crate) partition_count: u32,
    /// `last_position` when the state was restored from a backup; 0 when it never was.
    #[prost(uint64, tag = "14")]
    pub(crate) restored_position: u64,
    /// `key_counter` at that time.
    #[prost(uint64, tag = "15")]
    pub(crate) restored_key_counter: u64,
}

/// Lifecycle state of an element instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
pub(crate) enum Lifecycle {
    /// Enters: input mappings, subscriptions, job.
    Activating = 0,
    /// Waits, or has children.
    Activated = 1,
    /// Leaves: output mappings.
    Completing = 2,
    /// Is ended from outside.
    Terminating = 3,
}

/// An element instance.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct ElementInstance {
    #[prost(message, required, tag = "1")]
    pub(crate) record: Shared<ProcessInstanceRecord>,
    #[prost(enumeration = "Lifecycle", tag = "2")]
    pub(crate) lifecycle: i32,
    /// Element instances directly inside.
    #[prost(uint32, tag = "3")]
    pub(crate) children_active: u32,
    /// Tokens directly inside that are on a sequence flow or wait at a join.
    #[prost(uint32, tag = "4")]
    pub(crate) flows_active: u32,
    /// Its job, 0 when none.
    #[prost(uint64, tag = "5")]
    pub(crate) job_key: Key,
    /// Process instance that it called, 0 when none.
    #[prost(uint64, tag = "6")]
    pub(crate) called_instance_key: Key,
    /// A terminate end event or an interruption ends what is inside.
    #[prost(bool, tag = "7")]
    pub(crate) interrupted: bool,
    /// When it was activated, epoch milliseconds; 0 for those that are older than this field.
    #[prost(int64, tag = "8")]
    pub(crate) started_ms: i64,
    /// Its user task, 0 when none.
    #[prost(uint64, tag = "9")]
    pub(crate) user_task_key: Key,
    /// An interrupting event sub-process took over: the others of this scope hear nothing any more.
    #[prost(bool, tag = "10")]
    pub(crate) event_taken: bool,
    /// An ad-hoc sub-process completes when nothing runs in it.
    #[prost(bool, tag = "11")]
    pub(crate) is_done: bool,
}

/// The instances of a multi-instance activity.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct MultiInstance {
    /// How many there will be.
    #[prost(uint32, tag = "1")]
    pub(crate) instances: u32,
    /// How many have completed.
    #[prost(uint32, tag = "2")]
    pub(crate) completed: u32,
}

/// How far an operation on many process instances is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
pub(crate) enum BatchState {
    /// It goes on.
    Active = 0,
    /// Somebody paused it.
    Suspended = 1,
    /// All items had their turn.
    Completed = 2,
    /// Somebody ended it.
    Canceled = 3,
}

/// An operation on many process instances; the items are those of this partition.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct BatchOperation {
    #[prost(message, required, tag = "1")]
    pub(crate) record: BatchOperationRecord,
    #[prost(enumeration = "BatchState", tag = "2")]
    pub(crate) state: i32,
    /// Items that had their turn.
    #[prost(uint32, tag = "3")]
    pub(crate) executed: u32,
    /// Those of them that were refused.
    #[prost(uint32, tag = "4")]
    pub(crate) failed: u32,
    /// When the next items are due, epoch milliseconds.
    #[prost(int64, tag = "5")]
    pub(crate) due_ms: i64,
    /// When it began, epoch milliseconds.
    #[prost(int64, tag = "6")]
    pub(crate) started_ms: i64,
    /// When it ended, epoch milliseconds; 0 while it has not.
    #[prost(int64, tag = "7")]
    pub(crate) ended_ms: i64,
    /// Its items in this partition.
    #[prost(uint32, tag = "8")]
    pub(crate) items: u32,
    /// From where on they have not had their turn.
    #[prost(uint64, tag = "9")]
    pub(crate) next_item: Key,
    /// Several could not be done in one command.
    #[prost(bool, tag = "10")]
    pub(crate) one_by_one: bool,
}

impl BatchOperation {
    /// This partition's share of the rate, as numerator and denominator.
    pub(crate) fn share(&self) -> (i64, i64) {
        (self.items.max(1).into(), self.record.total_items.max(self.items).max(1).into())
    }
    pub(crate) fn is(&self, state: BatchState) -> bool {
        self.state == state as i32
    }
}

/// What became of an item.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct BatchOperationItem {
    /// Why it was refused; empty when it was done.
    #[prost(string, tag = "1")]
    pub(crate) error_message: String,
    /// When it had its turn, epoch milliseconds; 0 when it has not had one.
    #[prost(int64, tag = "2")]
    pub(crate) processed_ms: i64,
}

/// How far a user task is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
pub(crate) enum UserTaskState {
    /// Its creating listeners run.
    Creating = 0,
    /// Somebody can do it.
    Created = 1,
    /// Its assigning listeners run.
    Assigning = 2,
    /// The same for somebody who claims it.
    Claiming = 3,
    /// Its updating listeners run.
    Updating = 4,
    /// Its completing listeners run.
    Completing = 5,
    /// Its canceling listeners run.
    Canceling = 6,
}

/// A user task.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct UserTask {
    #[prost(message, required, tag = "1")]
    pub(crate) record: UserTaskRecord,
    #[prost(enumeration = "UserTaskState", tag = "2")]
    pub(crate) state: i32,
    /// What it becomes when its listeners allow it.
    #[prost(message, optional, tag = "3")]
    pub(crate) next: Option<UserTaskRecord>,
    /// Those of all processes that are asked, as they were when the change was announced.
    #[prost(message, repeated, tag = "4")]
    pub(crate) global_listeners: Vec<GlobalListenerRecord>,
    /// Variables that are set when its listeners allow it: where; the values are in `next`.
    #[prost(message, optional, tag = "5")]
    pub(crate) document: Option<VariableDocumentRecord>,
    /// The key of that, 0 when none.
    #[prost(uint64, tag = "6")]
    pub(crate) document_key: Key,
}

impl UserTask {
    /// Its state, as refusals name it.
    pub(crate) fn state_name(&self) -> String {
        let state = UserTaskState::try_from(self.state);
        state.map_or_else(|_| "UNKNOWN".to_owned(), |state| format!("{state:?}").to_uppercase())
    }

    pub(crate) fn is(&self, state: UserTaskState) -> bool {
        self.state == state as i32
    }
}

impl ElementInstance {
    /// Estimated bytes of its record. Each change of the row needs them, so they must be quicker than `encoded_len`.
    pub(super) fn heap_bytes(&self) -> usize {
        /// Reference counts, and the rounding of small allocations.
        const OVERHEAD_BYTES: usize = 64;
        let record = &*self.record;
        size_of::<ProcessInstanceRecord>()
            + OVERHEAD_BYTES
            + record.bpmn_process_id.len()
            + record.element_id.len()
            + record.join_element_id.len()
            + record.tenant_id.len()
            + record.business_id.len()
            + record.tags.iter().map(|tag| size_of::<String>() + tag.len()).sum::<usize>()
    }

    pub(crate) fn is(&self, lifecycle: Lifecycle) -> bool {
        self.lifecycle == lifecycle as i32
    }

    /// Whether what is in it goes on, and more may enter it.
    pub(crate) fn runs(&self) -> bool {
        self.is(Lifecycle::Activated) && !self.interrupted
    }
}

/// A variable.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct Variable {
    #[prost(uint64, tag = "1")]
    pub(crate) key: Key,
    /// MessagePack.
    #[prost(bytes = "bytes", tag = "2")]
    pub(crate) value: Bytes,
}

/// State of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
pub(crate) enum JobState {
    /// Waits for a worker.
    Activatable = 0,
    /// A worker holds it.
    Activated = 1,
    /// Failed without retries, or waits for the end of its back-off.
    Failed = 2,
    /// Threw an error that nobody caught.
    ErrorThrown = 3,
}

/// A job.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct Job {
    #[prost(message, required, tag = "1")]
    pub(crate) record: JobRecord,
    #[prost(enumeration = "JobState", tag = "2")]
    pub(crate) state: i32,
}

impl Job {
    /// A quicker `clone`.
    #[inline]
    pub(crate) fn copy(&self) -> Self {
        Self {
            record: self.record.clone_into_buffers(Default::default(), refill),
            state: self.state,
        }
    }

    /// Estimated bytes of a boxed job, which are quicker to find than `encoded_len`.
    pub(super) fn heap_bytes(&self) -> usize {
        /// The rounding of small allocations.
        const OVERHEAD_BYTES: usize = 48;
        size_of::<Self>() + OVERHEAD_BYTES + self.record.heap_bytes()
    }

    pub(crate) fn is(&self, state: JobState) -> bool {
        self.state == state as i32
    }
}

/// The lock of an instance that a message with a correlation key started.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct MessageLock {
    #[prost(string, tag = "1")]
    pub(crate) bpmn_process_id: String,
    #[prost(string, tag = "2")]
    pub(crate) correlation_key: String,
    /// The message that started the instance; 0 after a migration, or when an earlier release wrote the lock.
    #[prost(uint64, tag = "3")]
    pub(crate) message_key: Key,
    #[prost(string, tag = "4")]
    pub(crate) tenant_id: String,
}

impl MessageLock {
    /// Its key in `message_locks`.
    pub(crate) fn id(&self) -> (TenantName, String) {
        (TenantName::new(&self.tenant_id, &self.bpmn_process_id), self.correlation_key.clone())
    }
}

/// A subscription on the message's side.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct MessageSubscription {
    #[prost(message, required, tag = "1")]
    pub(crate) record: Shared<MessageSubscriptionRecord>,
    /// Messages that the instance's side has not answered yet, oldest first.
    #[prost(message, repeated, tag = "2")]
    pub(crate) correlating: Vec<CorrelatingMessage>,
    /// Messages that were ever sent to it.
    #[prost(uint64, tag = "3")]
    pub(crate) sequence: u64,
}

/// The buffered messages that a subscription has yet to take.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct MessageBacklog {
    /// The subscription. The backlog begins after its `message_key`.
    #[prost(message, required, tag = "1")]
    pub(crate) record: MessageSubscriptionRecord,
    /// When the backlog arose, epoch milliseconds. Messages with an earlier deadline are not part of it.
    #[prost(int64, tag = "2")]
    pub(crate) since_ms: i64,
}

impl MessageBacklog {
    /// Whether it has a message with its name and correlation key, unless its process has taken that.
    pub(crate) fn covers(&self, key: Key, message: &MessageRecord) -> bool {
        self.record.message_key < key
            && (message.business_id.is_empty() || message.business_id == self.record.business_id)
            && self.since_ms <= message.deadline_ms
    }
}

/// A message on its way to a subscription; it may expire meanwhile, so its variables are kept.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct CorrelatingMessage {
    #[prost(uint64, tag = "1")]
    pub(crate) message_key: Key,
    #[prost(bytes = "bytes", tag = "2")]
    pub(crate) variables: Bytes,
    #[prost(uint64, tag = "3")]
    pub(crate) sequence: u64,
}

/// State of a subscription on the instance's side.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
pub(crate) enum SubscriptionState {
    /// Asked for, not confirmed.
    Opening = 0,
    /// Confirmed.
    Open = 1,
    /// Asked to close, not confirmed.
    Closing = 2,
}

/// A subscription on the instance's side.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct ProcessMessageSubscription {
    #[prost(message, required, tag = "1")]
    pub(crate) record: Shared<ProcessMessageSubscriptionRecord>,
    #[prost(enumeration = "SubscriptionState", tag = "2")]
    pub(crate) state: i32,
    /// Every correlation up to this number was taken: one that comes late comes again.
    #[prost(uint64, tag = "3")]
    pub(crate) taken_up_to: u64,
    /// Numbers above it that were taken too, while one before them is on its way.
    #[prost(uint64, repeated, tag = "4")]
    pub(crate) taken_above: Vec<u64>,
    /// The message's side has not confirmed the latest change of the process id.
    #[prost(bool, tag = "5")]
    pub(crate) is_migrating: bool,
}

impl ProcessMessageSubscription {
    /// In a state, without any correlation yet.
    pub(crate) fn new(record: ProcessMessageSubscriptionRecord, state: SubscriptionState) -> Self {
        Self {
            record: record.into(),
            state: state as i32,
            taken_up_to: 0,
            taken_above: Vec::new(),
            is_migrating: false,
        }
    }

    /// Whether a correlation was taken before.
    pub(crate) fn has_taken(&self, sequence: u64) -> bool {
        sequence != 0 && (sequence <= self.taken_up_to || self.taken_above.contains(&sequence))
    }

    /// A correlation is taken now.
    pub(crate) fn take(&mut self, sequence: u64) {
        if sequence == 0 {
            return;
        }
        assert!(!self.has_taken(sequence), "correlation {sequence} is taken twice");
        self.taken_above.push(sequence);
        while let Some(at) = self.taken_above.iter().position(|one| *one == self.taken_up_to + 1) {
            self.taken_above.swap_remove(at);
            self.taken_up_to += 1;
        }
    }
}

/// The answer to a creation that carried an operation reference, kept for a retry.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct Creation {
    #[prost(uint64, tag = "1")]
    pub(crate) process_instance_key: Key,
    #[prost(uint64, tag = "2")]
    pub(crate) process_definition_key: Key,
    #[prost(uint32, tag = "3")]
    pub(crate) version: u32,
    /// Hash of the request, so that a reference used for something else is no retry.
    #[prost(uint64, tag = "4")]
    pub(crate) fingerprint: u64,
}

/// A distribution that a partition has not acknowledged.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct PendingDistribution {
    /// The one before it to the same partition; 0 when there was none, or none is known.
    #[prost(uint64, tag = "1")]
    pub(crate) predecessor: Key,
    /// Since when, epoch milliseconds.
    #[prost(int64, tag = "2")]
    pub(crate) since_ms: i64,
}

/// A new partition that does not have everything yet.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct Bootstrap {
    /// Definitions up to this one are distributed to it.
    #[prost(uint64, tag = "1")]
    pub(crate) definitions_up_to: Key,
    /// The last distribution with which they are.
    #[prost(uint64, tag = "2")]
    pub(crate) last_distribution_key: Key,
    /// That were all.
    #[prost(bool, tag = "3")]
    pub(crate) complete: bool,
}
