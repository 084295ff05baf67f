//! Jobs on their way to workers: announcements for polls, streams for pushes.

pub(crate) mod access;
mod activated;
mod announce;
mod hub;
mod stream;
mod workers;

pub use activated::ActivatedJobs;
pub(crate) use activated::Settle;
pub use announce::JobsAvailable;
pub(crate) use announce::{Announce, Announcements, Parked};
pub(crate) use hub::{JobHub, StreamListener, StreamSlot};
pub use stream::{JobStream, JobStreamSpec, JobStreamStatus};
pub(crate) use workers::Workers;
