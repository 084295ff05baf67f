//! Process analytics: counts and durations of one process definition over a time range, served from rollups (ADR 78).
//!
//! The invariant: the rollups equal an aggregation of the rows that the view has. Whatever inserts, changes or deletes a row
//! changes its rollups in the same transaction. This file has the query and its result, which travel between nodes.

mod histogram;

use std::collections::BTreeMap;

use prost::Message;

use crate::limits::{ANALYTICS_BUCKETS_MAX, ANALYTICS_RANGE_MAX_MS};
use crate::schema::MINUTE_MS;

pub use histogram::Histogram;

skep_protocol::messages! {
    /// The analytics of one process definition. Times are epoch milliseconds, and whole minutes.
    #[derive(Copy, Eq)]
    pub struct AnalyticsQuery {
        /// The key of the definition.
        pub definition: u64 = 1,
        /// The start of the range and of its first bucket, inclusive.
        pub from_ms: i64 = 2,
        /// The end of the range, exclusive. It may shorten the last bucket.
        pub to_ms: i64 = 3,
        /// The width of a bucket of the series.
        pub step_ms: i64 = 4,
    }
}

impl AnalyticsQuery {
    /// The number of buckets of the series.
    #[must_use]
    pub fn bucket_count(&self) -> u64 {
        self.to_ms.abs_diff(self.from_ms).div_ceil(self.step_ms.unsigned_abs().max(1))
    }

    /// The start and the end of each bucket.
    pub fn buckets(&self) -> impl Iterator<Item = (i64, i64)> {
        let Self { from_ms, to_ms, step_ms, .. } = *self;
        let next = move |start: i64| start.saturating_add(step_ms.max(1));
        std::iter::successors(Some(from_ms), move |start| Some(next(*start)))
            .take_while(move |start| *start < to_ms)
            .map(move |start| (start, next(start).min(to_ms)))
    }

    pub(crate) fn is_valid(&self) -> bool {
        [self.from_ms, self.to_ms, self.step_ms].iter().all(|ms| *ms >= 0 && ms % MINUTE_MS == 0)
            && (1..=ANALYTICS_RANGE_MAX_MS).contains(&(self.to_ms - self.from_ms))
            && self.bucket_count() <= ANALYTICS_BUCKETS_MAX
    }
}

/// The result of one partition, or of several after [`Analytics::merge`].
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Analytics {
    /// The process instances in the whole range. The incidents are those of all elements.
    #[prost(message, required, tag = "1")]
    pub process: Metrics,
    /// Their counts in each bucket.
    #[prost(message, repeated, tag = "2")]
    pub series: Vec<Counts>,
    /// The element instances in the whole range, by element id.
    #[prost(btree_map = "string, message", tag = "3")]
    pub elements: BTreeMap<String, Metrics>,
    /// Instances that ended before this time may be missing.
    #[prost(int64, optional, tag = "4")]
    pub history_since_ms: Option<i64>,
    /// The view has missed part of the log, or has evicted instances.
    #[prost(bool, tag = "5")]
    pub is_incomplete: bool,
}

impl Analytics {
    /// Adds the result of another partition for the same query.
    #[must_use]
    pub fn merge(mut self, other: Self) -> Self {
        self.process.add(&other.process);
        for (counts, more) in self.series.iter_mut().zip(other.series) {
            counts.add(more);
        }
        for (id, more) in other.elements {
            self.elements.entry(id).or_default().add(&more);
        }
        self.history_since_ms = self.history_since_ms.max(other.history_since_ms);
        self.is_incomplete |= other.is_incomplete;
        self
    }
}

skep_protocol::messages! {
    /// Counts and durations of the instances of a process or an element.
    #[derive(Eq)]
    pub struct Metrics {
        /// The counts.
        pub counts: Counts = 1,
        /// The durations of completed process instances, or of completed and canceled element instances.
        pub durations: Histogram = 2,
    }
}

impl Metrics {
    pub(crate) fn add(&mut self, other: &Self) {
        self.counts.add(other.counts);
        self.durations.add(&other.durations);
    }

    pub(crate) fn is_zero(&self) -> bool {
        self.counts == Counts::default() && self.durations == Histogram::default()
    }
}

skep_protocol::messages! {
    /// Events, each counted at its own time.
    #[derive(Copy, Eq)]
    pub struct Counts {
        /// Instances that started.
        pub started: i64 = 1,
        /// Instances that completed.
        pub completed: i64 = 2,
        /// Instances that were terminated.
        pub canceled: i64 = 3,
        /// Incidents that were raised.
        pub incidents: i64 = 4,
    }
}

impl Counts {
    pub(crate) fn add(&mut self, other: Self) {
        self.started += other.started;
        self.completed += other.completed;
        self.canceled += other.canceled;
        self.incidents += other.incidents;
    }
}

#[cfg(test)]
mod tests;
