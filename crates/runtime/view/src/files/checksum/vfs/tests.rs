//! A buffered write that fails must fail its commit or its checkpoint. No frame may miss its seal.

use rusqlite::ffi::sqlite3_io_methods;

use super::*;
use crate::database::{Database, open_reader};
use crate::error::ViewError;
use crate::files::with_suffix;

/// A writer of a database with an empty WAL, and a table with the value 1.
fn writer(path: &Path) -> Connection {
    drop(Database::open(path).unwrap());
    let connection = open(path, OpenFlags::default()).unwrap();
    connection.pragma_update(None, "synchronous", "NORMAL").unwrap();
    connection.execute_batch("CREATE TABLE t (value); INSERT INTO t VALUES (1)").unwrap();
    checkpoint(&connection).unwrap();
    connection
}

fn checkpoint(connection: &Connection) -> rusqlite::Result<()> {
    let is_busy: bool =
        connection.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |row| row.get(0))?;
    assert!(!is_busy);
    Ok(())
}

/// What a new connection reads.
fn stored_sum(path: &Path) -> i64 {
    let reader = open_reader(path).unwrap();
    reader.query_row("SELECT sum(value) FROM t", [], |row| row.get(0)).unwrap()
}

unsafe extern "C" fn no_space(_: *mut sqlite3_file, _: *const c_void, _: c_int, _: i64) -> c_int {
    ffi::SQLITE_FULL
}

/// Asserts that `work` reports a full disk while all writes fail to the file that this file control returns.
fn assert_no_space(
    connection: &Connection,
    pointer_op: c_int,
    work: impl FnOnce() -> rusqlite::Result<()>,
) {
    let mut file: *mut sqlite3_file = ptr::null_mut();
    // SAFETY: the file is from `open_file`, and stays open. It has its own methods again before `failing` is dropped.
    let result = unsafe {
        control(connection, pointer_op, (&raw mut file).cast()).unwrap();
        let methods = (*inner(file)).pMethods;
        let failing = sqlite3_io_methods { xWrite: Some(no_space), ..*methods };
        (*inner(file)).pMethods = &raw const failing;
        let result = work();
        (*inner(file)).pMethods = methods;
        result
    };
    assert!(matches!(result.map_err(ViewError::from), Err(ViewError::NoSpace)));
}

#[test]
fn a_checkpoint_whose_last_write_fails_keeps_the_wal() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("db");
    let connection = writer(&path);
    // This changes one page, so the only write is the flush whose result SQLite ignores.
    connection.execute_batch("UPDATE t SET value = 2").unwrap();
    assert_no_space(&connection, ffi::SQLITE_FCNTL_FILE_POINTER, || checkpoint(&connection));
    assert_eq!(stored_sum(&path), 2);
    checkpoint(&connection).unwrap();
    drop(connection);
    assert_eq!(stored_sum(&path), 2);
}

#[test]
fn a_transaction_whose_buffered_frames_cannot_be_written_is_rolled_back() {
    // The buffer is flushed by the commit frame, or earlier because it is full.
    for bytes in [20_000, 1_000_000] {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("db");
        let connection = writer(&path);
        // The first commit writes the header of the WAL, which is not buffered.
        connection.execute_batch("UPDATE t SET value = 2; PRAGMA cache_size = 5").unwrap();
        let insert = format!("INSERT INTO t VALUES (zeroblob({bytes})), (100)");
        assert_no_space(&connection, ffi::SQLITE_FCNTL_JOURNAL_POINTER, || {
            connection.execute_batch(&insert)
        });
        assert_eq!(stored_sum(&path), 2, "{bytes}");
        connection.execute_batch("INSERT INTO t VALUES (1)").unwrap();
        assert_eq!(stored_sum(&path), 3, "{bytes}");
        drop(connection);
        assert_eq!(stored_sum(&path), 3, "{bytes}");
    }
}

/// SQLite writes a page before the header of its frame, and overwrites a page without one.
#[test]
fn every_frame_is_sealed_across_spills_and_rollbacks() {
    let folder = tempfile::tempdir().unwrap();
    let [path, copy] = ["db", "copy"].map(|it| folder.path().join(it));
    let connection = writer(&path);
    let sql = "PRAGMA cache_size = 5; PRAGMA wal_autocheckpoint = 0; ALTER TABLE t ADD padding;
        WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 99)
        INSERT INTO t SELECT 1, zeroblob(4000) FROM n;
        BEGIN; UPDATE t SET value = 7; UPDATE t SET value = 8; ROLLBACK;
        BEGIN; UPDATE t SET value = 2; UPDATE t SET value = 3;
        SAVEPOINT s; UPDATE t SET value = 9; ROLLBACK TO s;
        UPDATE t SET value = value + 1; COMMIT";
    connection.execute_batch(sql).unwrap();
    assert_eq!(stored_sum(&path), 400);
    for suffix in ["", "-wal"] {
        std::fs::copy(with_suffix(&path, suffix), with_suffix(&copy, suffix)).unwrap();
    }
    checkpoint(&Connection::open(&copy).unwrap()).unwrap();
    assert_eq!(stored_sum(&copy), 400);
}
