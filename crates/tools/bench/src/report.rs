//! The results of a run, as JSON and as a table.

use std::collections::BTreeMap;
use std::fmt::Write;

use serde::Serialize;

use super::measure::{Second, Summary};
use super::probe::Probes;

/// CPU share of one core above which the generator may be the bottleneck.
const GENERATOR_CPU_PERCENT_MAX: f64 = 90.0;

/// The results of a run. JSON fields are only ever added.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    /// Name of the workload.
    pub workload: String,
    /// Name of the payload.
    pub payload: String,
    /// Size of the payload as JSON.
    pub payload_bytes: usize,
    /// gRPC or REST.
    pub api: &'static str,
    /// Job streaming or polling.
    pub delivery: &'static str,
    /// Open or closed loop, as text.
    pub pace: String,
    /// Length of the warm-up.
    pub warm_up_s: f64,
    /// Length of the measurement.
    pub measured_s: f64,
    /// Instances started.
    pub started: u64,
    /// Instances completed.
    pub completed: u64,
    /// The same, with those of the warm-up and those that were in flight at the end of the measurement.
    pub completed_total: u64,
    /// Instances that had not completed at the end.
    pub left_in_flight: usize,
    /// Throughput.
    pub instances_per_s: f64,
    /// Latency of creating an instance.
    pub create: Option<Summary>,
    /// Latency of job delivery.
    pub delivery_latency: Option<Summary>,
    /// End-to-end latency of an instance.
    pub instance: Option<Summary>,
    /// Rejected requests by status.
    pub refusals: BTreeMap<String, u64>,
    /// The message of the first rejection.
    pub first_refusal: Option<String>,
    /// CPU and memory of the server, if its process ids were given.
    pub server: Option<ServerUsage>,
    /// CPU of the load generator.
    pub generator: GeneratorUsage,
    /// Journal activity of the server.
    pub journal: JournalUse,
    /// Baseline measurements of the machine.
    pub probes: Option<Probes>,
    /// The time series, one entry a second.
    pub seconds: Vec<Second>,
}

/// Resource usage of the server processes.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ServerUsage {
    pub cpu_us_per_instance: Option<f64>,
    pub cpu_percent: f64,
    pub rss_mb: f64,
    pub rss_peak_mb: f64,
}

/// Resource usage of the generator.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct GeneratorUsage {
    pub cpu_us_per_instance: Option<f64>,
    pub cpu_percent: f64,
}

/// Journal writes per instance.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct JournalUse {
    pub bytes_per_instance: Option<f64>,
    pub fsyncs_per_instance: Option<f64>,
}

impl Report {
    /// The report as a table.
    pub fn table(&self) -> String {
        let mut text = String::new();
        let mut row = |name: &str, value: String| {
            let _ = writeln!(text, "{name:<28} {value}");
        };
        let payload = format!("{} ({} B)", self.payload, self.payload_bytes);
        row("workload", format!("{}, {payload}", self.workload));
        row("load", format!("{}, {}, jobs by {}", self.pace, self.api, self.delivery));
        row("measured", format!("{:.1} s after {:.1} s", self.measured_s, self.warm_up_s));
        row("instances completed", self.completed.to_string());
        row("throughput", format!("{:.1} instances/s", self.instances_per_s));
        row("create", latency(self.create.as_ref()));
        row("job available to worker", latency(self.delivery_latency.as_ref()));
        row("instance", latency(self.instance.as_ref()));
        match &self.server {
            Some(server) => {
                row("server CPU per instance", per_instance(server.cpu_us_per_instance, "us"));
                row("server CPU", format!("{:.0} % of a core", server.cpu_percent));
                let (rss, peak) = (server.rss_mb, server.rss_peak_mb);
                row("server memory", format!("{rss:.0} MB, peak {peak:.0} MB"));
            }
            None => row("server CPU and memory", "- (requires --pid)".into()),
        }
        row("log per instance", per_instance(self.journal.bytes_per_instance, "B"));
        row("fsyncs per instance", per_instance(self.journal.fsyncs_per_instance, ""));
        row("generator CPU per instance", per_instance(self.generator.cpu_us_per_instance, "us"));
        row("generator CPU", format!("{:.0} % of a core", self.generator.cpu_percent));
        if !self.refusals.is_empty() {
            let kinds: Vec<_> =
                self.refusals.iter().map(|(kind, count)| format!("{kind}: {count}")).collect();
            row("refused", kinds.join(", "));
        }
        if let Some(reason) = &self.first_refusal {
            row("first refusal", reason.trim().replace('\n', " "));
        }
        for note in self.notes() {
            row("note", note);
        }
        text.truncate(text.trim_end().len());
        text
    }

    /// Caveats about the validity of the results.
    fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if self.generator.cpu_percent > GENERATOR_CPU_PERCENT_MAX {
            let note = "the load generator saturated a core and may be the bottleneck";
            notes.push(note.to_owned());
        }
        if self.left_in_flight > 0 {
            notes
                .push(format!("{} instances were still in flight at the end", self.left_in_flight));
        }
        notes
    }
}

/// The baseline measurements as one line.
pub fn probe_table(probes: &Probes) -> String {
    format!(
        "machine: fdatasync 4 KB {:.0}/s (p50 {:.2} ms, p99 {:.2} ms), memory copy {:.1} GB/s, \
         loopback TCP {:.0} round trips/s, gRPC {:.0} calls/s",
        probes.fdatasync_per_s,
        probes.fdatasync_p50_ms,
        probes.fdatasync_p99_ms,
        probes.memory_copy_gb_per_s,
        probes.tcp_round_trips_per_s,
        probes.grpc_calls_per_s
    )
}

fn latency(summary: Option<&Summary>) -> String {
    summary.map_or_else(
        || "-".into(),
        |it| format!("p50 {:.2} ms, p99 {:.2} ms, max {:.2} ms", it.p50_ms, it.p99_ms, it.max_ms),
    )
}

fn per_instance(value: Option<f64>, unit: &str) -> String {
    match value {
        None => "-".into(),
        Some(value) if value < 10.0 => format!("{value:.3} {unit}").trim_end().to_owned(),
        Some(value) => format!("{value:.0} {unit}").trim_end().to_owned(),
    }
}
