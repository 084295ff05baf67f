//! A running server: broker, gateway and ports, wired together.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use skep_broker_api::{BrokerError, Environment, GatewayConfig};
use skep_env::fault::crash::end_this_process;
use skep_env::{Clock, SystemClock, descriptors};
use skep_feed::{Reader, Readers};
use skep_gateway::management::{Chaos, LogControl, Management, MetricsHandle, install_metrics};
use skep_gateway::server::{
    BoundAddresses, ListenAddresses, Listeners, RunningServers, Sockets, TrustedHosts, scheme,
};
use skep_gateway::{Address, DocumentSettings, Gateway};
use skep_node::DataLocation;
use skep_node::chaos::with_faults;
use skep_node::{BrokerConfig, RunningNode};
use skep_view::{DatabaseLocation, RetentionTime, VIEW_FOLDER, View, ViewConfig};
use tokio::task::JoinHandle;

use crate::connectors::Embedded;
use crate::console;
use crate::exporters::{Exporters, Pull};
use crate::identity::{Identity, Initialized};
use crate::limits::{DESCRIPTORS_FEW, IDENTITY_START_WAIT};
use crate::restore::{Predecessor, Restart, finish_switch};
use crate::tls::Certificates;
use crate::traces::Traces;
use crate::{documents, mcp, process_metrics, protection, resources};
use skep_config::{CommonConfig, GatewaySettings, Secret, ServerConfig, WhenFull};
use skep_terminal::failure::Failure;

/// Interval of metrics upkeep; scrapes are less frequent than this.
const METRICS_UPKEEP: Duration = Duration::from_secs(1);

/// The error for `--evidence` in a binary without that feature.
pub const NO_EVIDENCE: &str = "--evidence needs the `lab` feature, which this binary was built without; remove the \
     setting or build with the default features";

/// A running broker or gateway.
pub struct Server {
    node: RunningNode,
    gateway: Gateway,
    running: RunningServers,
    /// `None` if it cannot be restored: on a gateway, and without a backup store.
    restart: Option<Restart>,
    /// Background tasks, aborted at shutdown.
    tasks: Vec<JoinHandle<()>>,
    initialized: Initialized,
    traces: Option<Traces>,
    connectors: Option<Embedded>,
    /// The bound addresses of its ports.
    pub addresses: BoundAddresses,
    /// Whether the binary has the web console.
    pub has_console: bool,
    /// Its metrics registry.
    pub metrics: MetricsHandle,
}

impl Server {
    /// Starts a broker. Ports are bound first, so that a port conflict is found before a long recovery.
    ///
    /// # Errors
    /// When a port or the data cannot be used; the error says what to do.
    pub async fn start(config: &ServerConfig, logs: LogControl) -> Result<Self, Failure> {
        if let Some(warning) =
            config.open_cluster_port_warning(config.common.access.policy.authenticates)
        {
            tracing::warn!("{warning}");
        }
        Self::start_after(None, config, logs).await
    }

    async fn start_after(
        predecessor: Option<Predecessor>,
        config: &ServerConfig,
        logs: LogControl,
    ) -> Result<Self, Failure> {
        finish_switch(config)?;
        let policy = config.common.access.policy;
        if !config.in_memory {
            protection::check_folder(policy, &config.data_dir)?;
        }
        let exporters = Exporters::build(&config.exporters)?;
        let trusted = trusted_hosts(config);
        let (opened, sockets) = Opened::open(&config.common, trusted, predecessor.as_ref()).await?;
        let restart = config.backup.location.is_some().then(|| Restart {
            config: config.clone(),
            logs: logs.clone(),
            sockets,
        });
        if predecessor.is_none() {
            resources::fit(Some(config));
        }
        let environment =
            if config.virtual_time { Environment::virtual_time() } else { Environment::system() };
        let has_disk = !config.in_memory;
        let (environment, chaos) = with_chaos(
            opened.certificates.secure(environment),
            config.common.chaos_token.as_ref(),
            Some(config.node_id),
            has_disk,
        );
        let documents = documents::of_node(&config.common, Some(config))?;
        let mut broker = broker_config(config, &opened.addresses, &exporters)?;
        broker.backups.documents = documents
            .as_ref()
            .filter(|_| config.common.documents.is_backed_up)
            .map(|it| it.store.clone());
        broker.backups.omits_documents = !config.common.documents.is_backed_up;
        broker.documents = documents.as_ref().map(|it| it.store.clone());
        broker.erased_documents = documents::erased(config, documents.as_ref())?;
        broker.backups.local_documents = documents::local(config, documents.as_ref()).await;
        let node = RunningNode::start(broker, environment).await.map_err(start_failure)?;
        protection::admit(policy, &node).await?;
        let records = exporters.records();
        let control = skep_env::task::spawn(exporters.follow(node.clone()));
        let extras = Extras {
            chaos,
            identity: Identity::of_broker(config, documents.as_ref()),
            documents,
            records: Some(records),
            has_open_management: config.has_open_management,
        };
        let mut server = opened.serve(&config.common, node, logs, extras, predecessor).await?;
        server.tasks.push(control);
        server.restart = restart;
        // In recovery mode the initialization waits for its end.
        if config.cluster.is_none() && !server.gateway.is_recovering() {
            let _ = tokio::time::timeout(IDENTITY_START_WAIT, server.admin_password_file()).await;
        }
        Ok(server)
    }

    /// Starts a standalone gateway.
    ///
    /// # Errors
    /// When a port cannot be used; the error says what to do.
    pub async fn start_gateway(
        settings: &GatewaySettings,
        logs: LogControl,
    ) -> Result<Self, Failure> {
        let trusted = settings.common.trusted_hosts.clone();
        let (opened, _) = Opened::open(&settings.common, trusted, None).await?;
        resources::fit(None);
        let config = GatewayConfig {
            cluster_id: settings.cluster_id.clone(),
            brokers: settings.brokers.clone(),
            client_address: reachable(opened.addresses.grpc).to_string(),
        };
        let documents = documents::of_node(&settings.common, None)?;
        let token = settings.common.chaos_token.as_ref();
        let environment = opened.certificates.secure(Environment::system());
        let (environment, chaos) = with_chaos(environment, token, None, false);
        let store = documents.as_ref().map(|it| it.store.clone());
        let node = RunningNode::start_gateway_with(config, store, environment)
            .await
            .map_err(start_failure)?;
        protection::admit(settings.common.access.policy, &node).await?;
        let extras = Extras {
            chaos,
            documents,
            records: None,
            has_open_management: false,
            identity: Identity::of_gateway(&settings.common),
        };
        opened.serve(&settings.common, node, logs, extras, None).await
    }

    /// Resolves once identity data is initialized: to the file with the administrator's generated password, if this
    /// node has it.
    pub fn admin_password_file(&self) -> impl Future<Output = Option<PathBuf>> + Send + use<> {
        let mut initialized = self.initialized.clone();
        async move { initialized.wait_for(Option::is_some).await.ok()?.clone()? }
    }

    /// Resolves on a fatal error that needs an operator.
    pub async fn failure(&self) -> Failure {
        Failure::Stopped(self.node.failure().await)
    }

    /// Resolves when an online restore is committed, and [`Server::switch_to_restored`] has to be called.
    pub async fn restored(&self) {
        self.node.restored().await;
    }

    /// Stops the node, replaces its data by the restored data, and starts again on the same ports.
    ///
    /// # Errors
    /// Those of [`Server::start`]. The next start continues.
    pub async fn switch_to_restored(self) -> Result<Self, Failure> {
        let Self { node, gateway, running, restart, tasks, traces, connectors, metrics, .. } = self;
        let Some(Restart { config, logs, sockets }) = restart else {
            return Err(Failure::Stopped("this node cannot switch to restored data".to_owned()));
        };
        running.announce_restart();
        // Their jobs do not exist in the restored data, so there is nothing to drain.
        drop(connectors);
        tasks.iter().for_each(JoinHandle::abort);
        node.shutdown().await;
        let predecessor = Predecessor { running, gateway, metrics, sockets };
        let server = Self::start_after(Some(predecessor), &config, logs).await?;
        if let Some(traces) = traces {
            traces.flush().await;
        }
        tracing::info!("serving the restored data");
        Ok(server)
    }

    /// Shuts down gracefully: drains requests in flight, then stops the node.
    pub async fn stop(mut self) {
        // Otherwise the ports would stay open without anybody accepting.
        drop(self.restart.take());
        if let Some(embedded) = &mut self.connectors {
            embedded.connectors.drain().await;
        }
        self.running.shutdown().await;
        drop(self.connectors);
        self.node.shutdown().await;
        self.tasks.iter().for_each(JoinHandle::abort);
        if let Some(traces) = self.traces {
            traces.flush().await;
        }
    }
}

/// The parts that differ between brokers and gateways.
struct Extras {
    identity: Identity,
    chaos: Option<Chaos>,
    records: Option<Pull>,
    documents: Option<DocumentSettings>,
    has_open_management: bool,
}

/// Bound ports that serve only probes so far.
struct Opened {
    listeners: Listeners,
    certificates: Certificates,
    addresses: BoundAddresses,
    metrics: MetricsHandle,
}

impl Opened {
    /// Binds the ports, or shares those of a predecessor.
    async fn open(
        config: &CommonConfig,
        trusted: TrustedHosts,
        predecessor: Option<&Predecessor>,
    ) -> Result<(Self, Sockets), Failure> {
        let CommonConfig { bind, rest_port, grpc_port, management_port, .. } = *config;
        let CommonConfig { rest_bind, management_bind, .. } = *config;
        let addresses = ListenAddresses {
            bind,
            rest_bind,
            management_bind,
            rest_port,
            grpc_port,
            management_port,
        };
        let certificates = Certificates::load(&config.tls)?;
        provide_descriptors();
        let unshared = |error: std::io::Error| {
            Failure::Start(format!("cannot keep the ports open: {error}; raise ulimit -n"))
        };
        let (metrics, listeners) = match predecessor {
            Some(it) => (it.metrics.clone(), it.sockets.listeners().map_err(unshared)?),
            None => {
                let metrics = install_metrics().map_err(Failure::Local)?;
                let bound = Listeners::bind(&addresses).await;
                (metrics, bound.map_err(|error| Failure::Start(error.to_string()))?)
            }
        };
        let sockets = listeners.sockets().map_err(unshared)?;
        let listeners =
            listeners.with_tls(certificates.ports.clone()).with_cors(config.cors_origins.clone());
        let addresses = listeners
            .addresses()
            .map_err(|error| Failure::Local(format!("cannot read the bound addresses: {error}")))?;
        let listeners = listeners.authenticating(config.access.authentication.clone());
        let listeners = listeners.trusting(trusted).under(config.base_path.clone());
        let listeners = if predecessor.is_some() { listeners } else { listeners.answer_probes() };
        Ok((Self { listeners, certificates, addresses, metrics }, sockets))
    }

    async fn serve(
        self,
        config: &CommonConfig,
        node: RunningNode,
        logs: LogControl,
        extras: Extras,
        predecessor: Option<Predecessor>,
    ) -> Result<Server, Failure> {
        let Self { listeners, certificates, addresses, metrics } = self;
        let policy = config.access.policy;
        let traces = config.traces.as_ref().map(|it| Traces::start(it, &node.topology()));
        let traces = traces.transpose()?;
        let listeners = listeners.with_tracer(traces.as_ref().map(|it| it.tracer.clone()));
        let address =
            Address { host: addresses.grpc.ip().to_string(), port: addresses.grpc.port() };
        // Request durations use the system clock, even with virtual time.
        let gateway =
            Gateway::with_policy(Arc::new(node.clone()), Arc::new(SystemClock), address, policy);
        gateway.set_secrets(config.secrets.clone());
        let (mut tasks, initialized) = extras.identity.start(&gateway, &node).await?;
        tasks.push(skep_env::task::spawn(protection::watch(policy, node.clone())));
        let mut management = Management::new(gateway.clone(), metrics.clone(), logs);
        if let Some(chaos) = extras.chaos {
            management = management.with_chaos(chaos);
        }
        if extras.has_open_management {
            management = management.without_authentication();
        }
        if let Some(records) = extras.records {
            management = management.with_records(Arc::new(records));
        }
        if let Some(Secret(token)) = config.recovery_token.clone() {
            management = management.with_recovery_token(token);
        }
        if let Some(limits) = config.tenant_rate_limits.clone() {
            gateway.limit_tenant_rates(limits);
        }
        tasks.extend(extras.documents.map(|it| skep_env::task::spawn(gateway.serve_documents(it))));
        let rest_url =
            format!("{}://{}", scheme(addresses.has_tls.rest), reachable(addresses.rest));
        let connectors = config
            .connectors
            .clone()
            .map(|it| Embedded::start(it, &gateway, rest_url))
            .transpose()?;
        let listeners = match &connectors {
            Some(embedded) => listeners.with_webhooks(embedded.connectors.webhooks()),
            None => listeners,
        };
        let console = console::built_in();
        let has_console = console.is_there();
        let mcp = config.has_mcp.then(|| mcp::endpoints(&gateway, console.clone())).transpose()?;
        if let Some(predecessor) = &predecessor {
            // Until then this gateway could check no credentials.
            let mut initialized = initialized.clone();
            let waiting = initialized.wait_for(Option::is_some);
            let _ = tokio::time::timeout(IDENTITY_START_WAIT, waiting).await.map(drop);
            predecessor.running.hand_over();
        }
        let running = listeners.with_mcp(mcp).showing(console).serve(&gateway, management);
        if let Some(predecessor) = predecessor {
            predecessor.running.shutdown().await;
            gateway.inherit_audit_log(&predecessor.gateway);
        }
        tasks.push(skep_env::task::spawn(metrics_upkeep(node.clone(), metrics.clone())));
        tasks.extend(certificates.watch());
        Ok(Server {
            node,
            gateway,
            running,
            restart: None,
            tasks,
            initialized,
            traces,
            connectors,
            addresses,
            has_console,
            metrics,
        })
    }
}

/// Raises the soft limit of file descriptors to the hard limit.
pub fn provide_descriptors() {
    match descriptors::provide() {
        Ok(limit) if limit < DESCRIPTORS_FEW => tracing::warn!(
            limit,
            "the file descriptor limit is low; raise the hard limit (ulimit -Hn, or LimitNOFILE in systemd)"
        ),
        Ok(limit) => tracing::debug!(limit, "file descriptor limit"),
        Err(error) => tracing::warn!(%error, "cannot read the file descriptor limit"),
    }
}

/// Adds fault injection to the environment if there is a token.
fn with_chaos(
    machine: Environment,
    token: Option<&Secret>,
    node: Option<u32>,
    has_disk: bool,
) -> (Environment, Option<Chaos>) {
    let Some(Secret(token)) = token else { return (machine, None) };
    let machine = with_faults(machine, node, has_disk, Box::new(|_| end_this_process()));
    let chaos = machine.faults.clone().map(|points| Chaos { points, token: token.clone() });
    tracing::warn!("fault injection is enabled: anyone with the chaos token can break this node");
    (machine, chaos)
}

/// The trusted hosts. On loopback, where `Host` is always checked, they include the advertised cluster address.
fn trusted_hosts(config: &ServerConfig) -> TrustedHosts {
    let rest_bind = config.common.rest_bind.unwrap_or(config.common.bind);
    let advertised = config.cluster.as_ref().filter(|_| rest_bind.is_loopback());
    let advertised = advertised.and_then(|cluster| cluster.advertise.as_ref());
    let advertised = advertised.and_then(|advertised| TrustedHosts::new([advertised]).ok());
    config.common.trusted_hosts.clone().and(advertised.unwrap_or_default())
}

fn broker_config(
    config: &ServerConfig,
    addresses: &BoundAddresses,
    exporters: &Exporters,
) -> Result<BrokerConfig, Failure> {
    let mut readers: Readers = exporters.readers().collect();
    if let Some(folder) = &config.evidence {
        readers.push(evidence_writer(folder, config.node_id)?);
    }
    let (data, place) = if config.in_memory {
        (DataLocation::Memory, DatabaseLocation::Memory)
    } else {
        let folder = config.data_dir.clone();
        (DataLocation::Folder(folder.clone()), DatabaseLocation::Folder(folder.join(VIEW_FOLDER)))
    };
    let (backup_dir, backups) = crate::backups::open(&config.backup)?;
    Ok(BrokerConfig {
        data,
        node_id: config.node_id,
        partitions: config.partitions,
        cluster: config.cluster.clone(),
        zone: config.zone.clone(),
        client_address: client_address(config, addresses.grpc),
        memory_bytes: config.memory_bytes,
        runaway: config.runaway,
        business_id_uniqueness: config.business_id_uniqueness,
        state_check_interval: config.state_check_interval,
        erase_within: config.erase_within,
        max_feature_level: config.max_feature_level,
        timeouts: config.timeouts,
        backup_dir,
        backups,
        allows_purge: config.allows_purge,
        readers,
        peers_may_have_views: true,
        view: config.has_view.then(|| {
            let keeping = ViewConfig {
                time: match (config.virtual_time, config.is_history_set) {
                    (false, _) => RetentionTime::Wall(Arc::new(SystemClock)),
                    (true, true) => RetentionTime::Log,
                    // A test moves the clock for its timers, and then asserts on what has ended.
                    (true, false) => RetentionTime::Stopped,
                },
                audit_retention: config.audit_retention,
                variable_history: config.variable_history.clone(),
                forgets_when_full: config.history_when_full == WhenFull::Delete,
                erases_documents: config.erases_documents,
                ..ViewConfig::new(config.history.clone(), &place)
            };
            View::keeping(place, keeping)
        }),
        ..BrokerConfig::default()
    })
}

#[cfg(feature = "evidence")]
fn evidence_writer(folder: &Path, node: u32) -> Result<Arc<dyn Reader>, Failure> {
    Ok(Arc::new(crate::evidence::Writer::begin(folder, node)?))
}

#[cfg(not(feature = "evidence"))]
fn evidence_writer(_: &Path, _: u32) -> Result<Arc<dyn Reader>, Failure> {
    Err(Failure::Usage(NO_EVIDENCE.to_owned()))
}

/// The address advertised to clients. With a wildcard bind address, the host is that of the cluster address.
fn client_address(config: &ServerConfig, grpc: SocketAddr) -> String {
    let cluster = config.cluster.as_ref().filter(|_| grpc.ip().is_unspecified());
    let own = cluster.and_then(|it| it.advertise.as_ref().or(it.peers.get(&config.node_id)));
    let advertised = own.and_then(|it| Some(format!("{}:{}", it.rsplit_once(':')?.0, grpc.port())));
    advertised.unwrap_or_else(|| reachable(grpc).to_string())
}

async fn metrics_upkeep(node: RunningNode, metrics: MetricsHandle) {
    let mut ticks = tokio::time::interval(METRICS_UPKEEP);
    let started_ms = SystemClock.now_ms();
    loop {
        ticks.tick().await;
        node.publish_metrics();
        process_metrics::publish(started_ms);
        metrics.upkeep();
        descriptors::replenish();
    }
}

fn start_failure(error: BrokerError) -> Failure {
    Failure::Start(error.to_string())
}

/// The runtime that serves connections.
pub fn runtime() -> Result<tokio::runtime::Runtime, Failure> {
    runtime_with(resources::worker_threads(None))
}

/// The same for a process that runs partitions too.
pub fn broker_runtime(config: &ServerConfig) -> Result<tokio::runtime::Runtime, Failure> {
    runtime_with(resources::worker_threads(Some(config)))
}

fn runtime_with(worker_threads: usize) -> Result<tokio::runtime::Runtime, Failure> {
    tokio::runtime::Builder::new_multi_thread()
        .worker_threads(worker_threads)
        .thread_name("skep-net")
        .enable_all()
        .build()
        .map_err(|error| Failure::Local(format!("cannot start the runtime: {error}")))
}

/// The address to connect to: loopback for a wildcard address.
pub fn reachable(address: SocketAddr) -> SocketAddr {
    if !address.ip().is_unspecified() {
        return address;
    }
    // Without `::1`, as in Docker's default network, a listener on `::` still serves IPv4.
    let ip = if address.is_ipv6() && has_ipv6_loopback() {
        Ipv6Addr::LOCALHOST.into()
    } else {
        Ipv4Addr::LOCALHOST.into()
    };
    SocketAddr::new(ip, address.port())
}

fn has_ipv6_loopback() -> bool {
    let error = UdpSocket::bind((Ipv6Addr::LOCALHOST, 0)).err();
    error.is_none_or(|it| it.kind() != std::io::ErrorKind::AddrNotAvailable)
}
