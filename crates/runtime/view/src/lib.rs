//! The searchable history: a materialised view of the committed log, in SQLite.
//!
//! The [`View`] reads the committed log of each replica on this node, folds its records into rows
//! and keeps them in one SQLite database per partition (ADR 78). A search names an [`Entity`].
//!
//! A module uses only the layers above it in this table, which `cargo xtask tidy` enforces:
//!
//! | layer | contents |
//! |---|---|
//! | [`limits`], `pseudonym`, `radix`, `varint`, `error` | constants, hashes of names, sorting, the encoding of numbers, and the error type |
//! | `files`, `schema`, `term`, `blocking` | page checksums and snapshots; tables and migrations; the index of variables; threads |
//! | [`entity`] | one file for each entity: its row, its search fields and its result |
//! | [`statistic`], [`analytics`], `packed` | the declarations and results of aggregating queries; blocks of rows, and their virtual tables |
//! | `zone` | zone maps: summaries of ranges of rows, and their maintenance |
//! | `request` | requests and responses |
//! | `batch` | rows that wait in memory for the next transaction |
//! | `aggregate` | derived tables: rollups, counts, task assignments and document references |
//! | `search`, `retention` | queries as SQL, restricted to the caller's rights; expiry, deletion and erasure |
//! | `write` | folds records into a batch, and stores it |
//! | `delta` | the change log, and the transfer of the rows that a replica lacks |
//! | `database` | the connections and transactions of one database |
//! | `partition` | the state that one partition's indexer shares with its searches |
//! | `view` | the partitions of a node, and their settings |
//! | `recovery` | gaps, damage and restores: snapshot transfer, anti-entropy, seeding, salvage |
//! | `indexer` | reads the log, and schedules writes, maintenance and recovery |
//!
//! History is primary data, not a cache, because the log is compacted. `files`, `delta` and `recovery`
//! protect it. `docs/operating/history.md` has the operator's side; the ADRs are in `docs/adr/`.
//!
//! This crate never blocks the engine, although its backlog causes backpressure. It never puts a user's text into SQL other than as a bound
//! parameter, and never acknowledges a log position that it has not written. The broker runs the
//! view; the view depends on neither the broker nor the engine.

mod aggregate;
pub mod analytics;
mod batch;
mod blocking;
mod database;
mod delta;
pub mod entity;
mod error;
mod files;
mod indexer;
pub mod limits;
mod packed;
mod partition;
mod pseudonym;
mod radix;
mod recovery;
mod request;
mod retention;
mod schema;
mod search;
pub mod statistic;
mod term;
mod varint;
mod view;
mod write;
mod zone;

pub use entity::{Access, Entity, Values, trace};
pub use error::{ErasureError, ViewError};
pub use files::settings::{limit_cache_memory, use_temporary_folder};
pub use files::{VIEW_FOLDER, database_name, snapshot::Snapshot};
pub use indexer::witness::Witness;
pub use partition::report::{Phase, Progress, Report};
pub use recovery::restored::{HistoryReplay, RestoredHistory, adopt_restored, stopped_snapshot};
pub use request::{
    Changed, Copied, Copying, Cursor, DeltaChunk, DeltaQuery, DocumentOwner, DocumentQuery,
    DocumentReference, FileQuery, Found, Placed, Problem, ProblemKind, Restricted, RetainedQuery,
    SearchQuery, SourceState, StatisticQuery, ViewQuery, ViewRequest, ViewResponse,
};
pub use retention::{
    History, clock::RetentionTime, expiry::ExpiryStatus, periods::RetentionPeriods,
};
pub use schema::coverage::{Coverage, Durable, Gap, Inventory};
pub use statistic::{Group, Statistic};
pub use view::completeness::{Completeness, MissingHistory};
pub use view::config::{DatabaseLocation, FreeBytes, ViewConfig};
pub use view::erasure::DeletedInstances;
pub use view::{SpaceDemand, View, peers::PeerViews};
pub use write::steps::definitions::VariableHistory;
