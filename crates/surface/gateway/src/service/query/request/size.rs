//! The limits of a filter's size.

use serde_json::Value as Json;

use super::OR;
use crate::error::{GatewayError, Result};
use crate::limits::{FILTER_ALTERNATIVES_MAX, FILTER_CONDITIONS_MAX, FILTER_VALUES_MAX};

/// Rejects a filter with lists that are too long, before it is read.
pub(super) fn check_lists(filter: &Json) -> Result<()> {
    let alternatives = filter[OR].as_array().map_or(0, Vec::len);
    let remedy = "list the values of one field with $in, or send several requests";
    within(alternatives, FILTER_ALTERNATIVES_MAX, "alternatives in $or", remedy)?;
    let what = "values in the $in and $notIn lists of a filter";
    within(values(filter), FILTER_VALUES_MAX, what, "split them over several requests")
}

/// Rejects a filter with too many conditions.
pub(super) fn check_conditions(count: usize) -> Result<()> {
    let what = "conditions in a filter and its alternatives";
    within(count, FILTER_CONDITIONS_MAX, what, "send several requests")
}

fn within(count: usize, limit: usize, what: &str, remedy: &str) -> Result<()> {
    if count <= limit {
        return Ok(());
    }
    Err(GatewayError::invalid(format!(
        "Expected at most {limit} {what}, but found {count}; {remedy}"
    )))
}

/// The parser bounds the depth of this recursion.
fn values(json: &Json) -> usize {
    let of_member = |(name, value): (&String, &Json)| match (name.as_str(), value) {
        ("$in" | "$notIn", Json::Array(list)) => list.len(),
        _ => values(value),
    };
    match json {
        Json::Object(members) => members.iter().map(of_member).sum(),
        Json::Array(items) => items.iter().map(values).sum(),
        _ => 0,
    }
}
