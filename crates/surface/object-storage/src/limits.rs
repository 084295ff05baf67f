//! Limits of object storage, with unit and reason.

use std::time::Duration;

/// Size of an uploaded part, in bytes: above the 5 MiB that S3 and GCS require. A smaller file is one request.
pub(crate) const PART_BYTES: usize = 8 * 1024 * 1024;

/// Parts of that size in one file. Later ones are larger, so that [`PARTS_MAX`] holds 195 GiB.
pub(crate) const SMALL_PARTS_MAX: usize = 5_000;

/// Size of the later parts, in bytes. Only a file above 39 GiB has any.
pub(crate) const LARGE_PART_BYTES: usize = 32 * 1024 * 1024;

/// Parts of one file: the limit of S3 and GCS.
pub(crate) const PARTS_MAX: usize = 10_000;

/// Parts in memory for all uploads of a broker together: 64 MiB, however many partitions it leads.
pub(crate) const PART_BUFFERS_MAX: usize = 8;

/// A file up to this size, in bytes, needs no part buffer, so that metadata does not queue behind large files.
pub(crate) const UNBUFFERED_BYTES_MAX: usize = 128 * 1024;

/// Bytes of a document's header line that identify its upload: more than any header has.
pub(crate) const HEADER_LINE_BYTES_MAX: u64 = 1024 * 1024;

/// Age at which another upload may replace a reservation. Its owner has only one request left, which times out long before.
pub(crate) const RESERVATION_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// Largest metadata file, in bytes: a manifest takes some 700 bytes for each partition.
pub(crate) const METADATA_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Cached metadata, in bytes: the manifests of over 2 000 backups of 8 partitions.
pub(crate) const CACHE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Concurrent reads of metadata: 1 000 backups are listed in two seconds at a latency of 30 ms.
pub(crate) const METADATA_READS_MAX: usize = 16;

/// How long a listing or metadata request is retried: an operator's request may be waiting for it.
pub(crate) const METADATA_RETRY_TIME: Duration = Duration::from_secs(2);

/// How long a part or download request is retried: it outlasts a restart of the server.
pub(crate) const TRANSFER_RETRY_TIME: Duration = Duration::from_secs(30);

/// A transfer's timeout, in metadata timeouts: by default two minutes, or 70 kB/s for each part.
pub(crate) const TRANSFER_TIMEOUT_FACTOR: u32 = 20;

/// Retries of one request; the retry time normally ends them first.
pub(crate) const RETRIES_MAX: usize = 300;

/// Longest pause between two attempts, so that the retry time holds several.
pub(crate) const BACKOFF_MAX: Duration = Duration::from_secs(3);

/// Attempts to abort a failed multipart upload, each retried like a transfer: they outlast an outage of some minutes.
pub(crate) const ABORT_ATTEMPTS_MAX: usize = 20;

/// Pause between two attempts to abort: the server has just failed.
pub(crate) const ABORT_PAUSE: Duration = Duration::from_secs(10);

/// Characters of a server's response in an error: a proxy may send a whole page.
pub(crate) const DETAIL_CHARS_MAX: usize = 300;
