//! The task headers that decide when a job is retried after a failure or a timeout.

use crate::limits::RETRY_BACKOFF_DEFAULT_MAX_MS;
use crate::timer::parse_duration_due;

/// The header with the backoff. Connectors on Camunda read it too.
pub const BACKOFF: &str = "retryBackoff";

/// The header with the factor by which the backoff grows.
pub const BACKOFF_MULTIPLIER: &str = "skep.retryBackoffMultiplier";

/// The header with the longest backoff.
pub const BACKOFF_MAX: &str = "skep.maxRetryBackoff";

/// The header with the number of consecutive timeouts that raises an incident.
pub const TIMEOUTS_MAX: &str = "skep.maxTimeouts";

/// The retry policy of a job.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct RetryPolicy {
    backoff_ms: Option<i64>,
    multiplier: Option<f64>,
    backoff_max_ms: Option<i64>,
    /// The number of consecutive timeouts that raises an incident.
    pub timeouts_max: Option<u32>,
}

impl RetryPolicy {
    /// The policy of a job's headers, without the invalid ones: its deployment has reported those.
    pub fn of<'a>(headers: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        let mut policy = Self::default();
        for (key, value) in headers {
            let _ = policy.set(key, value);
        }
        policy
    }

    /// Reads one header. The error is the kind of value that it needs.
    pub(crate) fn set(&mut self, key: &str, value: &str) -> Result<(), &'static str> {
        const DURATION: &str = "an ISO 8601 duration, such as PT30S";
        let value = value.trim();
        match key {
            BACKOFF => self.backoff_ms = Some(duration_ms(value).ok_or(DURATION)?),
            BACKOFF_MAX => self.backoff_max_ms = Some(duration_ms(value).ok_or(DURATION)?),
            BACKOFF_MULTIPLIER => {
                let factor = value.parse().ok().filter(|it: &f64| it.is_finite() && *it >= 1.0);
                self.multiplier = Some(factor.ok_or("a number of at least 1")?);
            }
            TIMEOUTS_MAX => {
                let count = value.parse().ok().filter(|it| *it >= 1);
                self.timeouts_max = Some(count.ok_or("an integer of at least 1")?);
            }
            _ => {}
        }
        Ok(())
    }

    /// The backoff after the first failure, if the headers have one.
    #[must_use]
    pub fn first_backoff_ms(&self) -> Option<i64> {
        self.backoff_ms.map(|first_ms| self.backoff_ms(first_ms, 0))
    }

    /// Whether the backoff depends on the number of failures.
    #[must_use]
    pub fn grows(&self) -> bool {
        self.multiplier.is_some()
    }

    /// Whether it has the growth or the maximum of a backoff, but no backoff.
    pub(crate) fn lacks_backoff(&self) -> bool {
        self.backoff_ms.is_none() && (self.grows() || self.backoff_max_ms.is_some())
    }

    /// The backoff after so many earlier failures. A worker's own wins, unless it only repeats the header, as connectors do.
    #[must_use]
    #[expect(
        clippy::cast_precision_loss,
        clippy::cast_possible_truncation,
        reason = "the conversion saturates, and a maximum follows"
    )]
    pub fn backoff_ms(&self, requested_ms: i64, earlier_failures: u32) -> i64 {
        let first_ms = self.backoff_ms.filter(|it| requested_ms <= 0 || requested_ms == *it);
        let Some(first_ms) = first_ms else { return requested_ms };
        let exponent = i32::try_from(earlier_failures).unwrap_or(i32::MAX);
        let grown_ms = first_ms as f64 * self.multiplier.unwrap_or(1.0).powi(exponent);
        let max_ms = self.backoff_max_ms.unwrap_or(RETRY_BACKOFF_DEFAULT_MAX_MS.max(first_ms));
        (grown_ms.round() as i64).min(max_ms)
    }
}

/// An ISO 8601 duration, or milliseconds.
fn duration_ms(text: &str) -> Option<i64> {
    let iso = || parse_duration_due(text, 0, &jiff::tz::TimeZone::UTC).ok();
    text.parse().ok().or_else(iso).filter(|it| *it >= 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_backoff_grows_up_to_its_maximum() {
        let backoffs = |headers: &[(&str, &str)]| {
            let policy = RetryPolicy::of(headers.iter().copied());
            [0, 1, 2, u32::MAX].map(|failures| policy.backoff_ms(0, failures))
        };
        let (first, growth) = ((BACKOFF, " PT2S "), (BACKOFF_MULTIPLIER, "1.5"));
        assert_eq!(backoffs(&[]), [0; 4]);
        assert_eq!(backoffs(&[first]), [2_000; 4]);
        assert_eq!(backoffs(&[first, growth]), [2_000, 3_000, 4_500, RETRY_BACKOFF_DEFAULT_MAX_MS]);
        assert_eq!(backoffs(&[first, growth, (BACKOFF_MAX, "4000")]), [2_000, 3_000, 4_000, 4_000]);
        assert_eq!(backoffs(&[(BACKOFF, "P2D"), growth]), [172_800_000; 4]);
        assert_eq!(backoffs(&[(BACKOFF, "PT0S"), growth]), [0; 4]);
    }

    #[test]
    fn invalid_values_are_errors() {
        for (key, value) in [
            (BACKOFF, "5s"),
            (BACKOFF, "-PT1S"),
            (BACKOFF_MAX, "=limit"),
            (BACKOFF_MULTIPLIER, "0.5"),
            (BACKOFF_MULTIPLIER, "inf"),
            (BACKOFF_MULTIPLIER, "1,5"),
            (TIMEOUTS_MAX, "0"),
            (TIMEOUTS_MAX, "2.5"),
        ] {
            assert!(RetryPolicy::default().set(key, value).is_err(), "{key} {value}");
        }
    }
}
