//! JSON text to MessagePack.

use std::ops::Range;

use skep_feel::msgpack;
use skep_protocol::limits::{NAME_BYTES_MAX, VARIABLES_MAX};

use crate::limits::{DOCUMENT_BYTES_MAX, DOCUMENT_DEPTH_MAX, KEYS_COMPARED_MAX};
use crate::{EMPTY_DOCUMENT, TranscodeError};

/// A string of up to this length is copied as a whole block, which needs no call of `memcpy`.
const BLOCK_BYTES: usize = 32;

/// An integer of up to this many digits fits into an `i64`.
const SMALL_INTEGER_DIGITS: usize = 18;

/// What editors and languages of Windows write in front of a text.
const BYTE_ORDER_MARK: char = '\u{feff}';

/// Reads a JSON object and gives a MessagePack map.
///
/// # Errors
/// When the text is not one JSON object, is nested too deeply, names a key twice in one object, or
/// is larger than a request may be.
pub fn document_to_msgpack(text: &str) -> Result<Vec<u8>, TranscodeError> {
    let text = text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text);
    if text.len() > DOCUMENT_BYTES_MAX {
        return Err(TranscodeError(format!(
            "the document has {} bytes, more than the {DOCUMENT_BYTES_MAX} allowed; store it elsewhere and pass a reference",
            text.len()
        )));
    }
    large_document_to_msgpack(text)
}

/// Like [`document_to_msgpack`], for a text from an import, whose requests have their own limit.
///
/// # Errors
/// When the text is not one JSON object, is nested too deeply, or names a key twice in one object.
pub fn large_document_to_msgpack(text: &str) -> Result<Vec<u8>, TranscodeError> {
    let mut reader = Reader::new(text);
    reader.skip_space();
    if reader.peek() != Some(b'{') {
        let found = reader.describe();
        return Err(reader.error(&format!("expected a JSON object, but found {found}")));
    }
    reader.value(0)?;
    reader.skip_space();
    if reader.at < reader.text.len() {
        return Err(reader.error("unexpected trailing characters after the object"));
    }
    Ok(reader.out)
}

/// Transcodes the first member `name` of a JSON object like [`document_to_msgpack`], and returns its place in the text.
/// What follows it is not read. `None` if there is none, or anything up to its end is invalid.
pub fn member_to_msgpack(text: &str, name: &str) -> Option<(Range<usize>, Vec<u8>)> {
    if text.len() < name.len() {
        return None;
    }
    let mut reader = Reader::new(text);
    reader.punctuation(b'{')?;
    while reader.peek() == Some(b'"') {
        let (start, _) = reader.string().ok()?;
        let is_found = reader.out.get(start..) == Some(name.as_bytes());
        reader.punctuation(b':')?;
        if is_found {
            return reader.into_document();
        }
        reader.value(1).ok()?;
        reader.punctuation(b',')?;
    }
    None
}

/// Like [`document_to_msgpack`]; the empty text stands for an empty object, as over gRPC.
///
/// # Errors
/// As [`document_to_msgpack`].
pub fn document_to_msgpack_or_empty(text: &str) -> Result<Vec<u8>, TranscodeError> {
    if text.is_empty() { Ok(EMPTY_DOCUMENT.to_vec()) } else { document_to_msgpack(text) }
}

/// Names and texts as a JSON object.
pub fn headers_to_json<'a>(headers: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    let mut out = String::from("{");
    for (index, (key, value)) in headers.into_iter().enumerate() {
        if index > 0 {
            out.push(',');
        }
        super::append_json_string(key, &mut out);
        out.push(':');
        super::append_json_string(value, &mut out);
    }
    out.push('}');
    out
}

struct Reader<'a> {
    text: &'a [u8],
    at: usize,
    out: Vec<u8>,
    /// Where the keys of the open objects lie in `out`: start and length.
    keys: Vec<(u32, u32)>,
    scratch: Vec<u8>,
}

impl<'a> Reader<'a> {
    fn new(text: &'a str) -> Self {
        let out = Vec::with_capacity(text.len() + 8 + BLOCK_BYTES);
        Self { text: text.as_bytes(), at: 0, out, keys: Vec::new(), scratch: Vec::new() }
    }

    /// The place and the MessagePack of the document that starts here.
    fn into_document(mut self) -> Option<(Range<usize>, Vec<u8>)> {
        let start = self.at;
        self.out.clear();
        if self.peek() != Some(b'{') || self.value(0).is_err() {
            return None;
        }
        let length = self.at - start;
        // Stored variables may keep this buffer alive, which was sized for the whole text.
        if self.text.len() - length > length.max(1024) {
            self.out.shrink_to_fit();
        }
        (length <= DOCUMENT_BYTES_MAX).then_some((start..self.at, self.out))
    }

    /// Moves over this byte and the space around it.
    fn punctuation(&mut self, byte: u8) -> Option<()> {
        self.skip_space();
        if self.peek() != Some(byte) {
            return None;
        }
        self.at += 1;
        self.skip_space();
        Some(())
    }

    fn peek(&self) -> Option<u8> {
        self.text.get(self.at).copied()
    }

    fn skip_space(&mut self) {
        while let Some(b' ' | b'\n' | b'\r' | b'\t') = self.peek() {
            self.at += 1;
        }
    }

    #[cold]
    fn error(&self, what: &str) -> TranscodeError {
        let before = self.text.get(..self.at).unwrap_or(self.text);
        let line = before.iter().filter(|byte| **byte == b'\n').count() + 1;
        let line_start = before.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
        let column =
            String::from_utf8_lossy(before.get(line_start..).unwrap_or_default()).chars().count()
                + 1;
        TranscodeError(format!("{what} (line {line}, column {column})"))
    }

    #[cold]
    fn describe(&self) -> String {
        match self.peek() {
            None => "nothing".to_owned(),
            Some(b'[') => "an array".to_owned(),
            Some(b'{') => "an object".to_owned(),
            Some(b'"') => "a string".to_owned(),
            Some(b'0'..=b'9' | b'-') => "a number".to_owned(),
            Some(b't' | b'f') => "a boolean".to_owned(),
            Some(b'n') => "null".to_owned(),
            Some(byte) if byte.is_ascii_graphic() => format!("'{}'", byte as char),
            Some(_) => "something that is not JSON".to_owned(),
        }
    }

    #[cold]
    fn unexpected(&self, wanted: &str) -> TranscodeError {
        self.error(&format!("expected {wanted}, but found {}", self.describe()))
    }

    /// Inlined into the loops of objects and arrays, which saves a call for each scalar.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn value(&mut self, depth: usize) -> Result<(), TranscodeError> {
        match self.peek() {
            Some(b'"') => {
                let (_, _) = self.string()?;
                Ok(())
            }
            Some(b'{') => self.object(depth + 1),
            Some(b'[') => self.array(depth + 1),
            Some(b'-' | b'0'..=b'9') => self.number(),
            Some(b't') => {
                self.literal(b"true").map(|()| msgpack::write_boolean(true, &mut self.out))
            }
            Some(b'f') => {
                self.literal(b"false").map(|()| msgpack::write_boolean(false, &mut self.out))
            }
            Some(b'n') => self.literal(b"null").map(|()| msgpack::write_null(&mut self.out)),
            _ => Err(self.unexpected("a value")),
        }
    }

    fn literal(&mut self, word: &[u8]) -> Result<(), TranscodeError> {
        if self.text.get(self.at..self.at + word.len()) != Some(word) {
            return Err(self.error("expected true, false or null"));
        }
        self.at += word.len();
        Ok(())
    }

    fn check_depth(&self, depth: usize) -> Result<(), TranscodeError> {
        if depth > DOCUMENT_DEPTH_MAX {
            return Err(self.error(&format!("nested more than {DOCUMENT_DEPTH_MAX} levels deep")));
        }
        Ok(())
    }

    #[inline(never)]
    fn object(&mut self, depth: usize) -> Result<(), TranscodeError> {
        self.check_depth(depth)?;
        self.at += 1;
        let header = self.out.len();
        self.out.push(0);
        let keys_from = self.keys.len();
        let mut count = 0;
        self.skip_space();
        if self.peek() == Some(b'}') {
            self.at += 1;
        } else {
            self.keys.reserve(KEYS_COMPARED_MAX);
            loop {
                self.skip_space();
                if self.peek() != Some(b'"') {
                    return Err(self.unexpected("a key in double quotes"));
                }
                self.key(keys_from)?;
                if depth == 1 {
                    self.check_variable(count)?;
                }
                self.skip_space();
                if self.peek() != Some(b':') {
                    return Err(self.unexpected("':'"));
                }
                self.at += 1;
                self.skip_space();
                self.value(depth)?;
                count += 1;
                self.skip_space();
                match self.peek() {
                    Some(b',') => self.at += 1,
                    Some(b'}') => {
                        self.at += 1;
                        break;
                    }
                    _ => return Err(self.unexpected("',' or '}'")),
                }
            }
        }
        if count > KEYS_COMPARED_MAX {
            self.check_keys_sorted(keys_from)?;
        }
        self.keys.truncate(keys_from);
        msgpack::fill_map(header, count, &mut self.out);
        Ok(())
    }

    /// A name in the document itself becomes a variable: a row of the engine's state under this name.
    fn check_variable(&self, before: usize) -> Result<(), TranscodeError> {
        if before >= VARIABLES_MAX {
            return Err(self.error(&format!(
                "more than {VARIABLES_MAX} variables at once; put them into one object or list"
            )));
        }
        let length = self.keys.last().map_or(0, |(_, length)| *length as usize);
        if length > NAME_BYTES_MAX {
            return Err(self.error(&format!(
                "the name of a variable has {length} bytes, at most {NAME_BYTES_MAX} are allowed"
            )));
        }
        Ok(())
    }

    fn key(&mut self, keys_from: usize) -> Result<(), TranscodeError> {
        let (start, length) = self.string()?;
        let open = self.keys.get(keys_from..).unwrap_or_default();
        if open.len() < KEYS_COMPARED_MAX {
            let new = self.out.get(start..start + length).unwrap_or_default();
            for (other, other_length) in open {
                let (other, other_length) = (*other as usize, *other_length as usize);
                // The last byte tells most keys apart, without a call of `memcmp`.
                if other_length == length
                    && let Some(other) = self.out.get(other..other + length)
                    && other.last() == new.last()
                    && other == new
                {
                    let name = String::from_utf8_lossy(new).into_owned();
                    return Err(self.error(&format!("the key '{name}' occurs twice in one object")));
                }
            }
        }
        // A document is part of a request, so both fit.
        self.keys.push((start as u32, length as u32));
        Ok(())
    }

    fn check_keys_sorted(&mut self, keys_from: usize) -> Result<(), TranscodeError> {
        let Some(open) = self.keys.get(keys_from..) else { return Ok(()) };
        let mut names: Vec<&[u8]> = open
            .iter()
            .map(|(start, length)| {
                self.out.get(*start as usize..(*start + *length) as usize).unwrap_or_default()
            })
            .collect();
        names.sort_unstable();
        let twice = names.windows(2).find(|pair| pair.first() == pair.last());
        match twice.and_then(|pair| pair.first()) {
            Some(name) => {
                let name = String::from_utf8_lossy(name).into_owned();
                Err(self.error(&format!("the key '{name}' occurs twice in one object")))
            }
            None => Ok(()),
        }
    }

    #[inline(never)]
    fn array(&mut self, depth: usize) -> Result<(), TranscodeError> {
        self.check_depth(depth)?;
        self.at += 1;
        let header = self.out.len();
        self.out.push(0);
        let mut count = 0;
        self.skip_space();
        if self.peek() == Some(b']') {
            self.at += 1;
        } else {
            loop {
                self.skip_space();
                self.value(depth)?;
                count += 1;
                self.skip_space();
                match self.peek() {
                    Some(b',') => self.at += 1,
                    Some(b']') => {
                        self.at += 1;
                        break;
                    }
                    _ => return Err(self.unexpected("',' or ']'")),
                }
            }
        }
        msgpack::fill_array(header, count, &mut self.out);
        Ok(())
    }

    /// Reads a string and writes it; gives start and length of its bytes in the output.
    fn string(&mut self) -> Result<(usize, usize), TranscodeError> {
        self.at += 1;
        let start = self.at;
        self.skip_plain();
        if self.peek() != Some(b'"') {
            return self.escaped_string(start);
        }
        let length = self.at - start;
        self.at += 1;
        msgpack::write_text_length(length, &mut self.out);
        let (written, rest) = (self.out.len(), &self.text[start..]);
        match rest.first_chunk::<BLOCK_BYTES>() {
            Some(block) if length <= BLOCK_BYTES => {
                self.out.extend_from_slice(block);
                self.out.truncate(written + length);
            }
            _ => self.out.extend_from_slice(&rest[..length]),
        }
        Ok((written, length))
    }

    /// Continues a string whose bytes from `start` up to here need no escapes.
    #[inline(never)]
    fn escaped_string(&mut self, start: usize) -> Result<(usize, usize), TranscodeError> {
        self.scratch.clear();
        self.scratch.extend_from_slice(&self.text[start..self.at]);
        loop {
            match self.peek() {
                Some(b'"') => {
                    self.at += 1;
                    break;
                }
                Some(b'\\') => self.escape()?,
                Some(byte) if byte < 0x20 => {
                    return Err(self.error("a control character in a string must be escaped"));
                }
                Some(_) => {
                    let from = self.at;
                    self.skip_plain();
                    self.scratch.extend_from_slice(&self.text[from..self.at]);
                }
                None => return Err(self.error("unterminated string")),
            }
        }
        msgpack::write_text_length(self.scratch.len(), &mut self.out);
        let written = self.out.len();
        self.out.extend_from_slice(&self.scratch);
        Ok((written, self.scratch.len()))
    }

    /// Moves over bytes that a string may hold as they are.
    #[inline(always)]
    fn skip_plain(&mut self) {
        self.at += super::plain_length(self.text.get(self.at..).unwrap_or_default());
    }

    fn escape(&mut self) -> Result<(), TranscodeError> {
        self.at += 1;
        let plain = match self.peek() {
            Some(b'"') => b'"',
            Some(b'\\') => b'\\',
            Some(b'/') => b'/',
            Some(b'b') => 0x08,
            Some(b'f') => 0x0c,
            Some(b'n') => b'\n',
            Some(b'r') => b'\r',
            Some(b't') => b'\t',
            Some(b'u') => {
                self.at += 1;
                let symbol = self.unicode_escape()?;
                let mut bytes = [0; 4];
                self.scratch.extend_from_slice(symbol.encode_utf8(&mut bytes).as_bytes());
                return Ok(());
            }
            _ => return Err(self.error("unknown escape in a string")),
        };
        self.at += 1;
        self.scratch.push(plain);
        Ok(())
    }

    fn unicode_escape(&mut self) -> Result<char, TranscodeError> {
        let first = self.hex4()?;
        let code = match first {
            0xd800..=0xdbff => {
                if self.text.get(self.at..self.at + 2) != Some(b"\\u".as_slice()) {
                    return Err(self.error("unpaired surrogate in a string"));
                }
                self.at += 2;
                let second = self.hex4()?;
                if !(0xdc00..=0xdfff).contains(&second) {
                    return Err(self.error("unpaired surrogate in a string"));
                }
                0x10000 + ((first - 0xd800) << 10) + (second - 0xdc00)
            }
            other => other,
        };
        char::from_u32(code).ok_or_else(|| self.error("unpaired surrogate in a string"))
    }

    fn hex4(&mut self) -> Result<u32, TranscodeError> {
        let digits = self.text.get(self.at..self.at + 4).unwrap_or_default();
        let mut value = 0;
        for digit in digits {
            let Some(digit) = (*digit as char).to_digit(16) else {
                return Err(self.error("\\u needs four hexadecimal digits"));
            };
            value = value * 16 + digit;
        }
        if digits.len() < 4 {
            return Err(self.error("\\u needs four hexadecimal digits"));
        }
        self.at += 4;
        Ok(value)
    }

    fn digits(&mut self) -> usize {
        let from = self.at;
        while let Some(b'0'..=b'9') = self.peek() {
            self.at += 1;
        }
        self.at - from
    }

    fn number(&mut self) -> Result<(), TranscodeError> {
        let start = self.at;
        let negative = self.peek() == Some(b'-');
        if negative {
            self.at += 1;
        }
        let leading_zero = self.peek() == Some(b'0');
        let whole = self.digits();
        if whole == 0 || (leading_zero && whole > 1) {
            return Err(self.error("not a JSON number"));
        }
        let mut integer = true;
        if self.peek() == Some(b'.') {
            self.at += 1;
            integer = false;
            if self.digits() == 0 {
                return Err(self.error("not a JSON number"));
            }
        }
        if let Some(b'e' | b'E') = self.peek() {
            self.at += 1;
            integer = false;
            if let Some(b'+' | b'-') = self.peek() {
                self.at += 1;
            }
            if self.digits() == 0 {
                return Err(self.error("not a JSON number"));
            }
        }
        if integer && whole <= SMALL_INTEGER_DIGITS {
            let digits = self.text[self.at - whole..self.at].iter();
            let value = digits.fold(0_i64, |value, digit| value * 10 + i64::from(digit - b'0'));
            msgpack::write_integer(if negative { -value } else { value }, &mut self.out);
            return Ok(());
        }
        // Only ASCII digits and signs were read.
        let text = std::str::from_utf8(&self.text[start..self.at]).unwrap_or_default();
        if integer && !negative {
            if let Ok(value) = text.parse::<u64>() {
                msgpack::write_unsigned(value, &mut self.out);
                return Ok(());
            }
        } else if integer && let Ok(value) = text.parse::<i64>() {
            msgpack::write_integer(value, &mut self.out);
            return Ok(());
        }
        match text.parse::<f64>() {
            Ok(value) if value.is_finite() && msgpack::loses_digits(text, value) => {
                Err(self.error("the number would lose precision; send it as a string"))
            }
            Ok(value) if value.is_finite() => {
                msgpack::write_float(value, &mut self.out);
                Ok(())
            }
            _ => Err(self.error("the number is too large")),
        }
    }
}
