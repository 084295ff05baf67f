//! Builds `skep` from a commit of the git history.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::profile::Profile;
use crate::shell;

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
    shell::run_quietly(Command::new("tar").arg("xf").arg(&archive).current_dir(&source))?;
    let mut build = shell::cargo(&source);
    build.args(["build", "--locked", "--package", "skep-cli", "--target-dir", "target"]);
    // Earlier commits lack the quick profile, or optimise every crate for speed.
    for setting in ["inherits='release'", "opt-level=1", "lto='off'", "codegen-units=16"] {
        build.arg("--config").arg(format!("profile.quick.{setting}"));
    }
    shell::run(build.args(profile.arguments()).env("SKEP_CONSOLE", "off"))?;
    std::fs::rename(source.join("target").join(folder).join("skep"), &binary).map_err(failed)?;
    std::fs::remove_dir_all(&source).map_err(failed)?;
    Ok(binary)
}
