//! The journal behaves like a file, but only its overflow reaches the disk.

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use rusqlite::{ErrorCode, OpenFlags};

use super::super::{BASE, Ordering, open, open_file};
use super::*;

/// Runs `work` on a journal that is opened as SQLite opens it.
fn with_journal(work: impl FnOnce(*mut sqlite3_file)) {
    let folder = tempfile::tempdir().unwrap();
    // This registers the VFS.
    drop(open(&folder.path().join("db"), OpenFlags::default()).unwrap());
    let flags = ffi::SQLITE_OPEN_SUBJOURNAL
        | ffi::SQLITE_OPEN_READWRITE
        | ffi::SQLITE_OPEN_CREATE
        | ffi::SQLITE_OPEN_EXCLUSIVE
        | ffi::SQLITE_OPEN_DELETEONCLOSE;
    // SAFETY: the memory has the size and alignment that SQLite provides, and outlives the file.
    unsafe {
        let bytes = size_of::<File>() + (*BASE.load(Ordering::Acquire)).szOsFile as usize;
        let mut memory = vec![0_u64; bytes.div_ceil(8)];
        let file = memory.as_mut_ptr().cast::<sqlite3_file>();
        let code = open_file(ptr::null_mut(), ptr::null(), file, flags, ptr::null_mut());
        assert_eq!((code, (*file).pMethods), (SQLITE_OK, &raw const METHODS));
        work(file);
        assert_eq!(close(file), SQLITE_OK);
    }
}

#[test]
fn random_calls_match_a_plain_file() {
    const MEMORY: usize = STATEMENT_JOURNAL_MEMORY_BYTES;
    let mut random = SmallRng::seed_from_u64(1);
    with_journal(|file| {
        let mut expected = Vec::new();
        for round in 0..300_usize {
            // The sizes are even, because the Unix VFS reports a file of one byte as empty.
            let offset = [0, MEMORY - 8][random.random_range(0..2)] + 2 * random.random_range(0..8);
            let (length, at) = (2 * random.random_range(1..8), offset as i64);
            let (mut bytes, end) = (vec![round as u8 | 1; length], offset + length);
            let (mut size, mut on_disk) = (0, 0);
            // SAFETY: the file is open, and each length is that of its buffer.
            unsafe {
                match random.random_range(0..5) {
                    0 => {
                        assert_eq!(truncate(file, at), SQLITE_OK);
                        expected.truncate(offset);
                        expected.extend_from_slice(&vec![0; offset - expected.len()]);
                    }
                    1 | 2 => {
                        let code = write(file, bytes.as_ptr().cast(), length as c_int, at);
                        assert_eq!(code, SQLITE_OK);
                        expected.extend_from_slice(&vec![0; end.saturating_sub(expected.len())]);
                        expected[offset..end].copy_from_slice(&bytes);
                    }
                    _ => {
                        let code = read(file, bytes.as_mut_ptr().cast(), length as c_int, at);
                        let is_short = end > expected.len();
                        assert_eq!(code, if is_short { ffi::SQLITE_IOERR_SHORT_READ } else { 0 });
                        let stored = (offset..end).map(|it| expected.get(it).copied().unwrap_or(0));
                        assert_eq!(bytes, Vec::from_iter(stored), "round {round}");
                    }
                }
                assert_eq!(file_size(file, &raw mut size), SQLITE_OK);
                assert_eq!(call!(file.xFileSize(&raw mut on_disk)), Some(SQLITE_OK));
            }
            assert_eq!(size as usize, expected.len(), "round {round}");
            assert_eq!(on_disk as usize, expected.len().saturating_sub(MEMORY), "round {round}");
        }
    });
}

#[test]
fn a_failed_statement_is_rolled_back_at_every_size() {
    // Each row fills a page. SQLite's own buffer holds the first journal, memory the second, and the third overflows.
    for rows in [4, 100, STATEMENT_JOURNAL_MEMORY_BYTES / 4096 + 100] {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("db");
        drop(crate::database::Database::open(&path).unwrap());
        let connection = open(&path, OpenFlags::default()).unwrap();
        let sql = format!(
            "BEGIN; CREATE TABLE t (key INTEGER PRIMARY KEY, value NOT NULL, padding);
             WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {rows})
             INSERT INTO t SELECT i, 2, zeroblob(5000) FROM n;
             UPDATE t SET value = 3"
        );
        connection.execute_batch(&sql).unwrap();
        let failed = connection.execute("UPDATE t SET value = iif(key < ?, 9, NULL)", [rows]);
        assert_eq!(failed.unwrap_err().sqlite_error_code(), Some(ErrorCode::ConstraintViolation));
        connection.execute_batch("UPDATE t SET value = value + 1; COMMIT").unwrap();
        let sum = connection.query_row("SELECT sum(value) FROM t", [], |row| row.get(0));
        assert_eq!(sum, Ok(4 * rows));
    }
}
