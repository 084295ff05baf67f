//! Development tasks of Skep, run as `cargo xtask TASK`.
//!
//! They are Rust and not shell so that they work the same on every machine, and each of them does something:
//! a task is added here when it works, never before.
#![allow(
    clippy::disallowed_methods,
    reason = "talks to a person: reads the wall clock, the environment and waits for other processes"
)]

mod bench;
mod broken;
mod chaos_compat;
mod cluster_test;
mod compat;
mod console;
mod crash;
mod demo;
mod deny;
mod dist;
mod install;
mod licence;
mod lint;
mod notices;
mod server;
mod shell;
mod sim;
mod suite;
mod tidy;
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
    /// Build Skep and run its demonstration: an order process under load
    Demo {
        /// Arguments handed to `skep demo`
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Run every test of the workspace
    Test {
        /// Arguments handed to `cargo test`
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Check the rules of the code that compilers do not: dependencies between crates, sizes, leftovers
    Tidy {
        /// Write what can be written: the list of golden scripts, `docs/scripts.md`
        #[arg(long)]
        fix: bool,
    },
    /// Check the crates that we depend on against deny.toml: bans, licences, sources, advisories
    Deny,
    /// Lint and type-check the example job workers in Java, Python, TypeScript and Go
    Lint,
    /// Run the official clients of the field (Java, Node, Python, Go) against a real server
    Compat(compat::Options),
    /// Hold the golden files of `skep chaos run --compat` against the real Chaos Toolkit
    ChaosCompat {
        /// Only cases with this in their name
        #[arg(long, value_name = "NAME")]
        only: Option<String>,
        /// Make the golden files anew, by what the Chaos Toolkit does
        #[arg(long)]
        write: bool,
    },
    /// Build the pages of the console, which the next build of Skep carries; needs Node 20.19
    Console {
        /// Check them, and let a real browser do with a real server what people do
        #[arg(long)]
        test: bool,
    },
    /// Pack the program for machines without a toolchain: target/dist/skep-VERSION-MACHINE.tar.gz
    Dist,
    /// Install from the archive and by cargo install --git, and follow the README with each
    InstallTest,
    /// Kill a loaded server over and over, and check what its clients were told
    CrashTest {
        /// How often it is killed
        #[arg(long, default_value_t = 50)]
        rounds: u32,
        /// Decides the moments
        #[arg(long, default_value_t = 1)]
        seed: u64,
        /// Kill a build without optimisation
        #[arg(long)]
        debug: bool,
    },
    /// Trouble a loaded cluster of real processes in every way, and check what its clients were told
    ClusterTest(cluster_test::TestOptions),
    /// Measure the cluster's figures of docs/benchmarks.md
    ClusterBench(cluster_test::BenchOptions),
    /// The experiments of zeebe#9877 fail on a build that makes the mistake
    ChaosBroken,
    /// Run whole clusters in simulation, each under a seed: --seeds N, --minutes M, --seed S,
    /// --scenario NAME, --mutations, --json
    Sim {
        /// Arguments handed to the simulator; `--help` names them all
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Measure the table of docs/benchmarks.md, on Skep or on what serves already
    Bench(bench::Options),
    /// Everything a change has to pass, read-only: fmt, clippy, tidy, deny, doc, compat, test
    Verify {
        /// Leave out a step; may be given several times
        #[arg(long, value_name = "STEP")]
        skip: Vec<verify::Step>,
    },
}

fn main() -> ExitCode {
    let outcome = match Arguments::parse().task {
        Task::Console { test } => console::run(test),
        Task::Demo { arguments } => demo::run(&arguments),
        Task::Test { arguments } => suite::run(&arguments),
        Task::Tidy { fix } => tidy::run(fix),
        Task::Deny => deny::run(),
        Task::Lint => lint::run(),
        Task::Compat(options) => compat::run(&options),
        Task::ChaosCompat { only, write } => chaos_compat::run(only.as_deref(), write),
        Task::Dist => dist::run(),
        Task::InstallTest => install::run(),
        Task::CrashTest { rounds, seed, debug } => crash::run(rounds, seed, debug),
        Task::ClusterTest(options) => cluster_test::test(&options),
        Task::ClusterBench(options) => cluster_test::bench(&options),
        Task::ChaosBroken => broken::run(),
        Task::Sim { arguments } => sim::run(&arguments),
        Task::Bench(options) => bench::run(options),
        Task::Verify { skip } => verify::run(&skip),
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(message) => {
            eprintln!("cargo xtask: {message}");
            ExitCode::FAILURE
        }
    }
}
