//! Temporary folders of commands.

use std::io;
use std::path::Path;

use tempfile::TempDir;

/// A temporary folder in `parent`, or else in the system's.
pub(crate) fn folder(prefix: &str, parent: Option<&Path>) -> io::Result<TempDir> {
    let create = |parent: &Path| tempfile::Builder::new().prefix(prefix).tempdir_in(parent);
    if let Some(parent) = parent {
        return create(parent);
    }
    // In a container with a read-only root, only the data folder is writable.
    let in_data = || create(std::env::var_os("SKEP_DATA_DIR")?.as_ref()).ok();
    create(&std::env::temp_dir()).or_else(|error| in_data().ok_or(error))
}
