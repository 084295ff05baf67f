//! Random models and what must hold for every model, all of it decided by bytes, so that a test feeds
//! it from a fixed seed and a fuzzer from what it mutates. Expressions and values are those of
//! [`feel`](crate::feel).
#![allow(clippy::unwrap_used, missing_docs, reason = "only tests and fuzz targets use it")]

pub mod boxed;
pub mod checks;
pub mod models;
pub mod mutation;
