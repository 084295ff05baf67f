//! Pseudonyms of assignees. Usage is counted by assignee and never expires, so from schema 6 it has no names.

use ring::digest::{SHA256, digest};

/// 64 bits of the name's SHA-256, in hexadecimal: equal on all partitions, whose assignees are counted together.
pub(crate) fn of(name: &str) -> String {
    let hash = digest(&SHA256, name.as_bytes());
    let first = hash.as_ref().first_chunk().copied().unwrap_or_default();
    format!("{:016x}", u64::from_be_bytes(first))
}
