//! `skep serve`: a broker with an embedded gateway.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Instant;

use clap::Args;
use skep_config::{LogFormat, ServerConfig, ServerOptions};
use skep_server::{self as server, Server, logging};

use crate::command::announce::Banner;
use crate::failure::Failure;
use crate::limits::START_FINISH_WAIT;
use crate::signals::StopSignals;

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct ServeArgs {
    #[command(flatten)]
    file: ConfigFile,

    #[command(flatten)]
    options: ServerOptions,
}

#[derive(Debug, Args)]
pub(super) struct ConfigFile {
    /// YAML or .properties file with settings; flags and environment variables override it
    #[arg(long, env = "SKEP_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
}

impl ConfigFile {
    pub(super) fn path(&self) -> Option<&Path> {
        self.config.as_deref()
    }

    /// Whether the command line names another file than the environment.
    pub(super) fn is_flag(&self) -> bool {
        self.path().is_some_and(|path| std::env::var_os("SKEP_CONFIG").is_none_or(|it| it != path))
    }
}

const AFTER_HELP: &str = "\
Every setting is also an environment variable (SKEP_REST_PORT) and a file key (rest-port: 8080).
`skep config check` validates the settings, and `skep config show` prints their effective values.
Authentication and TLS are off by default: set --auth and --tls-cert before the API leaves loopback.

Examples:
  skep serve
  skep serve --data-dir /var/lib/skep --partitions 3 --memory 2GB
  skep serve --node-id 0 --peers 0=10.0.0.1:26502,1=10.0.0.2:26502,2=10.0.0.3:26502 --partitions 3 --replication-factor 3
  skep serve --in-memory --virtual-time --rest-port 0 --grpc-port 0 --management-port 0";

impl ServeArgs {
    /// Serves until a shutdown signal.
    pub(crate) fn run(self) -> Result<(), Failure> {
        let started = Instant::now();
        let environment = environment();
        let config = ServerConfig::resolve(&self.options, &environment, self.file.path())?;
        let logs = logging::start(&config.common)?;
        #[cfg(feature = "mutation")]
        if let Some(mistake) = environment.get("SKEP_MUTATION") {
            tracing::error!(
                mistake,
                "this build has deliberate bugs for mutation testing; never deploy it"
            );
            skep_node::mutation::make_everywhere(mistake.clone());
        }
        server::broker_runtime(&config)?.block_on(async {
            let mut stop = StopSignals::new()?;
            let server = start_unless_stopped(Server::start(&config, logs)).await?;
            banner(&config).announce(&server, started)?;
            if config.common.log_format == LogFormat::Text {
                skep_env::task::spawn(print_admin_password_file(server.admin_password_file()));
            }
            serve_until_stopped(server, &mut stop).await
        })
    }
}

/// Ends the process if a signal arrives during a long start. That is as safe as a crash: no request was accepted yet,
/// and the next start repeats the recovery.
async fn start_unless_stopped(
    start: impl Future<Output = Result<Server, Failure>>,
) -> Result<Server, Failure> {
    let mut stop = StopSignals::new()?;
    // A task of its own, because recovery blocks this thread.
    let watchdog = skep_env::task::spawn(async move {
        stop.first().await;
        let _ = tokio::time::timeout(START_FINISH_WAIT, stop.again()).await;
        tracing::info!("stopped during startup; the next start repeats the recovery");
        std::process::exit(0);
    });
    let started = start.await;
    watchdog.abort();
    started
}

/// In a cluster, the first administrator is created only once partition 1 has a leader.
async fn print_admin_password_file(file: impl Future<Output = Option<PathBuf>>) {
    if let Some(file) = file.await {
        let text = format!("Log in as `admin` with the password in {}", file.display());
        // A closed stdout must not stop the server.
        let _ = crate::output::print_line(&text);
    }
}

/// Serves until a signal arrives or the node fails, then shuts down gracefully. It carries out online restores.
pub(super) async fn serve_until_stopped(
    mut server: Server,
    stop: &mut StopSignals,
) -> Result<(), Failure> {
    skep_terminal::systemd::notify_ready();
    let failure = loop {
        tokio::select! {
            biased;
            () = stop.first() => break None,
            () = server.restored() => {}
            failure = server.failure() => break Some(failure),
        }
        server = start_unless_stopped(Box::pin(server.switch_to_restored())).await?;
    };
    tracing::info!("graceful shutdown: rejecting new requests, draining those in flight");
    tokio::select! {
        () = server.stop() => {
            tracing::info!("stopped");
            failure.map_or(Ok(()), Err)
        }
        () = stop.again() => {
            Err(Failure::Local("a second signal aborted the graceful shutdown; no acknowledged data is lost".to_owned()))
        }
    }
}

/// The environment variables that are valid UTF-8.
pub(super) fn environment() -> BTreeMap<String, String> {
    let text = |(name, value): (OsString, OsString)| {
        Some((name.into_string().ok()?, value.into_string().ok()?))
    };
    std::env::vars_os().filter_map(text).collect()
}

fn banner(config: &ServerConfig) -> Banner<'_> {
    let data = if config.in_memory {
        "in memory; lost when the server stops".to_owned()
    } else {
        let path = std::path::absolute(&config.data_dir);
        path.as_ref().unwrap_or(&config.data_dir).display().to_string()
    };
    let clock = if config.virtual_time {
        "virtual: PUT /v2/clock, POST /actuator/clock/add"
    } else {
        "system"
    };
    let mut rows = vec![("data", data), ("partitions", config.partitions.to_string())];
    if let Some(cluster) = &config.cluster {
        let others = cluster.peers.keys().filter(|id| **id != config.node_id).count();
        let text = format!(
            "{}: node {}, {others} other broker(s), replication factor {}",
            cluster.cluster_id, config.node_id, cluster.replication_factor
        );
        rows.push(("cluster", text));
    }
    rows.push(("clock", clock.to_owned()));
    Banner {
        role: "broker",
        config: &config.common,
        rows,
        next: &[
            "deploy FILE.bpmn",
            "create instance PROCESS_ID",
            "worker JOB_TYPE --handler 'cat'",
        ],
        message: "skep is serving",
        broker: Some((config.node_id, config.partitions)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::announce::example_addresses;

    fn defaults() -> ServerConfig {
        ServerConfig::resolve(&ServerOptions::default(), &BTreeMap::new(), None).unwrap()
    }

    #[test]
    fn the_banner_lists_every_endpoint() {
        let text = banner(&defaults()).text(&example_addresses("127.0.0.1:26500"), true, 12);
        for part in [
            "skep-data",
            "127.0.0.1:26500",
            "http://127.0.0.1:8080/v2",
            "http://127.0.0.1:8080/console\n",
            "http://127.0.0.1:9600/health",
            "partitions  1",
            "clock       system",
            "after 12 ms",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
        assert!(
            !text.contains("--address")
                && !text.contains("unprotected")
                && !text.contains('\u{1b}')
        );
    }

    #[test]
    fn the_banner_has_the_base_path() {
        let mut config = defaults();
        config.common.base_path = "/skep".parse().unwrap();
        let text = banner(&config).text(&example_addresses("127.0.0.1:26500"), true, 12);
        for part in [":8080/skep/v2", ":8080/skep/console", ":9600/health"] {
            assert!(text.contains(part), "{part}: {text}");
        }
    }

    #[test]
    fn the_banner_follows_the_tls_of_each_port() {
        let mut addresses = example_addresses("0.0.0.0:26500");
        (addresses.has_tls.grpc, addresses.has_tls.rest) = (true, true);
        let text = banner(&defaults()).text(&addresses, true, 12);
        for part in [
            "--address https://127.0.0.1:26500",
            "https://127.0.0.1:8080/v2",
            "https://127.0.0.1:8080/console",
            "http://127.0.0.1:9600/health",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
        assert!(!text.contains("no TLS"), "{text}");
    }

    #[test]
    fn the_banner_warns_of_an_open_port_and_names_another_address() {
        let config = ServerConfig { in_memory: true, virtual_time: true, ..defaults() };
        let text = banner(&config).text(&example_addresses("0.0.0.0:26600"), false, 12);
        for part in
            ["unprotected", "--address 127.0.0.1:26600", "in memory", "virtual", "not included"]
        {
            assert!(text.contains(part), "{part}: {text}");
        }
    }
}
