//! Access to the file of the default VFS, which each file of the shim wraps.

use std::ffi::c_int;

use rusqlite::ffi::{self, sqlite3_file};

use super::checksummed_file::File;

/// It follows the shim's file in the same allocation.
pub(super) fn inner(file: *mut sqlite3_file) -> *mut sqlite3_file {
    file.cast::<File>().wrapping_add(1).cast()
}

pub(super) unsafe fn read_from(file: *mut sqlite3_file, offset: u64, buffer: &mut [u8]) -> c_int {
    // SAFETY: the caller passes null or a valid file, and the length is that of the buffer.
    unsafe {
        let read = file.as_ref().and_then(|file| file.pMethods.as_ref()?.xRead);
        let Some((read, length)) = read.zip(c_int::try_from(buffer.len()).ok()) else {
            return ffi::SQLITE_MISUSE;
        };
        read(file, buffer.as_mut_ptr().cast(), length, offset.cast_signed())
    }
}

/// Calls a method of the [`inner`] file.
macro_rules! call {
    ($file:ident.$method:ident($($argument:expr),*)) => {
        (*(*inner($file)).pMethods).$method.map(|method| method(inner($file), $($argument),*))
    };
}

/// A method that the shim leaves unchanged.
macro_rules! forward {
    ($method:ident($($argument:ident: $type:ty),*)) => {{
        unsafe extern "C" fn method(file: *mut sqlite3_file, $($argument: $type),*) -> c_int {
            // SAFETY: SQLite passes a file from `open_file`, and arguments that are valid for this method.
            unsafe { call!(file.$method($($argument),*)) }.unwrap_or(ffi::SQLITE_IOERR)
        }
        Some(method)
    }};
}

pub(super) use {call, forward};
