//! The invariants of a cluster and their checkers (`docs/adr/0011-promises-in-a-crate.md`).
//!
//! [`Evidence`](evidence::Evidence) is the record of a run: what each replica committed, the
//! replicas' states, and the responses that clients received. [`check::all`] reports every
//! invariant that it violates. The simulation gathers evidence in memory; `skep chaos soak` reads
//! it from the files that brokers write with `--evidence`.
//!
//! | module | contents |
//! |---|---|
//! | [`check`] | one file per invariant |
//! | [`reader`] | a reference state machine over the records, independent of the engine's |
//! | [`ledger`] | black-box check that all responses to clients are consistent with each other |
//! | [`frames`] | the file format of evidence |
//!
//! The witness of `skep-lab` and the tests that kill real processes each keep a ledger.
//!
//! This crate never uses IO, a clock or threads, and never contains anything that a serving node
//! needs.
#![forbid(unsafe_code)]

pub mod backup;
pub mod check;
pub mod evidence;
pub mod frames;
pub mod history;
pub mod ledger;
mod log;
pub mod reader;
mod records;
mod replay;

pub use reader::history::{Element, History, Job, JobLife, Life, Subscription};
pub use records::{Reader, is_reading, panic_text};
pub use replay::{Replay, Row};
