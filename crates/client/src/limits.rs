//! Every limit of the client, with unit and reason.

use std::time::Duration;

/// Largest message taken from the server, bytes. Servers send up to 4 MB by default; a little
/// more leaves room for servers that were configured higher.
pub(crate) const MESSAGE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Longest error message taken from the server, in bytes as it is sent, in the headers of an answer: every
/// finding of a large deployment.
pub(crate) const ERROR_BYTES_MAX: u32 = 1024 * 1024;

/// All other headers of an answer, bytes: what clients take by default.
pub(crate) const HEADER_BYTES_MAX: u32 = 16 * 1024;

/// Receive window of one HTTP/2 stream, bytes: a job stream must not stall on one big job.
pub(crate) const STREAM_WINDOW_BYTES: u32 = 4 * 1024 * 1024;

/// Receive window of the whole connection, bytes: several streams share it.
pub(crate) const CONNECTION_WINDOW_BYTES: u32 = 16 * 1024 * 1024;

/// Added to the time that the server was told to wait, so that its answer arrives before the
/// client gives up.
pub(crate) const ANSWER_GRACE: Duration = Duration::from_secs(10);

/// Deadline of a token request: half of a call's default timeout.
pub(crate) const TOKEN_REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// A token is renewed this long before it expires, or after two thirds of a shorter lifetime: calls continue through a
/// short outage of the identity provider.
pub(crate) const TOKEN_RENEWAL_MARGIN: Duration = Duration::from_secs(60);

/// A token is not sent this close to its expiry, or in the last tenth of a shorter lifetime: it could expire in transit.
pub(crate) const TOKEN_EXPIRY_MARGIN: Duration = Duration::from_secs(5);

/// Pause after a failed token request, or after a new token was rejected: failing calls must not flood the provider.
pub(crate) const TOKEN_RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Longest error description of an identity provider that is reported, characters: it is one line for people.
pub(crate) const PROVIDER_ERROR_CHARS_MAX: usize = 500;

/// A job stream that ends sooner, without a job, counts as rejected: reopening it at once could loop.
pub(crate) const STREAM_LIFETIME_MIN: Duration = Duration::from_secs(1);

/// First pause of a worker after its poll or stream failed. It doubles with each failure in a row.
pub(crate) const WORKER_PAUSE_MIN: Duration = Duration::from_millis(50);

/// Longest pause of a worker between attempts, so that it is back soon after the cluster is.
pub(crate) const WORKER_PAUSE_MAX: Duration = Duration::from_secs(5);

/// Longest message that a worker sends with a failed job, bytes: it is for people to read, and it
/// must never make the command itself too large.
pub(crate) const FAIL_MESSAGE_BYTES_MAX: usize = 8 * 1024;

/// First pause of a job that failed without saying how long it stays away: long enough to see that a handler is broken
/// before it has used up the retries of every job.
pub(crate) const WORKER_RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Longest pause of such a job; from the first it doubles with each failure.
pub(crate) const WORKER_RETRY_PAUSE_MAX: Duration = Duration::from_secs(60);

/// Jobs whose failures a worker remembers: beyond it all begin again with the shortest pause.
pub(crate) const WORKER_FAILURES_MAX: usize = 10_000;

/// How long a worker that stops still reads its stream: what was pushed is on this machine by then.
pub(crate) const WORKER_QUIET: Duration = Duration::from_millis(50);

/// Jobs that a worker that stops gives back at a time.
pub(crate) const GIVEN_BACK_AT_ONCE: usize = 32;
