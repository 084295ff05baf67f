//! Opens a broker's data folder: the lock, the journal, the markers, and the state store of each replica.
//!
//! A running node and the backup of a stopped cluster both open folders through [`DataFolder`], so both apply the same checks.

mod config;
mod folder;
pub mod limits;
mod slots;

pub use config::{DataLocation, FolderConfig, OpenState};
pub use folder::{DataFolder, journal_name};
