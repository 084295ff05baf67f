//! The precondition of a completion: variables still have the values that the caller saw.

use bytes::Bytes;
use skep_feel::Value;
use skep_protocol::{Key, Precondition, Rejection, RejectionType};

use crate::state::State;
use crate::value::document;

/// A rejection names at most this many variables.
const NAMED_MAX: usize = 10;

/// Compares the variables that an element instance sees. `subject` names its job or task.
pub(crate) fn check(
    state: &State,
    element_instance_key: Key,
    precondition: Option<&Precondition>,
    subject: impl FnOnce() -> String,
) -> Result<(), Rejection> {
    let Some(Precondition { variables: expected }) = precondition else { return Ok(()) };
    let Some(names) = changed(state, element_instance_key, expected)? else { return Ok(()) };
    let reason = format!(
        "Expected to complete {} with unchanged variables, but these differ from expectedVariables: {names}. Read them again.",
        subject()
    );
    Err(Rejection::new(RejectionType::InvalidState, reason))
}

/// Names the variables that an element instance sees with other values than expected, if there are any.
pub(crate) fn changed(
    state: &State,
    element_instance_key: Key,
    expected: &Bytes,
) -> Result<Option<String>, Rejection> {
    let invalid = |reason| Rejection::new(RejectionType::InvalidArgument, reason);
    if let Some(reason) = document::refusal(expected) {
        return Err(invalid(reason));
    }
    let expected = document::entries(expected).ok_or_else(|| {
        invalid("Expected expectedVariables to be one MessagePack map, but it is not".to_owned())
    })?;
    let scopes = state.scopes(element_instance_key);
    let changed: Vec<String> = expected
        .into_iter()
        .filter(|(name, value)| !is_same(value, state.find_variable(&scopes, name)))
        .map(|(name, _)| format!("'{name}'"))
        .collect();
    Ok((!changed.is_empty()).then(|| match changed.split_at_checked(NAMED_MAX) {
        Some((named, more @ [_, ..])) => format!("{} and {} more", named.join(", "), more.len()),
        _ => changed.join(", "),
    }))
}

/// Equality of JSON values: neither the order of members nor the spelling of a number counts.
fn is_same(expected: &Bytes, actual: Option<Bytes>) -> bool {
    if actual.as_ref() == Some(expected) {
        return true;
    }
    let actual = actual.map_or(Ok(Value::Null), Value::from_msgpack_shared);
    matches!((Value::from_msgpack_shared(expected.clone()), actual), (Ok(one), Ok(other)) if one == other)
}
