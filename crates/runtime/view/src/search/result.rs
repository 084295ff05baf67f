//! Serializes result rows as JSON.

use std::fmt::Write;
use std::ops::Range;

use rusqlite::Row;
use rusqlite::types::ValueRef;
use skep_env::rfc3339;
use skep_feel::msgpack::append_json_text;
use skep_search::{FieldKind, Value};

use crate::entity::column::{Column, Shown};
use crate::entity::{Entity, Values};
use crate::error::ViewError;
use crate::limits::VALUE_CHARS_MAX;
use crate::request::Found;

/// Writes the rows of an entity.
pub(crate) struct Writer {
    pub(crate) entity: &'static Entity,
    pub(crate) values: Values,
}

impl Writer {
    /// A row as JSON, and its sort key, which has so many columns after the shown ones.
    pub(crate) fn found(&self, row: &Row<'_>, sorted: usize) -> Result<Found, ViewError> {
        let mut json = String::with_capacity(512);
        let mut index = 0;
        for column in self.entity.columns.iter().filter(|column| column.is_shown(self.values)) {
            let value = row.get_ref(index)?;
            if column.shown != Shown::Warnings || value != ValueRef::Null {
                json.push(if index == 0 { '{' } else { ',' });
                // Field names are constants and need no escaping.
                let _ = write!(json, "\"{}\":", column.name);
                self.value(column, value, &mut json);
            }
            index += 1;
        }
        json.push('}');
        Ok(Found { place: values(row, index..index + sorted)?, json })
    }

    fn value(&self, column: &Column, value: ValueRef<'_>, json: &mut String) {
        match (value, column.kind) {
            (ValueRef::Text(text), _) => {
                let text = String::from_utf8_lossy(text);
                match column.shown {
                    Shown::Json(_) | Shown::Warnings => json.push_str(&text),
                    Shown::Value => self.cut(&text, json),
                    Shown::No | Shown::Always | Shown::OrNull => append_json_text(&text, json),
                }
            }
            (ValueRef::Integer(key), FieldKind::Key | FieldKind::OpaqueKey) => {
                let _ = write!(json, "\"{key}\"");
            }
            (ValueRef::Integer(time), FieldKind::Time) => append_json_text(&rfc3339(time), json),
            (ValueRef::Integer(truth), FieldKind::Boolean) => {
                json.push_str(if truth == 0 { "false" } else { "true" });
            }
            (ValueRef::Integer(number), FieldKind::Choice(names)) => {
                let name = usize::try_from(number).ok().and_then(|number| names.get(number));
                append_json_text(name.copied().unwrap_or("UNKNOWN"), json);
            }
            (ValueRef::Integer(number), _) => {
                let _ = write!(json, "{number}");
            }
            (ValueRef::Null | ValueRef::Real(_) | ValueRef::Blob(_), kind) => {
                json.push_str(match (column.shown, kind) {
                    (Shown::Json(missing), _) => missing,
                    (Shown::OrNull, _) => "null",
                    // Clients parse every key that is not null as a number.
                    (_, FieldKind::Key) => "\"-1\"",
                    (_, FieldKind::Integer) => "0",
                    (_, FieldKind::Boolean) => "false",
                    _ => "\"\"",
                });
            }
        }
    }

    /// Appends a value, truncated for a list, and the field `isTruncated`.
    fn cut(&self, value: &str, json: &mut String) {
        if self.values != Values::Cut {
            append_json_text(value, json);
            if self.values == Values::Whole {
                json.push_str(",\"isTruncated\":false");
            }
            return;
        }
        let chars_max = usize::try_from(VALUE_CHARS_MAX).unwrap_or(usize::MAX);
        let end = value.char_indices().nth(chars_max).map(|(end, _)| end);
        append_json_text(end.and_then(|end| value.get(..end)).unwrap_or(value), json);
        let _ = write!(json, ",\"isTruncated\":{}", end.is_some());
    }
}

/// The values of some columns, such as a row's sort key.
pub(super) fn values(row: &Row<'_>, columns: Range<usize>) -> Result<Vec<Value>, ViewError> {
    let value = |index| {
        Ok(match row.get_ref(index)? {
            ValueRef::Integer(number) => Value::from(number),
            ValueRef::Text(text) => Value::from(String::from_utf8_lossy(text).as_ref()),
            ValueRef::Null | ValueRef::Real(_) | ValueRef::Blob(_) => Value::default(),
        })
    };
    columns.map(value).collect()
}
