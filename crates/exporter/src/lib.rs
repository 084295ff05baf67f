//! What leaves a cluster: its committed records as JSON, with the names, the fields and the order that readers of
//! Zeebe's exports know, and the exporters that bring them to other systems.
//!
//! What a record holds is said by the tables of `skep_protocol`; [`RecordWriter`] only knows how each kind of field is
//! written. What the engine keeps in a record for itself stays inside. `runner.rs` brings records out, whatever happens
//! there; `sink/` has a file for each kind of system.
#![forbid(unsafe_code)]

mod arguments;
mod batch;
mod build;
mod control;
mod dead_letters;
mod field;
mod filter;
mod http;
mod json;
pub mod limits;
mod masks;
mod plan;
mod progress;
mod record;
mod repeat;
mod runner;
mod sink;
mod teller;
#[cfg(test)]
mod testing;

pub use arguments::{Argument, Arguments, SettingError, plain};
pub use build::{Built, Kind, build};
pub use control::{Control, LastError, Phase, Report, Wish};
pub use record::{RecordWriter, append_value};
pub use repeat::{read_batch, repeat_commands};
pub use sink::pull::{LedElsewhere, Records};
