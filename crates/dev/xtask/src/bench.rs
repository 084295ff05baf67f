//! `cargo xtask bench`: the table of `docs/benchmarks.md`, measured here: on Skep, or on whatever serves already.
//!
//! Starts, loads, stops and kills the server; the load itself and its figures are those of `skep bench`.
//! With `--decisions`: expressions and decisions beside a rival, which needs no server. With `--view`: what the view costs.
//! With `--access`: the cost of access control. With `--sizing` or `--long-running`: the tables of `docs/operating/sizing.md`.
//! With `--rival` or `--against COMMIT`: ratios to other servers. `--counts`, `--overload` and `--drift` have a table each.

mod access;
mod brokers;
mod compare;
mod counts;
mod endurance;
mod figures;
mod load;
mod long_running;
mod sizing;
mod system;
pub(crate) mod training;
mod view;

use crate::compat;
use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::{revision, workspace};
use figures::Figure;
use load::{Load, Run};
use std::path::{Path, PathBuf};
use std::time::Duration;
use system::{Instance, System};
use view::Measured;

/// What to measure, and for how long.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Measure expressions and decisions beside dsntk 0.3 (the crate `benches/decisions`) instead of a server
    #[arg(long, conflicts_with = "against")]
    decisions: bool,
    /// Measure what the view costs and how quick its searches are, with and without it in one run
    #[arg(long, conflicts_with_all = ["against", "decisions", "only"])]
    view: bool,
    /// Measure the cost of TLS, tokens and 10 000 authorizations; needs Java and Maven for Keycloak
    #[arg(long, conflicts_with_all = ["against", "decisions", "view", "only"])]
    access: bool,
    #[command(flatten)]
    sizing: sizing::Options,
    #[command(flatten)]
    compare: compare::Options,
    /// Count instructions and allocations per instance; needs Valgrind
    #[arg(long, conflicts_with_all = ["decisions", "view", "access", "sizing", "rival"])]
    counts: bool,
    /// Measure goodput at ten times the server's capacity
    #[arg(long, conflicts_with_all = ["decisions", "view", "access", "sizing", "rival", "counts", "only"])]
    overload: bool,
    /// Run at half the capacity with history retention active, and report CPU, memory and disk over time
    #[arg(long, value_name = "MINUTES", num_args = 0..=1, default_missing_value = "60",
          value_parser = clap::value_parser!(u32).range(1..=100_000),
          conflicts_with_all = ["decisions", "view", "access", "sizing", "rival", "counts", "overload", "against", "baseline", "only"])]
    drift: Option<u32>,
    /// Hold `--waiting` instances of 20 000 definitions, and measure CPU, memory and a neighbour's latency; Linux only
    #[arg(long, conflicts_with_all = ["decisions", "view", "access", "sizing", "rival", "counts", "overload", "drift", "against", "baseline"])]
    long_running: bool,
    /// Another `skep` to compare with, like `--against COMMIT`; with `--access`, to compare the unprotected server with
    #[arg(long, value_name = "FILE", conflicts_with_all = ["decisions", "view", "sizing"])]
    baseline: Option<PathBuf>,
    /// Instances in the history in which `--view` searches
    #[arg(long, default_value_t = 1_000_000, requires = "view")]
    instances: u64,
    /// Measure this program instead of a release build of the sources; `--view` needs `examples/history` beside it
    #[arg(long, value_name = "FILE", conflicts_with = "decisions")]
    binary: Option<PathBuf>,
    /// Draw what `--decisions` or a comparison measured into this file, as SVG
    #[arg(long, value_name = "FILE")]
    plot: Option<PathBuf>,
    /// Compare with a build of this commit; or measure what serves gRPC at this address, without starting or killing it
    #[arg(long, value_name = "COMMIT|HOST:PORT")]
    against: Option<String>,
    /// Where that serves REST
    #[arg(long, value_name = "HOST:PORT", requires = "against")]
    against_rest: Option<String>,
    /// The id of its process, for CPU and memory
    #[arg(long, value_name = "PID", requires = "against")]
    against_pid: Option<u32>,
    /// Seconds that each load is measured
    #[arg(long, default_value_t = 20)]
    seconds: u32,
    /// Seconds of load before that
    #[arg(long, default_value_t = 5)]
    warm_up_seconds: u32,
    /// Partitions of a server that is started here; the idle one has 3
    #[arg(long, default_value_t = 1)]
    partitions: u32,
    /// Instances that wait while others run
    #[arg(long, default_value_t = 1_000_000)]
    waiting: u64,
    /// Instances that wait when the server is killed
    #[arg(long, default_value_t = 100_000)]
    waiting_killed: u64,
    /// Only figures whose name contains this; may be given several times
    #[arg(long, value_name = "TEXT")]
    only: Vec<String>,
    /// Write the table into this file too
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
}

impl Options {
    /// `--against`, unless it is an address. The name of a branch or tag has no colon.
    fn revision(&self) -> Option<&str> {
        self.against.as_deref().filter(|it| !it.contains(':'))
    }

    fn is_comparison(&self) -> bool {
        let has_other = self.compare.rival || self.revision().is_some() || self.baseline.is_some();
        has_other && !(self.access || self.counts || self.overload)
    }

    fn wants(&self, name: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|part| name.contains(part))
    }

    /// Rejects the combinations that depend on the kind of `--against`.
    fn check(&self) -> Outcome {
        let is_address = self.against.is_some() && self.revision().is_none();
        if is_address && (self.is_comparison() || self.counts || self.overload) {
            return Err("this measurement starts its own servers: give --against a commit".into());
        }
        if !is_address && (self.against_rest.is_some() || self.against_pid.is_some()) {
            return Err("--against-rest and --against-pid need --against HOST:PORT".to_owned());
        }
        if self.plot.is_some() && !self.decisions && !self.is_comparison() {
            return Err("--plot needs --decisions, --rival or --against COMMIT".to_owned());
        }
        Ok(())
    }
}

/// A name, and a `skep` binary.
type Build<'a> = (&'a str, PathBuf);

/// A group of figures that one setting gives.
type Group = (&'static [Figure], fn(&Bench) -> Result<Vec<String>, String>);

const GROUPS: [Group; 7] = [
    (&figures::ONE_TASK_GRPC, one_task_grpc),
    (&figures::CREATE_ALONE, create_alone),
    (&figures::CREATE_TOGETHER, create_together),
    (&figures::ONE_TASK_REST, one_task_rest),
    (&figures::IDLE, idle),
    (&figures::WAITING, waiting),
    (&figures::KILLED, killed),
];

/// Starts before the middle one is believed.
const STARTS: usize = 5;

/// How long an idle server is left alone before its memory is read.
const IDLE: Duration = Duration::from_secs(3);

/// Everything that a group needs.
struct Bench {
    system: System,
    load: Load,
    options: Options,
}

/// Runs the crate that knows the rival; it is none of the workspace, so that nobody else builds it.
fn decisions(root: &Path, options: &Options) -> Outcome {
    let mut command = shell::cargo(root);
    command.args(["run", "--release", "--locked"]);
    command.args(["--manifest-path", "benches/decisions/Cargo.toml", "--"]);
    if let Some(only) = options.only.first() {
        command.args(["--only", only]);
    }
    if let Some(plot) = &options.plot {
        command.arg("--plot").arg(plot);
    }
    shell::run(&mut command)
}

/// Measures and prints a table in Markdown.
pub(crate) fn run(options: Options) -> Outcome {
    options.check()?;
    let root = workspace::root();
    // Before the build, so that a typing error shows at once.
    let commit = options.revision().map(|name| revision::resolve(&root, name)).transpose()?;
    if options.decisions {
        return decisions(&root, &options);
    }
    if options.sizing.simulated {
        return sizing::simulate(&root);
    }
    let target = workspace::metadata(false)?.target_directory;
    let binary = match &options.binary {
        Some(binary) => binary.clone(),
        None => compat::build(&root, &target, Profile::Release)?,
    };
    let folder = target.join("bench");
    std::fs::create_dir_all(&folder)
        .map_err(|error| format!("cannot create {}: {error}", folder.display()))?;
    let load = Load::new(binary.clone(), folder, options.warm_up_seconds);
    if options.view {
        let (seconds, instances) = (options.seconds, options.instances);
        let root = options.binary.is_none().then_some(root.as_path());
        let measured = Measured { root, binary: &binary, load: &load, seconds, instances };
        return finish(&measured.run()?, options.output.as_deref());
    }
    if options.sizing.sizing {
        let table = sizing::run(&binary, &load, &options)?;
        return finish(&table, options.output.as_deref());
    }
    if options.long_running {
        return finish(
            &long_running::run(&binary, &load.folder, &options)?,
            options.output.as_deref(),
        );
    }
    if options.access {
        let table =
            access::run(&binary, options.baseline.as_deref(), &load, &target, options.seconds)?;
        return finish(&table, options.output.as_deref());
    }
    if let Some(minutes) = options.drift {
        return finish(&endurance::drift(&binary, &load, minutes)?, options.output.as_deref());
    }
    let mut builds = vec![("Skep", binary.clone())];
    if let Some(commit) = &commit {
        builds.push((commit, revision::build(&root, &target, commit, Profile::Release)?));
    }
    builds.extend(options.baseline.clone().map(|baseline| ("baseline", baseline)));
    let table = if options.counts {
        counts::run(&builds, &load, &options)?
    } else if options.overload {
        endurance::overload(&builds, &load, options.seconds)?
    } else if options.is_comparison() {
        compare::run(&builds, &target, &load, &options)?
    } else {
        return single_server(binary, load, options);
    };
    finish(&table, options.output.as_deref())
}

/// The default table.
fn single_server(binary: PathBuf, load: Load, options: Options) -> Outcome {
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
    finish(&table, bench.options.output.as_deref())
}

/// Shows a table, and writes it into the file that was asked for.
fn finish(table: &str, output: Option<&Path>) -> Outcome {
    println!("{table}");
    match output {
        Some(file) => std::fs::write(file, table)
            .map_err(|error| format!("cannot write {}: {error}", file.display())),
        None => Ok(()),
    }
}

impl Bench {
    /// A server with an empty data folder.
    fn start(&self) -> Result<Instance, String> {
        self.system.start(&self.load.folder, self.options.partitions)
    }

    fn seconds(&self) -> u32 {
        self.options.seconds
    }
}

fn one_task_grpc(bench: &Bench) -> Result<Vec<String>, String> {
    let instance = bench.start()?;
    let run = Run { in_flight: 128, seconds: bench.seconds(), ..Run::default() };
    let report = bench.load.run(&instance, &run)?;
    Ok(vec![report.throughput(), report.server_cpu(), report.log_bytes(), report.memory_peak()])
}

fn create_alone(bench: &Bench) -> Result<Vec<String>, String> {
    let instance = bench.start()?;
    let run = Run { in_flight: 1, seconds: bench.seconds(), ..Run::default() };
    Ok(vec![bench.load.run(&instance, &run)?.create("p50Ms")])
}

fn create_together(bench: &Bench) -> Result<Vec<String>, String> {
    let instance = bench.start()?;
    let run = Run { in_flight: 16, seconds: bench.seconds(), ..Run::default() };
    Ok(vec![bench.load.run(&instance, &run)?.create("p99Ms")])
}

fn one_task_rest(bench: &Bench) -> Result<Vec<String>, String> {
    let instance = bench.start()?;
    let run = Run { in_flight: 128, seconds: bench.seconds(), rest: true, ..Run::default() };
    Ok(vec![bench.load.run(&instance, &run)?.throughput()])
}

fn idle(bench: &Bench) -> Result<Vec<String>, String> {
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

fn waiting(bench: &Bench) -> Result<Vec<String>, String> {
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

fn killed(bench: &Bench) -> Result<Vec<String>, String> {
    let mut instance = bench.start()?;
    bench.load.run(&instance, &Run::filling(bench.options.waiting_killed))?;
    instance.kill()?;
    let time = bench.system.time_to_first_create(instance, &bench.load)?;
    Ok(vec![format!("{:.2} s ({} waiting)", time.as_secs_f64(), bench.options.waiting_killed)])
}
