//! The messages with which replicas copy history: a whole database page by page, or a delta row by row.

use prost::Message;

use crate::schema::coverage::Coverage;

/// The receiver's progress in a snapshot transfer.
#[derive(Clone, Copy, PartialEq, Message)]
pub struct Copying {
    /// The snapshot that the earlier chunks belong to; 0 at the start.
    #[prost(uint64, tag = "1")]
    pub copy: u64,
    /// The bytes received so far.
    #[prost(uint64, tag = "2")]
    pub offset: u64,
    /// [`Copied::digest`] of those chunks.
    #[prost(fixed64, optional, tag = "3")]
    pub digest: Option<u64>,
    /// The hash of the chunk that an interrupted transfer has left at this offset.
    #[prost(fixed64, optional, tag = "4")]
    pub known: Option<u64>,
}

/// A chunk of a snapshot. It is empty while the snapshot is being prepared: repeat the request.
#[derive(Clone, PartialEq, Message)]
pub struct Copied {
    /// Identifies the snapshot. If it differs from the requested one, the transfer restarts.
    #[prost(uint64, tag = "1")]
    pub copy: u64,
    /// The size of the snapshot.
    #[prost(uint64, tag = "2")]
    pub bytes: u64,
    /// The offset of the chunk.
    #[prost(uint64, tag = "3")]
    pub offset: u64,
    /// The chunk.
    #[prost(bytes = "bytes", tag = "4")]
    pub piece: bytes::Bytes,
    /// The hash of the snapshot. Earlier releases send none, and their `copy` is equal for all snapshots of one size.
    #[prost(fixed64, optional, tag = "5")]
    pub digest: Option<u64>,
    /// The chunk is left out, because it has the hash [`Copying::known`].
    #[prost(bool, tag = "6")]
    pub is_known: bool,
}

skep_protocol::messages! {
    /// A row in the order of a delta transfer.
    #[derive(Copy, Eq, PartialOrd, Ord)]
    pub struct Cursor {
        /// The number of its section.
        pub section: u32 = 1,
        /// The key that it is selected by.
        pub key: u64 = 2,
        /// The rows with that key before it.
        pub skip: u64 = 3,
    }

    /// A query for the next rows of a delta transfer.
    #[derive(Copy)]
    pub struct DeltaQuery {
        /// A checksum of the receiver's tables and columns.
        pub fingerprint: u32 = 1,
        /// The position of the snapshot to read; `None` opens one.
        pub snapshot: Option<u64> = 2,
        /// All rows are wanted, and the deletions after `after`.
        pub is_merge: bool = 3,
        /// The receiver has all changes up to this position.
        pub after: u64 = 4,
        /// The first row to send.
        pub cursor: Cursor = 5,
        /// An interrupted catch-up has copied the rows before this one.
        pub done: Cursor = 6,
        /// Those rows have all changes up to this position.
        pub done_position: u64 = 7,
        /// The source's change log need not reach back to `after`.
        pub accepts_holes: bool = 8,
        /// The receiver has no row from a later position.
        pub newest: u64 = 9,
    }

    /// The snapshot that a delta is read from.
    pub struct SourceState {
        /// The log entry that follows it.
        pub next_entry: u64 = 1,
        /// Its position.
        pub position: u64 = 2,
        /// The position before that entry, if it has a part of it.
        pub entry_after: Option<u64> = 3,
        /// The time of its last record.
        pub time_ms: Option<i64> = 4,
        /// Instances that ended before this time may be missing.
        pub since_ms: Option<i64> = 5,
        /// The history that it lacks.
        pub coverage: Coverage = 6,
    }

    /// The response to a [`DeltaQuery`].
    pub struct DeltaChunk {
        /// If it is another snapshot than the query's, there are no rows, and the transfer resumes from this one.
        pub source: SourceState = 1,
        /// The compressed rows.
        pub rows: bytes::Bytes = 2,
        /// The first row that is left; `None` at the end.
        pub next: Option<Cursor> = 3,
    }
}

skep_protocol::messages! {
    /// A query of the expiry audit.
    pub struct RetainedQuery {
        /// An instance is listed if these rules keep it.
        pub record: skep_protocol::RetentionRecord = 1,
        /// The time before the range; epoch milliseconds.
        pub after_ms: i64 = 2,
        /// Its last time.
        pub until_ms: i64 = 3,
        /// The most instances to list.
        pub limit: u64 = 4,
    }
}
