//! The sections of a transfer: for each table, how its rows are selected and written.

use rusqlite::Connection;

use super::change_log::List;
use crate::entity::{ElementInstance, Incident, Job, ProcessInstance};
use crate::schema::row::Row;

/// The keys whose rows a section has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Keys {
    /// One key if the changes include a purge.
    Purge,
    Listed(List),
    /// The log positions that the receiver has missed.
    Positions,
    /// All, because the table is small.
    All,
}

/// How the rows of a section are written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Sink {
    /// As they are. A merge replaces a row only under this condition, because the source's may be outdated by its own gap.
    Upsert(&'static str),
    /// The greater of two counts stays.
    Counter,
    Instance,
    Element,
    Job,
    Incident,
    Variable,
    TaskValue,
    Recording,
    Purge,
    Retention,
    Ended,
    DeletedInstance,
    DeletedEvaluation,
    DeletedDefinition,
}

struct Declared {
    table: &'static str,
    /// The indexed column that has the keys.
    by: &'static str,
    keys: Keys,
    sink: Sink,
    /// The column with the process instance that a row is deleted with.
    owner: Option<&'static str>,
    /// A further condition on the rows, or for a section without a table its whole query.
    sql: &'static str,
}

const CHANGED: Keys = Keys::Listed(List::Changed);

const fn table(table: &'static str, by: &'static str) -> Declared {
    Declared { table, by, keys: CHANGED, sink: Sink::Upsert("1"), owner: None, sql: "1" }
}

const fn of_instance(name: &'static str, by: &'static str) -> Declared {
    Declared { owner: Some("instance"), ..table(name, by) }
}

const fn counter(name: &'static str) -> Declared {
    Declared { keys: Keys::Listed(List::Minutes), sink: Sink::Counter, ..table(name, "minute") }
}

const fn query(sink: Sink, keys: Keys, sql: &'static str) -> Declared {
    Declared { keys, sink, sql, ..table("", "") }
}

/// A query gets the first key of a range as `?1`, the last as `?2`, and the receiver's position as `?3`. The ranges of the
/// lists of deletions have one key each.
const KEY: &str = "SELECT ?1";

const DELETED_DEFINITIONS: &str =
    "SELECT key FROM deleted_definition WHERE key BETWEEN ?1 AND ?2 ORDER BY key";

/// The ids of values are local, so each task brings its own. An empty snapshot has one row of nulls.
const TASK_VALUES: &str = "SELECT s.task, t.instance, j.key, j.value < 0, v.variable, v.scope, v.name, v.value
    FROM task_snapshot s CROSS JOIN user_task t ON t.key = s.task LEFT JOIN json_each(s.value_ids) j
    LEFT JOIN task_value v ON v.id = abs(j.value)
    WHERE s.task BETWEEN ?1 AND ?2 AND +t.instance NOT IN (SELECT instance FROM doomed) ORDER BY s.task";

/// The source has no steps of a definition that it does not record.
const RECORDINGS: &str = "SELECT d.key, r.by_model, coalesce(r.since, (SELECT position FROM place)) FROM process_definition d
    LEFT JOIN recorded_definition r ON r.definition = d.key WHERE d.key BETWEEN ?1 AND ?2 ORDER BY d.key";

/// A row follows those that it refers to. Tenants are first, because a row without one belongs to the default tenant.
const SECTIONS: &[Declared] = &[
    query(Sink::Purge, Keys::Purge, KEY),
    table("definition_tenant", "definition_key"),
    table("process_definition", "key"),
    table("element", "definition"),
    table("decision_requirements", "key"),
    table("decision_definition", "key"),
    table("resource", "key"),
    table("agent_definition", "key"),
    Declared { keys: Keys::All, ..table("migrated_definition", "definition") },
    query(Sink::Recording, Keys::All, RECORDINGS),
    Declared { sink: Sink::Instance, ..table("process_instance", "key") },
    Declared { sink: Sink::Element, ..of_instance("all_element", "key") },
    Declared { sink: Sink::Job, ..of_instance("all_job", "key") },
    Declared { sink: Sink::Incident, ..of_instance("incident", "key") },
    Declared { sink: Sink::Variable, ..of_instance("all_variable", "key") },
    of_instance("document_reference", "instance"),
    of_instance("user_task", "key"),
    Declared { owner: Some("instance"), ..query(Sink::TaskValue, CHANGED, TASK_VALUES) },
    Declared { sql: "position >= ?3", ..of_instance("instance_step", "instance") },
    of_instance("decision_instance", "evaluation"),
    Declared { sink: SUBSCRIPTION, ..of_instance("message_subscription", "key") },
    Declared { sink: SUBSCRIPTION, sql: "kind = 0", ..table("message_subscription", "definition") },
    Declared { keys: Keys::Positions, ..of_instance("message_correlation", "key") },
    of_instance("agent_instance", "key"),
    of_instance("agent_element", "agent"),
    of_instance("agent_history", "key"),
    of_instance("imported_key", "key"),
    Declared { sink: WARNINGS, ..of_instance("element_warning", "key") },
    Declared { owner: Some("key"), ..table("late_business_id", "key") },
    Declared { sink: Sink::Upsert("ended IS NULL"), ..table("batch_operation", "key") },
    table("batch_item", "item"),
    table("audit_log", "key"),
    counter("usage"),
    counter("tenant_usage"),
    counter("job_count"),
    counter("tenant_job_count"),
    Declared { keys: Keys::All, ..table("undercount", "minute") },
    query(Sink::DeletedInstance, Keys::Listed(List::DeletedInstances), KEY),
    query(Sink::DeletedEvaluation, Keys::Listed(List::DeletedEvaluations), KEY),
    query(Sink::DeletedDefinition, Keys::All, DELETED_DEFINITIONS),
    query(Sink::Ended, Keys::Listed(List::Ended), KEY),
    Declared { keys: Keys::All, sink: Sink::Retention, ..table("retention", "id") },
    // A replayed deletion has passed on the end of a root that may have been outdated here.
    Declared { owner: Some("key"), ..table("retention_origin", "root") },
    Declared { owner: Some("key"), ..table("retention_origin", "key") },
    table("retention_postponed", "key"),
    Declared {
        keys: Keys::Positions,
        sink: Sink::Upsert("excluded.after < after"),
        ..table("change_log", "last")
    },
];

const SUBSCRIPTION: Sink = Sink::Upsert("excluded.updated >= updated");

/// The list only grows.
const WARNINGS: Sink = Sink::Upsert("length(excluded.warnings) > length(warnings)");

/// A section with the columns of one database.
pub(super) struct Section {
    pub(super) table: &'static str,
    pub(super) keys: Keys,
    pub(super) sink: Sink,
    /// Returns the key, and then the columns.
    pub(super) select: String,
    pub(super) columns: Vec<String>,
    /// The index of the value that is the key of its process instance.
    pub(super) owner: Option<usize>,
}

impl Section {
    fn of(connection: &Connection, declared: &Declared) -> rusqlite::Result<Self> {
        let &Declared { table, by, keys, sink, owner, sql } = declared;
        let named = |names: &[&str]| names.iter().map(|it| (*it).to_owned()).collect();
        let columns: Vec<String> = match sink {
            Sink::Instance => named(ProcessInstance::COLUMNS),
            Sink::Element => named(ElementInstance::COLUMNS),
            Sink::Job => named(Job::COLUMNS),
            Sink::Incident => named(Incident::COLUMNS),
            Sink::Variable => named(&["instance", "scope", "name", "value"]),
            Sink::TaskValue => {
                named(&["instance", "index", "is_shadowed", "variable", "scope", "name", "value"])
            }
            Sink::Retention => named(&["record"]),
            Sink::Recording => named(&["by_model", "since"]),
            _ => {
                let sql = "SELECT name FROM pragma_table_info(?) ORDER BY name";
                let mut names = connection.prepare_cached(sql)?;
                names.query_map([table], |row| row.get(0))?.collect::<Result<_, _>>()?
            }
        };
        // The rows of an expired instance that are not swept yet would stay with the receiver for ever.
        let is_kept =
            owner.map(|it| format!("AND coalesce({it}, 0) NOT IN (SELECT instance FROM doomed)"));
        let (names, is_kept) = (columns.join(", "), is_kept.unwrap_or_default());
        let select = match table {
            "" => sql.to_owned(),
            _ => format!(
                "SELECT {by}, {names} FROM {table} WHERE {by} BETWEEN ?1 AND ?2 AND {sql} {is_kept} ORDER BY 1"
            ),
        };
        let owner = columns.iter().position(|it| Some(it.as_str()) == owner).map(|index| index + 1);
        Ok(Self { table, keys, sink, select, columns, owner })
    }
}

/// All sections of a database.
pub(crate) struct Layout {
    pub(super) sections: Vec<Section>,
    /// A checksum of their tables and columns. Releases in which it differs exchange whole databases.
    pub(crate) fingerprint: u32,
}

impl Layout {
    pub(crate) fn of(connection: &Connection) -> rusqlite::Result<Self> {
        let sections = SECTIONS.iter().map(|it| Section::of(connection, it));
        let sections = sections.collect::<rusqlite::Result<Vec<_>>>()?;
        let names = sections.iter().map(|it| format!("{}({});", it.table, it.columns.join(",")));
        Ok(Self { fingerprint: crc32c::crc32c(names.collect::<String>().as_bytes()), sections })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database::Database;

    /// Tables that a query of a section reads, that the sink derives, or that describe only their own database.
    const OTHERS: &str = "element_instance element_block job job_block variable_row variable_block old_variable \
        task_snapshot task_value recorded_definition deleted_definition \
        block_by_element packed_by_instance variable_span variable_name term_run term_page old_term trouble job_assignment \
        state_count body_count rollup rollup_deleted zone zone_element zone_tally zone_progress \
        place gap doomed erasure deleted_instance transfer retention_audit";

    #[test]
    fn every_table_is_transferred_or_derived() {
        let tables: String = Database::packing()
            .transact(|it| {
                let sql = "SELECT group_concat(name, ' ') FROM sqlite_schema WHERE type = 'table'";
                it.query_row(sql, [], |row| row.get(0))
            })
            .unwrap();
        for table in tables.split(' ') {
            let is_listed = SECTIONS.iter().any(|it| it.table == table)
                || OTHERS.split_whitespace().any(|it| it == table);
            assert!(
                is_listed,
                "{table}: add it to delta/sections.rs, and its keys to the change log"
            );
        }
    }

    #[test]
    fn every_section_seeks_its_keys() {
        let plans = Database::packing().transact(|connection| {
            while crate::schema::indexes::add_next(connection)? {}
            let mut plans = Vec::new();
            for section in Layout::of(connection)?.sections {
                let mut plan =
                    connection.prepare(&format!("EXPLAIN QUERY PLAN {}", section.select))?;
                let mut steps = plan.raw_query();
                while let Some(step) = steps.next()? {
                    plans.push((section.select.clone(), step.get::<_, String>(3)?));
                }
            }
            Ok(plans)
        });
        for (select, step) in plans.unwrap() {
            let is_small = ["CONSTANT", "VIRTUAL", "place"].iter().any(|it| step.contains(it));
            assert!(
                !step.contains("TEMP B-TREE") && (is_small || !step.starts_with("SCAN")),
                "{step}: {select}"
            );
        }
    }
}
