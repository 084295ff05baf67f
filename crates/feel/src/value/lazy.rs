//! The policy of lazy decoding, for lists and contexts in MessagePack.
//!
//! Evaluations share values, so no charge may depend on whether a value is decoded yet. Instead the work is amortised:
//! a container is scanned a few times, then decoded once, and a large part of it is only ever decoded once. The
//! uncharged work on a variable is therefore linear in its size.

use std::sync::atomic::{AtomicU32, Ordering};

use super::Value;
use crate::limits::{
    PACKED_FREE_DEPTH_MAX, PACKED_SCANS_MAX, PACKED_SMALL_BYTES_MAX, PACKED_SMALL_SCANS_MAX,
    PACKED_STEP_BYTES, VALUE_DEPTH_MAX,
};

/// How often a container was scanned.
#[derive(Default)]
pub(super) struct Scans(AtomicU32);

impl Scans {
    /// Counts a scan of a container of this size. False if it is time to decode it.
    #[inline]
    pub(super) fn admit(&self, bytes: usize) -> bool {
        // An update that another thread overwrites only delays the decoding.
        let scans = self.0.load(Ordering::Relaxed);
        self.0.store(scans.saturating_add(1), Ordering::Relaxed);
        scans < if is_small(bytes) { PACKED_SMALL_SCANS_MAX } else { PACKED_SCANS_MAX }
    }
}

#[inline]
pub(super) fn is_small(bytes: usize) -> bool {
    bytes <= PACKED_SMALL_BYTES_MAX
}

/// Whether a scan may return this part. A large one would be a new copy, with scans of its own.
#[inline]
pub(super) fn may_copy(part: &Value) -> bool {
    is_small(match part {
        Value::String(text) => text.len(),
        Value::List(list) => list.packed_bytes().map_or(0, |bytes| bytes.len()),
        Value::Context(context) => context.packed_bytes().map_or(0, |(bytes, _)| bytes.len()),
        _ => 0,
    })
}

/// The steps of one access to a container, decoded or not.
#[inline]
pub(super) fn access_steps(bytes: usize, depth: u16) -> u64 {
    // The depth counts down from that of the document, or from the limit if the document was not checked.
    let is_deep = (PACKED_FREE_DEPTH_MAX..VALUE_DEPTH_MAX - PACKED_FREE_DEPTH_MAX).contains(&depth);
    if is_small(bytes) || is_deep { (bytes / PACKED_STEP_BYTES) as u64 } else { 0 }
}
