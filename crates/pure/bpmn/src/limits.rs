//! Limits on what a BPMN file may contain, each with its unit and reason.

pub use skep_xml::limits::{
    FILE_BYTES_MAX, FILE_WARNINGS_MAX as WARNINGS_MAX, ID_CHARACTERS_MAX, VIOLATIONS_MAX,
    XML_ATTRIBUTES_MAX, XML_DEPTH_MAX, XML_NAMESPACES_MAX, XML_NODES_MAX,
};

/// Bytes of a static text that names something in records (job type, message name, form key, ...).
pub const TEXT_BYTES_MAX: usize = 32 * 1024;

/// Bytes of a static text that is content (the value of a header, the source of a mapping). Templates
/// put whole documents there; a job carries them, and has to fit into one record of 4 MiB with its
/// variables.
pub const CONTENT_BYTES_MAX: usize = 1024 * 1024;

/// Bytes of all headers of one task together: each of its jobs carries all of them.
pub const HEADERS_BYTES_MAX: usize = 1024 * 1024;

/// Segments of a mapping target (`a.b.c` has three): each is a level of nesting of a variable.
pub const TARGET_SEGMENTS_MAX: usize = 64;

/// Bytes of a timer text (date, duration, cycle or cron): the longest sensible one is far below.
pub const TIMER_BYTES_MAX: usize = 1024;

/// Months that the search for the next slot of a cron expression looks ahead. The rarest slot that
/// exists at all (29 February on a given weekday across 2100) is 40 years away.
pub const CRON_MONTHS_AHEAD_MAX: u32 = 12 * 41;

/// Steps that the evaluation of a message name of a start event may take: it has no variables, so
/// that a few suffice, and a file may have thousands of them.
pub const CONSTANT_NAME_STEPS_MAX: u64 = 1_000;

/// Longest name of a secret, in bytes: with its prefix it fits the 256 characters of a reference in Camunda's API.
pub const SECRET_NAME_BYTES_MAX: usize = 240;

/// Longest static business id of a call activity, in characters: the limit of Camunda's API.
pub const BUSINESS_ID_CHARS_MAX: usize = 256;

/// Steps of the deadlock search in one process. A step is about one visit of a node, so this bounds time and memory alike
/// on every machine.
pub const DEADLOCK_PROCESS_STEPS_MAX: usize = 2_000_000;

/// Steps of the deadlock search in all processes of a file, or of a deployment, whose response waits for them.
pub const DEADLOCK_STEPS_MAX: usize = 4 * DEADLOCK_PROCESS_STEPS_MAX;

/// Elements that a deadlock warning shows of its path. A person reads it; the middle of a longer one is elided.
pub const DEADLOCK_PATH_ELEMENTS_MAX: usize = 30;

/// Longest growing retry backoff of a job whose model sets no maximum, in milliseconds: a fixed worker gets the job
/// within a day.
pub const RETRY_BACKOFF_DEFAULT_MAX_MS: i64 = 24 * 60 * 60 * 1000;

/// Steps of the analysis of conditions and variables in all processes of a file, or of a deployment. A step is about one
/// visit of a node.
pub const ANALYSIS_STEPS_MAX: usize = 4_000_000;

/// Combinations of values that are tried for two conditions of a gateway: all of ten booleans.
pub const OVERLAP_INPUTS_MAX: usize = 1024;

/// FEEL steps of one such try. Its values are tiny, so only a loop over a constant range needs more.
pub const OVERLAP_EVALUATION_STEPS_MAX: u64 = 1_000;
