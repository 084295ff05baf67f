//! Stores the steps of a batch, and a snapshot wherever an instance's history has a gap.

use std::collections::{BTreeMap, BTreeSet};

use rusqlite::{Connection, OptionalExtension, params};
use skep_protocol::Key;

use crate::batch::Batch;
use crate::batch::steps::{Command, Migration, Reason, Step};
use crate::entity::state::StepKind;

/// Whether the last command of an instance is followed by no unrecorded one; no row if it has none.
const IS_CURRENT: &str = "SELECT coalesce(position > (SELECT since FROM recorded_definition WHERE definition = c.definition), 0)
    FROM instance_step c WHERE instance = ? AND kind = 0 ORDER BY position DESC LIMIT 1";

pub(in crate::write) const VARIABLES: &str = "SELECT w.key, w.scope, w.name, w.value FROM variable_span s
    CROSS JOIN new_variable w ON w.key BETWEEN s.first AND s.first + s.more WHERE s.owner = ?1 AND w.instance = ?1
    UNION ALL SELECT key, scope, name, value FROM old_variable WHERE instance = ?1";

/// Writes the steps of a batch that ends at `position`. Its element instances must be written, and its variables not yet.
pub(crate) fn write(connection: &Connection, batch: &Batch, position: u64) -> rusqlite::Result<()> {
    for (key, reason) in &batch.steps.deployed {
        let sql = "UPDATE place SET steps_scanned = max(steps_scanned, ?)";
        connection.prepare_cached(sql)?.execute([key])?;
        if let Some(reason) = reason {
            let sql = "INSERT OR IGNORE INTO recorded_definition VALUES (?, ?, 0)";
            connection.prepare_cached(sql)?.execute((key, *reason == Reason::Model))?;
        }
    }
    if !batch.steps.is_recording {
        return Ok(());
    }
    for (&(instance, _), command) in &batch.steps.commands {
        let mut last = connection.prepare_cached(IS_CURRENT)?;
        let is_current: Option<bool> = last.query_row([instance], |row| row.get(0)).optional()?;
        let has_gap = match (is_current, command.migration) {
            (None | Some(false), Some(Migration::ToUnrecorded)) => continue,
            // After a migration to an unrecorded definition, this row marks the end of the recording.
            (Some(is_current), _) => !is_current,
            (None, Some(Migration::ToRecorded)) => true,
            (None, None) => !is_new(connection, batch, instance)?,
        };
        if has_gap {
            write_gap(connection, batch, instance, command)?;
        }
        let rows = Rows { connection, instance, head: command.row.position };
        rows.insert(&command.row, 0, Some(command))?;
        command.steps.iter().try_for_each(|step| rows.insert(step, 0, None))?;
    }
    connection.prepare_cached("UPDATE place SET steps_position = ?")?.execute([position]).map(drop)
}

/// Whether an instance starts in this batch, or later. Its first variables may precede its activation.
fn is_new(connection: &Connection, batch: &Batch, instance: Key) -> rusqlite::Result<bool> {
    let sql = "SELECT 1 FROM process_instance WHERE key = ?";
    Ok(batch.process_instances.get(instance).is_some_and(|it| it.started.is_some())
        || !connection.prepare_cached(sql)?.exists([instance])?)
}

/// Writes a gap, and the active elements and their variables as they were just before a command.
fn write_gap(
    connection: &Connection,
    batch: &Batch,
    instance: Key,
    next: &Command,
) -> rusqlite::Result<()> {
    let position = next.row.position.saturating_sub(1);
    let rows = Rows { connection, instance, head: position };
    let gap = Command { time: next.time, definition: next.definition, ..Command::default() };
    rows.insert(&Step { position, kind: StepKind::Gap, ..Step::default() }, 1, Some(&gap))?;
    let elements = active_elements(connection, batch, instance, next)?;
    let scopes = elements.iter().filter_map(|it| it.element).chain([instance]).collect();
    let variables = variables(connection, batch, instance, next, &scopes)?;
    let mut snapshot = elements.into_iter().chain(variables.into_values()).zip(2..);
    snapshot.try_for_each(|(step, ordinal)| rows.insert(&Step { position, ..step }, ordinal, None))
}

/// The table is as of the batch's end, so the steps from `next` on are undone.
fn active_elements(
    connection: &Connection,
    batch: &Batch,
    instance: Key,
    next: &Command,
) -> rusqlite::Result<Vec<Step>> {
    let later = batch.steps.commands.range((instance, next.row.position)..=(instance, u64::MAX));
    let mut was_active = BTreeMap::new();
    for step in later.flat_map(|(_, command)| &command.steps) {
        let is_end = matches!(step.kind, StepKind::ElementCompleted | StepKind::ElementTerminated);
        if is_end || step.kind == StepKind::ElementActivated {
            was_active.entry(step.element).or_insert(is_end);
        }
    }
    let mut all = connection.prepare_cached(
        "SELECT key, element_id, kind, scope, ended IS NULL FROM all_element WHERE instance = ? ORDER BY key",
    )?;
    let (mut rows, mut active) = (all.query([instance])?, Vec::new());
    while let Some(row) = rows.next()? {
        let (element, element_id, element_type, scope, is_open) = row.try_into()?;
        if was_active.get(&element).copied().unwrap_or(is_open) {
            let kind = StepKind::ElementSnapshot;
            active.push(Step { kind, element, element_id, element_type, scope, ..Step::default() });
        }
    }
    Ok(active)
}

/// The variables of some scopes before `next`, by key.
fn variables(
    connection: &Connection,
    batch: &Batch,
    instance: Key,
    next: &Command,
    scopes: &BTreeSet<Key>,
) -> rusqlite::Result<BTreeMap<Key, Step>> {
    let mut found = BTreeMap::new();
    let mut add = |(key, scope, name, value): (Key, Key, String, String)| {
        if scopes.contains(&scope) {
            let (scope, name, value) = (Some(scope), Some(name), Some(value));
            let kind = StepKind::VariableSnapshot;
            found.insert(key, Step { kind, scope, name, value, ..Step::default() });
        }
    };
    let mut stored = connection.prepare_cached(VARIABLES)?;
    for row in stored.query_map([instance], |row| row.try_into())? {
        add(row?);
    }
    // Only a migration starts a recording in the middle of a batch.
    let before = if next.migration.is_some() { next.variables_before } else { 0 };
    for (it, name, value) in batch.variables.of_instance(instance, before) {
        add((it.key, it.scope, name.to_owned(), value.to_owned()));
    }
    Ok(found)
}

/// The rows of one command or gap, which is at the position `head`.
struct Rows<'a> {
    connection: &'a Connection,
    instance: Key,
    head: u64,
}

impl Rows<'_> {
    fn insert(&self, step: &Step, ordinal: u64, head: Option<&Command>) -> rusqlite::Result<()> {
        let relative =
            |key: Option<Key>| key.map(|it| it.wrapping_sub(self.instance).cast_signed());
        let command = head.filter(|_| step.kind == StepKind::Command);
        let actor = command.and_then(|it| it.caller.name().zip(Some(it.caller.is_client())));
        let mut insert = self.connection.prepare_cached(
            "INSERT OR REPLACE INTO instance_step VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
        )?;
        insert.execute(params![
            self.instance,
            step.position,
            ordinal,
            step.position.saturating_sub(self.head),
            step.kind.number(),
            relative(step.element),
            step.element_id,
            step.element_type,
            relative(step.scope),
            step.name,
            head.map(|it| it.time),
            head.map(|it| it.definition),
            command.map(|it| it.cause.number()),
            command.and_then(|it| it.cause_key),
            command.and_then(|it| it.worker.as_ref()),
            actor.map(|(name, _)| name),
            actor.map(|(_, is_client)| is_client),
            step.value,
        ])?;
        Ok(())
    }
}
