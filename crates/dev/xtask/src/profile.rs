//! The Cargo profiles that tasks build the server with.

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
