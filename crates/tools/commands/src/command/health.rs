//! `skep health`: a health check for containers, which have no curl.

use clap::{Args, ValueEnum};
use serde_json::json;
use skep_config::ManagementPort;
use skep_terminal::server::Server;

use crate::command::serve::{ConfigFile, environment};
use crate::context::Context;
use crate::failure::Failure;
use crate::limits::HEALTH_TIMEOUT;

const AFTER_HELP: &str = "\
Finds the management port in the server's environment (SKEP_MANAGEMENT_PORT) and file, but cannot see its flags.
The connection options do not apply, and --address is an error.
Sends no credentials and does not verify the port's certificate.
The exit code is 0 if the probe passes and 1 if it fails, as Docker's HEALTHCHECK expects.

Examples:
  skep health
  skep health --config /etc/skep/skep.yaml --probe liveness";

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct HealthArgs {
    /// Probe to request
    #[arg(long, value_enum, default_value_t = Probe::Readiness)]
    probe: Probe,

    #[command(flatten)]
    file: ConfigFile,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Probe {
    Startup,
    Liveness,
    Readiness,
    Health,
}

impl Probe {
    fn path(self) -> &'static str {
        match self {
            Self::Startup => "/actuator/health/startup",
            Self::Liveness => "/actuator/health/liveness",
            Self::Readiness => "/actuator/health/readiness",
            Self::Health => "/actuator/health",
        }
    }
}

impl HealthArgs {
    pub(crate) fn run(self, cx: &Context) -> Result<(), Failure> {
        if cx.connection.address_flag().is_some() {
            let error = "`skep health` probes the server on this machine, and takes no address; use `skep status` for others";
            return Err(Failure::Usage(error.to_owned()));
        }
        let port = ManagementPort::resolve(&environment(), self.file.path())?;
        if port.address.port() == 0 {
            let error = "the management port is 0, so only the server knows it; \
                         set SKEP_MANAGEMENT_PORT to the port that it printed";
            return Err(Failure::Usage(error.to_owned()));
        }
        let server = Server::from(skep_server::reachable(port.address));
        // The certificate names the host that clients use, not a local address.
        let server = if port.has_tls { server.with_unverified_tls() } else { server };
        let path = self.probe.path();
        let url = format!("{}://{server}{path}", server.scheme());
        let reason = match server.send(("GET", path), None, HEALTH_TIMEOUT) {
            Ok(Ok(response)) if response.status.is_success() => {
                return cx.format.done(&format!("UP {url}"), &json!({"status": "UP", "url": url}));
            }
            Ok(Ok(response)) => format!("{} {}", response.status, response.text().trim()),
            Ok(Err(error)) => error.to_string(),
            Err(failure) => failure.text(),
        };
        let result = json!({"status": "DOWN", "url": url, "reason": reason});
        cx.format.done(&format!("DOWN {url}: {reason}"), &result)?;
        Err(Failure::Said(1))
    }
}
