//! Limits of inputs and responses, with unit and reason.

/// Largest input read from a file or from standard input, bytes: four times what a cluster takes
/// in one request by default, so that the cluster's own limit decides.
pub(crate) const INPUT_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Timeout of [`crate::http::get`], milliseconds: the node is on this machine, and it is polled again soon.
pub(crate) const POLL_TIMEOUT_MS: u64 = 1_000;

/// Largest response that is read, bytes: a dead letter includes its record, which can have many megabytes.
pub(crate) const RESPONSE_BYTES_MAX: usize = 64 * 1024 * 1024;
