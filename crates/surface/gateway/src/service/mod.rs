//! The service layer: everything that does not depend on the wire format.

pub(crate) mod access;
pub(crate) mod activation;
pub(crate) mod admin;
mod audit;
pub mod authentication;
mod caveats;
mod clock;
pub(crate) mod command;
pub(crate) mod connector_state;
pub(crate) mod decision_dry_run;
pub(crate) mod distributions;
pub(crate) mod documents;
pub mod identity;
pub(crate) mod imports;
pub mod metrics;
pub(crate) mod physical_tenant;
pub(crate) mod query;
pub(crate) mod resource;
mod secrets;
mod seen_positions;
mod test_reset;
mod ticker;
pub(crate) mod validate;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};

use futures::future::BoxFuture;
use parking_lot::{Mutex, MutexGuard};
use skep_broker_api::BrokerStatus;
use skep_env::Clock;
use skep_protocol::{Key, PartitionId, key};
use tokio_util::sync::CancellationToken;

pub use self::access::AccessPolicy;
pub use self::access::TenantRateLimits;
pub(crate) use self::access::{Call, Dispatched, Operation, Protocol, Scope};
use self::access::{IdentitySource, Node};
pub(crate) use self::caveats::Caveats;
pub use self::command::Accepted;
pub use self::documents::DocumentSettings;
use self::identity::IdentityReplica;
use self::metrics::Metrics;
use self::seen_positions::SeenPositions;
use crate::backend::Backend;
use crate::error::{GatewayError, Result};

/// Given the key of a process definition: why its webhooks get no events, by element id.
type WebhookProblems =
    Arc<dyn Fn(i64) -> BoxFuture<'static, BTreeMap<String, String>> + Send + Sync>;

/// The state that all transports of a node share; cheap to clone.
#[derive(Clone)]
pub struct Gateway {
    inner: Arc<Inner>,
}

struct Inner {
    node: Node,
    clock: Arc<dyn Clock>,
    metrics: Metrics,
    rate_limiter: OnceLock<access::RateLimiter>,
    documents: OnceLock<Arc<documents::Store>>,
    secrets: OnceLock<Arc<skep_secrets::Secrets>>,
    webhook_problems: OnceLock<WebhookProblems>,
    next_partition: AtomicU32,
    acknowledged: Mutex<SeenPositions>,
    stop: CancellationToken,
    ticker: Arc<ticker::Ticker>,
    address: Address,
    policy: AccessPolicy,
    /// One of its ports listens beyond loopback.
    is_reachable: AtomicBool,
    clock_mode: Mutex<clock::ClockMode>,
    audit: audit::AuditQueue,
    recent_reports: admin::RecentReports,
    identity: OnceLock<Arc<dyn IdentitySource>>,
    identity_replica: Arc<IdentityReplica>,
    initial_state: tokio::sync::Mutex<Option<test_reset::InitialState>>,
}

/// The address that a node advertises to clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    /// Host name or IP address.
    pub host: String,
    /// Port of the gRPC service.
    pub port: u16,
}

impl Address {
    /// The advertised address of a broker, or `fallback` if it advertises none.
    pub(crate) fn of_broker(broker: &BrokerStatus, fallback: &Self) -> Self {
        let parsed = broker.client_address.rsplit_once(':').and_then(|(host, port)| {
            Some(Self { host: host.to_owned(), port: port.parse().ok()? })
        });
        parsed.unwrap_or_else(|| fallback.clone())
    }
}

impl Gateway {
    /// An unprotected gateway in front of `backend`. `clock` measures request latency and the age of credentials.
    #[must_use]
    pub fn new(backend: Arc<dyn Backend>, clock: Arc<dyn Clock>, address: Address) -> Self {
        Self::with_policy(backend, clock, address, AccessPolicy::default())
    }

    /// Like [`Gateway::new`], with access control.
    #[must_use]
    pub fn with_policy(
        backend: Arc<dyn Backend>,
        clock: Arc<dyn Clock>,
        address: Address,
        policy: AccessPolicy,
    ) -> Self {
        let inner = Inner {
            node: Node::new(backend),
            identity_replica: Arc::new(IdentityReplica::new(clock.clone(), policy)),
            clock,
            metrics: Metrics::new(),
            rate_limiter: OnceLock::new(),
            documents: OnceLock::new(),
            secrets: OnceLock::new(),
            webhook_problems: OnceLock::new(),
            next_partition: AtomicU32::new(0),
            acknowledged: Mutex::default(),
            stop: CancellationToken::new(),
            ticker: Arc::default(),
            address,
            policy,
            is_reachable: AtomicBool::new(false),
            clock_mode: Mutex::default(),
            audit: audit::AuditQueue::default(),
            recent_reports: admin::RecentReports::default(),
            identity: OnceLock::new(),
            initial_state: tokio::sync::Mutex::default(),
        };
        Self { inner: Arc::new(inner) }
    }

    /// Sets, once, how the connectors in this process report the webhooks that cannot listen.
    pub fn report_webhooks(&self, problems: WebhookProblems) {
        let _ = self.inner.webhook_problems.set(problems);
    }

    /// Begins the shutdown: ends long polls and open streams.
    pub fn stop(&self) {
        self.inner.stop.cancel();
        self.inner.ticker.stop();
    }

    /// Resolves once [`Gateway::stop`] was called.
    pub fn stopping(&self) -> impl Future<Output = ()> + Send + use<> {
        self.inner.stop.clone().cancelled_owned()
    }

    pub(crate) fn is_stopping(&self) -> bool {
        self.inner.stop.is_cancelled()
    }

    /// The advertised address of this node.
    #[must_use]
    pub fn address(&self) -> &Address {
        &self.inner.address
    }

    /// The access checks of this gateway.
    #[must_use]
    pub fn policy(&self) -> AccessPolicy {
        self.inner.policy
    }

    /// Whether other machines can use one of its ports without credentials.
    #[must_use]
    pub fn is_exposed(&self) -> bool {
        !self.policy().authenticates && self.inner.is_reachable.load(Ordering::Relaxed)
    }

    /// Notes where its ports listen, and warns if that exposes it.
    pub(crate) fn listen_on(&self, addresses: impl IntoIterator<Item = IpAddr>) {
        let Some(bind) = addresses.into_iter().find(|it| !it.is_loopback()) else { return };
        self.inner.is_reachable.store(true, Ordering::Relaxed);
        if self.is_exposed() {
            tracing::warn!(
                %bind,
                "authentication is off: anybody who reaches these ports may do everything; set --auth basic or \
                 --auth oidc"
            );
        }
    }

    /// Sets the source of rights, once.
    pub(crate) fn set_identity(&self, identity: Arc<dyn IdentitySource>) {
        let _ = self.inner.identity.set(identity);
    }

    pub(crate) fn identity(&self) -> Result<&Arc<dyn IdentitySource>> {
        self.inner.identity.get().ok_or_else(|| {
            let reason =
                "This gateway has not loaded the users and authorizations yet; retry with backoff";
            GatewayError::unavailable(reason)
        })
    }

    pub(crate) fn node(&self) -> &Node {
        &self.inner.node
    }

    fn metrics(&self) -> &Metrics {
        &self.inner.metrics
    }

    /// The next partition in round-robin order.
    fn next_partition(&self) -> PartitionId {
        let partitions = self.node().partitions().max(1);
        self.inner.next_partition.fetch_add(1, Ordering::Relaxed) % partitions + 1
    }

    /// The partition that generated `key`; NOT_FOUND if the cluster has no such partition.
    fn locate(&self, key: i64) -> Result<(PartitionId, Key)> {
        let partitions = self.partitions()?;
        let unsigned = Key::try_from(key).unwrap_or(0);
        let partition = key::partition_of(unsigned);
        if partition == 0 || partition > partitions {
            return Err(GatewayError::not_found(format!(
                "Expected a key generated by this cluster, but no entity with key '{key}' can exist: \
                     its partition would be {partition}, and the partitions are 1 to {partitions}"
            )));
        }
        Ok((partition, unsigned))
    }

    /// Records a position that a client has seen, so that later searches include it.
    fn acknowledge(&self, partition: PartitionId, position: u64) {
        self.seen_positions().record(partition, position, || self.inner.clock.monotonic_us());
    }

    fn acknowledged(&self, partition: PartitionId) -> u64 {
        self.seen_positions().get(partition)
    }

    fn seen_positions(&self) -> MutexGuard<'_, SeenPositions> {
        let mut seen = self.inner.acknowledged.lock();
        seen.follow(self.node().incarnation(), || self.inner.clock.monotonic_us());
        seen
    }

    fn partitions(&self) -> Result<u32> {
        known(self.node().partitions())
    }

    /// The number of partitions that correlation keys and business ids are hashed over.
    fn hash_partitions(&self) -> Result<u32> {
        known(self.node().message_partitions())
    }
}

/// A partition count, which is 0 until the gateway has reached a broker.
fn known(partitions: u32) -> Result<u32> {
    if partitions == 0 {
        return Err(GatewayError::unavailable(
            "Expected to know the partitions of the cluster, but no broker has been reached yet; the request \
             was not applied, retry with backoff",
        ));
    }
    Ok(partitions)
}
