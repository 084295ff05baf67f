//! Rejects the filter of a batch operation if a part of it restricts nothing.
//!
//! A search ignores such a part. In a batch operation it is usually a script's unset variable, and would widen a deletion.

use serde_json::Value;

use crate::error::{GatewayError, Result};
use crate::service::validate::excerpt;

const BOUNDS: [&str; 4] = ["$gt", "$gte", "$lt", "$lte"];

/// Whether a field or an operator has a value. Clients send every field that they know, most of them empty.
pub(super) fn is_set(value: &Value) -> bool {
    !value.is_null() && value.as_array().is_none_or(|items| !items.is_empty())
}

/// Checks each condition of a filter, also those in `$or`. The parser of searches reports all other problems.
pub(super) fn check(filter: &Value) -> Result<()> {
    for (field, condition) in filter.as_object().into_iter().flatten() {
        match condition {
            Value::Array(branches) if field == "$or" => branches.iter().try_for_each(check_branch),
            // The condition on a variable is its `value`.
            Value::Array(items) => items
                .iter()
                .try_for_each(|it| check_condition(field, it.get("value").unwrap_or(it))),
            _ => check_condition(field, condition),
        }?;
    }
    Ok(())
}

fn check_branch(branch: &Value) -> Result<()> {
    if branch.as_object().is_some_and(|fields| fields.values().any(is_set)) {
        return check(branch);
    }
    Err(GatewayError::invalid(format!(
        "Expected a condition in each filter of $or, but found {}, which selects everything; give it a value, or \
         remove it",
        excerpt(&branch.to_string())
    )))
}

fn check_condition(field: &str, condition: &Value) -> Result<()> {
    let Value::Object(operators) = condition else { return Ok(()) };
    // A client that writes null for every unused operator also writes these two, which all conditions accept.
    let writes_nulls = operators.contains_key("$eq") && operators.contains_key("$exists");
    let has_null_bound = !writes_nulls
        && BOUNDS.iter().any(|bound| operators.get(*bound).is_some_and(Value::is_null));
    if !has_null_bound && !operators.values().all(Value::is_null) {
        return Ok(());
    }
    Err(GatewayError::invalid(format!(
        "Expected a value in the condition on {}, but found {}, which would select too much; give it a value, or \
         remove it",
        excerpt(field),
        excerpt(&condition.to_string())
    )))
}
