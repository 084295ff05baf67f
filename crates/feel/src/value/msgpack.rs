//! Values in MessagePack, as variables are stored: read lazily, written back shortest.
//!
//! Reading trusts nothing: what is malformed reads as null. [`Value::from_msgpack`] checks all of it
//! once, so that this is only seen after [`Value::from_msgpack_trusted`].

use std::sync::Arc;

use bytes::Bytes;

use super::elements::Elements;
use super::{Context, List, Value};
use crate::limits::VALUE_DEPTH_MAX;
use crate::msgpack::{
    Head, check, end_of_text, head, key, skip, skip_values, text, unsupported, write_array,
    write_boolean, write_float, write_integer, write_map, write_null, write_text, write_unsigned,
};
use crate::{MsgpackError, Number};

/// A source of bytes that containers can share or copy.
pub(super) trait Source {
    fn bytes(&self) -> &[u8];
    fn share(&self, start: usize, end: usize) -> Bytes;
}

impl Source for Bytes {
    fn bytes(&self) -> &[u8] {
        self
    }

    fn share(&self, start: usize, end: usize) -> Bytes {
        self.slice(start..end)
    }
}

impl Source for [u8] {
    fn bytes(&self) -> &[u8] {
        self
    }

    fn share(&self, start: usize, end: usize) -> Bytes {
        self.get(start..end).map(Bytes::copy_from_slice).unwrap_or_default()
    }
}

/// Reads the value at `at`, containers unread; gives it and the place behind. `depth` is what a
/// container may claim to nest; at 0 containers read as null.
pub(super) fn read<S: Source + ?Sized>(
    source: &S,
    at: usize,
    depth: u16,
) -> Result<(Value, usize), MsgpackError> {
    let bytes = source.bytes();
    let (found, next) = head(bytes, at)?;
    let value = match found {
        Head::Null => Value::Null,
        Head::Boolean(value) => Value::Boolean(value),
        Head::Signed(value) => Value::Number(value.into()),
        Head::Unsigned(value) => Value::Number(value.into()),
        Head::Float(value) => Number::from_f64(value).into(),
        Head::Text(length) => {
            let (text, end) = text(bytes, next, length)?;
            return Ok((Value::from(text), end));
        }
        Head::Binary(_) | Head::Extension(_) => return Err(unsupported(bytes, at)),
        Head::Array(count) | Head::Map(count) => {
            let end = skip(bytes, at)?;
            let value = match (found, depth) {
                (_, 0) => Value::Null,
                (Head::Array(_), _) => {
                    Value::List(List::packed(source.share(next, end), count, depth))
                }
                _ => Value::Context(Context::packed(source.share(next, end), count, depth)),
            };
            return Ok((value, end));
        }
    };
    Ok((value, next))
}

pub(super) fn elements(bytes: &Bytes, count: usize, depth: u16) -> Vec<Value> {
    let mut values = Vec::with_capacity(count.min(bytes.len()));
    values.extend(Elements::new(bytes, count, depth));
    values
}

pub(super) fn element(bytes: &Bytes, index: usize, depth: u16) -> Value {
    let Ok(at) = skip_values(bytes, 0, index) else { return Value::Null };
    read(bytes, at, depth.saturating_sub(1)).map_or(Value::Null, |(value, _)| value)
}

pub(super) fn entry(bytes: &Bytes, count: usize, key: &str, depth: u16) -> Option<Value> {
    let mut at = 0;
    for _ in 0..count {
        let (Head::Text(length), next) = head(bytes, at).ok()? else {
            return None;
        };
        let end = end_of_text(bytes, next, length).ok()?;
        if bytes.get(next..end) == Some(key.as_bytes()) {
            return Some(read(bytes, end, depth.saturating_sub(1)).ok()?.0);
        }
        at = skip(bytes, end).ok()?;
    }
    None
}

pub(super) fn entries(bytes: &Bytes, count: usize, depth: u16) -> Vec<(Arc<str>, Value)> {
    let mut entries = Vec::with_capacity(count.min(bytes.len()));
    let mut at = 0;
    for _ in 0..count {
        let Ok((key, end)) = key(bytes, at) else { break };
        let Ok((value, next)) = read(bytes, end, depth.saturating_sub(1)) else { break };
        entries.push((Arc::from(key), value));
        at = next;
    }
    entries
}

impl Value {
    /// Reads a MessagePack document. Lists and maps are checked, copied once, and read on access.
    pub fn from_msgpack(bytes: &[u8]) -> Result<Value, MsgpackError> {
        let depth = check(bytes)?;
        Ok(read(bytes, 0, depth)?.0)
    }

    /// Like [`Value::from_msgpack`], but keeps the bytes instead of a copy.
    pub fn from_msgpack_shared(bytes: Bytes) -> Result<Value, MsgpackError> {
        let depth = check(&bytes)?;
        // A checked list or map ends with the bytes, so it needs no second walk.
        Ok(match head(&bytes, 0)? {
            (Head::Array(count), next) => {
                Value::List(List::packed(bytes.slice(next..), count, depth))
            }
            (Head::Map(count), next) => {
                Value::Context(Context::packed(bytes.slice(next..), count, depth))
            }
            _ => read(&bytes, 0, depth)?.0,
        })
    }

    /// Like [`Value::from_msgpack_shared`] for a document that was checked before: nothing of a list
    /// or map is read until it is accessed. Wrongly trusted bytes read as nulls and missing parts.
    pub fn from_msgpack_trusted(bytes: Bytes) -> Value {
        match head(&bytes, 0) {
            // No more parts than there are bytes for, so that nobody makes room for a false number.
            Ok((Head::Array(count), next)) => {
                let (rest, depth) = (bytes.slice(next..), VALUE_DEPTH_MAX);
                let count = count.min(rest.len());
                Value::List(List::packed(rest, count, depth))
            }
            Ok((Head::Map(count), next)) => {
                let (rest, depth) = (bytes.slice(next..), VALUE_DEPTH_MAX);
                let count = count.min(rest.len() / 2);
                Value::Context(Context::packed(rest, count, depth))
            }
            Ok(_) => read(&bytes, 0, VALUE_DEPTH_MAX).map_or(Value::Null, |(value, _)| value),
            Err(_) => Value::Null,
        }
    }

    /// Appends the value as MessagePack: whole numbers as the shortest integer, others as a double,
    /// temporal values as the texts of `java.time`, ranges and functions as null (entries of contexts
    /// that are functions are left out, like in Camunda).
    pub fn write_msgpack(&self, out: &mut Vec<u8>) {
        match self {
            Value::Null | Value::Function(_) | Value::Range(_) => write_null(out),
            Value::Boolean(value) => write_boolean(*value, out),
            Value::Number(value) => write_number(*value, out),
            Value::String(value) => write_text(value, out),
            Value::List(list) => {
                write_array(list.len(), out);
                match list.packed_bytes() {
                    Some(bytes) => out.extend_from_slice(bytes),
                    None => list.as_slice().iter().for_each(|value| value.write_msgpack(out)),
                }
            }
            Value::Context(context) => write_context(context, out),
            _ => write_text(&self.to_variable_text(), out),
        }
    }

    /// The value as MessagePack.
    pub fn to_msgpack(&self) -> Vec<u8> {
        let mut out = Vec::new();
        self.write_msgpack(&mut out);
        out
    }
}

fn write_context(context: &Context, out: &mut Vec<u8>) {
    if let Some((bytes, count)) = context.packed_bytes() {
        write_map(count, out);
        out.extend_from_slice(bytes);
        return;
    }
    let written =
        || context.entries().iter().filter(|(_, value)| !matches!(value, Value::Function(_)));
    write_map(written().count(), out);
    for (key, value) in written() {
        write_text(key, out);
        value.write_msgpack(out);
    }
}

fn write_number(number: Number, out: &mut Vec<u8>) {
    if let Some(value) = number.to_i64() {
        write_integer(value, out);
    } else if let Some(value) = number.to_u64() {
        write_unsigned(value, out);
    } else {
        write_float(number.to_f64(), out);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shared_bytes_read_like_copied_ones() {
        let documents: [&[u8]; 9] = [
            b"\x01",
            b"\x90",
            b"\x80",
            b"\xa2\xc3\xa4",
            b"\x92\x01\x81\xa1a\x90",
            b"\x81\xa1a\x91\xc3",
            b"\x91\x01\x01",
            b"\x92\x01",
            b"\x91\xa1\xff",
        ];
        for (at, document) in documents.into_iter().enumerate() {
            let shared = Value::from_msgpack_shared(Bytes::from_static(document));
            assert_eq!(shared.is_ok(), at < 6, "{at}");
            let [shared, copied] =
                [shared, Value::from_msgpack(document)].map(|it| it.ok().map(|it| it.to_string()));
            assert_eq!(shared, copied, "{at}");
        }
    }
}
