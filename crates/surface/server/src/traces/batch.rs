//! A bounded queue of finished spans, and the task that exports them in batches.
//!
//! The SDK's `BatchSpanProcessor` does not expose how many spans it drops, and its flush blocks the calling thread.

use std::time::Duration;

use metrics::{Counter, counter};
use opentelemetry::Context;
use opentelemetry_proto::tonic::collector::trace::v1::ExportTraceServiceRequest;
use opentelemetry_proto::transform::common::tonic::ResourceAttributesWithSchema;
use opentelemetry_proto::transform::trace::tonic::group_spans_by_resource_and_scope;
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::trace::{Span, SpanData, SpanProcessor};
use skep_config::TraceConfig;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout_at};
use tokio_util::sync::CancellationToken;

use super::otlp::{Client, ExportError, Rejected};
use crate::limits::{TRACE_FLUSH_TIMEOUT, TRACE_RETRY_PAUSE, TRACE_WARNING_INTERVAL};

fn dropped(reason: &'static str) -> Counter {
    counter!("skep_trace_spans_dropped_total", "reason" => reason)
}

/// Starts the export task.
pub(super) fn start(config: &TraceConfig, client: Client, resource: &Resource) -> (Queue, Worker) {
    let (sender, spans) = mpsc::channel(config.queue_spans);
    let stop = CancellationToken::new();
    let exporter = Exporter {
        client,
        resource: resource.into(),
        config: config.clone(),
        stop: stop.clone(),
        warned_at: None,
        exported: counter!("skep_trace_spans_exported_total"),
        failed: dropped("export_failed"),
        rejected: dropped("rejected"),
    };
    let task = skep_env::task::spawn(exporter.run(spans));
    (Queue { sender, overflowed: dropped("queue_full") }, Worker { stop, task })
}

/// The end of the queue that requests write to. It never waits.
#[derive(Debug)]
pub(super) struct Queue {
    sender: mpsc::Sender<SpanData>,
    overflowed: Counter,
}

impl SpanProcessor for Queue {
    fn on_start(&self, _: &mut Span, _: &Context) {}

    fn on_end(&self, span: SpanData) {
        if self.sender.try_send(span).is_err() {
            self.overflowed.increment(1);
        }
    }

    // Both would block; `Worker::flush` does their work.
    fn force_flush(&self) -> OTelSdkResult {
        Ok(())
    }

    fn shutdown_with_timeout(&self, _: Duration) -> OTelSdkResult {
        Ok(())
    }
}

/// The handle of the export task.
pub(super) struct Worker {
    stop: CancellationToken,
    task: JoinHandle<()>,
}

impl Worker {
    /// Exports what is queued without further retries, and ends the task.
    pub(super) async fn flush(mut self) {
        self.stop.cancel();
        if tokio::time::timeout(TRACE_FLUSH_TIMEOUT, &mut self.task).await.is_err() {
            self.task.abort();
            tracing::warn!(
                "the trace collector did not respond within {TRACE_FLUSH_TIMEOUT:?}; dropping the last spans"
            );
        }
    }
}

struct Exporter {
    client: Client,
    resource: ResourceAttributesWithSchema,
    config: TraceConfig,
    stop: CancellationToken,
    warned_at: Option<Instant>,
    exported: Counter,
    failed: Counter,
    rejected: Counter,
}

impl Exporter {
    async fn run(mut self, mut spans: mpsc::Receiver<SpanData>) {
        while let Some(batch) = self.next_batch(&mut spans).await {
            let count = batch.len() as u64;
            let resource_spans = group_spans_by_resource_and_scope(batch, &self.resource);
            match self.export(&ExportTraceServiceRequest { resource_spans }).await {
                Ok(Rejected { spans, reason }) => {
                    let rejected = spans.min(count);
                    self.exported.increment(count - rejected);
                    self.rejected.increment(rejected);
                    if rejected > 0 {
                        self.warn(rejected, &format!("the collector rejected them: {reason}"));
                    }
                }
                Err(error) => {
                    self.failed.increment(count);
                    self.warn(count, &error.message);
                }
            }
        }
    }

    /// Waits until a batch is full or its first span is `batch_delay` old. `None` once the queue is closed and empty.
    async fn next_batch(&self, spans: &mut mpsc::Receiver<SpanData>) -> Option<Vec<SpanData>> {
        let (mut batch, size) = (Vec::new(), self.config.batch_spans);
        let mut deadline = None;
        while batch.len() < size {
            let room = size - batch.len();
            tokio::select! {
                biased;
                () = self.stop.cancelled(), if !spans.is_closed() => spans.close(),
                received = spans.recv_many(&mut batch, room) => {
                    if received == 0 {
                        break;
                    }
                    deadline.get_or_insert_with(|| Instant::now() + self.config.batch_delay);
                }
                () = tokio::time::sleep_until(deadline.unwrap_or_else(Instant::now)), if deadline.is_some() => break,
            }
        }
        (!batch.is_empty()).then_some(batch)
    }

    /// Sends one batch, and retries transient failures with exponential backoff until the timeout.
    async fn export(&self, request: &ExportTraceServiceRequest) -> Result<Rejected, ExportError> {
        let deadline = Instant::now() + self.config.timeout;
        let mut backoff = TRACE_RETRY_PAUSE;
        loop {
            let is_last = self.stop.is_cancelled();
            let error = match timeout_at(deadline, self.client.export(request)).await {
                Ok(Ok(rejected)) => return Ok(rejected),
                Ok(Err(error)) => error,
                Err(_) => {
                    ExportError::permanent(format!("no response within {:?}", self.config.timeout))
                }
            };
            let pause = error.retry_after.map(|after| after.max(backoff));
            let Some(pause) = pause.filter(|pause| !is_last && Instant::now() + *pause < deadline)
            else {
                return Err(error);
            };
            tokio::select! {
                () = sleep(pause) => backoff *= 2,
                () = self.stop.cancelled() => {}
            }
        }
    }

    fn warn(&mut self, spans: u64, reason: &str) {
        if self.warned_at.is_none_or(|at| at.elapsed() >= TRACE_WARNING_INTERVAL) {
            self.warned_at = Some(Instant::now());
            tracing::warn!(
                collector = ?self.config.url,
                spans,
                reason,
                "dropping spans; check the collector and the OTEL_EXPORTER_OTLP_ variables"
            );
        }
    }
}
