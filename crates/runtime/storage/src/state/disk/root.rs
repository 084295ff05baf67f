//! The root record: which tree counts. There are two slots that are written in turn, each with two copies of the record,
//! so that neither an interrupted write nor a damaged sector takes both.

use skep_env::DiskFile;

use super::place::{BLOCK_BYTES, PLACE_BYTES, Place};
use crate::number::u32_at;

pub(super) const MAGIC: &[u8; 8] = b"SKEPSTAT";
pub(super) const VERSION: u32 = 2;
const SLOTS: u64 = 2;
const COPIES: usize = 2;
/// What the slots take at the beginning of the file.
pub(super) const ROOT_BLOCKS: u32 = SLOTS as u32 * COPIES as u32;
const RECORD_BYTES: usize = 80;

/// What one commit has made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Root {
    /// Number of the commit.
    pub(super) generation: u64,
    /// Blocks of the file that may be in use.
    pub(super) end: u32,
    /// The tree; none when it is empty.
    pub(super) tree: Option<Place>,
    /// The meta bytes of the state.
    pub(super) meta: Option<Place>,
    /// Which blocks are free.
    pub(super) space: Option<Place>,
}

/// What the beginning of a file says.
pub(super) enum Found {
    Root(Root),
    UnknownVersion(u32),
    Nothing,
}

impl Root {
    fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![0; BLOCK_BYTES];
        bytes[0..8].copy_from_slice(MAGIC);
        bytes[8..12].copy_from_slice(&VERSION.to_le_bytes());
        bytes[16..24].copy_from_slice(&self.generation.to_le_bytes());
        bytes[24..28].copy_from_slice(&self.end.to_le_bytes());
        for (number, place) in [self.tree, self.meta, self.space].into_iter().enumerate() {
            let Some(place) = place else { continue };
            let at = 32 + number * (4 + PLACE_BYTES);
            bytes[at] = 1;
            bytes[at + 4..at + 4 + PLACE_BYTES].copy_from_slice(&place.encode());
        }
        let crc = crc32c::crc32c(&bytes[16..RECORD_BYTES]);
        bytes[12..16].copy_from_slice(&crc.to_le_bytes());
        bytes
    }

    fn decode(bytes: &[u8]) -> Found {
        let number = |at| u32_at(bytes, at);
        if &bytes[0..8] != MAGIC {
            return Found::Nothing;
        }
        if number(8) != VERSION {
            return Found::UnknownVersion(number(8));
        }
        if number(12) != crc32c::crc32c(&bytes[16..RECORD_BYTES]) {
            return Found::Nothing;
        }
        let place = |nth: usize| {
            let at = 32 + nth * (4 + PLACE_BYTES);
            (bytes[at] == 1).then(|| Place::decode(&bytes[at + 4..at + 4 + PLACE_BYTES]))
        };
        Found::Root(Self {
            generation: u64::from(number(16)) | u64::from(number(20)) << 32,
            end: number(24),
            tree: place(0),
            meta: place(1),
            space: place(2),
        })
    }

    /// Writes the record over the one before the last; it counts when it is flushed.
    pub(super) fn write(&self, file: &dyn DiskFile) -> std::io::Result<()> {
        file.write_at(slot(self.generation), &self.encode().repeat(COPIES))
    }

    /// Writes a record that was found as the next one. It may have been in the memory of the system only, left there by a
    /// process that was killed or could not flush it, and what it replaces is about to be written over.
    pub(super) fn again(self, file: &dyn DiskFile) -> std::io::Result<Self> {
        let next = Self { generation: self.generation + 1, ..self };
        file.sync_data()?;
        next.write(file)?;
        file.sync_data()?;
        Ok(next)
    }

    /// Takes back what may have been written of the commit after this one.
    pub(super) fn forget_next(&self, file: &dyn DiskFile) -> std::io::Result<()> {
        file.write_at(slot(self.generation + 1), &vec![0; COPIES * BLOCK_BYTES])?;
        file.sync_data()
    }

    /// The last record that is whole.
    pub(super) fn find(beginning: &[u8]) -> Found {
        let mut newest = Found::Nothing;
        for copy in beginning.as_chunks::<BLOCK_BYTES>().0 {
            match (Self::decode(copy), &newest) {
                (Found::Root(root), Found::Root(other)) if root.generation <= other.generation => {}
                (Found::Root(root), _) => newest = Found::Root(root),
                (Found::UnknownVersion(found), Found::Nothing) => {
                    newest = Found::UnknownVersion(found);
                }
                _ => {}
            }
        }
        newest
    }
}

fn slot(generation: u64) -> u64 {
    generation % SLOTS * (COPIES * BLOCK_BYTES) as u64
}
