//! The order of checkpoint ids.
//!
//! Ids ascend as numbers, with one exception. Earlier releases accepted any backup id as a checkpoint id, and nothing
//! can follow `u64::MAX`. A reserved range therefore ranks above all other ids. Only feature level 3 uses it.

use std::ops::Range;

/// The ids that follow all others. As a time in nanoseconds they are in the year 2225.
pub const RESERVED: Range<u64> = 0x7000_0000_0000_0000..0x7010_0000_0000_0000;

/// The sort key of a checkpoint id.
#[must_use]
pub fn rank(id: u64) -> (bool, u64) {
    (RESERVED.contains(&id), id)
}

/// Whether checkpoint `id` is later than checkpoint `last`.
#[must_use]
pub fn is_after(id: u64, last: u64) -> bool {
    rank(id) > rank(last)
}
