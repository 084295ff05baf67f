//! Queries: searches, lookups and statistics, over the view or over the engine's state.

mod analytics;
mod batch_access;
mod batch_filter;
pub(crate) mod batch_operations;
mod batch_selection;
pub(crate) mod changes;
mod connectors;
mod decision_deletion;
mod definition_history;
mod hierarchy;
pub(crate) mod identity;
mod job_types;
mod key_pages;
mod merge;
mod message_explanation;
mod request;
pub(crate) mod state;
pub(crate) mod statistics;
mod tenant_lookup;
mod view;
pub(crate) mod workers;

use std::fmt::Display;

use serde::de::DeserializeOwned;
use skep_search::{Condition, Order, Search, Test, Value};

pub(crate) use self::batch_selection::Selection;
pub(crate) use self::merge::Page;
pub(crate) use self::request::supported_operators;
pub(crate) use self::view::ViewSearch;
use crate::error::{GatewayError, Result};

/// Why the view may lack an entity.
const DELETED_WITH_HISTORY: &str = "it may have been deleted with its history";

/// The condition that a field has one of these values.
fn one_of(field: i32, operands: Vec<Value>) -> Condition {
    Condition { field, test: Test::In as i32, operands, ..Condition::default() }
}

/// The search for the row that has this value in a unique field.
fn by_key(field: i32, value: Value) -> Search {
    let (conditions, order) =
        (vec![one_of(field, vec![value])], vec![Order { field, descending: false }]);
    Search { conditions, order, limit: 1, ..Search::default() }
}

/// Parses the JSON of a row.
pub(crate) fn parse_row<T: DeserializeOwned>(json: &str) -> Result<T> {
    serde_json::from_str(json).map_err(GatewayError::internal)
}

fn not_found(what: &str, key: impl Display, hint: &str) -> GatewayError {
    let reason = format!("Expected {what} with key '{key}', but there is none; {hint}");
    GatewayError::not_found(reason)
}
