//! Limits of the load generator, with unit and reason.

use std::time::Duration;

/// Receive window of one stream of the load generator, bytes: large, so that flow control never
/// becomes what is measured.
pub(crate) const STREAM_WINDOW_BYTES: u32 = 16 * 1024 * 1024;

/// Receive window of a whole connection of the load generator, bytes; as above.
pub(crate) const CONNECTION_WINDOW_BYTES: u32 = 64 * 1024 * 1024;

/// How long the load generator owns a job. Long, so that no job is offered twice because the
/// cluster or the generator is slow.
pub(crate) const JOB_TIMEOUT: Duration = Duration::from_secs(60);

/// Most jobs of one poll of the load generator.
pub(crate) const JOBS_PER_POLL: i32 = 100;

/// How long a poll of the load generator waits for jobs.
pub(crate) const POLL_WAIT: Duration = Duration::from_secs(10);

/// Polls of the load generator under way at once: while the jobs of one are worked on, the next
/// already waits.
pub(crate) const POLLERS: usize = 2;

/// Pause between the polls beside a job stream, for jobs from before the stream was open.
pub(crate) const BACKLOG_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// How long the load generator waits for the result of an instance.
pub(crate) const RESULT_WAIT: Duration = Duration::from_secs(60);

/// How long the instances in flight may take to finish after the measurement.
pub(crate) const DRAIN_MAX: Duration = Duration::from_secs(15);

/// Most instances in flight in an open loop: beyond it the cluster is hopelessly behind, and
/// starts wait here, with their latency still counted from when they were due.
pub(crate) const OPEN_IN_FLIGHT_MAX: usize = 20_000;

/// Pause after a refusal for lack of capacity, before the next attempt.
pub(crate) const REFUSED_PAUSE: Duration = Duration::from_millis(5);

/// Time to live of a worker's reply. It is published before its job is completed, so it has to wait for the subscription.
pub(crate) const REPLY_TIME_TO_LIVE: Duration = Duration::from_secs(60);
