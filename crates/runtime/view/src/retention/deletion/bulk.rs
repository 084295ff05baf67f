//! Deletes many instances by key range, with the same result as the row-by-row statements of [`super`] (ADR 51).
//!
//! Most of the cost of a deleted row is in its triggers, which update the counts and make SQLite collect all rows first. Here
//! the triggers are off, and the counts are updated once for all rows.

use std::collections::BTreeMap;

use rusqlite::config::DbConfig;
use rusqlite::{Row, Transaction};
use skep_protocol::{ElementType, Key};

use crate::aggregate::delta::{Delta, Fact};
use crate::aggregate::states;
use crate::limits::{BULK_INSTANCES_MIN, INSTANCES_SWEPT_AT_ONCE, SPAN_GAP_MAX};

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
                deleted.count(row)?;
                last = Some(key);
            }
            drop(rows);
            let range = (first, last.or_else(|| rest.next()));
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

/// Removes the elements, jobs and variables of the first doomed instances, about `rows_max` rows. Returns their number and the
/// keys of the first and the last instance; `None` if it has left them all to [`super::sweep`].
pub(super) fn sweep(
    transaction: &Transaction<'_>,
    rows_max: usize,
) -> rusqlite::Result<Option<(usize, (Key, Key))>> {
    let mut doomed =
        transaction.prepare_cached("SELECT instance FROM doomed ORDER BY instance LIMIT ?")?;
    let doomed = doomed.query_map([rows_max], |row| row.get(0))?;
    let doomed = doomed.collect::<rusqlite::Result<Vec<Key>>>()?;
    if !applies(transaction, doomed.len())? {
        return Ok(None);
    }
    without_triggers(transaction, |deleted| {
        let mut survivor =
            transaction.prepare_cached("SELECT min(key) FROM process_instance WHERE key >= ?")?;
        let (mut rest, mut at_once) = (doomed.as_slice(), INSTANCES_SWEPT_AT_ONCE);
        let (mut removed, mut last) = (0, None);
        while let Some(&first) = rest.first()
            && removed < rows_max
            && at_once > 0
        {
            let end: Option<Key> = survivor.query_row([first], |row| row.get(0))?;
            let count = rest.partition_point(|it| end.is_none_or(|end| *it < end));
            let (run, behind) = rest.split_at(count.clamp(1, at_once));
            let range = (first, run.last().copied().unwrap_or(first));
            match sweep_run(transaction, range, rows_max, deleted)? {
                Some(rows) => (removed, last, rest) = (removed + rows, Some(range.1), behind),
                // An instance that is too large by itself is removed in parts, row by row.
                None => at_once = run.len() / 2,
            }
        }
        Ok(doomed.first().copied().zip(last).map(|range| (removed, range)))
    })
}

/// Like [`sweep`], for a range of keys in which no instance stays. `None` if it has more than `rows_max` rows of a kind.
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
    let Some(spans) = Spans::of(transaction, range, rows_max)? else { return Ok(None) };
    let mut removed = spans.delete(transaction, range)?;
    let mut elements = transaction.prepare_cached(
        "SELECT kind, definition, element_id, state, started, ended FROM element_instance WHERE instance BETWEEN ? AND ?",
    )?;
    let mut rows = elements.query(range)?;
    while let Some(row) = rows.next()? {
        deleted.count(row)?;
    }
    for sql in [
        "DELETE FROM element_instance WHERE instance BETWEEN ? AND ?",
        "DELETE FROM job WHERE instance BETWEEN ? AND ?",
    ] {
        removed += transaction.prepare_cached(sql)?.execute(range)?;
    }
    Ok(Some(removed))
}

/// The key ranges of the variables of some doomed instances.
#[derive(Default)]
struct Spans {
    /// First and last keys, in order.
    keys: Vec<(Key, Key)>,
    /// Elements have spans too.
    has_inner: bool,
}

impl Spans {
    /// `None` if they cover more than `keys_max` keys.
    fn of(
        transaction: &Transaction<'_>,
        instances: (Key, Key),
        keys_max: usize,
    ) -> rusqlite::Result<Option<Self>> {
        let mut stored = transaction.prepare_cached(
            "SELECT s.first, s.more, s.is_inner FROM doomed d CROSS JOIN variable_span s ON s.owner = d.instance
             WHERE d.instance BETWEEN ? AND ?",
        )?;
        let (mut spans, mut covered) = (Self::default(), 0);
        for span in stored.query_map(instances, |row| row.try_into())? {
            let (first, more, is_inner): (Key, u64, bool) = span?;
            covered += more + 1;
            if covered > keys_max as u64 {
                return Ok(None);
            }
            spans.keys.push((first, first + more));
            spans.has_inner |= is_inner;
        }
        spans.keys.sort_unstable();
        spans.keys.dedup_by(|next, before| {
            let is_near = next.0 <= before.1 + SPAN_GAP_MAX;
            if is_near {
                before.1 = before.1.max(next.1);
            }
            is_near
        });
        Ok(Some(spans))
    }

    /// Deletes them with their variables, and returns the number of those. The elements must still be there.
    fn delete(
        &self,
        transaction: &Transaction<'_>,
        instances: (Key, Key),
    ) -> rusqlite::Result<usize> {
        let mut variables = transaction.prepare_cached(
            "DELETE FROM variable_row WHERE key BETWEEN ? AND ? AND key - distance BETWEEN ? AND ?",
        )?;
        let mut removed = 0;
        for (first, last) in &self.keys {
            removed += variables.execute((first, last, instances.0, instances.1))?;
        }
        if self.has_inner {
            let of_elements = "DELETE FROM variable_span
                WHERE owner IN (SELECT key FROM element_instance WHERE instance BETWEEN ? AND ?)";
            transaction.prepare_cached(of_elements)?.execute(instances)?;
        }
        transaction.prepare_cached(super::SPANS)?.execute(instances)?;
        Ok(removed)
    }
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

/// The contribution of deleted process and element instances to the counts.
#[derive(Default)]
struct Deleted {
    rollups: Delta,
    /// By definition, state, whether they are multi-instance bodies, and element id.
    states: BTreeMap<(Key, i64, bool), BTreeMap<String, i64>>,
}

impl Deleted {
    /// Adds a row that begins with the columns of a [`Fact`].
    fn count(&mut self, row: &Row<'_>) -> rusqlite::Result<()> {
        let fact = Fact::read(row)?;
        self.rollups.count(fact, -1);
        let (definition, id, state) = states::name(fact);
        let is_body = fact.kind == Some(ElementType::MultiInstanceBody as i32);
        let counts = self.states.entry((definition, state, is_body)).or_default();
        // The id is copied only for its first row.
        match counts.get_mut(id) {
            Some(count) => *count += 1,
            None => _ = counts.insert(id.to_owned(), 1),
        }
        Ok(())
    }

    fn write(&self, transaction: &Transaction<'_>) -> rusqlite::Result<()> {
        let subtract = |table: &str| {
            transaction.prepare_cached(&format!(
                "UPDATE {table} SET count = count - ? WHERE definition = ? AND element_id = ? AND state = ?"
            ))
        };
        let (mut all, mut bodies) = (subtract("state_count")?, subtract("body_count")?);
        for ((definition, state, is_body), counts) in &self.states {
            for (id, count) in counts {
                all.execute((count, definition, id, state))?;
                if *is_body {
                    bodies.execute((count, definition, id, state))?;
                }
            }
        }
        self.rollups.write(transaction)
    }
}

#[cfg(test)]
mod tests;
