//! The state machine that reads records, which knows nothing of the engine's, and what must hold between the two. It
//! panics at a record that must not follow what was before, and so do its checks: the random tests of the engine want that.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests fail by it; `records` catches what it finds"
)]

pub(crate) mod check;
pub(crate) mod history;
pub(crate) mod rows;

pub use check::{check, nothing_is_left, partitions_have_the_same};
pub use rows::{Dump, Rows};
