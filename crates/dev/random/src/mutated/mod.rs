//! Mutated BPMN files and what must hold for each, all of it decided by bytes, so that a test feeds it from a fixed seed and
//! a fuzzer from what it mutates.
#![allow(clippy::unwrap_used, missing_docs, reason = "only tests and fuzz targets use it")]

pub mod checks;
pub mod mutation;

/// Models of the repository: every construct is in one of them.
pub const MODELS: &[&str] = &[
    include_str!("../../../../pure/bpmn/tests/models/order.bpmn"),
    include_str!("../../../../pure/bpmn/tests/models/breadth.bpmn"),
    include_str!("../../../../pure/bpmn/tests/models/prefixes.bpmn"),
    include_str!("../../../../pure/bpmn/tests/models/plain.bpmn"),
];
