//! What the log said and no database has yet.

use std::collections::{BTreeMap, BTreeSet};

use rusqlite::{ToSql, Transaction};
use skep_protocol::Key;

use crate::agents::{self, AgentEvent};
use crate::changes::Touched;
use crate::entity::state::{SubscriptionKind, SubscriptionState};
use crate::row::{
    AuditEntry, BatchItem, BatchOperation, DecisionDefinition, DecisionInstance,
    DecisionRequirements, ElementInstance, ImportedKey, Incident, Job, LateBusinessId,
    MessageCorrelation, MessageSubscription, ProcessDefinition, ProcessInstance, Resource, Row,
    UserTask,
};
use crate::row_map::RowMap;
use crate::steps::{self, Steps};
use crate::tally::Tally;
use crate::task_snapshot::{self, EndedTask};
use crate::variables::Variables;
use crate::{audit_entries, deleted_definitions, erase, row, tenant};

/// Rows of one table, by key: in this order they are written, and neighbours share pages.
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
    /// By process instance.
    pub(crate) late_business_ids: Rows<LateBusinessId>,
    /// Rows of an earlier batch to which an import gives their original start date.
    pub(crate) redated: BTreeSet<Key>,
    /// Counts that have no row of their own.
    pub(crate) tally: Tally,
    /// The keys for the console's change feed, while a client polls it.
    pub(crate) touched: Option<Touched>,
    /// Bytes of values that it holds.
    pub(crate) bytes: usize,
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
            + self.late_business_ids.len()
            + self.steps.len()
            + self.tally.len()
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

    /// Extends its time range to a record's timestamp.
    pub(crate) fn note_time(&mut self, time: i64) {
        self.times = Some((self.times.map_or(time, |(first, _)| first), time));
    }

    /// Writes everything, which is the log up to `position`.
    pub(crate) fn write(
        &self,
        transaction: &Transaction<'_>,
        position: u64,
    ) -> rusqlite::Result<()> {
        rows(transaction, &self.process_definitions)?;
        self.write_process_instances(transaction)?;
        mapped_rows(transaction, &self.element_instances)?;
        rows(transaction, &self.incidents)?;
        mapped_rows(transaction, &self.jobs)?;
        rows(transaction, &self.user_tasks)?;
        rows(transaction, &self.decision_requirements)?;
        rows(transaction, &self.decision_definitions)?;
        rows(transaction, &self.decision_instances)?;
        self.close_starts(transaction)?;
        rows(transaction, &self.message_subscriptions)?;
        rows(transaction, &self.message_correlations)?;
        rows(transaction, &self.resources)?;
        rows(transaction, &self.batch_operations)?;
        rows(transaction, &self.batch_items)?;
        rows(transaction, &self.imported_keys)?;
        rows(transaction, &self.late_business_ids)?;
        agents::write(transaction, &self.agents)?;
        tenant::write(transaction, self)?;
        rows(transaction, &self.audit_log)?;
        audit_entries::complete(transaction, &self.audit_log)?;
        self.tally.write(transaction)?;
        self.write_elements(transaction)?;
        task_snapshot::write(transaction, &self.ended_tasks, &self.variables)?;
        steps::write(transaction, self, position)?;
        self.variables.write(transaction)?;
        self.write_troubles(transaction)?;
        for evaluation in &self.deleted_evaluations {
            erase::delete_evaluation(transaction, *evaluation)?;
        }
        for instance in &self.deleted {
            erase::delete(transaction, *instance)?;
        }
        for definition in &self.deleted_definitions {
            deleted_definitions::delete(transaction, *definition)?;
        }
        Ok(())
    }

    /// Only instances that are already stored can have flows to merge.
    fn write_process_instances(&self, transaction: &Transaction<'_>) -> rusqlite::Result<()> {
        if self.process_instances.is_empty() {
            return Ok(());
        }
        let last = "SELECT coalesce(max(key), 0) FROM process_instance";
        let last: Key = transaction.prepare_cached(last)?.query_row([], |row| row.get(0))?;
        let (merged, plain): (Vec<_>, Vec<_>) = self
            .process_instances
            .range(0..)
            .partition(|(key, it)| **key <= last && it.flows.is_some());
        upsert(transaction, merged.into_iter(), true)?;
        upsert(transaction, plain.into_iter(), false)
    }

    fn close_starts(&self, transaction: &Transaction<'_>) -> rusqlite::Result<()> {
        let mut close = transaction.prepare_cached(
            "UPDATE message_subscription SET state = ?, updated = ? WHERE definition = ? AND element_id = ? AND kind = 0 \
             AND state != ?1",
        )?;
        const _: () = assert!(SubscriptionKind::Start as u8 == 0, "the statement has the number");
        let deleted = SubscriptionState::Deleted.number();
        for start in &self.closed_starts {
            close.execute((deleted, start.at, start.definition, &start.element_id))?;
        }
        Ok(())
    }

    fn write_elements(&self, transaction: &Transaction<'_>) -> rusqlite::Result<()> {
        let mut insert =
            transaction.prepare_cached("INSERT OR REPLACE INTO element VALUES (?, ?, ?, ?)")?;
        for ((definition, id), element) in &self.elements {
            insert.execute((definition, id, &element.name, &element.properties))?;
        }
        Ok(())
    }

    /// Notes what open incidents hold up: the element, everything around it, and whoever called the instance.
    fn write_troubles(&self, transaction: &Transaction<'_>) -> rusqlite::Result<()> {
        let mut insert = transaction.prepare_cached(
            "WITH RECURSIVE up (place) AS (
               SELECT ?2 UNION SELECT coalesce(
                 (SELECT scope FROM element_instance WHERE key = up.place),
                 (SELECT parent_element FROM process_instance WHERE key = up.place), 0) AS above FROM up WHERE above != 0)
             INSERT OR IGNORE INTO trouble SELECT place, ?1 FROM up",
        )?;
        for (key, incident) in self.incidents.iter().filter(|(key, _)| !self.resolved.contains(key))
        {
            if let Some(element) = incident.element {
                insert.execute((key, element))?;
            }
        }
        let mut delete = transaction.prepare_cached("DELETE FROM trouble WHERE incident = ?")?;
        for key in &self.resolved {
            delete.execute([key])?;
        }
        Ok(())
    }
}

fn rows<K: ToSql, R: Row>(
    transaction: &Transaction<'_>,
    rows: &BTreeMap<K, R>,
) -> rusqlite::Result<()> {
    upsert(transaction, rows.iter(), false)
}

fn mapped_rows<R: Row>(transaction: &Transaction<'_>, rows: &RowMap<R>) -> rusqlite::Result<()> {
    let rows: Vec<_> = rows.range(0..).collect();
    upsert(transaction, rows.into_iter(), false)
}

fn upsert<'a, K: ToSql + 'a, R: Row + 'a>(
    transaction: &Transaction<'_>,
    rows: impl ExactSizeIterator<Item = (&'a K, &'a R)>,
    merges_flows: bool,
) -> rusqlite::Result<()> {
    if rows.len() == 0 {
        return Ok(());
    }
    row::write(
        transaction,
        &R::upsert(merges_flows),
        1 + R::COLUMNS.len(),
        rows,
        |parameters, (key, row)| {
            parameters.bind(key)?;
            row.bind(parameters)
        },
    )
}
