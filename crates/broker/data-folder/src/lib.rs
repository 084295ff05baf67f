//! Opens a broker's data folder: the lock, the journal, the markers, and the state store of each replica.
//!
//! A running node and the backup of a stopped cluster both open folders through [`DataFolder`], so both apply the same checks.
//! `switch` replaces a folder's content by that of an online restore.

mod config;
mod copies;
mod folder;
pub mod limits;
mod removal;
mod slots;
mod switch;

pub use config::{DataLocation, FolderConfig, OpenState};
pub use folder::{DataFolder, journal_name};
pub use switch::{begin_switch, discard_staged, finish_switch, staged_folder};
