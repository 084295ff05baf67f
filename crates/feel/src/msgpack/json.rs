//! Values as JSON text, without a tree in between.

use std::io::Write;

use super::{Head, JsonCache, end_of_text, head, text};
use crate::MsgpackError;
use crate::base64;
use crate::limits::VALUE_DEPTH_MAX;

/// Bytes that are checked or copied at once: one SIMD register.
const BLOCK_BYTES: usize = 16;

type Block = [u8; BLOCK_BYTES];

/// Appends the JSON text of one value; no bytes at all stand for an empty object.
///
/// # Errors
/// When the bytes are not one whole value, or it nests too deeply. Some of its text may be there then.
pub fn append_json(bytes: &[u8], out: &mut String) -> Result<(), MsgpackError> {
    if bytes.is_empty() {
        out.push_str("{}");
        return Ok(());
    }
    if let (Head::Text(length), at) = head(bytes, 0)? {
        let (text, end) = text(bytes, at, length)?;
        append_json_text(text, out);
        return ends_at(bytes, end);
    }
    let buffer = if out.is_empty() { std::mem::take(out).into_bytes() } else { Vec::new() };
    let json = convert(bytes, buffer, None)?;
    if out.capacity() == 0 {
        *out = json;
    } else {
        out.push_str(&json);
    }
    Ok(())
}

/// Like [`append_json`], directly into a buffer of bytes. The appended bytes are UTF-8.
///
/// # Errors
/// As [`append_json`]. The buffer then has its previous contents.
pub fn append_json_bytes(bytes: &[u8], out: &mut Vec<u8>) -> Result<(), MsgpackError> {
    append(bytes, out, None)
}

pub(super) fn append<'a>(
    bytes: &'a [u8],
    out: &mut Vec<u8>,
    cache: Option<&mut JsonCache<'a>>,
) -> Result<(), MsgpackError> {
    let start = out.len();
    // One validation of the whole JSON is several times quicker than one for each short text in it.
    if write(bytes, out, false, cache).is_ok()
        && out.get(start..).is_some_and(|json| json.is_ascii() || str::from_utf8(json).is_ok())
    {
        return Ok(());
    }
    out.truncate(start);
    Err(first_error(bytes))
}

/// The JSON text, in an empty buffer.
pub(super) fn convert<'a>(
    bytes: &'a [u8],
    mut buffer: Vec<u8>,
    cache: Option<&mut JsonCache<'a>>,
) -> Result<String, MsgpackError> {
    let written = write(bytes, &mut buffer, false, cache).ok();
    written.and_then(|()| String::from_utf8(buffer).ok()).ok_or_else(|| first_error(bytes))
}

/// A second pass, which validates each text and so finds the offset of an invalid one.
#[cold]
fn first_error(bytes: &[u8]) -> MsgpackError {
    write(bytes, &mut Vec::new(), true, None).err().unwrap_or(MsgpackError::InvalidText(0))
}

fn write<'a>(
    bytes: &'a [u8],
    out: &mut Vec<u8>,
    validates_texts: bool,
    cache: Option<&mut JsonCache<'a>>,
) -> Result<(), MsgpackError> {
    if bytes.is_empty() {
        out.extend_from_slice(b"{}");
        return Ok(());
    }
    // JSON is a little longer than MessagePack.
    out.reserve(bytes.len() + bytes.len() / 4 + 2 * BLOCK_BYTES);
    let mut writer = Writer { bytes, at: 0, out: std::mem::take(out), validates_texts, cache };
    let written = writer.value(0);
    *out = writer.out;
    written.and(ends_at(bytes, writer.at))
}

fn ends_at(bytes: &[u8], at: usize) -> Result<(), MsgpackError> {
    if at < bytes.len() { Err(MsgpackError::TrailingBytes(at)) } else { Ok(()) }
}

/// Appends a text as JSON, with its quotes.
pub fn append_json_text(text: &str, out: &mut String) {
    out.push('"');
    let mut rest = text;
    loop {
        let plain = plain_length(rest.as_bytes());
        // What ends a plain run is ASCII, so that it never lies inside a character.
        let Some((head, tail)) = rest.split_at_checked(plain) else { break };
        out.push_str(head);
        let Some(special) = tail.bytes().next() else { break };
        out.push_str(escape(special));
        rest = tail.get(1..).unwrap_or_default();
    }
    out.push('"');
}

/// [`append_json_text`] for bytes that are not validated yet.
#[inline]
fn append_quoted(mut rest: &[u8], out: &mut Vec<u8>) {
    out.push(b'"');
    while let Some((plain, tail)) = rest.split_at_checked(plain_length(rest)) {
        out.extend_from_slice(plain);
        let Some((special, tail)) = tail.split_first() else { break };
        out.extend_from_slice(escape(*special).as_bytes());
        rest = tail;
    }
    out.push(b'"');
}

/// The escape sequence of a byte that [`is_special`].
fn escape(byte: u8) -> &'static str {
    const CONTROLS: [&str; 32] = [
        r"\u0000", r"\u0001", r"\u0002", r"\u0003", r"\u0004", r"\u0005", r"\u0006", r"\u0007",
        r"\b", r"\t", r"\n", r"\u000b", r"\f", r"\r", r"\u000e", r"\u000f", r"\u0010", r"\u0011",
        r"\u0012", r"\u0013", r"\u0014", r"\u0015", r"\u0016", r"\u0017", r"\u0018", r"\u0019",
        r"\u001a", r"\u001b", r"\u001c", r"\u001d", r"\u001e", r"\u001f",
    ];
    match byte {
        b'"' => "\\\"",
        _ => CONTROLS.get(usize::from(byte)).copied().unwrap_or(r"\\"),
    }
}

#[inline]
fn is_special(byte: u8) -> bool {
    // Flipping that bit swaps the quote with the space, which follows the control characters.
    ((byte ^ 2) <= 0x20) | (byte == b'\\')
}

/// How many bytes at the start stand in a JSON string as they are: no control character, quote or
/// backslash.
#[inline]
#[must_use]
pub fn plain_length(bytes: &[u8]) -> usize {
    let Some(last) = bytes.last_chunk::<BLOCK_BYTES>() else {
        return bytes.iter().position(|byte| is_special(*byte)).unwrap_or(bytes.len());
    };
    // Without a branch for each byte, the compiler checks a block with a few SIMD instructions.
    let is_plain = |block: &&Block| !block.iter().fold(false, |any, it| any | is_special(*it));
    let blocks = bytes.as_chunks::<BLOCK_BYTES>().0;
    let plain = blocks.iter().take_while(is_plain).count();
    let (at, block) = match blocks.get(plain) {
        Some(block) => (plain * BLOCK_BYTES, block),
        // The last block overlaps bytes that are plain.
        None => (bytes.len() - BLOCK_BYTES, last),
    };
    at + plain_in_block(block)
}

/// [`plain_length`] of a block, by [`is_special`] on eight bytes at once.
#[inline(always)]
fn plain_in_block(block: &Block) -> usize {
    const ONES: u64 = 0x0101_0101_0101_0101;
    // A byte below its bound borrows. The lowest mark is exact; false ones can only be above it.
    let marks = |word: u64| {
        let controls_and_quotes = (word ^ (ONES * 2)).wrapping_sub(ONES * 0x21);
        let backslashes = (word ^ (ONES * u64::from(b'\\'))).wrapping_sub(ONES);
        (controls_and_quotes | backslashes) & !word & (ONES * 0x80)
    };
    let block = u128::from_le_bytes(*block);
    match marks(block as u64) {
        0 => 8 + (marks((block >> 64) as u64).trailing_zeros() / 8) as usize,
        low => (low.trailing_zeros() / 8) as usize,
    }
}

/// The magnitude of a float in millionths, if that is exact and has at most 15 digits. No two such decimals are the same
/// float, so its digits are the shortest ones. `Debug` writes an exponent below 0.0001.
fn millionths(value: f64) -> Option<u64> {
    let millionths = (value.abs() * 1e6 + 0.5) as u64;
    let is_exact = millionths as f64 / 1e6 == value.abs();
    (is_exact && (100..1_000_000_000_000_000).contains(&millionths)).then_some(millionths)
}

/// Scalars are inlined into the loops of arrays and maps, so that only a container or a long text costs a call.
struct Writer<'a, 'cache> {
    bytes: &'a [u8],
    at: usize,
    out: Vec<u8>,
    validates_texts: bool,
    cache: Option<&'cache mut JsonCache<'a>>,
}

impl Writer<'_, '_> {
    #[inline(always)]
    fn head(&mut self) -> Result<Head, MsgpackError> {
        let (head, next) = head(self.bytes, self.at)?;
        self.at = next;
        Ok(head)
    }

    fn integer(&mut self, value: impl itoa::Integer) {
        self.out.extend_from_slice(itoa::Buffer::new().format(value).as_bytes());
    }

    /// Writes what `Debug` does. Most floats are amounts and rates, which need no search for their shortest digits.
    #[inline(never)]
    fn float(&mut self, value: f64) {
        if let Some(millionths) = millionths(value) {
            if value < 0.0 {
                self.out.push(b'-');
            }
            self.integer(millionths / 1_000_000);
            self.out.push(b'.');
            let mut fraction = millionths % 1_000_000;
            loop {
                self.out.push(b'0' + (fraction / 100_000) as u8);
                fraction = fraction % 100_000 * 10;
                if fraction == 0 {
                    return;
                }
            }
        } else if value.is_finite() {
            let _ = write!(self.out, "{value:?}");
        } else {
            // JSON has no word for these.
            self.out.extend_from_slice(b"null");
        }
    }

    /// A short text is copied as a whole block, which needs no call of `memcpy`, and then cut to its length.
    #[inline(always)]
    fn text(&mut self, length: usize) -> Result<(), MsgpackError> {
        let block = self.bytes.get(self.at..).and_then(<[u8]>::first_chunk::<BLOCK_BYTES>);
        if length <= BLOCK_BYTES
            && !self.validates_texts
            && let Some(block) = block
            && plain_in_block(block) >= length
        {
            self.out.push(b'"');
            let end = self.out.len() + length;
            self.out.extend_from_slice(block);
            self.out.truncate(end);
            self.out.push(b'"');
            self.at += length;
            return Ok(());
        }
        self.any_text(length)
    }

    #[inline(never)]
    fn any_text(&mut self, length: usize) -> Result<(), MsgpackError> {
        if self.validates_texts {
            text(self.bytes, self.at, length)?;
        }
        let end = end_of_text(self.bytes, self.at, length)?;
        append_quoted(self.bytes.get(self.at..end).unwrap_or_default(), &mut self.out);
        self.at = end;
        Ok(())
    }

    /// Bytes have no JSON form; Base64 is what JSON libraries agree on.
    #[cold]
    fn binary(&mut self, length: usize) -> Result<(), MsgpackError> {
        let (end, mut encoded) = (end_of_text(self.bytes, self.at, length)?, String::new());
        base64::append(self.bytes.get(self.at..end).unwrap_or_default(), &mut encoded);
        append_quoted(encoded.as_bytes(), &mut self.out);
        self.at = end;
        Ok(())
    }

    // Without optimization, inlining would only enlarge the frames of the recursion.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn value(&mut self, depth: u16) -> Result<(), MsgpackError> {
        let start = self.at;
        match self.head()? {
            Head::Null => self.out.extend_from_slice(b"null"),
            Head::Boolean(true) => self.out.extend_from_slice(b"true"),
            Head::Boolean(false) => self.out.extend_from_slice(b"false"),
            // Most numbers are small.
            Head::Unsigned(digit @ 0..=9) => self.out.push(b'0' + digit as u8),
            Head::Unsigned(value) => self.integer(value),
            Head::Signed(value) => self.integer(value),
            Head::Float(value) => self.float(value),
            Head::Text(length) => return self.text(length),
            Head::Binary(length) => return self.binary(length),
            Head::Extension(_) => return Err(super::unsupported(self.bytes, start)),
            Head::Array(count) => return self.array(count, depth + 1),
            Head::Map(count) => return self.map(count, depth + 1),
        }
        Ok(())
    }

    fn check_depth(depth: u16) -> Result<(), MsgpackError> {
        if depth > VALUE_DEPTH_MAX {
            return Err(MsgpackError::DepthExceeded(VALUE_DEPTH_MAX));
        }
        Ok(())
    }

    #[inline(never)]
    fn array(&mut self, count: usize, depth: u16) -> Result<(), MsgpackError> {
        Self::check_depth(depth)?;
        self.out.push(b'[');
        for index in 0..count {
            if index > 0 {
                self.out.push(b',');
            }
            self.value(depth)?;
        }
        self.out.push(b']');
        Ok(())
    }

    #[inline(never)]
    fn map(&mut self, count: usize, depth: u16) -> Result<(), MsgpackError> {
        Self::check_depth(depth)?;
        self.out.push(b'{');
        for index in 0..count {
            if index > 0 {
                self.out.push(b',');
            }
            self.key(depth)?;
            self.out.push(b':');
            if depth == 1 && self.cache.is_some() {
                self.cached_value(depth)?;
            } else {
                self.value(depth)?;
            }
        }
        self.out.push(b'}');
        Ok(())
    }

    #[inline(never)]
    fn cached_value(&mut self, depth: u16) -> Result<(), MsgpackError> {
        let (rest, written) = (self.bytes.get(self.at..).unwrap_or_default(), self.out.len());
        if let Some((length, json)) = self.cache.as_deref().and_then(|cache| cache.get(rest)) {
            self.out.extend_from_slice(json);
            self.at += length;
            return Ok(());
        }
        let start = self.at;
        self.value(depth)?;
        if let Some(cache) = &mut self.cache
            && let Some((value, json)) = rest.get(..self.at - start).zip(self.out.get(written..))
        {
            cache.insert(value, json);
        }
        Ok(())
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn key(&mut self, depth: u16) -> Result<(), MsgpackError> {
        match head(self.bytes, self.at)? {
            (Head::Text(length), at) => {
                self.at = at;
                self.text(length)
            }
            _ => self.quoted_value(depth),
        }
    }

    /// JSON keys are strings; a key that is not becomes the text of its value.
    #[cold]
    #[inline(never)]
    fn quoted_value(&mut self, depth: u16) -> Result<(), MsgpackError> {
        let written = self.out.len();
        self.value(depth)?;
        let text = self.out.split_off(written);
        append_quoted(&text, &mut self.out);
        Ok(())
    }
}
