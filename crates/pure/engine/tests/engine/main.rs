//! Integration tests of the engine, in one binary to link only once. The golden scripts (`scripts`),
//! the cost tests (`costs`) and the random models (`random`) are separate binaries.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod authorization;
mod batch_operations;
mod job_limits;
mod outcome_size;
mod public_models;
mod reads;
mod replay;
mod retention;
mod smoke;
mod values;
