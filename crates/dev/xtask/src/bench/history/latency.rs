//! Percentiles of response times, and their comparison above a noise floor.

use std::fmt;
use std::time::Duration;

use super::limits::{MEDIAN_FLOOR, P99_FLOOR};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Latency {
    pub(super) median: Duration,
    pub(super) p99: Duration,
}

/// How a latency compares with a multiple of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Slowdown {
    Within,
    /// Beyond the factor, but not if the earlier times count as the noise floor.
    WithinNoise,
    Beyond,
}

impl Latency {
    /// By nearest rank; `None` without times.
    pub(super) fn of(times: &[Duration]) -> Option<Self> {
        let mut times = times.to_vec();
        times.sort();
        let at = |percent: usize| times.get((times.len() * percent).div_ceil(100).checked_sub(1)?);
        Some(Self { median: *at(50)?, p99: *at(99)? })
    }

    /// Compares both percentiles with `factor` times those of `before`.
    pub(super) fn slowdown(self, before: Self, factor: f64) -> Slowdown {
        let compare = |now: Duration, before: Duration, floor| {
            if now < before.mul_f64(factor) {
                Slowdown::Within
            } else if now < before.max(floor).mul_f64(factor) {
                Slowdown::WithinNoise
            } else {
                Slowdown::Beyond
            }
        };
        compare(self.median, before.median, MEDIAN_FLOOR)
            .max(compare(self.p99, before.p99, P99_FLOOR))
    }
}

impl fmt::Display for Latency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [median, p99] = [self.median, self.p99].map(|it| it.as_secs_f64() * 1e3);
        write!(f, "{median:.1} / {p99:.1} ms")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn latency(median: u64, p99: u64) -> Latency {
        Latency { median: Duration::from_millis(median), p99: Duration::from_millis(p99) }
    }

    #[test]
    fn percentiles_are_by_nearest_rank() {
        let times: Vec<_> = (1..=100).rev().map(Duration::from_millis).collect();
        assert_eq!(Latency::of(&times), Some(latency(50, 99)));
        assert_eq!(Latency::of(&times[..1]), Some(latency(100, 100)));
        assert_eq!(Latency::of(&[]), None);
    }

    #[test]
    fn the_floor_excuses_only_short_times() {
        let slowdown = |now: Latency, before| now.slowdown(before, 3.0);
        assert_eq!(slowdown(latency(20, 80), latency(10, 30)), Slowdown::Within);
        assert_eq!(slowdown(latency(5, 70), latency(1, 4)), Slowdown::WithinNoise);
        assert_eq!(slowdown(latency(10, 12), latency(1, 4)), Slowdown::Beyond);
        assert_eq!(slowdown(latency(10, 95), latency(10, 30)), Slowdown::Beyond);
    }
}
