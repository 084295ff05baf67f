//! The SQL functions that queries and triggers need beyond SQLite's own.

use std::sync::Arc;

use prost::Message;
use rusqlite::functions::{Context, FunctionFlags};
use rusqlite::types::ValueRef;
use rusqlite::{Connection, Error};
use skep_search::{Cell, Condition};

use crate::entity::cause;
use crate::pseudonym;
use crate::term;

/// Registers the functions on a connection.
pub(crate) fn add(connection: &Connection) -> rusqlite::Result<()> {
    let flags = FunctionFlags::SQLITE_UTF8 | FunctionFlags::SQLITE_DETERMINISTIC;
    // Triggers use it.
    connection.create_scalar_function(
        "term",
        2,
        flags | FunctionFlags::SQLITE_INNOCUOUS,
        |it| sum(it),
    )?;
    connection.create_scalar_function("variables_with", 2, flags, |it| variables_with(it))?;
    connection
        .create_scalar_function("variables_with_any", 2, flags, |it| variables_with_any(it))?;
    connection.create_scalar_function("cause_hash", 4, flags, |it| cause_hash(it))?;
    connection.create_scalar_function("common_message", 2, flags, |it| common_message(it))?;
    connection.create_scalar_function("has_key", 2, flags, |it| has_key(it))?;
    connection.create_scalar_function("has_keyword", -1, flags, |it| has_keyword(it))?;
    connection
        .create_scalar_function("has_keyword_in_json", 2, flags, |it| has_keyword_in_json(it))?;
    connection.create_scalar_function("is_match", 3, flags, |it| is_match(it))?;
    connection.create_scalar_function("pseudonym", 1, flags, |it| {
        Ok(pseudonym::of(&it.get::<String>(0)?))
    })?;
    connection.create_scalar_function("meets", 2, flags, |it| meets(it))
}

/// `term(name, value)`: the checksum under which a variable is indexed; NULL if it is too long.
fn sum(context: &Context<'_>) -> rusqlite::Result<Option<u32>> {
    let (name, value): (Option<String>, Option<String>) = (context.get(0)?, context.get(1)?);
    Ok(name.zip(value).and_then(|(name, value)| term::term(&name, &value)))
}

/// `variables_with(page, sum)`: see [`term::keys`].
fn variables_with(context: &Context<'_>) -> rusqlite::Result<Option<String>> {
    let page = context.get_raw(0).as_blob().unwrap_or_default();
    Ok(term::keys(page, &[context.get(1)?]))
}

/// `variables_with_any(page, sums)`: like `variables_with`, for a JSON array of checksums.
fn variables_with_any(context: &Context<'_>) -> rusqlite::Result<Option<String>> {
    let sums: Arc<Vec<u32>> = context.get_or_create_aux(1, |json| {
        let sums = serde_json::from_str::<Vec<u32>>(json.as_str().unwrap_or_default());
        sums.map(|mut sums| {
            sums.sort_unstable();
            sums
        })
    })?;
    Ok(term::keys(context.get_raw(0).as_blob().unwrap_or_default(), &sums))
}

/// `has_key(keys, key)`: a binary search in a blob of ascending little-endian keys. False for NULL.
fn has_key(context: &Context<'_>) -> rusqlite::Result<bool> {
    let (ValueRef::Blob(keys), ValueRef::Integer(key)) = (context.get_raw(0), context.get_raw(1))
    else {
        return Ok(false);
    };
    let (keys, _) = keys.as_chunks();
    Ok(keys.binary_search_by_key(&key.cast_unsigned(), |it| u64::from_le_bytes(*it)).is_ok())
}

/// The first argument in lower case, converted once for each statement.
fn keyword(context: &Context<'_>) -> rusqlite::Result<Arc<String>> {
    context.get_or_create_aux(0, |keyword| keyword.as_str().map(str::to_lowercase))
}

/// `has_keyword(keyword, text, ...)`: whether one of the texts contains it, ignoring case. SQLite folds only ASCII.
fn has_keyword(context: &Context<'_>) -> rusqlite::Result<bool> {
    let keyword = keyword(context)?;
    let mut texts = (1..context.len()).filter_map(|index| context.get_raw(index).as_str().ok());
    Ok(texts.any(|text| text.to_lowercase().contains(keyword.as_str())))
}

/// `has_keyword_in_json(keyword, json)`: whether a string or a number in it contains the keyword, ignoring case. Names of
/// members do not count.
fn has_keyword_in_json(context: &Context<'_>) -> rusqlite::Result<bool> {
    fn contains(value: &serde_json::Value, keyword: &str) -> bool {
        match value {
            serde_json::Value::String(text) => text.to_lowercase().contains(keyword),
            serde_json::Value::Number(number) => number.to_string().contains(keyword),
            serde_json::Value::Array(items) => items.iter().any(|it| contains(it, keyword)),
            serde_json::Value::Object(members) => members.values().any(|it| contains(it, keyword)),
            serde_json::Value::Null | serde_json::Value::Bool(_) => false,
        }
    }
    let keyword = keyword(context)?;
    let json = context.get_raw(1).as_str().unwrap_or_default();
    // Without escapes, only a text that contains it has to be parsed.
    if !json.contains('\\') && !json.to_lowercase().contains(keyword.as_str()) {
        return Ok(false);
    }
    // A value that nests too deeply for the parser is searched as text.
    Ok(serde_json::from_str(json).map_or_else(
        |_| json.to_lowercase().contains(keyword.as_str()),
        |value| contains(&value, &keyword),
    ))
}

/// `cause_hash(definition, element_id, error_type, message)`: see [`cause::hash_code`].
fn cause_hash(context: &Context<'_>) -> rusqlite::Result<i64> {
    let number = |index| context.get_raw(index).as_i64().unwrap_or_default();
    let text = |index| context.get_raw(index).as_str().unwrap_or_default();
    Ok(cause::hash_code(number(0), text(1), number(2), text(3)))
}

/// `common_message(one, other)`: see [`cause::common_message`].
fn common_message(context: &Context<'_>) -> rusqlite::Result<String> {
    let text = |index| context.get_raw(index).as_str().unwrap_or_default();
    Ok(cause::common_message(text(0), text(1)))
}

/// The encoded condition in an argument, decoded once for each statement.
fn condition(context: &Context<'_>, argument: i32) -> rusqlite::Result<Arc<Condition>> {
    context.get_or_create_aux(argument, |bytes| {
        let bytes = bytes.as_blob().map_err(|error| Error::UserFunctionError(Box::new(error)))?;
        Condition::decode(bytes).map_err(|error| Error::UserFunctionError(Box::new(error)))
    })
}

/// `is_match(name, value, condition)`: see [`Condition::is_match`].
fn is_match(context: &Context<'_>) -> rusqlite::Result<bool> {
    let (Ok(name), Ok(value)) = (context.get_raw(0).as_str(), context.get_raw(1).as_str()) else {
        return Ok(false);
    };
    Ok(condition(context, 2)?.is_match(name, value))
}

/// `meets(value, condition)`: whether a value matches an encoded condition.
fn meets(context: &Context<'_>) -> rusqlite::Result<bool> {
    let condition = condition(context, 1)?;
    let cell = match context.get_raw(0) {
        ValueRef::Text(text) => str::from_utf8(text).map_or(Cell::Missing, Cell::Text),
        ValueRef::Integer(number) => Cell::Number(number),
        ValueRef::Null | ValueRef::Real(_) | ValueRef::Blob(_) => Cell::Missing,
    };
    Ok(condition.holds(cell))
}
