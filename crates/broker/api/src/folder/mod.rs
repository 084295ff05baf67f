//! The files of a data folder that say which node and cluster it belongs to.
//!
//! Settings and tools read them without opening the folder, also while a broker runs.

mod identity;
mod recovery;
mod stored_node;

use std::io;
use std::path::Path;

use serde::de::DeserializeOwned;
use skep_env::{Disk, OpenMode, read_file, replace_file};

use crate::cluster_config::ClusterConfig;

pub use identity::{Identity, IdentityError};
pub use recovery::{RECOVERY_FILE, StandaloneConfig};
pub use stored_node::StoredNodeIdentity;

/// Reads a JSON file; `None` if it does not exist.
///
/// # Errors
/// When the disk fails, or the file is damaged.
pub fn read_json<T: DeserializeOwned>(disk: &dyn Disk, path: &Path) -> io::Result<Option<T>> {
    Ok(read_file(disk, path)?.map(|bytes| serde_json::from_slice(&bytes)).transpose()?)
}

/// The file with the newest known cluster configuration.
pub const CLUSTER_CONFIG_FILE: &str = "cluster.json";

/// Decodes a stored cluster configuration.
///
/// # Errors
/// When it is damaged, or of another format.
pub fn decode_config(bytes: &[u8]) -> io::Result<ClusterConfig> {
    ClusterConfig::decode(bytes).map_err(|refusal| io::Error::other(refusal.reason))
}

/// The newest configuration that a node has stored, from the folder of its `MetadataStore`.
///
/// # Errors
/// When the disk fails, or this release cannot read the configuration.
pub fn stored_config(disk: &dyn Disk, folder: &Path) -> io::Result<Option<ClusterConfig>> {
    read_file(disk, &folder.join(CLUSTER_CONFIG_FILE))?
        .map(|bytes| decode_config(&bytes))
        .transpose()
}

/// The folder of the `MetadataStore`, inside the data folder.
pub const CLUSTER_FOLDER: &str = "cluster";

/// The folder of online restores, inside the data folder.
pub const RESTORE_FOLDER: &str = "restore";

/// The folder inside that one whose entries are being moved into the data folder.
pub const INCOMING_FOLDER: &str = "incoming";

/// The folder that has the documents of a data folder. An online restore leaves them in place when it moves the rest to
/// `restore/previous-N`.
#[must_use]
pub fn owning_folder(data: &Path) -> std::path::PathBuf {
    let resolved = if data.is_absolute() { None } else { data.canonicalize().ok() };
    let path = resolved.as_deref().unwrap_or(data);
    let is_previous =
        path.file_name().is_some_and(|it| it.to_string_lossy().starts_with("previous-"));
    let restore = path.parent().filter(|it| is_previous && it.ends_with(RESTORE_FOLDER));
    restore.and_then(Path::parent).unwrap_or(data).to_owned()
}

/// The file with a data folder's partition count.
pub const PARTITIONS_NAME: &str = "partitions";

/// Writes a data folder's partition count.
pub fn write_partitions(disk: &dyn Disk, folder: &Path, partitions: u32) -> io::Result<()> {
    replace_file(disk, folder, PARTITIONS_NAME, &partitions.to_le_bytes())
}

/// Reads a data folder's partition count; `None` if none is stored yet.
pub fn read_partitions(disk: &dyn Disk, folder: &Path) -> io::Result<Option<u32>> {
    let mut bytes = [0; 4];
    match disk.open(&folder.join(PARTITIONS_NAME), OpenMode::Read) {
        Ok(file) => file.read_exact_at(0, &mut bytes)?,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error),
    }
    Ok(Some(u32::from_le_bytes(bytes)))
}

/// Marks a data folder whose default is `--history-when-full keep`.
const KEEP_NAME: &str = "history-kept";

/// Marks a new data folder.
pub fn keep_history_by_default(disk: &dyn Disk, folder: &Path) -> io::Result<()> {
    replace_file(disk, folder, KEEP_NAME, b"The default of --history-when-full is keep.\n")
}

/// Whether a data folder keeps its history on a full disk by default. Those that earlier releases created do not.
#[must_use]
pub fn keeps_history_by_default(disk: &dyn Disk, folder: &Path) -> bool {
    let names = disk.list(folder).unwrap_or_default();
    names.iter().any(|name| name == KEEP_NAME)
        || !names.iter().any(|name| name.starts_with("partition-"))
}
