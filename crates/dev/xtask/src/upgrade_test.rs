//! `cargo xtask upgrade-test`: a rolling upgrade from the previous release.

use crate::profile::{self, Profile};
use crate::shell::{self, Outcome};
use crate::{revision, system_test, workspace};
use std::path::PathBuf;

/// The releases that a rolling upgrade starts from, newest first.
pub(crate) const RELEASES: [&str; 4] = ["609e15b7", "7789150c", "393a4a5c", "11899db"];

/// Arguments of `upgrade-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// The release to upgrade from, such as 11899db; it is built from the git history, and cached
    #[arg(long, value_name = "COMMIT", default_value = RELEASES[0])]
    from: String,
    /// The binary to upgrade from instead
    #[arg(long, value_name = "FILE", conflicts_with = "from")]
    from_binary: Option<PathBuf>,
    /// The binary to upgrade to [default: built from this source]
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// Build the new binary without optimisation, like the old one
    #[arg(long)]
    debug: bool,
    /// Process instances created per second
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    rate: u64,
    /// Fail if a partition accepts no instance for longer than this [default: only report the gaps]
    #[arg(long, value_name = "MILLISECONDS")]
    max_gap: Option<u64>,
    /// First of 100 ports to use [default: free ports]
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1024..=65_000))]
    base_port: Option<u16>,
}

/// Runs the test.
pub(crate) fn run(options: &Options) -> Outcome {
    let root = workspace::root();
    let target = workspace::target()?;
    let from_binary = match &options.from_binary {
        Some(binary) => profile::find(binary)?,
        None => {
            let commit = revision::resolve(&root, &options.from)?;
            revision::build(&root, &target, &commit, Profile::Debug)?
        }
    };
    let binary = Profile::of_test(options.debug).build_unless(options.binary.as_deref())?;
    let mut command = system_test::command();
    command
        .args(["--", "--nocapture", "--ignored", "rolling_upgrade"])
        .env("SKEP_CLUSTER_TEST_FROM_BINARY", from_binary)
        .env("SKEP_CLUSTER_TEST_BINARY", binary)
        .env("SKEP_CLUSTER_TEST_RATE", options.rate.to_string())
        .envs(options.max_gap.map(|it| ("SKEP_CLUSTER_TEST_GAP_MAX_MS", it.to_string())))
        .envs(options.base_port.map(|it| ("SKEP_CLUSTER_TEST_BASE_PORT", it.to_string())));
    shell::run(&mut command)
}
