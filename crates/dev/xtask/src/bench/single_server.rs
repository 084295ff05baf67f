//! The default table: throughput, latency, memory and restart time of one server.

use std::path::PathBuf;
use std::time::Duration;

use super::Options;
use super::figures::{self, Figure};
use super::load::{Load, Run};
use super::system::{Instance, System};

/// A group of figures that one setting gives.
type Group = (&'static [Figure], fn(&Bench<'_>) -> Result<Vec<String>, String>);

const GROUPS: [Group; 7] = [
    (&figures::ONE_TASK_GRPC, one_task_grpc),
    (&figures::CREATE_ALONE, create_alone),
    (&figures::CREATE_TOGETHER, create_together),
    (&figures::ONE_TASK_REST, one_task_rest),
    (&figures::IDLE, idle),
    (&figures::WAITING, waiting),
    (&figures::KILLED, killed),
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
        Some(grpc) => System::Running {
            grpc: grpc.clone(),
            rest: options.against_rest.clone(),
            process_id: options.against_pid,
        },
        None => System::Skep { binary },
    };
    let bench = Bench { system, load, options };
    let mut table =
        format!("| figure | must | aim | {} |\n|---|---|---|---|\n", bench.system.name());
    for (figures, measure) in GROUPS {
        let wanted: Vec<usize> =
            (0..figures.len()).filter(|i| bench.options.wants(figures[*i].name)).collect();
        if wanted.is_empty() {
            continue;
        }
        eprintln!(
            "measuring {} ...",
            wanted.iter().map(|i| figures[*i].name).collect::<Vec<_>>().join("; ")
        );
        // One figure that cannot be had does not take the others away.
        let values = measure(&bench).unwrap_or_else(|message| {
            eprintln!("{message}");
            vec![format!("- ({})", message.lines().next().unwrap_or("")); figures.len()]
        });
        for index in wanted {
            let Figure { name, must, aim } = figures[index];
            let row = format!("| {name} | {must} | {aim} | {} |\n", values[index]);
            eprint!("{row}");
            table.push_str(&row);
        }
    }
    table
}

impl Bench<'_> {
    /// A server with an empty data folder.
    fn start(&self) -> Result<Instance, String> {
        self.system.start(&self.load.folder, self.options.partitions)
    }

    fn seconds(&self) -> u32 {
        self.options.seconds
    }
}

fn one_task_grpc(bench: &Bench<'_>) -> Result<Vec<String>, String> {
    let instance = bench.start()?;
    let run = Run { in_flight: 128, seconds: bench.seconds(), ..Run::default() };
    let report = bench.load.run(&instance, &run)?;
    Ok(vec![report.throughput(), report.server_cpu(), report.log_bytes(), report.memory_peak()])
}

fn create_alone(bench: &Bench<'_>) -> Result<Vec<String>, String> {
    let instance = bench.start()?;
    let run = Run { in_flight: 1, seconds: bench.seconds(), ..Run::default() };
    Ok(vec![bench.load.run(&instance, &run)?.create("p50Ms")])
}

fn create_together(bench: &Bench<'_>) -> Result<Vec<String>, String> {
    let instance = bench.start()?;
    let run = Run { in_flight: 16, seconds: bench.seconds(), ..Run::default() };
    Ok(vec![bench.load.run(&instance, &run)?.create("p99Ms")])
}

fn one_task_rest(bench: &Bench<'_>) -> Result<Vec<String>, String> {
    let instance = bench.start()?;
    let run = Run { in_flight: 128, seconds: bench.seconds(), rest: true, ..Run::default() };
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
    let probe = Run { in_flight: 16, seconds: bench.seconds(), ..Run::default() };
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
