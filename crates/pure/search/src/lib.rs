//! The search model: fields, filter conditions, sort orders and pagination cursors.
//!
//! A partition's state and its view are queried with the same [`Search`], and the gateway merges the
//! results of all partitions with the same ordering, [`compare`]. A search therefore has one meaning
//! in all three places. The module `json` evaluates paths into variable values.
//!
//! This crate never knows the searched entities, or the JSON of requests and responses.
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
