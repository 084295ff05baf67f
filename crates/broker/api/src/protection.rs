//! The level of access control that a cluster has run with (ADR 29).

use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};
use skep_env::{Disk, read_file, replace_file};

/// The marker in a data folder. It has the name of a [`Protection`]; an open folder has none.
pub const PROTECTION_FILE: &str = "protection";

/// How much access control a cluster has run with. Each level includes the ones below it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Protection {
    /// None.
    #[default]
    Open = 0,
    /// `--auth basic` or `--auth oidc`.
    Authentication = 1,
    /// `--multi-tenancy`.
    MultiTenancy = 2,
}

impl Protection {
    /// A number of a later release counts as the highest level.
    pub fn from_number(number: u8) -> Self {
        match number {
            0 => Self::Open,
            1 => Self::Authentication,
            _ => Self::MultiTenancy,
        }
    }

    /// Whether the cluster has never run with access control.
    #[must_use]
    pub fn is_open(&self) -> bool {
        *self == Self::Open
    }

    /// What a data folder records; [`Protection::Open`] if it does not exist. A damaged marker counts as the highest level.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn of_folder(disk: &dyn Disk, folder: &Path) -> io::Result<Self> {
        Ok(
            match read_file(disk, &folder.join(PROTECTION_FILE))?.as_deref().map(<[u8]>::trim_ascii)
            {
                None => Self::Open,
                Some(b"authentication") => Self::Authentication,
                Some(_) => Self::MultiTenancy,
            },
        )
    }

    /// Writes the marker into a data folder, durably.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn write(self, disk: &dyn Disk, folder: &Path) -> io::Result<()> {
        match self {
            Self::Open => Ok(()),
            Self::Authentication => {
                replace_file(disk, folder, PROTECTION_FILE, b"authentication\n")
            }
            Self::MultiTenancy => replace_file(disk, folder, PROTECTION_FILE, b"multi-tenancy\n"),
        }
    }
}
