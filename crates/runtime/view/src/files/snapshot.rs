//! Consistent snapshots of a database, for backups and for other replicas.
//!
//! A snapshot is a read transaction. While it is open SQLite overwrites no page that it sees, so its pages are streamed from
//! the database file and the WAL, without a temporary copy on the disk.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fmt, io};

use rusqlite::Connection;
use skep_env::{Disk, DiskFile, OpenMode, OsDisk, knob};
use skep_protocol::fnv;

use super::checksum::{self, FRAME_HEADER_BYTES, WAL_HEADER_BYTES};
use super::with_suffix;
use crate::error::ViewError;
use crate::limits::COPY_PIECE_BYTES;

/// SQLite keeps the page at this offset for locks, and never writes it.
const LOCK_PAGE_OFFSET: u64 = 1 << 30;

/// The checksums of a database file.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Checksums {
    /// Each page ends in its own CRC-32C, which cancels its content out of this one: it detects damage, but not a
    /// page of another snapshot.
    crc: u32,
    /// Distinguishes snapshots.
    pub(crate) digest: u64,
}

impl Default for Checksums {
    fn default() -> Self {
        Self { crc: 0, digest: fnv::EMPTY }
    }
}

impl Checksums {
    pub(crate) fn append(self, bytes: &[u8]) -> Self {
        Self { crc: crc32c::crc32c_append(self.crc, bytes), digest: fnv::add(self.digest, bytes) }
    }

    /// The snapshot's id in a transfer; never 0, which stands for none.
    pub(crate) fn copy_number(self) -> u64 {
        (1 << 32) | u64::from(self.crc)
    }
}

/// A database as of one transaction, readable as the bytes of a database file.
pub struct Snapshot {
    source: Source,
    bytes: u64,
    page_bytes: usize,
    has_checksums: bool,
    /// Shared with the database.
    is_damaged: Arc<AtomicBool>,
}

enum Source {
    File { connection: Box<Connection>, wal: Option<Wal> },
    Memory(Vec<u8>),
}

/// Pages that an older reader keeps out of the database file.
struct Wal {
    file: Arc<dyn DiskFile>,
    /// Offset in the WAL, by offset in the database.
    pages: BTreeMap<u64, u64>,
}

impl Wal {
    fn index(database: &Path, frames: u64, page_bytes: u64) -> io::Result<Self> {
        let file = OsDisk.open(&with_suffix(database, "-wal"), OpenMode::Read)?;
        let mut pages = BTreeMap::new();
        for frame in 0..frames {
            let at = WAL_HEADER_BYTES as u64 + frame * (FRAME_HEADER_BYTES as u64 + page_bytes);
            let mut number = [0; 4];
            file.read_exact_at(at, &mut number)?;
            let offset = u64::from(u32::from_be_bytes(number)).saturating_sub(1) * page_bytes;
            pages.insert(offset, at + FRAME_HEADER_BYTES as u64);
        }
        Ok(Self { file, pages })
    }

    fn read(&self, at: u64, page: &mut [u8]) -> Result<(), ViewError> {
        let read = |at, to: &mut [u8]| {
            self.file.read_exact_at(at, to).map_err(ViewError::disk("the view's WAL"))
        };
        read(at, page)?;
        checksum::is_frame_intact(page, at, read)?.then_some(()).ok_or(ViewError::Checksum)
    }
}

impl Snapshot {
    /// The open read transaction of a connection: the database file, overlaid with the first frames of the WAL.
    pub(crate) fn of_file(
        connection: Connection,
        path: &Path,
        frames: u64,
        has_checksums: bool,
        is_damaged: Arc<AtomicBool>,
    ) -> Result<Self, ViewError> {
        let pages: u64 = connection.pragma_query_value(None, "page_count", |row| row.get(0))?;
        let page_bytes = connection.pragma_query_value(None, "page_size", |row| row.get(0))?;
        let size: usize = page_bytes;
        let wal = (frames > 0).then(|| Wal::index(path, frames, size as u64));
        let source = Source::File {
            connection: Box::new(connection),
            wal: wal.transpose().map_err(ViewError::disk(path))?,
        };
        Ok(Self { source, bytes: pages * size as u64, page_bytes, has_checksums, is_damaged })
    }

    /// A copy of a database in memory.
    pub(crate) fn of_memory(connection: &mut Connection) -> Result<Self, ViewError> {
        let image = connection.serialize("main")?.to_vec();
        Ok(Self {
            bytes: image.len() as u64,
            page_bytes: connection.pragma_query_value(None, "page_size", |row| row.get(0))?,
            has_checksums: checksum::is_enabled(&image),
            source: Source::Memory(image),
            is_damaged: Arc::default(),
        })
    }

    /// Size of the database file.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// The whole file in chunks. Damage is an error, and the view then replaces its database.
    pub fn pieces(&self) -> impl Iterator<Item = Result<Vec<u8>, ViewError>> {
        let damage = if self.has_checksums { None } else { self.check_structure().err() };
        let offsets = (0..self.bytes.div_ceil(knob!(COPY_PIECE_BYTES)))
            .map(|it| it * knob!(COPY_PIECE_BYTES));
        damage.map(Err).into_iter().chain(offsets.map(|offset| self.piece(offset)))
    }

    /// Reads and verifies every page.
    pub(crate) fn verify(&self) -> Result<Checksums, ViewError> {
        self.pieces().try_fold(Checksums::default(), |sums, piece| Ok(sums.append(&piece?)))
    }

    /// Runs SQLite's own check of the b-trees.
    pub(crate) fn check_structure(&self) -> Result<(), ViewError> {
        let Source::File { connection, .. } = &self.source else { return Ok(()) };
        match connection.query_row("PRAGMA quick_check(1)", [], |row| row.get::<_, String>(0)) {
            Ok(verdict) if verdict == "ok" => Ok(()),
            Ok(verdict) => Err(self.noted(ViewError::Corrupt(verdict))),
            Err(error) => Err(self.noted(error.into())),
        }
    }

    /// The chunk at this offset; empty if no chunk begins there.
    pub(crate) fn piece(&self, offset: u64) -> Result<Vec<u8>, ViewError> {
        if offset >= self.bytes || !offset.is_multiple_of(knob!(COPY_PIECE_BYTES)) {
            return Ok(Vec::new());
        }
        let mut piece = vec![0; (self.bytes - offset).min(knob!(COPY_PIECE_BYTES)) as usize];
        let offsets = (offset..).step_by(self.page_bytes);
        for (page, offset) in piece.chunks_mut(self.page_bytes).zip(offsets) {
            self.read_page(offset, page).map_err(|error| self.noted(error))?;
        }
        Ok(piece)
    }

    fn read_page(&self, offset: u64, page: &mut [u8]) -> Result<(), ViewError> {
        match &self.source {
            _ if offset == LOCK_PAGE_OFFSET => return Ok(()),
            Source::Memory(image) => page.copy_from_slice(&image[offset as usize..][..page.len()]),
            Source::File { connection, wal } => {
                match wal.as_ref().and_then(|wal| Some((wal, *wal.pages.get(&offset)?))) {
                    Some((wal, at)) => wal.read(at, page)?,
                    None => checksum::read_page(connection, offset, page)?,
                }
            }
        }
        // Also for a page of the database file, which may have only its WAL seal.
        if self.has_checksums {
            checksum::seal(page, offset);
        }
        Ok(())
    }

    fn noted(&self, error: ViewError) -> ViewError {
        self.is_damaged.fetch_or(error.is_suspect(), Ordering::Relaxed);
        error
    }
}

impl fmt::Debug for Snapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Snapshot").field("bytes", &self.bytes).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use crate::database::Database;

    #[test]
    fn overlapping_snapshots_keep_their_content_and_the_wal_shrinks_afterwards() {
        let folder = tempfile::tempdir().unwrap();
        let database = Database::open(&folder.path().join("db")).unwrap();
        let write = || {
            let sql = "DELETE FROM variable_row; UPDATE place SET position = position + 1;
                INSERT INTO variable_row (value) SELECT hex(randomblob(100000 * position)) FROM place";
            database.transact(|it| it.execute_batch(sql)).unwrap();
            database.flush_wal().unwrap();
        };
        let snapshots = [1, 2, 3].map(|position| {
            write();
            (position, database.snapshot().unwrap())
        });
        for (position, snapshot) in snapshots {
            write();
            assert!(database.wal_bytes() > 0);
            let path = folder.path().join(format!("copy-{position}"));
            let pieces: Vec<_> = snapshot.pieces().map(Result::unwrap).collect();
            std::fs::write(&path, pieces.concat()).unwrap();
            let copy = Database::open(&path).unwrap();
            assert_eq!(copy.written().unwrap().position, position);
            copy.snapshot().unwrap().verify().unwrap();
            copy.snapshot().unwrap().check_structure().unwrap();
        }
        assert!(database.flush_wal().unwrap());
        assert_eq!(database.wal_bytes(), 0);
    }
}
