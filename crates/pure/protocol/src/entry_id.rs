//! The identity of an entry in a replicated log.

use serde::{Deserialize, Serialize};

/// Term and index of a Raft entry. Along one log, both orders agree.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct EntryId {
    /// Term of the leader that proposed it.
    pub term: u64,
    /// Index in the log, from 0, without gaps.
    pub index: u64,
}
