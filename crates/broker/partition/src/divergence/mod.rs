//! Finds replicas whose state has diverged (ADR 22).
//!
//! The leader of a partition names a committed entry, and every replica computes the digest of its state as of that entry
//! (`digest`), when `schedule` says so. Each replica then gets all digests and judges itself (`verdict`). The requests
//! between nodes and the repair are in `skep-node` (`state_check`, `resync`).

mod digest;
mod findings;
mod schedule;
mod verdict;

pub use digest::{PinnedState, ReplicaDigest};
pub use findings::Findings;
pub use schedule::{Group, Schedule};
pub use verdict::{Comparison, Verdict};
