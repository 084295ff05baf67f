//! A reference model that reads records independently of the engine, and invariants between it and the engine's state.
//! Both panic on a violation, which suits the engine's randomized tests.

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
