//! The only door to the machine: clock, disk, network, tasks, randomness.
//!
//! Everything that Skep asks of the machine goes through a trait here, because production, tests,
//! simulation and chaos are different implementations of the same traits. A fault that a test can
//! provoke is a fault that a chaos experiment can arm in the release binary.
//!
//! Absent on purpose: every noun of the domain. This crate knows no record, partition or process.

mod clock;
pub mod descriptors;
mod disk;
pub mod fault;
#[cfg(unix)]
mod hangup;
pub mod net;
mod platform;
mod process_group;
mod random;
mod rfc3339;
pub mod simulation;
pub mod task;
pub mod watch;

pub use clock::{ChangeListener, Clock, ControlledClock, SystemClock};
pub use disk::{
    Disk, DiskFile, DiskOperation, Faults, FaultyDisk, FolderLock, MemoryDisk, OpenMode, OsDisk,
    read_file, remove_tree, replace_file,
};
#[cfg(unix)]
pub use hangup::is_hangup_ignored;
pub use net::{Network, TcpNetwork};
pub use platform::*;
pub use process_group::kill_group;
pub use random::{OsRandom, Random, SeededRandom};
pub use rfc3339::rfc3339;
pub use task::{LocalTasks, OsTasks, Tasks};
