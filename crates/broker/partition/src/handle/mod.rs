//! The thread-safe handle to a partition's stream processor: inbox, backpressure and status.

mod admission;
mod control;
mod inbox;
mod limiter;
mod status;
mod watchdog;

pub use admission::AdmissionLevel;
pub(crate) use control::ReadReply;
pub use control::{CheckpointError, Control, Inspector, PartStep};
pub use inbox::{Inbox, Request};
pub use limiter::Limiter;
pub use status::SharedStatus;
