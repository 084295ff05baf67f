//! `cargo xtask bench`: starts, loads and stops servers, and prints Markdown tables. The load generator is `skep bench`.
//!
//! Each option that selects a measurement has a module. `--publish` runs those of `docs/benchmarks.md`.

mod access;
mod brokers;
mod catch_up;
mod compare;
mod counts;
mod endurance;
pub(crate) mod history;
mod import;
mod load;
mod long_running;
mod page;
mod single_server;
mod sizing;
mod system;
pub(crate) mod training;
mod view;

use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::{revision, workspace};
use load::Load;
use std::path::{Path, PathBuf};

/// What to measure, and for how long.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Run every measurement of docs/benchmarks.md, and rewrite its results; needs what `--rival`, `--counts` and `--access` need
    #[arg(long, conflicts_with_all = ["decisions", "view", "access", "sizing", "rival", "counts", "overload", "drift", "long_running", "import",
                                      "against", "baseline", "binary", "only", "plot", "output"])]
    publish: bool,
    /// Measure expressions and decisions beside dsntk 0.3 (the crate `benches/decisions`) instead of a server
    #[arg(long, conflicts_with = "against")]
    decisions: bool,
    /// Search, delete, back up and upgrade a history of `--instances`, and fail where a must does not hold; Linux only
    #[arg(long, conflicts_with_all = ["against", "decisions", "plot"])]
    view: bool,
    #[command(flatten)]
    history: history::Options,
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
    /// Fail if a count has grown by more than docs/benchmarks.md allows
    #[arg(long, requires = "counts", conflicts_with_all = ["against", "baseline"])]
    check: bool,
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
    /// Move so many waiting instances to another server; fails above ten times the CPU time of creating them, or if memory grows; Linux only
    #[arg(long, value_name = "INSTANCES", num_args = 0..=1, default_missing_value = "200000",
          value_parser = clap::value_parser!(u64).range(10..),
          conflicts_with_all = ["decisions", "view", "access", "sizing", "rival", "counts", "overload", "drift", "long_running", "against", "baseline"])]
    import: Option<u64>,
    /// Stop one of three brokers for so long, and measure the bytes that it receives to catch up; Linux only
    #[arg(long, value_name = "SECONDS", num_args = 0..=1, default_missing_value = "600",
          value_parser = clap::value_parser!(u32).range(60..),
          conflicts_with_all = ["publish", "decisions", "view", "access", "sizing", "rival", "counts", "overload", "drift", "long_running", "import", "against", "baseline"])]
    catch_up: Option<u32>,
    /// Another `skep` to compare with, like `--against COMMIT`; with `--access`, to compare the unprotected server with; with `--view`, release 0.1.4
    #[arg(long, value_name = "FILE", conflicts_with_all = ["decisions", "sizing"])]
    baseline: Option<PathBuf>,
    /// Instances in the history of `--view` and `--catch-up`
    #[arg(long, default_value_t = 1_000_000)]
    instances: u64,
    /// Measure this program instead of a release build of the sources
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
    /// Only figures whose name contains this, or with `--view` only this part; may be given several times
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
        has_other && !(self.view || self.access || self.counts || self.overload)
    }

    fn wants(&self, name: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|part| name.contains(part))
    }

    /// Prints a table, and writes it to `--output`.
    fn finish(&self, table: &str) -> Outcome {
        println!("{table}");
        let Some(file) = &self.output else { return Ok(()) };
        std::fs::write(file, table).map_err(shell::cannot("write", file))
    }

    /// Rejects the combinations that depend on the kind of `--against`.
    fn validate(&self) -> Outcome {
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
    options.validate()?;
    let root = workspace::root();
    // Before the build, so that a typing error shows at once.
    let commit = options.revision().map(|name| revision::resolve(&root, name)).transpose()?;
    let history = options.view.then(|| history::Benchmark::new(&options)).transpose()?;
    if options.decisions {
        return decisions(&root, &options);
    }
    if options.sizing.simulated {
        return sizing::simulate(&root);
    }
    let target = workspace::target()?;
    let binary = Profile::Release.build_unless(options.binary.as_deref())?;
    let folder = target.join("bench");
    std::fs::create_dir_all(&folder).map_err(shell::cannot("create", &folder))?;
    let load = Load::new(binary.clone(), folder, options.warm_up_seconds);
    if let Some(history) = history {
        return history.run(&binary, &load);
    }
    if options.publish {
        return page::publish(&root, &target, &binary, &load, options);
    }
    if options.sizing.sizing {
        let table = sizing::run(&binary, &load, &options)?;
        return options.finish(&table);
    }
    if options.long_running {
        return options.finish(&long_running::run(&binary, &load.folder, &options)?);
    }
    if let Some(count) = options.import {
        let (table, verdict) =
            import::run(&binary, &load.folder, options.sizing.first_port, count)?;
        return options.finish(&table).and(verdict);
    }
    if let Some(seconds) = options.catch_up {
        let (table, verdict) =
            catch_up::run(&binary, &load, options.sizing.first_port, options.instances, seconds)?;
        return options.finish(&table).and(verdict);
    }
    if options.access {
        let table =
            access::run(&binary, options.baseline.as_deref(), &load, &target, options.seconds)?;
        return options.finish(&table);
    }
    if let Some(minutes) = options.drift {
        return options.finish(&endurance::drift(&binary, &load, minutes)?);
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
        single_server::run(binary, &load, &options)
    };
    options.finish(&table)?;
    if options.check { counts::check(&table, &page::section(&root, page::COUNTS)?) } else { Ok(()) }
}
