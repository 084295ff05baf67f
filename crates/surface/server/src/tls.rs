//! Loads a node's certificates, and keeps them up to date.

use std::sync::Arc;

use skep_broker_api::Environment;
use skep_config::TlsConfig;
use skep_gateway::server::{PerPort, PortsTls};
use skep_terminal::failure::Failure;
use skep_tls::{ClusterMode, ServerTls, ServerTlsSettings, TlsNetwork};
use tokio::task::JoinHandle;

/// The loaded certificates of all ports.
pub(crate) struct Certificates {
    pub(crate) ports: PortsTls,
    cluster: Option<TlsNetwork>,
}

impl Certificates {
    pub(crate) fn load(config: &TlsConfig) -> Result<Self, Failure> {
        let failure = |port: &str, error: String| {
            Failure::Start(format!("cannot set up TLS on the {port} port: {error}"))
        };
        let load = |port: &'static str, settings: &Option<ServerTlsSettings>| {
            let loaded = settings.as_ref().map(|settings| ServerTls::load(port, settings));
            loaded.transpose().map_err(|error| failure(port, error))
        };
        let ports = PerPort {
            grpc: load("grpc", &config.ports.grpc)?,
            rest: load("rest", &config.ports.rest)?,
            management: load("management", &config.ports.management)?,
        };
        let cluster = config.cluster.as_ref().map(TlsNetwork::load).transpose();
        let cluster = cluster.map_err(|error| failure("cluster", error))?;
        if config.cluster.as_ref().is_some_and(|it| it.mode == ClusterMode::Prefer) {
            tracing::warn!(
                "--cluster-tls prefer still allows plaintext between nodes; change it to require once every node \
                 has a certificate"
            );
        }
        Ok(Self { ports, cluster })
    }

    /// Makes the connections between nodes use TLS, if that is configured.
    pub(crate) fn secure(&self, environment: Environment) -> Environment {
        match self.cluster.clone() {
            Some(network) => Environment { network: Arc::new(network), ..environment },
            None => environment,
        }
    }

    /// Starts the tasks that reload changed files.
    pub(crate) fn watch(self) -> Vec<JoinHandle<()>> {
        let PerPort { grpc, rest, management } = self.ports;
        let ports = [grpc, rest, management].into_iter().flatten();
        let cluster = self.cluster.map(|network| skep_env::task::spawn(network.watch()));
        ports.map(|tls| skep_env::task::spawn(tls.watch())).chain(cluster).collect()
    }
}
