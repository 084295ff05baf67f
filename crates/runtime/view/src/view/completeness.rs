//! Whether a replica holds the whole history of its partition, for readiness and health.

use skep_protocol::PartitionId;

use super::View;
use crate::partition::sources::Sources;
use crate::schema::coverage::Gap;

/// The history of one replica. Evicted instances do not count: each broker evicts by its own disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Completeness {
    /// Every record is in the database, or in the local log that it has yet to read.
    Complete,
    /// The database is closed, for this reason.
    Closed(String),
    /// Records are missing.
    Incomplete(MissingHistory),
}

/// The history that a replica lacks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MissingHistory {
    /// The recorded gaps. A new one is recorded only after the attempt to fetch it.
    pub gaps: Vec<Gap>,
    /// The other replicas that have it, or have not confirmed that they lack it too.
    pub sources: Vec<u32>,
    /// The disk has no room for the database of a source.
    pub needs_space: bool,
    /// This process detected the gap, and no source has been removed by force since.
    pub is_new: bool,
    /// No view had read this log before the gap.
    pub is_first_view: bool,
}

impl View {
    /// The history of a partition whose local log begins at the entry `log_start`.
    #[must_use]
    pub fn completeness(&self, number: PartitionId, log_start: u64) -> Completeness {
        let partition = match self.partition(number) {
            Ok(partition) => partition,
            Err(error) => return Completeness::Closed(error.to_string()),
        };
        let peers = self.peers().map_or_else(Vec::new, |peers| peers.nodes(number));
        // Read in this order: a gap is flagged before it is recorded, and recorded before the position passes it.
        let is_behind_log = partition.next_entry() < log_start;
        let is_rebuilding = partition.has_gap();
        let coverage = partition.coverage();
        // Only the audit finds a replica with more for a view without recorded loss.
        let has_failed_audit = partition.is_outdone() && coverage.is_complete();
        if !is_rebuilding && (is_behind_log || has_failed_audit) {
            let (gaps, needs_space) = (coverage.gaps, partition.sources.lock().needs_space);
            let missing =
                MissingHistory { gaps, sources: peers, needs_space, ..MissingHistory::default() };
            return Completeness::Incomplete(missing);
        }
        if !is_rebuilding && coverage.gaps.is_empty() {
            return Completeness::Complete;
        }
        let Sources { lacking, at_gap, is_first_view, needs_space, .. } =
            partition.sources.lock().clone();
        let is_given_up = |node: &u32| !peers.contains(node) && !lacking.contains(node);
        let is_new = at_gap.is_some_and(|nodes| !nodes.iter().any(is_given_up));
        let sources = peers.into_iter().filter(|node| !lacking.contains(node)).collect();
        Completeness::Incomplete(MissingHistory {
            gaps: coverage.gaps,
            sources,
            needs_space,
            is_new,
            is_first_view,
        })
    }
}
