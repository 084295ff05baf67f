//! The stored progress of a transfer, from which it resumes after a restart, with a later snapshot or with another source.

use rusqlite::{Connection, OptionalExtension};

use crate::request::Cursor;

/// A row of the table `transfer`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Progress {
    pub(crate) is_merge: bool,
    /// Identifies what `done` is a cursor into: the layout, and for a merge the gaps of both sides.
    pub(crate) fingerprint: u32,
    /// The receiver has all changes up to this position.
    pub(crate) after: u64,
    /// The rows before it are copied.
    pub(crate) done: Cursor,
    /// Those rows have all changes up to this position.
    pub(crate) position: u64,
    /// No row is from a later snapshot than this one.
    pub(crate) newest: u64,
}

/// An earlier release may have rebuilt the database since a catch-up was interrupted.
const LOAD: &str =
    "SELECT fingerprint, after, section, key, t.position, newest FROM transfer t, place p
    WHERE is_merge = ? AND (is_merge OR (p.is_seeding AND p.position = after))";

impl Progress {
    /// The interrupted transfer of this kind.
    pub(crate) fn load(connection: &Connection, is_merge: bool) -> rusqlite::Result<Option<Self>> {
        let row = connection.query_row(LOAD, [is_merge], |row| row.try_into()).optional()?;
        Ok(row.map(|(fingerprint, after, section, key, position, newest)| {
            let done = Cursor { section, key, skip: 0 };
            Self { is_merge, fingerprint, after, done, position, newest }
        }))
    }

    /// Records that the rows before `next` are those of the snapshot at `position`.
    pub(super) fn advance(&mut self, next: Cursor, position: u64) {
        // A resumed catch-up first updates the rows that it has.
        if next >= self.done {
            (self.done, self.position) = (Cursor { skip: 0, ..next }, position);
        }
        self.newest = position;
    }

    pub(super) fn store(&self, connection: &Connection) -> rusqlite::Result<()> {
        let Self { is_merge, fingerprint, after, done, position, newest } = *self;
        let sql = "INSERT OR REPLACE INTO transfer VALUES (?, ?, ?, ?, ?, ?, ?)";
        let row = (is_merge, fingerprint, after, done.section, done.key, position, newest);
        connection.prepare_cached(sql)?.execute(row).map(drop)
    }

    pub(super) fn remove(&self, connection: &Connection) -> rusqlite::Result<()> {
        connection.execute("DELETE FROM transfer WHERE is_merge = ?", [self.is_merge]).map(drop)
    }
}

/// Gives up the transfers of a database that is about to be seeded. An instance that ended during an interrupted catch-up
/// may have only some of its rows, so it is removed, as if the catch-up had not begun.
pub(crate) fn abandon(connection: &Connection) -> rusqlite::Result<()> {
    if Progress::load(connection, false)?.is_some() {
        connection.execute_batch(
            "INSERT OR IGNORE INTO doomed SELECT key FROM process_instance WHERE ended > (SELECT time FROM place)
               OR key IN (SELECT instance FROM element_instance WHERE ended IS NULL);
             DELETE FROM process_instance WHERE key IN (SELECT instance FROM doomed);",
        )?;
    }
    connection.execute_batch("DELETE FROM transfer")
}
