//! A server that takes part in a comparison.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::nano::{self, Nano};
use crate::bench::system::Instance;
use crate::package::files;
use skep_system_tests::server::{Ports, Server};

pub(super) enum Contender {
    Skep { name: String, binary: PathBuf },
    Nano(Nano),
}

impl Contender {
    pub(super) fn skep(name: &str, binary: &Path) -> Result<Self, String> {
        Ok(Self::Skep { name: name.to_owned(), binary: files::canonical(binary)? })
    }

    pub(super) fn name(&self) -> &str {
        match self {
            Self::Skep { name, .. } => name,
            Self::Nano(_) => nano::NAME,
        }
    }

    pub(super) fn skep_binary(&self) -> Option<&Path> {
        match self {
            Self::Skep { binary, .. } => Some(binary),
            Self::Nano(_) => None,
        }
    }

    /// Starts it with default settings in an empty folder. `preload` is a library for `LD_PRELOAD`.
    pub(super) fn start(&self, folder: &Path, preload: Option<&Path>) -> Result<Instance, String> {
        let (data, log, ports) =
            (folder.join("data"), folder.join("server.log"), Ports::reserve()?);
        let preload = preload.map(|library| ("LD_PRELOAD", library));
        Ok(match self {
            Self::Skep { binary, .. } => {
                let mut command = Command::new(binary);
                command.envs(preload);
                Instance::launch(command, &data, &log, ports, &[])?
            }
            Self::Nano(nano) => {
                let mut command = nano.command(&data, ports.rest);
                command.current_dir(folder).envs(preload);
                Instance::of(Server::spawn(command, &log, ports, (ports.rest, "/v2/topology"))?)
            }
        })
    }
}
