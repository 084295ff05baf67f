//! Sweeps the packed elements and jobs of doomed instances.

use rusqlite::Transaction;
use skep_protocol::Key;

use super::counts::Deleted;
use super::variables;
use crate::aggregate::delta::Fact;
use crate::packed::index::{keys_of, read_list};
use crate::packed::store::remove_keys;
use crate::packed::{ELEMENTS, JOBS};
use crate::zone::changes::note_unpacked;

const LISTS: &str =
    "SELECT p.* FROM doomed d CROSS JOIN packed_by_instance p ON p.instance = d.instance
    WHERE d.instance BETWEEN ? AND ? ORDER BY d.instance, p.distance";

/// The rows of [`LISTS`] from the instance `?1` up to the row `(?2, ?3)`.
const DELETE_LISTS: &str = "DELETE FROM packed_by_instance
    WHERE instance IN (SELECT instance FROM doomed WHERE instance BETWEEN ?1 AND ?2) AND (instance < ?2 OR distance <= ?3)";

/// Removes about `rows_max` rows of a range of instances, and returns their number. Their spans must still be there.
pub(super) fn sweep(
    transaction: &Transaction<'_>,
    instances: (Key, Key),
    rows_max: usize,
) -> rusqlite::Result<usize> {
    let any = "SELECT 1 FROM packed_by_instance WHERE instance BETWEEN ? AND ?";
    if !transaction.prepare_cached(any)?.exists(instances)? {
        return Ok(0);
    }
    let mut select = transaction.prepare_cached(LISTS)?;
    let (mut lists, mut entries, mut last) = (select.query(instances)?, Vec::new(), None);
    while entries.len() < rows_max
        && let Some(list) = lists.next()?
    {
        read_list(list, &mut entries)?;
        last = Some((list.get::<_, Key>(0)?, list.get::<_, i64>(1)?));
    }
    drop(lists);
    let Some((instance, distance)) = last else { return Ok(0) };
    let has_inner = variables::has_inner(transaction, (instances.0, instance))?;
    remove_elements(transaction, &keys_of(&ELEMENTS, &entries), has_inner)?;
    remove_keys(transaction, &JOBS, &keys_of(&JOBS, &entries), |row| note_unpacked(&JOBS, row))?;
    transaction.prepare_cached(DELETE_LISTS)?.execute((instances.0, instance, distance))?;
    Ok(entries.len())
}

/// Also does the work of the delete triggers of `element_instance`.
fn remove_elements(
    transaction: &Transaction<'_>,
    keys: &[i64],
    has_spans: bool,
) -> rusqlite::Result<()> {
    let mut place = transaction.prepare_cached("SELECT counted_from, rolled_up_from FROM place")?;
    let (counted_from, rolled_up_from): (i64, i64) = place.query_row([], |row| row.try_into())?;
    let mut spans = transaction.prepare_cached("DELETE FROM variable_span WHERE owner = ?")?;
    let mut deleted = Deleted::default();
    remove_keys(transaction, &ELEMENTS, keys, |row| {
        note_unpacked(&ELEMENTS, row)?;
        let fact = Fact::of_packed(row)?;
        if row.key() >= counted_from {
            deleted.add_to_states(fact);
        }
        if row.key() >= rolled_up_from {
            deleted.add_to_rollups(fact);
        }
        if has_spans {
            spans.execute([row.key()])?;
        }
        Ok(())
    })?;
    deleted.write(transaction)
}
