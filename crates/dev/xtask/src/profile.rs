//! Builds the server with one of the Cargo profiles.

use std::path::{Path, PathBuf};

use crate::{shell, workspace};

/// A profile of the root `Cargo.toml`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Profile {
    Debug,
    /// Optimised without LTO: for the simulator and the system tests.
    Quick,
    /// For benchmarks.
    Release,
}

impl Profile {
    /// The profile of a system test with the flag `--debug`.
    pub(crate) fn of_test(debug: bool) -> Self {
        if debug { Self::Debug } else { Self::Quick }
    }

    /// Builds the server, and returns its path.
    pub(crate) fn build(self) -> Result<PathBuf, String> {
        let mut command = shell::cargo(&workspace::root());
        command.args(["build", "--locked"]).args(self.arguments());
        if self == Self::Release {
            command.args(["--package", "skep-cli"]);
        } else {
            // With the features of the whole workspace, the tests and the simulator reuse every artifact.
            command.args(["--workspace", "--bin", "skep"]);
        }
        shell::run(&mut command)?;
        Ok(workspace::target()?.join(self.folder()).join("skep"))
    }

    /// The binary of the option `--binary`, or else a new build.
    pub(crate) fn build_unless(self, binary: Option<&Path>) -> Result<PathBuf, String> {
        binary.map_or_else(|| self.build(), find)
    }

    /// Cargo's arguments for it.
    pub(crate) fn arguments(self) -> &'static [&'static str] {
        match self {
            Self::Debug => &[],
            Self::Quick => &["--profile", "quick"],
            Self::Release => &["--release"],
        }
    }

    /// Its folder in the target directory.
    pub(crate) fn folder(self) -> &'static str {
        match self {
            Self::Debug => "debug",
            Self::Quick => "quick",
            Self::Release => "release",
        }
    }
}

/// The absolute path of a binary that the user named.
pub(crate) fn find(binary: &Path) -> Result<PathBuf, String> {
    binary.canonicalize().map_err(|error| format!("cannot find {}: {error}", binary.display()))
}
