//! Limits, each with its unit and reason.

/// Signals that wait to be seen: a person presses Ctrl-C a few times at most, and each one is seen at once.
pub(crate) const SIGNALS_MAX: usize = 16;

/// Largest experiment, bytes: the largest known ones have some ten kilobytes, and all of it is held in memory.
pub(crate) const DOCUMENT_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Deepest nesting of values in a document, levels: an experiment has about eight, and reading recurses.
pub(crate) const DEPTH_MAX: usize = 128;

/// What is kept of each output of a process, bytes: the journal has all of it, and more would not be read by anybody.
pub(crate) const OUTPUT_BYTES_MAX: u64 = 4 * 1024 * 1024;

/// Longest timeout or pause, seconds: a year, which durations can hold.
pub(crate) const TIMEOUT_SECONDS_MAX: f64 = 365.0 * 24.0 * 3600.0;

/// Shortest secret that is looked for in log and journal, characters: shorter ones are in every other word.
pub(crate) const SECRET_LENGTH_MIN: usize = 4;

/// Connect and read timeout when an experiment is fetched or a report is posted, seconds: a person waits for it.
pub(crate) const TRANSFER_TIMEOUT_SECONDS: u64 = 30;

/// Longest string that a range tolerance reads as a number, characters: parsing takes quadratic time.
pub(crate) const DECIMAL_CHARS_MAX: usize = 10_000;
