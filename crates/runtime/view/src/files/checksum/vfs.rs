//! Registers the SQLite VFS shim, and opens databases through it.
//!
//! A database and its WAL are each a [`checksummed_file`]. Of the temporary files, it wraps only the [`statement_journal`].
#![allow(unsafe_code, reason = "rusqlite has no safe interface for a VFS or for file controls")]

mod checksummed_file;
mod inner;
mod statement_journal;
#[cfg(test)]
mod tests;

use std::ffi::{CStr, c_char, c_int, c_void};
use std::path::Path;
use std::ptr;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicPtr, Ordering};

use rusqlite::ffi::{self, SQLITE_OK, sqlite3_file, sqlite3_vfs};
use rusqlite::{Connection, OpenFlags};

use super::RESERVED_BYTES;
use checksummed_file::File;
use inner::{inner, read_from};

const NAME: &CStr = c"skep-checksums";

/// SQLite's default VFS, which does the IO.
static BASE: AtomicPtr<sqlite3_vfs> = AtomicPtr::new(ptr::null_mut());

/// Opens a database file through the shim. A new one needs [`request_checksums`] before its first write.
pub(crate) fn open(path: &Path, flags: OpenFlags) -> rusqlite::Result<Connection> {
    static REGISTERED: OnceLock<c_int> = OnceLock::new();
    result(*REGISTERED.get_or_init(register))?;
    Connection::open_with_flags_and_vfs(path, flags, NAME)
}

/// Makes `folder` the first choice for temporary files of all connections. Unlike the pragma, this takes a folder that
/// does not exist yet.
pub(crate) fn set_temporary_folder(folder: &CStr) {
    // SAFETY: SQLite reads the variable under this static mutex, and requires a string from its own allocator.
    unsafe {
        let copy = ffi::sqlite3_mprintf(c"%s".as_ptr(), folder.as_ptr());
        let mutex = ffi::sqlite3_mutex_alloc(ffi::SQLITE_MUTEX_STATIC_VFS1);
        ffi::sqlite3_mutex_enter(mutex);
        let old = ptr::replace(&raw mut ffi::sqlite3_temp_directory, copy);
        ffi::sqlite3_mutex_leave(mutex);
        ffi::sqlite3_free(old.cast());
    }
}

/// Enables checksums for a database that is still empty, or for the output of the next `VACUUM INTO`.
pub(crate) fn request_checksums(connection: &Connection) -> rusqlite::Result<()> {
    let mut bytes = c_int::from(RESERVED_BYTES);
    // SAFETY: this file control takes a pointer to an int.
    unsafe { control(connection, ffi::SQLITE_FCNTL_RESERVE_BYTES, (&raw mut bytes).cast()) }
}

/// Empties the page cache of a connection that is in no transaction. `PRAGMA shrink_memory` would empty those of all.
pub(crate) fn reset_cache(connection: &Connection) -> rusqlite::Result<()> {
    // SAFETY: this file control takes no argument.
    unsafe { control(connection, ffi::SQLITE_FCNTL_RESET_CACHE, ptr::null_mut()) }
}

/// Reads and verifies a page of the database file, ignoring the WAL. It uses SQLite's descriptor, because closing another
/// one would drop all POSIX locks of this process on the file.
pub(crate) fn read_page(
    connection: &Connection,
    offset: u64,
    page: &mut [u8],
) -> rusqlite::Result<()> {
    let mut file: *mut sqlite3_file = ptr::null_mut();
    // SAFETY: this file control stores a pointer to the connection's file, which no other thread uses meanwhile.
    unsafe {
        control(connection, ffi::SQLITE_FCNTL_FILE_POINTER, (&raw mut file).cast())?;
        result(read_from(file, offset, page))
    }
}

unsafe fn control(connection: &Connection, op: c_int, data: *mut c_void) -> rusqlite::Result<()> {
    // SAFETY: the handle lives as long as the connection; the caller vouches for `data`.
    result(unsafe { ffi::sqlite3_file_control(connection.handle(), c"main".as_ptr(), op, data) })
}

fn result(code: c_int) -> rusqlite::Result<()> {
    match code {
        SQLITE_OK => Ok(()),
        code => Err(rusqlite::Error::SqliteFailure(ffi::Error::new(code), None)),
    }
}

fn register() -> c_int {
    // SAFETY: the default VFS is never freed, nor is its copy. The copy keeps `pAppData` for the inherited methods.
    unsafe {
        let base = ffi::sqlite3_vfs_find(ptr::null());
        if base.is_null() {
            return ffi::SQLITE_ERROR;
        }
        BASE.store(base, Ordering::Release);
        let shim = sqlite3_vfs {
            szOsFile: (*base).szOsFile + size_of::<File>() as c_int,
            pNext: ptr::null_mut(),
            zName: NAME.as_ptr(),
            xOpen: Some(open_file),
            ..*base
        };
        ffi::sqlite3_vfs_register(Box::into_raw(Box::new(shim)), 0)
    }
}

unsafe extern "C" fn open_file(
    _: *mut sqlite3_vfs,
    name: *const c_char,
    file: *mut sqlite3_file,
    flags: c_int,
    out_flags: *mut c_int,
) -> c_int {
    let base = BASE.load(Ordering::Acquire);
    // SAFETY: `base` was set before the registration; `file` has `szOsFile` bytes, aligned to 8, for both files.
    unsafe {
        (*file).pMethods = ptr::null();
        let Some(open) = (*base).xOpen else { return ffi::SQLITE_CANTOPEN };
        let is_journal = flags & ffi::SQLITE_OPEN_SUBJOURNAL != 0;
        if !is_journal && flags & (ffi::SQLITE_OPEN_MAIN_DB | ffi::SQLITE_OPEN_WAL) == 0 {
            return open(base, name, file, flags, out_flags);
        }
        (*inner(file)).pMethods = ptr::null();
        let code = open(base, name, inner(file), flags, out_flags);
        if (*inner(file)).pMethods.is_null() {
            return code;
        }
        if is_journal {
            statement_journal::wrap(file);
        } else {
            checksummed_file::wrap(file, name, flags, code == SQLITE_OK);
        }
        code
    }
}
