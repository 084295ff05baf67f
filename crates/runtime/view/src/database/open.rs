//! Opens a database: its settings, its migration, and the checks of its file.

use std::path::Path;

use parking_lot::Mutex;
use rusqlite::backup::Backup;
use rusqlite::{Connection, OpenFlags};
use skep_protocol::FeatureLevel;

use super::{Database, functions, truncate_wal};
use crate::aggregate::{bodies, job_assignments, rollups};
use crate::error::ViewError;
use crate::files::{self, checksum};
use crate::limits::{
    CACHE_KIB, INDEXED_AT_START_BYTES, ROWS_BACKFILLED, WAL_BYTES_KEPT, WAL_CHECKPOINT_PAGES,
};
use crate::packed;
use crate::schema::{self, indexes, rollback};
use crate::zone;

impl Database {
    /// Opens or creates the database in this file.
    pub(crate) fn open(path: &Path) -> Result<Self, ViewError> {
        Self::open_at(path, FeatureLevel::LATEST)
    }

    /// Like [`Self::open`], at a feature level. At level 1 a database that earlier releases can use stays usable.
    pub(crate) fn open_at(path: &Path, level: FeatureLevel) -> Result<Self, ViewError> {
        Self::open_verified(path, level).map_err(|error| {
            // A newer release may have other checksums.
            let flags = OpenFlags::SQLITE_OPEN_READ_ONLY;
            if matches!(error, ViewError::Checksum)
                && let Ok(plain) = Connection::open_with_flags(path, flags)
                && let Err(newer @ ViewError::Newer { .. }) =
                    schema::version(&plain, &path.display().to_string())
            {
                return newer;
            }
            error
        })
    }

    fn open_verified(path: &Path, level: FeatureLevel) -> Result<Self, ViewError> {
        if level == FeatureLevel::V1 && files::size(path) == 0 {
            // The checksum VFS gives every empty file checksums, so the header is written without it.
            write_header(&Connection::open(path)?, false)?;
        }
        let mut connection = checksum::open(path, OpenFlags::default())?;
        let version = schema::version(&connection, &path.display().to_string())?;
        if version == 0 {
            write_header(&connection, level > FeatureLevel::V1)?;
        }
        enable_wal(&connection)?;
        connection.pragma_update(None, "synchronous", "NORMAL")?;
        connection.pragma_update(None, "secure_delete", true)?;
        connection.pragma_update(None, "wal_autocheckpoint", WAL_CHECKPOINT_PAGES)?;
        connection.pragma_update(None, "journal_size_limit", WAL_BYTES_KEPT)?;
        connection.pragma_update(None, "cache_size", -CACHE_KIB)?;
        let allows_rollback = prepare(&mut connection, version, level)?.into();
        check_length(&connection, path)?;
        let mut header = [0; 100];
        checksum::read_page(&connection, 0, &mut header)?;
        let has_checksums = checksum::is_enabled(&header);
        let (writer, path) = (Mutex::new(Some(connection)), Some(path.to_owned()));
        Ok(Self { writer, path, has_checksums, allows_rollback, ..Self::of_version(version) })
    }

    fn of_version(version: i64) -> Self {
        let [packs_rows, has_zones] =
            [schema::PACKED_VERSION, schema::ZONED_VERSION].map(|it| (version >= it).into());
        Self { packs_rows, has_zones, ..Self::default() }
    }

    /// Creates an empty database in memory.
    pub(crate) fn in_memory() -> Result<Self, ViewError> {
        let mut connection = open_in_memory()?;
        prepare(&mut connection, 0, FeatureLevel::LATEST)?;
        Ok(Self { writer: Mutex::new(Some(connection)), ..Self::default() })
    }

    /// Creates a database in memory from the bytes of a database file.
    pub(crate) fn from_image(mut image: Vec<u8>) -> Result<Self, ViewError> {
        // These bytes of the header announce a WAL, which cannot be in memory.
        image.iter_mut().skip(18).take(2).for_each(|byte| *byte = 1);
        let mut source = Connection::open_in_memory()?;
        source.deserialize_read_exact("main", &*image, image.len(), true)?;
        drop(image);
        // A deserialized database could not grow beyond 1 GiB.
        let mut connection = open_in_memory()?;
        Backup::new(&source, &mut connection)?.step(-1)?;
        let version = schema::version(&connection, "the copy")?;
        prepare(&mut connection, version, FeatureLevel::LATEST)?;
        Ok(Self { writer: Mutex::new(Some(connection)), ..Self::of_version(version) })
    }
}

/// Applies the settings that can only be changed in an empty database.
fn write_header(connection: &Connection, has_checksums: bool) -> rusqlite::Result<()> {
    connection.pragma_update(None, "page_size", 8_192)?;
    if has_checksums {
        checksum::request_checksums(connection)?;
    }
    // Free pages can then be returned to a full disk.
    connection.pragma_update(None, "auto_vacuum", "INCREMENTAL")?;
    enable_wal(connection)
}

/// The pragma returns its row before it commits, so only running it to its end reveals a failed write.
fn enable_wal(connection: &Connection) -> rusqlite::Result<()> {
    connection.prepare("PRAGMA journal_mode = WAL")?.query_map([], |_| Ok(()))?.collect()
}

/// A server that keeps its data in memory may have no writable folder for temporary files.
pub(super) fn open_in_memory() -> Result<Connection, ViewError> {
    let connection = Connection::open_in_memory()?;
    connection.pragma_update(None, "temp_store", "MEMORY")?;
    Ok(connection)
}

/// Migrates the database; returns whether it allows a rollback.
fn prepare(
    connection: &mut Connection,
    version: i64,
    level: FeatureLevel,
) -> Result<bool, ViewError> {
    functions::add(connection)?;
    connection.set_prepared_statement_cache_capacity(200);
    let had_window = version > rollback::USER_VERSION && rollback::schema(connection)?.is_some();
    let allows_rollback =
        level == FeatureLevel::V1 && (had_window || version <= rollback::USER_VERSION);
    schema::migrate(connection, version, allows_rollback || had_window)?;
    crate::entity::add_columns(connection)?;
    packed::register(connection)?;
    if version >= schema::ZONED_VERSION {
        zone::changes::add_triggers(connection)?;
        zone::backfill::restart_if_outdated(connection)?;
    }
    if had_window {
        rollback::catch_up(connection)?;
        if !allows_rollback {
            rollback::close(connection)?;
        }
    }
    bodies::catch_up(connection)?;
    job_assignments::catch_up(connection)?;
    let bytes = "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size";
    if connection.query_row(bytes, [], |row| row.get::<_, u64>(0))? <= INDEXED_AT_START_BYTES {
        // Maintenance tries again, and reports a failure.
        while indexes::add_next(connection).unwrap_or(false) {}
        while backfill(connection).unwrap_or(false) {}
    }
    Ok(allows_rollback)
}

/// One step of the backfill of the rollups; false when it was done before.
fn backfill(connection: &mut Connection) -> rusqlite::Result<bool> {
    let transaction = connection.transaction()?;
    let is_more = rollups::backfill(&transaction, ROWS_BACKFILLED)?;
    transaction.commit().map(|()| is_more)
}

/// Detects a truncated file, which SQLite would notice only when it reads the missing pages.
fn check_length(connection: &Connection, path: &Path) -> Result<(), ViewError> {
    match truncate_wal(connection) {
        Ok(true) => {}
        // Its end may be in the WAL.
        Ok(false) | Err(ViewError::NoSpace) => return Ok(()),
        Err(error) => return Err(error),
    }
    let pages: u64 = connection.pragma_query_value(None, "page_count", |row| row.get(0))?;
    let page_bytes: u64 = connection.pragma_query_value(None, "page_size", |row| row.get(0))?;
    let file = std::fs::metadata(path);
    let bytes =
        file.map_err(|source| ViewError::Disk { path: path.display().to_string(), source })?.len();
    if bytes < pages * page_bytes {
        return Err(ViewError::Torn { bytes, expected: pages * page_bytes });
    }
    Ok(())
}

pub(crate) fn open_reader(path: &Path) -> Result<Connection, ViewError> {
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = checksum::open(path, flags)?;
    functions::add(&connection)?;
    Ok(connection)
}
