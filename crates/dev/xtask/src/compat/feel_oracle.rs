//! `cargo xtask feel-oracle`: differential tests against feel-scala and dmn-scala.
//!
//! This task builds the Java driver in `tests/compat/feel-scala`. The comparison is the example
//! `feel_oracle` of `skep-random`, because xtask must not depend on Skep's crates.

use std::ffi::OsString;

use super::{Places, Suite, connector_runtime, toolchains};
use crate::shell::{self, Outcome};
use crate::workspace;

/// The driver. Its build is also its lint check: `javac -Xlint:all -Werror`.
pub(crate) const DRIVER: Suite = Suite { run: |_| oracle("dev"), ..Suite::java("feel-scala") };

/// Arguments of `cargo xtask feel-oracle`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Seed of the generated cases
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Number of generated expressions and unary tests
    #[arg(long, default_value_t = 20_000)]
    cases: u32,
    /// Number of generated decision tables
    #[arg(long, default_value_t = 1_000)]
    tables: u32,
    /// Run only this expression, or the unary tests or decision table that a failure printed
    #[arg(long, value_name = "CASE", allow_hyphen_values = true)]
    #[arg(conflicts_with_all = ["seed", "cases", "tables"])]
    replay: Option<String>,
    /// Measure the workloads that size the FEEL budget in both engines, in an optimised build
    #[arg(long, conflicts_with_all = ["seed", "cases", "tables", "replay"])]
    workloads: bool,
}

/// Runs the oracle with its output shown.
pub(crate) fn run(options: &Options) -> Outcome {
    toolchains::require("the FEEL oracle", DRIVER.tools)?;
    let target = workspace::target()?;
    let places = DRIVER.build(&workspace::root(), &target)?;
    let mut command = if options.workloads { oracle("quick") } else { (DRIVER.run)(&places) };
    // Before Java 19, `\b` has another meaning than in Camunda.
    let jdk = connector_runtime::jdk()
        .ok_or("the FEEL oracle needs JDK 25 or later, in JAVA_HOME or /usr/lib/jvm")?;
    command.env("JAVA_HOME", jdk).env("CLASSPATH", classpath(&places)?);
    let Options { seed, cases, tables, replay, workloads } = options;
    match replay {
        Some(case) => command.args(["replay", case]),
        None if *workloads => command.arg("workloads"),
        None => {
            command.args(["generate", &seed.to_string(), &cases.to_string(), &tables.to_string()])
        }
    };
    shell::run(&mut command)
}

fn oracle(profile: &str) -> std::process::Command {
    let mut command = shell::cargo(&workspace::root());
    command.args(["run", "--quiet", "--profile", profile]);
    command.args(["--package", "skep-random", "--example", "feel_oracle", "--"]);
    command
}

/// The driver's classes, and the libraries that its build has listed.
fn classpath(places: &Places) -> Result<OsString, String> {
    let list = places.made.join("target/classpath");
    let libraries = std::fs::read_to_string(&list).map_err(shell::cannot("read", &list))?;
    let paths = std::env::split_paths(&libraries).chain([places.made.join("target/classes")]);
    std::env::join_paths(paths).map_err(|error| format!("invalid class path: {error}"))
}
