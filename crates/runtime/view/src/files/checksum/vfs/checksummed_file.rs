//! A database file or WAL that writes and verifies page checksums, and [`scrub`]s pages.
//!
//! It also coalesces writes, but only where a later call must follow that flushes them and can report a failure:
//!
//! | buffered | flushed by |
//! |---|---|
//! | the frames of a transaction | the write of its commit frame |
//! | the page of a frame, whose seal needs the page number in the frame's header | the write of that header, which SQLite makes next; for a page that is overwritten, the next call |
//! | the pages of a checkpoint that no reader blocks | the truncation and the sync that end such a checkpoint |
//!
//! SQLite skips that truncation if another connection commits during the checkpoint, and a failure of the last write would
//! then be lost. So all commits and checkpoints of a database must use one connection.

use std::ffi::{c_char, c_int, c_void};
use std::{ptr, slice};

use rusqlite::ffi::{self, SQLITE_OK, sqlite3_file, sqlite3_io_methods};
use skep_env::{IncrementalSync, simulation};

use super::inner::{call, forward, inner, read_from};
use crate::files::checksum::buffers::{DeferredPage, FrameHeaders, IoResult, WriteBuffer};
use crate::files::checksum::scrub::scrub;
use crate::files::checksum::{
    FRAME_HEADER_BYTES, is_enabled, is_frame_intact, is_sealed, seal, seal_for_wal,
};

/// The number of the WAL's write lock.
const WRITE_LOCK: c_int = 0;

/// A database file or a WAL.
#[repr(C, align(8))]
pub(super) struct File {
    base: sqlite3_file,
    is_wal: bool,
    is_writable: bool,
    /// Database: its header announces checksums.
    has_checksums: bool,
    /// Database: the largest size that this connection knows it to have had.
    bytes: u64,
    /// Database: SQLite has opened its WAL.
    has_wal: bool,
    /// WAL: the offset after the frame header that was written last.
    header_end: u64,
    /// WAL: the open transaction has overwritten a page at this offset. From there on SQLite computes frame checksums only
    /// at the commit.
    stale_from: u64,
    /// WAL: the frame that was written last commits its transaction.
    is_commit: bool,
    /// WAL: saves the reads of frame headers.
    headers: FrameHeaders,
    /// Database: a lock was busy since the last checkpoint, so the next one may be partial, and end without a sync.
    was_busy: bool,
    /// Database: a complete checkpoint is writing its pages.
    is_checkpointing: bool,
    /// The database file, which is this one unless it is a WAL. SQLite closes it after its WAL.
    database: *mut File,
    /// Database: its own buffer, and that of its WAL, whose locks it holds.
    buffers: [WriteBuffer; 2],
    /// Database: the page that was last written to its WAL, until the next call there.
    deferred: DeferredPage,
    sync: IncrementalSync,
}

/// Initializes a file whose [`inner`] file has its methods. `name` and `flags` are those of `xOpen`.
pub(super) unsafe fn wrap(
    file: *mut sqlite3_file,
    name: *const c_char,
    flags: c_int,
    is_open: bool,
) {
    // SAFETY: the caller passes memory for a `File`, and the name that SQLite gave to `xOpen`.
    unsafe {
        // A new file has checksums from its first write, which need not be the header.
        let mut size = -1;
        if let (true, Some(measure)) = (is_open, (*(*inner(file)).pMethods).xFileSize) {
            measure(inner(file), &raw mut size);
        }
        let is_wal = flags & ffi::SQLITE_OPEN_WAL != 0;
        let database = if is_wal { ffi::sqlite3_database_file_object(name) } else { file };
        file.cast::<File>().write(File {
            base: sqlite3_file { pMethods: &raw const METHODS },
            is_wal,
            has_checksums: size == 0,
            bytes: size.cast_unsigned(),
            has_wal: false,
            is_writable: flags & ffi::SQLITE_OPEN_READWRITE != 0,
            header_end: 0,
            stale_from: u64::MAX,
            is_commit: false,
            headers: FrameHeaders::default(),
            was_busy: false,
            is_checkpointing: false,
            database: database.cast(),
            buffers: Default::default(),
            deferred: DeferredPage::default(),
            sync: IncrementalSync::default(),
        });
    }
}

/// SQLite reads and writes nothing else of such a size.
fn is_page(bytes: &[u8]) -> bool {
    bytes.len() >= 512 && bytes.len().is_power_of_two()
}

/// A method that must see all writes.
macro_rules! flush_and_forward {
    ($method:ident($($argument:ident: $type:ty),*)) => {{
        unsafe extern "C" fn method(file: *mut sqlite3_file, $($argument: $type),*) -> c_int {
            // SAFETY: SQLite passes a file from `open_file`, and arguments that are valid for this method.
            match unsafe { write_deferred(file).and_then(|()| flush(file)) } {
                Ok(()) => unsafe { call!(file.$method($($argument),*)) }.unwrap_or(ffi::SQLITE_IOERR),
                Err(code) => code,
            }
        }
        Some(method)
    }};
}

/// Version 2 has no memory-mapped reads, which would bypass verification.
static METHODS: sqlite3_io_methods = sqlite3_io_methods {
    iVersion: 2,
    xClose: Some(close),
    xRead: Some(read),
    xWrite: Some(write),
    xTruncate: flush_and_forward!(xTruncate(size: i64)),
    xSync: flush_and_forward!(xSync(flags: c_int)),
    xFileSize: flush_and_forward!(xFileSize(size: *mut i64)),
    xLock: forward!(xLock(level: c_int)),
    xUnlock: forward!(xUnlock(level: c_int)),
    xCheckReservedLock: forward!(xCheckReservedLock(out: *mut c_int)),
    xFileControl: Some(file_control),
    xSectorSize: forward!(xSectorSize()),
    xDeviceCharacteristics: Some(characteristics),
    xShmMap: Some(shm_map),
    xShmLock: Some(shm_lock),
    xShmBarrier: Some(shm_barrier),
    xShmUnmap: forward!(xShmUnmap(delete: c_int)),
    xFetch: None,
    xUnfetch: None,
};

unsafe extern "C" fn read(
    file: *mut sqlite3_file,
    buffer: *mut c_void,
    length: c_int,
    offset: i64,
) -> c_int {
    if simulation::fails("view.read") {
        return ffi::SQLITE_IOERR_READ;
    }
    // SAFETY: SQLite passes a file from `open_file`, and a buffer of this length.
    let code = unsafe {
        if let Err(code) = write_deferred(file) {
            return code;
        }
        if (*write_buffer(file)).affects((offset + i64::from(length)).cast_unsigned())
            && let Err(code) = flush(file)
        {
            return code;
        }
        call!(file.xRead(buffer, length, offset)).unwrap_or(ffi::SQLITE_IOERR)
    };
    if code == ffi::SQLITE_IOERR_CORRUPTFS {
        // This is EIO, which SQLite would report as a corrupt database.
        return ffi::SQLITE_IOERR_READ;
    }
    if code != SQLITE_OK && code != ffi::SQLITE_IOERR_SHORT_READ {
        return code;
    }
    // SAFETY: one thread uses a file at a time. The read has filled the buffer, a short one with zeros.
    let (state, bytes) = unsafe {
        (&mut *file.cast::<File>(), slice::from_raw_parts(buffer.cast::<u8>(), length as usize))
    };
    let offset = offset.cast_unsigned();
    if !is_page(bytes) {
        if !state.is_wal && offset == 0 {
            state.has_checksums |= is_enabled(bytes);
        }
        return code;
    }
    let is_intact = if !state.is_wal {
        state.has_checksums |= offset == 0 && is_enabled(bytes);
        // SQLite reads page 1 to learn of the WAL, and then again. The first read may meet a torn write that the WAL repairs.
        let is_probe = offset == 0 && !state.has_wal && (bytes[19] == 2 || code != SQLITE_OK);
        // A transaction that extends the file may read a page that was never written.
        let is_new = state.is_writable && code != SQLITE_OK;
        Ok(!state.has_checksums || is_new || is_probe || is_sealed(bytes, offset))
    } else if offset >= state.stale_from {
        Ok(true)
    } else {
        // SAFETY: the inner file is open.
        let stored = |at: u64, to: &mut [u8]| match unsafe { read_from(inner(file), at, to) } {
            SQLITE_OK | ffi::SQLITE_IOERR_SHORT_READ => Ok(()),
            ffi::SQLITE_IOERR_CORRUPTFS => Err(ffi::SQLITE_IOERR_READ),
            code => Err(code),
        };
        let recorded = |at: u64, to: &mut [u8]| match state.headers.get(at, to.len()) {
            Some(header) => {
                to.copy_from_slice(header);
                Ok(())
            }
            None => stored(at, to),
        };
        match is_frame_intact(bytes, offset, recorded) {
            // Another connection may have written the frame since.
            Ok(false) => is_frame_intact(bytes, offset, stored),
            verified => verified,
        }
    };
    match is_intact {
        Ok(true) => code,
        Ok(false) => ffi::SQLITE_IOERR_DATA,
        Err(code) => code,
    }
}

unsafe extern "C" fn write(
    file: *mut sqlite3_file,
    buffer: *const c_void,
    length: c_int,
    offset: i64,
) -> c_int {
    // SAFETY: SQLite passes a file from `open_file`, used by one thread at a time, and this many bytes.
    let (state, bytes) = unsafe {
        (&mut *file.cast::<File>(), slice::from_raw_parts(buffer.cast::<u8>(), length as usize))
    };
    let (at, is_wal) = (offset.cast_unsigned(), state.is_wal);
    // SAFETY: the file is open, and so is its database file. No reference to either outlives a call.
    let written = unsafe {
        let deferred = &raw mut (*state.database).deferred;
        if !is_wal {
            write_sealed(file, at, bytes)
        } else if is_page(bytes) {
            write_deferred(file).map(|()| (*deferred).set(at, bytes))
        } else if (*deferred).follows(at, bytes) {
            write_sealed(file, at, bytes).and_then(|()| write_deferred(file))
        } else {
            write_deferred(file).and_then(|()| write_sealed(file, at, bytes))
        }
    };
    written.err().unwrap_or(SQLITE_OK)
}

/// Writes the deferred page, if the file is a WAL and has one. After a failure the page stays deferred.
unsafe fn write_deferred(file: *mut sqlite3_file) -> IoResult {
    let state = file.cast::<File>();
    // SAFETY: the caller passes an open file from `open_file`, whose database file is open too.
    unsafe {
        let deferred = &raw mut (*(*state).database).deferred;
        let Some(at) = (*deferred).offset.filter(|_| (*state).is_wal) else { return Ok(()) };
        let bytes = std::mem::take(&mut (*deferred).bytes);
        let written = write_sealed(file, at, &bytes);
        *deferred = DeferredPage { offset: written.is_err().then_some(at), bytes };
        written
    }
}

/// Seals a page, and writes or buffers the bytes. The header of a frame has to precede its page.
unsafe fn write_sealed(file: *mut sqlite3_file, at: u64, bytes: &[u8]) -> IoResult {
    // SAFETY: the caller passes an open file from `open_file`, used by one thread at a time.
    let state = unsafe { &mut *file.cast::<File>() };
    if !state.is_wal && at == 0 && state.has_checksums != is_enabled(bytes) {
        // Without reserved bytes a checksum would overwrite data.
        return Err(ffi::SQLITE_IOERR_WRITE);
    }
    let is_buffered =
        if state.is_wal { state.note_wal_write(at, bytes) } else { state.is_checkpointing };
    // SAFETY: the database file of a WAL is another, open file.
    let has_checksums =
        if state.is_wal { unsafe { (*state.database).has_checksums } } else { state.has_checksums };
    let page_offset = state.page_offset(at, bytes).filter(|_| has_checksums);
    state.bytes = state.bytes.max(at + bytes.len() as u64);
    let (is_wal, file_bytes) = (state.is_wal, state.bytes);
    // A frame's checksum covers its page, so only the database file gets scrubbed ones.
    let seal = |page: &mut [u8], offset| {
        if is_wal {
            return seal_for_wal(page, offset);
        }
        scrub(page, offset, file_bytes);
        seal(page, offset);
    };
    // SAFETY: the file is open, and `write_through` does not use the buffer.
    unsafe {
        if is_buffered {
            let copy = (*write_buffer(file)).push(at, bytes, |at, it| write_through(file, at, it));
            copy.map(|copy| {
                if let Some(offset) = page_offset {
                    seal(copy, offset);
                }
            })
        } else if let Some(offset) = page_offset {
            let mut sealed = bytes.to_vec();
            seal(&mut sealed, offset);
            flush(file).and_then(|()| write_through(file, at, &sealed))
        } else {
            flush(file).and_then(|()| write_through(file, at, bytes))
        }
    }
}

impl File {
    /// If the bytes that are written at this offset are a page: its offset in the database file.
    fn page_offset(&self, at: u64, bytes: &[u8]) -> Option<u64> {
        if !self.is_wal || !is_page(bytes) {
            return is_page(bytes).then_some(at);
        }
        let number =
            self.headers.get(at.checked_sub(FRAME_HEADER_BYTES as u64)?, size_of::<u32>())?;
        let number = u32::from_be_bytes(number.try_into().ok()?);
        Some(u64::from(number).checked_sub(1)? * bytes.len() as u64)
    }

    /// Follows the frames of the WAL. Returns whether these bytes are part of one that precedes a commit frame.
    fn note_wal_write(&mut self, at: u64, bytes: &[u8]) -> bool {
        if let Ok(header) = <[u8; FRAME_HEADER_BYTES]>::try_from(bytes) {
            self.header_end = at + FRAME_HEADER_BYTES as u64;
            if self.header_end <= self.stale_from {
                self.stale_from = u64::MAX;
            }
            self.headers.insert(at, header);
            // Only a commit frame has the size of the database.
            self.is_commit = header[4..8] != [0; 4];
        } else if !is_page(bytes) {
            return false;
        } else if std::mem::take(&mut self.header_end) != at {
            self.stale_from = self.stale_from.min(at);
            return false;
        }
        !self.is_commit
    }
}

unsafe fn write_buffer(file: *mut sqlite3_file) -> *mut WriteBuffer {
    let file = file.cast::<File>();
    // SAFETY: the caller passes an open file from `open_file`, whose database file is open too.
    unsafe { &raw mut (*(*file).database).buffers[usize::from((*file).is_wal)] }
}

unsafe fn flush(file: *mut sqlite3_file) -> IoResult {
    // SAFETY: the caller passes an open file from `open_file`. `write_through` does not use the buffer.
    unsafe { (*write_buffer(file)).flush(|at, bytes| write_through(file, at, bytes)) }
}

unsafe fn write_through(file: *mut sqlite3_file, at: u64, bytes: &[u8]) -> IoResult {
    if simulation::fails("view.write") {
        return Err(ffi::SQLITE_IOERR_WRITE);
    }
    let checked = |code: Option<c_int>| match code {
        Some(SQLITE_OK) => Ok(()),
        code => Err(code.unwrap_or(ffi::SQLITE_IOERR)),
    };
    let length = c_int::try_from(bytes.len()).map_err(|_| ffi::SQLITE_MISUSE)?;
    let flags = ffi::SQLITE_SYNC_NORMAL | ffi::SQLITE_SYNC_DATAONLY;
    // SAFETY: the caller passes an open file from `open_file`, and the length is that of the bytes.
    unsafe {
        checked(call!(file.xWrite(bytes.as_ptr().cast(), length, at.cast_signed())))?;
        (*file.cast::<File>()).sync.wrote(bytes.len(), || checked(call!(file.xSync(flags))))
    }
}

unsafe extern "C" fn file_control(file: *mut sqlite3_file, op: c_int, data: *mut c_void) -> c_int {
    let state = file.cast::<File>();
    // SAFETY: SQLite passes a file from `open_file`, and arguments that are valid for this method.
    unsafe {
        if op == ffi::SQLITE_FCNTL_CKPT_START {
            (*state).is_checkpointing = !(*state).was_busy;
        } else if op == ffi::SQLITE_FCNTL_CKPT_DONE {
            ((*state).is_checkpointing, (*state).was_busy) = (false, false);
            // SQLite ignores this result. The buffer reports a failure again at the truncation.
            let _ = flush(file);
        }
        call!(file.xFileControl(op, data)).unwrap_or(ffi::SQLITE_IOERR)
    }
}

unsafe extern "C" fn shm_lock(
    file: *mut sqlite3_file,
    offset: c_int,
    count: c_int,
    flags: c_int,
) -> c_int {
    // SAFETY: SQLite passes a database file from `open_file`, and arguments that are valid for this method.
    let (code, state) =
        unsafe { (call!(file.xShmLock(offset, count, flags)), &mut *file.cast::<File>()) };
    state.was_busy |= code != Some(SQLITE_OK);
    if flags & ffi::SQLITE_SHM_UNLOCK != 0 {
        // Bytes that are left belong to a failed checkpoint, or to a transaction that was rolled back.
        let [pages, frames] = &mut state.buffers;
        *pages = WriteBuffer::default();
        if offset == WRITE_LOCK {
            *frames = WriteBuffer::default();
            state.deferred.offset = None;
        }
    }
    code.unwrap_or(ffi::SQLITE_IOERR)
}

unsafe extern "C" fn close(file: *mut sqlite3_file) -> c_int {
    // SAFETY: SQLite passes a file from `open_file`, and does not use it afterwards.
    unsafe {
        let code = call!(file.xClose()).unwrap_or(ffi::SQLITE_IOERR);
        ptr::drop_in_place(file.cast::<File>());
        code
    }
}

/// Only whole pages can be verified, so SQLite must not read parts of one.
unsafe extern "C" fn characteristics(file: *mut sqlite3_file) -> c_int {
    // SAFETY: SQLite passes a file from `open_file`.
    let all = unsafe { call!(file.xDeviceCharacteristics()) };
    all.unwrap_or(0) & !ffi::SQLITE_IOCAP_SUBPAGE_READ
}

unsafe extern "C" fn shm_map(
    file: *mut sqlite3_file,
    region: c_int,
    size: c_int,
    extend: c_int,
    out: *mut *mut c_void,
) -> c_int {
    // SAFETY: SQLite passes a file from `open_file`, and arguments that are valid for this method.
    unsafe {
        (*file.cast::<File>()).has_wal = true;
        call!(file.xShmMap(region, size, extend, out)).unwrap_or(ffi::SQLITE_IOERR)
    }
}

unsafe extern "C" fn shm_barrier(file: *mut sqlite3_file) {
    // SAFETY: SQLite passes a file from `open_file`.
    let _ = unsafe { call!(file.xShmBarrier()) };
}
