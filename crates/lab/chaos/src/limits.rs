//! Limits, each with its unit and reason.

/// Queued signals: a person presses Ctrl-C a few times at most, and each signal is handled at once.
pub(crate) const SIGNALS_MAX: usize = 16;

/// Largest experiment, bytes: known ones have about ten kilobytes, and the whole document is held in memory.
pub(crate) const DOCUMENT_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// Deepest nesting in a document, levels: an experiment has about eight, and the parser recurses.
pub(crate) const DEPTH_MAX: usize = 128;

/// Captured output per stream of a process, bytes: all of it goes into the journal, and nobody would read more.
pub(crate) const OUTPUT_BYTES_MAX: u64 = 4 * 1024 * 1024;

/// Longest timeout or pause, seconds: a year, which fits a `Duration`.
pub(crate) const TIMEOUT_SECONDS_MAX: f64 = 365.0 * 24.0 * 3600.0;

/// Shortest secret that is redacted from log and journal, characters: shorter ones would match ordinary words.
pub(crate) const SECRET_LENGTH_MIN: usize = 4;

/// Connect and read timeout when an experiment is fetched or a report is posted, seconds: a person waits for it.
pub(crate) const TRANSFER_TIMEOUT_SECONDS: u64 = 30;

/// Longest string that a range tolerance reads as a number, characters: parsing takes quadratic time.
pub(crate) const DECIMAL_CHARS_MAX: usize = 10_000;
