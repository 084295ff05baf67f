//! Queries: searches, lookups and statistics, over the view or over the engine's state.

mod analytics;
mod batch_access;
pub(crate) mod batch_operations;
mod batch_selection;
pub(crate) mod changes;
mod connectors;
mod decision_deletion;
mod definition_history;
mod hierarchy;
pub(crate) mod identity;
mod job_types;
mod merge;
mod message_explanation;
mod request;
pub(crate) mod state;
pub(crate) mod statistics;
mod tenant_lookup;
mod view;
pub(crate) mod workers;

use std::fmt::Display;

pub(crate) use self::merge::Page;
pub(crate) use self::request::supported_operators;
pub(crate) use self::view::ViewSearch;
use crate::error::GatewayError;

/// Why the view may lack an entity.
const DELETED_WITH_HISTORY: &str = "it may have been deleted with its history";

fn not_found(what: &str, key: impl Display, hint: &str) -> GatewayError {
    let reason = format!("Expected {what} with key '{key}', but there is none; {hint}");
    GatewayError::not_found(reason)
}
