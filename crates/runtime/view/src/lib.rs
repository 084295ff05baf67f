//! The searchable history: a materialised view of the committed log, in SQLite.
//!
//! The [`View`] reads the committed log of each replica on this node, folds its records into rows
//! and keeps them in one SQLite database per partition (ADR 20). A search names an [`Entity`],
//! which declares each field once: its name in requests and responses, and its SQL.
//!
//! | module | contents |
//! |---|---|
//! | `fold` | turns records into rows |
//! | `schema` | tables and schema migrations |
//! | `rollback` | keeps a database usable by the previous release during an upgrade |
//! | [`entity`] | the searchable entities and their fields |
//! | `search`, `filter` | translate a search into SQL and choose its indexes |
//! | [`analytics`] | rollups of counts and durations by definition, element and time |
//! | `steps` | variable history: the steps of instances, for the processes that have it on |
//! | `access`, `catalog` | restrict a query to the rows that its caller may read |
//! | `checksum` | page checksums |
//! | `damage`, `salvage` | recovers a damaged database |
//! | `coverage` | records which history a database lacks |
//! | `repair` | anti-entropy: finds a replica that has more history |
//! | `fetching`, `sending` | snapshot transfer between replicas |
//!
//! History is primary data, not a cache, because the log is compacted (ADR 23). The last five rows
//! protect it. `docs/operating/history.md` has the operator's side; the ADRs are in `docs/adr/`.
//!
//! This crate never blocks the engine, although its backlog causes backpressure. It never puts a user's text into SQL other than as a bound
//! parameter, and never acknowledges a log position that it has not written. The broker runs the
//! view; the view depends on neither the broker nor the engine.

mod access;
mod agents;
pub mod analytics;
mod answer;
mod audit;
mod audit_entries;
mod ballast;
mod batch;
mod blocking;
mod bodies;
mod catalog;
mod cause;
mod changes;
mod checksum;
mod chores;
mod clock;
mod completeness;
mod count;
mod coverage;
mod damage;
mod database;
mod deleted_definitions;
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
mod job_assignments;
mod lag;
mod lifecycle;
pub mod limits;
mod others;
mod partition;
mod process;
mod purge;
mod question;
mod reader;
mod repair;
mod report;
mod restored;
mod retention;
mod rollback;
mod row;
mod row_map;
mod salvage;
mod schema;
mod search;
mod seeding;
mod sending;
mod snapshot;
mod states;
pub mod statistic;
mod steps;
mod tally;
mod task_snapshot;
mod tenant;
mod term;
pub mod trace;
mod upgrade;
mod variables;
mod view;

pub use access::Access;
pub use clock::RetentionTime;
pub use completeness::{Completeness, MissingHistory};
pub use coverage::{Coverage, Gap, Inventory};
pub use entity::Entity;
pub use error::ViewError;
pub use files::{VIEW_FOLDER, database_name};
pub use others::Others;
pub use process::{limit_cache_memory, use_temporary_folder};
pub use question::{
    Changed, Copied, Copying, FileQuery, Found, Group, Placed, Problem, ProblemKind, Restricted,
    SearchQuery, StatisticQuery, Values, ViewQuery, ViewRequest, ViewResponse,
};
pub use report::{Phase, Progress, Report};
pub use restored::{HistoryReplay, RestoredHistory, adopt_restored, stopped_snapshot};
pub use retention::History;
pub use snapshot::Snapshot;
pub use statistic::Statistic;
pub use steps::VariableHistory;
pub use view::{FreeBytes, Keeping, Place, SpaceDemand, View};
