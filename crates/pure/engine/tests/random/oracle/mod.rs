//! An oracle: processes built from blocks, so that their meaning is known, and a small interpreter of tokens that says
//! what has to come of each step. It is written from what BPMN means and knows nothing of the engine; on each path both
//! have to agree on what completed how often and on what runs.
//!
//! Covered: sequences; exclusive, parallel, inclusive and event-based gateways; loops; multi-instance one at a time and
//! all at once, with a condition that ends it; sub-processes, called processes, event sub-processes; boundary events that
//! interrupt or do not; messages, signals, timers, errors, escalations, links, compensation, terminate events.
//!
//! Not covered, and left to the paths of `path.rs`, which hold no meaning against the engine: values of variables and
//! mappings, conditional events, listeners, ad-hoc sub-processes, decisions, incidents that are resolved, and tokens that
//! overtake each other on their way to one join.

mod blocks;
mod compare;
mod file;
mod make;
mod tokens;

pub(crate) use compare::{Work, run};
