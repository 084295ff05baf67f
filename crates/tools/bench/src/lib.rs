//! The load generator behind `skep bench`: generates load, measures it, and reports the results.
//!
//! It shares its machine with the server that it measures, so it is built to cost little: one
//! thread, prepared requests over few connections, and no decoding beyond the keys of jobs.
// Measurements need the real clock.
#![allow(clippy::disallowed_methods)]
#![forbid(unsafe_code)]

mod counters;
mod deploy;
mod grpc;
mod limits;
mod load;
mod measure;
mod null_server;
mod payload;
mod plot;
mod probe;
mod process;
mod progress;
mod refusal;
mod report;
mod rest;
mod run;
mod sizes;
mod target;
mod tracker;
mod wire;
mod workload;

#[cfg(test)]
mod tests;

pub use load::Pace;
pub use payload::Payload;
pub use plot::svg;
pub use probe::Probes;
pub use report::{Report, probe_table};
pub use run::{Api, Delivery, RunOptions, run, run_on_null_server};
pub use sizes::{Size, measure as measure_sizes};
pub use workload::Workload;

/// The name of a value on the command line.
fn name(value: &impl clap::ValueEnum) -> String {
    value.to_possible_value().map(|it| it.get_name().to_owned()).unwrap_or_default()
}
