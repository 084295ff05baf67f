//! Page checksums. SQLite has none, and returns a flipped bit as data.
//!
//! Every page ends with reserved bytes that hold a CRC-32C of its content and its offset. A VFS shim writes and verifies
//! them. Other SQLite tools ignore reserved bytes, so they can read the file. Pages in the WAL are verified with the
//! checksum of their frame, which SQLite itself uses only for recovery.
//!
//! Such a tool may move the WAL into the database, without the shim. So a page gets a second kind of seal when it enters
//! the WAL ([`seal_for_wal`]), and the database accepts either.

mod buffers;
mod scrub;
mod vfs;

pub(crate) use vfs::{open, read_page, request_checksums, reset_cache, set_temporary_folder};

/// Reserved bytes of a page. Two bits are set, so that one flipped bit in the header cannot turn verification off.
const RESERVED_BYTES: u8 = 12;

/// Offset of the number of reserved bytes in the database header.
const RESERVED_AT: usize = 20;

/// Size of the header of a WAL file.
pub(crate) const WAL_HEADER_BYTES: usize = 32;

/// Size of the header of a WAL frame.
pub(crate) const FRAME_HEADER_BYTES: usize = 24;

/// Whether the database with this header has checksums. Those created with schema 1 or 2 have none.
pub(crate) fn is_enabled(header: &[u8]) -> bool {
    header.get(RESERVED_AT).is_some_and(|reserved| *reserved != 0)
}

/// Writes the checksum into the page at this offset of a database file.
pub(crate) fn seal(page: &mut [u8], offset: u64) {
    if let Some((content, stored)) = page.split_last_chunk_mut() {
        *stored = page_sum(content, offset);
    }
}

/// Seals a page that SQLite has already included in the checksum of a WAL frame, and keeps that checksum valid.
///
/// The seal takes the first of the three reserved words. The frame checksum is linear: it adds each word to one of two
/// sums, and each sum to the other. Subtracting the first word's change from the other two words cancels it in both.
pub(crate) fn seal_for_wal(page: &mut [u8], offset: u64) {
    let Some((content, reserved)) = page.split_last_chunk_mut::<{ RESERVED_BYTES as usize }>()
    else {
        return;
    };
    let ([seal, rest @ ..], _) = reserved.as_chunks_mut() else { return };
    let before = std::mem::replace(seal, page_sum(content, offset));
    let change = u32::from_ne_bytes(*seal).wrapping_sub(u32::from_ne_bytes(before));
    for word in rest {
        *word = u32::from_ne_bytes(*word).wrapping_sub(change).to_ne_bytes();
    }
}

fn is_sealed(page: &[u8], offset: u64) -> bool {
    let has_seal_at = |from_end: usize| {
        let (content, stored) = page.split_at(page.len() - from_end);
        stored.starts_with(&page_sum(content, offset))
    };
    has_seal_at(size_of::<u32>()) || has_seal_at(RESERVED_BYTES.into())
}

fn page_sum(content: &[u8], offset: u64) -> [u8; 4] {
    crc32c::crc32c_append(crc32c::crc32c(&offset.to_le_bytes()), content).to_le_bytes()
}

/// Verifies the page at this offset of a WAL file, which `read` reads. A frame's checksum continues that of the frame
/// before it, or of the file header.
pub(crate) fn is_frame_intact<E>(
    page: &[u8],
    offset: u64,
    read: impl Fn(u64, &mut [u8]) -> Result<(), E>,
) -> Result<bool, E> {
    let frame = offset.saturating_sub(FRAME_HEADER_BYTES as u64);
    let (mut header, mut seed) = ([0; FRAME_HEADER_BYTES], [0; 8]);
    read(frame, &mut header)?;
    let page_before = if frame == WAL_HEADER_BYTES as u64 { 0 } else { page.len() };
    read(frame.saturating_sub((page_before + seed.len()) as u64), &mut seed)?;
    let matches = |word: fn([u8; 4]) -> u32| {
        let [a, b, c, d, e, f, g, h] = seed;
        let (mut first, mut second) =
            (u32::from_be_bytes([a, b, c, d]), u32::from_be_bytes([e, f, g, h]));
        for bytes in [&header[..8], page] {
            for &[a, b, c, d, e, f, g, h] in bytes.as_chunks().0 {
                first = first.wrapping_add(word([a, b, c, d])).wrapping_add(second);
                second = second.wrapping_add(word([e, f, g, h])).wrapping_add(first);
            }
        }
        header[16..20] == first.to_be_bytes() && header[20..] == second.to_be_bytes()
    };
    // The byte order is that of the machine which created the file.
    Ok(matches(u32::from_le_bytes) || matches(u32::from_be_bytes))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use crate::database::Database;
    use crate::error::ViewError;
    use crate::files::with_suffix;

    /// The marker lands on an overflow page, which SQLite would read past its page cache.
    const INSERT: &str = "INSERT INTO variable_row (key, value)
        VALUES (1, printf('%.*c', 20000, 'a') || 'EUR 1' || '000' || printf('%.*c', 20000, 'z'))";

    fn value(database: &Database) -> Result<String, ViewError> {
        database.read(|it| Ok(it.query_row("SELECT value FROM variable_row", [], |it| it.get(0))?))
    }

    fn flip(path: &Path) {
        let mut bytes = std::fs::read(path).unwrap();
        let at = bytes.windows(8).rposition(|it| it == b"EUR 1000").unwrap();
        bytes[at + 4] ^= 8;
        std::fs::write(path, bytes).unwrap();
    }

    #[test]
    fn a_flipped_bit_is_detected_in_the_database_and_in_the_wal() {
        for suffix in ["", "-wal"] {
            let folder = tempfile::tempdir().unwrap();
            let path = folder.path().join("db");
            let database = Database::open(&path).unwrap();
            database.transact(|it| it.execute_batch(INSERT)).unwrap();
            // An older snapshot keeps the pages in the WAL.
            let _pin = (suffix == "-wal").then(|| database.snapshot().unwrap());
            database.transact(|it| it.execute_batch("DELETE FROM variable_row")).unwrap();
            database.transact(|it| it.execute_batch(&INSERT.replace("'a'", "'b'"))).unwrap();
            assert_eq!(database.flush_wal().unwrap(), suffix.is_empty());
            flip(&with_suffix(&path, suffix));
            assert!(value(&database).unwrap_err().is_damage(), "{suffix}");
            assert!(database.snapshot().unwrap().verify().unwrap_err().is_damage(), "{suffix}");
        }
    }

    #[test]
    fn a_flipped_bit_in_the_header_is_detected() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("db");
        drop(Database::open(&path).unwrap());
        let bytes = std::fs::read(&path).unwrap();
        for bit in 16 * 8..32 * 8 {
            let mut flipped = bytes.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            std::fs::write(&path, flipped).unwrap();
            assert!(Database::open(&path).is_err_and(|it| it.is_damage()), "bit {bit}");
        }
    }

    #[test]
    fn other_connections_see_every_commit_and_every_checkpoint() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("db");
        let writers = [(); 2].map(|()| Database::open(&path).unwrap());
        let replace = |letter: char| {
            format!(
                "PRAGMA cache_size = 5; WITH RECURSIVE n (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM n WHERE n < 100)
                 INSERT OR REPLACE INTO variable_row (key, value) SELECT n, printf('%.*c', 3000, '{letter}') FROM n;"
            )
        };
        let mut pin = None;
        for (round, letter) in ('a'..='l').enumerate() {
            let (writer, other) = (&writers[round % 2], &writers[1 - round % 2]);
            // The frames of this transaction must never reach the WAL after those of the next.
            let failing = replace('x') + "SELECT no_such_column";
            assert!(other.transact(|it| it.execute_batch(&failing)).is_err());
            writer.transact(|it| it.execute_batch(&replace(letter))).unwrap();
            if round % 3 > 0 {
                // The checkpoint is partial while an older snapshot is open.
                assert_eq!(writer.flush_wal().unwrap(), pin.is_none(), "{round}");
            }
            pin = (round % 6 == 0).then(|| writer.snapshot().unwrap());
            let count = "SELECT count(*) FROM variable_row WHERE value = ?";
            let text = letter.to_string().repeat(3000);
            let by_writer = other.transact(|it| it.query_row(count, [&text], |row| row.get(0)));
            let by_reader = other.read(|it| Ok(it.query_row(count, [&text], |row| row.get(0))?));
            assert_eq!((by_writer.ok(), by_reader.ok()), (Some(100), Some(100)), "{round}");
        }
        writers[0].snapshot().unwrap().check_structure().unwrap();
        writers[0].snapshot().unwrap().verify().unwrap();
    }

    #[test]
    fn a_transaction_that_spills_its_cache_raises_no_false_alarm() {
        let folder = tempfile::tempdir().unwrap();
        let database = Database::open(&folder.path().join("db")).unwrap();
        let spill = "PRAGMA cache_size = 5;
            WITH RECURSIVE n (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM n WHERE n < 300)
            INSERT OR REPLACE INTO variable_row (key, value) SELECT n * 7919 % 301, hex(randomblob(900)) FROM n;
            UPDATE variable_row SET value = lower(value); UPDATE variable_row SET value = upper(value);";
        for end in ["", "SELECT no_such_column", ""] {
            let done = database.transact(|it| it.execute_batch(&format!("{spill}{end}")));
            assert_eq!(done.map_err(|it| it.is_damage()).err(), (!end.is_empty()).then_some(false));
            assert_eq!(value(&database).unwrap().len(), 1800);
        }
        database.snapshot().unwrap().verify().unwrap();
    }
}
