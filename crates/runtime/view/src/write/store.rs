//! Stores a batch. The order of the statements matters: several read rows that others write.

use std::borrow::Cow;
use std::collections::BTreeMap;

use rusqlite::{OptionalExtension, Transaction};
use skep_protocol::Key;

use super::{agents, audit_entries, packing, steps, task_snapshot, tenants, warnings};
use crate::aggregate::{bodies, documents, job_assignments, rollups, states};
use crate::batch::{Batch, Watermark};
use crate::entity::add_word;
use crate::entity::state::{SubscriptionKind, SubscriptionState};
use crate::limits::{ROWS_PER_DELETION, ROWS_SWEPT_MIN};
use crate::retention::{deleted_definitions, deletion, purge, rules};
use crate::schema::rollback;
use crate::schema::row::{self, Row};

/// Which releases have to be able to use the database.
#[derive(Clone, Copy)]
pub(crate) struct Format {
    /// See [`rollback`].
    pub(crate) allows_rollback: bool,
    /// See [`crate::packed`].
    pub(crate) packs_rows: bool,
}

/// Writes a batch, its derived tables and its log position. Returns the number of rows that its deletions swept.
pub(crate) fn write(
    transaction: &Transaction<'_>,
    batch: &Batch,
    written: Watermark,
    Format { allows_rollback, packs_rows }: Format,
) -> rusqlite::Result<usize> {
    let Watermark { next_entry, position, is_seeding } = written;
    if batch.is_purge {
        purge::clear(transaction)?;
    }
    if packs_rows {
        packing::unpack_changed(transaction, batch)?;
    }
    states::write(transaction, batch, is_seeding)?;
    rollups::apply(transaction, batch, is_seeding)?;
    let bodies = bodies::subtract(transaction, batch)?;
    write_rows(transaction, batch, position, packs_rows)?;
    bodies.add(transaction, position)?;
    job_assignments::write(transaction, &batch.job_tasks, position)?;
    if allows_rollback {
        rollback::note_position(transaction, position)?;
    }
    let mut place = transaction.prepare_cached(
        "UPDATE place SET next_entry = ?1, position = ?2, is_seeding = ?3, entry_after = ?6,
         time = coalesce(?4, time), since = coalesce(since, ?5)",
    )?;
    let (first, last) = batch.times.unzip();
    place.execute((next_entry, position, is_seeding, last, first, batch.entry_after))?;
    if batch.deleted.is_empty() {
        return Ok(0);
    }
    deletion::sweep(transaction, ROWS_SWEPT_MIN + batch.deleted.len() * ROWS_PER_DELETION)
}

fn write_rows(
    transaction: &Transaction<'_>,
    batch: &Batch,
    position: u64,
    packs_rows: bool,
) -> rusqlite::Result<()> {
    rows(transaction, &batch.process_definitions)?;
    write_process_instances(transaction, batch)?;
    let (elements, jobs) = packing::pack(transaction, batch, packs_rows)?;
    upsert(transaction, elements.into_iter())?;
    rows(transaction, &batch.incidents)?;
    upsert(transaction, jobs.into_iter())?;
    rows(transaction, &batch.user_tasks)?;
    rows(transaction, &batch.decision_requirements)?;
    rows(transaction, &batch.decision_definitions)?;
    rows(transaction, &batch.decision_instances)?;
    close_starts(transaction, batch)?;
    rows(transaction, &batch.message_subscriptions)?;
    rows(transaction, &batch.message_correlations)?;
    rows(transaction, &batch.resources)?;
    rows(transaction, &batch.batch_operations)?;
    rows(transaction, &batch.batch_items)?;
    rows(transaction, &batch.imported_keys)?;
    rows(transaction, &batch.late_business_ids)?;
    warnings::write(transaction, &batch.warnings)?;
    agents::write(transaction, &batch.agents)?;
    tenants::write(transaction, batch)?;
    rows(transaction, &batch.audit_log)?;
    audit_entries::complete(transaction, &batch.audit_log)?;
    batch.counters.write(transaction, packs_rows)?;
    write_elements(transaction, batch)?;
    task_snapshot::write(transaction, &batch.ended_tasks, &batch.variables)?;
    steps::store::write(transaction, batch, position)?;
    batch.variables.write(transaction, packs_rows)?;
    if packs_rows {
        documents::write(transaction, &batch.variables)?;
    }
    write_troubles(transaction, batch)?;
    rules::write(transaction, &batch.retention)?;
    for evaluation in &batch.deleted_evaluations {
        deletion::delete_evaluation(transaction, *evaluation)?;
    }
    deletion::delete_all(transaction, batch.deleted.iter().copied())?;
    for definition in &batch.deleted_definitions {
        deleted_definitions::delete(transaction, *definition)?;
    }
    Ok(())
}

/// A batch has only the flows that were taken during it, so those of stored instances are merged.
fn write_process_instances(transaction: &Transaction<'_>, batch: &Batch) -> rusqlite::Result<()> {
    if batch.process_instances.is_empty() {
        return Ok(());
    }
    let last = "SELECT coalesce(max(key), 0) FROM process_instance";
    let last: Key = transaction.prepare_cached(last)?.query_row([], |row| row.get(0))?;
    let mut select =
        transaction.prepare_cached("SELECT flows FROM process_instance WHERE key = ?")?;
    let mut rows = Vec::with_capacity(batch.process_instances.len());
    for (key, row) in batch.process_instances.range(0..) {
        let mut merged = Cow::Borrowed(row);
        if *key <= last
            && let Some(taken) = &row.flows
            && let Some(Some(mut flows)) = select.query_row([key], |it| it.get(0)).optional()?
        {
            taken.split(' ').for_each(|flow| add_word(&mut flows, flow));
            merged.to_mut().flows = Some(flows);
        }
        rows.push((key, merged));
    }
    upsert(transaction, rows.iter().map(|(key, row)| (*key, row.as_ref())))
}

fn close_starts(transaction: &Transaction<'_>, batch: &Batch) -> rusqlite::Result<()> {
    let mut close = transaction.prepare_cached(
        "UPDATE message_subscription SET state = ?, updated = ? WHERE definition = ? AND element_id = ? AND kind = 0 \
         AND state != ?1",
    )?;
    const _: () = assert!(SubscriptionKind::Start as u8 == 0, "the statement has the number");
    let deleted = SubscriptionState::Deleted.number();
    for start in &batch.closed_starts {
        close.execute((deleted, start.at, start.definition, &start.element_id))?;
    }
    Ok(())
}

fn write_elements(transaction: &Transaction<'_>, batch: &Batch) -> rusqlite::Result<()> {
    let mut insert =
        transaction.prepare_cached("INSERT OR REPLACE INTO element VALUES (?, ?, ?, ?)")?;
    for ((definition, id), element) in &batch.elements {
        insert.execute((definition, id, &element.name, &element.properties))?;
    }
    Ok(())
}

/// Maintains `trouble`: for each open incident its element, the enclosing scopes, and the callers of its instance.
fn write_troubles(transaction: &Transaction<'_>, batch: &Batch) -> rusqlite::Result<()> {
    let mut insert = transaction.prepare_cached(
        "WITH RECURSIVE up (place) AS (
           SELECT ?2 UNION SELECT coalesce(
             (SELECT scope FROM all_element WHERE key = up.place),
             (SELECT parent_element FROM process_instance WHERE key = up.place), 0) AS above FROM up WHERE above != 0)
         INSERT OR IGNORE INTO trouble SELECT place, ?1 FROM up",
    )?;
    for (key, incident) in batch.incidents.iter().filter(|(key, _)| !batch.resolved.contains(key)) {
        if let Some(element) = incident.element {
            insert.execute((key, element))?;
        }
    }
    let mut delete = transaction.prepare_cached("DELETE FROM trouble WHERE incident = ?")?;
    for key in &batch.resolved {
        delete.execute([key])?;
    }
    Ok(())
}

fn rows<K: row::Parameter, R: Row>(
    transaction: &Transaction<'_>,
    rows: &BTreeMap<K, R>,
) -> rusqlite::Result<()> {
    upsert(transaction, rows.iter())
}

fn upsert<'a, K: row::Parameter + 'a, R: Row + 'a>(
    transaction: &Transaction<'_>,
    rows: impl ExactSizeIterator<Item = (&'a K, &'a R)>,
) -> rusqlite::Result<()> {
    if rows.len() == 0 {
        return Ok(());
    }
    let (sql, columns) = (R::upsert(), 1 + R::COLUMNS.len());
    row::write(transaction, &sql, columns, rows, |parameters, (key, row)| {
        parameters.bind(key)?;
        row.bind(parameters)
    })
}
