//! Checkpoint metadata: the entry, and the metadata of Raft and the engine.

use std::path::PathBuf;

use bytes::{Buf, BufMut};
use skep_protocol::EntryId;
use skep_storage::StateError;

/// What a replica has stored cannot be used: it does not start, and nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// Only a backup helps.
    #[error("the metadata of the checkpoint is damaged; restore a backup")]
    Damaged,
    /// Another release can read it.
    #[error(
        "the checkpoint has version {0}, this release reads version {current}; start the release that wrote it",
        current = StoredMeta::VERSION
    )]
    Version(u8),
    /// The tables cannot be read or written; the text says what to do.
    #[error(transparent)]
    Tables(#[from] StateError),
    /// The disk fails or is full.
    #[error("cannot clean up the snapshots in {}: {reason}", .folder.display())]
    Snapshots {
        /// Where they are.
        folder: PathBuf,
        /// What the system said.
        reason: String,
    },
}

/// The entry as of which it is, what the replication wants to keep, and the engine's own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredMeta {
    /// The last entry in the checkpoint.
    pub entry: EntryId,
    /// Raft's metadata, such as the membership.
    pub replication: Vec<u8>,
    /// The engine's metadata, such as the position.
    pub engine: Vec<u8>,
}

impl StoredMeta {
    const VERSION: u8 = 1;

    /// version u8, term u64, index u64, length u32 and bytes of the replication's, the engine's.
    pub fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(21 + self.replication.len() + self.engine.len());
        out.put_u8(Self::VERSION);
        out.put_u64_le(self.entry.term);
        out.put_u64_le(self.entry.index);
        out.put_u32_le(u32::try_from(self.replication.len()).unwrap_or(u32::MAX));
        out.extend_from_slice(&self.replication);
        out.extend_from_slice(&self.engine);
        out
    }

    pub(crate) fn decode(mut bytes: &[u8]) -> Result<Self, StoreError> {
        if bytes.len() < 21 {
            return Err(StoreError::Damaged);
        }
        let version = bytes.get_u8();
        if version != Self::VERSION {
            return Err(StoreError::Version(version));
        }
        let entry = EntryId { term: bytes.get_u64_le(), index: bytes.get_u64_le() };
        let length = bytes.get_u32_le() as usize;
        let (replication, engine) = bytes.split_at_checked(length).ok_or(StoreError::Damaged)?;
        Ok(Self { entry, replication: replication.to_vec(), engine: engine.to_vec() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn meta_reads_back_and_damage_is_an_error() {
        let meta = StoredMeta {
            entry: EntryId { term: 3, index: 9 },
            replication: b"members".to_vec(),
            engine: b"position".to_vec(),
        };
        let bytes = meta.encode();
        assert_eq!(StoredMeta::decode(&bytes).unwrap(), meta);
        assert!(StoredMeta::decode(&bytes[..24]).is_err());
        assert!(StoredMeta::decode(&[2; 40]).unwrap_err().to_string().contains("version 2"));
    }
}
