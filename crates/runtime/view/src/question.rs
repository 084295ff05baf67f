//! What the view is asked, and how it answers: bytes that travel between nodes. They are protobuf, and additive.

use prost::Message;
use skep_protocol::access::Rights;
use skep_search::{Cell, Order, Row, Search, Value};

use crate::access::Access;
use crate::analytics::{Analytics, AnalyticsQuery};
use crate::coverage::Inventory;
use crate::entity::Entity;
use crate::error::ViewError;
use crate::statistic::Statistic;

/// A question to the view of one partition.
#[derive(Clone, PartialEq, Message)]
pub struct ViewRequest {
    /// The answer has everything up to this position of the partition's log.
    #[prost(uint64, tag = "1")]
    pub position: u64,
    /// The question.
    #[prost(oneof = "ViewQuery", tags = "2, 3, 10, 11, 12, 13, 14, 20, 21, 22")]
    pub question: Option<ViewQuery>,
}

/// What can be asked.
#[derive(Clone, PartialEq, prost::Oneof)]
pub enum ViewQuery {
    /// Some of an entity.
    #[prost(message, tag = "2")]
    Search(SearchQuery),
    /// The file of a definition.
    #[prost(message, tag = "3")]
    File(FileQuery),
    /// A statistic.
    #[prost(message, tag = "10")]
    Count(StatisticQuery),
    /// Only the keys of what a search finds.
    #[prost(message, tag = "11")]
    Keys(SearchQuery),
    /// A piece of the whole database, for a replica that has none.
    #[prost(message, tag = "20")]
    Copy(Copying),
    /// What has changed behind this position; 0 by those who did not ask before.
    #[prost(uint64, tag = "12")]
    Changes(u64),
    /// What the database lacks. The response does not wait for a position.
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
}

/// A query that returns only the rows that its caller may read.
#[derive(Clone, PartialEq, Message)]
pub struct Restricted {
    /// The caller's rights.
    #[prost(message, required, tag = "1")]
    pub rights: Rights,
    /// A query that has an [`Access`] rule; any other is rejected.
    #[prost(oneof = "ViewQuery", tags = "2, 3, 10, 11, 12, 13, 14, 20, 21, 22")]
    pub question: Option<ViewQuery>,
    /// The username or client id.
    #[prost(string, tag = "4")]
    pub caller_id: String,
    /// Whether it is a client id.
    #[prost(bool, tag = "5")]
    pub is_client: bool,
}

impl ViewQuery {
    /// Whether the answer has to have everything that is committed when somebody asks.
    #[must_use]
    pub fn is_search(&self) -> bool {
        match self {
            Self::Search(_)
            | Self::File(_)
            | Self::Count(_)
            | Self::Keys(_)
            | Self::Analytics(_)
            | Self::Restricted(_) => true,
            Self::Copy(_) | Self::Changes(_) | Self::Inventory(()) | Self::Usage(_) => false,
        }
    }

    /// The time after which the query is interrupted.
    pub(crate) fn time_limit(&self) -> std::time::Duration {
        match self {
            Self::Keys(_) => crate::limits::SELECTION_TIME_MAX,
            Self::Restricted(request) => request
                .question
                .as_ref()
                .map_or(crate::limits::SEARCH_TIME_MAX, |it| it.time_limit()),
            _ => crate::limits::SEARCH_TIME_MAX,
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
            | Self::Changes(_)
            | Self::Inventory(())
            | Self::Usage(_)
            | Self::Restricted(_) => None,
        }
    }
}

/// How far somebody is who copies a database.
#[derive(Clone, Copy, PartialEq, Message)]
pub struct Copying {
    /// The copy that the pieces before were of; 0 to begin with.
    #[prost(uint64, tag = "1")]
    pub copy: u64,
    /// Bytes that are there.
    #[prost(uint64, tag = "2")]
    pub offset: u64,
    /// [`Copied::digest`] of those pieces.
    #[prost(fixed64, optional, tag = "3")]
    pub digest: Option<u64>,
}

/// A piece of a copy; without one the copy is still being written: ask again.
#[derive(Clone, PartialEq, Message)]
pub struct Copied {
    /// The copy. When it is another one than before, it begins anew.
    #[prost(uint64, tag = "1")]
    pub copy: u64,
    /// Bytes of all of it.
    #[prost(uint64, tag = "2")]
    pub bytes: u64,
    /// Where the piece begins.
    #[prost(uint64, tag = "3")]
    pub offset: u64,
    /// The piece.
    #[prost(bytes = "bytes", tag = "4")]
    pub piece: bytes::Bytes,
    /// Hash of all of it. Earlier releases send none, and their `copy` is equal for all snapshots of one size.
    #[prost(fixed64, optional, tag = "5")]
    pub digest: Option<u64>,
}

/// A definition that has a file.
#[derive(Clone, PartialEq, Message)]
pub struct FileQuery {
    /// The name of its entity.
    #[prost(string, tag = "1")]
    pub entity: String,
    /// Its key.
    #[prost(uint64, tag = "2")]
    pub key: u64,
}

/// A search in one entity.
#[derive(Clone, PartialEq, Message)]
pub struct SearchQuery {
    /// Its name.
    #[prost(string, tag = "1")]
    pub entity: String,
    /// Conditions, order and page.
    #[prost(message, required, tag = "2")]
    pub search: Search,
    /// How long values are shown.
    #[prost(enumeration = "Values", tag = "3")]
    pub values: i32,
}

/// A statistic that is asked for.
#[derive(Clone, PartialEq, Message)]
pub struct StatisticQuery {
    /// Its name.
    #[prost(string, tag = "1")]
    pub statistic: String,
    /// What is counted; it has only conditions.
    #[prost(message, required, tag = "2")]
    pub search: Search,
    /// Width of a step, when it is counted in steps.
    #[prost(int64, tag = "3")]
    pub step_ms: i64,
}

/// How long values are shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
pub enum Values {
    /// Cut, and said so.
    Cut = 0,
    /// Whole, and said so.
    Whole = 1,
    /// Whole; nobody expects to be told.
    Alone = 2,
}

/// The answer to a question.
#[derive(Clone, PartialEq, Message)]
pub struct ViewResponse {
    /// To a search: the first rows.
    #[prost(message, repeated, tag = "1")]
    pub rows: Vec<Found>,
    /// To a search: how many there are, up to the most that it counts.
    #[prost(uint64, tag = "2")]
    pub total: u64,
    /// To a search: there was no room for more rows.
    #[prost(bool, tag = "3")]
    pub is_cut: bool,
    /// To a question for a file: its bytes; none when there is no such definition.
    #[prost(bytes = "bytes", optional, tag = "4")]
    pub file: Option<bytes::Bytes>,
    /// Why there is no answer.
    #[prost(message, optional, tag = "5")]
    pub problem: Option<Problem>,
    /// To a question for a statistic: its groups.
    #[prost(message, repeated, tag = "10")]
    pub groups: Vec<Group>,
    /// To a question for keys: these, in no order.
    #[prost(uint64, repeated, tag = "11")]
    pub keys: Vec<u64>,
    /// To a question for a copy.
    #[prost(message, optional, tag = "20")]
    pub copied: Option<Copied>,
    /// It has everything up to this position of the partition's log, at least. Older nodes do not say.
    #[prost(uint64, tag = "12")]
    pub position: u64,
    /// To a question for changes.
    #[prost(message, optional, tag = "13")]
    pub changed: Option<Changed>,
    /// To a query for the inventory.
    #[prost(message, optional, tag = "21")]
    pub inventory: Option<Inventory>,
    /// The problem is overload: repeating the search at once makes it worse.
    #[prost(bool, tag = "22")]
    pub is_overloaded: bool,
    /// To a search: the database has a gap or has evicted instances, so ended instances may be missing.
    #[prost(bool, tag = "23")]
    pub is_incomplete: bool,
    /// To a search: no leader has confirmed the commit position, so acknowledged commands may be missing.
    #[prost(bool, tag = "24")]
    pub is_stale: bool,
    /// To a query for analytics; none if the definition is unknown, or not readable for the caller.
    #[prost(message, optional, boxed, tag = "14")]
    pub analytics: Option<Box<Analytics>>,
}

/// What has changed.
#[derive(Clone, PartialEq, Message)]
pub struct Changed {
    /// These process instances.
    #[prost(uint64, repeated, tag = "1")]
    pub instances: Vec<u64>,
    /// These process definitions, or instances of them.
    #[prost(uint64, repeated, tag = "2")]
    pub definitions: Vec<u64>,
    /// Anything may have: there was too much to tell, or nobody noted it.
    #[prost(bool, tag = "3")]
    pub is_much: bool,
}

/// A group of a statistic.
#[derive(Clone, PartialEq, Message)]
pub struct Group {
    /// What it has in each column.
    #[prost(message, repeated, tag = "1")]
    pub values: Vec<Value>,
}

impl Row for Group {
    fn cell(&self, field: i32) -> Cell<'_> {
        let value = usize::try_from(field).ok().and_then(|field| self.values.get(field));
        value.map_or(Cell::Missing, Value::cell)
    }
}

/// Why a question has no answer.
#[derive(Clone, PartialEq, Message)]
pub struct Problem {
    /// What to do about it.
    #[prost(enumeration = "ProblemKind", tag = "1")]
    pub kind: i32,
    /// For people.
    #[prost(string, tag = "2")]
    pub reason: String,
}

/// What can be done about a question without an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
pub enum ProblemKind {
    /// Somebody has to look at the node.
    Broken = 0,
    /// Ask again, here or another replica.
    Unavailable = 1,
    /// Ask for less.
    TooWide = 2,
    /// There is no view.
    Off = 3,
    /// The request has to be changed.
    Invalid = 4,
}

impl ViewResponse {
    /// No answer.
    pub(crate) fn failed(error: &ViewError) -> Self {
        let kind = match error {
            ViewError::NoPartition(_)
            | ViewError::Behind { .. }
            | ViewError::Seeding(_)
            | ViewError::NoSnapshot { .. }
            | ViewError::Closed
            | ViewError::Incomplete(_)
            | ViewError::Unconfirmed(_)
            | ViewError::Overloaded
            | ViewError::Backfilling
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
        let is_overloaded = matches!(error, ViewError::Overloaded);
        Self { problem: Some(problem), is_overloaded, ..Self::default() }
    }
}

/// A row.
#[derive(Clone, PartialEq, Message)]
pub struct Found {
    /// What it has in the fields that the search is ordered by.
    #[prost(message, repeated, tag = "1")]
    pub place: Vec<Value>,
    /// The row as clients get it.
    #[prost(string, tag = "2")]
    pub json: String,
}

/// A row that is compared by its place.
pub struct Placed<'a> {
    /// The order that the place is of.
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
