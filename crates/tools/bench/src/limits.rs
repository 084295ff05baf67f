//! Limits of the load generator, with unit and reason.

use std::time::Duration;

/// Receive window of one stream of the load generator, bytes: large, so that flow control never
/// becomes what is measured.
pub(crate) const STREAM_WINDOW_BYTES: u32 = 16 * 1024 * 1024;

/// Receive window of a whole connection of the load generator, bytes; as above.
pub(crate) const CONNECTION_WINDOW_BYTES: u32 = 64 * 1024 * 1024;

/// Job timeout of the load generator: long, so that a slow cluster or generator causes no second activation.
pub(crate) const JOB_TIMEOUT: Duration = Duration::from_secs(60);

/// Most jobs of one poll of the load generator.
pub(crate) const JOBS_PER_POLL: i32 = 100;

/// How long a poll of the load generator waits for jobs.
pub(crate) const POLL_WAIT: Duration = Duration::from_secs(10);

/// Concurrent polls of the load generator: one waits while the jobs of the other are handled.
pub(crate) const POLLERS: usize = 2;

/// Pause between the polls beside a job stream, for jobs from before the stream was open.
pub(crate) const BACKLOG_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// How long the load generator waits for the result of an instance.
pub(crate) const RESULT_WAIT: Duration = Duration::from_secs(60);

/// How long the instances in flight may take to finish after the measurement.
pub(crate) const DRAIN_MAX: Duration = Duration::from_secs(15);

/// Most instances in flight in an open loop. Beyond it the cluster is overloaded, and starts queue in the generator;
/// their latency still counts from the scheduled time.
pub(crate) const OPEN_IN_FLIGHT_MAX: usize = 20_000;

/// Backoff before the retry of a request that hit backpressure.
pub(crate) const REFUSED_PAUSE: Duration = Duration::from_millis(5);

/// Time to live of a worker's reply. It is published before its job is completed, so it has to wait for the subscription.
pub(crate) const REPLY_TIME_TO_LIVE: Duration = Duration::from_secs(60);
