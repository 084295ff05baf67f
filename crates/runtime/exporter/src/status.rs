//! Exporter status, metrics and logging.

use std::sync::Arc;
use std::time::Duration;

use metrics::{Counter, Gauge, counter, gauge};
use skep_env::{Clock, SystemClock};
use skep_feed::Feed;
use skep_protocol::PartitionId;
use tokio::time::Instant;

use crate::batch::Encoded;
use crate::control::{Control, LastError, Phase, Report};
use crate::dead_letters::DeadLetters;
use crate::limits::{BATCH_RECORDS_MAX, REASON_CHARS, REPORT_MS};

/// Owns the report and the metrics of one exporter on one partition.
pub(crate) struct StatusReporter {
    exporter: String,
    partition: PartitionId,
    control: Arc<Control>,
    report: Report,
    /// When the lag began, for when there is no record to take a timestamp from.
    behind_since_ms: Option<i64>,
    /// When the retained log was last measured.
    measured_at: Option<Instant>,
    dead_letters: Arc<DeadLetters>,
    metrics: Metrics,
}

struct Metrics {
    exported: Counter,
    skipped: Counter,
    rejected: Counter,
    dropped: Counter,
    failures: Counter,
    dead_letters: Gauge,
    lag_records: Gauge,
    lag_seconds: Gauge,
}

impl StatusReporter {
    pub(crate) fn new(
        exporter: &str,
        partition: PartitionId,
        control: Arc<Control>,
        dead_letters: Arc<DeadLetters>,
    ) -> Self {
        control.register(partition, dead_letters.clone());
        let labels = [("exporter", exporter.to_owned()), ("partition", partition.to_string())];
        let metrics = Metrics {
            exported: counter!("skep_exporter_records_total", &labels),
            skipped: counter!("skep_exporter_skipped_total", &labels),
            rejected: counter!("skep_exporter_rejected_total", &labels),
            dropped: counter!("skep_exporter_dropped_total", &labels),
            dead_letters: gauge!("skep_exporter_dead_letters", &labels),
            failures: counter!("skep_exporter_failures_total", &labels),
            lag_records: gauge!("skep_exporter_lag_records", &labels),
            lag_seconds: gauge!("skep_exporter_lag_seconds", &labels),
        };
        Self {
            exporter: exporter.to_owned(),
            partition,
            control,
            report: Report::default(),
            behind_since_ms: None,
            measured_at: None,
            dead_letters,
            metrics,
        }
    }

    pub(crate) fn now_ms(&self) -> i64 {
        SystemClock.now_ms()
    }

    /// Bytes of retained log as of the last report.
    pub(crate) fn held_bytes(&self) -> u64 {
        self.report.held_bytes
    }

    /// Updates the report and the gauges. `next` is the next record to send.
    pub(crate) fn report(&mut self, phase: Phase, feed: &dyn Feed, next: Option<&Encoded>) {
        let (acknowledged, end, now_ms) = (feed.acknowledged(), feed.committed(), self.now_ms());
        let timelines = feed.timelines();
        let kept = end.position.saturating_sub(acknowledged.position);
        let exported_to = next
            .map_or(acknowledged.position, |record| timelines.log_position(record.position) - 1);
        let lag_records = end.position.saturating_sub(exported_to.max(acknowledged.position));
        self.behind_since_ms = match next {
            Some(record) => Some(record.timestamp_ms),
            None if lag_records > 0 => self.behind_since_ms.or(Some(now_ms)),
            None => None,
        };
        let lag_ms = self.behind_since_ms.map_or(0, |since| now_ms.saturating_sub(since));
        let report = &mut self.report;
        report.phase = phase;
        report.position = timelines.export_position(acknowledged.position);
        report.sending = next.map_or(0, |record| record.position);
        report.lag_records = lag_records;
        report.lag_ms = u64::try_from(lag_ms).unwrap_or(0);
        // Measuring takes time in proportion to the backlog.
        let is_due = |at: Instant| at.elapsed() >= Duration::from_millis(REPORT_MS);
        if kept <= BATCH_RECORDS_MAX as u64 || self.measured_at.is_none_or(is_due) {
            report.held_bytes = feed.retained_bytes();
            self.measured_at = Some(Instant::now());
        }
        let queue = self.dead_letters.lock();
        (report.dead_letters, report.dead_letter_bytes) = (queue.len() as u64, queue.bytes());
        drop(queue);
        report.timelines = timelines;
        self.metrics.dead_letters.set(gauge_value(report.dead_letters));
        self.metrics.lag_records.set(gauge_value(lag_records));
        self.metrics.lag_seconds.set(gauge_value(report.lag_ms) / 1_000.0);
        self.control.report(self.partition, report);
    }

    pub(crate) fn exported(&mut self, records: usize) {
        self.report.exported += records as u64;
        self.metrics.exported.increment(records as u64);
    }

    /// Counts skipped records.
    pub(crate) fn skipped(&mut self, records: usize) {
        self.report.skipped += records as u64;
        self.metrics.skipped.increment(records as u64);
    }

    /// A rejected record has become a dead letter.
    pub(crate) fn refused(&mut self, position: u64, reason: &str) {
        self.skipped(1);
        self.metrics.rejected.increment(1);
        let reason = self.remember(format!("record {position} was rejected: {reason}"));
        let (exporter, partition) = (&self.exporter, self.partition);
        tracing::error!(
            exporter,
            partition,
            position,
            reason,
            "record rejected and moved to the dead-letter queue; see `skep exporters dead-letters`"
        );
    }

    /// A dead letter was sent again and did not arrive.
    pub(crate) fn retry_failed(&mut self, position: u64, reason: &str) {
        let reason = self.remember(format!("dead letter {position} was not delivered: {reason}"));
        let (exporter, partition) = (&self.exporter, self.partition);
        tracing::warn!(exporter, partition, position, reason, "dead-letter redelivery failed");
    }

    /// Counts a failed attempt. Only a new reason is logged, because an outage may last a day.
    pub(crate) fn failed(&mut self, reason: &str, failures: u32) {
        self.metrics.failures.increment(1);
        let known = self.report.last_error.take().map(|error| error.reason);
        let reason = self.remember(reason.to_owned());
        let (exporter, partition) = (&self.exporter, self.partition);
        if failures == 1 || known.is_none_or(|known| known != reason) {
            tracing::warn!(
                exporter,
                partition,
                reason,
                "export failed; retaining the log and retrying"
            );
        }
    }

    /// Logs the end of an outage.
    pub(crate) fn recovered(&self, failures: u32) {
        let (exporter, partition) = (&self.exporter, self.partition);
        tracing::info!(exporter, partition, failures, "export recovered");
    }

    /// The records between these log positions will never be exported.
    pub(crate) fn missing(&mut self, first: u64, last: u64, why: &str) {
        self.metrics.dropped.increment((last + 1).saturating_sub(first));
        let [first, last] = [first, last].map(|it| self.report.timelines.export_position(it));
        self.remember(format!("records {first} to {last} were dropped: {why}"));
        let (exporter, partition) = (&self.exporter, self.partition);
        tracing::error!(
            exporter,
            partition,
            first,
            last,
            why,
            "records were dropped from the export"
        );
    }

    fn remember(&mut self, reason: String) -> String {
        let reason: String = reason.chars().take(REASON_CHARS).collect();
        let at_ms = self.now_ms();
        self.report.last_error = Some(LastError { at_ms, reason: reason.clone() });
        reason
    }
}

impl Drop for StatusReporter {
    /// The next leader reports from now on.
    fn drop(&mut self) {
        self.control.forget(self.partition);
        self.metrics.lag_records.set(0.0);
        self.metrics.lag_seconds.set(0.0);
        self.metrics.dead_letters.set(0.0);
    }
}

#[expect(clippy::cast_precision_loss, reason = "gauges are approximate")]
fn gauge_value(number: u64) -> f64 {
    number as f64
}
