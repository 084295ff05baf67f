//! `cargo xtask upgrade-test`: a rolling upgrade from the previous release, in `tests/cluster/upgrade`.

use crate::compat;
use crate::shell::{self, Outcome};
use crate::workspace;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The commit of the previous release.
const PREVIOUS_RELEASE: &str = "11899db";

/// Arguments of `upgrade-test`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// The binary to upgrade from [default: built from the previous release's commit, and cached]
    #[arg(long, value_name = "FILE")]
    from_binary: Option<PathBuf>,
    /// The binary to upgrade to [default: built from this source]
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// Build both binaries without optimisation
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
    let target = workspace::metadata(false)?.target_directory;
    let find = |binary: &PathBuf| {
        binary.canonicalize().map_err(|error| format!("cannot find {}: {error}", binary.display()))
    };
    let from_binary = match &options.from_binary {
        Some(binary) => find(binary)?,
        None => build_previous(&root, &target.join("upgrade-test"), !options.debug)?,
    };
    let binary = match &options.binary {
        Some(binary) => find(binary)?,
        None => compat::build(&root, &target, !options.debug)?,
    };
    let mut command = shell::cargo(&root);
    command
        .args(["test", "--locked", "--package", "skep-xtask", "--test", "cluster", "--"])
        .args(["--nocapture", "--ignored", "rolling_upgrade"])
        .env("SKEP_CLUSTER_TEST_FROM_BINARY", from_binary)
        .env("SKEP_CLUSTER_TEST_BINARY", binary)
        .env("SKEP_CLUSTER_TEST_RATE", options.rate.to_string())
        .envs(options.max_gap.map(|it| ("SKEP_CLUSTER_TEST_GAP_MAX_MS", it.to_string())))
        .envs(options.base_port.map(|it| ("SKEP_CLUSTER_TEST_BASE_PORT", it.to_string())));
    shell::run(&mut command)
}

/// Builds the previous release from the git history, unless the cache has it.
fn build_previous(root: &Path, cache: &Path, release: bool) -> Result<PathBuf, String> {
    let profile = if release { "release" } else { "debug" };
    let binary = cache.join(format!("skep-{PREVIOUS_RELEASE}-{profile}"));
    if binary.exists() {
        return Ok(binary);
    }
    let failed = |error| format!("cannot write to {}: {error}", cache.display());
    let source = cache.join(PREVIOUS_RELEASE);
    std::fs::create_dir_all(&source).map_err(failed)?;
    let archive = source.join("source.tar");
    let mut export = Command::new("git");
    export.current_dir(root).args(["archive", "--output"]).arg(&archive).arg(PREVIOUS_RELEASE);
    shell::run_quietly(&mut export).map_err(|error| {
        format!("{error}\nFetch the history with `git fetch --unshallow`, or pass --from-binary.")
    })?;
    shell::run_quietly(Command::new("tar").arg("xf").arg(&archive).current_dir(&source))?;
    let mut build = shell::cargo(&source);
    build.args(["build", "--locked", "--package", "skep-cli", "--target-dir", "target"]);
    shell::run(build.args(release.then_some("--release")).env("SKEP_CONSOLE", "off"))?;
    std::fs::rename(source.join("target").join(profile).join("skep"), &binary).map_err(failed)?;
    std::fs::remove_dir_all(&source).map_err(failed)?;
    Ok(binary)
}
