//! Cost follows the work. These tests compare counts at a size and at ten times that size, never times.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod backlogs;
mod distributions;
mod every_command;
#[allow(dead_code, reason = "shared with the golden scripts")]
#[path = "../harness/mod.rs"]
mod harness;
mod meter;
mod partition;
mod shapes;
mod stored_rows;
