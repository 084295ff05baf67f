//! Counts of multi-instance bodies, which element statistics subtract from `state_count`.
//!
//! A body has the element id of its children, but is no token. `state_count` includes it, because earlier releases maintain
//! that table too.

use rusqlite::{Connection, OptionalExtension};
use skep_protocol::{ElementType, Key};

use crate::batch::Batch;
use crate::schema::rollback;

const BODY: i32 = ElementType::MultiInstanceBody as i32;
const _: () = assert!(BODY == 19, "the schema and the statistics have the number");

/// Adds `?3` times the bodies with keys from `?1` to before `?2`.
const ADD: &str = "INSERT INTO body_count
    SELECT definition, element_id, state, ?3 * count(*) FROM element_instance
    WHERE key >= ?1 AND key < ?2 AND kind = 19 GROUP BY 1, 2, 3
    ON CONFLICT DO UPDATE SET count = count + excluded.count";

/// The bodies that a batch creates or changes, while their old rows are subtracted and their new ones not yet added.
#[must_use]
pub(crate) struct Changed(Vec<Key>);

/// Subtracts the bodies that a batch is about to change.
pub(crate) fn subtract(connection: &Connection, batch: &Batch) -> rusqlite::Result<Changed> {
    let mut is_body =
        connection.prepare_cached("SELECT 1 FROM element_instance WHERE key = ? AND kind = 19")?;
    let mut has_bodies = connection.prepare_cached("SELECT 1 FROM body_count")?;
    let has_bodies = has_bodies.exists([])?;
    let mut keys = Vec::new();
    for (key, row) in batch.element_instances.range(counted_from(connection)?..) {
        // Only the activation of an element sets its kind.
        if row.kind == Some(BODY) || (row.kind.is_none() && has_bodies && is_body.exists([key])?) {
            connection.prepare_cached(ADD)?.execute((key, key + 1, -1))?;
            keys.push(*key);
        }
    }
    Ok(Changed(keys))
}

impl Changed {
    /// Adds the new rows. The batch's element instances must be written.
    pub(crate) fn add(self, connection: &Connection, position: u64) -> rusqlite::Result<()> {
        for key in self.0 {
            connection.prepare_cached(ADD)?.execute((key, key + 1, 1))?;
        }
        let mut note = connection.prepare_cached("UPDATE place SET bodies_position = ?")?;
        note.execute([position]).map(drop)
    }
}

/// Restarts the backfill if an earlier release has written to the database.
pub(crate) fn catch_up(connection: &mut Connection) -> rusqlite::Result<()> {
    rollback::rebuild_if(
        connection,
        "SELECT 1 FROM place WHERE bodies_position IS NOT position",
        "DELETE FROM body_count;
         UPDATE place SET bodies_position = position,
            bodies_from = coalesce((SELECT max(key) + 1 FROM element_instance), 0)",
    )
}

/// Counts the bodies among up to `rows` older element instances, the newest first; false if none are left.
pub(crate) fn backfill(connection: &Connection, rows: usize) -> rusqlite::Result<bool> {
    let end = counted_from(connection)?;
    if end == 0 {
        return Ok(false);
    }
    let begin = backfill_start(connection, end, rows)?;
    connection.prepare_cached(ADD)?.execute((begin, end, 1))?;
    connection.execute("UPDATE place SET bodies_from = ?", [begin])?;
    Ok(true)
}

/// The first key of the `rows` element instances before `end`; 0 if there are fewer.
pub(super) fn backfill_start(
    connection: &Connection,
    end: Key,
    rows: usize,
) -> rusqlite::Result<Key> {
    let sql = "SELECT key FROM all_element WHERE key < ? ORDER BY key DESC LIMIT 1 OFFSET ?";
    let start = connection.prepare_cached(sql)?.query_row((end, rows), |row| row.get(0));
    Ok(start.optional()?.unwrap_or_default())
}

fn counted_from(connection: &Connection) -> rusqlite::Result<Key> {
    connection.prepare_cached("SELECT bodies_from FROM place")?.query_row([], |row| row.get(0))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database::functions;
    use crate::schema;

    #[test]
    fn bodies_that_an_earlier_release_wrote_are_counted_again() {
        let mut connection = Connection::open_in_memory().unwrap();
        functions::add(&connection).unwrap();
        schema::migrate(&mut connection, 0, false).unwrap();
        crate::packed::register(&connection).unwrap();
        for (key, expected) in [(1, 1), (2, 2)] {
            let earlier = format!(
                "INSERT INTO element_instance (key, definition, element_id, kind, state) VALUES ({key}, 7, 'a', 19, 0);
                 UPDATE place SET position = {key}"
            );
            connection.execute_batch(&earlier).unwrap();
            catch_up(&mut connection).unwrap();
            while backfill(&connection, 1).unwrap() {}
            let count = connection.query_row("SELECT count FROM body_count", [], |row| row.get(0));
            assert_eq!(count, Ok(expected));
            catch_up(&mut connection).unwrap();
            assert_eq!(backfill(&connection, 1), Ok(false), "a restart counts nothing");
        }
    }
}
