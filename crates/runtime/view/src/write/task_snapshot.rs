//! Snapshots of the variables that a user task ended with: those that it saw, overlaid with those that were submitted.
//!
//! A snapshot is as of the task's record, wherever the batch ends, so all replicas store the same.

use std::collections::BTreeMap;

use rusqlite::{Connection, OptionalExtension};
use serde_json::value::RawValue;
use skep_protocol::Key;

use crate::batch::EndedTask;
use crate::batch::variables::Variables;

struct Variable<'a> {
    key: Key,
    scope: Key,
    value: Value<'a>,
}

#[derive(Clone, Copy)]
enum Value<'a> {
    /// It is in the database, from before the batch.
    Stored,
    /// The batch has it at this index.
    Written(usize, &'a str),
    Submitted(&'a str),
}

/// Ids in `task_value` by variable and index in the batch. A large collection is compared once for all its tasks.
type Ids = BTreeMap<(Key, Option<usize>), i64>;

/// The variables that a task sees by name, each from the innermost scope to the outermost.
type Seen<'a> = BTreeMap<String, Vec<Variable<'a>>>;

/// For a scope and a name: the variable's key and its values in a batch, each with its index.
type Written<'a> = BTreeMap<Key, BTreeMap<&'a str, Vec<(usize, Key, &'a str)>>>;

pub(super) const OF_SCOPE: &str = "SELECT w.name, w.key FROM variable_span s
    CROSS JOIN new_variable w ON w.key BETWEEN s.first AND s.first + s.more
    WHERE s.owner = ?1 AND s.is_inner = 0 AND w.scope = ?1
    UNION ALL SELECT name, key FROM old_variable WHERE instance = ?2 AND scope = ?1";

/// Writes the snapshots of a batch. Its element instances must be written, and its variables not yet.
pub(crate) fn write(
    connection: &Connection,
    tasks: &[EndedTask],
    variables: &Variables,
) -> rusqlite::Result<()> {
    let Some(last) = tasks.last() else { return Ok(()) };
    let mut written = Written::new();
    for (index, (identity, name, value)) in variables.iter().take(last.variables_before).enumerate()
    {
        let values = written.entry(identity.scope).or_default().entry(name).or_default();
        values.push((index, identity.key, value));
    }
    let mut ids = Ids::new();
    for task in tasks {
        let mut seen = seen_by(connection, task, &written)?;
        let submitted: BTreeMap<String, &RawValue> =
            serde_json::from_str(&task.submitted).unwrap_or_default();
        for (name, value) in submitted {
            let (scopes, value) = (seen.entry(name).or_default(), Value::Submitted(value.get()));
            match scopes.first_mut() {
                Some(innermost) => innermost.value = value,
                // It is not a variable yet, so it has no key of its own.
                None => scopes.push(Variable { key: task.key, scope: task.element, value }),
            }
        }
        store(connection, task, &seen, &mut ids)?;
    }
    Ok(())
}

fn seen_by<'a>(
    connection: &Connection,
    task: &EndedTask,
    written: &Written<'a>,
) -> rusqlite::Result<Seen<'a>> {
    let mut stored = connection.prepare_cached(OF_SCOPE)?;
    let mut parent = connection.prepare_cached("SELECT scope FROM all_element WHERE key = ?")?;
    let (mut seen, mut next) = (Seen::new(), Some(task.element));
    while let Some(scope) = next {
        let rows = stored.query_map((scope, task.instance), |row| {
            Ok((row.get(0)?, Variable { key: row.get(1)?, scope, value: Value::Stored }))
        })?;
        let mut of_scope = rows.collect::<rusqlite::Result<BTreeMap<String, Variable<'a>>>>()?;
        for (name, values) in written.get(&scope).into_iter().flatten() {
            let count = values.partition_point(|(index, ..)| *index < task.variables_before);
            if let Some((index, key, value)) =
                count.checked_sub(1).and_then(|last| values.get(last))
            {
                of_scope.insert(
                    (*name).to_owned(),
                    Variable { key: *key, scope, value: Value::Written(*index, value) },
                );
            }
        }
        for (name, variable) in of_scope {
            seen.entry(name).or_default().push(variable);
        }
        // A scope is older than its children.
        let outer: Option<Key> = parent.query_row([scope], |row| row.get(0)).optional()?.flatten();
        next = outer.filter(|outer| *outer < scope);
    }
    Ok(seen)
}

fn store(
    connection: &Connection,
    task: &EndedTask,
    seen: &Seen<'_>,
    known: &mut Ids,
) -> rusqlite::Result<()> {
    let mut ids = Vec::new();
    for (name, scopes) in seen {
        for (depth, variable) in scopes.iter().enumerate() {
            let version = match variable.value {
                Value::Stored => Some((variable.key, None)),
                Value::Written(index, _) => Some((variable.key, Some(index))),
                Value::Submitted(_) => None,
            };
            let id = match version.and_then(|it| known.get(&it)) {
                Some(id) => *id,
                None => value_id(connection, task.instance, name, variable)?,
            };
            known.extend(version.map(|it| (it, id)));
            ids.push(if depth == 0 { id } else { -id });
        }
    }
    let mut snapshot =
        connection.prepare_cached("INSERT OR REPLACE INTO task_snapshot VALUES (?, ?)")?;
    snapshot.execute((task.key, serde_json::Value::from(ids).to_string())).map(drop)
}

/// Finds or adds a row of `task_value`.
fn value_id(
    connection: &Connection,
    instance: Key,
    name: &str,
    variable: &Variable<'_>,
) -> rusqlite::Result<i64> {
    let stored: String;
    let value = match variable.value {
        Value::Written(_, value) | Value::Submitted(value) => value,
        Value::Stored => {
            let mut read =
                connection.prepare_cached("SELECT value FROM all_variable WHERE key = ?")?;
            stored = read.query_row([variable.key], |row| row.get(0))?;
            &stored
        }
    };
    // The last two: a submitted value may lie between the tasks that saw the variable's own.
    let mut find = connection.prepare_cached(
        "SELECT id FROM task_value WHERE id IN
           (SELECT id FROM task_value WHERE instance = ?1 AND variable = ?2 ORDER BY id DESC LIMIT 2)
         AND name = ?3 AND value = ?4",
    )?;
    if let Some(id) =
        find.query_row((instance, variable.key, name, value), |row| row.get(0)).optional()?
    {
        return Ok(id);
    }
    let sql =
        "INSERT INTO task_value (instance, variable, scope, name, value) VALUES (?, ?, ?, ?, ?)";
    connection.prepare_cached(sql)?.insert((instance, variable.key, variable.scope, name, value))
}
