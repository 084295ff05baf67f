//! Readers of the log.

crate::records! {
    /// Intents of READER: the positions of the log readers that run on leaders.
    pub enum ReaderIntent: u8 { Acknowledge = 0, Acknowledged = 1 }

    /// Value of READER: the position in this partition of a reader that runs on leaders.
    pub struct ReaderRecord {
        /// Its name.
        pub name: String = 1,
        /// Index of the log entry that it reads next: it needs nothing before it any more.
        pub next_entry: u64 = 2,
        /// Position of the last record before that entry.
        pub position: u64 = 3,
        /// The reader's own state at that position.
        pub note: bytes::Bytes = 4 [internal],
    }
}
