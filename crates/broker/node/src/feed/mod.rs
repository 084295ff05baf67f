//! The committed log as a feed: what a node's readers are given, and what they hold.
//!
//! A partition hands each committed entry to its `CommittedLog`, which keeps the newest ones; a reader that is
//! behind them reads the journal. Readers run on threads of their own, so whatever they do costs the partition a
//! push into a queue. The log is purged behind the place that the slowest reader has acknowledged.

mod backfill;
mod backlog;
mod cursor;
mod dead_letter_file;
mod log;
mod outage;
mod places;
mod run;
mod status;
mod stored;
mod timelines;
mod values;

pub(crate) use backlog::Backlog;
pub(crate) use cursor::accepted;
pub(crate) use places::KeptPlaces;
pub(crate) use run::{FeedError, FeedParts, Feeds};
pub(crate) use status::{BacklogState, FeedStatus};
pub(crate) use timelines::{Epoch, mark_restored};
