//! `skep bench` as a tool: one run, and the figures of its report.

use super::system::Instance;
use crate::shell;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Instances in flight while the server is filled.
const FILLING_IN_FLIGHT: u32 = 256;

/// The generator, and where it may write.
pub(super) struct Load {
    binary: PathBuf,
    pub(super) folder: PathBuf,
    /// Load before anything is measured.
    warm_up_seconds: u32,
}

/// What one run does.
pub(super) struct Run {
    pub(super) workload: &'static str,
    pub(super) payload: &'static str,
    /// Jobs are completed with the payload, too.
    pub(super) has_result: bool,
    pub(super) in_flight: u32,
    /// Instances per second of an open loop, instead of `in_flight`.
    pub(super) rate: Option<f64>,
    /// Instead of the generator's default.
    pub(super) connections: Option<u32>,
    pub(super) seconds: u32,
    pub(super) rest: bool,
    /// Create exactly so many, instead of running for a time.
    pub(super) instances: Option<u64>,
    /// Environment variables with the TLS settings and credentials of a protected server.
    pub(super) login: Vec<(&'static str, String)>,
}

impl Default for Run {
    fn default() -> Self {
        Self {
            workload: "one_task",
            payload: "typical",
            has_result: true,
            in_flight: 1,
            rate: None,
            connections: None,
            seconds: 20,
            rest: false,
            instances: None,
            login: Vec::new(),
        }
    }
}

impl Run {
    /// The default workload with a fixed number of instances in flight.
    pub(super) fn closed_loop(in_flight: u32, seconds: u32) -> Self {
        Self { in_flight, seconds, ..Self::default() }
    }

    /// Leaves so many instances waiting.
    pub(super) fn filling(instances: u64) -> Self {
        Self {
            workload: "create_only",
            in_flight: FILLING_IN_FLIGHT,
            instances: Some(instances),
            ..Self::default()
        }
    }
}

impl Load {
    pub(super) fn new(binary: PathBuf, folder: PathBuf, warm_up_seconds: u32) -> Self {
        Self { binary, folder, warm_up_seconds }
    }

    /// Loads the server as `run` says.
    pub(super) fn run(&self, instance: &Instance, run: &Run) -> Result<Report, String> {
        let mut command = Command::new(&self.binary);
        let scheme = if run.login.is_empty() { "" } else { "grpcs://" };
        command.envs(run.login.iter().cloned());
        command.args(["--address", &format!("{scheme}{}", instance.grpc_address()), "bench"]);
        command.args(["--workload", run.workload]);
        if run.rest {
            command.args(["--rest-address", &instance.rest_address()?]);
        }
        if let Some(process_id) = instance.process_id() {
            command.args(["--pid", &process_id.to_string()]);
        }
        if let Some(url) = instance.metrics_url() {
            command.args(["--management", &url]);
        }
        self.report(command, run)
    }

    /// Loads two servers at the same time, and returns the CPU time per instance of each, in microseconds.
    pub(super) fn cpu_side_by_side(
        &self,
        first: (&Instance, &Run),
        second: (&Instance, &Run),
    ) -> Result<(f64, f64), String> {
        let cpu = |(server, run): (&Instance, &Run)| {
            self.run(server, run)?.number("server.cpuUsPerInstance")
        };
        std::thread::scope(|scope| {
            let second = scope.spawn(|| cpu(second));
            Ok((cpu(first)?, second.join().map_err(|_| "the load panicked")??))
        })
    }

    /// Loads the generator's own null server. `wrapper` is a program, with its arguments, that runs the generator.
    pub(super) fn run_on_null_server(
        &self,
        wrapper: Option<Command>,
        run: &Run,
    ) -> Result<Report, String> {
        let mut command = match wrapper {
            Some(mut wrapper) => {
                wrapper.arg(&self.binary);
                wrapper
            }
            None => Command::new(&self.binary),
        };
        command.args(["bench", "--null-server"]);
        self.report(command, run)
    }

    /// Completes a `skep bench` command with the load, and runs it.
    fn report(&self, mut command: Command, run: &Run) -> Result<Report, String> {
        command.args(["--output", "json", "--payload", run.payload, "--no-probes"]);
        command.args((!run.has_result).then_some("--no-result"));
        match run.rate {
            Some(rate) => command.args(["--rate", &format!("{rate:.0}")]),
            None => command.args(["--in-flight", &run.in_flight.to_string()]),
        };
        match run.instances {
            Some(instances) => command.args(["--instances", &instances.to_string()]),
            None => command
                .args(["--duration", &format!("{}s", run.seconds)])
                .args(["--warm-up", &format!("{}s", self.warm_up_seconds)]),
        };
        if let Some(connections) = run.connections {
            command.args(["--connections", &connections.to_string()]);
        }
        if run.rest {
            command.args(["--api", "rest"]);
        }
        let text = shell::output(command.stdin(Stdio::null()))?;
        let report: Value = serde_json::from_str(&text)
            .map_err(|error| format!("skep bench did not answer JSON: {error}"))?;
        self.keep(&text)?;
        Ok(Report(report))
    }

    /// Whether an instance can be created right now.
    pub(super) fn can_create(&self, grpc_address: &str) -> bool {
        let mut command = Command::new(&self.binary);
        command.args(["--address", grpc_address, "--request-timeout", "1s"]);
        shell::succeeds(command.args(["create", "instance", "bench_waiting"]))
    }

    /// Raw reports stay beside the table, for whoever doubts it.
    fn keep(&self, report: &str) -> Result<(), String> {
        let path = self.folder.join("reports.jsonl");
        let line = format!("{}\n", report.split_whitespace().collect::<Vec<_>>().join(" "));
        append(&path, &line).map_err(shell::cannot("write", &path))
    }
}

fn append(path: &Path, line: &str) -> std::io::Result<()> {
    use std::io::Write;
    std::fs::File::options().create(true).append(true).open(path)?.write_all(line.as_bytes())
}

/// What a run found.
pub(super) struct Report(Value);

impl Report {
    /// A figure by its path, such as `server.rssPeakMb`.
    pub(super) fn number(&self, path: &str) -> Result<f64, String> {
        let value = path.split('.').try_fold(&self.0, |value, part| value.get(part));
        value.and_then(Value::as_f64).ok_or_else(|| format!("the report has no {path}"))
    }

    fn shown(&self, path: &str, show: impl Fn(f64) -> String) -> String {
        self.number(path).map_or_else(|_| "-".to_owned(), show)
    }

    pub(super) fn has_rejections(&self) -> bool {
        self.0["refusals"].as_object().is_some_and(|refusals| !refusals.is_empty())
    }

    /// Creations per second that got a response, accepted or rejected.
    pub(super) fn sent_rate(&self) -> Result<f64, String> {
        let refusals = self.0["refusals"].as_object().into_iter().flatten();
        let rejected = refusals.filter(|(name, _)| name.starts_with("start "));
        let rejected: f64 = rejected.filter_map(|(_, count)| count.as_f64()).sum();
        Ok((self.number("started")? + rejected) / self.number("measuredS")?)
    }

    pub(super) fn throughput(&self) -> String {
        let refused = if self.has_rejections() { ", with refusals" } else { "" };
        self.shown("instancesPerS", |rate| format!("{rate:.0} PI/s{refused}"))
    }

    pub(super) fn server_cpu(&self) -> String {
        self.shown("server.cpuUsPerInstance", |us| format!("{us:.0} us"))
    }

    pub(super) fn log_bytes(&self) -> String {
        self.shown("journal.bytesPerInstance", |bytes| format!("{:.1} KB", bytes / 1_000.0))
    }

    pub(super) fn memory_peak(&self) -> String {
        self.shown("server.rssPeakMb", |megabytes| format!("{megabytes:.0} MB"))
    }

    /// A latency of creation, such as `p50Ms`.
    pub(super) fn create(&self, percentile: &str) -> String {
        self.shown(&format!("create.{percentile}"), |ms| format!("{ms:.2} ms"))
    }
}

#[cfg(test)]
mod tests {
    use super::Report;

    #[test]
    fn sent_creations_include_rejected_ones_but_no_other_requests() {
        let report = Report(serde_json::json!({
            "started": 900, "measuredS": 2.0,
            "refusals": { "start RESOURCE_EXHAUSTED": 100, "complete RESOURCE_EXHAUSTED": 7 }
        }));
        assert_eq!(report.sent_rate(), Ok(500.0));
    }

    #[test]
    fn shows_what_the_report_has_and_a_dash_for_the_rest() {
        let report = serde_json::json!({
            "instancesPerS": 7123.4, "refusals": {}, "create": { "p50Ms": 0.456 }, "server": null
        });
        let report = Report(report);
        assert_eq!(report.throughput(), "7123 PI/s");
        assert_eq!(report.create("p50Ms"), "0.46 ms");
        assert_eq!(report.server_cpu(), "-");
    }
}
