//! Variable history: the steps of process instances in log order, each with the command that caused it (ADR 78).
//!
//! `definitions` selects the processes, `recorder` turns their records into the steps of a batch, `attribution` names the
//! element that set a variable, and `store` writes the steps.
//! If an instance has run unrecorded, its next command is preceded by a gap with a snapshot of its elements and variables.

mod attribution;
pub(crate) mod definitions;
pub(crate) mod recorder;
pub(super) mod store;

#[cfg(test)]
mod tests;
