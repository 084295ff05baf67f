//! Replaces the content of a data folder by restored data, so that a crash at any step can be completed (ADR 59).
//!
//! The data folder may be a mount point, so everything happens in its folder `restore`:
//!
//! | folder | content |
//! |---|---|
//! | `staged` | the restored data while the old data is in use; it may be deleted |
//! | `incoming` | the same once the switch has begun; the next start completes the switch |
//! | `outgoing` | the old data while it is being moved |
//! | `previous-N` | the old data afterwards; only an operator deletes it |
//!
//! `skep.version` leaves first and arrives last, so nothing opens a folder that is half switched.

use std::io;
use std::path::{Path, PathBuf};

use skep_broker_api::{INCOMING_FOLDER, RECOVERY_FILE, RESTORE_FOLDER};
use skep_env::{Disk, remove_tree};

const STAGED: &str = "staged";
const OUTGOING: &str = "outgoing";
const VERSION: &str = "skep.version";
const LOCK: &str = "skep.lock";

/// The entries of a data folder that a restore need not create, besides the replicas' folders. Whatever else an operator
/// keeps there, such as backups, documents or the administrator's password, stays in place.
const OPTIONAL: [&str; 10] = [
    "cluster",
    "diverged",
    "exporting.json",
    "exporting.paused",
    "fenced.txt",
    "processing.paused",
    skep_cluster::PROGRESS_FILE,
    "protection",
    "replicas.json",
    "view",
];

/// The folder into which a running broker restores.
#[must_use]
pub fn staged_folder(data: &Path) -> PathBuf {
    data.join(RESTORE_FOLDER).join(STAGED)
}

/// The entries of a folder; `None` if it does not exist.
pub(crate) fn entries(disk: &dyn Disk, folder: &Path) -> io::Result<Option<Vec<String>>> {
    match disk.list(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        listed => listed.map(Some),
    }
}

/// Deletes the staging folder, if there is one.
///
/// # Errors
/// When the disk fails.
pub fn discard_staged(disk: &dyn Disk, data: &Path) -> io::Result<()> {
    let staged = staged_folder(data);
    entries(disk, &staged)?.map_or(Ok(()), |_| remove_tree(disk, &staged))
}

/// Durably decides that the staged data replaces the present data. The broker may still be running. It is idempotent.
///
/// # Errors
/// When the disk fails.
pub fn begin_switch(disk: &dyn Disk, data: &Path) -> io::Result<()> {
    let restore = data.join(RESTORE_FOLDER);
    let incoming = restore.join(INCOMING_FOLDER);
    if entries(disk, &incoming)?.is_none() {
        disk.rename(&restore.join(STAGED), &incoming)?;
    }
    disk.sync_dir(&restore)
}

/// Completes a switch that has begun, and returns whether there was one. The broker must have stopped.
///
/// # Errors
/// `WouldBlock` when the folder is in use; or the disk fails. Another call continues.
pub fn finish_switch(disk: &dyn Disk, data: &Path) -> io::Result<bool> {
    let restore = data.join(RESTORE_FOLDER);
    let (incoming, outgoing) = (restore.join(INCOMING_FOLDER), restore.join(OUTGOING));
    // Opening the folder reports one that cannot be read.
    if disk.list(&incoming).is_err() {
        return Ok(false);
    }
    let _lock = disk.lock(&data.join(LOCK), &format!("process {}", std::process::id()))?;
    let Some(mut new) = entries(disk, &incoming)? else { return Ok(false) };
    new.retain(|name| name != LOCK);
    let has_version = |names: &[String]| names.iter().any(|name| name == VERSION);
    let mut old = disk.list(data)?;
    if entries(disk, &outgoing)?.is_some() || (has_version(&old) && has_version(&new)) {
        old.retain(|name| {
            name.starts_with("partition-")
                || OPTIONAL.contains(&name.as_str())
                // That file is replaced and not kept, so the old data has no restore pending.
                || (new.contains(name) && name != RECOVERY_FILE)
        });
        let (version, rest): (Vec<_>, _) = old.into_iter().partition(|name| name == VERSION);
        disk.create_dir(&outgoing)?;
        move_entries(disk, &version, data, &outgoing)?;
        move_entries(disk, &rest, data, &outgoing)?;
        let previous = restore.join(free_name(&disk.list(&restore)?));
        disk.rename(&outgoing, &previous)?;
        disk.sync_dir(&restore)?;
        tracing::warn!(
            folder = %previous.display(),
            "the data from before the restore is kept; delete this folder when it is no longer needed"
        );
    }
    let (version, rest): (Vec<_>, _) = new.into_iter().partition(|name| name == VERSION);
    move_entries(disk, &rest, &incoming, data)?;
    move_entries(disk, &version, &incoming, data)?;
    remove_tree(disk, &incoming)?;
    disk.sync_dir(&restore).map(|()| true)
}

fn move_entries(disk: &dyn Disk, names: &[String], from: &Path, to: &Path) -> io::Result<()> {
    for name in names {
        disk.rename(&from.join(name), &to.join(name))?;
    }
    disk.sync_dir(to)?;
    disk.sync_dir(from)
}

/// The name for the old data, with a number above those of the earlier ones.
fn free_name(taken: &[String]) -> String {
    let numbers = taken.iter().filter_map(|it| it.strip_prefix("previous-")?.parse::<u64>().ok());
    format!("previous-{}", numbers.max().unwrap_or(0).saturating_add(1))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::fs;
    use std::sync::Arc;

    use skep_broker_api::{Identity, StoredNodeIdentity, write_partitions};
    use skep_env::{DiskOperation, FaultyDisk, OsDisk};
    use skep_storage::DataDir;

    use super::*;

    const OLD: [&str; 4] =
        ["journal/segment", "partition-1-life-2/state", "replicas.json", "view/db"];
    const NEW: [&str; 3] = ["journal/segment", "partition-1/state", RECOVERY_FILE];
    const FOREIGN: [&str; 3] = ["admin-password", "backups/1/manifest.json", "documents/a"];

    fn write(folder: &Path, names: &[&str], text: &str) {
        for path in names.iter().map(|name| folder.join(name)) {
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
    }

    fn create(folder: &Path, names: &[&str], text: &str) {
        drop(DataDir::open(&OsDisk, folder, "a test").unwrap());
        Identity { cluster_id: "bees".to_owned(), node_id: 2 }.claim(&OsDisk, folder).unwrap();
        write_partitions(&OsDisk, folder, 3).unwrap();
        write(folder, names, text);
    }

    /// A data folder with staged data.
    fn prepared() -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        create(folder.path(), &OLD, "old");
        write(folder.path(), &[RECOVERY_FILE], "old");
        write(folder.path(), &FOREIGN, "foreign");
        create(&staged_folder(folder.path()), &NEW, "new");
        folder
    }

    /// The content of those of the files that exist.
    fn contents(folder: &Path) -> BTreeMap<&'static str, String> {
        let read = |name: &'static str| Some((name, fs::read_to_string(folder.join(name)).ok()?));
        OLD.into_iter().chain(NEW).chain(FOREIGN).filter_map(read).collect()
    }

    fn all(names: &[&'static str], text: &str) -> BTreeMap<&'static str, String> {
        names.iter().map(|name| (*name, text.to_owned())).collect()
    }

    fn assert_switched(data: &Path) {
        let mut expected = all(&NEW, "new");
        expected.extend(all(&FOREIGN, "foreign"));
        assert_eq!(contents(data), expected);
        let restore = data.join(RESTORE_FOLDER);
        assert_eq!(OsDisk.list(&restore).unwrap(), ["previous-1"]);
        assert_eq!(contents(&restore.join("previous-1")), all(&OLD, "old"));
        for folder in [data.to_owned(), restore.join("previous-1")] {
            assert!(!DataDir::open(&OsDisk, &folder, "a test").unwrap().is_new());
        }
    }

    #[test]
    fn staged_data_changes_nothing_until_the_switch_begins() {
        let folder = prepared();
        let (data, before) = (folder.path(), contents(folder.path()));
        assert!(!finish_switch(&OsDisk, data).unwrap());
        discard_staged(&OsDisk, data).unwrap();
        discard_staged(&OsDisk, data).unwrap();
        assert!(begin_switch(&OsDisk, data).is_err() && !staged_folder(data).exists());
        assert_eq!(contents(data), before);
    }

    #[test]
    fn a_folder_that_is_in_use_is_not_switched() {
        let folder = prepared();
        let open = DataDir::open(&OsDisk, folder.path(), "a broker").unwrap();
        begin_switch(&OsDisk, folder.path()).unwrap();
        begin_switch(&OsDisk, folder.path()).unwrap();
        let error = finish_switch(&OsDisk, folder.path()).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::WouldBlock);
        drop(open);
        assert!(finish_switch(&OsDisk, folder.path()).unwrap());
        assert_switched(folder.path());
    }

    #[test]
    fn a_switch_that_ends_at_any_step_is_completed_and_never_opened_halfway() {
        for operation in [DiskOperation::Rename, DiskOperation::SyncDir, DiskOperation::Remove] {
            for nth in 1.. {
                let folder = prepared();
                let (data, before) = (folder.path(), contents(folder.path()));
                begin_switch(&OsDisk, data).unwrap();
                let disk = FaultyDisk::new(Arc::new(OsDisk));
                disk.faults().fail_nth(operation, nth, io::ErrorKind::Other);
                if finish_switch(&disk, data).is_ok() {
                    assert!(nth > 1, "no {operation:?} has failed");
                    break;
                }
                let stored = StoredNodeIdentity::read(&OsDisk, data).unwrap().unwrap();
                assert_eq!((stored.node_id, stored.partitions), (2, 3), "{operation:?} {nth}");
                let opened = DataDir::open(&OsDisk, data, "a test").map(|_| contents(data));
                finish_switch(&OsDisk, data).unwrap();
                assert_switched(data);
                let is_whole =
                    |it: BTreeMap<&'static str, String>| it == before || it == contents(data);
                assert!(opened.ok().is_none_or(is_whole), "{operation:?} {nth}");
            }
        }
    }

    #[test]
    fn earlier_data_is_never_overwritten() {
        let taken = ["incoming", "previous-2", "previous-10"].map(str::to_owned);
        assert_eq!(free_name(&taken), "previous-11");
    }
}
