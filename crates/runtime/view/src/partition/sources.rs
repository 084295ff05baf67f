//! Tracks which replicas could fill a view's gaps.

use std::collections::BTreeSet;

/// The state of the search for replicas that could fill a view's gaps.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sources {
    /// Replicas that have responded and cannot fill any.
    pub(crate) lacking: BTreeSet<u32>,
    /// The other replicas at the time when this process detected a gap.
    pub(crate) at_gap: Option<Vec<u32>>,
    pub(crate) is_first_view: bool,
    pub(crate) needs_space: bool,
}

impl Sources {
    /// Records the response of a replica.
    pub(crate) fn responded(&mut self, node: u32, may_fill: bool) {
        if may_fill {
            self.lacking.remove(&node);
        } else {
            self.lacking.insert(node);
        }
    }
}
