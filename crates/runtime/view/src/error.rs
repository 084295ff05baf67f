//! The error type of the view.

use std::path::Path;

use rusqlite::ffi;

use crate::limits::{SCANS_MAX, SCRUBBED_BYTES_MAX, SEARCHES_RUNNING_MAX};

/// Why a query failed or the view stopped. A variant is documented where its message leaves something out.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages are the documentation")]
pub enum ViewError {
    #[error("the view's database: {0}")]
    Database(#[source] rusqlite::Error),
    /// The file is shorter than its header says.
    #[error("the file has {bytes} bytes, and should have {expected}")]
    Torn { bytes: u64, expected: u64 },
    #[error(
        "a search, a backup or a transfer found a damaged or unreadable page; the database is being verified"
    )]
    Found,
    #[error("the view's database is damaged: page checksum mismatch")]
    Checksum,
    /// The content is inconsistent.
    #[error("the view's database is damaged: {0}")]
    Corrupt(String),
    /// The operating system has failed a read. The file may be intact.
    #[error("a read of the view's database failed; check the disk")]
    Unreadable,
    /// `cause` is why the last step of the recovery failed.
    #[error(
        "view/{file} in the data folder may be the only copy of the history, and cannot be recovered ({cause}). It stays \
         in place, and recovery is retried. Repair the disk, start another replica or restore a backup; or move the \
         file away to continue without the ended instances"
    )]
    Unrecoverable { file: String, cause: String },
    #[error("the disk is full; free some space, and the view catches up from the log by itself")]
    NoSpace,
    /// The database was replaced or removed meanwhile.
    #[error("the view's database was closed; try again")]
    Closed,
    #[error(
        "the view of partition {0} lacks history and is fetching it from another replica; try again"
    )]
    Incomplete(u32),
    #[error(
        "the view of partition {0} lacks history, and a replica that may have it does not respond; start that broker \
         or remove it from the cluster"
    )]
    Unconfirmed(u32),
    #[error(
        "too many searches: this broker runs {SEARCHES_RUNNING_MAX} at a time and its queue is too long; send fewer or \
         narrower ones, and try again"
    )]
    Overloaded,
    #[error(
        "too many searches have to scan the history: this broker runs {SCANS_MAX} at a time; narrow this one by a process \
         definition, a state or a date, or try again later"
    )]
    TooManyScans,
    /// The partition's state cannot be read for seeding.
    #[error(transparent)]
    State(#[from] skep_feed::StateError),
    #[error("partition {partition} cannot be searched on this node: {reason}")]
    Stopped { partition: u32, reason: String },
    /// The backup came too late, or the view did not hold a snapshot at the checkpoint.
    #[error("the view of partition {partition} has no snapshot as of checkpoint {checkpoint}")]
    NoSnapshot { partition: u32, checkpoint: u64 },
    /// The response to another replica's request for a copy.
    #[error("this node has no history of the partition to send")]
    NoHistory,
    #[error("its change log does not reach back to position {after}")]
    NoChanges { after: u64 },
    #[error("the view of partition {0} is being rebuilt; try again")]
    Seeding(u32),
    #[error(
        "{path} was written by a newer version of Skep (format {found}, this release reads \
         {known}): start that version, or move the file away to rebuild the view"
    )]
    Newer { path: String, found: i64, known: i64 },
    #[error("{path}: {source}")]
    Disk { path: String, source: std::io::Error },
    /// A log entry cannot be decoded.
    #[error(transparent)]
    Entry(#[from] skep_protocol::codec::DecodeError),
    #[error("this node runs Skep {}, which does not support the query; upgrade it", env!("CARGO_PKG_VERSION"))]
    Unknown,
    /// The rollups lack history that an earlier schema wrote.
    #[error(
        "analytics are not available yet: after the upgrade the view is still counting its history; try again in a few \
         minutes"
    )]
    Backfilling,
    #[error(
        "the view has not indexed the documents of its history: that takes feature level 4, and then some minutes"
    )]
    UnindexedDocuments,
    #[error(
        "the search timed out after {seconds} s: narrow it, preferably by a key, a process \
         definition, a business id or a variable with its value"
    )]
    TooWide { seconds: u64 },
    /// A filter exceeds a limit of SQLite.
    #[error(
        "the filter is too complex: use fewer conditions, or a list with $in instead of alternatives, or send several requests"
    )]
    TooComplex,
    #[error(
        "the field '{0}' depends on the caller's tenants, so it can be neither filtered nor sorted by"
    )]
    Restricted(&'static str),
    #[error(
        "the statistic has more than {groups} groups, which is the limit of one response: narrow \
         its filter"
    )]
    TooManyGroups { groups: usize },
    #[error("this node has no view of partition {0}")]
    NoPartition(u32),
    /// The view did not reach the requested position in time.
    #[error(
        "the view of partition {partition} is behind: it is at position {has}, and the query \
         needs {wanted}; try again"
    )]
    Behind { partition: u32, has: u64, wanted: u64 },
}

/// Why deleted data may remain in the files of a view.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages are the documentation")]
pub enum ErasureError {
    #[error(transparent)]
    View(#[from] ViewError),
    #[error("it needs feature level 4; upgrade all nodes, and remove --max-feature-level")]
    FeatureLevel,
    #[error("its file is being rewritten")]
    Rewriting,
    #[error("its file has to be rewritten, which needs {} MB of free space", .bytes / 1_000_000)]
    NoRoom { bytes: u64 },
    #[error("its file is larger than {} GiB; add partitions, or shorten --history", SCRUBBED_BYTES_MAX >> 30)]
    TooLarge,
    #[error("a backup, a transfer or another program is reading its WAL")]
    WalInUse,
    #[error("it does not follow the log at present; see /actuator/view")]
    Interrupted,
}

impl From<rusqlite::Error> for ViewError {
    fn from(error: rusqlite::Error) -> Self {
        let error = match error {
            // Its message would have the whole statement in it.
            rusqlite::Error::SqlInputError { error, msg, .. } => {
                rusqlite::Error::SqliteFailure(error, Some(msg))
            }
            error => error,
        };
        match error.sqlite_error().map(|it| it.extended_code.get()) {
            Some(ffi::SQLITE_IOERR_DATA) => Self::Checksum,
            Some(ffi::SQLITE_IOERR_READ) => Self::Unreadable,
            Some(ffi::SQLITE_FULL | ffi::SQLITE_IOERR_SHMSIZE) => Self::NoSpace,
            _ => Self::Database(error),
        }
    }
}

impl ViewError {
    /// Names the file of an IO error.
    pub(crate) fn disk(path: impl AsRef<Path>) -> impl FnOnce(std::io::Error) -> Self {
        move |source| Self::Disk { path: path.as_ref().display().to_string(), source }
    }

    /// Whether the database is corrupt, so that a retry cannot help.
    #[must_use]
    pub fn is_damage(&self) -> bool {
        use rusqlite::ErrorCode::{DatabaseCorrupt, NotADatabase};
        matches!(self.sqlite_code(), Some(DatabaseCorrupt | NotADatabase))
            || matches!(self, Self::Torn { .. } | Self::Found | Self::Checksum | Self::Corrupt(_))
    }

    /// Whether the database has to be verified before it is used again.
    pub(crate) fn is_suspect(&self) -> bool {
        self.is_damage() || matches!(self, Self::Unreadable)
    }

    /// Whether the disk is full.
    pub(crate) fn is_no_space(&self) -> bool {
        matches!(self, Self::NoSpace)
            || matches!(self, Self::Disk { source, .. } if source.kind() == std::io::ErrorKind::StorageFull)
    }

    pub(crate) fn sqlite_code(&self) -> Option<rusqlite::ErrorCode> {
        let Self::Database(error) = self else { return None };
        error.sqlite_error_code()
    }
}
