//! Operations that elements and commands share. They write records and queue steps, but never run an element.

mod agents;
pub(crate) mod claim;
pub(crate) mod decision;
pub(crate) mod definition_history;
pub(crate) mod distribute;
pub(crate) mod drain;
mod element_events;
pub(crate) mod forms;
mod incident;
pub(crate) mod job;
mod mapping;
pub(crate) mod message;
mod message_backlog;
mod path;
pub(crate) mod precondition;
mod runaway;
pub(crate) mod secrets;
mod step_backlog;
pub(crate) mod subscription;
pub(crate) mod unchanged;
pub(crate) mod user_task;
pub(crate) mod variables;
