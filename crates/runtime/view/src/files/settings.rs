//! SQLite's process-wide settings: its memory, and the folder of its temporary files.

use std::ffi::CString;
use std::path::Path;

use rusqlite::Connection;

use super::checksum;
use crate::error::ViewError;

/// Limits the page caches and sort buffers of all databases together. The limit is soft: beyond it, SQLite evicts
/// pages and spills sorts to disk, and no statement fails.
///
/// # Errors
/// When SQLite cannot be initialized.
pub fn limit_cache_memory(bytes: u64) -> Result<(), ViewError> {
    Ok(Connection::open_in_memory()?.pragma_update(None, "soft_heap_limit", bytes)?)
}

/// Puts the temporary files of large sorts and statement journals into `folder`, whenever it exists. They are unlinked
/// as soon as they are open.
pub fn use_temporary_folder(folder: &Path) {
    // A path with a zero byte cannot exist.
    if let Ok(folder) = CString::new(folder.as_os_str().as_encoded_bytes()) {
        checksum::set_temporary_folder(&folder);
    }
}
