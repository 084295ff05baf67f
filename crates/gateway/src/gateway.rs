//! What both protocols share: hand a command to the right partition and understand the answer.

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use skep_broker::{BrokerStatus, Response};
use skep_env::Clock;
use skep_protocol::{Caller, Command, Key, PartitionId, Payload, key};
use tokio_util::sync::CancellationToken;

use crate::backend::{Backend, SubmitError};
use crate::error::{ErrorKind, GatewayError};
use crate::limits::{REQUEST_TIMEOUT_DEFAULT, REQUEST_TIMEOUT_MAX, STOP_GRACE};
use crate::metrics::Metrics;
use crate::outcome;

/// The command side of the gateway; cheap to clone.
#[derive(Clone)]
pub struct Gateway {
    inner: Arc<Inner>,
}

struct Inner {
    backend: Arc<dyn Backend>,
    clock: Arc<dyn Clock>,
    metrics: Metrics,
    next_partition: AtomicU32,
    /// The last position of each partition that an answer of this gateway told of.
    acknowledged: Mutex<BTreeMap<PartitionId, u64>>,
    stop: CancellationToken,
    address: Address,
}

/// Where clients are told that this node is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    /// Host name or address.
    pub host: String,
    /// Port of the gRPC service.
    pub port: u16,
}

impl Address {
    /// Where clients are told that a broker is; a broker that tells nothing is this node, or takes no
    /// clients.
    pub(crate) fn of_broker(broker: &BrokerStatus, mine: &Self) -> Self {
        let told = broker.client_address.rsplit_once(':');
        let parsed = told.and_then(|(host, port)| {
            Some(Self { host: host.to_owned(), port: port.parse().ok()? })
        });
        parsed.unwrap_or_else(|| mine.clone())
    }
}

/// The event that fulfilled a command.
#[derive(Clone, Debug, PartialEq)]
pub struct Accepted {
    /// Key of the event.
    pub key: Key,
    /// The partition whose log has it.
    pub partition: PartitionId,
    /// Its position there: a search that has seen this position has seen the event.
    pub position: u64,
    /// Value type, intent and value of the event.
    pub payload: Payload,
}

impl Gateway {
    /// A gateway in front of `backend`. `clock` measures how long requests take.
    #[must_use]
    pub fn new(backend: Arc<dyn Backend>, clock: Arc<dyn Clock>, address: Address) -> Self {
        let inner = Inner {
            backend,
            clock,
            metrics: Metrics::new(),
            next_partition: AtomicU32::new(0),
            acknowledged: Mutex::default(),
            stop: CancellationToken::new(),
            address,
        };
        Self { inner: Arc::new(inner) }
    }

    /// Ends waiting polls and open streams: the server is about to stop.
    pub fn stop(&self) {
        self.inner.stop.cancel();
    }

    /// Resolves when [`Gateway::stop`] was called.
    pub fn stopping(&self) -> impl Future<Output = ()> + Send + use<> {
        self.inner.stop.clone().cancelled_owned()
    }

    /// Whether [`Gateway::stop`] was called.
    pub(crate) fn is_stopping(&self) -> bool {
        self.inner.stop.is_cancelled()
    }

    /// Waits for an answer; once the server stops, no longer than `grace`.
    pub(crate) async fn unless_stopping<T>(
        &self,
        grace: Duration,
        answer: impl Future<Output = T>,
    ) -> Option<T> {
        let stopped = async {
            self.stopping().await;
            tokio::time::sleep(grace).await;
        };
        tokio::select! {
            biased;
            answer = answer => Some(answer),
            () = stopped => None,
        }
    }

    /// The broker's answer to a command that takes no longer than the engine does. One that still waits
    /// when the server stops, for a leader perhaps, does not hold it up.
    pub(crate) async fn answer<T>(
        &self,
        answer: impl Future<Output = Result<T, SubmitError>>,
    ) -> Result<T, SubmitError> {
        outcome::submitting();
        let answer = self.unless_stopping(STOP_GRACE, answer).await.unwrap_or_else(|| {
            let advice = "The request may or may not have been done: look before sending it again";
            Err(SubmitError {
                error: GatewayError::stopping(advice).possibly_applied(),
                not_accepted: false,
            })
        });
        if answer.as_ref().is_err_and(|refused| refused.not_accepted) {
            outcome::not_applied();
        }
        answer
    }

    /// Where clients are told that this node is.
    #[must_use]
    pub fn address(&self) -> &Address {
        &self.inner.address
    }

    pub(crate) fn clock(&self) -> &dyn Clock {
        &*self.inner.clock
    }

    /// The broker behind it.
    #[must_use]
    pub fn backend(&self) -> &Arc<dyn Backend> {
        &self.inner.backend
    }

    pub(crate) fn metrics(&self) -> &Metrics {
        &self.inner.metrics
    }

    /// The partition that the next request without a home goes to.
    pub(crate) fn next_partition(&self) -> PartitionId {
        let partitions = self.inner.backend.partitions().max(1);
        self.inner.next_partition.fetch_add(1, Ordering::Relaxed) % partitions + 1
    }

    /// Executes a command on one partition.
    pub(crate) async fn execute(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
    ) -> Result<Accepted, GatewayError> {
        let response = self.answer(self.inner.backend.submit(partition, command, timeout)).await;
        self.accepted(partition, response.map_err(|refused| refused.error)?)
    }

    /// Executes a command on the partition that made `key`.
    pub(crate) async fn execute_by_key(
        &self,
        caller: &Caller,
        key: i64,
        operation_reference: u64,
        payload: Payload,
    ) -> Result<Accepted, GatewayError> {
        let (partition, key) = self.locate(key)?;
        let caller = caller.clone();
        let command = Command { operation_reference, caller, ..Command::new(key, payload) };
        self.execute(partition, command, REQUEST_TIMEOUT_DEFAULT).await
    }

    /// The partition that made `key`.
    ///
    /// # Errors
    /// NOT_FOUND for a key that no partition of this cluster can have made.
    pub(crate) fn locate(&self, key: i64) -> Result<(PartitionId, Key), GatewayError> {
        let partitions = known(self.inner.backend.partitions())?;
        let unsigned = Key::try_from(key).unwrap_or(0);
        let partition = key::partition_of(unsigned);
        if partition == 0 || partition > partitions {
            return Err(GatewayError::new(
                ErrorKind::NotFound,
                format!(
                    "Expected a key made by this cluster, but no entity with key '{key}' can exist: \
                     its partition would be {partition}, and the partitions are 1 to {partitions}"
                ),
            ));
        }
        Ok((partition, unsigned))
    }

    /// Executes a command that any partition can take, beginning with the next in turn. Another
    /// partition is asked only when the one before certainly did not take the command.
    pub(crate) async fn execute_anywhere(
        &self,
        command: Command,
        timeout: Duration,
    ) -> Result<Accepted, GatewayError> {
        let partitions = self.inner.backend.partitions().max(1);
        let first = self.next_partition();
        let mut causes: Vec<(PartitionId, GatewayError)> = Vec::new();
        // With one partition nothing is copied.
        for offset in 0..if partitions > 1 { partitions } else { 0 } {
            let partition = (first - 1 + offset) % partitions + 1;
            let offer = self.inner.backend.offer(partition, command.clone(), timeout);
            match self.answer(offer).await {
                Ok(response) => return self.accepted(partition, response),
                Err(SubmitError { error, not_accepted: true }) => causes.push((partition, error)),
                Err(refused) => return Err(refused.error),
            }
        }
        if causes.iter().any(|(_, cause)| cause.kind == ErrorKind::ResourceExhausted) {
            return Err(refused_everywhere(causes));
        }
        // Nobody leads anything right now: the first partition that is led again takes it.
        match self.answer(self.inner.backend.submit(first, command, timeout)).await {
            Ok(response) => self.accepted(first, response),
            Err(SubmitError { error, not_accepted: true }) if causes.is_empty() => Err(error),
            Err(SubmitError { not_accepted: true, .. }) => Err(refused_everywhere(causes)),
            Err(refused) => Err(refused.error),
        }
    }

    fn accepted(
        &self,
        partition: PartitionId,
        response: Response,
    ) -> Result<Accepted, GatewayError> {
        match response {
            Response::Accepted { key, position, payload } => {
                self.acknowledge(partition, position);
                Ok(Accepted { key, partition, position, payload: *payload })
            }
            Response::Rejected { intent, rejection } => {
                outcome::not_applied();
                Err(GatewayError::rejected(intent, &rejection))
            }
            Response::Jobs { .. } => Err(GatewayError::unexpected_answer("a command")),
        }
    }

    /// Remembers what a client is told: searches that come later have to see it.
    pub(crate) fn acknowledge(&self, partition: PartitionId, position: u64) {
        let mut acknowledged = self.inner.acknowledged.lock();
        let last = acknowledged.entry(partition).or_default();
        *last = (*last).max(position);
    }

    /// The last position of a partition that clients of this gateway were told of.
    pub(crate) fn acknowledged(&self, partition: PartitionId) -> u64 {
        self.inner.acknowledged.lock().get(&partition).copied().unwrap_or_default()
    }

    /// How many partitions there are.
    ///
    /// # Errors
    /// UNAVAILABLE while it is not known.
    pub(crate) fn partitions(&self) -> Result<u32, GatewayError> {
        known(self.inner.backend.partitions())
    }

    /// The number of partitions that what has a home is spread over.
    ///
    /// # Errors
    /// UNAVAILABLE while it is not known.
    pub(crate) fn homes(&self) -> Result<u32, GatewayError> {
        known(self.inner.backend.message_partitions())
    }

    /// Length of a wait that the client asked for.
    pub(crate) fn timeout(requested_ms: i64) -> Duration {
        match u64::try_from(requested_ms) {
            Ok(0) | Err(_) => REQUEST_TIMEOUT_DEFAULT,
            Ok(milliseconds) => Duration::from_millis(milliseconds).min(REQUEST_TIMEOUT_MAX),
        }
    }
}

/// A number of partitions; a gateway that has not reached any broker does not know it.
fn known(partitions: u32) -> Result<u32, GatewayError> {
    if partitions == 0 {
        return Err(GatewayError::new(
            ErrorKind::Unavailable,
            "Expected to know the partitions of the cluster, but no broker has been reached yet; nothing was done, \
             retry after a pause",
        ));
    }
    Ok(partitions)
}

fn refused_everywhere(mut causes: Vec<(PartitionId, GatewayError)>) -> GatewayError {
    if causes.len() == 1
        && let Some((_, only)) = causes.pop()
    {
        return only;
    }
    let exhausted = causes.iter().any(|(_, cause)| cause.kind == ErrorKind::ResourceExhausted);
    let kind = if exhausted { ErrorKind::ResourceExhausted } else { ErrorKind::Unavailable };
    let mut error = GatewayError::new(
        kind,
        "Expected one of the partitions to take the request, but all of them refused; \
         nothing was done, retry after a pause",
    );
    error.causes = causes
        .into_iter()
        .map(|(partition, cause)| {
            GatewayError::new(cause.kind, format!("partition {partition}: {}", cause.message))
        })
        .collect();
    error
}
