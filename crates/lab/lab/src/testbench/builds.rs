//! Builds under test. Each is copied when its test begins, so that replacing the original has no effect.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::cluster::state::ClusterState;

/// The folder of the copies, inside the testbench's folder.
const BUILDS: &str = "builds";

/// A build, ready to be started.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Build {
    pub(super) binary: PathBuf,
    pub(super) version: String,
}

/// Copies the binary at a path, and checks that it runs here by asking for its version.
pub(super) fn take(folder: &Path, image: &Path, run: &str) -> Result<Build, String> {
    let wrong =
        |error: std::io::Error| format!("cannot use the build {}: {error}", image.display());
    let place = folder.join(BUILDS).join(run);
    fs::create_dir_all(&place).map_err(wrong)?;
    let binary = place.join("skep");
    let new = place.join("skep.new");
    fs::copy(image, &new).map_err(wrong)?;
    fs::set_permissions(&new, fs::Permissions::from_mode(0o755)).map_err(wrong)?;
    fs::rename(&new, &binary).map_err(wrong)?;
    let output = Command::new(&binary).arg("--version").output().map_err(wrong)?;
    if !output.status.success() {
        return Err(format!(
            "{} is no skep that runs here: {}",
            image.display(),
            String::from_utf8_lossy(&output.stderr).trim()
        ));
    }
    let version = String::from_utf8_lossy(&output.stdout).trim().to_owned();
    Ok(Build { binary, version })
}

/// Removes copies that no cluster uses.
pub(super) fn clean(folder: &Path) {
    let clusters = fs::read_dir(folder.join("clusters")).into_iter().flatten().flatten();
    let used: Vec<PathBuf> = clusters
        .filter_map(|cluster| Some(ClusterState::load(&cluster.path()).ok()??.binary))
        .collect();
    for build in fs::read_dir(folder.join(BUILDS)).into_iter().flatten().flatten() {
        let is_used = used.iter().any(|binary| binary.starts_with(build.path()));
        if !is_used {
            // A failed removal only costs space, and is retried after the next run.
            let _ = fs::remove_dir_all(build.path());
        }
    }
}
