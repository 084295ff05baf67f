//! Committed entries from before the local log, copied from other replicas.
//!
//! A snapshot replaces the log before it, and the journal cannot be extended backwards. So the part that exporters
//! have not sent yet is kept in files of its own, and served like the log.
//!
//! # Format, version 1
//! A file holds the consecutive entries `[FIRST, END)`, and is named `FIRST-END`. It has the header `SKEPLOG1`, each
//! entry as its length and its journal encoding, and a CRC-32C of all that. Numbers have 4 bytes, little-endian.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::{Buf, Bytes};
use parking_lot::Mutex;
use skep_env::{Disk, read_file, replace_file};

/// The folder of the copy, in the folder of its replica.
pub const LOG_COPY_FOLDER: &str = "export-backlog";

const HEADER: &[u8] = b"SKEPLOG1";

/// The copied entries of one replica. One task writes; any thread reads.
pub struct LogCopy {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    /// The files, as `END` by `FIRST`. They overlap only until the first of two can be removed.
    files: Mutex<BTreeMap<u64, u64>>,
    /// The names that a failed write may have left on the disk.
    leftovers: Mutex<Vec<String>>,
}

impl LogCopy {
    /// Opens the copy in the folder of a replica.
    pub fn open(disk: Arc<dyn Disk>, home: &Path) -> io::Result<Self> {
        let folder = home.join(LOG_COPY_FOLDER);
        let names = match disk.list(&folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            names => names?,
        };
        let (mut files, mut reached) = (BTreeMap::new(), 0);
        for name in names {
            match parse_name(&name).filter(|(first, end)| reached <= *first && first < end) {
                Some((first, end)) => {
                    files.insert(first, end);
                    reached = end;
                }
                // Left over from a write or removal that a crash interrupted.
                None => disk.remove(&folder.join(name))?,
            }
        }
        if !files.is_empty() {
            // A killed process may have added a file without syncing the directory.
            disk.sync_dir(&folder)?;
        }
        Ok(Self { disk, folder, files: Mutex::new(files), leftovers: Mutex::default() })
    }

    /// Whether no entry is copied.
    pub fn is_empty(&self) -> bool {
        self.files.lock().is_empty()
    }

    /// The first index of each file.
    pub fn starts(&self) -> Vec<u64> {
        self.files.lock().keys().copied().collect()
    }

    /// The first range in `[from, to_exclusive)` that is missing.
    pub fn first_missing(&self, mut from: u64, to_exclusive: u64) -> Option<(u64, u64)> {
        let files = self.files.lock();
        while let Some((_, end)) = containing(&files, from) {
            from = end;
        }
        let next = files.range(from..).next().map_or(u64::MAX, |(first, _)| *first);
        (from < to_exclusive).then_some((from, next.min(to_exclusive)))
    }

    /// Durably adds consecutive entries that are missing.
    pub fn add(&self, first: u64, entries: &[Bytes]) -> io::Result<()> {
        let mut bytes = HEADER.to_vec();
        for entry in entries {
            let length = u32::try_from(entry.len()).map_err(io::Error::other)?;
            bytes.extend_from_slice(&length.to_le_bytes());
            bytes.extend_from_slice(entry);
        }
        bytes.extend_from_slice(&crc32c::crc32c(&bytes).to_le_bytes());
        let end = first + entries.len() as u64;
        self.disk.create_dir(&self.folder)?;
        let name = name(first, end);
        self.remove_leftovers()?;
        replace_file(&*self.disk, &self.folder, &name, &bytes).inspect_err(|_| {
            self.leftovers.lock().extend([format!("{name}.part"), name.clone()]);
            drop(self.remove_leftovers());
        })?;
        self.files.lock().insert(first, end);
        Ok(())
    }

    /// Removes the files of failed writes. They are not listed, so an erasure would not notice them.
    pub(super) fn remove_leftovers(&self) -> io::Result<()> {
        let mut leftovers = self.leftovers.lock();
        leftovers.iter().try_for_each(|name| self.remove_file(name))?;
        leftovers.clear();
        Ok(())
    }

    /// Entries of `[from, to_exclusive)`: at least one, and about `max_bytes`; none when the first is not here.
    /// A damaged file is dropped, so that it is fetched again.
    pub fn read(&self, from: u64, to_exclusive: u64, max_bytes: usize) -> io::Result<Vec<Bytes>> {
        let file = containing(&self.files.lock(), from);
        let Some((first, end)) = file else { return Ok(Vec::new()) };
        let path = self.folder.join(name(first, end));
        let entries = read_file(&*self.disk, &path)?.and_then(|bytes| decode(bytes.into()));
        let Some(entries) = entries.filter(|it| it.len() as u64 == end - first) else {
            if self.files.lock().remove(&first).is_some() {
                tracing::error!(path = %path.display(), "a copy of unexported log is damaged; fetching it again");
                self.remove_unlisted(first, end)?;
            }
            return Ok(Vec::new());
        };
        let mut bytes = 0;
        let wanted = (first..to_exclusive).zip(entries).skip_while(|(index, _)| *index < from);
        let fitting = wanted.map(|(_, entry)| entry).take_while(|entry| {
            let fits = bytes < max_bytes.max(1);
            bytes += entry.len();
            fits
        });
        Ok(fitting.collect())
    }

    /// Removes the entries before this index.
    pub fn remove_before(&self, index: u64) -> io::Result<()> {
        let cut = containing(&self.files.lock(), index);
        self.remove_files_before(cut.map_or(index, |(first, _)| first))?;
        if let Some((_, end)) = cut.filter(|(first, _)| *first < index) {
            // An idle partition would keep the exported part of this file for good. After a crash in between, the next
            // start drops the second of the two.
            let rest = self.read(index, end, usize::MAX)?;
            if !rest.is_empty() {
                self.add(index, &rest)?;
                self.remove_files_before(index)?;
            }
        }
        Ok(())
    }

    /// Removes the files that begin before this index.
    fn remove_files_before(&self, index: u64) -> io::Result<()> {
        let take_first = || self.files.lock().extract_if(..index, |_, _| true).next();
        while let Some((first, end)) = take_first() {
            self.remove_unlisted(first, end)?;
        }
        Ok(())
    }

    /// Removes a file that was just taken off the list. If that fails, it is listed again for the next attempt.
    fn remove_unlisted(&self, first: u64, end: u64) -> io::Result<()> {
        self.remove_file(&name(first, end))
            .inspect_err(|_| _ = self.files.lock().insert(first, end))
    }

    /// Free bytes on its disk; unlimited if the disk does not report them.
    pub fn free_bytes(&self) -> u64 {
        let home = self.folder.parent().unwrap_or(&self.folder);
        self.disk.free_bytes(home).unwrap_or(u64::MAX)
    }

    fn remove_file(&self, name: &str) -> io::Result<()> {
        match self.disk.remove(&self.folder.join(name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed,
        }
    }
}

fn containing(files: &BTreeMap<u64, u64>, index: u64) -> Option<(u64, u64)> {
    let (first, end) = files.range(..=index).next_back()?;
    (index < *end).then_some((*first, *end))
}

/// Padded, so that names sort by index.
fn name(first: u64, end: u64) -> String {
    format!("{first:020}-{end:020}")
}

fn parse_name(name: &str) -> Option<(u64, u64)> {
    let (first, end) = name.split_once('-')?;
    Some((first.parse().ok()?, end.parse().ok()?))
}

fn decode(mut bytes: Bytes) -> Option<Vec<Bytes>> {
    let checksum = bytes.split_off(bytes.len().checked_sub(size_of::<u32>())?).get_u32_le();
    if crc32c::crc32c(&bytes) != checksum || !bytes.starts_with(HEADER) {
        return None;
    }
    bytes.advance(HEADER.len());
    let mut entries = Vec::new();
    while !bytes.is_empty() {
        let length = bytes.try_get_u32_le().ok()? as usize;
        entries.push((length <= bytes.len()).then(|| bytes.split_to(length))?);
    }
    Some(entries)
}

#[cfg(test)]
mod tests {
    use skep_env::{DiskOperation, FaultyDisk, MemoryDisk, OpenMode};

    use super::*;

    fn open(disk: &MemoryDisk) -> LogCopy {
        LogCopy::open(Arc::new(disk.clone()), Path::new("/p")).unwrap()
    }

    fn entries(range: std::ops::Range<u8>) -> Vec<Bytes> {
        range.map(|byte| Bytes::from(vec![byte; 10])).collect()
    }

    #[test]
    fn an_interrupted_copy_resumes_at_its_first_hole() {
        let disk = MemoryDisk::new();
        let copy = open(&disk);
        assert_eq!(copy.first_missing(3, 20), Some((3, 20)));
        for range in [3..6, 6..9, 12..15] {
            copy.add(range.start.into(), &entries(range)).unwrap();
        }
        disk.open(&copy.folder.join(format!("{}.part", name(9, 12))), OpenMode::Create).unwrap();
        let copy = open(&disk);
        assert_eq!(disk.list(&copy.folder).unwrap().len(), 3);
        let copy = open(&disk.crash(1));
        assert_eq!(copy.first_missing(4, 20), Some((9, 12)));
        assert_eq!(copy.first_missing(12, 15), None);
        assert_eq!(copy.read(4, 20, 1_000).unwrap(), entries(4..6));
        assert_eq!(copy.read(6, 8, 1_000).unwrap(), entries(6..8));
        assert_eq!(copy.read(6, 20, 1).unwrap(), entries(6..7));
        assert_eq!(copy.read(9, 20, 1_000).unwrap(), entries(0..0));
        copy.remove_before(8).unwrap();
        assert_eq!(copy.starts(), [8, 12]);
        assert_eq!(copy.read(8, 20, 1_000).unwrap(), entries(8..9));
    }

    #[test]
    fn a_failed_operation_leaves_no_unlisted_file() {
        use DiskOperation::{Remove, Rename, SyncDir, Write};
        for (operation, nth) in [(Remove, 0), (Remove, 1), (Write, 0), (Rename, 0), (SyncDir, 0)] {
            let disk = FaultyDisk::new(Arc::new(MemoryDisk::new()));
            let faults = disk.faults();
            let copy = LogCopy::open(Arc::new(disk), Path::new("/p")).unwrap();
            for range in [3..6, 6..12] {
                copy.add(range.start.into(), &entries(range)).unwrap();
            }
            let file_count = || copy.disk.list(&copy.folder).unwrap().len();
            faults.fail_nth(operation, nth, io::ErrorKind::Other);
            copy.remove_before(8).unwrap_err();
            assert_eq!(file_count(), copy.starts().len(), "{operation:?} {nth}");
            assert_eq!(copy.read(8, 20, 1_000).unwrap(), entries(8..12));
            copy.remove_before(9).unwrap();
            assert_eq!((file_count(), copy.starts()), (1, vec![9]), "{operation:?} {nth}");
            assert_eq!(copy.read(9, 20, 1_000).unwrap(), entries(9..12));
        }
    }

    #[test]
    fn a_failed_cleanup_is_retried() {
        let disk = FaultyDisk::new(Arc::new(MemoryDisk::new()));
        let faults = disk.faults();
        let copy = LogCopy::open(Arc::new(disk), Path::new("/p")).unwrap();
        faults.fail_nth(DiskOperation::SyncData, 1, io::ErrorKind::Other);
        faults.fail_nth(DiskOperation::Remove, 1, io::ErrorKind::Other);
        copy.add(3, &entries(3..6)).unwrap_err();
        assert_eq!(copy.disk.list(&copy.folder).unwrap().len(), 1);
        copy.remove_leftovers().unwrap();
        assert_eq!(copy.disk.list(&copy.folder).unwrap(), [""; 0]);
    }

    #[test]
    fn a_damaged_file_counts_as_missing() {
        let disk = MemoryDisk::new();
        let copy = open(&disk);
        copy.add(3, &entries(3..6)).unwrap();
        let file = disk.open(&copy.folder.join(name(3, 6)), OpenMode::ReadWrite).unwrap();
        file.write_at(15, &[0xff]).unwrap();
        assert_eq!(copy.read(3, 6, 1_000).unwrap(), entries(0..0));
        assert_eq!(copy.first_missing(3, 6), Some((3, 6)));
        assert!(open(&disk).is_empty());
    }
}
