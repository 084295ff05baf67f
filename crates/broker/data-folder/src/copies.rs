//! Finds the copies of data in a data folder that erasure does not reach (ADR 75).

use std::io;
use std::path::PathBuf;

use skep_broker_api::RESTORE_FOLDER;
use skep_protocol::PartitionId;

use crate::folder::{DIVERGED_FOLDER, DataFolder};
use crate::switch::entries;

impl DataFolder {
    /// Files and folders with data of instances, besides the views, and the logs and states of these replicas. Some are
    /// temporary, and the others are kept until an operator deletes them.
    pub fn copies(&self, replicas: &[PartitionId]) -> io::Result<Vec<PathBuf>> {
        let children = |folder: PathBuf| -> io::Result<Vec<PathBuf>> {
            let names = entries(&*self.disk, &folder)?.unwrap_or_default();
            Ok(names.into_iter().map(|it| folder.join(it)).collect())
        };
        let mut copies = children(self.folder.join(DIVERGED_FOLDER))?;
        copies.extend(children(self.folder.join(RESTORE_FOLDER))?);
        let homes: Vec<PathBuf> = replicas.iter().map(|it| self.home(*it)).collect();
        let name =
            |path: &PathBuf| path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        for home in children(self.folder.clone())? {
            if !name(&home).starts_with("partition-") {
                continue;
            }
            if !homes.contains(&home) {
                copies.push(home);
                continue;
            }
            for path in children(home)? {
                match name(&path).as_str() {
                    "snapshots" => copies.extend(children(path)?),
                    other if other.contains(".dead-letters.") => copies.push(path),
                    _ => {}
                }
            }
        }
        Ok(copies)
    }
}
