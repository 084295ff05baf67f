//! `cargo xtask operaton-test`: differential tests against Operaton, in `tests/compat/operaton`.
//!
//! The suite builds and starts Operaton itself, and starts its own Skep servers.

use std::path::PathBuf;

use super::{Suite, toolchains};
use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::workspace;

pub(crate) const SUITE: Suite = Suite::python("operaton");

/// Arguments of `cargo xtask operaton-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Seed of the first random model
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Number of random models
    #[arg(long, default_value_t = 100)]
    models: u32,
    /// Number of random models that are stopped in Operaton, imported, and continued in both engines
    #[arg(long, default_value_t = 20)]
    moves: u32,
    /// Instances of the models that have every kind of wait state
    #[arg(long, default_value_t = 250)]
    instances: u32,
    /// Instances that are imported from Operaton, verified and run to their end
    #[arg(long, default_value_t = 50)]
    imported: u32,
    /// Most of these that Operaton runs to their end; the others repeat the paths of that sample
    #[arg(long, default_value_t = 250)]
    sample: u32,
    /// Only checks with this in their name: `random`, `move:`, `planted`, `known`, `expressions`, `wait` or `import`
    #[arg(long, value_name = "NAME")]
    only: Option<String>,
    /// Run only the model that a failure saved in this folder
    #[arg(long, value_name = "FOLDER", conflicts_with = "only")]
    replay: Option<PathBuf>,
    /// Test this `skep` instead of a new build
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
}

/// Runs the suite with its output shown.
pub(crate) fn run(options: &Options) -> Outcome {
    toolchains::require("the Operaton test", &["python3", "java", "mvn", "curl"])?;
    let target = workspace::target()?;
    let binary = Profile::Debug.build_unless(options.binary.as_deref())?;
    let places = SUITE.build(&workspace::root(), &target)?;
    let mut command = toolchains::python_run(&places);
    command
        .env("SKEP_BINARY", binary)
        .arg(format!("--seed={}", options.seed))
        .arg(format!("--models={}", options.models))
        .arg(format!("--moves={}", options.moves))
        .arg(format!("--instances={}", options.instances))
        .arg(format!("--imported={}", options.imported))
        .arg(format!("--sample={}", options.sample))
        .arg("--output")
        .arg(&places.made);
    command.args(options.only.iter().flat_map(|only| ["--only", only]));
    if let Some(folder) = &options.replay {
        command.arg("--replay").arg(folder);
    }
    shell::run(&mut command)
}
