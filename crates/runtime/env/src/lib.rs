//! The interface to the operating system: clock, disk, network, tasks and randomness.
//!
//! Each is a trait with an implementation for the operating system, so production, tests,
//! simulation and chaos experiments run the same code. For tests, [`MemoryDisk`] loses unsynced
//! writes in a crash, and [`FaultyDisk`] fills up or fails.
//!
//! - [`task`]: a dedicated body is a thread in production. In a simulation it is a task of its
//!   node, and dropping the node's tasks simulates its crash.
//! - [`blocking()`]: a task on a network thread calls the disk only inside it. With debug assertions,
//!   [`OsDisk`] ends the process otherwise.
//! - [`Deadline`]: a call to a network file system that hangs fails instead.
//! - [`fault`]: fault points that operators arm in the release binary, on a node started with
//!   `--chaos`. On any other node they cost one branch per frame or crash point.
//! - [`simulation`]: the simulator's hooks. [`knob!`] reads a limit that the simulator randomises,
//!   and [`simulation::probe`] reports a point that it observes and aims faults at.
//!
//! This crate never knows the domain: no records, process models or process instances.

mod background;
mod blocking;
pub mod build;
pub mod cgroup;
mod clock;
mod deadline;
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
pub mod usage;
pub mod watch;

pub use background::{IncrementalSync, give_way};
pub use blocking::{BlockingMutex, blocking};
pub use clock::{ChangeListener, Clock, ControlledClock, SystemClock};
pub use deadline::{Deadline, Timed};
pub use disk::{
    DirectWriter, Disk, DiskFile, DiskOperation, Faults, FaultyDisk, FolderLock, LockFile,
    MemoryDisk, OpenMode, OsDisk, TimedDisk, read_file, remove_tree, replace_file,
};
#[cfg(unix)]
pub use hangup::is_hangup_ignored;
pub use net::{Network, TcpNetwork};
pub use platform::*;
pub use process_group::kill_group;
pub use random::{OsRandom, Random, SeededRandom};
pub use rfc3339::{parse_rfc3339, rfc3339};
pub use task::{LocalTasks, OsTasks, Tasks};
