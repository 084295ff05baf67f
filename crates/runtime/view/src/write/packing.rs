//! Decides which elements and jobs of a batch are packed: new ones that have already ended.

use rusqlite::Transaction;
use skep_bpmn::job_types::USER_TASK;
use skep_protocol::{ElementType, Key};

use crate::batch::Batch;
use crate::batch::row_map::RowMap;
use crate::entity::{ElementInstance, Job};
use crate::packed::index::Entries;
use crate::packed::store::{Appender, Extent, unpack};
use crate::packed::{ELEMENTS, JOBS, Table};
use crate::schema::row::Row;
use crate::zone::changes::{note_last_element, note_packed, note_unpacked};

/// Rows for a plain table, in key order.
type Plain<'a, R> = Vec<(&'a Key, &'a R)>;

/// Makes the packed rows that a batch changes plain. Everything that reads a row before it is changed relies on that.
pub(super) fn unpack_changed(transaction: &Transaction<'_>, batch: &Batch) -> rusqlite::Result<()> {
    if !batch.process_instances.is_empty() {
        let Extent { packed, plain } = Extent::of(transaction, &ELEMENTS)?;
        note_last_element(packed.max(plain).cast_signed());
    }
    if !batch.element_instances.is_empty() {
        let keys = batch.element_instances.range(0..).map(|(key, _)| *key);
        unpack(transaction, &ELEMENTS, keys, |row| note_unpacked(&ELEMENTS, row))?;
    }
    if !batch.jobs.is_empty() {
        let keys = batch.jobs.range(0..).map(|(key, _)| *key);
        unpack(transaction, &JOBS, keys, |row| note_unpacked(&JOBS, row))?;
    }
    Ok(())
}

/// Writes the elements and jobs that can be packed, and returns the others.
pub(super) fn pack<'a>(
    transaction: &Transaction<'_>,
    batch: &'a Batch,
    packs_rows: bool,
) -> rusqlite::Result<(Plain<'a, ElementInstance>, Plain<'a, Job>)> {
    let (elements, jobs) = (&batch.element_instances, &batch.jobs);
    if !packs_rows {
        return Ok((elements.range(0..).collect(), jobs.range(0..).collect()));
    }
    let mut entries = Entries::default();
    let elements = pack_table(transaction, &ELEMENTS, elements, &mut entries, can_pack_element)?;
    let jobs = pack_table(transaction, &JOBS, jobs, &mut entries, can_pack_job)?;
    entries.write(transaction).map(|()| (elements, jobs))
}

/// `body_count` is maintained from the plain table alone.
fn can_pack_element(row: &ElementInstance) -> bool {
    row.ended.is_some()
        && row.instance.is_some()
        && row.element_id.is_some()
        && row.kind != Some(ElementType::MultiInstanceBody as i32)
}

/// Failed jobs and job-based user tasks have partial indexes, which only the plain table has.
fn can_pack_job(row: &Job) -> bool {
    row.ended.is_some()
        && row.instance.is_some()
        && row.element_id.is_some()
        && row.failed.is_none()
        && row.job_type.as_deref() != Some(USER_TASK)
}

fn pack_table<'a, R: Row>(
    transaction: &Transaction<'_>,
    table: &Table,
    rows: &'a RowMap<R>,
    entries: &mut Entries,
    can_pack: impl Fn(&R) -> bool,
) -> rusqlite::Result<Plain<'a, R>> {
    let mut plain = Vec::new();
    if rows.is_empty() {
        return Ok(plain);
    }
    let extent = Extent::of(transaction, table)?;
    let mut blocks = Appender::new(transaction, table, entries);
    for (key, row) in rows.range(0..) {
        if extent.precedes(*key) && can_pack(row) {
            let (key, values) = (key.cast_signed(), row.values());
            blocks.push(key, values.as_ref())?;
            note_packed(table, 1, key, |column| values.as_ref()[column])?;
        } else {
            plain.push((key, row));
        }
    }
    blocks.finish().map(|()| plain)
}
