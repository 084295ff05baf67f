//! Primitive encodings of frames.
//!
//! Integers are little-endian. Strings and byte strings have a u32 length prefix.

use bytes::{Buf, BufMut, Bytes};

/// Why a frame cannot be decoded. Its link is closed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum FrameError {
    /// The frame is truncated or inconsistent.
    #[error("malformed frame: {0}")]
    Malformed(&'static str),
    /// The frame has a value that this version does not know.
    #[error("frame of an unknown protocol version: {0}")]
    Unknown(String),
}

/// Decodes the fields of a frame.
pub(super) struct Reader(pub(super) Bytes);

impl Reader {
    fn need(&self, bytes: usize, what: &'static str) -> Result<(), FrameError> {
        if self.0.remaining() < bytes { Err(FrameError::Malformed(what)) } else { Ok(()) }
    }

    pub(super) fn u8(&mut self) -> Result<u8, FrameError> {
        self.need(1, "a byte is missing")?;
        Ok(self.0.get_u8())
    }

    pub(super) fn u16(&mut self) -> Result<u16, FrameError> {
        self.need(2, "truncated number")?;
        Ok(self.0.get_u16_le())
    }

    pub(super) fn u32(&mut self) -> Result<u32, FrameError> {
        self.need(4, "truncated number")?;
        Ok(self.0.get_u32_le())
    }

    pub(super) fn u64(&mut self) -> Result<u64, FrameError> {
        self.need(8, "truncated number")?;
        Ok(self.0.get_u64_le())
    }

    pub(super) fn i64(&mut self) -> Result<i64, FrameError> {
        self.need(8, "truncated number")?;
        Ok(self.0.get_i64_le())
    }

    pub(super) fn bool(&mut self) -> Result<bool, FrameError> {
        match self.u8()? {
            0 => Ok(false),
            1 => Ok(true),
            _ => Err(FrameError::Malformed("a boolean is neither 0 nor 1")),
        }
    }

    /// A byte string, which shares the frame's buffer.
    pub(super) fn bytes(&mut self) -> Result<Bytes, FrameError> {
        let length = self.u32()? as usize;
        self.need(length, "truncated byte string")?;
        Ok(self.0.split_to(length))
    }

    pub(super) fn text(&mut self) -> Result<String, FrameError> {
        String::from_utf8(self.bytes()?.into())
            .map_err(|_| FrameError::Malformed("a string is not UTF-8"))
    }

    /// The length of a list whose items take at least `least` bytes each. It is checked against the remaining bytes, so
    /// that a corrupt length cannot cause a huge allocation.
    pub(super) fn count(&mut self, least: usize) -> Result<usize, FrameError> {
        let count = self.u32()? as usize;
        match count.checked_mul(least.max(1)) {
            Some(bytes) if bytes <= self.0.remaining() => Ok(count),
            _ => Err(FrameError::Malformed("truncated list")),
        }
    }

    /// The remaining bytes.
    pub(super) fn rest(&mut self) -> Bytes {
        self.0.split_to(self.0.len())
    }

    pub(super) fn is_at_end(&self) -> bool {
        !self.0.has_remaining()
    }

    /// Fails on trailing bytes.
    pub(super) fn end(self) -> Result<(), FrameError> {
        if self.0.has_remaining() {
            return Err(FrameError::Malformed("trailing bytes"));
        }
        Ok(())
    }
}

/// Appends a length.
pub(super) fn put_len(out: &mut Vec<u8>, length: usize) {
    out.put_u32_le(u32::try_from(length).unwrap_or(u32::MAX));
}

/// Appends a byte string.
pub(super) fn put_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    put_len(out, bytes.len());
    out.put_slice(bytes);
}

/// Appends the byte string that `write` appends, without a buffer for it or a pass to measure it.
pub(super) fn put_bytes_with(out: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>)) {
    let length_at = out.len();
    put_len(out, 0);
    let start = out.len();
    write(out);
    let length = u32::try_from(out.len() - start).unwrap_or(u32::MAX);
    out[length_at..start].copy_from_slice(&length.to_le_bytes());
}

/// Appends a text.
pub(super) fn put_text(out: &mut Vec<u8>, text: &str) {
    put_bytes(out, text.as_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_byte_string_that_is_written_in_place_has_the_same_encoding() {
        for length in [0, 1, 300, 70_000] {
            let (bytes, mut plain, mut in_place) = (vec![7; length], vec![1, 2], vec![1, 2]);
            put_bytes(&mut plain, &bytes);
            put_bytes_with(&mut in_place, |out| out.extend_from_slice(&bytes));
            assert_eq!(in_place, plain);
        }
    }
}
