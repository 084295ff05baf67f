//! `cargo xtask search-test`: compares the search results of two builds, in `tests/compat/searches`.

use std::path::PathBuf;
use std::process::Command;

use crate::profile::{self, Profile};
use crate::shell::{self, Outcome};
use crate::{revision, workspace};

/// The program. It needs only Python's standard library.
pub(crate) const FOLDER: &str = "tests/compat/searches";

/// Arguments of `search-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// The commit to compare with; it is built from the git history, and cached
    #[arg(long, value_name = "COMMIT", default_value = "HEAD")]
    against: String,
    /// The binary to compare with instead
    #[arg(long, value_name = "FILE", conflicts_with = "against")]
    baseline: Option<PathBuf>,
    /// Test this `skep` instead of a new build
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// Seed of the commands and queries
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Instances that are created before the random commands
    #[arg(long, default_value_t = 1_000)]
    instances: u32,
    /// Random queries after each phase
    #[arg(long, default_value_t = 3_000)]
    queries: u32,
}

/// Runs the program, which starts its own servers.
pub(crate) fn run(options: &Options) -> Outcome {
    let root = workspace::root();
    let baseline = match &options.baseline {
        Some(binary) => profile::find(binary)?,
        None => {
            let commit = revision::resolve(&root, &options.against)?;
            revision::build(&root, &workspace::target()?, &commit, Profile::Debug)?
        }
    };
    let binary = Profile::Debug.build_unless(options.binary.as_deref())?;
    let mut command = Command::new("python3");
    command.arg("-B").arg(root.join(FOLDER).join("main.py"));
    command.arg("--baseline").arg(baseline).arg("--binary").arg(binary);
    command.args(["--seed", &options.seed.to_string()]);
    command.args(["--instances", &options.instances.to_string()]);
    command.args(["--queries", &options.queries.to_string()]);
    shell::run(&mut command)
}
