//! Sweeps the variables of doomed instances, plain and packed, by their spans.

use rusqlite::Transaction;
use skep_protocol::Key;

use crate::limits::SPAN_GAP_MAX;
use crate::packed::store::remove;
use crate::packed::{INSTANCE, VARIABLES};

const SPANS: &str = "SELECT s.owner, s.is_inner, s.first, s.more FROM doomed d CROSS JOIN variable_span s ON s.owner = d.instance
    WHERE d.instance BETWEEN ? AND ? ORDER BY d.instance, s.is_inner, s.first";

/// The rows of [`SPANS`] from the owner `?1` up to the row `(?2, ?3, ?4)`.
const DELETE_SPANS: &str = "DELETE FROM variable_span
    WHERE owner IN (SELECT instance FROM doomed WHERE instance BETWEEN ?1 AND ?2)
    AND (owner < ?2 OR (+is_inner, +first) <= (?3, ?4))";

/// A span may have variables of other instances between its own.
const DELETE_PLAIN: &str = "DELETE FROM variable_row WHERE key BETWEEN ? AND ? AND key - distance IN (SELECT instance FROM doomed)";

/// Whether elements of the doomed instances in a range have variables.
pub(super) fn has_inner(
    transaction: &Transaction<'_>,
    instances: (Key, Key),
) -> rusqlite::Result<bool> {
    let sql = "SELECT 1 FROM doomed d CROSS JOIN variable_span s ON s.owner = d.instance AND s.is_inner = 1
        WHERE d.instance BETWEEN ? AND ?";
    transaction.prepare_cached(sql)?.exists(instances)
}

/// Removes about `rows_max` variables of a range of instances with their spans, and returns their number.
pub(super) fn sweep(
    transaction: &Transaction<'_>,
    instances: (Key, Key),
    rows_max: usize,
) -> rusqlite::Result<usize> {
    let any = "SELECT 1 FROM variable_span WHERE owner BETWEEN ? AND ?";
    let (mut removed, mut is_more) = (0, transaction.prepare_cached(any)?.exists(instances)?);
    while is_more && removed < rows_max {
        let spans = Spans::first(transaction, instances, rows_max - removed)?;
        removed += spans.delete(transaction, instances.0)?;
        is_more = spans.is_partial;
    }
    Ok(removed)
}

/// The first spans of some doomed instances.
#[derive(Default)]
struct Spans {
    /// Their instances, in order.
    owners: Vec<i64>,
    /// Their first and last keys, in order. Neighbours are joined.
    keys: Vec<(i64, i64)>,
    /// The primary key of the last one.
    last: Option<(i64, bool, i64)>,
    /// More may follow.
    is_partial: bool,
}

impl Spans {
    /// Those that cover about `keys_max` keys.
    fn first(
        transaction: &Transaction<'_>,
        instances: (Key, Key),
        keys_max: usize,
    ) -> rusqlite::Result<Self> {
        let (mut spans, mut covered) = (Self::default(), 0);
        let mut select = transaction.prepare_cached(SPANS)?;
        for span in select.query_map(instances, |row| row.try_into())? {
            let (owner, is_inner, first, more): (i64, bool, i64, i64) = span?;
            spans.owners.push(owner);
            spans.keys.push((first, first + more));
            spans.last = Some((owner, is_inner, first));
            covered += more.cast_unsigned() + 1;
            if covered >= keys_max as u64 {
                spans.is_partial = true;
                break;
            }
        }
        spans.keys.sort_unstable();
        spans.keys.dedup_by(|next, before| {
            let is_near = next.0 <= before.1 + SPAN_GAP_MAX;
            if is_near {
                before.1 = before.1.max(next.1);
            }
            is_near
        });
        Ok(spans)
    }

    /// Deletes them with their variables, and returns the number of those.
    fn delete(&self, transaction: &Transaction<'_>, first: Key) -> rusqlite::Result<usize> {
        let Some((owner, is_inner, key)) = self.last else { return Ok(0) };
        let mut removed = remove(transaction, &VARIABLES, self.keys.iter().copied(), |row| {
            Ok(self.owners.binary_search(&row.value(INSTANCE).as_i64()?).is_ok())
        })?;
        let mut plain = transaction.prepare_cached(DELETE_PLAIN)?;
        for keys in &self.keys {
            removed += plain.execute(*keys)?;
        }
        transaction.prepare_cached(DELETE_SPANS)?.execute((first, owner, is_inner, key))?;
        Ok(removed)
    }
}
