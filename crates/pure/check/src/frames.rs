//! Evidence as it is kept in files: every broker has one of its own in each of its lives.
//!
//! A frame is the length of what follows, then kind, partition, term and index of the entry, and its
//! batch. Who writes them reads the logs of the broker: what it had not written when its process died is in the
//! file of the next life.

use std::path::{Path, PathBuf};

use bytes::Bytes;
use skep_protocol::PartitionId;

use crate::evidence::{EntryId, Told};

/// What stands before the name of every file.
const PREFIX: &str = "broker-";

/// What stands behind it.
const SUFFIX: &str = ".evidence";

/// Bytes of kind, partition, term and index.
pub const HEAD: usize = 1 + 4 + 8 + 8;

/// An entry was committed.
pub const ENTRY: u8 = 0;

/// The state was replaced by that of another node.
pub const REPLACED: u8 = 1;

/// The file of a broker in one of its lives.
#[must_use]
pub fn file(folder: &Path, node: u32, life: u32) -> PathBuf {
    folder.join(format!("{PREFIX}{node}-{life}{SUFFIX}"))
}

/// Node and life of a file.
#[must_use]
pub fn life_of(name: &str) -> Option<(u32, u32)> {
    let (node, life) = name.strip_prefix(PREFIX)?.strip_suffix(SUFFIX)?.split_once('-')?;
    Some((node.parse().ok()?, life.parse().ok()?))
}

/// Gives what each whole frame tells of a partition, and answers how many bytes they have.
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
