//! Integration tests of `skep-feel`, in one binary to link only once.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod budget;
mod cases;
mod dialects;
mod dmn_tables;
mod extremes;
mod generated;
mod patterns;
mod robustness;
mod robustness_dmn;
mod tables;
mod warnings;
