//! Histograms that record nothing, in place of the crate `base2histogram` (ADR 13).
//!
//! openraft fills its runtime statistics even without the feature that reads them, and that crate builds 26 MB of lookup
//! tables for the first histogram. This one has the items that openraft names.
//!
//! *Never:* a use by Skep's own code.
#![forbid(unsafe_code)]

use std::fmt;
use std::marker::PhantomData;

/// A histogram that stays empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Histogram<T = ()>(PhantomData<T>);

impl<T> Histogram<T> {
    /// An empty histogram.
    #[must_use]
    pub fn new() -> Self {
        Self(PhantomData)
    }

    /// Discards a sample.
    pub fn record(&mut self, _value: u64) {}

    /// Discards equal samples.
    pub fn record_n(&mut self, _value: u64, _count: u64) {}

    /// The percentiles of no samples.
    #[must_use]
    pub fn percentile_stats(&self) -> PercentileStats {
        PercentileStats::default()
    }
}

/// A count of samples, and their percentiles.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names are the percentiles")]
pub struct PercentileStats {
    pub samples: u64,
    pub p0_1: u64,
    pub p1: u64,
    pub p5: u64,
    pub p10: u64,
    pub p50: u64,
    pub p90: u64,
    pub p99: u64,
    pub p99_9: u64,
}

impl fmt::Display for PercentileStats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("not recorded")
    }
}

/// A chart that stays empty.
#[derive(Clone, Copy, Debug, Default)]
pub struct AsciiChart;

impl AsciiChart {
    /// An empty chart.
    #[must_use]
    pub fn new() -> Self {
        Self
    }

    /// Discards a series.
    #[must_use]
    pub fn add(self, _name: &str, _histogram: Histogram) -> Self {
        self
    }
}
