//! Direct I/O for a log: data that is flushed at once and seldom read gains nothing from the page cache, and filling that
//! takes more CPU time than the write.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

/// Alignment of offsets, lengths and buffers: a multiple of the logical block size of usual devices.
const BLOCK_BYTES: usize = 4096;

/// Writes whole blocks of a file that nobody else writes meanwhile. A write is durable after the file's `sync_data`.
#[derive(Debug)]
pub struct DirectWriter {
    file: File,
    memory: Vec<u8>,
    /// The file range whose bytes are at the aligned start of `memory`.
    cached: std::ops::Range<u64>,
}

impl DirectWriter {
    pub(super) fn of(file: &File) -> Option<Self> {
        // Padding must not make the file longer.
        if !file.metadata().ok()?.len().is_multiple_of(BLOCK_BYTES as u64) {
            return None;
        }
        let file = crate::platform::reopen_direct(file).ok()?;
        Some(Self { file, memory: vec![0; 2 * BLOCK_BYTES], cached: 0..0 })
    }

    /// Writes `data` at `offset`, and zeros up to the end of its last block.
    ///
    /// # Errors
    /// `InvalidInput` when the device needs a larger alignment; else as [`super::DiskFile::write_at`].
    pub fn write_at(&mut self, offset: u64, data: &[u8]) -> io::Result<()> {
        let head = (offset % BLOCK_BYTES as u64) as usize;
        let (start, end) = (offset - head as u64, head + data.len());
        let length = end.next_multiple_of(BLOCK_BYTES);
        let cached = std::mem::take(&mut self.cached);
        let blocks = aligned(&mut self.memory);
        if cached.contains(&start) {
            let from = (start - cached.start) as usize;
            blocks.copy_within(from..from + head, 0);
        } else if head > 0 {
            self.file.read_exact_at(&mut blocks[..BLOCK_BYTES], start)?;
        }
        if blocks.len() < length {
            let mut memory = vec![0; length.next_power_of_two() + BLOCK_BYTES];
            aligned(&mut memory)[..head].copy_from_slice(&blocks[..head]);
            self.memory = memory;
        }
        let blocks = &mut aligned(&mut self.memory)[..length];
        blocks[head..end].copy_from_slice(data);
        blocks[end..].fill(0);
        self.file.write_all_at(blocks, start)?;
        self.cached = start..start + length as u64;
        Ok(())
    }
}

fn aligned(memory: &mut [u8]) -> &mut [u8] {
    let skipped = memory.as_ptr().addr().wrapping_neg() % BLOCK_BYTES;
    &mut memory[skipped..]
}

#[cfg(test)]
mod tests {
    use crate::{Disk, OpenMode, OsDisk};

    #[test]
    fn buffered_reads_see_appends_of_any_size_and_the_bytes_before_them() {
        let folder = tempfile::tempdir().unwrap();
        let file = OsDisk.open(&folder.path().join("log"), OpenMode::CreateNew).unwrap();
        file.preallocate(1 << 20).unwrap();
        let mut expected = b"written before".to_vec();
        file.write_at(0, &expected).unwrap();
        let Some(mut writer) = file.direct_writer() else { return };
        for (byte, length) in (1..).zip([1, 4_081, 4_096, 5, 70_000, 3, 9_000]) {
            // As in a journal, the next write replaces the end of this one.
            let data = [vec![byte; length], vec![0xff; 5_000]].concat();
            writer.write_at(expected.len() as u64, &data).unwrap();
            expected.extend(&data[..length]);
            let mut read = vec![0; expected.len()];
            file.read_exact_at(0, &mut read).unwrap();
            assert!(read == expected, "after {length} bytes");
        }
        assert_eq!(file.len_bytes().unwrap(), 1 << 20);
        file.set_len(1_000).unwrap();
        assert!(file.direct_writer().is_none());
    }
}
