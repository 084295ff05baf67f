//! Deletes many instances by key range, with the same result as the row-by-row statements of [`super`] (ADR 78).
//!
//! Most of the cost of a deleted row is in its triggers, which update the counts and make SQLite collect all rows first. Here
//! the triggers are off, and the counts are updated once for all rows.

use rusqlite::Transaction;
use rusqlite::config::DbConfig;
use skep_protocol::Key;

use super::counts::Deleted;
use super::variables;
use crate::aggregate::delta::Fact;
use crate::limits::{BULK_INSTANCES_MIN, INSTANCES_SWEPT_AT_ONCE};
use crate::retention::erasure;

/// Whether this module does the work of all triggers that it turns off. Those check the progress of backfills, and a later
/// release may have added some.
const REPLACES_TRIGGERS: &str = "SELECT counted_from = 0 AND rolled_up_from = 0 AND bodies_from = 0 AND NOT EXISTS (
    SELECT 1 FROM sqlite_schema WHERE type = 'trigger'
    AND tbl_name IN ('process_instance', 'element_instance', 'job', 'variable_row', 'variable_span')
    AND name NOT IN ('instance_gone', 'rollup_instance_deleted', 'element_gone', 'rollup_element_deleted', 'body_deleted', 'scope_gone')
    ) FROM place";

fn applies(transaction: &Transaction<'_>, instances: usize) -> rusqlite::Result<bool> {
    Ok(instances >= BULK_INSTANCES_MIN
        && transaction.query_row(REPLACES_TRIGGERS, [], |row| row.get(0))?)
}

/// [`super::doom`] for each of some root instances.
pub(crate) fn doom(transaction: &Transaction<'_>, mut instances: Vec<Key>) -> rusqlite::Result<()> {
    if !applies(transaction, instances.len())? {
        return instances.into_iter().try_for_each(|it| super::doom(transaction, it));
    }
    add_called(transaction, &mut instances)?;
    instances.sort_unstable();
    without_triggers(transaction, |deleted| {
        let mut stored = transaction.prepare_cached(
            "SELECT 1, definition, NULL, state, started, ended, key FROM process_instance WHERE key >= ? ORDER BY key",
        )?;
        let mut note = transaction.prepare_cached(
            "INSERT OR IGNORE INTO doomed SELECT key FROM process_instance WHERE key BETWEEN ? AND ?",
        )?;
        let mut delete =
            transaction.prepare_cached("DELETE FROM process_instance WHERE key BETWEEN ? AND ?")?;
        let mut rest = instances.into_iter().peekable();
        while let Some(&first) = rest.peek() {
            // The range ends before the first instance that stays.
            let (mut rows, mut last) = (stored.query([first])?, None);
            while let Some(row) = rows.next()?
                && let Some(key) = rest.next_if_eq(&row.get::<_, Key>(6)?)
            {
                deleted.add(Fact::read(row)?);
                last = Some(key);
            }
            drop(rows);
            let range = (first, last.or_else(|| rest.next()).unwrap_or(first));
            erasure::note_deletion(transaction, range)?;
            note.execute(range)?;
            delete.execute(range)?;
        }
        Ok(())
    })
}

/// Appends the instances that these have called, at any depth.
fn add_called(transaction: &Transaction<'_>, instances: &mut Vec<Key>) -> rusqlite::Result<()> {
    let mut called = transaction.prepare_cached(
        "SELECT key FROM process_instance WHERE parent BETWEEN ? AND ? AND parent != 0",
    )?;
    if !called.exists((instances.iter().min(), instances.iter().max()))? {
        return Ok(());
    }
    let mut next = 0;
    while let Some(&caller) = instances.get(next) {
        for key in called.query_map([caller, caller], |row| row.get(0))? {
            instances.push(key?);
        }
        next += 1;
    }
    Ok(())
}

/// Removes the elements, jobs and variables of the first doomed instances, about `rows_max` rows. Returns their number, and the
/// keys of the first and the last instance that has none left.
pub(super) fn sweep(
    transaction: &Transaction<'_>,
    rows_max: usize,
) -> rusqlite::Result<(usize, Option<(Key, Key)>)> {
    let mut doomed =
        transaction.prepare_cached("SELECT instance FROM doomed ORDER BY instance LIMIT +?")?;
    let doomed = doomed.query_map([rows_max], |row| row.get(0))?;
    let doomed = doomed.collect::<rusqlite::Result<Vec<Key>>>()?;
    if !applies(transaction, doomed.len())? {
        return Ok((0, None));
    }
    without_triggers(transaction, |deleted| {
        let (mut removed, mut last) = (0, None);
        for chunk in doomed.chunks(INSTANCES_SWEPT_AT_ONCE) {
            let (plain, done) = sweep_plain(transaction, chunk, rows_max, deleted)?;
            removed += plain;
            let Some(instances) = chunk.first().copied().zip(done) else { break };
            // For all runs together, because they share blocks.
            let indexed = super::sweep_indexed(transaction, instances, rows_max)?;
            removed += indexed;
            if indexed < rows_max {
                last = done;
            }
            if removed >= rows_max || done.as_ref() != chunk.last() {
                break;
            }
        }
        Ok((removed, doomed.first().copied().zip(last)))
    })
}

/// Removes about `rows_max` plain elements and jobs of some instances, in runs between those that stay. Returns their number,
/// and the last instance that has none left.
fn sweep_plain(
    transaction: &Transaction<'_>,
    mut instances: &[Key],
    rows_max: usize,
    deleted: &mut Deleted,
) -> rusqlite::Result<(usize, Option<Key>)> {
    let mut survivor =
        transaction.prepare_cached("SELECT min(key) FROM process_instance WHERE key >= ?")?;
    let (mut removed, mut last, mut at_once) = (0, None, instances.len());
    while let Some(&first) = instances.first()
        && removed < rows_max
        && at_once > 0
    {
        let end: Option<Key> = survivor.query_row([first], |row| row.get(0))?;
        let count = instances.partition_point(|it| end.is_none_or(|end| *it < end));
        let (run, behind) = instances.split_at(count.clamp(1, at_once));
        let range = (first, run.last().copied().unwrap_or(first));
        match sweep_run(transaction, range, rows_max, deleted)? {
            Some(rows) => (removed, last, instances) = (removed + rows, Some(range.1), behind),
            // An instance that is too large by itself is removed in parts, row by row.
            None => at_once = run.len() / 2,
        }
    }
    Ok((removed, last))
}

/// Removes the plain elements and jobs of a range of keys in which no instance stays. `None` if it has more than `rows_max`
/// of either.
fn sweep_run(
    transaction: &Transaction<'_>,
    range: (Key, Key),
    rows_max: usize,
    deleted: &mut Deleted,
) -> rusqlite::Result<Option<usize>> {
    let mut is_large = transaction.prepare_cached(
        "SELECT EXISTS (SELECT 1 FROM element_instance WHERE instance BETWEEN ?1 AND ?2 LIMIT 1 OFFSET ?3)
         OR EXISTS (SELECT 1 FROM job WHERE instance BETWEEN ?1 AND ?2 LIMIT 1 OFFSET ?3)",
    )?;
    if is_large.query_row((range.0, range.1, rows_max), |row| row.get(0))? {
        return Ok(None);
    }
    if variables::has_inner(transaction, range)? {
        let of_elements = "DELETE FROM variable_span
            WHERE owner IN (SELECT key FROM element_instance WHERE instance BETWEEN ? AND ?)";
        transaction.prepare_cached(of_elements)?.execute(range)?;
    }
    let mut removed = 0;
    let mut elements = transaction.prepare_cached(
        "SELECT kind, definition, element_id, state, started, ended FROM element_instance WHERE instance BETWEEN ? AND ?",
    )?;
    let mut rows = elements.query(range)?;
    while let Some(row) = rows.next()? {
        deleted.add(Fact::read(row)?);
    }
    for sql in [
        "DELETE FROM element_instance WHERE instance BETWEEN ? AND ?",
        "DELETE FROM job WHERE instance BETWEEN ? AND ?",
    ] {
        removed += transaction.prepare_cached(sql)?.execute(range)?;
    }
    Ok(Some(removed))
}

/// Runs deletions, and then updates the counts. SQLite prepares every statement again after a change of this setting.
fn without_triggers<T>(
    transaction: &Transaction<'_>,
    delete: impl FnOnce(&mut Deleted) -> rusqlite::Result<T>,
) -> rusqlite::Result<T> {
    let mut deleted = Deleted::default();
    transaction.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_TRIGGER, false)?;
    let result = delete(&mut deleted);
    transaction.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_TRIGGER, true)?;
    result.and_then(|result| deleted.write(transaction).map(|()| result))
}

#[cfg(test)]
mod tests;
