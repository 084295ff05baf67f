//! Log lines: `[2022-08-02 09:35:25 INFO] message`, without colours.

use std::fmt;

use crate::clock;

/// The severity of a log line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Level {
    /// Internals; shown only on request.
    Debug,
    /// Progress.
    Info,
    /// A possible problem.
    Warning,
    /// A failure.
    Error,
    /// A failure that ends the experiment.
    Critical,
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Debug => "DEBUG",
            Self::Info => "INFO",
            Self::Warning => "WARNING",
            Self::Error => "ERROR",
            Self::Critical => "CRITICAL",
        })
    }
}

/// Formats a log line with the local time. Continuation lines are indented.
#[must_use]
pub fn line(level: Level, message: &str) -> String {
    format!("[{} {level}] {}", clock::local_text(), message.replace('\n', "\n    "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_has_time_level_and_message() {
        let text = line(Level::Warning, "a\nb");
        let (head, message) = text.split_once("] ").expect("a head");
        assert_eq!(message, "a\n    b");
        assert!(head.starts_with('[') && head.ends_with(" WARNING"), "{head}");
        assert_eq!(head.len(), "[2022-08-02 09:35:25 WARNING".len());
    }
}
