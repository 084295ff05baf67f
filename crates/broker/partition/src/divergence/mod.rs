//! Finds replicas whose state has diverged (ADR 22).
//!
//! The leader picks a committed entry (`schedule`), and every replica computes the digest of its state as of that entry
//! (`digest`). Each replica then receives all digests and compares its own with the majority's (`verdict`). The RPCs
//! and the repair are in `skep-node` (`state_check`, `resync`).

mod digest;
mod findings;
mod schedule;
mod verdict;

pub use digest::{PinnedState, ReplicaDigest};
pub use findings::DivergenceTracker;
pub use schedule::{ComparisonSchedule, ReplicaGroup};
pub use verdict::{Comparison, ComparisonVerdict};
