//! A statement journal whose first [`STATEMENT_JOURNAL_MEMORY_BYTES`] stay in memory. The rest goes to a temporary file.
//!
//! SQLite copies each page that a multi-row statement changes to this journal. After one statement has exceeded 64 KiB,
//! it opens a file, and makes two system calls for every page in the rest of the transaction. `SQLITE_CONFIG_STMTJRNL_SPILL`
//! cannot raise that threshold far: the spill is one write, which fails with `SQLITE_FULL` from 128 KiB on.

#[cfg(test)]
mod tests;

use std::ffi::{c_int, c_void};
use std::{ptr, slice};

use rusqlite::ffi::{self, SQLITE_OK, sqlite3_file, sqlite3_io_methods};

use super::checksummed_file::File;
use super::inner::{call, forward, inner};
use crate::limits::STATEMENT_JOURNAL_MEMORY_BYTES;

/// The journal's offset of the temporary file's first byte.
const OVERFLOW_AT: i64 = STATEMENT_JOURNAL_MEMORY_BYTES as i64;

/// It takes the place of a [`File`], so [`inner`] is the temporary file.
#[repr(C, align(8))]
struct Journal {
    base: sqlite3_file,
    /// It is full whenever the temporary file has content.
    head: Vec<u8>,
}

const _: () = assert!(size_of::<Journal>() <= size_of::<File>());

/// SQLite's in-memory journal, which this one replaces during a transaction, has no other methods either.
static METHODS: sqlite3_io_methods = sqlite3_io_methods {
    iVersion: 1,
    xClose: Some(close),
    xRead: Some(read),
    xWrite: Some(write),
    xTruncate: Some(truncate),
    xSync: forward!(xSync(flags: c_int)),
    xFileSize: Some(file_size),
    xLock: None,
    xUnlock: None,
    xCheckReservedLock: None,
    xFileControl: None,
    xSectorSize: None,
    xDeviceCharacteristics: None,
    xShmMap: None,
    xShmLock: None,
    xShmBarrier: None,
    xShmUnmap: None,
    xFetch: None,
    xUnfetch: None,
};

/// Initializes a file whose [`inner`] file is open and empty.
pub(super) unsafe fn wrap(file: *mut sqlite3_file) {
    let base = sqlite3_file { pMethods: &raw const METHODS };
    let head = Vec::with_capacity(STATEMENT_JOURNAL_MEMORY_BYTES);
    // SAFETY: the caller passes memory for a `File`, which is larger and has the same alignment.
    unsafe { file.cast::<Journal>().write(Journal { base, head }) }
}

/// Splits a position in the journal into one in memory and one in the temporary file.
fn split(position: i64) -> (usize, i64) {
    (position.clamp(0, OVERFLOW_AT) as usize, (position - OVERFLOW_AT).max(0))
}

unsafe extern "C" fn write(
    file: *mut sqlite3_file,
    buffer: *const c_void,
    length: c_int,
    offset: i64,
) -> c_int {
    // SAFETY: SQLite passes a file from `wrap`, used by one thread at a time, and this many bytes.
    let (head, bytes) = unsafe {
        let bytes = slice::from_raw_parts(buffer.cast::<u8>(), length as usize);
        (&mut (*file.cast::<Journal>()).head, bytes)
    };
    let ((start, overflow_offset), (end, _)) = (split(offset), split(offset + i64::from(length)));
    let (in_memory, overflow) = bytes.split_at(end - start);
    if start == head.len() {
        head.extend_from_slice(in_memory);
    } else {
        head.resize(head.len().max(end), 0);
        head[start..end].copy_from_slice(in_memory);
    }
    if overflow.is_empty() {
        return SQLITE_OK;
    }
    let (buffer, length) = (overflow.as_ptr().cast(), overflow.len() as c_int);
    // SAFETY: the temporary file is open, and the length is that of the bytes.
    unsafe { call!(file.xWrite(buffer, length, overflow_offset)) }.unwrap_or(ffi::SQLITE_IOERR)
}

unsafe extern "C" fn read(
    file: *mut sqlite3_file,
    buffer: *mut c_void,
    length: c_int,
    offset: i64,
) -> c_int {
    // SAFETY: SQLite passes a file from `wrap`, and a buffer of this length. A short read has to fill it with zeros.
    let (head, bytes) = unsafe {
        buffer.write_bytes(0, length as usize);
        let bytes = slice::from_raw_parts_mut(buffer.cast::<u8>(), length as usize);
        (&(*file.cast::<Journal>()).head, bytes)
    };
    let ((start, overflow_offset), (end, _)) = (split(offset), split(offset + i64::from(length)));
    let stored = head.get(start..end.min(head.len())).unwrap_or_default();
    bytes[..stored.len()].copy_from_slice(stored);
    if head.len() < end {
        return ffi::SQLITE_IOERR_SHORT_READ;
    }
    let overflow = &mut bytes[end - start..];
    if overflow.is_empty() {
        return SQLITE_OK;
    }
    let (buffer, length) = (overflow.as_mut_ptr().cast(), overflow.len() as c_int);
    // SAFETY: the temporary file is open, and the length is that of the buffer.
    unsafe { call!(file.xRead(buffer, length, overflow_offset)) }.unwrap_or(ffi::SQLITE_IOERR)
}

unsafe extern "C" fn truncate(file: *mut sqlite3_file, size: i64) -> c_int {
    let (in_memory, overflow) = split(size);
    // SAFETY: SQLite passes a file from `wrap`, used by one thread at a time.
    unsafe {
        (*file.cast::<Journal>()).head.resize(in_memory, 0);
        call!(file.xTruncate(overflow)).unwrap_or(ffi::SQLITE_IOERR)
    }
}

unsafe extern "C" fn file_size(file: *mut sqlite3_file, size: *mut i64) -> c_int {
    // SAFETY: SQLite passes a file from `wrap`, and a valid pointer, which a successful call initializes.
    unsafe {
        let code = call!(file.xFileSize(size)).unwrap_or(ffi::SQLITE_IOERR);
        if code == SQLITE_OK {
            *size += (*file.cast::<Journal>()).head.len() as i64;
        }
        code
    }
}

unsafe extern "C" fn close(file: *mut sqlite3_file) -> c_int {
    // SAFETY: SQLite passes a file from `wrap`, and does not use it afterwards.
    unsafe {
        let code = call!(file.xClose()).unwrap_or(ffi::SQLITE_IOERR);
        ptr::drop_in_place(file.cast::<Journal>());
        code
    }
}
