//! Writes received rows. Those of tables with derived data become a batch, so that the code which stores the log derives it.

use prost::Message;
use rusqlite::types::{FromSql, ValueRef};
use rusqlite::{OptionalExtension, Params, Transaction};
use skep_bpmn::job_types::USER_TASK;
use skep_protocol::{Key, RetentionRecord};

use crate::batch::variables::Identity;
use crate::batch::{Batch, RetentionEvent};
use crate::delta::sections::{Section, Sink};
use crate::entity::{Incident, Job};
use crate::packed::VARIABLES;
use crate::packed::store::Extent;
use crate::retention::deletion;
use crate::schema::row::Row;

/// The values of a row: its key, and the columns of its section.
pub(super) type Values<'a> = &'a [ValueRef<'a>];

pub(super) fn get<T: FromSql>(value: ValueRef<'_>) -> rusqlite::Result<T> {
    Ok(T::column_result(value)?)
}

fn bound(values: Values<'_>) -> impl Params {
    rusqlite::params_from_iter(values)
}

/// Writes rows of one section, or returns them as a batch.
pub(super) fn write(
    transaction: &Transaction<'_>,
    section: &Section,
    rows: &[Values<'_>],
    is_merge: bool,
) -> rusqlite::Result<Batch> {
    let mut batch = Batch::default();
    let sql = match section.sink {
        Sink::Upsert(condition) => upsert(section, if is_merge { condition } else { "1" }),
        Sink::Counter => upsert(section, "1"),
        Sink::Variable => return variables(transaction, rows),
        _ => String::new(),
    };
    for row in rows {
        let (key, columns): (Key, _) = (get(row[0])?, &row[1..]);
        match section.sink {
            Sink::Upsert(_) | Sink::Counter => {
                _ = transaction.prepare_cached(&sql)?.execute(bound(columns))?
            }
            Sink::Instance => *batch.process_instances.row(key) = Row::read(columns)?,
            Sink::Element => *batch.element_instances.row(key) = Row::read(columns)?,
            Sink::Job => {
                let job = Job::read(columns)?;
                batch.job_tasks.extend((job.job_type.as_deref() == Some(USER_TASK)).then_some(key));
                *batch.jobs.row(key) = job;
            }
            Sink::Incident => {
                let incident = Incident::read(columns)?;
                batch.resolved.extend(incident.ended.map(|_| key));
                batch.incidents.insert(key, incident);
            }
            Sink::Variable => unreachable!("variables are written together"),
            Sink::TaskValue => task_value(transaction, row)?,
            Sink::Recording => {
                for sql in RECORDING {
                    transaction.prepare_cached(sql)?.execute(bound(row))?;
                }
            }
            Sink::Purge => batch.is_purge = true,
            Sink::Retention => {
                let record = RetentionRecord::decode(columns[0].as_blob()?);
                batch.retention.push(RetentionEvent::Updated(
                    record.map_err(|_| rusqlite::Error::InvalidQuery)?,
                ));
            }
            Sink::Ended => remove_if_expired(transaction, key)?,
            Sink::DeletedInstance => _ = batch.deleted.insert(key),
            Sink::DeletedEvaluation => batch.deleted_evaluations.push(key),
            Sink::DeletedDefinition => {
                let mut known =
                    transaction.prepare_cached("SELECT 1 FROM deleted_definition WHERE key = ?")?;
                batch.deleted_definitions.extend((!known.exists([key])?).then_some(key));
            }
        }
    }
    Ok(batch)
}

/// A null keeps the stored value, as in the log.
fn upsert(Section { table, columns, sink, .. }: &Section, condition: &str) -> String {
    let update = |it: &String| match sink {
        Sink::Counter => format!("{it} = coalesce(max(excluded.{it}, {it}), excluded.{it}, {it})"),
        _ => format!("{it} = coalesce(excluded.{it}, {it})"),
    };
    format!(
        "INSERT INTO {table} ({}) VALUES ({}) ON CONFLICT DO UPDATE SET {} WHERE {condition}",
        columns.join(", "),
        vec!["?"; columns.len()].join(", "),
        columns.iter().map(update).collect::<Vec<_>>().join(", "),
    )
}

/// Steps are complete only from the position at which both sides have recorded them.
const RECORDING: [&str; 2] = [
    "INSERT OR IGNORE INTO recorded_definition SELECT ?1, ?2, ?3 WHERE ?2 IS NOT NULL",
    "UPDATE recorded_definition SET since = ?3 WHERE definition = ?1 AND since < ?3",
];

fn variables(transaction: &Transaction<'_>, rows: &[Values<'_>]) -> rusqlite::Result<Batch> {
    let (mut batch, extent) = (Batch::default(), Extent::of(transaction, &VARIABLES)?);
    let last_old: Key =
        transaction
            .query_row("SELECT coalesce(max(key), 0) FROM old_variable", [], |row| row.get(0))?;
    let mut definitions =
        transaction.prepare_cached("SELECT definition FROM process_instance WHERE key = ?")?;
    for rows in rows.chunk_by(|one, next| one[1] == next[1]) {
        let instance = get(rows[0][1])?;
        let definition: Option<Key> =
            definitions.query_row([instance], |row| row.get(0)).optional()?.flatten();
        for row in rows {
            let (key, scope, name) = (get(row[0])?, get(row[2])?, row[3].as_str()?);
            let is_update = !extent.precedes(key) || key <= last_old;
            batch.variables.add_json(
                Identity { key, instance, scope, is_update },
                name,
                row[4].as_str()?,
            );
            if let Some(definition) = definition {
                batch.counters.variable_names(definition).add(name.as_bytes());
            }
        }
    }
    Ok(batch)
}

/// Appends a value to the snapshot of a user task. The first one replaces the snapshot.
fn task_value(transaction: &Transaction<'_>, row: Values<'_>) -> rusqlite::Result<()> {
    let &[task, instance, index, is_shadowed, variable, scope, name, value] = row else {
        return Err(rusqlite::Error::InvalidQuery);
    };
    let index: Option<u64> = get(index)?;
    if index.unwrap_or_default() == 0 {
        let sql = "INSERT OR REPLACE INTO task_snapshot VALUES (?, '[]')";
        transaction.prepare_cached(sql)?.execute(bound(&[task]))?;
    }
    if index.is_none() {
        return Ok(());
    }
    let value = [instance, variable, scope, name, value];
    let sql = "SELECT id FROM task_value WHERE (instance, variable, scope, name, value) = (?, ?, ?, ?, ?)";
    let known = transaction.prepare_cached(sql)?.query_row(bound(&value), |row| row.get(0));
    let sql =
        "INSERT INTO task_value (instance, variable, scope, name, value) VALUES (?, ?, ?, ?, ?)";
    let id = known
        .optional()?
        .map_or_else(|| transaction.prepare_cached(sql)?.insert(bound(&value)), Ok)?;
    let id = ValueRef::Integer(if get(is_shadowed)? { -id } else { id });
    let sql =
        "UPDATE task_snapshot SET value_ids = json_insert(value_ids, '$[#]', ?) WHERE task = ?";
    transaction.prepare_cached(sql)?.execute(bound(&[id, task])).map(drop)
}

/// Removes an instance or a batch operation that has ended, if no source has sent it so: it had expired there. A resumed
/// transfer may have got the rest of its rows from a source that was slower to expire them.
fn remove_if_expired(transaction: &Transaction<'_>, key: Key) -> rusqlite::Result<()> {
    let mut has_ended = transaction.prepare_cached(
        "SELECT 1 FROM process_instance WHERE key = ?1 AND ended IS NOT NULL
         UNION ALL SELECT 1 FROM batch_operation WHERE key = ?1 AND ended IS NOT NULL",
    )?;
    if has_ended.exists([key])? {
        return Ok(());
    }
    for sql in
        ["DELETE FROM batch_operation WHERE key = ?", "DELETE FROM batch_item WHERE operation = ?"]
    {
        transaction.prepare_cached(sql)?.execute([key])?;
    }
    if transaction.prepare_cached("SELECT 1 FROM process_instance WHERE key = ?")?.exists([key])? {
        return deletion::doom(transaction, key);
    }
    // It may have been deleted instead, which spares the instances that it called.
    transaction.prepare_cached("INSERT OR IGNORE INTO doomed VALUES (?)")?.execute([key]).map(drop)
}
