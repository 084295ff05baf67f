//! Texts of timers: dates, durations, cycles. Used for static values at deployment and by the engine
//! for the results of expressions at run time.
//!
//! Times are milliseconds since 1970-01-01T00:00:00Z. Nothing here reads a clock: time and zone come
//! in. A time beyond what the calendar can express becomes the nearest one that it can (the years
//! -9999 to 9999), so that a due time is always there.

mod calendar;
mod cron;
mod cycle;
mod date;
mod interval;

use jiff::tz::TimeZone;

pub use cron::Cron;
pub use cycle::{Cycle, Fired, Schedule};
pub use date::{Date, parse_date};
pub use interval::Interval;
use skep_xml::shorten;

use crate::limits::TIMER_BYTES_MAX;

/// Why a text is not a date, duration or cycle. Displays with the text and what to write instead.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct TimerError {
    /// What is wrong and what to do.
    pub reason: String,
}

impl TimerError {
    fn new(reason: impl Into<String>) -> TimerError {
        TimerError { reason: reason.into() }
    }
}

/// When a timer with this ISO-8601 duration that starts now is due. Negative durations are allowed:
/// the timer is due at once.
///
/// # Errors
/// When the text is not a duration.
pub fn parse_duration_due(text: &str, now_ms: i64, zone: &TimeZone) -> Result<i64, TimerError> {
    Ok(Interval::parse(text)?.add_to(now_ms, zone))
}

/// The text without the spaces around it, if it is not too long.
fn checked(text: &str) -> Result<&str, TimerError> {
    if text.len() > TIMER_BYTES_MAX {
        let bytes = text.len();
        return Err(TimerError::new(format!(
            "a timer text has {bytes} bytes, at most {TIMER_BYTES_MAX} are allowed"
        )));
    }
    Ok(text.trim())
}

#[cfg(test)]
mod tests;
