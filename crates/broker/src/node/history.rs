//! The history in a node's data folder: its default policy, and views whose replica has left.

use std::io;
use std::path::Path;

use skep_env::{Disk, replace_file};
use skep_view::View;

use crate::metadata::ClusterConfig;

/// Marks a data folder whose default is `--history-when-full keep`.
const KEEP_NAME: &str = "history-kept";

/// Marks a new data folder.
pub(crate) fn keep_history_by_default(disk: &dyn Disk, folder: &Path) -> io::Result<()> {
    replace_file(disk, folder, KEEP_NAME, b"The default of --history-when-full is keep.\n")
}

/// Whether a data folder keeps its history on a full disk by default. Those that earlier releases created do not.
#[must_use]
pub fn keeps_history_by_default(disk: &dyn Disk, folder: &Path) -> bool {
    let names = disk.list(folder).unwrap_or_default();
    names.iter().any(|name| name == KEEP_NAME)
        || !names.iter().any(|name| name.starts_with("partition-"))
}

/// Removes views that a crash or an earlier release left behind when their replica was removed.
pub(super) fn remove_orphaned_views(view: &View, config: &ClusterConfig, node: u32) {
    // The first version may come from flags, and no replica has left before the second.
    if config.version > 1
        && let Err(error) = view.remove(|partition| config.member(partition, node).is_none())
    {
        tracing::warn!(%error, "cannot delete the view of a removed replica; delete it manually");
    }
}
