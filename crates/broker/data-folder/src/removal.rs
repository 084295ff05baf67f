//! Removes the data of replicas. A new slot commits a removal; the log and the folder of the old slot go afterwards.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use skep_env::{Disk, replace_file};
use skep_protocol::PartitionId;

use crate::folder::{DIVERGED_FOLDER, DataFolder};
use crate::slots::partition_of;
use crate::switch::entries;

impl DataFolder {
    /// The partitions whose current slot has a log or a folder.
    pub fn stored_replicas(&self) -> io::Result<BTreeSet<PartitionId>> {
        let with_log = self.journal.streams().into_iter().map(partition_of);
        let with_log = with_log.filter(|it| self.stream(*it).last_index().is_some());
        let with_folder = self.disk.list(&self.folder)?.into_iter().filter_map(|name| {
            let partition = name.strip_prefix("partition-")?.split('-').next()?.parse().ok()?;
            (self.home(partition) == self.folder.join(name)).then_some(partition)
        });
        Ok(with_log.chain(with_folder).collect())
    }

    /// Resumes the removals that a crash has interrupted. Their folders are left to [`Self::delete_forgotten`].
    pub fn resume_removals(&self) -> io::Result<()> {
        let streams = self.journal.streams();
        let exists = |folder: &Path| entries(&*self.disk, folder).map(|it| it.is_some());
        for slot in self.slots.retired() {
            if streams.contains(&slot) {
                self.purge_log(slot);
            }
            // The rest of a diverged replica is the operator's to delete, like the part that was moved.
            let home = self.home_of_slot(slot);
            if exists(&home)? && !exists(&self.diverged_copy(partition_of(slot)))? {
                self.undeleted.lock().push(home);
            }
        }
        Ok(())
    }

    /// Deletes the data of a replica that has stopped and was removed. After an error the data is still attached. A folder
    /// that cannot be deleted is no error, and is left to [`Self::delete_forgotten`].
    pub fn forget(&self, partition: PartitionId) -> io::Result<()> {
        let folder = self.retire(partition)?;
        self.undeleted.lock().push(folder);
        if let Err(error) = self.delete_forgotten() {
            tracing::warn!(%error, "the deletion of a removed replica is incomplete, and is retried");
        }
        Ok(())
    }

    /// Deletes the folders that [`Self::forget`] has left.
    pub fn delete_forgotten(&self) -> io::Result<()> {
        let mut result = Ok(());
        self.undeleted.lock().retain(|folder| {
            let Err(error) = unless_missing(skep_env::remove_tree(&*self.disk, folder)) else {
                return false;
            };
            let text = format!("cannot delete {}: {error}", folder.display());
            result = Err(io::Error::new(error.kind(), text));
            true
        });
        result
    }

    /// Moves the state of a stopped, diverged replica aside for inspection, replacing an earlier copy. Returns its new
    /// folder.
    pub fn set_aside(&self, partition: PartitionId, reason: &str) -> io::Result<PathBuf> {
        let disk = &*self.disk;
        let kept = self.diverged_copy(partition);
        unless_missing(skep_env::remove_tree(disk, &kept))?;
        disk.create_dir(&kept)?;
        replace_file(disk, &kept, "reason.txt", format!("{reason}\n").as_bytes())?;
        let folder = self.retire(partition)?;
        if let Err(error) = unless_missing(move_tree(disk, &folder, &kept)) {
            tracing::warn!(%error, folder = %folder.display(), "not all files of the diverged replica were moved");
        }
        Ok(kept)
    }

    fn diverged_copy(&self, partition: PartitionId) -> PathBuf {
        self.folder.join(DIVERGED_FOLDER).join(format!("partition-{partition}"))
    }

    /// Detaches the data of a stopped replica, durably, and purges its log; returns its folder.
    fn retire(&self, partition: PartitionId) -> io::Result<PathBuf> {
        let slot = self.slot(partition);
        self.slots.next_generation(partition)?;
        self.purge_log(slot);
        Ok(self.home_of_slot(slot))
    }

    fn purge_log(&self, slot: u32) {
        let stream = self.journal.stream(slot);
        if let Some(last) = stream.last_index() {
            stream.purge_to(last);
        }
    }
}

fn unless_missing(result: io::Result<()>) -> io::Result<()> {
    result
        .or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

/// Moves a folder's content into another one, and removes it. A [`Disk`] renames only files.
fn move_tree(disk: &dyn Disk, from: &Path, to: &Path) -> io::Result<()> {
    let names = disk.list(from)?;
    disk.create_dir(to)?;
    for name in names {
        let (from, to) = (from.join(&name), to.join(&name));
        match disk.list(&from) {
            Ok(_) => move_tree(disk, &from, &to)?,
            Err(_) => disk.rename(&from, &to)?,
        }
    }
    disk.sync_dir(to)?;
    disk.remove_dir(from)
}

#[cfg(test)]
mod tests {
    use skep_broker_api::{Environment, Identity};

    use super::*;
    use crate::{DataLocation, FolderConfig};

    #[test]
    fn an_interrupted_removal_deletes_only_earlier_generations() {
        let identity = Identity { cluster_id: "bees".to_owned(), node_id: 0 };
        let config = FolderConfig::new(DataLocation::Memory);
        let data = DataFolder::open(config, &Environment::system(), &identity).unwrap();
        let create = |name| data.disk.create_dir(&data.folder.join(name)).unwrap();
        let kept = ["partition-2-life-1", "partition-3", "partition-4", "partition-5-copy"];
        kept.into_iter()
            .chain(["partition-1", "partition-2", "diverged/partition-3"])
            .for_each(create);
        for partition in 1..=3 {
            data.slots.next_generation(partition).unwrap();
        }
        assert_eq!(data.stored_replicas().unwrap(), [2, 4].into());

        data.resume_removals().unwrap();
        data.delete_forgotten().unwrap();
        let mut left = data.disk.list(&data.folder).unwrap();
        left.retain(|it| it.starts_with("partition-"));
        left.sort();
        assert_eq!(left, kept);
    }
}
