//! `skep demo`: runs a server with an example process under load.
//!
//! An order passes decisions, gateways, timers, messages and a called process with error handling. The demo fails
//! unless every started order finishes.

mod orders;
mod progress;
mod showcase;

use std::io::IsTerminal;
use std::sync::Arc;
use std::time::{Duration, Instant};

use clap::Args;
use skep_client::proto::DeployResourceRequest;
use skep_client::{Client, Options};
use skep_config::settings::{DATA_DIR, GRPC_PORT, LOG_LEVEL, MANAGEMENT_PORT, REST_PORT};
use skep_config::{ServerConfig, ServerOptions};
use skep_server::{self as server, Server, logging, reachable};

use self::orders::{Counters, Load};
use self::progress::Progress;
use crate::command::serve::environment;
use crate::failure::Failure;
use crate::limits::DEMO_FINISH_MAX;
use crate::signals::StopSignals;

const ORDER_PROCESS: &str = include_str!("../../../../../../models/order/order-process.bpmn");
const ORDER_DECISIONS: &str = include_str!("../../../../../../models/order/order-decisions.dmn");
const PAYMENT_PROCESS: &str = include_str!("../../../../../../models/order/payment.bpmn");

/// Whether this is a debug build.
const IS_UNOPTIMISED: bool = cfg!(debug_assertions);

/// Orders in flight by default. An order takes at least 500 ms, so 20 cap the rate at 40 a second: an unoptimised build
/// sustains about twice that on two slow cores.
const ORDERS_DEFAULT: u32 = if IS_UNOPTIMISED { 20 } else { 1_000 };

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct DemoArgs {
    /// How long new orders are started, in seconds
    #[arg(long, default_value_t = 8, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=86_400))]
    seconds: u64,

    /// Orders in flight; the default is lower in an unoptimised build
    #[arg(long, default_value_t = ORDERS_DEFAULT, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    orders: u32,

    /// Keep the server running afterwards, on its default ports
    #[arg(long)]
    keep: bool,

    #[command(flatten)]
    options: ServerOptions,
}

const AFTER_HELP: &str = "\
Without --data-dir, the data goes to a temporary folder that is deleted at the end. Without --keep,
the server picks free ports, so the demo can run beside another server. In a terminal, a binary that
includes the console keeps running until Ctrl-C.

Examples:
  skep demo
  skep demo --seconds 30 --partitions 3 --keep";

impl DemoArgs {
    /// Runs the demo to its end.
    pub(crate) fn run(self) -> Result<(), Failure> {
        let mut options = self.options.clone().or(&LOG_LEVEL, "warn");
        if !self.keep {
            options = options.or(&REST_PORT, "0").or(&GRPC_PORT, "0").or(&MANAGEMENT_PORT, "0");
        }
        let temporary = || crate::scratch::folder("skep-demo-", None);
        let folder = (!options.has(&DATA_DIR)).then(temporary).transpose().map_err(|error| {
            Failure::Local(format!("cannot create a temporary folder: {error}; set --data-dir"))
        })?;
        if let Some(folder) = &folder {
            options = options.or(&DATA_DIR, folder.path());
        }
        let config = ServerConfig::resolve(&options, &environment(), None)?;
        if config.common.tls.ports != Default::default() {
            let error = "the demo runs without TLS; remove the TLS settings, or use `skep serve`";
            return Err(Failure::Usage(error.to_owned()));
        }
        let outcome = server::runtime()?.block_on(self.demonstrate(&config));
        drop(folder);
        outcome
    }

    async fn demonstrate(&self, config: &ServerConfig) -> Result<(), Failure> {
        let begin = Instant::now();
        let logs = logging::start(&config.common)?;
        let mut stop = StopSignals::new()?;
        let server = Server::start(config, logs).await?;
        progress::started(&server, config, begin.elapsed())?;
        let outcome = tokio::select! {
            outcome = self.load(&server) => outcome,
            () = stop.first() => Err(Failure::Local("the demo was interrupted".to_owned())),
        };
        let outcome = match outcome {
            Ok(()) => self.stay_up(&server, &mut stop).await,
            failed => failed,
        };
        server.stop().await;
        outcome
    }

    /// Keeps the server running with `--keep`, or in a terminal if there is a console to look at.
    async fn stay_up(&self, server: &Server, stop: &mut StopSignals) -> Result<(), Failure> {
        let is_watched = std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
        let stays = self.keep || (server.has_console && is_watched);
        if !stays {
            return progress::build_hint();
        }
        let workers = if server.has_console {
            let address = reachable(server.addresses.grpc).to_string();
            Some(showcase::start(&address).await?)
        } else {
            None
        };
        progress::kept(&server.addresses)?;
        if workers.is_some() {
            progress::console(&server.addresses, showcase::counts())?;
        }
        progress::build_hint()?;
        let outcome = tokio::select! {
            () = stop.first() => Ok(()),
            () = server.restored() => Err(Failure::Stopped(
                "the demo ends with a restore; `skep serve` on its --data-dir serves the restored data".to_owned(),
            )),
        };
        if let Some(workers) = workers {
            workers.stop().await;
        }
        outcome
    }

    async fn load(&self, server: &Server) -> Result<(), Failure> {
        let address = reachable(server.addresses.grpc).to_string();
        let client = Client::connect(&address, Options::default()).await?;
        let deployment = DeployResourceRequest::default()
            .with_resource("payment.bpmn", PAYMENT_PROCESS)
            .with_resource("order-decisions.dmn", ORDER_DECISIONS)
            .with_resource("order-process.bpmn", ORDER_PROCESS);
        client.deploy_resource(deployment).await?;

        let counters = Arc::new(Counters::default());
        let load = Load::start(&address, counters.clone(), self.orders).await?;
        let begin = Instant::now();
        let mut progress = Progress::new(server.metrics.clone(), counters.clone());
        let mut ticks = tokio::time::interval(Duration::from_secs(1));
        ticks.tick().await;
        while begin.elapsed() < Duration::from_secs(self.seconds) {
            ticks.tick().await;
            progress.tick(begin.elapsed())?;
        }
        load.stop_starting();
        let last_order = Instant::now();
        while counters.open() > 0 && last_order.elapsed() < DEMO_FINISH_MAX {
            ticks.tick().await;
            progress.tick(begin.elapsed())?;
        }
        load.stop().await;
        progress.summary(begin.elapsed())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_job_type_of_the_models_has_a_worker() {
        for model in [ORDER_PROCESS, PAYMENT_PROCESS] {
            for part in model.split("taskDefinition type=\"").skip(1) {
                let job_type = part.split('"').next().unwrap();
                assert!(orders::JOB_TYPES.contains(&job_type), "{job_type}");
            }
        }
    }
}
