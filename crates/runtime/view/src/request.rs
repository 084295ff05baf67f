//! Requests to a view and their responses. They travel between nodes as protobuf, so changes must be additive.

mod transfer;

use prost::Message;
use skep_protocol::access::Rights;
use skep_search::{Cell, Order, Row, Search, Value};

pub use self::transfer::{
    Copied, Copying, Cursor, DeltaChunk, DeltaQuery, RetainedQuery, SourceState,
};
use crate::analytics::{Analytics, AnalyticsQuery};
use crate::entity::{Access, Entity, Values};
use crate::error::ViewError;
use crate::schema::coverage::Inventory;
use crate::statistic::{Group, Statistic};

/// A request to the view of one partition.
#[derive(Clone, PartialEq, Message)]
pub struct ViewRequest {
    /// The response reflects at least this position of the partition's log.
    #[prost(uint64, tag = "1")]
    pub position: u64,
    /// The query.
    #[prost(oneof = "ViewQuery", tags = "2, 3, 10, 11, 12, 13, 14, 20, 21, 22, 23, 24, 25")]
    pub question: Option<ViewQuery>,
}

/// The kinds of queries.
#[derive(Clone, PartialEq, prost::Oneof)]
pub enum ViewQuery {
    /// A page of an entity's rows.
    #[prost(message, tag = "2")]
    Search(SearchQuery),
    /// The file of a definition.
    #[prost(message, tag = "3")]
    File(FileQuery),
    /// A statistic.
    #[prost(message, tag = "10")]
    Count(StatisticQuery),
    /// Only the keys of a search's matches.
    #[prost(message, tag = "11")]
    Keys(SearchQuery),
    /// A chunk of the whole database, for a replica that lacks history.
    #[prost(message, tag = "20")]
    Copy(Copying),
    /// The changes after this position; 0 in a first poll.
    #[prost(uint64, tag = "12")]
    Changes(u64),
    /// The database's coverage. The response does not wait for a position, but one above 0 hastens the next flush.
    #[prost(message, tag = "21")]
    Inventory(()),
    /// The sum of all usage up to this minute, in `total`.
    #[prost(int64, tag = "22")]
    Usage(i64),
    /// Another query, for a caller who may not read everything. Earlier releases reject this variant; they would ignore a field.
    #[prost(message, tag = "13")]
    Restricted(Box<Restricted>),
    /// Counts and durations of a process definition over a time range.
    #[prost(message, tag = "14")]
    Analytics(AnalyticsQuery),
    /// What keeps some documents from being erased.
    #[prost(message, tag = "23")]
    Documents(DocumentQuery),
    /// A chunk of the rows that a replica lacks.
    #[prost(message, tag = "24")]
    Delta(DeltaQuery),
    /// The retained root instances that ended in a range of time, in `keys` and `ends_ms`.
    #[prost(message, tag = "25")]
    Retained(RetainedQuery),
}

/// A query that returns only the rows that its caller may read.
#[derive(Clone, PartialEq, Message)]
pub struct Restricted {
    /// The caller's rights.
    #[prost(message, required, tag = "1")]
    pub rights: Rights,
    /// A query that has an [`Access`] rule; any other is rejected.
    #[prost(oneof = "ViewQuery", tags = "2, 3, 10, 11, 12, 13, 14, 20, 21, 22, 23, 24, 25")]
    pub question: Option<ViewQuery>,
    /// The username or client id.
    #[prost(string, tag = "4")]
    pub caller_id: String,
    /// Whether it is a client id.
    #[prost(bool, tag = "5")]
    pub is_client: bool,
}

impl ViewQuery {
    /// Whether the response must reflect everything that was committed before the request.
    #[must_use]
    pub fn is_search(&self) -> bool {
        match self {
            Self::Search(_)
            | Self::File(_)
            | Self::Count(_)
            | Self::Keys(_)
            | Self::Analytics(_)
            | Self::Documents(_)
            | Self::Restricted(_) => true,
            Self::Copy(_)
            | Self::Delta(_)
            | Self::Changes(_)
            | Self::Inventory(())
            | Self::Retained(_)
            | Self::Usage(_) => false,
        }
    }

    /// Whether it goes on as a scan if it takes long, until its caller leaves.
    #[must_use]
    pub fn may_scan(&self) -> bool {
        match self {
            Self::Restricted(it) => it.question.as_ref().is_some_and(Self::may_scan),
            _ => matches!(self, Self::Search(_) | Self::Count(_) | Self::Keys(_)),
        }
    }

    /// The access rule of its rows; `None` if only Skep itself may send the query.
    #[must_use]
    pub fn access(&self) -> Option<Access> {
        match self {
            Self::Search(SearchQuery { entity, .. })
            | Self::Keys(SearchQuery { entity, .. })
            | Self::File(FileQuery { entity, .. }) => Entity::named(entity).map(|it| it.access),
            Self::Count(counted) => Statistic::named(&counted.statistic).map(|it| it.over.access),
            Self::Analytics(_) => Some(Access::of_process("definition")),
            Self::Copy(_)
            | Self::Delta(_)
            | Self::Changes(_)
            | Self::Inventory(())
            | Self::Retained(_)
            | Self::Usage(_)
            | Self::Documents(_)
            | Self::Restricted(_) => None,
        }
    }
}

skep_protocol::messages! {
    /// A query for the deployed file of a definition.
    pub struct FileQuery {
        /// The name of its entity.
        pub entity: String = 1,
        /// Its key.
        pub key: u64 = 2,
    }

    /// A search in one entity.
    pub struct SearchQuery {
        /// The name of the entity.
        pub entity: String = 1,
        /// Conditions, order and page.
        pub search: Search = 2,
        /// How long values are returned.
        pub values: i32 = 3 [enum = Values],
    }

    /// A query for a statistic.
    pub struct StatisticQuery {
        /// The name of the statistic.
        pub statistic: String = 1,
        /// The filter; only its conditions count.
        pub search: Search = 2,
        /// The width of a time bucket, for statistics that have them.
        pub step_ms: i64 = 3,
        /// For elements: a process instance counts once, however many tokens it has there. Release 0.1.4 ignores it.
        pub counts_instances: bool = 4,
    }

    /// A query for the instances that still have some documents.
    pub struct DocumentQuery {
        /// The ids of the documents. The references to them are returned.
        pub ids: Vec<String> = 1,
        /// The instances that their metadata names. Those that exist are returned.
        pub instances: Vec<u64> = 2,
    }

    /// A reference to a document in a variable.
    pub struct DocumentReference {
        /// The document's id.
        pub id: String = 1,
        /// Its content hash; empty if the reference has none.
        pub hash: String = 2,
        /// The tenant of the instance.
        pub tenant: String = 3,
    }

    /// An instance that the metadata of a document names.
    pub struct DocumentOwner {
        /// Its key.
        pub key: u64 = 1,
        /// Its tenant.
        pub tenant: String = 2,
    }

    /// The response to a [`ViewRequest`].
    pub struct ViewResponse {
        /// For a search: the first rows.
        pub rows: Vec<Found> = 1,
        /// For a search: the number of matches, up to its `count_max`.
        pub total: u64 = 2,
        /// For a search: the size limit has cut the page short.
        pub is_cut: bool = 3,
        /// For a file: its bytes; `None` if there is no such definition.
        pub file: Option<bytes::Bytes> = 4,
        /// Why the query failed.
        pub problem: Option<Problem> = 5,
        /// For a statistic: its groups.
        pub groups: Vec<Group> = 10,
        /// For keys: the lowest keys, in order. Release 0.1.4 returns any.
        pub keys: Vec<u64> = 11,
        /// For a snapshot transfer: the next chunk.
        pub copied: Option<Copied> = 20,
        /// The response reflects at least this position of the partition's log. Earlier releases send 0.
        pub position: u64 = 12,
        /// For a poll of changes.
        pub changed: Option<Changed> = 13,
        /// For an inventory.
        pub inventory: Option<Inventory> = 21,
        /// The problem is overload: repeating the search at once makes it worse.
        pub is_overloaded: bool = 22,
        /// For a search: the database has a gap or has evicted instances, so ended instances may be missing. For
        /// job statistics and usage: a count may be too low.
        pub is_incomplete: bool = 23,
        /// For a search: no leader has confirmed the commit position, so acknowledged commands may be missing.
        pub is_stale: bool = 24,
        /// For analytics; `None` if the definition is unknown, or not readable for the caller.
        pub analytics: Option<Box<Analytics>> = 14,
        /// For documents: the distinct references of existing instances.
        pub references: Vec<DocumentReference> = 25,
        /// For documents: a checksum of the instances that refer to them, including deleted ones that await erasure.
        pub holders: u32 = 26,
        /// For documents: those of the named instances that exist.
        pub owners: Vec<DocumentOwner> = 27,
        /// For a delta transfer: the next chunk.
        pub delta: Option<Box<DeltaChunk>> = 28,
        /// For retained instances: when each of `keys` ended. They are sorted by that, then by key.
        pub ends_ms: Vec<u64> = 29,
        /// Between brokers: the query still runs under this number, and the response has nothing else.
        pub running: Option<u64> = 30,
    }

    /// The changes after a position.
    pub struct Changed {
        /// The process instances that changed.
        pub instances: Vec<u64> = 1,
        /// The process definitions that changed, or whose instances did.
        pub definitions: Vec<u64> = 2,
        /// Anything may have changed: there were too many keys, or they were not tracked.
        pub is_much: bool = 3,
    }

    /// Why a query failed.
    pub struct Problem {
        /// The class of the failure.
        pub kind: i32 = 1 [enum = ProblemKind],
        /// The error message.
        pub reason: String = 2,
    }

    /// The classes of failures, by their remedy.
    pub enum ProblemKind: i32 {
        /// An operator has to inspect the node.
        Broken = 0,
        /// Retry, here or on another replica.
        Unavailable = 1,
        /// Narrow the query.
        TooWide = 2,
        /// The view is turned off.
        Off = 3,
        /// The request has to be changed.
        Invalid = 4,
    }
}

impl ViewResponse {
    /// The response for an error.
    #[must_use]
    pub fn failed(error: &ViewError) -> Self {
        let kind = match error {
            ViewError::NoPartition(_)
            | ViewError::Behind { .. }
            | ViewError::Seeding(_)
            | ViewError::NoSnapshot { .. }
            | ViewError::Closed
            | ViewError::Incomplete(_)
            | ViewError::Unconfirmed(_)
            | ViewError::Overloaded
            | ViewError::TooManyScans
            | ViewError::Backfilling
            | ViewError::UnindexedDocuments
            | ViewError::NoSpace
            | ViewError::Unreadable
            | ViewError::Unrecoverable { .. }
            | ViewError::Stopped { .. } => ProblemKind::Unavailable,
            ViewError::TooWide { .. } | ViewError::TooManyGroups { .. } => ProblemKind::TooWide,
            ViewError::TooComplex | ViewError::Restricted(_) => ProblemKind::Invalid,
            ViewError::Database(_)
            | ViewError::Newer { .. }
            | ViewError::Torn { .. }
            | ViewError::Found
            | ViewError::Checksum
            | ViewError::Corrupt(_)
            | ViewError::State(_)
            | ViewError::Disk { .. }
            | ViewError::Entry(_)
            | ViewError::NoHistory
            | ViewError::NoChanges { .. }
            | ViewError::Unknown => ProblemKind::Broken,
        };
        // SQLite's messages quote parts of the statement, which are for the log only.
        let reason = if let ViewError::Database(_) = error {
            tracing::error!(%error, "a query of the view failed");
            let code = error.sqlite_code().map(|code| format!(" ({code:?})")).unwrap_or_default();
            format!("a query of the view failed{code}; the log of the broker has the cause")
        } else {
            error.to_string()
        };
        let problem = Problem { kind: kind.into(), reason };
        let is_overloaded = matches!(error, ViewError::Overloaded | ViewError::TooManyScans);
        Self { problem: Some(problem), is_overloaded, ..Self::default() }
    }
}

skep_protocol::messages! {
    /// A row of a search result.
    pub struct Found {
        /// Its sort key: the values of the fields that the search is ordered by.
        pub place: Vec<Value> = 1,
        /// The row as JSON.
        pub json: String = 2,
    }
}

/// A result row that is compared by its sort key.
pub struct Placed<'a> {
    /// The order of the search.
    pub order: &'a [Order],
    /// The row.
    pub found: &'a Found,
}

impl Row for Placed<'_> {
    fn cell(&self, field: i32) -> Cell<'_> {
        let index = self.order.iter().position(|order| order.field == field);
        index.and_then(|index| self.found.place.get(index)).map_or(Cell::Missing, Value::cell)
    }
}
