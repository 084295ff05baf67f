//! Integration tests of `skep-dmn`, in one binary to link only once.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod camunda;
mod evaluation;
mod generated;
mod standard;
mod tck;
mod validation;
