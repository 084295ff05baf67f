//! Where something is in the file, and what it has to be.

use crate::number::u32_at;

/// The bytes of a place.
pub(super) const PLACE_BYTES: usize = 12;

/// Unit in which space is given out, in bytes.
pub(super) const BLOCK_BYTES: usize = 4096;

/// Some bytes in the file. Who knows a place knows the checksum of what is there: bytes that changed, were never
/// written or belong to another time are noticed by whoever reads them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Place {
    pub(super) block: u32,
    pub(super) bytes: u32,
    pub(super) crc: u32,
}

impl Place {
    pub(super) fn encode(self) -> [u8; PLACE_BYTES] {
        let mut bytes = [0; PLACE_BYTES];
        bytes[0..4].copy_from_slice(&self.block.to_le_bytes());
        bytes[4..8].copy_from_slice(&self.bytes.to_le_bytes());
        bytes[8..12].copy_from_slice(&self.crc.to_le_bytes());
        bytes
    }

    pub(super) fn decode(bytes: &[u8]) -> Self {
        Self { block: u32_at(bytes, 0), bytes: u32_at(bytes, 4), crc: u32_at(bytes, 8) }
    }

    /// The blocks that it takes.
    pub(super) fn blocks(self) -> u32 {
        blocks_of(self.bytes as usize)
    }

    /// Where it begins, in bytes.
    pub(super) fn offset(self) -> u64 {
        u64::from(self.block) * BLOCK_BYTES as u64
    }
}

/// How many blocks so many bytes take: at least one, so that every place is one of its own.
pub(super) fn blocks_of(bytes: usize) -> u32 {
    bytes.div_ceil(BLOCK_BYTES).max(1) as u32
}
