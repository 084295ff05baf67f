//! Measured clock skew between two nodes.

use std::fmt;

use crate::limits::CLOCK_SKEW_MAX_MS;

/// The offset of a broker's clock from this node's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClockOffset {
    /// The broker.
    pub node_id: u32,
    /// Positive if the broker's clock is ahead.
    pub offset_ms: i64,
    /// The true offset differs by at most this much.
    pub uncertainty_ms: u64,
}

impl ClockOffset {
    /// The difference that is certain, in either direction.
    #[must_use]
    pub fn skew_ms(&self) -> u64 {
        self.offset_ms.unsigned_abs().saturating_sub(self.uncertainty_ms)
    }

    /// Whether the clocks certainly differ by more than [`CLOCK_SKEW_MAX_MS`].
    #[must_use]
    pub fn is_skewed(&self) -> bool {
        self.skew_ms() > CLOCK_SKEW_MAX_MS
    }

    /// Describes the skewed ones, with the remedy; `None` if there is none.
    #[must_use]
    pub fn describe_skew(offsets: &[Self]) -> Option<String> {
        let skewed: Vec<_> = offsets.iter().filter(|it| it.is_skewed()).collect();
        let list = skewed.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        let suspect = if skewed.len() > 1 && skewed.len() == offsets.len() {
            "this node disagrees with every broker, so check its clock first"
        } else {
            "synchronise the clocks with NTP"
        };
        (!skewed.is_empty()).then(|| {
            format!(
                "clock skew above {CLOCK_SKEW_MAX_MS} ms relative to this node: {list}. Timers and timeouts \
                 follow the clock of a partition's leader; {suspect}"
            )
        })
    }

    /// Whether both intervals may contain the same true offset.
    pub fn overlaps(&self, other: &Self) -> bool {
        self.offset_ms.abs_diff(other.offset_ms)
            <= self.uncertainty_ms.saturating_add(other.uncertainty_ms)
    }
}

impl fmt::Display for ClockOffset {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let direction = if self.offset_ms < 0 { "behind" } else { "ahead" };
        let (node, offset_ms) = (self.node_id, self.offset_ms.unsigned_abs());
        write!(f, "broker {node} is {offset_ms} ms {direction} (±{} ms)", self.uncertainty_ms)
    }
}
