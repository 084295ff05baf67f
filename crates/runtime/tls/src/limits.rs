//! Limits, each with its unit and reason.

use std::time::Duration;

/// Largest certificate or key file, in bytes: a bundle of all public CAs has about 200 KB.
pub const FILE_BYTES_MAX: u64 = 4 * 1024 * 1024;

/// Interval at which the files are checked. A change is loaded once two checks in a row have seen it, so that a pair
/// is not read between the writes of its two files.
pub const RELOAD_INTERVAL: Duration = Duration::from_secs(1);

/// How long before its expiry a certificate causes warnings: enough for a manual renewal. For short-lived
/// certificates it is the last quarter of their lifetime, because tools renew them at two thirds.
pub const EXPIRY_WARNING: Duration = Duration::from_secs(30 * 24 * 60 * 60);

/// Interval at which an expiry warning is repeated: often enough to be seen, too seldom to be filtered out.
pub const EXPIRY_WARNING_INTERVAL: Duration = Duration::from_secs(24 * 60 * 60);

/// Deadline of a handshake: it allows for a few retransmissions on a slow link, and for saturated CPUs.
pub const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a rejected peer has to read the reason and disconnect: several round trips.
pub const LINGER_TIMEOUT: Duration = Duration::from_secs(1);

/// Concurrent handshakes on the cluster port; each takes a file descriptor. One more aborts the oldest.
pub const CLUSTER_HANDSHAKES_MAX: usize = 64;

/// Interval in which a port logs the same handshake failure once: peers retry several times a second.
pub const FAILURE_LOG_INTERVAL: Duration = Duration::from_secs(60);

/// Different handshake failures that a port logs in one interval: anyone can cause them.
pub const FAILURES_LOGGED_MAX: usize = 16;

/// Characters of a certificate's subject or issuer in a message: the peer chooses them.
pub const NAME_CHARS_MAX: usize = 200;

/// Lifetime of a generated CA, in days: replacing one takes three steps on every node.
pub const CA_DAYS: u32 = 3_650;

/// How long before its creation a generated certificate is valid: the clocks of machines differ.
pub const BACKDATE: Duration = Duration::from_secs(60 * 60);

/// Longest name of a generated certificate, in bytes: the X.509 limit of a common name.
pub const COMMON_NAME_BYTES_MAX: usize = 64;
