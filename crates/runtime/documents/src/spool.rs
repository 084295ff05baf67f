//! The files of one upload request, on a local disk. Their metadata may follow them in the request, and a slow client must
//! not hold the buffers of a bucket.

use std::fs::File;
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use data_encoding::HEXLOWER;
use ring::digest::{Context, SHA256};
use skep_env::{Deadline, Disk, OsDisk, Timed};

use crate::limits::DISK_RESERVE_BYTES;

/// An unnamed temporary file, which not even a crash leaves behind.
pub struct Spool {
    folder: PathBuf,
    file: Timed<File>,
    /// Where the current content begins and ends.
    start: u64,
    end: u64,
    hash: Context,
}

/// A complete file in a [`Spool`].
pub struct Content {
    start: u64,
    pub(crate) size: u64,
    pub(crate) hash: String,
}

impl Spool {
    pub(crate) fn new(folder: PathBuf, deadline: &Deadline) -> io::Result<Self> {
        let path = folder.clone();
        let file = deadline.open(|| tempfile::tempfile_in(path)).map_err(|error| {
            io::Error::other(format!(
                "cannot buffer an upload in {}: {error}; make it writable",
                folder.display()
            ))
        })?;
        Ok(Self { folder, file, start: 0, end: 0, hash: Context::new(&SHA256) })
    }

    /// Appends to the current content.
    ///
    /// # Errors
    /// `StorageFull` before the disk is full.
    pub fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        let (folder, length, end) = (self.folder.clone(), bytes.len() as u64, self.end);
        self.file.run(move |file| {
            check_space(&folder, length)?;
            file.seek(SeekFrom::Start(end))
        })?;
        self.file.write_all(bytes)?;
        self.end += length;
        self.hash.update(bytes);
        Ok(())
    }

    /// Ends the current content, and begins the next.
    pub fn finish(&mut self) -> Content {
        let start = std::mem::replace(&mut self.start, self.end);
        let hash = std::mem::replace(&mut self.hash, Context::new(&SHA256)).finish();
        Content { start, size: self.end - start, hash: HEXLOWER.encode(hash.as_ref()) }
    }

    pub(crate) fn read(&mut self, content: &Content) -> io::Result<impl Read> {
        self.file.seek(SeekFrom::Start(content.start))?;
        Ok((&mut self.file).take(content.size))
    }
}

/// Fails unless a write of `bytes` leaves the reserve: a fixed amount, or a quarter of a small disk.
pub(crate) fn check_space(folder: &Path, bytes: u64) -> io::Result<()> {
    let reserve = OsDisk
        .total_bytes(folder)
        .map_or(DISK_RESERVE_BYTES, |total| DISK_RESERVE_BYTES.min(total / 4));
    if OsDisk.free_bytes(folder)? >= bytes.saturating_add(reserve) {
        return Ok(());
    }
    let reason = format!(
        "the disk would have less than {reserve} bytes free; delete documents, or enlarge it"
    );
    Err(io::Error::new(ErrorKind::StorageFull, reason))
}
