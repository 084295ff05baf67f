//! Detects files that root has left in another user's folder, which a service of that user cannot open.

use std::fs::DirEntry;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

const ROOT: u32 = 0;
const GROUP_WRITE: u32 = 0o020;

/// It only warns, because the server may run as root too.
pub(crate) fn warn_of_root_files(folder: &Path) {
    let (Ok(metadata), Ok(entries)) = (folder.metadata(), folder.read_dir()) else { return };
    let owner = metadata.uid();
    if owner != ROOT && entries.flatten().any(|it| is_only_for_root(&it)) {
        eprintln!(
            "warning: {} belongs to user {owner}, but has files of root; if the server runs as that user, \
             change their owner with `chown -R`",
            folder.display()
        );
    }
}

fn is_only_for_root(entry: &DirEntry) -> bool {
    entry.file_name() != "lost+found"
        && entry.metadata().is_ok_and(|it| it.uid() == ROOT && it.mode() & GROUP_WRITE == 0)
}
