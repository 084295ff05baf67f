//! State: typed tables in memory over a backing store.
//!
//! Command code reads it, only the appliers write it. Table numbers are part of the format of
//! checkpoints and snapshots: they are never reused.

mod agents;
pub(crate) mod backing;
pub(crate) mod budget;
mod buffered_messages;
mod business_ids;
pub mod checkpoint_order;
mod children;
mod claims;
mod cluster_variables;
mod compensations;
mod conditions;
mod counts;
mod decoded;
pub(crate) mod deployments;
mod digest;
mod held_triggers;
mod identity;
mod identity_index;
mod imports;
mod incident_counts;
mod job_heads;
pub(crate) mod job_limits;
pub(crate) mod job_permits;
mod job_queues;
mod jobs_by_process;
mod key;
mod lanes;
mod name;
mod outputs;
mod purge;
mod retention;
mod rows;
mod shared;
mod spare_rows;
pub(crate) mod start_events;
pub(crate) mod step;
pub(crate) mod subject;
mod subscriptions;
mod table;
pub(crate) mod target;
mod tenant_name;
#[cfg(test)]
mod tests;
mod tree;
mod variables;
pub(crate) mod versions;
mod waits;

use std::cell::RefCell;
use std::sync::Arc;

use bytes::Bytes;
use prost::Message;
use skep_protocol::key::{counter_of, partition_of};
use skep_protocol::{
    ClusterVariableRecord, CommandDistributionRecord, CompensationSubscriptionRecord,
    ConditionalSubscriptionRecord, DecisionRecord, DecisionRequirementsRecord,
    DeployedResourceRecord, FormRecord, GlobalListenerRecord, HistoryDeletionRecord, IdentityKey,
    IdentityRecord, IncidentRecord, Key, MessageRecord, MessageStartEventSubscriptionRecord,
    NO_KEY, PartitionId, ProcessEventRecord, ProcessInstanceBatchRecord,
    ProcessMessageSubscriptionRecord, ProcessRecord, ReaderRecord, SignalSubscriptionRecord,
    TimerRecord,
};

use self::budget::RowMeter;
use self::job_heads::JobHeads;

pub(crate) use agents::AgentInstance;
pub use backing::{Backing, BackingError, Checkpoint, NoBacking};
pub(crate) use claims::Claim;
pub(crate) use cluster_variables::{CLUSTER_VARIABLES_ROOT, is_cluster_variables};
pub(crate) use compensations::Compensations;
pub(crate) use counts::Count;
pub(crate) use deployments::{decision_metadata, next_deployment};
pub use digest::{DIGEST_VERSION, StateDigest};
pub use identity::IdentityVersion;
pub(crate) use identity::{
    IDENTITY_SUMMARY_ROW, IdentityChange, IdentitySummary, initialization_key,
};
pub(crate) use identity_index::{IDENTITY_INDEX_ROW, IdentityIndexProgress};
pub(crate) use imports::{Import, WaitingImport};
pub(crate) use incident_counts::IncidentCounts;
pub(crate) use job_queues::{JobQueue, position as job_position};
pub(crate) use jobs_by_process::Eligibility;
pub(crate) use key::TableKey;
pub(crate) use name::Name;
pub(crate) use outputs::Outputs;
pub(crate) use purge::LastPurge;
pub(crate) use rows::*;
pub(crate) use shared::Shared;
pub(crate) use start_events::RunningInstance;
pub(crate) use subscriptions::subscription_id;
pub(crate) use table::{Rows, ScopeBatch, Table, TableValue};
pub(crate) use tenant_name::TenantName;
pub(crate) use versions::{DefinitionKind, add_version, decisions_of};

/// Sees rows as bytes: table, key, value.
pub type RowVisitor<'a> = dyn FnMut(u8, &[u8], &[u8]) + 'a;

/// Takes rows that were written: table, key, and the value unless it is gone.
pub type WrittenVisitor<'a> = dyn FnMut(u8, Vec<u8>, Option<Vec<u8>>) + 'a;

/// Indexes and caches that are derived from the tables on demand. They are not state, and may be dropped.
#[derive(Default)]
struct Caches {
    job_heads: JobHeads,
    jobs_by_process: RefCell<jobs_by_process::Indexes>,
    cluster_variables: RefCell<cluster_variables::Cache>,
    bindings: RefCell<versions::BindingCache>,
    subscription_indexes: RefCell<subscriptions::Indexes>,
    message_cursors: RefCell<buffered_messages::Cursors>,
    child_indexes: RefCell<children::Indexes>,
    decoded: RefCell<decoded::Cache>,
    start_events: RefCell<Option<start_events::Index>>,
    held_triggers: RefCell<held_triggers::Indexes>,
    counts: RefCell<counts::Counts>,
    compensation_indexes: RefCell<compensations::Indexes>,
    condition_indexes: RefCell<conditions::Indexes>,
    lanes: RefCell<Option<lanes::Lanes>>,
}

/// A table with a layer of its own is compiled for its types.
macro_rules! table_type {
    ($key:ty, $value:ty) => { Table<$key, $value> };
    ($key:ty, $value:ty, $layer:ty) => { table::TypedTable<$key, $value, $layer> };
}

macro_rules! tables {
    ($($(#[$doc:meta])* $number:literal $name:ident: $key:ty => $value:ty $(as $layer:ty)?,)*) => {
        /// All tables of a partition.
        pub(crate) struct State {
            pub(crate) meta: Meta,
            meta_undo: Meta,
            used: table::UsedTables,
            /// The sum over all tables, as of the last commit.
            recent_bytes: usize,
            pub(crate) rows_read: RowMeter,
            spare_rows: spare_rows::SpareRows,
            caches: Caches,
            /// How many incidents there are. Derived, never stored.
            pub(crate) incident_counts: IncidentCounts,
            incident_counts_undo: IncidentCounts,
            $($(#[$doc])* pub(crate) $name: table_type!($key, $value $(, $layer)?),)*
        }

        impl State {
            pub(crate) fn new(backing: &Arc<dyn Backing>) -> Result<Self, BackingError> {
                let meta = match backing.meta()? {
                    Some(bytes) => Meta::decode(bytes.as_slice())
                        .map_err(|error| BackingError(format!("its metadata is corrupt: {error}")))?,
                    None => Meta::default(),
                };
                let (used, rows_read) = (table::UsedTables::default(), RowMeter::default());
                // Read first: each `?` among the fields below would compile its own drop of all tables before it.
                let mut last_keys = table::last_keys(&**backing, &[$($number),*])?.into_iter();
                let mut state = Self {
                    meta_undo: meta.clone(),
                    meta,
                    recent_bytes: 0,
                    spare_rows: spare_rows::SpareRows::default(),
                    caches: Caches::default(),
                    incident_counts: IncidentCounts::default(),
                    incident_counts_undo: IncidentCounts::default(),
                    $($name: <table_type!($key, $value $(, $layer)?)>::new($number, backing, last_keys.next().flatten(), &used, &rows_read),)*
                    rows_read,
                    used,
                };
                state.element_instances.weigh_with(ElementInstance::heap_bytes);
                state.variables.weigh_with(|variable| variable.value.len());
                state.jobs.weigh_with(|job| job.heap_bytes());
                Ok(state)
            }

            /// The command is done: nothing of it will be undone.
            pub(crate) fn commit(&mut self) {
                self.meta_undo.clone_from(&self.meta);
                self.incident_counts_undo = self.incident_counts;
                self.keep_spare_rows();
                for number in self.used.take() {
                    self.commit_table(number);
                }
                $(debug_assert!(self.$name.is_committed(), "table {} did not note a write", $number);)*
            }

            /// Not inlined: a loop around it would first compute the address of every table.
            #[inline(never)]
            fn commit_table(&mut self, number: u8) {
                match number {
                    $($number => {
                        self.$name.commit();
                        self.$name.recount(&mut self.recent_bytes);
                    })*
                    _ => {}
                }
            }

            fn recount(&mut self) {
                $(self.$name.recount(&mut self.recent_bytes);)*
            }

            /// Undoes everything since the last commit.
            pub(crate) fn rollback(&mut self) {
                self.meta.clone_from(&self.meta_undo);
                self.caches = Caches::default();
                self.incident_counts = self.incident_counts_undo;
                $(self.$name.rollback();)*
            }

            /// Empties every table whose name is not listed.
            fn clear_tables_except(&mut self, kept: &[&str]) {
                $(if !kept.contains(&stringify!($name)) { self.$name.clear(); })*
            }

            pub(crate) fn recent_bytes(&self) -> usize {
                self.recent_bytes
            }

            pub(crate) fn freeze(&mut self) -> Checkpoint {
                let mut sections: Vec<(u8, Box<dyn backing::CheckpointSection>)> = Vec::new();
                $(sections.extend(self.$name.freeze().map(|section| ($number, section)));)*
                self.recount();
                sections.sort_by_key(|(number, _)| *number);
                let sections = sections.into_iter().map(|(_, section)| section).collect();
                Checkpoint { position: self.meta.last_position, meta: self.meta.encode_to_vec(), sections }
            }

            pub(crate) fn thaw(&mut self) -> Result<(), BackingError> {
                // A decoded value may take many times its bytes, so an idle partition keeps none.
                self.caches.decoded.take();
                $(self.$name.thaw()?;)*
                Ok(())
            }

            pub(crate) fn take_failure(&self) -> Option<BackingError> {
                self.used.failed().find_map(|number| self.take_failure_of(number))
            }

            #[cold]
            fn take_failure_of(&self, number: u8) -> Option<BackingError> {
                match number {
                    $($number => self.$name.take_failure(),)*
                    _ => None,
                }
            }

            /// Takes back the last freeze.
            pub(crate) fn unfreeze(&mut self) {
                $(self.$name.unfreeze();)*
                self.recount();
            }

            pub(crate) fn watch(&mut self) {
                $(self.$name.watch();)*
            }

            /// The meta bytes and the rows that were written since the last call.
            pub(crate) fn take_written(&mut self, visit: &mut WrittenVisitor<'_>) {
                visit(0, Vec::new(), Some(self.meta.encode_to_vec()));
                $(self.$name.take_written(visit);)*
            }

            /// The meta bytes and every live row, gathered.
            #[cfg(test)]
            pub(crate) fn dump(&self) -> Vec<(u8, Vec<u8>, Vec<u8>)> {
                let mut rows = Vec::new();
                self.visit_rows(&mut |table, key, value| rows.push((table, key.to_vec(), value.to_vec())));
                rows
            }

            /// The meta bytes and every live row, for comparing states.
            pub(crate) fn visit_rows(&self, visit: &mut RowVisitor<'_>) {
                visit(0, &[], &self.meta.encode_to_vec());
                $(self.$name.visit_rows(visit);)*
            }
        }

        /// The name of a table in a state dump; `meta` for data outside the tables.
        #[must_use]
        pub fn table_name(number: u8) -> &'static str {
            match number {
                $($number => stringify!($name),)*
                _ => "meta",
            }
        }
    };
}

tables! {
    /// Element instances, the process instance itself among them.
    1 element_instances: Key => ElementInstance as table::ByKey<ElementInstance>,
    /// (scope, child).
    2 element_children: (Key, Key) => () as table::Tree<(Key, Key), ()>,
    /// (scope, name).
    3 variables: (Key, Name) => Variable as table::ByScope<Variable>,
    /// Jobs. Boxed, because a change moves the row to the undo log.
    4 jobs: Key => Box<Job> as table::ByKey<Box<Job>>,
    /// (job type, job).
    5 jobs_activatable: (Name, Key) => () as table::Tree<(Name, Key), ()>,
    /// (deadline, job).
    6 job_deadlines: (i64, Key) => () as table::Tree<(i64, Key), ()>,
    /// (end of the back-off, job).
    7 job_back_offs: (i64, Key) => (),
    /// (element instance or 0, timer).
    8 timers: (Key, Key) => TimerRecord,
    /// (due date, timer) to element instance or 0.
    9 timer_due_dates: (i64, Key) => Key,
    /// Process definitions.
    10 processes: Key => ProcessRecord,
    /// (process id, version) to definition.
    11 process_versions: (TenantName, u32) => Key,
    /// Process id to the highest version ever, deleted ones included.
    12 process_versions_highest: TenantName => u32,
    /// (message name, definition, start event).
    13 message_start_subscriptions: (TenantName, Key, String) => MessageStartEventSubscriptionRecord,
    /// Buffered messages.
    14 messages: Key => MessageRecord,
    /// (name, correlation key, message).
    15 messages_by_name: (TenantName, String, Key) => (),
    /// (name, correlation key, message id) to message.
    16 message_ids: (TenantName, String, String) => Key,
    /// (deadline, message).
    17 message_deadlines: (i64, Key) => (),
    /// (message, process id): where a message was correlated already.
    18 message_correlations: (Key, String) => (),
    /// (process id, correlation key) to the one instance that a message started.
    19 message_locks: (TenantName, String) => Key,
    /// Process instance to the lock it holds.
    20 message_locks_held: Key => MessageLock,
    /// Subscriptions on the message's side.
    21 message_subscriptions: Key => MessageSubscription,
    /// (name, correlation key, subscription).
    22 message_subscriptions_by_name: (TenantName, String, Key) => (),
    /// (element instance, name) to subscription.
    23 message_subscriptions_by_element: (Key, String) => Key,
    /// Subscriptions that wait for an answer of the instance's side.
    24 message_subscriptions_pending: Key => (),
    /// (element instance, name): subscriptions on the instance's side.
    25 process_message_subscriptions: (Key, String) => ProcessMessageSubscription,
    /// (element instance, name): those that wait for an answer of the message's side.
    26 process_message_subscriptions_pending: (Key, String) => (),
    /// (element instance, message): correlations that the message's side may ask about again.
    27 process_message_correlations: (Key, Key) => ProcessMessageSubscriptionRecord,
    /// Incidents.
    28 incidents: Key => IncidentRecord,
    /// Element instance to its incident.
    29 incidents_by_element: Key => Key,
    /// Job to its incident.
    30 incidents_by_job: Key => Key,
    /// (element instance, event): triggers that wait.
    31 event_triggers: (Key, Key) => ProcessEventRecord,
    /// (scope, gateway, flow) to tokens that wait.
    32 flows_taken: (Key, String, String) => u32,
    /// Commands that other partitions have not acknowledged yet.
    33 distributions: Key => CommandDistributionRecord,
    /// (partition, distribution).
    34 distributions_pending: (PartitionId, Key) => PendingDistribution,
    /// Partition to the last distribution received from it.
    35 distributions_received: PartitionId => Key,
    /// Work that goes on in the next slice.
    36 batches: Key => ProcessInstanceBatchRecord,
    /// (operation reference, process id) to the instance that it created.
    37 creations: (u64, TenantName) => Creation,
    /// (end of the window, operation reference, process id).
    38 creation_expiries: (i64, u64, TenantName) => (),
    /// (process id, business id) to its active root instance, or to the claim that is about to start one.
    39 business_ids: (TenantName, String) => Key,
    /// (process definition, process instance).
    40 process_instances_by_definition: (Key, Key) => (),
    /// Decisions.
    41 decisions: Key => DecisionRecord,
    /// (decision id, version) to decision.
    42 decision_versions: (TenantName, u32) => Key,
    /// Decision id to the highest version ever, deleted ones included.
    43 decision_versions_highest: TenantName => u32,
    /// (decision id, version tag) to the latest decision that carries it.
    44 decision_version_tags: (TenantName, String) => Key,
    /// (deployment, decision id) to the decision that it made.
    45 decisions_by_deployment: (Key, String) => Key,
    /// (decision requirements graph, decision).
    46 decisions_by_requirements: (Key, Key) => (),
    /// Decision requirements graphs.
    47 decision_requirements: Key => DecisionRequirementsRecord,
    /// (decision requirements id, version) to graph.
    48 decision_requirements_versions: (TenantName, u32) => Key,
    /// Decision requirements id to the highest version ever, deleted ones included.
    49 decision_requirements_versions_highest: TenantName => u32,
    /// Partition to the last distribution that was begun for it.
    50 distributions_last: PartitionId => Key,
    /// Subscriptions of instances on other partitions that were closed here lately, by their keys
    /// there: a request to open one may still be under way.
    51 message_subscriptions_closed: Key => (),
    /// New partitions that do not have everything yet.
    52 bootstraps: PartitionId => Bootstrap,
    /// (signal name, subscription).
    53 signal_subscriptions: (TenantName, Key) => SignalSubscriptionRecord,
    /// (element instance, or definition for its start events; subscription) to signal name.
    54 signals_awaited: (Key, Key) => TenantName,
    /// Name of a reader of the log to how far it has read, for those that run on leaders.
    55 readers: String => ReaderRecord,
    /// Body of a multi-instance activity to how far it is.
    56 multi_instances: Key => MultiInstance,
    /// (body, number of the chunk) to items of its collection, one behind the other.
    57 multi_instance_items: (Key, u32) => Bytes,
    /// (body, number of the chunk) to what its instances gave.
    58 multi_instance_outputs: (Key, u32) => Outputs,
    /// User tasks.
    59 user_tasks: Key => UserTask,
    /// Forms.
    60 forms: Key => FormRecord,
    /// (form id, version) to form.
    61 form_versions: (TenantName, u32) => Key,
    /// Form id to the highest version ever, deleted ones included.
    62 form_versions_highest: TenantName => u32,
    /// Deployed files that are neither process, decision nor form.
    63 resources: Key => DeployedResourceRecord,
    /// (resource id, version) to resource.
    64 resource_versions: (TenantName, u32) => Key,
    /// Resource id to the highest version ever, deleted ones included.
    65 resource_versions_highest: TenantName => u32,
    /// (process instance, subscription): completed activities that can be compensated.
    66 compensation_subscriptions: (Key, Key) => CompensationSubscriptionRecord,
    /// (process instance, subscription): events that wait for a condition.
    67 conditional_subscriptions: (Key, Key) => ConditionalSubscriptionRecord,
    /// (job type, priority from high to low, job): those that can be activated and have a priority.
    68 jobs_by_priority: (String, i64, Key) => (),
    /// (tenant, job type, priority from high to low, job): activatable jobs outside the default tenant.
    91 tenant_jobs_activatable: (String, String, i64, Key) => (),
    /// (process instance, element): behind it the instance ends.
    69 ends_behind: (Key, String) => (),
    /// Operations on many process instances.
    70 batch_operations: Key => BatchOperation,
    /// (operation, item) to what became of it.
    71 batch_operation_items: (Key, Key) => BatchOperationItem,
    /// (when the next items are due, operation): those that run, time out, or have items to discard.
    72 batch_operations_due: (i64, Key) => (),
    /// Suspended process instances.
    73 suspended_instances: Key => (),
    /// (process instance, batch): steps that are held until it resumes.
    74 batches_held: (Key, Key) => ProcessInstanceBatchRecord,
    /// Task listeners of all processes, by their ids.
    75 global_listeners: String => GlobalListenerRecord,
    /// Users, groups, roles, mapping rules, tenants, memberships and authorizations. Only partition 1 has identity data.
    76 identities: IdentityKey => IdentityRecord,
    /// (member type, member id, type, id): the memberships and authorizations of an entity.
    77 identities_by_member: IdentityKey => (),
    /// Configured rows that have been applied.
    78 identities_initialized: IdentityKey => (),
    /// The latest changes of `identities`, by version number.
    79 identity_changes: u64 => IdentityChange,
    /// One row after the first change of `identities`.
    80 identity_summary: u8 => IdentitySummary,
    /// (tenant, name); the tenant of a global variable is empty.
    81 cluster_variables: (String, String) => ClusterVariableRecord,
    /// (entity type, id): the groups and tenants, on every partition.
    82 identity_index: (u8, String) => skep_protocol::IdentityIndexEntry,
    /// (name, group id).
    83 groups_by_name: (String, String) => (),
    /// One row once a backfill of `identity_index` has begun, or on other partitions than 1 has ended.
    84 identity_index_progress: u8 => IdentityIndexProgress,
    /// (definition, partition): confirmations that the deletion of a definition's history waits for.
    85 history_deletions: (Key, PartitionId) => HistoryDeletionRecord,
    /// Received distributions that were not applied: they failed, or share a topic with an earlier one that did.
    86 distributions_skipped: Key => CommandDistributionRecord,
    /// (name, correlation key, subscription): subscriptions that have yet to take buffered messages.
    92 message_backlogs: (TenantName, String, Key) => MessageBacklog,
    /// Messages that a backlog keeps past their deadline, to their time in `message_deadlines`.
    93 messages_postponed: Key => i64,
    /// Process instances whose rows in `batches_held` are released one by one.
    94 step_backlogs: Key => (),
    /// Claims on business ids: those that this partition has made, and those on its ids.
    95 claims: Key => Claim,
    /// Claims that wait for a response of the other partition.
    96 claims_pending: Key => (),
    /// (message or process instance, claim): the open claims that this partition has made.
    97 claims_by_owner: (Key, Key) => (),
    /// (process id, business id, time, claim): claims that wait for an id of this partition.
    98 claims_queued: (TenantName, String, i64, Key) => (),
    /// Element instance to the secret references that its input mappings have produced.
    100 secret_references: Key => skep_protocol::SecretReferenceRecord,
    /// (name, correlation key, business id, message): in place of `messages_by_name`. Each is also under the empty id.
    101 messages_by_business_id: (TenantName, String, String, Key) => (),
    /// (business id, message, process id): starts that wait until the instance with that id ends.
    102 messages_blocked: (TenantName, Key, String) => (),
    /// Agent instances.
    103 agent_instances: Key => AgentInstance,
    /// Agent instance to its settings.
    104 agent_configurations: Key => skep_protocol::AgentConfiguration,
    /// (process instance, agent instance).
    105 agents_by_process_instance: (Key, Key) => (),
    /// Element instance to its agent instance.
    106 agents_by_element: Key => Key,
    /// (agent instance, element instance).
    107 agent_elements: (Key, Key) => (),
    /// Committed and pending history items.
    108 agent_history: Key => skep_protocol::AgentHistoryRecord,
    /// (agent instance, history item id) to item.
    109 agent_history_ids: (Key, String) => Key,
    /// (job, item) to the pending item without its content.
    110 agent_history_pending: (Key, Key) => skep_protocol::AgentHistoryRecord,
    /// (source, source key of the root): every hierarchy that was imported.
    111 imports: (TenantName, String) => Import,
    /// (source, root process instance): those that have not been resumed.
    112 imports_waiting: (TenantName, Key) => WaitingImport,
    /// (element instance, itself or its job, user task or incident) to the key in the source.
    113 import_origins: (Key, Key) => skep_protocol::ImportedKeyRecord,
    /// (process, business id, root): instances whose business id another instance holds.
    114 business_ids_shared: (TenantName, String, Key) => (),
    /// Job type to its limit.
    116 job_limits: TenantName => job_limits::JobLimit,
    /// Jobs that are in a pool of a limit.
    117 limited_jobs: Key => job_limits::LimitedJob,
    /// Activatable jobs that wait for a permit, in place of their queue.
    118 jobs_held: job_limits::HeldKey => (),
    /// The counts of each pool.
    119 job_pools: job_limits::PoolKey => job_limits::JobPool,
    /// Pools that have changed since their last report to partition 1.
    120 job_pools_unreported: job_limits::PoolKey => (),
    /// (job type, header value) to the permits of all partitions. Only partition 1 has rows.
    121 job_permits: (TenantName, String) => job_permits::PermitLedger,
    /// (due date, job type, header value): ledgers with permits to grant, and limits that are not enforced yet.
    122 job_limits_due: (i64, TenantName, String) => (),
    /// (definition, partition): the confirmations that a deleted definition waits for.
    123 definition_drains: (Key, PartitionId) => (),
    /// Process instance to the first key of the entities that have its late business id.
    124 late_business_ids: Key => Key,
    /// Imported process definitions whose start events are closed.
    125 definition_holds: Key => skep_protocol::DefinitionHoldRecord,
    /// (source, source key) to the key of every message that was imported.
    126 imported_messages: (TenantName, String) => Key,
    /// Job to the value of the header expression that names its pool.
    127 job_pool_values: Key => job_limits::PoolValue,
    /// One row after the first update of the retention.
    128 last_retention: u8 => skep_protocol::RetentionRecord,
    /// Deleted forms, which tasks may still refer to.
    129 retained_forms: Key => FormRecord,
    /// Root process instance to the trace of the request that created it.
    130 trace_contexts: Key => skep_protocol::TraceContext,
    /// One row after the first purge. Not in the meta bytes: an earlier release would drop it there.
    90 last_purge: u8 => LastPurge,
}

impl State {
    /// How many partitions there are, of a cluster that began with so many.
    pub(crate) fn partition_count(&self, initial: u32) -> u32 {
        self.meta.partition_count.max(initial)
    }

    /// Takes note of a key that an event carries, so that the next generated one is above it.
    pub(crate) fn note_key(&mut self, partition_id: PartitionId, key: Key) {
        if partition_of(key) == partition_id {
            self.meta.key_counter = self.meta.key_counter.max(counter_of(key));
        }
    }
}

impl State {
    /// Counts so many more of the incidents that there were at the start; true when all are counted.
    pub(crate) fn count_incidents(&mut self, rows_max: usize) -> bool {
        if !self.incident_counts.is_complete() {
            self.incident_counts.count(&self.incidents, rows_max);
            self.incident_counts_undo = self.incident_counts;
        }
        self.incident_counts.is_complete()
    }

    /// The process instance at the top of the calls that led to this one.
    pub(crate) fn root_process_instance_key(&self, process_instance_key: Key) -> Key {
        let mut top = process_instance_key;
        // One step, unless the instance is of a version that did not note the root.
        while let Some((root, parent)) = self.element_instances.read(&top, |instance| {
            (instance.record.root_process_instance_key, instance.record.parent_process_instance_key)
        }) {
            match (root, parent) {
                (NO_KEY, NO_KEY) => break,
                (NO_KEY, parent) => top = parent,
                (root, _) => return root,
            }
        }
        top
    }

    /// Whether a process instance is suspended.
    pub(crate) fn is_suspended(&self, process_instance_key: Key) -> bool {
        !self.suspended_instances.is_unused()
            && self.suspended_instances.contains(&process_instance_key)
    }
}
