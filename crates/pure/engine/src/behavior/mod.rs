//! Decisions that elements and commands share.

mod agents;
pub(crate) mod creation;
pub(crate) mod decision;
pub(crate) mod explain;
pub(crate) mod expression;
pub(crate) mod flow;
pub(crate) mod forms;
pub(crate) mod incident;
pub(crate) mod job;
mod mapped;
pub(crate) mod mapping;
pub(crate) mod message;
mod message_backlog;
mod message_start;
mod path;
pub(crate) mod precondition;
pub(crate) mod secrets;
mod step_backlog;
pub(crate) mod tree;
pub(crate) mod unchanged;
pub(crate) mod variables;
