//! `skep connectors`: the built-in connectors in a process of their own.

use std::net::SocketAddr;
use std::sync::Arc;

use clap::Args;
use skep_config::{ConnectorConfig, ConnectorOptions};
use skep_connectors::{Connectors, Remote, listen, metrics_routes};
use skep_gateway::management::install_metrics;
use skep_server::{logging, provide_descriptors};
use tokio::net::TcpListener;

use super::serve::{ConfigFile, environment};
use crate::connection::ConnectionArgs;
use crate::connection::RestArgs;
use crate::failure::Failure;
use crate::output::print_line;
use crate::signals::StopSignals;

#[derive(Debug, Args)]
#[command(after_help = "\
The connectors are REST, webhook, send message, e-mail, AI agent and MCP client.

It serves all tenants that its credentials are assigned to, and keeps no local state, so several can run.
With --rest-address it waits for a cluster that is not up yet. `skep serve --connectors` runs the same
inside a server. A model's {{secrets.NAME}} is the environment variable SECRET_NAME.

Examples:
  skep connectors --connectors-allow api.example.com
  skep connectors --rest-address gateway:8080 --listen 0.0.0.0:8085 --connectors-secrets-dir /run/secrets")]
pub(crate) struct ConnectorsArgs {
    /// Address for webhooks and /actuator/health; it has no TLS, so put a proxy in front of a public one
    #[arg(long, value_name = "IP:PORT", default_value = "127.0.0.1:8085")]
    listen: SocketAddr,

    /// Address for /metrics, without TLS or authentication [default: none]
    #[arg(long, value_name = "IP:PORT")]
    metrics_listen: Option<SocketAddr>,

    #[command(flatten)]
    file: ConfigFile,

    #[command(flatten)]
    options: ConnectorOptions,

    #[command(flatten)]
    rest: RestArgs,
}

impl ConnectorsArgs {
    pub(crate) async fn run(self, connection: &ConnectionArgs) -> Result<(), Failure> {
        let config = ConnectorConfig::resolve(&self.options, &environment(), self.file.path())?;
        if connection.tenant().is_some_and(|it| it != skep_protocol::DEFAULT_TENANT) {
            let reason = "connectors serve all tenants of their credentials; remove --tenant";
            return Err(Failure::Usage(reason.to_owned()));
        }
        logging::install(config.log_level, config.log_format)?;
        provide_descriptors();
        let gateway = self.rest.port(connection)?;
        let options = gateway.http_options(connection.options().request_timeout);
        let remote = Remote::new(&gateway.url(), options, gateway.credentials().clone())
            .map_err(|it| Failure::Usage(it.to_string()))?;
        let (address, listener) = bind(self.listen, "--listen").await?;
        if let Some(address) = self.metrics_listen {
            let (_, listener) = bind(address, "--metrics-listen").await?;
            let metrics = install_metrics().map_err(Failure::Start)?;
            skep_env::task::spawn(listen(
                listener,
                metrics_routes(move || metrics.render()),
                std::future::pending(),
            ));
        }
        let mut stop = StopSignals::new()?;
        let mut connectors = Connectors::start(config.settings, Arc::new(remote));
        print_line(&format!(
            "Connectors are running for {}, with webhooks at http://{address}/inbound/",
            gateway.url()
        ))?;
        skep_terminal::systemd::notify_ready();
        listen(listener, connectors.webhooks(), stop.first()).await;
        connectors.drain().await;
        Ok(())
    }
}

async fn bind(address: SocketAddr, flag: &str) -> Result<(SocketAddr, TcpListener), Failure> {
    let bound = TcpListener::bind(address).await.and_then(|it| Ok((it.local_addr()?, it)));
    bound.map_err(|error| {
        Failure::Start(format!(
            "cannot listen on {address}: {error}; choose another address with {flag}"
        ))
    })
}
