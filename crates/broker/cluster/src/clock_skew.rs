//! Estimates the offsets of the brokers' wall clocks from this node's, with Cristian's algorithm.
//!
//! A peer reads its clock between a request and its response, so the true offset lies within half the round-trip
//! time of the estimate. Skew is reported only if that whole interval is beyond the limit. Load and slow or asymmetric
//! links widen the interval, and so cannot raise a false alarm.

use std::collections::BTreeMap;

use skep_broker_api::ClockOffset;

use crate::limits::CLOCK_SAMPLE_AGE_MAX_US;

/// One request for a broker's time.
#[derive(Clone, Copy, Debug)]
pub struct ClockExchange {
    /// This node's wall clock before the request.
    pub sent_ms: i64,
    /// This node's wall clock after the response.
    pub received_ms: i64,
    /// The broker's wall clock in between.
    pub peer_ms: i64,
    /// The round-trip time, by the monotonic clock.
    pub round_trip_us: u64,
}

impl ClockExchange {
    /// The estimate of the broker's offset.
    pub fn offset(&self, node_id: u32) -> ClockOffset {
        // The two spans differ if this node's clock jumped meanwhile.
        let span_ms =
            self.round_trip_us.div_ceil(1_000).max(self.sent_ms.abs_diff(self.received_ms));
        ClockOffset {
            node_id,
            offset_ms: self.peer_ms.saturating_sub(self.sent_ms.midpoint(self.received_ms)),
            // Both clocks are rounded to milliseconds.
            uncertainty_ms: span_ms.div_ceil(2) + 1,
        }
    }
}

/// The best recent sample of each broker, with the monotonic time at which it was taken.
#[derive(Debug, Default)]
pub struct ClockFilter(BTreeMap<u32, (ClockOffset, u64)>);

impl ClockFilter {
    /// Adds a sample. A recent, more precise one is kept if the two are consistent, so that one slow response does not
    /// clear an alarm.
    pub fn add(&mut self, sample: ClockOffset, now_us: u64) {
        let is_better = |(kept, taken_us): &(ClockOffset, u64)| {
            kept.uncertainty_ms <= sample.uncertainty_ms
                && kept.overlaps(&sample)
                && is_recent(*taken_us, now_us)
        };
        if !self.0.get(&sample.node_id).is_some_and(is_better) {
            self.0.insert(sample.node_id, (sample, now_us));
        }
    }

    /// Forgets old samples, and those of brokers that are not connected.
    pub fn expire(&mut self, now_us: u64, is_connected: impl Fn(u32) -> bool) {
        self.0.retain(|node, (_, taken_us)| is_connected(*node) && is_recent(*taken_us, now_us));
    }

    /// The best estimate for each broker.
    pub fn offsets(&self) -> Vec<ClockOffset> {
        self.0.values().map(|(offset, _)| *offset).collect()
    }

    /// The brokers whose clock certainly differs by more than the limit.
    pub fn skewed(&self) -> Vec<u32> {
        self.offsets().iter().filter(|it| it.is_skewed()).map(|it| it.node_id).collect()
    }

    /// On a broker: the brokers that disagree with a majority that includes this one.
    pub fn outliers(&self) -> Vec<u32> {
        Some(self.skewed()).filter(|it| 2 * it.len() < self.0.len() + 1).unwrap_or_default()
    }
}

fn is_recent(taken_us: u64, now_us: u64) -> bool {
    now_us.saturating_sub(taken_us) < CLOCK_SAMPLE_AGE_MAX_US
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_MS: i64 = 86_400_000;

    /// A sample of a broker with this true offset, whose request and response take these times.
    fn sample(node: u32, offset_ms: i64, request_ms: i64, response_ms: i64) -> ClockOffset {
        let (sent_ms, round_trip_ms) = (1_800_000_000_000, request_ms + response_ms);
        let exchange = ClockExchange {
            sent_ms,
            received_ms: sent_ms + round_trip_ms,
            peer_ms: sent_ms + request_ms + offset_ms,
            round_trip_us: round_trip_ms.unsigned_abs() * 1_000,
        };
        exchange.offset(node)
    }

    #[test]
    fn no_delay_in_either_direction_looks_like_skew() {
        for request_ms in [0, 1, 499, 3_001, 9_000] {
            for response_ms in [0, 2, 777, 9_000] {
                for offset_ms in [-500, 0, 500] {
                    assert!(!sample(1, offset_ms, request_ms, response_ms).is_skewed());
                }
                for offset_ms in [-DAY_MS, DAY_MS] {
                    let measured = sample(1, offset_ms, request_ms, response_ms);
                    assert!(measured.is_skewed());
                    assert!(measured.offset_ms.abs_diff(offset_ms) <= measured.uncertainty_ms);
                }
            }
        }
    }

    #[test]
    fn a_local_jump_during_an_exchange_proves_nothing() {
        for received_ms in [DAY_MS, -DAY_MS, i64::MAX, i64::MIN] {
            let exchange =
                ClockExchange { sent_ms: 0, received_ms, peer_ms: 0, round_trip_us: 100 };
            assert!(!exchange.offset(1).is_skewed(), "{received_ms}");
        }
    }

    #[test]
    fn a_slow_response_ends_no_alarm_but_a_correction_does() {
        let mut filter = ClockFilter::default();
        filter.add(sample(1, 2_000, 1, 1), 0);
        filter.add(sample(1, 2_000, 1, 6_000), 1);
        assert_eq!(filter.skewed(), [1]);
        filter.add(sample(1, 0, 5, 5), 2);
        assert_eq!(filter.skewed(), [0; 0]);
    }

    #[test]
    fn samples_end_with_age_and_with_the_link() {
        let mut filter = ClockFilter::default();
        filter.add(sample(1, DAY_MS, 1, 1), 0);
        filter.add(sample(2, DAY_MS, 1, 1), 1);
        filter.add(sample(3, DAY_MS, 1, 1), 1);
        filter.expire(CLOCK_SAMPLE_AGE_MAX_US, |node| node != 3);
        assert_eq!(filter.skewed(), [2]);
    }

    #[test]
    fn only_a_majority_names_outliers() {
        let outliers = |offsets: &[i64]| {
            let mut filter = ClockFilter::default();
            (1..).zip(offsets).for_each(|(node, it)| filter.add(sample(node, *it, 1, 1), 0));
            filter.outliers()
        };
        assert_eq!(outliers(&[0, -DAY_MS]), [2]);
        assert_eq!(outliers(&[DAY_MS]), [0; 0], "either of two may be wrong");
        assert_eq!(outliers(&[DAY_MS, DAY_MS]), [0; 0], "this broker is the outlier");
    }
}
