//! The file format of evidence: one file per broker and incarnation.
//!
//! A frame is a length prefix, then the entry's kind, partition, term and index, then its batch. The writer reads the
//! broker's logs, so entries that it had not written before a crash are in the next incarnation's file.

use std::path::{Path, PathBuf};

use bytes::Bytes;
use skep_protocol::PartitionId;

use crate::evidence::{EntryId, Told};

const PREFIX: &str = "broker-";

const SUFFIX: &str = ".evidence";

/// Bytes of kind, partition, term and index.
pub const HEAD: usize = 1 + 4 + 8 + 8;

/// An entry was committed.
pub const ENTRY: u8 = 0;

/// The state was replaced by another node's snapshot.
pub const REPLACED: u8 = 1;

/// The file of one incarnation of a broker.
#[must_use]
pub fn file(folder: &Path, node: u32, life: u32) -> PathBuf {
    folder.join(format!("{PREFIX}{node}-{life}{SUFFIX}"))
}

/// The node and incarnation that a file belongs to.
#[must_use]
pub fn life_of(name: &str) -> Option<(u32, u32)> {
    let (node, life) = name.strip_prefix(PREFIX)?.strip_suffix(SUFFIX)?.split_once('-')?;
    Some((node.parse().ok()?, life.parse().ok()?))
}

/// Decodes all complete frames for the callback, and returns the number of bytes consumed.
pub fn read(bytes: &Bytes, mut give: impl FnMut(PartitionId, Told)) -> u64 {
    let mut read = 0;
    loop {
        let rest = bytes.slice(read..);
        let Some(length) = rest.first_chunk::<4>() else { break };
        let end = 4 + u32::from_le_bytes(*length) as usize;
        if rest.len() < end || end < 4 + HEAD {
            break;
        }
        let number = |at: usize, bytes: usize| {
            let raw = rest[at..at + bytes].iter().rev();
            raw.fold(0, |sum: u64, byte| (sum << 8) | u64::from(*byte))
        };
        let partition = u32::try_from(number(5, 4)).unwrap_or(0);
        let id = EntryId { term: number(9, 8), index: number(17, 8) };
        match rest[4] {
            ENTRY => give(partition, Told::Entry(id, rest.slice(4 + HEAD..end))),
            REPLACED => give(partition, Told::Replaced(id)),
            _ => {}
        }
        read += end;
    }
    read as u64
}
