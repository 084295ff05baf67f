//! The load of the demo: customers that create orders, and the job workers.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;
use parking_lot::Mutex;
use serde_json::{Value, json};
use skep_client::proto::{ActivatedJob, CreateProcessInstanceRequest, PublishMessageRequest};
use skep_client::worker::WorkerEvent;
use skep_client::{Client, ErrorKind, JobOutcome, Options, Worker, WorkerHandle};
use tokio::task::JoinHandle;

use crate::failure::Failure;
use crate::limits::{DEMO_FINISH_MAX, DEMO_ORDERS_PER_CONNECTION};

/// Every job type of the models.
pub(super) const JOB_TYPES: &[&str] = &[
    "check-stock",
    "pack-goods",
    "remind-warehouse",
    "ship-parcel",
    "tell-customer",
    "charge-card",
    "send-invoice",
];

/// Upper bound of the latency histograms, microseconds.
const LATENCY_US_MAX: u64 = 600_000_000;

/// The metrics of the load.
#[derive(Default)]
pub(super) struct Counters {
    pub(super) started: AtomicU64,
    pub(super) finished: AtomicU64,
    pub(super) lost: AtomicU64,
    pub(super) jobs: AtomicU64,
    pub(super) jobs_failed: AtomicU64,
    pub(super) errors_thrown: AtomicU64,
    pub(super) messages: AtomicU64,
    /// Orders with an evaluated price, and the sum of their discounts in cents.
    pub(super) priced: AtomicU64,
    pub(super) discounts: AtomicU64,
    pub(super) refused: AtomicU64,
    pub(super) order_us: Latencies,
    pub(super) message_us: Latencies,
    pub(super) last_error: Mutex<Option<String>>,
}

impl Counters {
    /// Orders in flight.
    pub(super) fn open(&self) -> u64 {
        let done = self.finished.load(Ordering::Relaxed) + self.lost.load(Ordering::Relaxed);
        self.started.load(Ordering::Relaxed).saturating_sub(done)
    }

    fn record_price(&self, variables: &str) {
        let variables: Value = serde_json::from_str(variables).unwrap_or_default();
        let amount = variables["price"]["amount"].as_f64();
        if let (Some(total), Some(amount)) = (variables["total"].as_f64(), amount) {
            self.priced.fetch_add(1, Ordering::Relaxed);
            let discount = ((total - amount) * 100.0).round().max(0.0);
            self.discounts.fetch_add(discount as u64, Ordering::Relaxed);
        }
    }

    fn record_error(&self, error: &skep_client::Error) {
        *self.last_error.lock() = Some(error.to_string());
    }
}

/// A latency histogram, in microseconds.
pub(super) struct Latencies(Mutex<Histogram<u64>>);

impl Default for Latencies {
    fn default() -> Self {
        Self(Mutex::new(Histogram::new_with_max(LATENCY_US_MAX, 3).expect("valid bounds")))
    }
}

impl Latencies {
    fn record(&self, since: Instant) {
        let us = u64::try_from(since.elapsed().as_micros()).unwrap_or(LATENCY_US_MAX);
        self.0.lock().saturating_record(us.clamp(1, LATENCY_US_MAX));
    }

    pub(super) fn percentiles(&self) -> String {
        let at = |quantile| self.0.lock().value_at_quantile(quantile) as f64 / 1_000.0;
        format!("p50 {:.1} ms, p95 {:.1} ms, p99 {:.1} ms", at(0.5), at(0.95), at(0.99))
    }
}

/// The running customers and workers.
pub(super) struct Load {
    starting: Arc<AtomicBool>,
    customers: Vec<JoinHandle<()>>,
    workers: Workers,
}

impl Load {
    /// Connects and starts the load.
    pub(super) async fn start(
        address: &str,
        counters: Arc<Counters>,
        orders: u32,
    ) -> Result<Self, Failure> {
        let starting = Arc::new(AtomicBool::new(true));
        let client = Client::connect(address, Options::default()).await?;
        let workers = Workers::start(&client, &counters);
        let next = Arc::new(AtomicU64::new(0));
        let mut customers = Vec::new();
        let mut connection = client;
        for customer in 0..orders {
            if customer % DEMO_ORDERS_PER_CONNECTION == 0 {
                connection = Client::connect(address, Options::default()).await?;
            }
            let orders = Customer {
                client: connection.clone(),
                counters: counters.clone(),
                starting: starting.clone(),
                next: next.clone(),
            };
            customers.push(skep_env::task::spawn(orders.order_repeatedly()));
        }
        Ok(Self { starting, customers, workers })
    }

    /// Stops creating orders.
    pub(super) fn stop_starting(&self) {
        self.starting.store(false, Ordering::Relaxed);
    }

    /// Stops all tasks.
    pub(super) async fn stop(self) {
        for customer in self.customers {
            customer.abort();
        }
        self.workers.stop().await;
    }
}

/// The workers of the shop, one for each job type.
pub(super) struct Workers(Vec<WorkerHandle>);

impl Workers {
    pub(super) fn start(client: &Client, counters: &Arc<Counters>) -> Self {
        let start = |job_type: &&'static str| start_worker(client.clone(), job_type, counters);
        Self(JOB_TYPES.iter().map(start).collect())
    }

    /// Stops all tasks.
    pub(super) async fn stop(self) {
        for worker in self.0 {
            worker.stop().await;
        }
    }
}

/// A fault that blocks an order until a user repairs it. The variable `trouble` has its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    /// The stock system's response lacks `inStock`, which a condition reads.
    Stock,
    /// The payment service fails at the first attempt.
    Card,
    /// The delivery message is never published.
    Parcel,
}

impl Fault {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Stock => "stock",
            Self::Card => "card",
            Self::Parcel => "parcel",
        }
    }
}

struct Customer {
    client: Client,
    counters: Arc<Counters>,
    starting: Arc<AtomicBool>,
    next: Arc<AtomicU64>,
}

impl Customer {
    async fn order_repeatedly(self) {
        while self.starting.load(Ordering::Relaxed) {
            let number = self.next.fetch_add(1, Ordering::Relaxed) + 1;
            let variables = json!({"orderId": format!("order-{number}"), "number": number, "total": 10 + number % 90});
            let order = CreateProcessInstanceRequest::latest("order")
                .with_variables(variables)
                .awaiting_result(DEMO_FINISH_MAX, vec!["total".to_owned(), "price".to_owned()]);
            let begin = Instant::now();
            self.counters.started.fetch_add(1, Ordering::Relaxed);
            match self.client.create_process_instance_with_result(order).await {
                Ok(order) => {
                    self.counters.finished.fetch_add(1, Ordering::Relaxed);
                    self.counters.record_price(&order.variables);
                    self.counters.order_us.record(begin);
                }
                Err(error) if error.kind() == ErrorKind::Exhausted => {
                    // Backpressure: the order was not created.
                    self.counters.started.fetch_sub(1, Ordering::Relaxed);
                    self.counters.refused.fetch_add(1, Ordering::Relaxed);
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
                Err(error) => {
                    self.counters.record_error(&error);
                    self.counters.lost.fetch_add(1, Ordering::Relaxed);
                }
            }
        }
    }
}

fn start_worker(client: Client, job_type: &'static str, counters: &Arc<Counters>) -> WorkerHandle {
    let shop = Arc::new(Shop {
        client: client.clone(),
        counters: counters.clone(),
        tried: Mutex::default(),
    });
    let counters = counters.clone();
    Worker::new(client, job_type)
        .with_name("demo")
        .with_jobs_active_max(128)
        .with_poll_interval(Duration::from_secs(1))
        .with_observer(move |event| match event {
            WorkerEvent::Answered(_, outcome) => {
                match outcome {
                    JobOutcome::Fail { .. } => &counters.jobs_failed,
                    JobOutcome::Error { .. } => &counters.errors_thrown,
                    _ => &counters.jobs,
                }
                .fetch_add(1, Ordering::Relaxed);
            }
            WorkerEvent::AnswerRefused(_, _, error) | WorkerEvent::SourceFailed(error) => {
                counters.record_error(error);
            }
            _ => {}
        })
        .start(move |job| work(shop.clone(), job))
}

/// The shared state of a worker's handlers.
struct Shop {
    client: Client,
    counters: Arc<Counters>,
    /// Keys of the payment jobs that have failed once; a retry succeeds.
    tried: Mutex<BTreeSet<i64>>,
}

/// How long a message is buffered for its order.
const MESSAGE_TIME_TO_LIVE: Duration = Duration::from_secs(60);

impl Shop {
    /// Publishes a message for an order, deduplicated by its ID. `false` means that the job must be retried, or the
    /// order would wait forever.
    async fn publish(&self, name: &str, order_id: &str) -> bool {
        let message = PublishMessageRequest::new(name, order_id)
            .with_message_id(order_id)
            .with_time_to_live(MESSAGE_TIME_TO_LIVE);
        let begin = Instant::now();
        match self.client.publish_message(message).await {
            Ok(_) => {
                self.counters.messages.fetch_add(1, Ordering::Relaxed);
                self.counters.message_us.record(begin);
                true
            }
            // A duplicate: only the response to the first attempt was lost.
            Err(error) if error.kind() == ErrorKind::Conflict => true,
            Err(error) => {
                self.counters.record_error(&error);
                false
            }
        }
    }
}

/// Handles a job. An order's path depends only on its number, so that runs are repeatable.
async fn work(shop: Arc<Shop>, job: ActivatedJob) -> JobOutcome {
    let variables: Value = serde_json::from_str(&job.variables).unwrap_or_default();
    let number = variables["number"].as_u64().unwrap_or(0);
    let order_id = variables["orderId"].as_str().unwrap_or_default().to_owned();
    let has = |fault: Fault| variables["trouble"] == fault.name();
    match job.r#type.as_str() {
        "check-stock" if has(Fault::Stock) => JobOutcome::complete(),
        "charge-card" if has(Fault::Card) && shop.tried.lock().insert(job.key) => {
            JobOutcome::Fail {
                message: "HTTP 503 from payment service".to_owned(),
                retries: Some(0),
                backoff: Duration::ZERO,
                variables: String::new(),
            }
        }
        "ship-parcel" if has(Fault::Parcel) => {
            JobOutcome::complete_with(json!({"trackingId": format!("parcel-{}", job.key)}))
        }
        "check-stock" => {
            if number % 50 == 7 && job.retries == 3 {
                return JobOutcome::fail("the stock system did not answer");
            }
            // One in ten is out of stock; of those, one in ten never arrives.
            let in_stock = !number.is_multiple_of(10);
            let arrives = !in_stock && !number.is_multiple_of(100);
            if arrives && !shop.publish("goods-arrived", &order_id).await {
                return JobOutcome::give_back(&job);
            }
            JobOutcome::complete_with(json!({"inStock": in_stock}))
        }
        "pack-goods" => {
            if number % 200 == 3 {
                tokio::time::sleep(Duration::from_millis(3_500)).await;
            }
            JobOutcome::complete()
        }
        "charge-card" => match number % 100 {
            1 => JobOutcome::error("CARD_EXPIRED"),
            2 => JobOutcome::complete_with(json!({"charged": false})),
            _ => JobOutcome::complete_with(
                json!({"charged": true, "receipt": format!("card-{}", job.key)}),
            ),
        },
        "send-invoice" => {
            JobOutcome::complete_with(json!({"receipt": format!("invoice-{}", job.key)}))
        }
        "ship-parcel" => {
            if !shop.publish("parcel-delivered", &order_id).await {
                return JobOutcome::give_back(&job);
            }
            JobOutcome::complete_with(json!({"trackingId": format!("parcel-{}", job.key)}))
        }
        _ => JobOutcome::complete(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_price_counts_with_its_discount() {
        let counters = Counters::default();
        counters.record_price(r#"{"total": 80, "price": {"rate": 0.1, "amount": 72}}"#);
        counters.record_price(r#"{"total": 80, "price": null}"#);
        assert_eq!(counters.priced.load(Ordering::Relaxed), 1);
        assert_eq!(counters.discounts.load(Ordering::Relaxed), 800);
    }
}
