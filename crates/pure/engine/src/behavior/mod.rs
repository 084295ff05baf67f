//! Decisions that elements and commands share.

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
mod path;
mod step_backlog;
pub(crate) mod tree;
pub(crate) mod variables;
