//! `skep gateway`: a standalone, stateless gateway in front of a cluster.

use std::time::Instant;

use clap::Args;
use skep_config::{GatewayOptions, GatewaySettings};
use skep_server::{self as server, Server, logging};

use crate::command::announce::Banner;
use crate::command::serve::{ConfigFile, environment, serve_until_stopped};
use crate::failure::Failure;
use crate::signals::StopSignals;

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct GatewayArgs {
    #[command(flatten)]
    file: ConfigFile,

    #[command(flatten)]
    options: GatewayOptions,
}

const AFTER_HELP: &str = "\
Routes each client request to the leader of its partition. Gateways are stateless: run any number, and stop any of them.
Every setting is also an environment variable (SKEP_BROKERS) and a file key (brokers: ...).
`skep config check --gateway` validates the settings.

Examples:
  skep gateway --brokers 10.0.0.1:26502,10.0.0.2:26502
  skep gateway --brokers 127.0.0.1:26502 --rest-port 0 --grpc-port 0 --management-port 0";

impl GatewayArgs {
    /// Serves until a shutdown signal.
    pub(crate) fn run(self) -> Result<(), Failure> {
        let started = Instant::now();
        let settings = GatewaySettings::resolve(&self.options, &environment(), self.file.path())?;
        let logs = logging::start(&settings.common)?;
        server::runtime()?.block_on(async {
            let mut stop = StopSignals::new()?;
            let server = Server::start_gateway(&settings, logs).await?;
            banner(&settings).announce(&server, started)?;
            serve_until_stopped(server, &mut stop).await
        })
    }
}

fn banner(settings: &GatewaySettings) -> Banner<'_> {
    let cluster =
        format!("{}, contact points {}", settings.cluster_id, settings.brokers.join(", "));
    Banner {
        role: "gateway",
        config: &settings.common,
        rows: vec![("cluster", cluster)],
        next: &["status", "deploy FILE.bpmn"],
        message: "skep gateway is serving",
        broker: None,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use skep_config::settings::BROKERS;

    use super::*;
    use crate::command::announce::example_addresses;

    #[test]
    fn the_banner_lists_every_endpoint() {
        let options = GatewayOptions::default().or(&BROKERS, "10.0.0.1:26502");
        let settings = GatewaySettings::resolve(&options, &BTreeMap::new(), None).unwrap();
        let text = banner(&settings).text(&example_addresses("127.0.0.1:26600"), true, 12);
        for part in [
            "gateway after 12 ms",
            "skep-cluster",
            "10.0.0.1:26502",
            "http://127.0.0.1:8080/v2",
            "http://127.0.0.1:8080/console",
            "http://127.0.0.1:9600/health",
            "--address 127.0.0.1:26600",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
        assert!(!text.contains("unprotected"));
    }
}
