//! The positions of log readers that are stored with a checkpoint.

use std::io;
use std::path::Path;

use skep_env::{Disk, replace_file};

/// The file of reader positions, in the replica's folder.
pub(crate) const POSITIONS_FILE: &str = "readers.json";

/// The reader positions as of a checkpoint.
#[derive(Clone, Debug, Default)]
pub(crate) struct CheckpointedPositions {
    pub(crate) bytes: Option<Vec<u8>>,
    /// The first entry that a reader still needs; `u64::MAX` without readers.
    pub(crate) needed: u64,
}

impl CheckpointedPositions {
    /// The value for a replica without readers.
    pub(crate) fn none() -> Self {
        Self { bytes: None, needed: u64::MAX }
    }

    /// Writes the file.
    pub(crate) fn write(&self, disk: &dyn Disk, folder: &Path) -> io::Result<()> {
        let Some(bytes) = &self.bytes else { return Ok(()) };
        disk.create_dir(folder)?;
        replace_file(disk, folder, POSITIONS_FILE, bytes)
    }
}
