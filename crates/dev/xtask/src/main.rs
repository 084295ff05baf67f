//! Development tasks of Skep, run as `cargo xtask TASK`.
//!
//! They are Rust and not shell so that they work the same on every machine, and each of them does something:
//! a task is added here when it works, never before.
#![allow(
    clippy::disallowed_methods,
    reason = "talks to a person: reads the wall clock, the environment and waits for other processes"
)]

mod aarch64_test;
mod backup_test;
mod bench;
mod broken;
mod chaos_compat;
mod chaos_test;
mod cluster_test;
mod compat;
mod console;
mod crash;
mod demo;
mod deny;
mod dist;
mod docs;
mod fuzz;
mod install;
mod keycloak;
mod kube_test;
mod launcher_test;
mod library_test;
mod lint;
mod manual;
mod monitoring;
mod nightly;
mod notices;
mod package;
mod package_test;
mod portable;
mod profile;
mod revision;
mod runtime_test;
mod search_test;
mod section;
mod shell;
mod sim;
mod size;
mod suite;
mod system_test;
mod tidy;
mod upgrade_test;
mod verify;
mod workspace;

use clap::{Parser, Subcommand};
use std::process::ExitCode;

/// Arguments of `cargo xtask`.
#[derive(Parser)]
#[command(
    name = "cargo xtask",
    about = "Development tasks of Skep",
    disable_help_subcommand = true
)]
struct Arguments {
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Build Skep without optimisation and run an order process under load
    Demo {
        /// Arguments handed to `skep demo`
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Run the tests of the workspace and the console, as CI does
    Test {
        /// Also run the slow tests, and all browser tests
        #[arg(long, conflicts_with = "arguments")]
        full: bool,
        /// The default
        #[arg(long, hide = true, conflicts_with_all = ["arguments", "full"])]
        quick: bool,
        /// Arguments handed to `cargo test`
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Check the rules of the code that compilers do not: dependencies between crates, sizes, leftovers
    Tidy {
        /// Add missing rows to COMPAT.md
        #[arg(long)]
        fix: bool,
    },
    /// Check the links and generated pages of the manual, and build it as a site in target/manual
    Docs(docs::Options),
    /// Lint and test the code for systems other than Linux, and the build without the lab feature
    Portable,
    /// Check the crates that we depend on against deny.toml: bans, licences and sources
    Deny {
        /// Also check the advisories, whose database is downloaded
        #[arg(long)]
        advisories: bool,
    },
    /// Lint and type-check the examples and the launchers in Java, Python, TypeScript and Go
    Lint,
    /// Run the official clients (Java, Node, Python, Go) against a real server
    Compat(compat::Options),
    /// Log in with the official clients and the console against a real Keycloak
    LoginTest(compat::login::Options),
    /// Run random models on Skep and on a real Operaton, and compare the traces
    OperatonTest(compat::operaton::Options),
    /// Run REST and gRPC scenarios on one partition and on three, and compare the responses
    PlacementTest(compat::placement::Options),
    /// Send random commands and searches to this build and to another, and compare the responses
    SearchTest(search_test::Options),
    /// Compare generated FEEL expressions and decision tables with feel-scala and dmn-scala
    FeelOracle(compat::feel_oracle::Options),
    /// Run the dashboard's queries and the alert rules on a real Prometheus that scrapes a loaded cluster
    MonitoringTest(monitoring::Options),
    /// Check the golden files of `skep chaos run --compat` against the real Chaos Toolkit
    ChaosCompat {
        /// Only cases with this in their name
        #[arg(long, value_name = "NAME")]
        only: Option<String>,
        /// Regenerate the golden files with the Chaos Toolkit
        #[arg(long)]
        write: bool,
    },
    /// Install the console's npm packages and build it; needs Node 26
    Console {
        /// Also run its type check, linter, unit tests and browser tests
        #[arg(long)]
        test: bool,
    },
    /// Build the archive, the Debian package, the image, the wheel, the npm package and the jar in target/dist
    Dist(dist::Options),
    /// Check and run the packages in target/dist, the Compose file and the workflows; needs root
    PackageTest(package_test::Options),
    /// Install the wheel, the npm package and the jar of target/dist into empty projects, and test them
    LauncherTest(launcher_test::Options),
    /// Run the packages under systemd, Docker and a kubelet, in a virtual machine; needs root
    RuntimeTest(runtime_test::Options),
    /// Cross-compile for aarch64, run the quick tests under qemu-user, and open a data folder of this machine there
    Aarch64Test(aarch64_test::Options),
    /// Install from the archive and by cargo install --git, and follow the README with each
    InstallTest,
    /// Build and test skep-feel, skep-dmn and skep-client outside the workspace, with the newest dependencies
    LibraryTest,
    /// Kill a server under load repeatedly, and check that no acknowledged command is lost
    CrashTest {
        /// How often it is killed
        #[arg(long, default_value_t = 50)]
        rounds: u32,
        /// Seed for the kill times
        #[arg(long, default_value_t = 1)]
        seed: u64,
        /// Kill a build without optimisation
        #[arg(long)]
        debug: bool,
    },
    /// Inject faults into a cluster of real processes under load, and check that no acknowledged command is lost
    ClusterTest(cluster_test::TestOptions),
    /// Back a cluster up to a real S3 server and restore it; needs SeaweedFS (`weed`) on PATH
    BackupTest(backup_test::Options),
    /// Upgrade a cluster from the previous release under load, node by node and with rollbacks
    UpgradeTest(upgrade_test::Options),
    /// Measure throughput and failover of a cluster
    ClusterBench(cluster_test::BenchOptions),
    /// Install the Helm chart on a real Kubernetes control plane, then restart, scale and restore it
    KubeTest(kube_test::Options),
    /// Run the chaos experiments of Production-S in the testbench
    ChaosTest(chaos_test::Options),
    /// Check that the experiment for zeebe#9877 fails on a build with that bug
    ChaosBroken,
    /// Run whole clusters in simulation, each under a seed: --seeds N, --minutes M, --seed S,
    /// --scenario NAME, --mutations, --json
    Sim {
        /// Arguments handed to the simulator; `--help` names them all
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Run the benchmarks of docs/benchmarks.md, or compare with another engine or commit
    Bench(Box<bench::Options>),
    /// Check the size of the stripped release binary against the published one
    Size(size::Options),
    /// Run the libFuzzer targets; needs cargo-fuzz
    Fuzz(fuzz::Options),
    /// Run the long checks that a release has to pass: simulation, system tests, fuzzing and advisories
    Nightly(nightly::Options),
    /// Everything a change has to pass, read-only: formatting, linters, docs, clients and tests
    Verify {
        /// Leave out a step; may be given several times
        #[arg(long, value_name = "STEP")]
        skip: Vec<verify::Step>,
        /// Leave out the slow steps, clients and tests, as CI does; `nightly` runs them
        #[arg(long)]
        quick: bool,
    },
}

fn main() -> ExitCode {
    let outcome = match Arguments::parse().task {
        Task::Console { test } => console::run(test),
        Task::Demo { arguments } => demo::run(&arguments),
        Task::Test { full, arguments, .. } if arguments.is_empty() => suite::run(!full),
        Task::Test { arguments, .. } => suite::run_selected(&arguments),
        Task::Tidy { fix } => tidy::run(fix),
        Task::Docs(options) => docs::run(&options),
        Task::Portable => portable::run(),
        Task::Deny { advisories } => deny::run(advisories),
        Task::Lint => lint::run(),
        Task::Compat(options) => compat::run(&options),
        Task::LoginTest(options) => compat::login::run(&options),
        Task::OperatonTest(options) => compat::operaton::run(&options),
        Task::PlacementTest(options) => compat::placement::run(&options),
        Task::SearchTest(options) => search_test::run(&options),
        Task::FeelOracle(options) => compat::feel_oracle::run(&options),
        Task::MonitoringTest(options) => monitoring::run(&options),
        Task::ChaosCompat { only, write } => chaos_compat::run(only.as_deref(), write),
        Task::Dist(options) => dist::run(&options),
        Task::PackageTest(options) => package_test::run(&options),
        Task::LauncherTest(options) => launcher_test::run(&options),
        Task::RuntimeTest(options) => runtime_test::run(&options),
        Task::Aarch64Test(options) => aarch64_test::run(&options),
        Task::InstallTest => install::run(),
        Task::LibraryTest => library_test::run(),
        Task::CrashTest { rounds, seed, debug } => crash::run(rounds, seed, debug),
        Task::ClusterTest(options) => cluster_test::test(&options),
        Task::BackupTest(options) => backup_test::run(&options),
        Task::UpgradeTest(options) => upgrade_test::run(&options),
        Task::ClusterBench(options) => cluster_test::bench(&options),
        Task::KubeTest(options) => kube_test::run(&options),
        Task::ChaosTest(options) => chaos_test::run(&options),
        Task::ChaosBroken => broken::run(),
        Task::Sim { arguments } => sim::run(&arguments),
        Task::Bench(options) => bench::run(*options),
        Task::Size(options) => size::run(&options),
        Task::Fuzz(options) => fuzz::run(&options),
        Task::Nightly(options) => nightly::run(&options),
        Task::Verify { skip, quick } => verify::run(&skip, quick),
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(message) => {
            eprintln!("cargo xtask: {message}");
            ExitCode::FAILURE
        }
    }
}
