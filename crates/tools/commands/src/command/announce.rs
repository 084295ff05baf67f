//! The startup banner of a broker or gateway: its endpoints and the next commands to try.

use std::time::Instant;

use skep_config::{CommonConfig, LogFormat};
use skep_gateway::server::{BoundAddresses, scheme};
use skep_server::{Server, reachable};
use skep_terminal::systemd;

use crate::connection::GRPC_PORT_DEFAULT;
use crate::failure::Failure;
use crate::output::print_line;

/// The parts of the banner that differ between brokers and gateways.
pub(super) struct Banner<'a> {
    /// `broker` or `gateway`.
    pub(super) role: &'static str,
    pub(super) config: &'a CommonConfig,
    /// Labels and values.
    pub(super) rows: Vec<(&'static str, String)>,
    /// Commands to try, without `skep`.
    pub(super) next: &'static [&'static str],
    /// The message of the JSON log entry that replaces the banner.
    pub(super) message: &'static str,
    /// The node ID and partition count of a broker, for that entry.
    pub(super) broker: Option<(u32, u32)>,
}

/// The URL of the console. A binary without the console serves a notice there.
pub(super) fn console_url(addresses: &BoundAddresses, base_path: &str) -> String {
    format!("{}/console", rest_url(addresses, base_path))
}

fn grpc_url(addresses: &BoundAddresses) -> String {
    let grpc = reachable(addresses.grpc);
    if addresses.has_tls.grpc { format!("https://{grpc}") } else { grpc.to_string() }
}

fn rest_url(addresses: &BoundAddresses, base_path: &str) -> String {
    format!("{}://{}{base_path}", scheme(addresses.has_tls.rest), reachable(addresses.rest))
}

impl Banner<'_> {
    /// Prints the banner to stdout, or logs one entry if the log is JSON.
    pub(super) fn announce(&self, server: &Server, started: Instant) -> Result<(), Failure> {
        let took_ms = u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX);
        let Server { addresses, has_console, .. } = server;
        if self.config.log_format == LogFormat::Json {
            tracing::info!(
                took_ms,
                grpc = %addresses.grpc,
                rest = %addresses.rest,
                management = %addresses.management,
                console = console_url(addresses, &self.config.base_path.to_string()),
                has_console,
                partitions = self.broker.map(|(_, partitions)| partitions),
                node_id = self.broker.map(|(node_id, _)| node_id),
                "{}",
                self.message
            );
            return Ok(());
        }
        // A closed stdout is no error, so it does not stop the server.
        print_line(&if systemd::is_service() {
            self.summary(addresses, *has_console, took_ms)
        } else {
            self.text(addresses, *has_console, took_ms)
        })
    }

    /// The summary, with hints for a terminal.
    pub(super) fn text(
        &self,
        addresses: &BoundAddresses,
        has_console: bool,
        took_ms: u64,
    ) -> String {
        let is_default = addresses.grpc.port() == GRPC_PORT_DEFAULT && !addresses.has_tls.grpc;
        let address =
            if is_default { String::new() } else { format!(" --address {}", grpc_url(addresses)) };
        let mut text = self.summary(addresses, has_console, took_ms);
        text += "\nNext, in another terminal:\n";
        for command in self.next {
            text += &format!("  skep {command}{address}\n");
        }
        text + &format!("Ctrl-C shuts the {} down gracefully.", self.role)
    }

    fn summary(&self, addresses: &BoundAddresses, has_console: bool, took_ms: u64) -> String {
        let (role, version) = (self.role, skep_env::build::full_version());
        let management = reachable(addresses.management);
        let missing = if has_console { "" } else { "  (not included in this build)" };
        let has_tls = addresses.has_tls;
        let management = format!("{}://{management}", scheme(has_tls.management));
        let base_path = self.config.base_path.to_string();
        let endpoints = [
            ("gRPC", grpc_url(addresses)),
            ("REST", format!("{}/v2", rest_url(addresses, &base_path))),
            ("console", format!("{}{missing}", console_url(addresses, &base_path))),
            ("management", format!("{management}/health  /metrics  /actuator/loggers")),
        ];
        let mut text = format!("skep {version} started as a {role} after {took_ms} ms\n\n");
        for (label, value) in self.rows.iter().chain(&endpoints) {
            text += &format!("  {label:<12}{value}\n");
        }
        let (is_exposed, is_plaintext) = exposure(addresses);
        if is_exposed && !self.config.access.policy.authenticates {
            let tls = if is_plaintext { " and no TLS" } else { "" };
            text += &format!(
                "\n  The API is unprotected: these ports have no authentication{tls} (--auth).\n"
            );
        } else if is_exposed && is_plaintext {
            text += "\n  Credentials cross the network unencrypted: these ports have no TLS (--tls-cert).\n";
        }
        text
    }
}

/// Whether a port listens beyond loopback, and whether one does so without TLS.
fn exposure(addresses: &BoundAddresses) -> (bool, bool) {
    let BoundAddresses { grpc, rest, management, has_tls } = *addresses;
    let ports = [(grpc, has_tls.grpc), (rest, has_tls.rest), (management, has_tls.management)];
    let exposed = || ports.iter().filter(|(address, _)| !address.ip().is_loopback());
    (exposed().next().is_some(), exposed().any(|(_, has_tls)| !has_tls))
}

/// The default REST and management ports, with the given gRPC address.
#[cfg(test)]
pub(super) fn example_addresses(grpc: &str) -> BoundAddresses {
    let address = |port| std::net::SocketAddr::from(([127, 0, 0, 1], port));
    BoundAddresses {
        grpc: grpc.parse().unwrap(),
        rest: address(8080),
        management: address(9600),
        has_tls: Default::default(),
    }
}
