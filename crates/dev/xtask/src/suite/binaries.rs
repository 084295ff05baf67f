//! Builds the test binaries of the workspace, and runs one of them as `cargo test` would.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Deserialize;

use super::slow;
use crate::{shell, workspace};

/// Folders whose tests only compute: they have no timeouts and read no real clock.
const CPU_BOUND: [&str; 4] = ["crates/pure", "crates/feel", "crates/dmn", "crates/dev/sim"];

/// A test binary.
#[derive(Debug, PartialEq)]
pub(super) struct Binary {
    /// The name of its target.
    name: String,
    executable: PathBuf,
    /// The folder of its package.
    folder: PathBuf,
}

impl Binary {
    /// Such as `engine/costs`.
    pub(super) fn label(&self) -> String {
        format!("{}/{}", self.folder.file_name().unwrap_or_default().display(), self.name)
    }

    /// Whether it passes however little CPU time it gets.
    pub(super) fn is_cpu_bound(&self) -> bool {
        let folder = self.folder.strip_prefix(workspace::root());
        folder.is_ok_and(|folder| CPU_BOUND.iter().any(|it| folder.starts_with(it)))
    }

    pub(super) fn is_in(&self, folders: &[&Path]) -> bool {
        folders.contains(&self.folder.as_path())
    }

    pub(super) fn command(&self, quick: bool) -> Command {
        self.configure(Command::new(&self.executable), quick)
    }

    /// Its quick tests under an emulator, given as a program and its arguments.
    pub(super) fn emulated(&self, emulator: &[&str]) -> Command {
        let mut command = Command::new(emulator[0]);
        command.args(&emulator[1..]).arg(&self.executable);
        // For tests that start their own binary again.
        command.env("SKEP_EMULATOR", emulator.join(" "));
        self.configure(command, true)
    }

    fn configure(&self, mut command: Command, quick: bool) -> Command {
        // The system tests run Cargo.
        shell::set_build_environment(&mut command);
        command.current_dir(&self.folder).env("CARGO_MANIFEST_DIR", &self.folder);
        if quick {
            command.args(slow::skip_arguments(&self.name));
        }
        command
    }
}

/// Builds all test binaries, at a low priority.
pub(super) fn build() -> Result<Vec<Binary>, String> {
    let mut command = shell::cargo(&workspace::root());
    command.args(["test", "--workspace"]);
    build_with(command)
}

/// Builds the test binaries that a `cargo test` command selects.
pub(super) fn build_with(mut command: Command) -> Result<Vec<Binary>, String> {
    // Without `--tests`, Cargo would also link every example.
    command.args(["--tests", "--no-run", "--message-format=json-render-diagnostics"]);
    let messages = shell::output(&mut shell::at_low_priority(&command))?;
    let mut binaries: Vec<Binary> = messages.lines().filter_map(parse).collect();
    if binaries.is_empty() {
        return Err(format!("`{}` reported no test binary", shell::shown(&command)));
    }
    binaries.sort_by_key(Binary::label);
    Ok(binaries)
}

/// The test binary that a message of Cargo announces, if any.
fn parse(message: &str) -> Option<Binary> {
    #[derive(Deserialize)]
    struct Artifact {
        manifest_path: PathBuf,
        executable: PathBuf,
        target: Target,
        profile: Profile,
    }
    #[derive(Deserialize)]
    struct Target {
        name: String,
    }
    #[derive(Deserialize)]
    struct Profile {
        test: bool,
    }
    let Artifact { manifest_path, executable, target, profile } =
        serde_json::from_str(message).ok()?;
    let folder = manifest_path.parent().map(Path::to_path_buf)?;
    profile.test.then_some(Binary { name: target.name, executable, folder })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn artifact(folder: &str, executable: Option<&str>, test: bool) -> Option<Binary> {
        let message = json!({
            "reason": "compiler-artifact",
            "manifest_path": workspace::root().join(folder).join("Cargo.toml"),
            "executable": executable,
            "target": {"name": "system"},
            "profile": {"test": test},
        });
        parse(&message.to_string())
    }

    #[test]
    fn only_test_executables_are_run() {
        assert_eq!(artifact("crates/feel", Some("/t"), true).unwrap().label(), "feel/system");
        assert_eq!(artifact("crates/feel", Some("/t"), false), None);
        assert_eq!(artifact("crates/feel", None, false), None);
        assert_eq!(parse(r#"{"reason": "build-finished", "success": true}"#), None);
    }

    #[test]
    fn tests_with_timeouts_keep_their_priority() {
        let is_cpu_bound = |folder| artifact(folder, Some("/t"), true).unwrap().is_cpu_bound();
        assert!(is_cpu_bound("crates/pure/engine") && !is_cpu_bound("crates/tools/cli"));
    }

    #[test]
    fn only_a_quick_run_skips_tests() {
        let binary = artifact("crates/dev/system-tests", Some("/t"), true).unwrap();
        assert_eq!(binary.command(false).get_args().count(), 0);
        assert!(shell::shown(&binary.command(true)).contains("--skip faults::"));
    }
}
