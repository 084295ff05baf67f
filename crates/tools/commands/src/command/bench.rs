//! `skep bench`: measures the throughput and latency of a cluster.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum};
use skep_bench::{
    Api, Delivery, Pace, Payload, Probes, Report, RunOptions, Size, Workload, measure_sizes,
    probe_table, run, run_on_null_server, svg,
};

use crate::connection::ConnectionArgs;
use crate::context::Context;
use crate::duration;
use crate::failure::Failure;
use crate::output::{Format, note, print_line};

/// Default number of REST connections: each carries one request at a time.
const REST_CONNECTIONS: usize = 64;

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct BenchArgs {
    /// Process model to run
    #[arg(long, value_enum, default_value_t = Workload::OneTask)]
    workload: Workload,

    /// Variables sent with each instance creation and job completion
    #[arg(long, value_enum, default_value_t = Payload::Typical)]
    payload: Payload,

    /// Send the payload only with the instance creation, and complete jobs without variables
    #[arg(long)]
    no_result: bool,

    /// Closed loop: number of instances in flight
    #[arg(long, value_name = "N", default_value_t = 128, conflicts_with = "rate",
        value_parser = clap::value_parser!(u32).range(1..=100_000))]
    in_flight: u32,

    /// Open loop: instances to create per second; latency counts from the scheduled start, which avoids
    /// coordinated omission
    #[arg(long, value_name = "PER_SECOND", value_parser = positive)]
    rate: Option<f64>,

    /// Warm-up time, excluded from the results
    #[arg(long, value_name = "DURATION", default_value = "5s", value_parser = duration::parse)]
    warm_up: Duration,

    /// Measurement time
    #[arg(long, value_name = "DURATION", default_value = "20s", value_parser = duration::parse)]
    duration: Duration,

    /// Create exactly this many instances, without warm-up, instead of running for a fixed time
    #[arg(long, value_name = "N", conflicts_with_all = ["duration", "warm_up"],
        value_parser = clap::value_parser!(u64).range(1..))]
    instances: Option<u64>,

    /// API to deploy and load with
    #[arg(long, value_enum, default_value_t = Api::Grpc)]
    api: Api,

    /// REST address of the gateway, for --api rest
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:8080")]
    rest_address: String,

    /// Job delivery [default: push; poll with --api rest, which has no job streaming]
    #[arg(long, value_enum)]
    delivery: Option<Delivery>,

    /// Number of connections [default: 1, or 64 with --api rest]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1_000))]
    connections: Option<u16>,

    /// Simulated processing time of each job
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = duration::parse)]
    work_time: Duration,

    /// Server process IDs, to report their CPU time and memory
    #[arg(long, value_name = "PID", value_delimiter = ',')]
    pid: Vec<u32>,

    /// Metrics URL of the server, to report its log bytes and fsyncs
    #[arg(long, value_name = "URL")]
    management: Option<String>,

    /// Folder for the disk probe; choose one on the server's disk
    #[arg(long, value_name = "DIR", default_value = ".")]
    probe_dir: PathBuf,

    /// Skip the baseline measurements of the machine
    #[arg(long)]
    no_probes: bool,

    /// Run against a built-in no-op server, to measure the cost of the load generator and of HTTP alone
    #[arg(long, conflicts_with_all = ["workload", "delivery", "pid", "management"])]
    null_server: bool,

    /// Instead of a workload, run very large operations one at a time and measure the latency of a concurrent
    /// client [default: all sizes]
    #[arg(long, value_enum, value_name = "SIZE", value_delimiter = ',', num_args = 0..,
        conflicts_with_all = ["null_server", "plot", "rate", "instances", "pid"])]
    sizes: Option<Vec<Size>>,

    /// With --sizes: override the number of items
    #[arg(long, value_name = "N", requires = "sizes",
        value_parser = clap::value_parser!(u32).range(1..=10_000_000))]
    items: Option<u32>,

    /// Plot throughput and latency over time to this SVG file
    #[arg(long, value_name = "FILE.svg")]
    plot: Option<PathBuf>,
}

const AFTER_HELP: &str = "\
An instance counts as completed when its last job completion is acknowledged, or when its result
arrives (simple_process, timer_process). Throughput and per-instance results exclude the warm-up.
\"job available to worker\" is the time from the response that made a job available until the job
arrives; it is 0 if the job arrives first.

Examples:
  skep bench --pid 4711 --management http://127.0.0.1:9600/metrics
  skep bench --in-flight 1 --duration 10s --no-probes
  skep bench --rate 1000 --payload big --plot run.svg
  skep bench --api rest --rest-address 127.0.0.1:8080
  skep bench --workload create_only --instances 1000000
  skep bench --null-server
  skep bench --sizes multi_instance,signal
  skep --output json bench --workload ten_tasks --delivery poll | jq .instancesPerS";

fn positive(text: &str) -> Result<f64, String> {
    match text.parse::<f64>() {
        Ok(rate) if rate > 0.0 && rate <= 1_000_000.0 => Ok(rate),
        _ => Err(format!(
            "{text:?} is not a rate: expected instances per second, above 0 and at most 1000000"
        )),
    }
}

impl BenchArgs {
    /// Runs the benchmark. Must be called on a current-thread runtime.
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        tokio::task::LocalSet::new().run_until(self.run_locally(cx)).await
    }

    async fn run_locally(self, cx: &Context) -> Result<(), Failure> {
        if let Some(sizes) = &self.sizes {
            let client = cx.connect().await?;
            let all = Size::value_variants();
            let sizes = if sizes.is_empty() { all } else { sizes };
            let report = measure_sizes(&client, sizes, self.items).await?;
            return print(&report, || report.table(), cx.format);
        }
        let options = self.options(&cx.connection)?;
        // Connect first, so that a wrong address fails before the slow probes.
        let client = match self.null_server || self.api == Api::Rest {
            true => None,
            false => Some(cx.connect().await?),
        };
        let probes = match self.no_probes {
            true => None,
            false => Some(Probes::run(&self.probe_dir).await?),
        };
        if let Some(probes) = &probes {
            note!("{}", probe_table(probes));
        }
        let report = match self.null_server {
            true => run_on_null_server(options).await?,
            false => run(client.as_ref(), &options).await?,
        };
        let report = Report { probes, ..report };
        if let Some(path) = &self.plot {
            let title = format!("{} {}, {}", report.workload, report.payload, report.pace);
            std::fs::write(path, svg(&title, &report.seconds))
                .map_err(|error| Failure::file("write", path, error))?;
        }
        print(&report, || report.table(), cx.format)
    }

    fn options(&self, connection: &ConnectionArgs) -> Result<RunOptions, Failure> {
        let delivery = match (self.api, self.delivery) {
            (Api::Rest, Some(Delivery::Push)) => {
                let message = "REST has no job streaming: use --delivery poll, or --api grpc";
                return Err(Failure::Usage(message.into()));
            }
            (Api::Rest, None) => Delivery::Poll,
            (_, delivery) => delivery.unwrap_or(Delivery::Push),
        };
        let connections = match (self.connections, self.api) {
            (Some(connections), _) => usize::from(connections),
            (None, Api::Grpc) => 1,
            (None, Api::Rest) => REST_CONNECTIONS,
        };
        Ok(RunOptions {
            workload: self.workload,
            payload: self.payload,
            result: if self.no_result { Payload::None } else { self.payload },
            api: self.api,
            delivery,
            pace: match self.rate {
                Some(rate) => Pace::Open { rate },
                None => Pace::Closed { in_flight: self.in_flight as usize },
            },
            work_time: self.work_time,
            warm_up: self.warm_up,
            duration: self.duration,
            instances: self.instances,
            connections,
            server: match self.api {
                _ if self.null_server => ConnectionArgs::anonymous().gateway()?,
                Api::Grpc => connection.gateway()?,
                Api::Rest => connection.rest(&self.rest_address)?,
            },
            management: self.management.as_deref().map(|url| connection.http(url)).transpose()?,
            pids: self.pid.clone(),
        })
    }
}

fn print(
    report: &impl serde::Serialize,
    table: impl FnOnce() -> String,
    format: Format,
) -> Result<(), Failure> {
    match format {
        Format::Table => print_line(&table()),
        Format::Json => {
            let json = serde_json::to_value(report)
                .map_err(|error| Failure::Local(format!("cannot serialize the report: {error}")))?;
            format.record(&json)
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Debug, Parser)]
    struct Harness {
        #[command(flatten)]
        connection: ConnectionArgs,
        #[command(flatten)]
        args: BenchArgs,
    }

    fn options(arguments: &[&str]) -> Result<RunOptions, String> {
        let parsed = Harness::try_parse_from(["bench"].iter().chain(arguments))
            .map_err(|error| error.to_string())?;
        parsed.args.options(&parsed.connection).map_err(|failure| format!("{failure:?}"))
    }

    #[test]
    fn the_default_is_the_published_base_load() {
        let options = options(&[]).expect("the defaults");
        assert_eq!(options.pace, Pace::Closed { in_flight: 128 });
        assert_eq!((options.workload, options.payload), (Workload::OneTask, Payload::Typical));
        assert_eq!((options.delivery, options.connections), (Delivery::Push, 1));
    }

    #[test]
    fn rest_polls_over_many_connections() {
        let rest = options(&["--api", "rest"]).expect("rest");
        assert_eq!((rest.delivery, rest.connections), (Delivery::Poll, REST_CONNECTIONS));
        assert!(
            options(&["--api", "rest", "--delivery", "push"]).is_err_and(|e| e.contains("poll"))
        );
    }

    #[test]
    fn contradictions_are_refused() {
        assert!(options(&["--rate", "10", "--in-flight", "5"]).is_err());
        assert!(options(&["--instances", "10", "--duration", "5s"]).is_err());
        assert!(options(&["--rate", "0"]).is_err());
        assert_eq!(options(&["--rate", "2.5"]).expect("a rate").pace, Pace::Open { rate: 2.5 });
    }
}
