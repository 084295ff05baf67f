//! Checkpoint metadata: the entry, and the metadata of Raft and the engine.

use std::path::PathBuf;

use bytes::{Buf, BufMut};
use skep_protocol::EntryId;
use skep_storage::StateError;

/// A replica's stored state is unusable, so it does not start.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The metadata is corrupt. Only a restore helps.
    #[error("the metadata of the checkpoint is damaged; restore a backup")]
    Damaged,
    /// The metadata has a format version that this release does not read.
    #[error(
        "the checkpoint has version {0}, this release reads version {current}; start the release that wrote it",
        current = StoredMeta::VERSION
    )]
    Version(u8),
    /// The tables cannot be read or written; the message gives the remedy.
    #[error(transparent)]
    Tables(#[from] StateError),
    /// The snapshot folder cannot be recovered, because the disk fails or is full.
    #[error("cannot clean up the snapshots in {}: {reason}", .folder.display())]
    Snapshots {
        /// The snapshot folder.
        folder: PathBuf,
        /// The I/O error.
        reason: String,
    },
}

/// The metadata of a checkpoint.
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

    /// Layout, little-endian: version u8, term u64, index u64, u32 length and bytes of `replication`, then `engine`.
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
