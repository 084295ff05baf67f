//! What partitions committed, searchable.
//!
//! The [`View`] reads the committed log of each partition on this node, folds its records into rows and keeps
//! those in an SQLite database a partition. A search names an [`Entity`], which declares its fields once: what
//! requests may name, what answers have, and the SQL behind both.
//!
//! Absent on purpose: the engine, which never waits for the view and never asks it; the broker, which runs it.

mod answer;
mod audit;
mod ballast;
mod batch;
mod blocking;
mod changes;
mod checksum;
mod chores;
mod clock;
mod count;
mod coverage;
mod database;
pub mod entity;
mod erase;
mod error;
mod fetching;
mod files;
mod filling;
mod filter;
mod fold;
mod functions;
mod indexes;
mod lag;
mod lifecycle;
pub mod limits;
mod others;
mod partition;
mod purge;
mod question;
mod reader;
mod repair;
mod report;
mod restored;
mod retention;
mod row;
mod schema;
mod search;
mod seeding;
mod sending;
mod snapshot;
mod states;
pub mod statistic;
mod tally;
mod term;
pub mod trace;
mod upgrade;
mod variables;
mod view;

pub use clock::RetentionTime;
pub use coverage::{Coverage, Gap, Inventory};
pub use entity::Entity;
pub use error::ViewError;
pub use files::{VIEW_FOLDER, database_name};
pub use others::Others;
pub use question::{
    Answer, Asked, Changed, Copied, Copying, Counted, Filed, Found, Group, Placed, Problem,
    ProblemKind, Question, Searched, Values,
};
pub use report::{Phase, Progress, Report};
pub use restored::{RestoredHistory, adopt_restored};
pub use retention::History;
pub use snapshot::Snapshot;
pub use statistic::Statistic;
pub use view::{FreeBytes, Keeping, Place, SpaceDemand, View};
