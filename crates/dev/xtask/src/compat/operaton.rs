//! `cargo xtask operaton-test`: differential tests against Operaton, in `tests/compat/operaton`.
//!
//! The suite builds and starts Operaton itself, and starts its own Skep servers.

use std::path::{Path, PathBuf};

use super::{CLIENTS, Places, toolchains};
use crate::profile::Profile;
use crate::shell::{self, Outcome};
use crate::workspace;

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
    /// Only checks with this in their name: `random`, `move:`, `planted`, `known`, `wait` or `import`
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
    let tools = [("python3", "-V"), ("java", "-version"), ("mvn", "-v"), ("curl", "-V")];
    let missing = tools.into_iter().find(|(tool, flag)| !shell::is_installed(tool, flag));
    if let Some((tool, _)) = missing {
        return Err(format!("the Operaton test needs {tool}, which is not installed"));
    }
    let target = workspace::target()?;
    let binary = Profile::Debug.build_unless(options.binary.as_deref())?;
    let places = install(&target)?;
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
    if let Some(only) = &options.only {
        command.arg("--only").arg(only);
    }
    if let Some(folder) = &options.replay {
        command.arg("--replay").arg(folder);
    }
    shell::run(&mut command)
}

/// Installs the suite's Python packages below `target`.
pub(crate) fn install(target: &Path) -> Result<Places, String> {
    let places = Places {
        sources: workspace::root().join(CLIENTS).join("operaton"),
        made: target.join("compat/operaton"),
        target: target.to_owned(),
    };
    toolchains::python_install(&places)?;
    Ok(places)
}
