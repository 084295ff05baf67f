//! The default table: throughput, latency, memory and restart time of one server.

use std::path::PathBuf;
use std::time::Duration;

use super::Options;
use super::load::{Load, Report, Run};
use super::system::{Instance, System, Target};

/// A row of the table: its name, the value that Skep must reach, and the value that it aims at.
type Figure = (&'static str, &'static str, &'static str);

/// A group of figures that one setting gives.
type Group = (&'static [Figure], fn(&Bench<'_>) -> Result<Vec<String>, String>);

const GROUPS: [Group; 7] = [
    (
        &[
            ("`one_task` gRPC, 128 in flight", "7 000 PI/s", "15 000 PI/s"),
            ("server CPU per instance", "160 us", "80 us"),
            ("log per instance", "6 KB", "3 KB"),
            ("RSS under that load", "200 MB", "120 MB"),
        ],
        one_task_grpc,
    ),
    (&[("create, 1 in flight, p50", "0.8 ms", "0.5 ms")], |bench| {
        Ok(vec![bench.measure(1)?.create("p50Ms")])
    }),
    (&[("create, 16 in flight, p99", "5 ms", "3 ms")], |bench| {
        Ok(vec![bench.measure(16)?.create("p99Ms")])
    }),
    (&[("`one_task` REST, 128 in flight", "6 000 PI/s", "12 000 PI/s")], one_task_rest),
    (
        &[
            ("start to serving, empty data folder", "300 ms", "100 ms"),
            ("RSS idle with 3 partitions", "60 MB", "30 MB"),
        ],
        idle,
    ),
    (
        &[
            ("1 M waiting instances: next instances slower by", "25 %", "5 %"),
            ("restart with 1 M waiting instances", "15 s", "2 s"),
        ],
        waiting,
    ),
    (
        &[(
            "kill -9 with 100 K waiting instances: start to first successful create",
            "2 s",
            "0.3 s",
        )],
        killed,
    ),
];

/// Starts of which the median is reported.
const STARTS: usize = 5;

/// How long an idle server is left alone before its memory is read.
const IDLE: Duration = Duration::from_secs(3);

/// Everything that a group needs.
struct Bench<'a> {
    system: System,
    load: &'a Load,
    options: &'a Options,
}

/// Measures, and returns a table in Markdown.
pub(super) fn run(binary: PathBuf, load: &Load, options: &Options) -> String {
    let system = match &options.against {
        Some(grpc) => System::Running(Target {
            grpc: grpc.clone(),
            rest: options.against_rest.clone(),
            process_id: options.against_pid,
        }),
        None => System::Skep { binary },
    };
    let bench = Bench { system, load, options };
    let mut table =
        format!("| figure | must | aim | {} |\n|---|---|---|---|\n", bench.system.name());
    for (figures, measure) in GROUPS {
        let wanted: Vec<_> =
            figures.iter().map(|(name, ..)| *name).filter(|name| options.wants(name)).collect();
        if wanted.is_empty() {
            continue;
        }
        eprintln!("measuring {} ...", wanted.join("; "));
        // One figure that cannot be had does not take the others away.
        let values = measure(&bench).unwrap_or_else(|message| {
            eprintln!("{message}");
            vec![format!("- ({})", message.lines().next().unwrap_or("")); figures.len()]
        });
        for ((name, must, aim), value) in figures.iter().zip(values) {
            if wanted.contains(name) {
                let row = format!("| {name} | {must} | {aim} | {value} |\n");
                eprint!("{row}");
                table.push_str(&row);
            }
        }
    }
    table
}

impl Bench<'_> {
    /// A server with an empty data folder.
    fn start(&self) -> Result<Instance, String> {
        self.system.start(&self.load.folder, self.options.partitions)
    }

    /// Loads a new server over gRPC.
    fn measure(&self, in_flight: u32) -> Result<Report, String> {
        self.load.run(&self.start()?, &Run::closed_loop(in_flight, self.options.seconds))
    }
}

fn one_task_grpc(bench: &Bench<'_>) -> Result<Vec<String>, String> {
    let report = bench.measure(128)?;
    Ok(vec![report.throughput(), report.server_cpu(), report.log_bytes(), report.memory_peak()])
}

fn one_task_rest(bench: &Bench<'_>) -> Result<Vec<String>, String> {
    let instance = bench.start()?;
    let run = Run { rest: true, ..Run::closed_loop(128, bench.options.seconds) };
    Ok(vec![bench.load.run(&instance, &run)?.throughput()])
}

fn idle(bench: &Bench<'_>) -> Result<Vec<String>, String> {
    let mut times = Vec::new();
    for _ in 0..STARTS {
        times.push(bench.system.start(&bench.load.folder, 3)?.start_time()?);
    }
    times.sort();
    let instance = bench.system.start(&bench.load.folder, 3)?;
    std::thread::sleep(IDLE);
    let memory = instance.memory_mb()?;
    Ok(vec![format!("{} ms", times[STARTS / 2].as_millis()), format!("{memory} MB")])
}

fn waiting(bench: &Bench<'_>) -> Result<Vec<String>, String> {
    let mut instance = bench.start()?;
    let probe = Run::closed_loop(16, bench.options.seconds);
    let empty = bench.load.run(&instance, &probe)?;
    bench.load.run(&instance, &Run::filling(bench.options.waiting))?;
    // What filling left for the disk to write would slow down whoever comes next, waiting or not.
    let _ = std::process::Command::new("sync").status();
    let full = bench.load.run(&instance, &probe)?;
    let slower = (empty.number("instancesPerS")? / full.number("instancesPerS")? - 1.0) * 100.0;
    instance.stop()?;
    let restarted = bench.system.start_again(instance)?;
    let count = bench.options.waiting;
    Ok(vec![
        format!("{:.0} % ({count} waiting)", slower.max(0.0)),
        format!("{:.2} s ({count} waiting)", restarted.start_time()?.as_secs_f64()),
    ])
}

fn killed(bench: &Bench<'_>) -> Result<Vec<String>, String> {
    let mut instance = bench.start()?;
    bench.load.run(&instance, &Run::filling(bench.options.waiting_killed))?;
    instance.kill()?;
    let time = bench.system.time_to_first_create(instance, bench.load)?;
    Ok(vec![format!("{:.2} s ({} waiting)", time.as_secs_f64(), bench.options.waiting_killed)])
}
