//! The copy of an exporter's dead letters in the folder of the partition's leader.

use std::io;

use skep_env::replace_file;

use crate::state::Store;

/// Replaces the file of this reader; empty content removes it.
pub(super) fn replace(store: &Store, reader: &str, content: &[u8]) -> io::Result<()> {
    let (disk, folder) = (store.disk(), store.home());
    let name = format!("{}.dead-letters.jsonl", reader.replace(std::path::is_separator, "_"));
    let remove = |name: &str| match disk.remove(&folder.join(name)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    };
    if content.is_empty() {
        return remove(&name);
    }
    disk.create_dir(folder)?;
    // An unfinished copy must not keep the last free space of a full disk.
    replace_file(disk, folder, &name, content)
        .inspect_err(|_| drop(remove(&format!("{name}.part"))))
}
