//! The Kubernetes backend: a Helm release of Skep as the cluster under test
//! (`docs/adr/0033-chaos-on-kubernetes.md`).
//!
//! [`Release`] finds pods by label, replaces them through the API, and gives their ports loopback addresses. It never
//! uses a namespace that the user did not name, never reads a Secret, and changes no object except by deleting pods.

mod api;
mod lifecycle;
pub(crate) mod limits;
mod options;
mod pod;
mod tunnel;

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};
use std::time::Instant;

use k8s_openapi::api::core::v1;
use parking_lot::Mutex;
use skep_rest_model::KnownError;
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;
use tokio::runtime::Runtime;

use crate::cluster::faults::remote::Remote;
use crate::cluster::faults::token;
use crate::cluster::layout::NodeKind;
use crate::files::absolute;
use api::Api;
pub(crate) use api::is_denied;
use limits::{LISTEN_TIMEOUT, POD_LIST_AGE_MAX, POLL_INTERVAL};
use options::PodAccess;
pub use options::{KubernetesArgs, VARIABLES};
pub(crate) use pod::Pod;
use pod::{Port, RELEASE_LABEL, SELECTOR};
use tunnel::{Destination, Tunnel};

/// A release of Skep in a namespace. Its methods block, and work inside and outside an async runtime.
#[derive(Clone)]
pub struct Release {
    shared: Arc<Shared>,
    /// The options, with the release and the context that were found.
    options: KubernetesArgs,
    /// TLS and credentials for the pods.
    connection: ConnectionArgs,
    token_file: Option<PathBuf>,
}

/// The state that a release shares with its tunnels.
struct Shared {
    api: Api,
    release: String,
    /// `None` tries a port-forward first.
    access: Mutex<Option<PodAccess>>,
    /// The last list of pods, and when it was requested.
    pods: Mutex<(Instant, Vec<Pod>)>,
    tunnels: Mutex<BTreeMap<Destination, Tunnel>>,
    /// Why the last connection to a pod failed.
    tunnel_error: Mutex<Option<String>>,
}

impl std::fmt::Debug for Release {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        std::fmt::Display::fmt(self, f)
    }
}

/// `NAMESPACE/RELEASE`.
impl std::fmt::Display for Release {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.shared.api.namespace, self.shared.release)
    }
}

impl Release {
    /// Finds the release.
    ///
    /// # Errors
    /// No namespace is named, the API server is unreachable or denies access, or there is not exactly one release.
    pub fn find(options: &KubernetesArgs, connection: &ConnectionArgs) -> Result<Self, Failure> {
        let mut options = options.or_variables(|_| None)?;
        if let Some(file) = &mut options.kubeconfig {
            *file = absolute(Path::new(file))?.to_string_lossy().into_owned();
        }
        let given = options.clone();
        let (shared, server_name) = block_on(async move {
            let shared = Shared::discover(&given).await?;
            let server_name = shared.service_name().await;
            Ok((Arc::new(shared), server_name))
        })?;
        // A later `kubectl config use-context` or `helm install` must not redirect the steps of a run.
        options.release = Some(shared.release.clone());
        options.kube_context.clone_from(&shared.api.context);
        let connection = connection.with_default_server_name(server_name);
        Ok(Self { shared, options, connection, token_file: None })
    }

    /// Sets the file with the token of the fault points. Without one, `SKEP_CHAOS_TOKEN_FILE` or `SKEP_CHAOS_TOKEN` applies.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn with_token_file(self, file: Option<&Path>) -> Result<Self, Failure> {
        let variable = std::env::var_os("SKEP_CHAOS_TOKEN_FILE").filter(|it| !it.is_empty());
        let token_file = file.or(variable.as_deref().map(Path::new)).map(absolute).transpose()?;
        token_file.as_deref().map(token::read).transpose()?;
        Ok(Self { token_file, ..self })
    }

    /// The environment that makes `skep zbchaos` act on this release.
    pub fn environment(&self) -> Vec<(&'static str, OsString)> {
        let mut environment = self.options.environment();
        environment.extend(self.connection.environment());
        let token_file = self.token_file.iter();
        environment.extend(token_file.map(|file| ("SKEP_CHAOS_TOKEN_FILE", file.into())));
        environment
    }

    /// The flags with the same effect.
    pub(crate) fn flags(&self) -> Vec<OsString> {
        let values = self.options.values().into_iter();
        values.filter_map(|(flag, value)| Some(format!("{flag}={}", value?).into())).collect()
    }

    /// Tells it from a release of the same name in another Kubernetes cluster.
    pub(crate) fn id(&self) -> String {
        format!("{self}/{:x}", skep_protocol::fnv::hash(self.shared.api.server.as_bytes()))
    }

    /// TLS and credentials for the addresses of [`Release::gateways`].
    pub(crate) fn connection(&self) -> &ConnectionArgs {
        &self.connection
    }

    /// The pods of a kind: brokers by node id, gateways by name.
    pub(crate) fn pods(&self, kind: NodeKind) -> Result<Vec<Pod>, Failure> {
        let mut pods = self.all_pods()?;
        pods.retain(|pod| pod.kind == kind);
        Ok(pods)
    }

    /// The pods that serve clients: the gateways, or the brokers if there are none. Terminating ones are left out.
    pub(crate) fn gateway_pods(&self) -> Result<Vec<Pod>, Failure> {
        let mut pods = self.pods(pod::client_facing(&self.all_pods()?))?;
        pods.retain(|pod| pod.state != pod::State::Terminating);
        Ok(pods)
    }

    /// The pod of a broker.
    pub(crate) fn broker(&self, node_id: u32) -> Result<Pod, Failure> {
        let found = self.all_pods()?.into_iter().find(|pod| pod.node_id() == Some(node_id));
        found.ok_or_else(|| {
            let message = format!("{self} has no pod of broker {node_id}");
            Failure::guided(4, message, "`skep zbchaos brokers` lists the pods.")
        })
    }

    /// A gRPC address for each pod that serves clients. Each leads to another pod once its own is gone.
    pub(crate) fn gateways(&self) -> Result<Vec<String>, Failure> {
        let slots = 0..pod::serving(&self.all_pods()?).len();
        slots.map(|slot| Ok(self.tunnel(Destination::Gateway(slot))?.to_string())).collect()
    }

    /// The running pods of a kind, with their management ports.
    pub(crate) fn management(&self, kind: NodeKind) -> Result<Vec<(Pod, Server)>, Failure> {
        let port = |pod: Pod| {
            let address = self.tunnel(Destination::Management(pod.name.clone()))?;
            let scheme = match pod.has_management_tls {
                Some(true) => "https://",
                Some(false) => "http://",
                None => "",
            };
            let address = format!("{scheme}{address}");
            Ok((pod, self.connection.to(&address).http(&address)?))
        };
        self.pods(kind)?.into_iter().filter(Pod::is_running).map(port).collect()
    }

    /// The fault points of the running pods. A pod that is not running has no faults.
    ///
    /// # Errors
    /// There is no token, or a pod does not respond, has no fault points, or rejects the token.
    pub fn fault_points(&self, token: Option<&str>) -> Result<Remote, Failure> {
        let Some(token) = self.token()?.or(token.map(str::to_owned)) else {
            return Err(Failure::guided(
                2,
                format!("faults in {self} are injected by fault points, which need a token"),
                "Install the chart with chaos.enabled=true, and give its token with \
                 --chaos-token-file FILE or SKEP_CHAOS_TOKEN.",
            ));
        };
        let began = Instant::now();
        loop {
            let mut ports = self.management(NodeKind::Broker)?;
            ports.extend(self.management(NodeKind::Gateway)?);
            let ports: Vec<Server> = ports.into_iter().map(|(_, port)| port).collect();
            match Remote::find(&ports, &token) {
                Err(Failure::Unreachable(_)) if began.elapsed() < LISTEN_TIMEOUT => {
                    std::thread::sleep(POLL_INTERVAL);
                }
                Err(failure) if failure.is_about(KnownError::FaultsDisabled.phrase()) => {
                    let advice = "Upgrade the release with chaos.enabled=true and a token.";
                    let message = self.explain(failure).text();
                    return Err(Failure::guided(5, message, advice));
                }
                found => return found.map(Remote::discovered).map_err(|it| self.explain(it)),
            }
        }
    }

    /// Replaces the addresses of tunnels by the names of pods, and adds why a tunnel failed.
    pub fn explain(&self, failure: Failure) -> Failure {
        let mut message = failure.message().to_owned();
        for (destination, tunnel) in self.shared.tunnels.lock().iter() {
            let name = match destination {
                Destination::Management(pod) => format!("pod {pod}"),
                Destination::Gateway(_) => format!("the gateway of {self}"),
            };
            let address = tunnel.address;
            for form in
                [format!("https://{address}"), format!("http://{address}"), address.to_string()]
            {
                message = message.replace(&form, &name);
            }
        }
        let cause = self.shared.tunnel_error.lock().take();
        match cause.filter(|_| matches!(failure.exit_code(), 1 | 7 | 8)) {
            Some(cause) => Failure::guided(
                failure.exit_code(),
                format!("{message}; {cause}"),
                "Check the pods with `kubectl get pods`. --pod-access selects port-forward or \
                 direct connections, which the NetworkPolicy must admit.",
            ),
            None if message == failure.message() => failure,
            None => Failure::guided(failure.exit_code(), message, failure.advice()),
        }
    }

    /// The token of the fault points, from its file or from `SKEP_CHAOS_TOKEN`.
    pub(crate) fn token(&self) -> Result<Option<String>, Failure> {
        match &self.token_file {
            Some(file) => token::read(file).map(Some),
            None => Ok(std::env::var("SKEP_CHAOS_TOKEN").ok().filter(|token| !token.is_empty())),
        }
    }

    fn all_pods(&self) -> Result<Vec<Pod>, Failure> {
        self.call(|shared| async move { shared.pods().await })
    }

    fn tunnel(&self, destination: Destination) -> Result<SocketAddr, Failure> {
        let mut tunnels = self.shared.tunnels.lock();
        if let Some(tunnel) = tunnels.get(&destination) {
            return Ok(tunnel.address);
        }
        let tunnel = Tunnel::listen(&self.shared, destination.clone())?;
        Ok(tunnels.entry(destination).or_insert(tunnel).address)
    }

    fn call<T, F>(&self, request: impl FnOnce(Arc<Shared>) -> F) -> Result<T, Failure>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Failure>> + Send + 'static,
    {
        block_on(request(Arc::clone(&self.shared)))
    }
}

impl Shared {
    async fn discover(options: &KubernetesArgs) -> Result<Self, Failure> {
        let api = Api::new(options).await?;
        let requested = Instant::now();
        let mut pods = list(&api).await?;
        let release = choose(&api, &pods, options.release.as_deref())?;
        pods.retain(|pod| pod.release == release);
        let in_cluster = api.context.is_none().then_some(PodAccess::Direct);
        let access = options.pod_access.or(in_cluster);
        let running = pods.iter().find(|pod| pod.is_running()).cloned();
        let shared = Self {
            api,
            release,
            access: Mutex::new(access),
            pods: Mutex::new((requested, pods)),
            tunnels: Mutex::default(),
            tunnel_error: Mutex::default(),
        };
        // Behind a tunnel, a missing right would look like a node that is down, and be waited for.
        if let Some(pod) = running.filter(|_| access != Some(PodAccess::Direct))
            && let Err(failure) = tunnel::open(&shared, &pod, Port::Management).await
            && is_denied(&failure)
        {
            return Err(failure);
        }
        Ok(shared)
    }

    /// The pods of the release, from a recent list.
    async fn pods(&self) -> Result<Vec<Pod>, Failure> {
        let (requested, pods) = self.pods.lock().clone();
        if requested.elapsed() < POD_LIST_AGE_MAX { Ok(pods) } else { self.list_pods().await }
    }

    /// The pods of the release, from a new list.
    async fn list_pods(&self) -> Result<Vec<Pod>, Failure> {
        let requested = Instant::now();
        let mut pods = list(&self.api).await?;
        pods.retain(|pod| pod.release == self.release);
        let mut cached = self.pods.lock();
        if requested > cached.0 {
            // The name of a gateway pod never comes back.
            let is_gone = |old: &&Pod| pods.iter().all(|pod| pod.name != old.name);
            for old in cached.1.iter().filter(|old| old.kind == NodeKind::Gateway).filter(is_gone) {
                self.tunnels.lock().remove(&Destination::Management(old.name.clone()));
            }
            *cached = (requested, pods.clone());
        }
        Ok(pods)
    }

    /// The DNS name of the Service for clients, which the certificate is expected to have. Without it, a TLS error asks
    /// for `--server-name`.
    async fn service_name(&self) -> Option<String> {
        let pods = self.pods().await.ok()?;
        let pod = pods.iter().find(|pod| pod.kind == pod::client_facing(&pods))?;
        let selector = format!("{RELEASE_LABEL}={}", self.release);
        let services = self.api.list::<v1::Service>(&selector).await.ok()?;
        services.into_iter().find_map(|service| {
            let spec = service.spec?;
            let selects =
                spec.selector?.iter().all(|(key, value)| pod.labels.get(key) == Some(value));
            let has_grpc =
                spec.ports?.iter().any(|it| it.name.as_deref() == Some(Port::Grpc.name()));
            let is_headless = spec.cluster_ip.as_deref() == Some("None");
            let name = service.metadata.name?;
            (selects && has_grpc && !is_headless)
                .then(|| format!("{name}.{}.svc", self.api.namespace))
        })
    }
}

/// The pods of all releases.
async fn list(api: &Api) -> Result<Vec<Pod>, Failure> {
    let mut pods: Vec<Pod> =
        api.list::<v1::Pod>(SELECTOR).await?.iter().filter_map(Pod::of).collect();
    pods.sort_by_key(|pod| (pod.node_id(), pod.name.clone()));
    Ok(pods)
}

/// The release that is named, or the only one.
fn choose(api: &Api, pods: &[Pod], named: Option<&str>) -> Result<String, Failure> {
    let releases: BTreeSet<&str> = pods.iter().map(|pod| pod.release.as_str()).collect();
    let releases = Vec::from_iter(releases);
    let place = format!("namespace {} at {}", api.namespace, api.server);
    let all = releases.join(", ");
    match (named, releases.as_slice()) {
        (_, []) => Err(Failure::guided(
            4,
            format!("{place} has no Skep pods"),
            &format!("Check --namespace and --kube-context. Pods are selected by {SELECTOR}."),
        )),
        (Some(name), _) if releases.contains(&name) => Ok(name.to_owned()),
        (Some(name), _) => Err(Failure::guided(
            4,
            format!("{place} has no pods of the release {name:?}"),
            &format!("Its releases are: {all}."),
        )),
        (None, [only]) => Ok((*only).to_owned()),
        (None, _) => Err(Failure::guided(
            2,
            format!("{place} has several releases: {all}"),
            "Nothing was changed. Name one with --release.",
        )),
    }
}

/// A runtime of its own keeps the tunnels working while their caller blocks on a request through them.
fn runtime() -> Result<&'static Runtime, Failure> {
    static RUNTIME: LazyLock<std::io::Result<Runtime>> = LazyLock::new(|| {
        let mut builder = tokio::runtime::Builder::new_multi_thread();
        builder.worker_threads(1).thread_name("kubernetes").enable_all().build()
    });
    RUNTIME.as_ref().map_err(|error| Failure::Local(format!("cannot start a runtime: {error}")))
}

/// Unlike `Runtime::block_on`, this may be called from another runtime.
fn block_on<T: Send + 'static>(
    future: impl Future<Output = Result<T, Failure>> + Send + 'static,
) -> Result<T, Failure> {
    let (sender, receiver) = std::sync::mpsc::sync_channel(1);
    runtime()?.spawn(async move { sender.send(future.await).is_ok() });
    receiver.recv().map_err(|_| Failure::Local("a Kubernetes request panicked".to_owned()))?
}
