//! Exporters: they send committed records to external systems (sinks), as JSON with the names, fields and order of
//! Zeebe's exported records (ADR 19). The records of `skep_protocol` declare the fields; [`RecordWriter`] writes them.
//!
//! | module | job |
//! |---|---|
//! | `runner` | reads the log on a partition's leader; batching, backoff and acknowledgement for all sinks |
//! | `runner::rejection` | distinguishes a bad record from an outage (ADR 24) |
//! | `dead_letters` | keeps rejected records in the partition's replicated state |
//! | `sink` | one module for each system, which only encodes and sends; HTTP and TLS come from `skep_http` |
//! | `filter`, `masks` | select records, and redact variables |
//! | `status`, `control` | metrics, logging and status; pause, skip and reset by operators |
//!
//! Requests run on the server's I/O runtime, and everything else on the log reader's own thread.
//!
//! Never: a dependency on the broker; a field that only the engine needs.
#![forbid(unsafe_code)]

mod arguments;
mod batch;
mod build;
mod control;
mod dead_letters;
mod field;
mod filter;
mod json;
pub mod limits;
mod masks;
mod plan;
mod progress;
mod record;
mod repeat;
mod runner;
mod sink;
mod status;
#[cfg(test)]
mod testing;

pub use arguments::{Argument, Arguments, SettingError, plain};
pub use build::{Built, Kind, build};
pub use control::{Control, LastError, Phase, Report, Wish};
pub use record::{RecordWriter, append_value};
pub use repeat::{read_batch, repeat_commands};
pub use sink::pull::{Cursor, LedElsewhere, Records};
