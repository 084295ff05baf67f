//! A server process: wires a broker or a standalone gateway together from its settings.
//!
//! | module | job |
//! |---|---|
//! | `node` | opens the ports and the data, starts broker and gateway, and shuts them down |
//! | `backups`, `documents` | open the backup store and the document store |
//! | `restore` | switches a running broker to the data of an online restore |
//! | `connectors` | runs the built-in connectors on an in-process REST API |
//! | `mcp` | connects the MCP servers to an in-process REST API |
//! | `exporters` | builds the configured exporters and applies pause and resume to them |
//! | `identity` | applies the configured identity data and creates the first administrator |
//! | `resources` | applies and logs the CPU and memory limits, and finds a temporary folder |
//! | `tls` | loads the certificates and starts their reloading |
//! | `logging` | installs the log subscriber and changes log levels at run time |
//! | `journald` | adds priorities to the log under systemd |
//! | `traces` | exports the spans of requests by OTLP |
//! | `process_metrics` | CPU time and memory of the process as metrics |
//! | `console` | the web console that `build.rs` embeds |
//! | `evidence` | records committed entries for `skep chaos soak` (feature `evidence`) |
//!
//! *Never:* argument parsing or terminal output; anything that a request passes through.
// This is where the real clock and environment are chosen.
#![allow(clippy::disallowed_methods)]
#![forbid(unsafe_code)]

mod backups;
mod connectors;
mod console;
mod documents;
#[cfg(feature = "evidence")]
mod evidence;
mod exporters;
mod identity;
mod journald;
mod limits;
mod lint;
mod logger_aliases;
pub mod logging;
mod mcp;
mod node;
mod process_metrics;
mod protection;
mod repeated_errors;
mod resources;
mod restore;
mod tls;
mod traces;

pub use documents::open_documents;
pub use node::{NO_EVIDENCE, Server, broker_runtime, provide_descriptors, reachable, runtime};
pub use resources::provide_temporary_folder;
