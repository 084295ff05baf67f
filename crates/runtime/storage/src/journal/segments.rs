//! The files of a journal: their names, the segment being written, and the reserves (spare segments
//! and ballast) that are taken from the disk before they are needed.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use skep_env::{Disk, DiskFile, OpenMode};

use super::error::is_full;
use super::format::{FrameEncoder, SEGMENT_HEADER_BYTES, SegmentHeader};
use crate::limits::SPARE_SEGMENTS_MAX;

const SEGMENT_PREFIX: &str = "segment-";
const SPARE_PREFIX: &str = "spare-";
const SUFFIX: &str = ".log";
pub(super) const BALLAST_NAME: &str = "ballast";

pub(super) fn segment_path(folder: &Path, number: u64) -> PathBuf {
    folder.join(format!("{SEGMENT_PREFIX}{number:010}{SUFFIX}"))
}

fn spare_path(folder: &Path, number: u64) -> PathBuf {
    folder.join(format!("{SPARE_PREFIX}{number:010}{SUFFIX}"))
}

pub(super) fn parse_segment_name(name: &str) -> Option<u64> {
    name.strip_prefix(SEGMENT_PREFIX)?.strip_suffix(SUFFIX)?.parse().ok()
}

pub(super) fn parse_spare_name(name: &str) -> Option<u64> {
    name.strip_prefix(SPARE_PREFIX)?.strip_suffix(SUFFIX)?.parse().ok()
}

/// The segment being written.
pub(super) struct ActiveSegment {
    pub(super) number: u64,
    pub(super) file: Arc<dyn DiskFile>,
    pub(super) segment_bytes: u32,
    /// Where the next frame goes.
    pub(super) end: u32,
    /// Header crc of the last frame.
    pub(super) chain: u32,
    /// Up to where the blocks of the file have been written in this life of the process.
    pub(super) zeroed: u32,
}

/// A file that can become the next segment. It is held open: when the process has no descriptors left,
/// the log goes on all the same.
struct Spare {
    number: u64,
    file: Arc<dyn DiskFile>,
    /// Recycled: all its blocks have been written, so nothing needs to be zeroed ahead.
    written: bool,
    /// This process has created it, and has written nothing to it.
    is_blank: bool,
}

/// Spare segments and ballast.
pub(super) struct Reserves {
    folder: PathBuf,
    segment_bytes: u32,
    ballast_bytes: u64,
    spares: Vec<Spare>,
    /// Spares that could be neither written nor removed.
    failed: Vec<PathBuf>,
    next_spare: u64,
    ballast: bool,
}

impl Reserves {
    /// What a listing of the folder shows. Spares of another size are taken away.
    pub(super) fn find(
        disk: &dyn Disk,
        folder: &Path,
        names: &[String],
        segment_bytes: u32,
        ballast_bytes: u64,
    ) -> io::Result<Self> {
        let mut reserves = Self {
            folder: folder.to_owned(),
            segment_bytes,
            ballast_bytes,
            spares: Vec::new(),
            failed: Vec::new(),
            next_spare: 1,
            ballast: ballast_bytes == 0,
        };
        for number in names.iter().filter_map(|name| parse_spare_name(name)) {
            let path = spare_path(folder, number);
            reserves.next_spare = reserves.next_spare.max(number + 1);
            let file = disk.open(&path, OpenMode::ReadWrite)?;
            if file.len_bytes()? == u64::from(segment_bytes) {
                reserves.spares.push(Spare { number, file, written: false, is_blank: false });
            } else {
                disk.remove(&path)?;
            }
        }
        if names.iter().any(|name| name == BALLAST_NAME) {
            let path = folder.join(BALLAST_NAME);
            if disk.open(&path, OpenMode::Read)?.len_bytes()? == ballast_bytes {
                reserves.ballast = true;
            } else {
                disk.remove(&path)?;
            }
        }
        Ok(reserves)
    }

    pub(super) fn complete(&self) -> bool {
        self.ballast && !self.spares.is_empty()
    }

    pub(super) fn has_spare(&self) -> bool {
        !self.spares.is_empty()
    }

    /// What the spare segments hold for frames to come, in bytes.
    pub(super) fn spare_bytes(&self) -> u64 {
        self.spares.len() as u64 * u64::from(self.segment_bytes)
    }

    /// What the disk gets when the ballast is given up, in bytes.
    pub(super) fn ballast_bytes(&self) -> u64 {
        if self.ballast { self.ballast_bytes } else { 0 }
    }

    /// Takes a spare segment from the disk if there is none.
    pub(super) fn take_spare(&mut self, disk: &dyn Disk) -> io::Result<()> {
        if !self.spares.is_empty() {
            return Ok(());
        }
        let number = self.next_spare;
        self.next_spare += 1;
        let bytes = u64::from(self.segment_bytes);
        let file = reserve(disk, &spare_path(&self.folder, number), bytes)?;
        self.spares.push(Spare { number, file, written: false, is_blank: true });
        Ok(())
    }

    /// Takes the ballast from the disk if it is missing and that leaves as much free again.
    pub(super) fn take_ballast(&mut self, disk: &dyn Disk) -> io::Result<()> {
        if self.ballast {
            return Ok(());
        }
        if disk.free_bytes(&self.folder)? < self.ballast_bytes.saturating_mul(2) {
            return Err(io::ErrorKind::StorageFull.into());
        }
        reserve(disk, &self.folder.join(BALLAST_NAME), self.ballast_bytes)?;
        self.ballast = true;
        Ok(())
    }

    /// Gives the ballast back to the disk.
    pub(super) fn give_up_ballast(&mut self, disk: &dyn Disk) -> io::Result<()> {
        if self.ballast && self.ballast_bytes > 0 {
            disk.remove(&self.folder.join(BALLAST_NAME))?;
            self.ballast = false;
        }
        Ok(())
    }

    /// Removes the spares that may have old entries.
    pub(super) fn remove_used_spares(&mut self, disk: &dyn Disk) -> io::Result<()> {
        while let Some((at, used)) = self.spares.iter().enumerate().find(|(_, it)| !it.is_blank) {
            disk.remove(&spare_path(&self.folder, used.number))?;
            self.spares.remove(at);
        }
        while let Some(path) = self.failed.last() {
            match disk.remove(path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => self.failed.pop(),
            };
        }
        Ok(())
    }

    /// Turns a segment that nobody needs into a spare, or removes it when there are enough or its
    /// file is not to be reused. The folder must be synced before the spare is used: else a crash
    /// could bring the segment back under its old name with its new content.
    pub(super) fn recycle(
        &mut self,
        disk: &dyn Disk,
        segment: u64,
        reusable: Option<Arc<dyn DiskFile>>,
    ) -> io::Result<()> {
        let path = segment_path(&self.folder, segment);
        let Some(file) = reusable else { return disk.remove(&path) };
        let is_usable = file.len_bytes()? == u64::from(self.segment_bytes);
        if self.spares.len() >= SPARE_SEGMENTS_MAX || !is_usable {
            return disk.remove(&path);
        }
        let number = self.next_spare;
        disk.rename(&path, &spare_path(&self.folder, number))?;
        self.next_spare += 1;
        self.spares.push(Spare { number, file, written: true, is_blank: false });
        Ok(())
    }

    /// Makes a spare the segment `header.number`, with its header and the frames that `encode` writes. The folder must be
    /// synced before anything is written to it. After a failure nothing has happened: it may succeed
    /// later.
    pub(super) fn start_segment(
        &mut self,
        disk: &dyn Disk,
        header: SegmentHeader,
        encode: impl FnOnce(&mut FrameEncoder<'_>),
    ) -> io::Result<ActiveSegment> {
        let header = SegmentHeader { segment_bytes: self.segment_bytes, ..header };
        self.take_spare(disk)?;
        let Some(spare) = self.spares.last_mut() else {
            return Err(io::ErrorKind::StorageFull.into());
        };
        spare.is_blank = false;
        let path = spare_path(&self.folder, spare.number);
        let (mut buffer, chain) = first_bytes(header, encode);
        let end = buffer.len() as u32;
        // The place after these frames must not hold a frame of an earlier life.
        buffer.resize(buffer.len() + super::format::FRAME_HEADER_BYTES, 0);
        let written = spare.file.write_at(0, &buffer).and_then(|()| spare.file.sync_data());
        if let Err(error) = written {
            if !is_full(&error) {
                // Nobody knows what is in this file, and nobody needs to: the next attempt takes another.
                self.spares.pop();
                if disk.remove(&path).is_err() {
                    self.failed.push(path);
                }
            }
            return Err(error);
        }
        disk.rename(&path, &segment_path(&self.folder, header.number))?;
        let Some(Spare { file, written, .. }) = self.spares.pop() else {
            return Err(io::ErrorKind::StorageFull.into());
        };
        Ok(ActiveSegment {
            number: header.number,
            file,
            segment_bytes: self.segment_bytes,
            end,
            chain,
            zeroed: if written { self.segment_bytes } else { end },
        })
    }
}

/// The first bytes of a segment, and the chain value of its last frame.
pub(super) fn first_bytes(
    header: SegmentHeader,
    encode: impl FnOnce(&mut FrameEncoder<'_>),
) -> (Vec<u8>, u32) {
    let (bytes, chain) = header.encode();
    let mut frames = Vec::new();
    let mut encoder = FrameEncoder {
        buffer: &mut frames,
        segment: header.number,
        group_start: SEGMENT_HEADER_BYTES as u32,
        chain,
    };
    encode(&mut encoder);
    let chain = encoder.chain;
    let mut buffer = bytes.to_vec();
    buffer.extend_from_slice(&frames);
    (buffer, chain)
}

/// Makes a file of reserved space; on failure nothing stays behind.
fn reserve(disk: &dyn Disk, path: &Path, bytes: u64) -> io::Result<Arc<dyn DiskFile>> {
    let result = disk.open(path, OpenMode::Create).and_then(|file| {
        file.preallocate(bytes)?;
        file.sync_data()?;
        Ok(file)
    });
    if result.is_err() {
        // Best effort: a leftover has the wrong size and is taken away at the next start.
        drop(disk.remove(path));
    }
    result
}

#[cfg(test)]
mod tests {
    use skep_env::{DiskOperation, FaultyDisk, MemoryDisk};

    use super::*;

    #[test]
    fn an_erasure_removes_a_spare_that_could_be_neither_written_nor_removed() {
        let (disk, folder) = (FaultyDisk::new(Arc::new(MemoryDisk::new())), Path::new("/journal"));
        disk.create_dir(folder).unwrap();
        reserve(&disk, &spare_path(folder, 1), 4096).unwrap().set_len(4096).unwrap();
        let names = disk.list(folder).unwrap();
        let mut reserves = Reserves::find(&disk, folder, &names, 4096, 0).unwrap();
        disk.faults().fail_nth(DiskOperation::Write, 1, io::ErrorKind::Other);
        disk.faults().fail_nth(DiskOperation::Remove, 1, io::ErrorKind::Other);
        let header =
            SegmentHeader { number: 1, segment_bytes: 4096, previous_end: 0, previous_chain: 0 };
        assert!(reserves.start_segment(&disk, header, |_| {}).is_err());
        assert_eq!(disk.list(folder).unwrap(), names);
        reserves.remove_used_spares(&disk).unwrap();
        assert_eq!(disk.list(folder).unwrap(), [""; 0]);
    }
}
