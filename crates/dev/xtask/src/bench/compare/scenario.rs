//! The rows of a comparison.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use super::contender::Contender;
use super::results::Sample;
use crate::bench::Options;
use crate::bench::brokers::Brokers;
use crate::bench::load::{Load, Report, Run};
use crate::bench::system::Instance;
use crate::package::files;
use crate::{shell, workspace};

/// A workload, and what it runs on.
pub(super) struct Scenario {
    pub(super) name: &'static str,
    workload: &'static str,
    payload: &'static str,
    /// Jobs are completed with the payload, too.
    has_result: bool,
    in_flight: u32,
    setup: Setup,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Setup {
    /// One server, over REST.
    Single,
    /// The same, with a delay added to every flush.
    SlowFlush,
    /// One server, over gRPC with job streaming.
    Grpc,
    /// Three brokers, three partitions, replication factor 3, over gRPC.
    Cluster,
    /// The generator's null server, over REST.
    Floor,
}

const DEFAULT: Scenario = Scenario {
    name: "one task, 128 in flight",
    workload: "one_task",
    payload: "typical",
    has_result: false,
    in_flight: 128,
    setup: Setup::Single,
};

pub(super) const SCENARIOS: [Scenario; 13] = [
    DEFAULT,
    Scenario { name: "one task, 16 in flight", in_flight: 16, ..DEFAULT },
    Scenario { name: "one task, 1 in flight", in_flight: 1, ..DEFAULT },
    Scenario { name: "ten tasks", workload: "ten_tasks", ..DEFAULT },
    Scenario { name: "46 KB in 770 variables", payload: "wide", ..DEFAULT },
    Scenario { name: "one task, with a result", has_result: true, ..DEFAULT },
    Scenario { name: "770 variables, with a result", payload: "wide", has_result: true, ..DEFAULT },
    Scenario { name: "46 KB nested, with a result", payload: "big", has_result: true, ..DEFAULT },
    Scenario {
        name: "realistic process",
        workload: "realistic",
        payload: "realistic",
        in_flight: 8,
        ..DEFAULT
    },
    Scenario { name: "2 ms flush", setup: Setup::SlowFlush, ..DEFAULT },
    Scenario { name: "gRPC", setup: Setup::Grpc, ..DEFAULT },
    Scenario { name: "cluster of three, gRPC", setup: Setup::Cluster, ..DEFAULT },
    Scenario { name: "one task on a no-op server", setup: Setup::Floor, ..DEFAULT },
];

impl Scenario {
    /// Nano is measured over REST alone, and it rejects the send tasks of the realistic process. The floor has no contender.
    pub(super) fn suits(&self, contender: &Contender) -> bool {
        if self.setup == Setup::Floor {
            return false;
        }
        (self.is_rest() && self.workload != "realistic") || contender.skep_binary().is_some()
    }

    fn is_rest(&self) -> bool {
        matches!(self.setup, Setup::Single | Setup::SlowFlush | Setup::Floor)
    }

    /// Starts the contender with an empty data directory, loads it and kills it.
    pub(super) fn run(
        &self,
        contender: &Contender,
        load: &Load,
        options: &Options,
    ) -> Result<Sample, String> {
        let folder = load.folder.join("compare");
        files::empty_folder(&folder)?;
        // The previous server's dirty pages would be written back at this one's expense.
        shell::run_quietly(&mut Command::new("sync"))?;
        let run = Run {
            workload: self.workload,
            payload: self.payload,
            has_result: self.has_result,
            in_flight: self.in_flight,
            seconds: options.seconds,
            rest: self.is_rest(),
            ..Run::default()
        };
        match (self.setup, contender.skep_binary()) {
            (Setup::Cluster, Some(binary)) => {
                let brokers = Brokers::start(binary, &folder, options.sizing.first_port, 3)?;
                brokers.balance()?;
                sample_with_history(brokers.all(), load, &run)
            }
            (Setup::Floor, _) => sample(&load.run_on_null_server(None, &run)?),
            (setup, binary) => {
                let preload = (setup == Setup::SlowFlush).then(|| slow_flush(&load.folder));
                let server = contender.start(&folder, preload.transpose()?.as_deref())?;
                match binary {
                    Some(_) => sample_with_history(&[server], load, &run),
                    None => sample(&load.run(&server, &run)?),
                }
            }
        }
    }
}

/// Loads the first server. The CPU time is that of all, from the start of the warm-up until their history is complete:
/// the view has a lower priority, and the measured seconds alone would omit its backlog.
fn sample_with_history(servers: &[Instance], load: &Load, run: &Run) -> Result<Sample, String> {
    let cpu_time = || servers.iter().map(Instance::cpu_time).sum::<Result<Duration, _>>();
    let before = cpu_time()?;
    let report = load.run(&servers[0], run)?;
    servers.iter().try_for_each(Instance::await_history)?;
    let cpu_us = cpu_time()?.saturating_sub(before).as_secs_f64() * 1e6;
    Ok(Sample { cpu_us: cpu_us / report.number("completedTotal")?, ..sample(&report)? })
}

fn sample(report: &Report) -> Result<Sample, String> {
    if report.number("completed")? == 0.0 {
        return Err("no instance completed".to_owned());
    }
    Ok(Sample {
        cpu_us: report.number("server.cpuUsPerInstance")?,
        throughput: report.number("instancesPerS")?,
        log_bytes: report.number("journal.bytesPerInstance").ok(),
        has_rejections: report.has_rejections(),
    })
}

/// Compiles the library that delays flushes. A tracer would stop the server's other system calls too.
fn slow_flush(folder: &Path) -> Result<PathBuf, String> {
    if !cfg!(target_os = "linux") {
        return Err("delaying flushes needs Linux".to_owned());
    }
    let library = folder.join("slow_flush.so");
    let mut rustc = Command::new("rustc");
    rustc.current_dir(workspace::root());
    rustc.args(["--edition", "2024", "--crate-type", "cdylib", "-O"]);
    shell::run_quietly(
        rustc.args(["crates/dev/xtask/examples/slow_flush.rs", "-o"]).arg(&library),
    )?;
    Ok(library)
}
