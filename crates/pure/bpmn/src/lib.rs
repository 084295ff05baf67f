//! Parses and validates BPMN XML into executable processes.
//!
//! [`parse`] reads one BPMN 2.0 file and returns either every executable [`Process`] in it or every
//! [`Violation`], each with element id, line and reason. Files that are already deployed are read
//! by [`parse_deployed`], so a new validation rule rejects deployments but never stops running
//! instances.
//!
//! Element indexes are valid only within one parsed model; anything that outlives it refers to
//! elements by id. [`timer`] parses ISO 8601 and cron timers; the engine also uses it for the
//! results of timer expressions. [`analysis`] searches a parsed process for likely mistakes, such as a
//! [`deadlock`]; parsing never runs it.
//!
//! This crate never executes a model, and never silently ignores a construct: what Skep cannot run
//! is rejected here.
#![forbid(unsafe_code)]
#![deny(clippy::indexing_slicing)]
#![cfg_attr(test, allow(clippy::indexing_slicing))]

pub mod analysis;
pub mod connectors;
pub mod deadlock;
mod documentation;
pub mod job_types;
pub mod limits;
pub mod model;
mod properties;
mod read;
pub mod retry_policy;
pub mod secrets;
pub mod timer;
mod xml;

pub use documentation::documentation;
pub use model::Process;
pub use properties::{Property, properties};
pub use read::camunda::check_decisions;
pub use read::camunda7::{NAMESPACES as CAMUNDA_7_NAMESPACES, TODO_PROPERTY};
use skep_xml::Purpose;
pub use skep_xml::{Violation, Violations, shorten};

/// Reads and validates the text of one BPMN file.
///
/// # Errors
/// All [`Violation`]s of the file; it is accepted whole or not at all.
pub fn parse(xml: &str) -> Result<Vec<Process>, Violations> {
    read::read(xml, Purpose::Deploy)
}

/// Reads the text of a file that is deployed. What only later releases refuse does not stop its
/// instances.
///
/// # Errors
/// All [`Violation`]s of the file, which no release accepts.
pub fn parse_deployed(xml: &str) -> Result<Vec<Process>, Violations> {
    read::read(xml, Purpose::Run)
}
