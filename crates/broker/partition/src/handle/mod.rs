//! The thread-safe handle to a partition's stream processor: inbox, backpressure and status.

mod admission;
mod control;
mod inbox;
mod limiter;
mod status;
mod watchdog;

pub use admission::AdmissionLevel;
pub(crate) use control::ReadReply;
pub use control::{CheckpointError, ControlMessage, Inspector, PartStep};
pub use inbox::{ClientRequest, Inbox};
pub use limiter::RequestLimiter;
pub(crate) use limiter::{ViewPressure, is_new_work, view_behind};
pub use status::SharedStatus;
