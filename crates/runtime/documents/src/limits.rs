//! Limits of documents, each with its unit and its reason.

/// Bytes of a document id. It is part of URLs, which proxies limit.
pub const ID_BYTES_MAX: usize = 256;

/// Bytes of a document's metadata. Every variable that refers to the document has a copy.
pub const METADATA_BYTES_MAX: usize = 64 * 1024;

/// Bytes of a stored header: the metadata, and room for the tenants and the other fields. Earlier releases read no more.
pub(crate) const HEADER_BYTES_MAX: u64 = 2 * METADATA_BYTES_MAX as u64;

/// Bytes that uploads leave free on a disk. The log may share it, and needs far less to keep working.
pub(crate) const DISK_RESERVE_BYTES: u64 = 256 * 1024 * 1024;

/// Bytes of all documents of an in-memory server, which is meant for tests.
pub(crate) const MEMORY_BYTES_MAX: usize = 256 * 1024 * 1024;

/// Milliseconds after which an unfinished write counts as abandoned. Its data is local, so a live one takes far less.
pub const ABANDONED_AFTER_MS: i64 = 3_600_000;

/// Bytes that are copied at once; enough to make the cost of a call negligible.
pub const CHUNK_BYTES: usize = 128 * 1024;

/// Files that one call lists, with their versions: a second at a millisecond of latency.
pub(crate) const LISTED_AT_ONCE: usize = if cfg!(test) { 2 } else { 1_000 };

/// Probes that a store keeps: more than the nodes that start at once, so that the cluster's newest is never deleted.
pub(crate) const PROBES_MAX: usize = if cfg!(test) { 3 } else { 256 };
