//! The strings in a MessagePack value, each with its path.

use skep_feel::msgpack::{self, Head};

use super::document::DEPTH_MAX;

/// A string value, not a key.
pub(crate) struct Found<'a> {
    /// Keys, and list indexes from 0.
    pub(crate) path: &'a [String],
    /// The offset of its head.
    pub(crate) position: usize,
    /// The offset of its first byte.
    pub(crate) start: usize,
    pub(crate) text: &'a str,
}

/// Visits the strings in order. `None`: the value is corrupt, or nests more deeply than a variable document may.
pub(crate) fn each(value: &[u8], visit: &mut dyn FnMut(Found<'_>)) -> Option<()> {
    walk(value, 0, &mut Vec::new(), visit).map(drop)
}

/// A copy with other strings where `change` returns one. `None`: as for [`each`].
pub(crate) fn replace(
    value: &[u8],
    change: &mut dyn FnMut(&Found<'_>) -> Option<String>,
) -> Option<Vec<u8>> {
    let (mut copy, mut copied) = (Vec::with_capacity(value.len()), 0);
    each(value, &mut |found| {
        if let Some(text) = change(&found) {
            copy.extend_from_slice(value.get(copied..found.position).unwrap_or_default());
            msgpack::write_text(&text, &mut copy);
            copied = found.start + found.text.len();
        }
    })?;
    copy.extend_from_slice(value.get(copied..)?);
    Some(copy)
}

/// Whether one of the strings contains a text, which must not be empty.
pub(crate) fn contain(value: &[u8], text: &str) -> bool {
    let mut is_found = false;
    if value.windows(text.len()).any(|it| it == text.as_bytes()) {
        each(value, &mut |found| is_found |= found.text.contains(text));
    }
    is_found
}

fn walk(
    bytes: &[u8],
    position: usize,
    path: &mut Vec<String>,
    visit: &mut dyn FnMut(Found<'_>),
) -> Option<usize> {
    if path.len() > usize::from(DEPTH_MAX) + 1 {
        return None;
    }
    let (head, mut at) = msgpack::head(bytes, position).ok()?;
    let count = match head {
        Head::Text(_) => {
            let (text, end) = msgpack::key(bytes, position).ok()?;
            visit(Found { path, position, start: at, text });
            return Some(end);
        }
        Head::Array(count) | Head::Map(count) => count,
        _ => return msgpack::skip(bytes, position).ok(),
    };
    for index in 0..count {
        if matches!(head, Head::Map(_)) {
            let (key, value) = msgpack::key(bytes, at).ok()?;
            path.push(key.to_owned());
            at = value;
        } else {
            path.push(index.to_string());
        }
        at = walk(bytes, at, path, visit)?;
        path.pop();
    }
    Some(at)
}
