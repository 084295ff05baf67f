//! What a search is: the fields that can be named, conditions, the order of rows and where a page begins.
//!
//! The state of a partition and its view are searched with the same questions, and the gateway merges the
//! answers of all partitions by the same comparison.
//!
//! Absent on purpose: what is searched, and how requests are written.
#![forbid(unsafe_code)]
#![deny(clippy::indexing_slicing)]

mod field;
mod json;
mod search;
mod value;
mod variable;

pub use field::{Field, FieldKind};
pub use search::{Alternative, Condition, Order, Row, Search, Test, compare};
pub use value::{Cell, Kind, Value, is_like};
