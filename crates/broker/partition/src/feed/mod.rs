//! Log readers: the view and the exporters consume the committed log through this feed.
//!
//! The partition appends each committed entry to its `CommittedLog`, which caches the newest ones; a reader that lags
//! further reads the journal. Each reader has its own thread, so it costs the partition only that append. The log is
//! compacted up to the position that the slowest reader has acknowledged.
//!
//! A *per-replica* reader, such as the view, runs on every replica. A *leader-only* reader, such as an exporter, runs
//! on the current leader. A reader's position is a `Place`: the next entry index and the last record position.

mod backfill;
mod backlog;
mod checkpoint_state;
mod cursor;
mod dead_letter_file;
mod log;
mod outage;
mod positions;
mod run;
mod shared;
mod status;
mod timelines;
pub(crate) mod values;

pub use backlog::Backlog;
pub use cursor::{ReadError, accepted_entries, is_relevant};
pub use outage::outage_of;
pub use run::{FeedError, FeedParts, Feeds};
pub use status::{BacklogState, FeedStatus, LostRecords};
pub use timelines::{Epoch, mark_restored};
