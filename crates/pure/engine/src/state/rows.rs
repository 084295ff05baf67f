//! Rows of the tables that are more than a record.

use bytes::Bytes;
use skep_protocol::{
    BatchOperationRecord, GlobalListenerRecord, JobRecord, Key, MessageRecord,
    MessageSubscriptionRecord, ProcessInstanceRecord, ProcessMessageSubscriptionRecord,
    UserTaskRecord, VariableDocumentRecord,
};

use super::{Shared, TenantName};
use crate::value::buffers::refill;

skep_protocol::messages! {
    /// Counters of a partition.
    #[derive(Eq)]
    pub(crate) struct Meta {
        /// Position of the last record.
        pub(crate) last_position: u64 = 1,
        /// Counter part of the highest key so far.
        pub(crate) key_counter: u64 = 2,
        /// Last CHECKPOINT, 0 when none: what a backup is called.
        pub(crate) checkpoint_id: u64 = 3,
        /// Position of its CREATED event.
        pub(crate) checkpoint_position: u64 = 4,
        /// How many partitions there are; 0 while it is the number that the cluster began with.
        pub(crate) partition_count: u32 = 5,
        /// `last_position` when the state was restored from a backup; 0 when it never was.
        pub(crate) restored_position: u64 = 14,
        /// `key_counter` at that time.
        pub(crate) restored_key_counter: u64 = 15,
    }

    /// Lifecycle state of an element instance.
    pub(crate) enum Lifecycle: i32 {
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
    pub(crate) struct ElementInstance {
        pub(crate) record: Shared<ProcessInstanceRecord> = 1,
        pub(crate) lifecycle: i32 = 2 [enum = Lifecycle],
        /// Element instances directly inside.
        pub(crate) children_active: u32 = 3,
        /// Tokens directly inside that are on a sequence flow or wait at a join.
        pub(crate) flows_active: u32 = 4,
        /// Its job, 0 when none.
        pub(crate) job_key: Key = 5,
        /// Process instance that it called, 0 when none.
        pub(crate) called_instance_key: Key = 6,
        /// A terminate end event or an interruption ends what is inside.
        pub(crate) interrupted: bool = 7,
        /// When it was activated, epoch milliseconds; 0 for those that are older than this field.
        pub(crate) started_ms: i64 = 8,
        /// Its user task, 0 when none.
        pub(crate) user_task_key: Key = 9,
        /// An interrupting event sub-process took over: the others of this scope hear nothing any more.
        pub(crate) event_taken: bool = 10,
        /// An ad-hoc sub-process completes when nothing runs in it.
        pub(crate) is_done: bool = 11,
    }

    /// The instances of a multi-instance activity.
    pub(crate) struct MultiInstance {
        /// How many there will be.
        pub(crate) instances: u32 = 1,
        /// How many have completed.
        pub(crate) completed: u32 = 2,
    }

    /// How far an operation on many process instances is.
    pub(crate) enum BatchState: i32 {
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
    pub(crate) struct BatchOperation {
        pub(crate) record: BatchOperationRecord = 1,
        pub(crate) state: i32 = 2 [enum = BatchState],
        /// Items that had their turn.
        pub(crate) executed: u32 = 3,
        /// Those of them that were refused.
        pub(crate) failed: u32 = 4,
        /// When the next items are due, epoch milliseconds.
        pub(crate) due_ms: i64 = 5,
        /// When it began, epoch milliseconds.
        pub(crate) started_ms: i64 = 6,
        /// When it ended, epoch milliseconds; 0 while it has not.
        pub(crate) ended_ms: i64 = 7,
        /// Its items in this partition.
        pub(crate) items: u32 = 8,
        /// From where on they have not had their turn.
        pub(crate) next_item: Key = 9,
        /// Several could not be done in one command.
        pub(crate) one_by_one: bool = 10,
    }
}

impl BatchOperation {
    /// The due date of a forgotten operation that still has items: always past.
    pub(crate) const DISCARD_DUE_MS: i64 = 0;

    /// This partition's share of the rate, as numerator and denominator.
    pub(crate) fn share(&self) -> (i64, i64) {
        (self.items.max(1).into(), self.record.total_items.max(self.items).max(1).into())
    }
    pub(crate) fn is(&self, state: BatchState) -> bool {
        self.state == state as i32
    }
}

skep_protocol::messages! {
    /// What became of an item.
    pub(crate) struct BatchOperationItem {
        /// Why it was refused; empty when it was done.
        pub(crate) error_message: String = 1,
        /// When it had its turn, epoch milliseconds; 0 when it has not had one.
        pub(crate) processed_ms: i64 = 2,
        /// Its own plan, until it has had its turn or the operation is canceled.
        pub(crate) correction: Option<Box<skep_protocol::Correction>> = 3,
    }

    /// How far a user task is.
    pub(crate) enum UserTaskState: i32 {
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
    pub(crate) struct UserTask {
        pub(crate) record: UserTaskRecord = 1,
        pub(crate) state: i32 = 2 [enum = UserTaskState],
        /// What it becomes when its listeners allow it.
        pub(crate) next: Option<UserTaskRecord> = 3,
        /// Those of all processes that are asked, as they were when the change was announced.
        pub(crate) global_listeners: Vec<GlobalListenerRecord> = 4,
        /// Variables that are set when its listeners allow it: where; the values are in `next`.
        pub(crate) document: Option<VariableDocumentRecord> = 5,
        /// The key of that, 0 when none.
        pub(crate) document_key: Key = 6,
    }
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

skep_protocol::messages! {
    /// A variable.
    pub(crate) struct Variable {
        pub(crate) key: Key = 1,
        /// MessagePack.
        pub(crate) value: Bytes = 2,
    }

    /// State of a job.
    pub(crate) enum JobState: i32 {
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
    pub(crate) struct Job {
        pub(crate) record: JobRecord = 1,
        pub(crate) state: i32 = 2 [enum = JobState],
    }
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

skep_protocol::messages! {
    /// The lock of an instance that a message with a correlation key started.
    pub(crate) struct MessageLock {
        pub(crate) bpmn_process_id: String = 1,
        pub(crate) correlation_key: String = 2,
        /// The message that started the instance; 0 after a migration, or when an earlier release wrote the lock.
        pub(crate) message_key: Key = 3,
        pub(crate) tenant_id: String = 4,
    }
}

impl MessageLock {
    /// Its key in `message_locks`.
    pub(crate) fn id(&self) -> (TenantName, String) {
        (TenantName::new(&self.tenant_id, &self.bpmn_process_id), self.correlation_key.clone())
    }
}

skep_protocol::messages! {
    /// A subscription on the message's side.
    pub(crate) struct MessageSubscription {
        pub(crate) record: Shared<MessageSubscriptionRecord> = 1,
        /// Messages that the instance's side has not answered yet, oldest first.
        pub(crate) correlating: Vec<CorrelatingMessage> = 2,
        /// Messages that were ever sent to it.
        pub(crate) sequence: u64 = 3,
    }

    /// The buffered messages that a subscription has yet to take.
    pub(crate) struct MessageBacklog {
        /// The subscription. The backlog begins after its `message_key`.
        pub(crate) record: MessageSubscriptionRecord = 1,
        /// When the backlog arose, epoch milliseconds. Messages with an earlier deadline are not part of it.
        pub(crate) since_ms: i64 = 2,
    }
}

impl MessageBacklog {
    /// Whether it has a message with its name and correlation key, unless its process has taken that.
    pub(crate) fn covers(&self, key: Key, message: &MessageRecord) -> bool {
        self.record.message_key < key
            && (message.business_id.is_empty() || message.business_id == self.record.business_id)
            && self.since_ms <= message.deadline_ms
    }
}

skep_protocol::messages! {
    /// A message on its way to a subscription; it may expire meanwhile, so its variables are kept.
    pub(crate) struct CorrelatingMessage {
        pub(crate) message_key: Key = 1,
        pub(crate) variables: Bytes = 2,
        pub(crate) sequence: u64 = 3,
    }

    /// State of a subscription on the instance's side.
    pub(crate) enum SubscriptionState: i32 {
        /// Asked for, not confirmed.
        Opening = 0,
        /// Confirmed.
        Open = 1,
        /// Asked to close, not confirmed.
        Closing = 2,
    }

    /// A subscription on the instance's side.
    pub(crate) struct ProcessMessageSubscription {
        pub(crate) record: Shared<ProcessMessageSubscriptionRecord> = 1,
        pub(crate) state: i32 = 2 [enum = SubscriptionState],
        /// Every correlation up to this number was taken: one that comes late comes again.
        pub(crate) taken_up_to: u64 = 3,
        /// Numbers above it that were taken too, while one before them is on its way.
        pub(crate) taken_above: Vec<u64> = 4,
        /// The message's side has not confirmed the latest change of the process id.
        pub(crate) is_migrating: bool = 5,
    }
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

skep_protocol::messages! {
    /// The answer to a creation that carried an operation reference, kept for a retry.
    pub(crate) struct Creation {
        pub(crate) process_instance_key: Key = 1,
        pub(crate) process_definition_key: Key = 2,
        pub(crate) version: u32 = 3,
        /// Hash of the request, so that a reference used for something else is no retry.
        pub(crate) fingerprint: u64 = 4,
    }

    /// A distribution that a partition has not acknowledged.
    pub(crate) struct PendingDistribution {
        /// The one before it to the same partition; 0 when there was none, or none is known.
        pub(crate) predecessor: Key = 1,
        /// Since when, epoch milliseconds.
        pub(crate) since_ms: i64 = 2,
    }

    /// A new partition that does not have everything yet.
    pub(crate) struct Bootstrap {
        /// Definitions up to this one are distributed to it.
        pub(crate) definitions_up_to: Key = 1,
        /// The last distribution with which they are.
        pub(crate) last_distribution_key: Key = 2,
        /// That were all.
        pub(crate) complete: bool = 3,
    }
}
