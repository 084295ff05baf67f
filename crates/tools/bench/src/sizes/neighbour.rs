//! A concurrent client that creates a small instance periodically and measures the latency.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;
use serde::Serialize;
use skep_client::proto::CreateProcessInstanceRequest;
use skep_client::{Client, Error};
use tokio::task::JoinHandle;

use skep_terminal::failure::Failure;

/// Pause between two instances.
const PAUSE: Duration = Duration::from_millis(10);

/// Upper bound of the latency histogram, microseconds: one hour.
const LONGEST_US: u64 = 3_600_000_000;

pub(super) struct Neighbour {
    stopped: Arc<AtomicBool>,
    task: JoinHandle<Result<Histogram<u64>, Error>>,
}

/// How long the creation of an instance took.
#[derive(Debug, Clone, Copy, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Latencies {
    instances: u64,
    p50_ms: f64,
    p99_ms: f64,
    longest_ms: f64,
}

impl Neighbour {
    pub(super) fn start(client: &Client) -> Self {
        let stopped = Arc::new(AtomicBool::new(false));
        let (client, is_stopped) = (client.clone(), Arc::clone(&stopped));
        let task = tokio::spawn(async move {
            let mut waits = Histogram::new_with_bounds(1, LONGEST_US, 3).expect("fixed bounds");
            while !is_stopped.load(Ordering::Relaxed) {
                let begun = Instant::now();
                let request = CreateProcessInstanceRequest::latest("bench_neighbour");
                client.create_process_instance(request).await?;
                waits.saturating_record(
                    u64::try_from(begun.elapsed().as_micros()).unwrap_or(LONGEST_US),
                );
                tokio::time::sleep(PAUSE).await;
            }
            Ok(waits)
        });
        Self { stopped, task }
    }

    pub(super) async fn stop(self) -> Result<Latencies, Failure> {
        self.stopped.store(true, Ordering::Relaxed);
        let waits = self
            .task
            .await
            .map_err(|error| Failure::Local(format!("the concurrent client stopped: {error}")))??;
        let ms = |us: u64| us as f64 / 1_000.0;
        Ok(Latencies {
            instances: waits.len(),
            p50_ms: ms(waits.value_at_quantile(0.5)),
            p99_ms: ms(waits.value_at_quantile(0.99)),
            longest_ms: ms(waits.max()),
        })
    }
}

impl std::fmt::Display for Latencies {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "p50 {:.1} ms, p99 {:.1} ms, max {:.0} ms",
            self.p50_ms, self.p99_ms, self.longest_ms
        )
    }
}
