//! Limits, each with its unit and reason.

use std::time::Duration;

/// Default deadline of a request, including its redirects: a healthy server responds much sooner.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// Default limit of a response body, in bytes: it is buffered in memory.
pub const BODY_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Redirects that one request follows: as many as Python's `requests`, which Chaos Toolkit experiments expect.
pub const REDIRECTS_MAX: usize = 30;

/// Longest `Retry-After` that is honoured: a wrong header must not suspend a caller for a day.
pub const RETRY_AFTER_MAX: Duration = Duration::from_secs(300);

/// Bytes from which a response body counts as large. A thousand smaller ones fit in memory at once.
pub const LARGE_BODY_BYTES: usize = 128 * 1024;
