//! FEEL conformance test: turns tables of cases into probes, runs them on a broker, and compares the results.
//!
//! [`table`] reads the cases, [`probe`] derives their expressions, [`model`] writes the BPMN and DMN, [`broker`] runs
//! them, [`verdict`] compares the responses, and [`run`] drives these steps.

pub(crate) mod broker;
mod model;
mod probe;
pub(crate) mod run;
pub(crate) mod table;
#[cfg(test)]
mod tests;
pub(crate) mod verdict;
