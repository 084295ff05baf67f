//! Built-in program names, which the caller resolves instead of the PATH.

use std::ffi::OsString;
use std::fmt;
use std::path::PathBuf;

/// The command behind a built-in name.
#[derive(Clone, PartialEq, Eq)]
pub struct Program {
    /// The executable.
    pub program: PathBuf,
    /// Arguments before those of the experiment.
    pub leading: Vec<OsString>,
    /// Environment variables added to the inherited ones.
    pub env: Vec<(OsString, OsString)>,
}

impl fmt::Debug for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The environment may hold secrets.
        f.debug_struct("Program")
            .field("program", &self.program)
            .field("leading", &self.leading)
            .finish_non_exhaustive()
    }
}

/// Resolves a provider's `path` before the PATH is searched.
pub trait Programs: Send + Sync + fmt::Debug {
    /// The command for `path`; `None` when the name is not built in.
    fn resolve(&self, path: &str) -> Option<Program>;
}

/// No built-in programs.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoPrograms;

impl Programs for NoPrograms {
    fn resolve(&self, _path: &str) -> Option<Program> {
        None
    }
}
