//! The rows that were folded from the log and wait in memory for the next transaction.

pub(crate) mod changes;
pub(crate) mod counters;
pub(crate) mod row_map;
pub(crate) mod steps;
pub(crate) mod variables;

use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::{DEFAULT_TENANT, ExpressionWarningRecord, Key, Payload, RetentionRecord};

use self::changes::Touched;
use self::counters::Counters;
use self::row_map::RowMap;
use self::steps::Steps;
use self::variables::Variables;
use crate::entity::{
    AuditEntry, BatchItem, BatchOperation, DecisionDefinition, DecisionInstance,
    DecisionRequirements, ElementInstance, ImportedKey, Incident, Job, LateBusinessId,
    MessageCorrelation, MessageSubscription, ProcessDefinition, ProcessInstance, Resource,
    UserTask,
};
use crate::limits::ROWS_PER_DELETION;

/// Rows of one table by key. They are written in this order, so that neighbours share pages.
pub(crate) type Rows<R> = BTreeMap<Key, R>;

/// The pending changes of one transaction.
#[derive(Debug, Default)]
pub(crate) struct Batch {
    /// It begins with a purge: the database is emptied before its rows are written.
    pub(crate) is_purge: bool,
    pub(crate) process_definitions: Rows<ProcessDefinition>,
    /// Tenants of definitions of all kinds, except the default tenant.
    pub(crate) tenants: BTreeMap<Key, String>,
    /// Elements of models, by definition and id.
    pub(crate) elements: BTreeMap<(Key, String), Element>,
    pub(crate) process_instances: RowMap<ProcessInstance>,
    /// The source and target definitions of migrations.
    pub(crate) migrated_definitions: BTreeSet<Key>,
    pub(crate) element_instances: RowMap<ElementInstance>,
    pub(crate) variables: Variables,
    pub(crate) incidents: Rows<Incident>,
    /// Incidents that are resolved.
    pub(crate) resolved: BTreeSet<Key>,
    pub(crate) jobs: RowMap<Job>,
    /// The job-based user tasks that were created or ended.
    pub(crate) job_tasks: BTreeSet<Key>,
    pub(crate) user_tasks: Rows<UserTask>,
    /// In log order.
    pub(crate) ended_tasks: Vec<EndedTask>,
    /// The variable history of the processes that have it on.
    pub(crate) steps: Steps,
    /// Process instances that a command deleted.
    pub(crate) deleted: BTreeSet<Key>,
    /// Decision evaluations that a command deleted.
    pub(crate) deleted_evaluations: Vec<Key>,
    /// Process definitions and decision requirements graphs whose history a command deleted.
    pub(crate) deleted_definitions: Vec<Key>,
    /// In log order.
    pub(crate) retention: Vec<RetentionEvent>,
    /// It ends in the middle of the entry that follows this position.
    pub(crate) entry_after: Option<u64>,
    /// The timestamps of its first and its last record.
    pub(crate) times: Option<(i64, i64)>,
    pub(crate) decision_requirements: Rows<DecisionRequirements>,
    pub(crate) decision_definitions: Rows<DecisionDefinition>,
    pub(crate) decision_instances: BTreeMap<String, DecisionInstance>,
    pub(crate) message_subscriptions: Rows<MessageSubscription>,
    /// Stored start event subscriptions that were closed.
    pub(crate) closed_starts: Vec<ClosedStart>,
    /// By position.
    pub(crate) message_correlations: BTreeMap<u64, MessageCorrelation>,
    pub(crate) resources: Rows<Resource>,
    pub(crate) batch_operations: Rows<BatchOperation>,
    pub(crate) batch_items: BTreeMap<String, BatchItem>,
    pub(crate) audit_log: Rows<AuditEntry>,
    /// In log order.
    pub(crate) agents: Vec<AgentEvent>,
    pub(crate) imported_keys: Rows<ImportedKey>,
    /// Each with its element instance, in log order.
    pub(crate) warnings: Vec<(Key, ExpressionWarningRecord)>,
    /// By process instance.
    pub(crate) late_business_ids: Rows<LateBusinessId>,
    /// Rows of an earlier batch to which an import gives their original start date.
    pub(crate) redated: BTreeSet<Key>,
    /// Counts that have no row of their own.
    pub(crate) counters: Counters,
    /// The keys for the console's change feed, while a client polls it.
    pub(crate) touched: Option<Touched>,
    /// Bytes of values that it holds.
    pub(crate) bytes: usize,
}

/// The log position that a database has reached.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Watermark {
    pub(crate) next_entry: u64,
    pub(crate) position: u64,
    /// The database holds only a part of the state from which the log continues.
    pub(crate) is_seeding: bool,
}

/// An agent event.
#[derive(Debug)]
pub(crate) struct AgentEvent {
    pub(crate) key: Key,
    pub(crate) at: i64,
    pub(crate) payload: Payload,
}

/// An event that bears on what expires.
#[derive(Debug)]
pub(crate) enum RetentionEvent {
    Updated(RetentionRecord),
    RootEnded {
        key: Key,
        at: i64,
    },
    /// The period of an audit log entry, of an evaluation without a process or of a batch operation begins.
    Standalone {
        key: Key,
        at: i64,
    },
}

/// A user task that ended within a batch.
#[derive(Debug)]
pub(crate) struct EndedTask {
    pub(crate) key: Key,
    pub(crate) instance: Key,
    pub(crate) element: Key,
    /// How many of the batch's variable values were written before it ended.
    pub(crate) variables_before: usize,
    /// The variables of its completion, a JSON object; empty if there are none.
    pub(crate) submitted: String,
}

/// An element of a model.
#[derive(Debug)]
pub(crate) struct Element {
    pub(crate) name: String,
    /// The extension properties that searches show, as a JSON object.
    pub(crate) properties: Option<String>,
}

/// A start event whose message subscription was closed.
#[derive(Debug)]
pub(crate) struct ClosedStart {
    pub(crate) definition: Key,
    pub(crate) element_id: String,
    pub(crate) at: i64,
}

impl Batch {
    /// The number of pending rows.
    pub(crate) fn len(&self) -> usize {
        self.process_definitions.len()
            + self.elements.len()
            + self.process_instances.len()
            + self.element_instances.len()
            + self.variables.len()
            + self.incidents.len()
            + self.jobs.len()
            + self.user_tasks.len()
            + self.decision_requirements.len()
            + self.decision_definitions.len()
            + self.decision_instances.len()
            + self.message_subscriptions.len()
            + self.message_correlations.len()
            + self.resources.len()
            + self.batch_operations.len()
            + self.batch_items.len()
            + self.audit_log.len()
            + self.agents.len()
            + self.imported_keys.len()
            + self.warnings.len()
            + self.late_business_ids.len()
            + self.deleted.len() * ROWS_PER_DELETION
            + self.deleted_evaluations.len()
            + self.steps.rows
            + self.counters.len()
    }

    /// An empty batch that reuses the largest buffers.
    pub(crate) fn recycled(self) -> Self {
        Self {
            process_instances: self.process_instances.recycled(),
            element_instances: self.element_instances.recycled(),
            jobs: self.jobs.recycled(),
            variables: self.variables.recycled(),
            ..Self::default()
        }
    }

    /// Whether a row with this start date was created by one of its records.
    pub(crate) fn creates(&self, key: Key, started: Option<i64>) -> bool {
        started.is_some() && !self.redated.contains(&key)
    }

    /// Whether it adds, changes or removes definitions.
    pub(crate) fn changes_definitions(&self) -> bool {
        self.is_purge
            || !self.process_definitions.is_empty()
            || !self.decision_requirements.is_empty()
            || !self.decision_definitions.is_empty()
            || !self.resources.is_empty()
    }

    /// Records the tenant of a definition.
    pub(crate) fn set_tenant(&mut self, definition: Key, tenant_id: &str) {
        if !tenant_id.is_empty() && tenant_id != DEFAULT_TENANT {
            self.tenants.insert(definition, tenant_id.to_owned());
        }
    }

    /// Extends its time range to a record's timestamp.
    pub(crate) fn note_time(&mut self, time: i64) {
        self.times = Some((self.times.map_or(time, |(first, _)| first), time));
    }
}
