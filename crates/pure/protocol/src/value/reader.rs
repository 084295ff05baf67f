//! Readers of the log.

/// Value of READER: how far one that runs on leaders has read this partition.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct ReaderRecord {
    /// What it is called.
    #[prost(string, tag = "1")]
    pub name: String,
    /// Index of the log entry that it reads next: it needs nothing before it any more.
    #[prost(uint64, tag = "2")]
    pub next_entry: u64,
    /// Position of the last record before that entry.
    #[prost(uint64, tag = "3")]
    pub position: u64,
    /// What the reader noted there for itself.
    #[prost(bytes = "bytes", tag = "4")]
    pub note: bytes::Bytes,
}

crate::fields::fields! {
    ReaderRecord {
        name "name",
        next_entry "nextEntry": Number,
        position "position": Number,
    } {
        note "note",
    }
}
