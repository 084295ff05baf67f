//! Partial rows, and the multi-row upserts that write them.

use std::ops::Deref;

use compact_str::CompactString;
use rusqlite::types::{ToSqlOutput, Value};
use rusqlite::{CachedStatement, ToSql, Transaction};

use crate::limits::ROWS_AT_ONCE;

/// An id, a job type or a worker name. Most are short enough to need no allocation.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Id(CompactString);

impl Id {
    pub(crate) fn new(text: &str) -> Self {
        Self(CompactString::new(text))
    }
}

impl Deref for Id {
    type Target = str;

    fn deref(&self) -> &str {
        self.0.as_str()
    }
}

impl ToSql for Id {
    fn to_sql(&self) -> rusqlite::Result<ToSqlOutput<'_>> {
        Ok(ToSqlOutput::from(self.0.as_str()))
    }
}

/// A partial row. A column that is `None` keeps its stored value.
pub(crate) trait Row: Default {
    /// Its table.
    const TABLE: &'static str;
    /// Its columns after the key.
    const COLUMNS: &'static [&'static str];

    /// Binds the columns after the key.
    fn bind(&self, parameters: &mut Parameters<'_>) -> rusqlite::Result<()>;

    /// The upsert statement. Merging flows calls a function, for which SQLite copies every page that the statement changes to
    /// a statement journal.
    fn upsert(merges_flows: bool) -> String {
        let columns = Self::COLUMNS;
        let added = columns.iter().map(|column| {
            let table = Self::TABLE;
            match *column {
                // A batch has only the flows that were taken during it.
                "flows" if merges_flows => {
                    format!("{column} = words({table}.{column}, excluded.{column})")
                }
                _ => format!("{column} = coalesce(excluded.{column}, {table}.{column})"),
            }
        });
        format!(
            // With `OR FAIL`, SQLite keeps no statement journal. An error rolls the whole transaction back.
            "INSERT OR FAIL INTO {} (key, {}) VALUES $rows ON CONFLICT (key) DO UPDATE SET {}",
            Self::TABLE,
            columns.join(", "),
            added.collect::<Vec<_>>().join(", ")
        )
    }
}

/// Binds the parameters of a statement in order.
pub(crate) struct Parameters<'a> {
    statement: CachedStatement<'a>,
    bound: usize,
    /// The values that are still bound from the last execution.
    values: Vec<Bound>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Bound {
    Null,
    Integer(i64),
    Other,
}

impl Parameters<'_> {
    /// Binds the next parameter, unless it already has this value.
    pub(crate) fn bind(&mut self, value: &impl ToSql) -> rusqlite::Result<()> {
        let value = value.to_sql()?;
        let next = match value {
            ToSqlOutput::Owned(Value::Null) => Bound::Null,
            ToSqlOutput::Owned(Value::Integer(number)) => Bound::Integer(number),
            _ => Bound::Other,
        };
        let before = self.values.get_mut(self.bound).map(|it| std::mem::replace(it, next));
        self.bound += 1;
        if next != Bound::Other && before == Some(next) {
            return Ok(());
        }
        self.statement.raw_bind_parameter(self.bound, value)
    }
}

/// Writes rows with multi-row statements, because executing a statement costs more than a row. `sql` has `$rows` in place of
/// the values.
pub(crate) fn write<R>(
    transaction: &Transaction<'_>,
    sql: &str,
    columns: usize,
    mut rows: impl ExactSizeIterator<Item = R>,
    mut bind: impl FnMut(&mut Parameters<'_>, R) -> rusqlite::Result<()>,
) -> rusqlite::Result<()> {
    for at_once in [ROWS_AT_ONCE, 1] {
        if rows.len() < at_once {
            continue;
        }
        let row = format!("({})", vec!["?"; columns].join(", "));
        let statement = sql.replace("$rows", &vec![row; at_once].join(", "));
        let statement = transaction.prepare_cached(&statement)?;
        // The cache clears the parameters of its statements.
        let values = vec![Bound::Null; at_once * columns];
        let mut parameters = Parameters { statement, bound: 0, values };
        while rows.len() >= at_once {
            parameters.bound = 0;
            for row in rows.by_ref().take(at_once) {
                bind(&mut parameters, row)?;
            }
            parameters.statement.raw_execute()?;
        }
    }
    Ok(())
}

/// Declares rows with their columns.
macro_rules! rows {
    ($($(#[$doc:meta])* $name:ident $table:literal { $($column:ident: $type:ty,)* })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Debug, Default)]
        pub(crate) struct $name { $(pub(crate) $column: Option<$type>,)* }

        impl Row for $name {
            const TABLE: &'static str = $table;
            const COLUMNS: &'static [&'static str] = &[$(stringify!($column),)*];

            fn bind(&self, parameters: &mut Parameters<'_>) -> rusqlite::Result<()> {
                $(parameters.bind(&self.$column)?;)*
                Ok(())
            }
        }
    )*};
}

rows! {
    /// See `schema`.
    ProcessDefinition "process_definition" {
        id: String, name: String, version: u32, version_tag: String, resource_name: String, resource: Vec<u8>,
        has_start_form: bool, state: u8,
    }
    /// See `schema`.
    ProcessInstance "process_instance" {
        definition: u64, parent: u64, parent_element: u64, root: u64, business_id: String, tags: String, state: u8,
        started: i64, ended: i64, suspended: i64, flows: String,
    }
    /// See `schema`.
    ElementInstance "element_instance" {
        instance: u64, definition: u64, element_id: Id, kind: i32, scope: u64, state: u8, started: i64, ended: i64,
    }
    /// See `schema`.
    Incident "incident" {
        instance: u64, definition: u64, element_id: String, element: u64, job: u64, error_type: i32,
        error_message: String, error_hash: i32, state: u8, created: i64, ended: i64,
    }
    /// See `schema`.
    Job "job" {
        instance: u64, definition: u64, element_id: Id, element: u64, job_type: Id, worker: Id, kind: i32,
        listener_event: i32, state: u8, retries: i32, priority: i32, deadline: i64, headers: String,
        error_code: String, error_message: String, is_denied: bool, denied_reason: String, created: i64, updated: i64,
        ended: i64, failed: i64,
    }
    /// See `schema`.
    UserTask "user_task" {
        instance: u64, definition: u64, element_id: String, element: u64, state: u8, assignee: String,
        candidate_groups: String, candidate_users: String, due: i64, follow_up: i64, form: u64,
        external_form: String, priority: i32, headers: String, created: i64, ended: i64,
    }
    /// See `schema`.
    DecisionRequirements "decision_requirements" {
        id: String, name: String, version: u32, resource_name: String, resource: Vec<u8>,
    }
    /// See `schema`.
    DecisionDefinition "decision_definition" {
        id: String, name: String, version: u32, requirements: u64, is_deleted: bool,
    }
    /// See `schema`.
    DecisionInstance "decision_instance" {
        evaluation: u64, instance: u64, definition: u64, element: u64, decision: u64, decision_id: String,
        decision_name: String, decision_version: u32, kind: u8, root_decision: u64, requirements: u64, state: u8,
        evaluated: i64, failure: String, result: String, inputs: String, rules: String,
    }
    /// See `schema`.
    MessageSubscription "message_subscription" {
        instance: u64, definition: u64, element_id: String, element: u64, kind: u8, state: u8, message_name: String,
        correlation_key: String, updated: i64,
    }
    /// See `schema`.
    MessageCorrelation "message_correlation" {
        message: u64, instance: u64, definition: u64, element_id: String, element: u64, subscription: u64,
        message_name: String, correlation_key: String, correlated: i64,
    }
    /// See `schema`.
    Resource "resource" {
        id: String, name: String, version: u32, version_tag: String, deployment: u64, is_deleted: bool,
    }
    /// See `schema`.
    AuditEntry "audit_log" {
        time: i64, count: u32, actor_type: usize, actor: String, address: String, action: String, category: usize,
        operation: usize, entity_type: usize, entity: String, description: String, related_type: usize, related: String,
        reason: String, tenant: String, process: String, definition: u64, instance: u64, element: u64, decision: u64,
        batch_type: usize, tool: String,
    }
    /// See `schema`.
    BatchOperation "batch_operation" {
        kind: i32, state: u8, items: u32, started: i64, ended: i64, actor_id: String, actor_is_client: bool,
    }
    /// See `schema`.
    ImportedKey "imported_key" { instance: u64, kind: i32, source: String, source_key: String, }
    /// See `schema`.
    LateBusinessId "late_business_id" { first: u64, }
    /// See `schema`.
    BatchItem "batch_item" { operation: u64, item: u64, processed: i64, error_message: String, }
}
