//! Coordinates backups on a running node: the driver, and its clients for schedules, retention and restore points.

mod catalog;
mod cut;
mod documents;
mod driver;
mod failures;
mod handle;
mod increment;
mod manage;
mod recorder;
mod retention;
mod running;
mod scheduler;
mod successor;
mod verifier;

pub use driver::{Driver, DriverRequest, DriverSettings, Submit};
pub use handle::Backups;
pub use recorder::{Recorder, RestorePointLag};
pub use running::PartFailures;
pub use scheduler::{LocalState, ReadLocal, Scheduler};
pub use successor::record_starts;
pub use verifier::Verifier;
