//! Every limit of the command line, with unit and reason.

use std::time::Duration;

/// How long a server that is told to stop may still take to start. A usual start ends sooner, and is followed by a
/// graceful shutdown; a long recovery must not use up an orchestrator's grace period.
pub(crate) const START_FINISH_WAIT: Duration = Duration::from_secs(2);

/// Most that is kept of what a job handler prints on stdout, bytes: a cluster refuses more than
/// 4 MB in one request.
pub(crate) const HANDLER_STDOUT_BYTES_MAX: u64 = 4 * 1024 * 1024;

/// Most that is kept of what a job handler prints on stderr, bytes: the end of it becomes the
/// message of a failed job.
pub(crate) const HANDLER_STDERR_BYTES_MAX: usize = 8 * 1024;

/// Similarity, from 0 to 1, from which a deployed name is suggested for a mistyped one.
pub(crate) const NAME_SIMILARITY_MIN: f64 = 0.5;

/// Processes that are compared with a mistyped process id.
pub(crate) const SUGGESTED_PROCESSES_MAX: usize = 10_000;

/// What is read of a handler's file to see which program it asks for, bytes: kernels read no more either.
pub(crate) const SCRIPT_HEAD_BYTES: u64 = 256;

/// Folders inside each other that are searched for models: people nest fewer, and what a program made by mistake has
/// an end.
pub(crate) const FOLDER_DEPTH_MAX: usize = 32;

/// Models that are taken at once: all are in memory together, and a repository has hundreds.
pub(crate) const MODELS_MAX: usize = 10_000;

/// Bytes of the files of one deployment: a gateway takes requests of 4 MB, and names are in there, too.
pub(crate) const DEPLOYMENT_BYTES_MAX: usize = 4 * 1024 * 1024 - 256 * 1024;

/// Files of one deployment; a gateway takes no more.
pub(crate) const DEPLOYMENT_FILES_MAX: usize = 1_000;

/// How long `skep health` waits for a connection, and then for the response: together less than the image's health
/// check timeout of 10 s, so that the container engine records the reason.
pub(crate) const HEALTH_TIMEOUT: Duration = Duration::from_secs(4);

/// Rows of one search request: a gateway rejects a larger page.
pub(crate) const SEARCH_PAGE_MAX: usize = 10_000;

/// Rows in each section of `skep show` without `--max`: a few screens, however long the history of the instance is.
pub(crate) const SHOW_ROWS_DEFAULT: usize = 200;

/// Processes whose instances `skep list processes` counts concurrently: hides the round trips without crowding out
/// other queries.
pub(crate) const PROCESSES_COUNTED_CONCURRENTLY: usize = 4;

/// How long the demo waits for its last orders: the slowest of them wait 5 s for goods that never
/// come; the rest is room for a slow machine.
pub(crate) const DEMO_FINISH_MAX: Duration = Duration::from_secs(60);

/// Orders of the demo on one connection: a gateway allows a client only so many calls at a time.
pub(crate) const DEMO_ORDERS_PER_CONNECTION: u32 = 50;

/// Probes of one deployment of `skep compat`: a refused deployment is halved until the refused
/// probe is found, so more of them mean more deployments where many are refused.
pub(crate) const COMPAT_PROBES_PER_DEPLOYMENT: usize = 40;

/// Probes of `skep compat` that are asked at once: a gateway allows a client only so many calls at
/// a time, and a slow broker must not take the waiting for a failure.
pub(crate) const COMPAT_IN_FLIGHT: usize = 32;

/// How long a probe of `skep compat` may stand still before it counts as failed, seconds.
pub(crate) const COMPAT_PATIENCE_SECONDS: u64 = 3;

/// The same for a probe that is asked again because it failed and should not have, seconds: it is
/// alone then.
pub(crate) const COMPAT_PATIENCE_SECONDS_ALONE: u64 = 10;

/// How much longer than its patience the answer of a probe of `skep compat` is awaited.
pub(crate) const COMPAT_ANSWER_WAIT: Duration = Duration::from_secs(30);

/// Pause between the progress lines of an import or export when stderr is no terminal, so that a log stays short.
pub(crate) const IMPORT_PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

/// The most frequent derived values, and warnings, that the summary of an import shows: they fit on a screen.
pub(crate) const IMPORT_TALLIES_SHOWN: usize = 15;

/// How long `skep recover` waits for a response: the node collects the logs of all survivors, twice.
pub(crate) const RECOVER_REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// How long it then waits for leaders. Replicas have to stop, write their checkpoints and start again.
pub(crate) const RECOVER_WAIT_MAX: Duration = Duration::from_secs(120);

/// Pause between two of its checks: a fraction of an election.
pub(crate) const RECOVER_POLL: Duration = Duration::from_millis(200);
