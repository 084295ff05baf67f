//! Builds `skep` from a commit of the git history.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::profile::Profile;
use crate::shell;

/// Settings in which the commits differ, so that their dependencies would be built again.
const DEV_PROFILE: [&str; 3] =
    ["debug=false", "incremental=false", "package.'*'.debug-assertions=false"];

/// The abbreviated hash of a commit, branch or tag. Builds are cached by it, because a branch moves.
pub(crate) fn resolve(root: &Path, revision: &str) -> Result<String, String> {
    let mut parse = Command::new("git");
    parse.current_dir(root).args(["rev-parse", "--verify", "--quiet", "--short=7"]);
    parse.arg("--end-of-options").arg(format!("{revision}^{{commit}}"));
    let hash = shell::output(&mut parse).map_err(|_| {
        format!("`{revision}` is no commit here; a shallow clone needs `git fetch --unshallow`")
    })?;
    Ok(hash.trim().to_owned())
}

/// The binary of a commit, without the console. It is built unless the cache has it.
pub(crate) fn build(
    root: &Path,
    target: &Path,
    commit: &str,
    profile: Profile,
) -> Result<PathBuf, String> {
    let cache = target.join("revisions");
    let folder = profile.folder();
    let binary = cache.join(format!("skep-{commit}-{folder}"));
    if binary.exists() {
        return Ok(binary);
    }
    let failed = |error| format!("cannot write to {}: {error}", cache.display());
    let source = cache.join(commit);
    std::fs::create_dir_all(&source).map_err(failed)?;
    let archive = source.join("source.tar");
    let mut export = Command::new("git");
    export.current_dir(root).args(["archive", "--output"]).arg(&archive).arg(commit);
    shell::run_quietly(&mut export)
        .map_err(|error| format!("{error}\nFetch the history with `git fetch --unshallow`."))?;
    // All commits share one target directory, for their dependencies. With the time of the commit on its files
    // instead of the present (`m`), Cargo would take the crates of the previous build for fresh.
    shell::run_quietly(Command::new("tar").arg("xmf").arg(&archive).current_dir(&source))?;
    let artifacts = cache.join("target");
    let mut build = shell::cargo(&source);
    build.args(["build", "--locked", "--package", "skep-cli", "--target-dir"]).arg(&artifacts);
    for setting in DEV_PROFILE {
        build.arg("--config").arg(format!("profile.dev.{setting}"));
    }
    shell::run(build.args(profile.arguments()).env("SKEP_CONSOLE", "off"))?;
    std::fs::rename(artifacts.join(folder).join("skep"), &binary).map_err(failed)?;
    std::fs::remove_dir_all(&source).map_err(failed)?;
    Ok(binary)
}
