//! The listeners of the gRPC, REST and management ports.
//!
//! `accept` takes connections, `connections` limits them, and `client` serves each. A request
//! passes through `drain` and `endpoint`, which applies the `origin` policy, and through
//! `trace` and `authenticate` before it reaches a transport; `fast_path` has a shorter way for the most
//! frequent ones. `tls` and `cors` have the settings of the same names.
//! `tunnel` serves a part of the REST API on the gRPC port.
//! `startup` answers probes until the node runs, and `sockets` keeps the ports open across a restore.

mod accept;
mod authenticate;
mod client;
mod connections;
mod connectors;
mod cors;
mod drain;
mod endpoint;
mod fast_path;
mod mcp;
mod origin;
mod physical_tenant;
mod rest_port;
mod socket;
mod sockets;
mod startup;
mod tls;
mod trace;
mod tunnel;

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::response::Response;
use http::HeaderValue;
use opentelemetry_sdk::trace::SdkTracer;
use skep_env::descriptors::OpenFiles;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tonic::codec::CompressionEncoding;
use tonic::service::Routes;
use tonic_health::pb::health_server::HealthServer;
use tonic_health::server::HealthReporter;
use tower::util::MapResponseLayer;

use self::authenticate::Authentication;
use self::connections::{Connections, Shares};
pub use self::connectors::api_for_connectors;
pub use self::cors::CorsOrigins;
use self::endpoint::{Endpoint, Purpose};
use self::fast_path::FastPath;
pub use self::mcp::ApiForMcp;
use self::origin::OriginPolicy;
pub use self::origin::TrustedHosts;
pub use self::rest_port::openapi_document;
pub use self::sockets::Sockets;
use self::startup::ManagementPort;
pub use self::tls::{PerPort, PortsTls, scheme};
use crate::limits::{AUDIT_STOP_TIMEOUT, DRAIN_TIMEOUT, REQUEST_BYTES_MAX};
use crate::proto::gateway_server::GatewayServer;
use crate::search_proto::search_server::SearchServer;
use crate::service::Gateway;
use crate::service::authentication::AuthenticationSettings;
use crate::transport::console::Console;
use crate::transport::grpc::{GrpcService, Health, SearchService, require_login};
pub use crate::transport::http::BasePath;
use crate::transport::management::{self, Management};

/// Where to listen. Port 0 takes a free one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListenAddresses {
    /// Address of the ports that have none of their own.
    pub bind: IpAddr,
    /// Address of the REST port.
    pub rest_bind: Option<IpAddr>,
    /// Address of the management port.
    pub management_bind: Option<IpAddr>,
    /// Port of the REST API.
    pub rest_port: u16,
    /// Port of the gRPC service.
    pub grpc_port: u16,
    /// Port for operators.
    pub management_port: u16,
}

/// A port that cannot be opened.
#[derive(Debug, thiserror::Error)]
#[error("{purpose} cannot listen on {address}: {source}; {advice}")]
pub struct BindError {
    purpose: &'static str,
    address: SocketAddr,
    advice: String,
    source: io::Error,
}

/// Bound ports that are not served yet.
pub struct Listeners {
    grpc: TcpListener,
    rest: TcpListener,
    management: ManagementPort,
    base_path: BasePath,
    addresses: BoundAddresses,
    tls: PortsTls,
    cors: Option<CorsOrigins>,
    trusted: TrustedHosts,
    console: Console,
    webhooks: Router,
    mcp: Option<Router>,
    authentication: AuthenticationSettings,
    tracer: Option<SdkTracer>,
}

/// The addresses that are listened on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BoundAddresses {
    /// gRPC.
    pub grpc: SocketAddr,
    /// REST.
    pub rest: SocketAddr,
    /// Management.
    pub management: SocketAddr,
    /// Which of them use TLS.
    pub has_tls: PerPort<bool>,
}

impl Listeners {
    /// Opens the three ports.
    ///
    /// # Errors
    /// When one of them is taken or not allowed; the error names the option that changes it.
    pub async fn bind(addresses: &ListenAddresses) -> Result<Self, BindError> {
        let open = |purpose, own: Option<(IpAddr, &'static str)>, port, flag| {
            let (bind, bind_flag) = own.unwrap_or((addresses.bind, "--bind"));
            open(purpose, SocketAddr::new(bind, port), bind_flag, flag)
        };
        let (grpc, grpc_address) = open("gRPC", None, addresses.grpc_port, "--grpc-port").await?;
        let own = addresses.rest_bind.zip(Some("--rest-bind"));
        let (rest, rest_address) = open("REST", own, addresses.rest_port, "--rest-port").await?;
        let own = addresses.management_bind.zip(Some("--management-bind"));
        let (management, management_address) =
            open("management", own, addresses.management_port, "--management-port").await?;
        let addresses = BoundAddresses {
            grpc: grpc_address,
            rest: rest_address,
            management: management_address,
            has_tls: PerPort::default(),
        };
        Ok(Self::of(grpc, rest, management, addresses))
    }

    fn of(
        grpc: TcpListener,
        rest: TcpListener,
        management: TcpListener,
        addresses: BoundAddresses,
    ) -> Self {
        let (tls, cors, trusted, console, authentication, tracer) = Default::default();
        let (management, base_path) = (ManagementPort::Bound(management), BasePath::default());
        Self {
            grpc,
            rest,
            management,
            base_path,
            addresses,
            tls,
            cors,
            trusted,
            console,
            webhooks: connectors::no_webhooks(),
            mcp: None,
            authentication,
            tracer,
        }
    }

    /// Serves these ports with TLS.
    #[must_use]
    pub fn with_tls(self, tls: PortsTls) -> Self {
        Self { addresses: BoundAddresses { has_tls: tls.are_set(), ..self.addresses }, tls, ..self }
    }

    /// Lets pages of these origins call the REST port.
    #[must_use]
    pub fn with_cors(self, cors: Option<CorsOrigins>) -> Self {
        Self { cors, ..self }
    }

    /// Also trusts these hosts and origins.
    #[must_use]
    pub fn trusting(self, trusted: TrustedHosts) -> Self {
        Self { trusted, ..self }
    }

    /// Identifies callers with these settings, if the gateway's policy authenticates.
    #[must_use]
    pub fn authenticating(self, authentication: AuthenticationSettings) -> Self {
        Self { authentication, ..self }
    }

    /// Records a span for each gRPC and REST request.
    #[must_use]
    pub fn with_tracer(self, tracer: Option<SdkTracer>) -> Self {
        Self { tracer, ..self }
    }

    /// Serves these routes on the REST port without authentication: a webhook checks its own credentials.
    #[must_use]
    pub fn with_webhooks(self, webhooks: Router) -> Self {
        Self { webhooks, ..self }
    }

    /// Serves these MCP endpoints on the REST port, to the same callers as the REST API.
    #[must_use]
    pub fn with_mcp(self, mcp: Option<Router>) -> Self {
        Self { mcp, ..self }
    }

    /// Serves this console.
    #[must_use]
    pub fn showing(self, console: Console) -> Self {
        Self { console, ..self }
    }

    /// Serves the REST port under this path prefix too, and uses it in links and redirects.
    #[must_use]
    pub fn under(self, base_path: BasePath) -> Self {
        Self { base_path, ..self }
    }

    /// Answers probes on the management port until [`Self::serve`]: live, but not ready. The port keeps the TLS and the
    /// trusted hosts that are set by now.
    #[must_use]
    pub fn answer_probes(self) -> Self {
        let (addresses, trusted, tls) = (self.addresses, &self.trusted, &self.tls);
        let probes = |router| new_endpoint(Purpose::Management, addresses, trusted, tls, router);
        let connections = Connections::new(Shares::of(OpenFiles::now()).management);
        let management = ManagementPort::Starting(self.management.open(probes, connections));
        Self { management, ..self }
    }

    /// The addresses, with the ports that the system chose.
    ///
    /// # Errors
    /// When the system does not tell.
    pub fn addresses(&self) -> io::Result<BoundAddresses> {
        Ok(self.addresses)
    }

    /// Serves all three ports.
    #[must_use]
    pub fn serve(self, gateway: &Gateway, management: Management) -> RunningServers {
        let shares = Shares::of(OpenFiles::now());
        let Self { addresses, trusted, tls, .. } = self;
        gateway.listen_on([addresses.rest, addresses.grpc, addresses.management].map(|it| it.ip()));
        let (tracer, webhooks) = (self.tracer, self.webhooks);
        let authentication =
            Authentication::start(gateway, self.authentication.clone(), &management);
        let layers = |router| {
            trace::around(
                tracer.as_ref(),
                Purpose::Rest,
                authentication.around(Purpose::Rest, router),
            )
        };
        let mcp = mcp::router(self.mcp, gateway, self.authentication, &trusted, layers);
        let webhooks = webhooks.merge(mcp);
        let probes = |router| new_endpoint(Purpose::Management, addresses, &trusted, &tls, router);
        let operators = self.management.open(probes, Connections::new(shares.management));
        let operated =
            authentication.around(Purpose::Management, management::router(management.clone()));
        // Spans are recorded by a middleware.
        let fast_path = tracer.is_none().then(|| Arc::new(FastPath::new(gateway, &authentication)));
        let endpoint = move |purpose, router| {
            let router = authentication.around(purpose, router);
            let router = trace::around(tracer.as_ref(), purpose, router);
            // Outside the traces too, because the path of a webhook may be a secret.
            let router =
                if purpose == Purpose::Rest { router.merge(webhooks.clone()) } else { router };
            new_endpoint(purpose, addresses, &trusted, &tls, router)
                .with_fast_path(fast_path.clone())
        };
        let stop = CancellationToken::new();
        let rest = endpoint(Purpose::Rest, rest_port::router(gateway, self.console));
        let rest = Arc::new(rest.with_cors(self.cors).under(self.base_path));
        let tunneled = Arc::clone(&rest);
        let rest = tokio::spawn(accept::accept(
            self.rest,
            rest,
            Connections::new(shares.clients),
            stop.clone(),
        ));
        let (listener, served, stopped) = (self.grpc, gateway.clone(), stop.clone());
        let grpc = tokio::spawn(async move {
            let endpoint = endpoint(Purpose::Grpc, grpc_router(served).await).with_tunnel(tunneled);
            accept::accept(listener, endpoint, Connections::new(shares.clients), stopped).await;
        });
        management.set_started();
        // The management port stays open until the others are drained: probes watch a shutdown.
        let (stop_management, operators) = operators.serve(operated);
        RunningServers {
            gateway: gateway.clone(),
            management,
            stop,
            stop_management,
            grpc,
            rest,
            operators,
        }
    }
}

fn new_endpoint(
    purpose: Purpose,
    addresses: BoundAddresses,
    trusted: &TrustedHosts,
    tls: &PortsTls,
    router: Router,
) -> Endpoint {
    let (address, tls) = match purpose {
        Purpose::Grpc => (addresses.grpc, &tls.grpc),
        Purpose::Rest => (addresses.rest, &tls.rest),
        Purpose::Management => (addresses.management, &tls.management),
    };
    // Beyond loopback, a server cannot know all its host names.
    let checks_host = address.ip().is_loopback() || !trusted.is_empty();
    // Browsers cannot call the gRPC port, and its clients use any authority.
    let checks_host = checks_host && purpose != Purpose::Grpc;
    let policy = OriginPolicy { trusted: trusted.clone(), checks_host };
    Endpoint::new(purpose, addresses, policy, router).with_tls(tls.clone())
}

async fn open(
    purpose: &'static str,
    address: SocketAddr,
    bind_flag: &'static str,
    flag: &'static str,
) -> Result<(TcpListener, SocketAddr), BindError> {
    let opened = TcpListener::bind(address).await;
    let opened = opened.and_then(|it| it.local_addr().map(|address| (it, address)));
    opened.map_err(|source| {
        let advice = match source.kind() {
            io::ErrorKind::AddrInUse => {
                format!(
                    "another process uses this port: stop it, or choose another one with {flag}"
                )
            }
            io::ErrorKind::PermissionDenied => {
                format!("ports below 1024 need privileges: choose another one with {flag}")
            }
            io::ErrorKind::AddrNotAvailable => {
                format!(
                    "this machine does not have that address: choose another one with {bind_flag}"
                )
            }
            _ => format!("choose another address with {bind_flag} or another port with {flag}"),
        };
        BindError { purpose, address, advice, source }
    })
}

/// The running servers.
pub struct RunningServers {
    gateway: Gateway,
    management: Management,
    stop: CancellationToken,
    stop_management: CancellationToken,
    grpc: JoinHandle<()>,
    rest: JoinHandle<()>,
    operators: JoinHandle<()>,
}

impl RunningServers {
    /// Makes the probes report a startup, live but not ready, while the node is replaced. All ports keep answering.
    pub fn announce_restart(&self) {
        self.management.set_restarting();
    }

    /// Leaves new connections to a successor on the same [`Sockets`]. Open ones close after their requests.
    pub fn hand_over(&self) {
        self.stop.cancel();
        self.stop_management.cancel();
    }

    /// Graceful shutdown: stops accepting, ends polls and streams, and waits up to
    /// [`DRAIN_TIMEOUT`] for in-flight requests.
    pub async fn shutdown(mut self) {
        self.gateway.stop();
        self.stop.cancel();
        let drained = async {
            let _ = tokio::join!(&mut self.grpc, &mut self.rest);
        };
        if tokio::time::timeout(DRAIN_TIMEOUT, drained).await.is_err() {
            tracing::warn!(
                "graceful shutdown timed out after {DRAIN_TIMEOUT:?}; aborting in-flight requests"
            );
            self.grpc.abort();
            self.rest.abort();
        }
        if tokio::time::timeout(AUDIT_STOP_TIMEOUT, self.gateway.flush_audit_log()).await.is_err() {
            tracing::warn!(
                "no partition took the last entries of the audit log before the shutdown"
            );
        }
        self.stop_management.cancel();
        // Scrapers keep their connections open: do not wait for them.
        if tokio::time::timeout(Duration::from_millis(200), &mut self.operators).await.is_err() {
            self.operators.abort();
        }
    }
}

/// The gRPC services.
async fn grpc_router(gateway: Gateway) -> Router {
    let reporter = HealthReporter::new();
    reporter.set_serving::<GatewayServer<GrpcService>>().await;
    let health = HealthServer::new(Health::new(&reporter, gateway.clone()));
    let search = SearchServer::new(SearchService::new(gateway.clone()));
    let service = gateway_service(gateway.clone());
    let routes = Routes::new(service).add_service(health).add_service(search).prepare();
    require_login(routes.into_axum_router(), gateway)
        .layer(MapResponseLayer::new(clear_size_error as fn(_) -> _))
}

fn gateway_service(gateway: Gateway) -> GatewayServer<GrpcService> {
    // Some clients compress requests unasked. Responses are not compressed.
    GatewayServer::new(GrpcService::new(gateway))
        .accept_compressed(CompressionEncoding::Gzip)
        .max_decoding_message_size(REQUEST_BYTES_MAX)
}

/// Maps tonic's OUT_OF_RANGE for an oversized message to RESOURCE_EXHAUSTED, which Zeebe clients
/// expect, and adds a remedy.
fn clear_size_error(mut response: Response) -> Response {
    let out_of_range = HeaderValue::from_static("11");
    if response.headers().get("grpc-status") == Some(&out_of_range) {
        let headers = response.headers_mut();
        headers.insert("grpc-status", HeaderValue::from_static("8"));
        headers.insert(
            "grpc-message",
            HeaderValue::from_static(
                "Expected a message of at most 4194304 bytes; store large documents elsewhere and pass a reference",
            ),
        );
    }
    response
}

#[cfg(test)]
mod tests;
