//! Seeded generators for property tests, the simulation and fuzzing.
//!
//! [`Model`] and [`decisions`] generate processes and decisions from one seed. They cover everything
//! that Skep can run, and can always terminate. The engine's tests and the simulation run them. [`cached`]
//! generates a process whose records show what its expressions are charged.
//!
//! [`feel`] and [`dmn`] generate expressions and DMN files of every kind, including invalid ones, and
//! [`mutated`] mutates BPMN files. Each of these modules also checks the invariants for its inputs.
//! The tests of `skep-feel`, `skep-dmn` and `skep-bpmn` run them from fixed seeds; the targets in
//! `fuzz/` run them for longer, from the fuzzer's bytes.
//!
//! Production code never depends on this crate.
#![forbid(unsafe_code)]

mod bpmn;
pub mod cached;
mod chance;
pub mod decisions;
pub mod dmn;
pub mod feel;
mod model;
pub mod mutated;

pub use chance::Chance;
pub use model::{ERRORS, JOB_TYPES, KEYS, LATE, MESSAGES, Model, SIGNAL, START_MESSAGES};
