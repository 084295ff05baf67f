//! Skep's records, intents and keys, and their binary encoding.
//!
//! A [`Record`] is a command, an event or a rejection about one entity. Its [`Payload`] combines
//! value type, intent and value in one type, so that they cannot disagree. Values are protobuf
//! messages, and fields are only ever added. [`codec`] encodes log entries, and [`wire`] encodes
//! commands that are sent to another node.
//!
//! Each value is declared once, with its intents, in a file of [`value`]. `records!` derives its codecs and its export
//! fields from that. A new value type also needs a row in `value/mod.rs`. The compiler then asks for its applier in the
//! engine, and a test for its [`FeatureLevel`].
//!
//! # The log
//!
//! A log entry is one command and all records that it caused. Follow-up work within a command
//! (activating the next element, completing the scope) is not logged as commands: only events
//! change state, so only events are replayed. Followers and restarting replicas apply events and
//! never process commands (`docs/adr/0002-steps-instead-of-internal-commands.md`).
//!
//! Positions are contiguous and start at 1. Replay stops the replica when one is missing.
//!
//! This crate never contains business logic, JSON, or knowledge of how records are produced.
#![forbid(unsafe_code)]
#![deny(clippy::indexing_slicing)]

pub mod access;
mod caller;
pub mod codec;
mod derived;
mod entry_id;
mod feature_level;
pub mod fields;
pub mod fnv;
pub mod hierarchy;
pub mod key;
pub mod limits;
mod payload;
mod protobuf;
mod record;
pub mod value;
pub mod wire;

pub use caller::Caller;
pub use entry_id::EntryId;
pub use feature_level::{Feature, FeatureLevel};
pub use key::{Key, NO_KEY, PartitionId};
pub use record::{Command, Record, RecordType, Rejection, RejectionType};
pub use skep_protocol_macros::messages;
use skep_protocol_macros::records;
pub use value::*;

/// The version of Zeebe whose contracts Skep follows. Clients branch on it: which fields may be sent, which endpoints
/// exist.
pub const COMPATIBLE_VERSION: &str = "8.10.0";

/// The `brokerVersion` of exported records. It is part of index names, so it changes only with the records' format.
pub const RECORD_VERSION: &str = "8.9.0";

/// The tenant of everything while multi-tenancy is off.
pub const DEFAULT_TENANT: &str = "<default>";

/// A tenant id as the API shows it. Records store the default tenant as an empty id.
#[must_use]
pub fn tenant_or_default(tenant_id: &str) -> &str {
    if tenant_id.is_empty() { DEFAULT_TENANT } else { tenant_id }
}
