//! The length of a document as JSON, without writing it. The engine decides what fits a response, and the gateway writes it.

use std::fmt::{self, Write};

use skep_feel::msgpack::{self, Head};

/// An upper bound of [`json_length`] for an intact document, without reading it. The longest JSON of one byte has six:
/// an escaped control character, or `false` with its comma.
pub(crate) fn json_length_max(document: &[u8]) -> usize {
    2 + 6 * document.len()
}

/// Length of the JSON text of a MessagePack document, in bytes; no bytes at all stand for an empty object.
///
/// One walk over the bytes: punctuation depends on the number of entries alone, so that nesting need
/// not be followed. What is damaged counts as far as it can be read.
#[must_use]
pub fn json_length(document: &[u8]) -> usize {
    let mut length = if document.is_empty() { 2 } else { 0 };
    let mut at = 0;
    while let Ok((head, next)) = msgpack::head(document, at) {
        let rest = document.get(next..).unwrap_or_default();
        let contents = |length: usize| rest.get(..length).unwrap_or(rest);
        at = next;
        length += match head {
            Head::Null => 4,
            Head::Boolean(value) => 5 - usize::from(value),
            Head::Signed(value) => signed(value),
            Head::Unsigned(value) => digits(value),
            Head::Float(value) => float(value),
            Head::Text(length) => {
                at = at.saturating_add(length);
                text_length(contents(length))
            }
            // Base64.
            Head::Binary(length) => {
                at = at.saturating_add(length);
                contents(length).len().div_ceil(3) * 4 + 2
            }
            // No document has one, and no JSON.
            Head::Extension(length) => {
                at = at.saturating_add(length);
                4
            }
            Head::Array(count) => list(count),
            Head::Map(count) => map(count),
        };
    }
    length
}

/// Length of a text as a JSON string with its quotes, in bytes.
pub(super) fn text_length(text: &[u8]) -> usize {
    if msgpack::plain_length(text) == text.len() {
        return text.len() + 2;
    }
    let added = |byte: &u8| match byte {
        b'"' | b'\\' | b'\n' | b'\r' | b'\t' | 0x08 | 0x0c => 1,
        0..0x20 => 5,
        _ => 0,
    };
    text.len() + 2 + text.iter().map(added).sum::<usize>()
}

fn digits(number: u64) -> usize {
    number.checked_ilog10().map_or(1, |zeros| zeros as usize + 1)
}

fn signed(number: i64) -> usize {
    usize::from(number < 0) + digits(number.unsigned_abs())
}

/// Brackets and commas.
fn list(entries: usize) -> usize {
    entries.saturating_sub(1).saturating_add(2)
}

/// Braces, commas and colons.
fn map(entries: usize) -> usize {
    list(entries).saturating_add(entries)
}

fn float(number: f64) -> usize {
    /// Counts what is written to it.
    struct Counted(usize);

    impl Write for Counted {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            self.0 += text.len();
            Ok(())
        }
    }

    if !number.is_finite() {
        return 4;
    }
    let mut counted = Counted(0);
    // The counter never fails.
    let _ = write!(counted, "{number:?}");
    counted.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_value_has_the_length_of_its_text() {
        for (document, text) in [
            (&[][..], "{}"),
            (&[0x80], "{}"),
            (&[0x90], "[]"),
            (
                &[0x83, 0xa1, b'a', 0x7f, 0xa1, b'b', 0xc0, 0xa1, b'c', 0xc2],
                r#"{"a":127,"b":null,"c":false}"#,
            ),
            (&[0x93, 0xc3, 0xe0, 0x91, 0x00], "[true,-32,[0]]"),
            (&[0xcd, 0xff, 0xff], "65535"),
            (&[0xd1, 0x80, 0x00], "-32768"),
            (&[0xd3, 0x80, 0, 0, 0, 0, 0, 0, 0], "-9223372036854775808"),
            (&[0xcf, 255, 255, 255, 255, 255, 255, 255, 255], "18446744073709551615"),
            (&[0xcb, 0x3f, 0xf8, 0, 0, 0, 0, 0, 0], "1.5"),
            (&[0xca, 0x7f, 0x80, 0, 0], "null"),
            (&[0xc4, 4, 1, 2, 3, 4], r#""AQIDBA==""#),
            (&[0xa4, b'"', b'\n', 0x01, b'x'], r#""\"\n\u0001x""#),
            (&[0xd9, 2, 0xc3, 0xa4], "\"ä\""),
        ] {
            assert_eq!(json_length(document), text.len(), "{text}");
            assert!(json_length_max(document) >= text.len(), "{text}");
        }
        for densest in [0x01, 0xc2] {
            let head: &[u8] = if densest == 0x01 { &[0xda, 1, 0] } else { &[0xdc, 1, 0] };
            let document = [head, &[densest; 256]].concat();
            assert!((6 * 256..=json_length_max(&document)).contains(&json_length(&document)));
        }
    }

    #[test]
    fn damaged_bytes_end_the_walk() {
        assert_eq!(json_length(&[0xdb, 255, 255, 255, 255, b'a']), 3);
        assert!(json_length(&[0xdf, 255, 255, 255, 255]) > 1 << 32);
    }
}
