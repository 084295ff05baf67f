//! The files that the wheel, the npm package and the jar share.
//!
//! PyPI selects a wheel by platform. The other two stay one file each, with a folder per platform.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::{Contents, files};
use crate::shell::{self, Outcome};

pub(super) const SUPERVISOR: &str = "packages/supervise.sh";

/// Target triples and their folders, which are Node's `platform-arch`.
const PLATFORMS: [(&str, &str); 4] = [
    ("x86_64-unknown-linux-gnu", "linux-x64"),
    ("aarch64-unknown-linux-gnu", "linux-arm64"),
    ("x86_64-apple-darwin", "darwin-x64"),
    ("aarch64-apple-darwin", "darwin-arm64"),
];

/// Build output, which a package's folder may have beside its sources.
const NOT_STAGED: [&str; 3] = ["dist", "node_modules", "target"];

/// Copies `packages/LANGUAGE` to the work folder, and writes the version and the commit into its manifest.
pub(super) fn stage(
    contents: &Contents,
    language: &str,
    manifest: &str,
) -> Result<PathBuf, String> {
    let Contents { root, work, version, commit, .. } = contents;
    let stage = work.join(language);
    for path in files::list(&root.join("packages").join(language))? {
        let name = files::file_name(&path);
        if !NOT_STAGED.contains(&name.as_str()) {
            files::copy(&path, &stage.join(name))?;
        }
    }
    files::copy(&root.join("LICENSE"), &stage.join("LICENSE"))?;
    files::replace(&stage.join(manifest), "0.0.0", version)?;
    files::replace(&stage.join(manifest), "@COMMIT@", commit)?;
    Ok(stage)
}

/// Fills `folder` with the supervisor, and with the binary and notices of this platform and of each archive.
pub(super) fn stage_native(contents: &Contents, archives: &[PathBuf], folder: &Path) -> Outcome {
    let Contents { root, work, version, commit, machine, .. } = contents;
    let names = ["skep", "NOTICES.txt"];
    files::copy(&root.join(SUPERVISOR), &folder.join("supervise.sh"))?;
    for name in names {
        files::copy(&work.join(name), &folder.join(platform(machine)?).join(name))?;
    }
    for archive in archives {
        let (file, prefix) = (files::file_name(archive), format!("skep-{version}-"));
        let machine = file.strip_prefix(&prefix).and_then(|it| it.strip_suffix(".tar.gz"));
        let machine =
            machine.ok_or(format!("--include takes {prefix}MACHINE.tar.gz, not {file}"))?;
        let target = folder.join(platform(machine)?);
        files::create_folder(&target)?;
        let mut tar = Command::new("tar");
        tar.args(["--strip-components=1", "-xzf"]).arg(archive).arg("-C").arg(&target);
        shell::run(tar.args(names.map(|name| format!("{prefix}{machine}/{name}"))))?;
        if !commit.bytes().all(|it| it.is_ascii_hexdigit()) {
            return Err(format!(
                "cannot compare {file} with the commit `{commit}`; build with SKEP_COMMIT"
            ));
        }
        // A binary of another platform cannot be asked.
        let binary = std::fs::read(target.join("skep")).map_err(shell::cannot("read", archive))?;
        if !String::from_utf8_lossy(&binary).contains(commit) {
            return Err(format!(
                "{file} is no build of {commit}; build all platforms from one commit"
            ));
        }
    }
    Ok(())
}

/// The folder of a target triple.
pub(crate) fn platform(machine: &str) -> Result<&'static str, String> {
    let found = PLATFORMS.iter().find(|(triple, _)| *triple == machine);
    found.map(|(_, folder)| *folder).ok_or(format!("the launchers do not support {machine}"))
}
