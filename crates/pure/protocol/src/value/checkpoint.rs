//! The cut of a backup.

crate::records! {
    /// Intents of CHECKPOINT: the cut that backups of all partitions share.
    pub enum CheckpointIntent: u8 { Create = 0, Created = 1, Ignored = 2 }

    /// Value of CHECKPOINT: a position that belongs to a consistent cut through all partitions.
    pub struct CheckpointRecord {
        /// Number of the cut, the same on all partitions, ascending.
        pub checkpoint_id: u64 = 1,
        /// Position of the CREATED event on this partition; a backup holds what is up to it.
        pub checkpoint_position: u64 = 2,
    }
}
