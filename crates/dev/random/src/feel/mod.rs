//! Random expressions, random variables, and what must hold for every evaluation; all of it decided by
//! bytes, so that a test feeds it from a fixed seed and a fuzzer from what it mutates.
#![allow(clippy::unwrap_used, missing_docs, reason = "only tests and fuzz targets use it")]

pub mod checks;
pub mod choices;
pub mod expressions;
pub mod functions;
pub mod literals;
pub mod mutation;
pub mod patterns;
pub mod values;
