//! A sparse log-linear histogram of durations, with the bins of HdrHistogram.
//!
//! The crate `hdrhistogram` allocates every bin and has no negative counts, and `sketches-ddsketch` cannot remove a sample.
//! A rollup has few samples as a rule, and a deletion is a histogram with negative counts.

use prost::Message;

/// Each power of two has 64 bins. The middle of a bin is then within 1/128 of its values, and values below 128 are exact.
/// Stored histograms depend on it.
const PRECISION_BITS: u32 = 6;

/// Durations in milliseconds. Adding histograms loses no precision, and their order does not matter.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Histogram {
    /// The exact sum of the samples.
    #[prost(sint64, tag = "1")]
    sum: i64,
    /// The bins whose count is not 0, ascending.
    #[prost(uint32, repeated, tag = "2")]
    bins: Vec<u32>,
    /// The count of each.
    #[prost(sint64, repeated, tag = "3")]
    counts: Vec<i64>,
}

impl Histogram {
    /// The number of samples.
    #[must_use]
    pub fn count(&self) -> i64 {
        self.counts.iter().sum()
    }

    /// The exact sum of the samples.
    #[must_use]
    pub fn sum_ms(&self) -> i64 {
        self.sum
    }

    /// The nearest-rank percentile, with a relative error of at most 1/128: 0 is the minimum, 100 the maximum.
    #[must_use]
    pub fn percentile_ms(&self, percent: u8) -> Option<i64> {
        let rank = ((self.count() * i64::from(percent) + 99) / 100).max(1);
        let mut seen: i64 = 0;
        let (bin, _) = self.entries().find(|(_, count)| {
            seen += count;
            seen >= rank
        })?;
        Some(middle(bin))
    }

    /// Adds a sample with a `count` of 1, and removes it with -1. A clock that was set back yields a duration of 0.
    pub(crate) fn record(&mut self, ms: i64, count: i64) {
        let ms = ms.max(0);
        self.sum = self.sum.wrapping_add(ms * count);
        let bin = bin(ms);
        match self.bins.binary_search(&bin) {
            Ok(at) if self.counts[at] + count == 0 => {
                self.bins.remove(at);
                self.counts.remove(at);
            }
            Ok(at) => self.counts[at] += count,
            Err(at) => {
                self.bins.insert(at, bin);
                self.counts.insert(at, count);
            }
        }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.sum = self.sum.wrapping_add(other.sum);
        if other.bins.is_empty() {
            return;
        }
        let capacity = self.bins.len() + other.bins.len();
        let (mut bins, mut counts) = (Vec::with_capacity(capacity), Vec::with_capacity(capacity));
        let mut push = |(bin, count)| {
            if count != 0 {
                bins.push(bin);
                counts.push(count);
            }
        };
        let mut others = other.entries().peekable();
        for (bin, count) in self.entries() {
            while let Some(lower) = others.next_if(|(it, _)| *it < bin) {
                push(lower);
            }
            let more = others.next_if(|(it, _)| *it == bin).map_or(0, |(_, more)| more);
            push((bin, count + more));
        }
        others.for_each(push);
        (self.bins, self.counts) = (bins, counts);
    }

    fn entries(&self) -> impl Iterator<Item = (u32, i64)> + use<'_> {
        self.bins.iter().copied().zip(self.counts.iter().copied())
    }
}

fn bin(ms: i64) -> u32 {
    let shift = ms.checked_ilog2().unwrap_or_default().saturating_sub(PRECISION_BITS);
    (shift << PRECISION_BITS) + u32::try_from(ms >> shift).unwrap_or_default()
}

fn middle(bin: u32) -> i64 {
    let shift = (bin >> PRECISION_BITS).saturating_sub(1);
    (i64::from(bin - (shift << PRECISION_BITS)) << shift) + (1 << shift) / 2
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bin_is_within_the_stated_error_of_its_values() {
        let edges = (7..63).flat_map(|power| [(1 << power) - 1, 1 << power, (1 << power) + 1]);
        for ms in (0..20_000).chain(edges).chain([i64::MAX]) {
            assert!((middle(bin(ms)) - ms).abs() <= ms / 128, "{ms}");
        }
    }

    #[test]
    fn percentiles_are_nearest_rank() {
        let mut histogram = Histogram::default();
        assert_eq!(histogram.percentile_ms(50), None);
        for ms in [50, 15, 40, 20, 35] {
            histogram.record(ms, 1);
        }
        let found = [0, 30, 40, 50, 100].map(|percent| histogram.percentile_ms(percent));
        assert_eq!(found, [15, 20, 20, 35, 50].map(Some));
    }
}
