//! Limits of the importer, each with its unit and its reason.

use std::time::Duration;

/// Hierarchies in one request: enough to hide its latency, and half of what a gateway takes.
pub(crate) const BATCH_HIERARCHIES_MAX: usize = 500;

/// Bytes of JSON in one request, unless a single hierarchy has more. It bounds the importer's memory.
pub(crate) const BATCH_JSON_BYTES_MAX: usize = 1024 * 1024;

/// Bytes of one entry of a file: the largest request of an import, without room for the rest of that request.
pub(crate) const FILE_ENTRY_BYTES_MAX: usize = 32 * 1024 * 1024 - 4096;

/// Root instances that are read from Camunda 7 at once. Their ids are a filter, and Oracle takes 1 000 in a list.
pub(crate) const CAMUNDA7_BATCH_INSTANCES: usize = 100;

/// Rows in a page of Camunda 7. Its `queryMaxResultsLimit` must not be lower.
pub(crate) const CAMUNDA7_PAGE_ROWS: usize = 500;

/// Concurrent requests to Camunda 7: fewer than the ten database connections that it has by default.
pub(crate) const CAMUNDA7_CONNECTIONS: usize = 8;

/// Further reads of an instance that has moved while it was read, before it is blocked.
pub(crate) const CAMUNDA7_REREADS_MAX: u32 = 3;

/// Pages in a row without a new instance, before the source's paging counts as broken.
pub(crate) const CAMUNDA7_STALLED_PAGES_MAX: usize = 20;

/// Least time that a request may take: it carries hundreds of commands, and may wait for a leader.
pub(crate) const IMPORT_TIMEOUT_MIN: Duration = Duration::from_secs(120);

/// Retries without any progress before a run gives up. Their pauses add up to more than a minute, which outlasts a restart.
pub(crate) const IMPORT_RETRIES_MAX: u32 = 20;

/// Pause before the first retry. It doubles with each further one.
pub(crate) const IMPORT_PAUSE_MIN: Duration = Duration::from_millis(50);

/// Longest pause between retries, so that a run continues soon after the cluster is back.
pub(crate) const IMPORT_PAUSE_MAX: Duration = Duration::from_secs(5);

/// Different warnings, and different derived values, that a summary counts one by one. A report has all of them.
pub(crate) const TALLIED_TEXTS_MAX: usize = 1_000;

/// Characters of a value in a difference, so that it fits on a line.
pub(crate) const SHOWN_VALUE_CHARS_MAX: usize = 80;

/// Retries of a request that a source answers with status 500. That is seldom transient, and may concern one item.
pub(crate) const SOURCE_ERROR_RETRIES_MAX: u32 = 3;

/// Characters of a source's error message that are shown: it may be a stack trace.
pub(crate) const SHOWN_ERROR_CHARS_MAX: usize = 500;

/// Results in one page of a search of Camunda 8. With truncated variables, a page stays under 20 MB.
pub(crate) const CAMUNDA8_PAGE_ROWS: usize = 1_000;

/// Process instances of Camunda 8 that are listed, and read together. It bounds the reader's memory.
pub(crate) const CAMUNDA8_GROUP_INSTANCES: usize = 250;

/// Bytes of the responses of one read of such a group. A larger group is halved, and a larger instance is blocked.
pub(crate) const CAMUNDA8_GROUP_BYTES_MAX: usize = 128 * 1024 * 1024;

/// Keys in one `$in` filter: half of what an Oracle database takes.
pub(crate) const CAMUNDA8_IN_KEYS_MAX: usize = 500;

/// Alternatives in one `$or` filter. Six searches find the children of so many scopes.
pub(crate) const CAMUNDA8_OR_KEYS_MAX: usize = 63;

/// Untruncated variables in one response. Each may have 4 MB, and twice that as escaped text.
pub(crate) const CAMUNDA8_LONG_VARIABLES_MAX: usize = 6;

/// Reads of an instance of Camunda 8. Two consecutive ones have to agree, or it is blocked.
pub(crate) const CAMUNDA8_READS_MAX: u32 = 5;

/// Pause before the second read of an instance that seems to lag. The n-th pause is n times as long.
pub(crate) const CAMUNDA8_LAG_PAUSE: Duration = Duration::from_millis(400);

/// Calls that the check of an instance follows into each other. It ends the recursion of a process that calls itself.
pub(crate) const CHECKED_CALL_DEPTH_MAX: usize = 8;

/// Nesting of a serialized Java object, which bounds the reader's stack.
pub(crate) const JAVA_DEPTH_MAX: usize = 64;

/// Bytes of JSON that are built for a serialized Java object, with its parts. Shared references can multiply its size.
pub(crate) const JAVA_JSON_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Timer start events in one page of an export's search.
pub(crate) const START_TIMERS_PAGE_ROWS: usize = 500;

/// Messages or job types that one warning of a verification names. It counts the others, so that it stays readable.
pub(crate) const LEFTOVERS_NAMED_MAX: usize = 10;
