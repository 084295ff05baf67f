//! Buffers that save the VFS system calls. SQLite writes a WAL frame with two, and a page of a checkpoint with one.

use std::ffi::c_int;

use super::FRAME_HEADER_BYTES;
use crate::limits::WRITE_BYTES_MAX;

/// A result of SQLite's file methods.
pub(super) type IoResult<T = ()> = Result<T, c_int>;

/// Coalesces consecutive writes to a file. Each method takes the function that writes bytes at an offset.
#[derive(Default)]
pub(super) struct WriteBuffer {
    offset: u64,
    bytes: Vec<u8>,
    /// SQLite considers the buffered bytes written, so a failure to write them is reported until the buffer is dropped.
    error: Option<c_int>,
}

impl WriteBuffer {
    /// Buffers a write, and returns the copy of its bytes.
    pub(super) fn push(
        &mut self,
        offset: u64,
        bytes: &[u8],
        write: impl FnOnce(u64, &[u8]) -> IoResult,
    ) -> IoResult<&mut [u8]> {
        let is_full = self.bytes.len() + bytes.len() > WRITE_BYTES_MAX;
        if is_full || offset != self.end() || self.error.is_some() {
            self.flush(write)?;
            self.offset = offset;
        }
        let start = self.bytes.len();
        self.bytes.reserve_exact(WRITE_BYTES_MAX.saturating_sub(start));
        self.bytes.extend_from_slice(bytes);
        Ok(&mut self.bytes[start..])
    }

    pub(super) fn flush(&mut self, write: impl FnOnce(u64, &[u8]) -> IoResult) -> IoResult {
        if self.error.is_none() && !self.bytes.is_empty() {
            self.error = write(self.offset, &self.bytes).err();
        }
        self.error.map_or(Ok(()), Err)?;
        self.bytes.clear();
        Ok(())
    }

    /// Whether a read that ends at this offset needs a flush. Bytes after the buffered ones may be beyond the end of the
    /// file.
    pub(super) fn affects(&self, end: u64) -> bool {
        !self.bytes.is_empty() && end > self.offset
    }

    fn end(&self) -> u64 {
        self.offset + self.bytes.len() as u64
    }
}

/// A page of the WAL that waits for the header of its frame.
#[derive(Default)]
pub(super) struct DeferredPage {
    /// `None` without a page.
    pub(super) offset: Option<u64>,
    pub(super) bytes: Vec<u8>,
}

impl DeferredPage {
    pub(super) fn set(&mut self, offset: u64, page: &[u8]) {
        self.offset = Some(offset);
        page.clone_into(&mut self.bytes);
    }

    /// Whether a write is that of its header.
    pub(super) fn follows(&self, offset: u64, bytes: &[u8]) -> bool {
        bytes.len() == FRAME_HEADER_BYTES && self.offset == Some(offset + FRAME_HEADER_BYTES as u64)
    }
}

/// The frame headers that a connection has written since the start of the WAL, in the order of their offsets. A checkpoint
/// verifies each page against two of them.
#[derive(Default)]
pub(super) struct FrameHeaders(Vec<(u64, [u8; FRAME_HEADER_BYTES])>);

impl FrameHeaders {
    /// Records a header. It invalidates the later ones, whose checksums continue that of the old one.
    pub(super) fn insert(&mut self, offset: u64, header: [u8; FRAME_HEADER_BYTES]) {
        if self.0.last().is_some_and(|(last, _)| *last >= offset) {
            let kept = self.0.partition_point(|(at, _)| *at < offset);
            self.0.shrink_to(2 * self.0.len());
            self.0.truncate(kept);
        }
        self.0.push((offset, header));
    }

    /// The bytes at this offset, if they lie within a recorded header.
    pub(super) fn get(&self, offset: u64, length: usize) -> Option<&[u8]> {
        let index = self.0.partition_point(|(at, _)| *at <= offset).checked_sub(1)?;
        let (at, header) = &self.0[index];
        header.get(usize::try_from(offset - at).ok()?..)?.get(..length)
    }
}

#[cfg(test)]
mod tests {
    use rand::rngs::SmallRng;
    use rand::{RngExt, SeedableRng};

    use super::*;

    fn write_to(file: &mut Vec<u8>, offset: u64, bytes: &[u8]) {
        let range = offset as usize..offset as usize + bytes.len();
        file.resize(file.len().max(range.end), 0);
        file[range].copy_from_slice(bytes);
    }

    #[test]
    fn buffered_writes_leave_the_same_file_with_fewer_calls() {
        let mut random = SmallRng::seed_from_u64(1);
        let (mut direct, mut buffered, mut calls) = (Vec::new(), Vec::new(), 0);
        let mut write = |offset: u64, bytes: &[u8]| -> IoResult {
            assert!(bytes.len() <= WRITE_BYTES_MAX);
            calls += 1;
            write_to(&mut buffered, offset, bytes);
            Ok(())
        };
        let (mut buffer, mut offset) = (WriteBuffer::default(), 0);
        for _ in 0..500 {
            if random.random_bool(0.03) {
                offset = random.random_range(0..500_000);
            }
            let bytes = vec![random.random::<u8>(); [24, 8_192][random.random_range(0..2)]];
            write_to(&mut direct, offset, &bytes);
            assert!(*buffer.push(offset, &bytes, &mut write).unwrap() == *bytes);
            assert!(buffer.affects(offset + 1));
            offset += bytes.len() as u64;
        }
        buffer.flush(&mut write).unwrap();
        assert!(!buffer.affects(u64::MAX));
        assert!(direct == buffered && calls < 100, "{calls}");
    }

    #[test]
    fn a_failed_flush_fails_all_later_calls() {
        let mut buffer = WriteBuffer::default();
        buffer.push(8, b"ab", |_, _| Err(1)).unwrap();
        assert_eq!(buffer.flush(|_, _| Err(13)), Err(13));
        assert_eq!(buffer.push(10, b"c", |_, _| Ok(())).err(), Some(13));
        assert_eq!(buffer.flush(|_, _| Ok(())), Err(13));
        assert_eq!([8, 9].map(|end| buffer.affects(end)), [false, true]);
    }

    #[test]
    fn a_header_replaces_those_from_its_offset_on() {
        let mut headers = FrameHeaders::default();
        for (offset, byte) in [(32, 1), (132, 2), (232, 3), (132, 4)] {
            headers.insert(offset, [byte; FRAME_HEADER_BYTES]);
        }
        assert_eq!(headers.get(48, 8), Some([1; 8].as_slice()));
        assert_eq!(headers.get(132, 24), Some([4; 24].as_slice()));
        assert_eq!([24, 49, 232].map(|offset| headers.get(offset, 8)), [None; 3]);
    }
}
