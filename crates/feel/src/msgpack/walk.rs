//! From one value to the next, without reading them and without recursion.

use super::{Head, head};
use crate::MsgpackError;
use crate::limits::VALUE_DEPTH_MAX;

/// The place behind the value at `at`, however deeply it nests.
///
/// # Errors
/// When the bytes are no MessagePack or end too early.
pub fn skip(bytes: &[u8], at: usize) -> Result<usize, MsgpackError> {
    skip_values(bytes, at, 1)
}

/// The place behind so many values at `at`. Every look-up in unread contexts comes here, so the common
/// markers are told apart without building a [`Head`].
pub(crate) fn skip_values(
    bytes: &[u8],
    mut at: usize,
    mut remaining: usize,
) -> Result<usize, MsgpackError> {
    while remaining > 0 {
        remaining -= 1;
        let marker = *bytes.get(at).ok_or(MsgpackError::Truncated(at))?;
        at += match marker {
            0x00..=0x7f | 0xe0..=0xff | 0xc0 | 0xc2 | 0xc3 => 1,
            0xa0..=0xbf => 1 + usize::from(marker & 0x1f),
            0x80..=0x8f => {
                remaining = remaining.saturating_add(2 * usize::from(marker & 0x0f));
                1
            }
            0x90..=0x9f => {
                remaining = remaining.saturating_add(usize::from(marker & 0x0f));
                1
            }
            0xcc | 0xd0 => 2,
            0xcd | 0xd1 => 3,
            0xca | 0xce | 0xd2 => 5,
            0xcb | 0xcf | 0xd3 => 9,
            0xd9 => 2 + usize::from(*bytes.get(at + 1).ok_or(MsgpackError::Truncated(at + 1))?),
            _ => {
                let (next, inside) = step_rare(bytes, at)?;
                remaining = remaining.saturating_add(inside);
                next - at
            }
        };
        if at > bytes.len() {
            return Err(MsgpackError::Truncated(bytes.len()));
        }
    }
    Ok(at)
}

/// The place behind the value at `at`, which nests at most so many levels.
///
/// # Errors
/// As [`skip`], and when the value nests more deeply.
#[inline]
pub fn skip_within(bytes: &[u8], at: usize, depth_max: u16) -> Result<usize, MsgpackError> {
    let (at, inside) = step(bytes, at)?;
    if inside == 0 { Ok(at) } else { skip_nested(bytes, at, inside, depth_max) }
}

/// The place behind the values inside an array or a map, which begin at `at`.
#[inline(never)]
fn skip_nested(
    bytes: &[u8],
    mut at: usize,
    inside: usize,
    depth_max: u16,
) -> Result<usize, MsgpackError> {
    // How many values are left at the innermost open level, and at those around it.
    let (mut left, mut outer) = (inside, Vec::new());
    loop {
        while left == 0 {
            let Some(around) = outer.pop() else { return Ok(at) };
            left = around;
        }
        left -= 1;
        let (next, inside) = step(bytes, at)?;
        at = next;
        if inside > 0 {
            if outer.len() + 1 >= usize::from(depth_max) {
                return Err(MsgpackError::DepthExceeded(depth_max));
            }
            outer.push(std::mem::replace(&mut left, inside));
        }
    }
}

/// The place behind the value at `at` without the values inside it, and their number.
#[inline(always)]
fn step(bytes: &[u8], at: usize) -> Result<(usize, usize), MsgpackError> {
    let (head, next) = head(bytes, at)?;
    let (length, inside) = match head {
        Head::Text(length) | Head::Binary(length) | Head::Extension(length) => (length, 0),
        Head::Array(count) => (0, count),
        Head::Map(count) => (0, count.saturating_mul(2)),
        Head::Null | Head::Boolean(_) | Head::Signed(_) | Head::Unsigned(_) | Head::Float(_) => {
            (0, 0)
        }
    };
    Ok((end_of_text(bytes, next, length)?, inside))
}

/// As [`step`], outside of the loop that seldom needs it.
#[cold]
fn step_rare(bytes: &[u8], at: usize) -> Result<(usize, usize), MsgpackError> {
    step(bytes, at)
}

/// The key of the map entry at `at`, and the place of its value.
///
/// # Errors
/// When it is no text.
#[inline]
pub fn key(bytes: &[u8], at: usize) -> Result<(&str, usize), MsgpackError> {
    match head(bytes, at)? {
        (Head::Text(length), next) => text(bytes, next, length),
        _ => Err(MsgpackError::InvalidKey(at)),
    }
}

/// The place behind a text whose bytes begin at `at`.
#[inline]
pub(crate) fn end_of_text(bytes: &[u8], at: usize, length: usize) -> Result<usize, MsgpackError> {
    let end = at.checked_add(length).ok_or(MsgpackError::Truncated(at))?;
    if end > bytes.len() { Err(MsgpackError::Truncated(bytes.len())) } else { Ok(end) }
}

/// A text whose bytes begin at `at`, and the place behind it.
#[inline]
pub(crate) fn text(bytes: &[u8], at: usize, length: usize) -> Result<(&str, usize), MsgpackError> {
    let end = end_of_text(bytes, at, length)?;
    let text = bytes.get(at..end).ok_or(MsgpackError::Truncated(at))?;
    let text = std::str::from_utf8(text).map_err(|_| MsgpackError::InvalidText(at))?;
    Ok((text, end))
}

/// Checks that the bytes are one value such as JSON has; gives its depth.
pub(crate) fn check(bytes: &[u8]) -> Result<u16, MsgpackError> {
    // What is still to come at each open level: values, or map entries with the key next.
    enum Open {
        Array(usize),
        MapKey(usize),
        MapValue(usize),
    }
    let mut open: Vec<Open> = Vec::with_capacity(8);
    open.push(Open::Array(1));
    let mut depth = 0;
    let mut at = 0;
    while let Some(level) = open.last_mut() {
        let is_key = match level {
            Open::Array(0) | Open::MapKey(0) => {
                open.pop();
                continue;
            }
            Open::Array(left) => {
                *left -= 1;
                false
            }
            Open::MapKey(left) => {
                *level = Open::MapValue(*left - 1);
                true
            }
            Open::MapValue(left) => {
                *level = Open::MapKey(*left);
                false
            }
        };
        let (head, next) = head(bytes, at)?;
        if let Head::Binary(_) | Head::Extension(_) = head {
            return Err(unsupported(bytes, at));
        }
        if is_key && !matches!(head, Head::Text(_)) {
            return Err(MsgpackError::InvalidKey(at));
        }
        at = next;
        match head {
            Head::Text(length) => {
                at = end_of_text(bytes, next, length)?;
                // This is inlined, and the full check is a call.
                if !bytes.get(next..at).is_some_and(<[u8]>::is_ascii) {
                    text(bytes, next, length)?;
                }
            }
            Head::Array(count) => open.push(Open::Array(count)),
            Head::Map(count) => open.push(Open::MapKey(count)),
            _ => {}
        }
        let nested = u16::try_from(open.len() - 1).unwrap_or(u16::MAX);
        if nested > VALUE_DEPTH_MAX {
            return Err(MsgpackError::DepthExceeded(VALUE_DEPTH_MAX));
        }
        depth = depth.max(nested);
    }
    if at < bytes.len() { Err(MsgpackError::TrailingBytes(at)) } else { Ok(depth) }
}

/// That the value at `at` is none that JSON has.
pub(crate) fn unsupported(bytes: &[u8], at: usize) -> MsgpackError {
    MsgpackError::UnsupportedMarker(at, bytes.get(at).copied().unwrap_or_default())
}
