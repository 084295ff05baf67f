//! Measures how far the view is behind the log, for metrics, reports and warnings.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use metrics::{Gauge, gauge};
use tokio::time::Instant;

use crate::limits::{LAG_MARKS_MAX, LAG_MARKS_PAUSE, LAG_WARNED};
use crate::partition::Partition;

/// The lag of one partition.
pub(crate) struct Lag {
    partition: Arc<Partition>,
    /// Samples of the commit position, the oldest first; only those that the view has not reached.
    marks: VecDeque<(Instant, u64)>,
    is_warned: bool,
    records: Gauge,
    seconds: Gauge,
}

impl Lag {
    pub(crate) fn new(partition: Arc<Partition>) -> Self {
        let labels = [("partition", partition.number.to_string())];
        Self {
            partition,
            marks: VecDeque::new(),
            is_warned: false,
            records: gauge!("skep_view_lag_records", &labels),
            seconds: gauge!("skep_view_lag_seconds", &labels),
        }
    }

    /// Updates the lag from the commit position and the position that the view has read.
    pub(crate) fn update(&mut self, committed: u64, read: u64) {
        let now = Instant::now();
        while self.marks.front().is_some_and(|(_, position)| *position <= read) {
            self.marks.pop_front();
        }
        let is_new = self.marks.back().is_none_or(|(at, _)| now - *at >= LAG_MARKS_PAUSE);
        if committed > read && is_new && self.marks.len() < LAG_MARKS_MAX {
            self.marks.push_back((now, committed));
        }
        let behind = self.marks.front().map_or(Duration::ZERO, |(at, _)| now - *at);
        let records = committed.saturating_sub(read);
        self.partition.note(|progress| {
            progress.behind_records = records;
            progress.behind = behind;
        });
        #[allow(clippy::cast_precision_loss, reason = "a gauge")]
        self.records.set(records as f64);
        self.seconds.set(behind.as_secs_f64());
        if behind >= LAG_WARNED && !self.is_warned {
            let (partition, seconds) = (self.partition.number, behind.as_secs());
            tracing::warn!(
                partition,
                records,
                seconds,
                "the view is behind the log: searches wait or are rejected until the load drops \
                 and it catches up"
            );
        } else if behind < LAG_WARNED / 2 && self.is_warned {
            tracing::info!(
                partition = self.partition.number,
                "the view has caught up with the log"
            );
        } else {
            return;
        }
        self.is_warned = !self.is_warned;
    }
}
