//! Log readers: the view and the exporters consume the committed log through this feed.
//!
//! A partition hands each committed entry to its `CommittedLog`, which keeps the newest ones; a reader that is
//! behind them reads the journal. Readers run on threads of their own, so whatever they do costs the partition a
//! push into a queue. The log is purged behind the place that the slowest reader has acknowledged.

mod backfill;
mod backlog;
mod checkpoint_state;
mod cursor;
mod dead_letter_file;
mod log;
mod outage;
mod positions;
mod run;
mod status;
mod timelines;
mod values;

pub use backlog::Backlog;
pub use cursor::{ReadError, accepted};
pub use outage::outage_of;
pub use run::{FeedError, FeedParts, Feeds};
pub use status::{BacklogState, FeedStatus, LostRecords};
pub use timelines::{Epoch, mark_restored};
