//! The mark that a restore leaves in the state. Snapshots and backups carry it; the engine only keeps it.

use prost::Message;

use crate::state::Meta;

/// Where a partition's state was restored from a backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RestorePoint {
    /// Position of the backup's last record.
    pub position: u64,
    /// Counter part of the backup's highest key.
    pub key_counter: u64,
}

impl RestorePoint {
    /// The mark in a checkpoint's meta bytes, if there is one.
    #[must_use]
    pub fn of_meta(meta: &[u8]) -> Option<Self> {
        let meta = Meta::decode(meta).ok().filter(|meta| meta.restored_position > 0)?;
        Some(Self { position: meta.restored_position, key_counter: meta.restored_key_counter })
    }

    /// A checkpoint's meta bytes, marked as restored at its position; `None` when they are damaged.
    #[must_use]
    pub fn mark(meta: &[u8]) -> Option<Vec<u8>> {
        let mut meta = Meta::decode(meta).ok()?;
        (meta.restored_position, meta.restored_key_counter) =
            (meta.last_position, meta.key_counter);
        Some(meta.encode_to_vec())
    }
}
