//! Encoding detection and decoding for files and requests.
//!
//! Editors, spreadsheets and shells save text as UTF-16, with a byte-order mark, or in a legacy
//! code page. Everything that reads a file or a request from outside decodes it here
//! (`docs/adr/0015-texts-in-a-crate.md`).
//!
//! [`xml`] detects the encoding from the bytes, then uses the XML declaration if the bytes agree
//! with it. [`plain`] is for JSON, YAML and lines, which declare nothing, and uses the bytes alone.
//! Ambiguous input is rejected with the line and the remedy. Callers that store a file store its
//! bytes, not the decoded text.
//!
//! This crate never guesses an encoding, does no IO, and does not interpret the text.
#![forbid(unsafe_code)]
#![deny(clippy::indexing_slicing)]
#![cfg_attr(test, allow(clippy::indexing_slicing))]

mod declaration;
mod format;
pub mod markup;
pub mod spaces;
mod unreadable;

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

use declaration::Declaration;
pub use unreadable::Unreadable;

/// The text of an XML file, without its byte-order mark: by the mark, else by what it declares, else
/// as UTF-8.
///
/// # Errors
/// When the file is empty or something else than XML, declares what is not true, or is in no known encoding.
pub fn xml(bytes: &[u8]) -> Result<Cow<'_, str>, Unreadable> {
    let text = decoded_xml(bytes)?;
    if spaces::is_blank(&text) {
        let reason = "this is an empty file, not XML; save or export the model again";
        return Err(Unreadable::of_file(reason));
    }
    Ok(text)
}

fn decoded_xml(bytes: &[u8]) -> Result<Cow<'_, str>, Unreadable> {
    if let Some(found) = format::other_than_xml(bytes) {
        return Err(Unreadable::of_file(format!("this is {found}, not XML")));
    }
    // Marks and zeros are certain, whatever is declared: shells and libraries write texts without looking.
    if let Some((unicode, text)) = unicode_of(bytes)? {
        return decoded(text, unicode);
    }
    let Some(declared) = Declaration::of(bytes) else { return utf_8(bytes) };
    let encoding = declared.encoding()?;
    if encoding == UTF_8 || encoding == UTF_16LE || encoding == UTF_16BE {
        return utf_8(bytes);
    }
    // Texts in a code page of single bytes hardly ever look like UTF-8.
    let is_utf_8 =
        encoding.is_single_byte() && !bytes.is_ascii() && std::str::from_utf8(bytes).is_ok();
    if is_utf_8 {
        return Err(declared.not_true("are UTF-8; write encoding=\"UTF-8\" into its first line"));
    }
    encoding
        .decode_without_bom_handling_and_without_replacement(bytes)
        .ok_or_else(|| declared.not_true("are not that; save it as UTF-8 and declare that"))
}

/// The text of a file or request that declares no encoding, without its byte-order mark: by the mark,
/// else as UTF-8.
///
/// # Errors
/// When it is no text, or in another encoding.
pub fn plain(bytes: &[u8]) -> Result<Cow<'_, str>, Unreadable> {
    if let Some(found) = format::no_text(bytes) {
        return Err(Unreadable::of_file(format!("this is {found}, not text")));
    }
    match unicode_of(bytes)? {
        Some((unicode, text)) => decoded(text, unicode),
        None => utf_8(bytes),
    }
}

/// The encoding that a byte-order mark names, or that zeros between ASCII characters show, and the
/// bytes behind the mark.
fn unicode_of(bytes: &[u8]) -> Result<Option<(&'static Encoding, &[u8])>, Unreadable> {
    let utf_32 = matches!(
        bytes,
        [0xff, 0xfe, 0, 0, ..]
            | [0, 0, 0xfe, 0xff, ..]
            | [1..=0x7f, 0, 0, 0, ..]
            | [0, 0, 0, 1..=0x7f, ..]
    );
    if utf_32 {
        return Err(Unreadable::of_file("the file is UTF-32; save it as UTF-8"));
    }
    if let Some((encoding, length)) = Encoding::for_bom(bytes) {
        return Ok(Some((encoding, bytes.get(length..).unwrap_or_default())));
    }
    Ok(match bytes {
        [1..=0x7f, 0, ..] => Some((UTF_16LE, bytes)),
        [0, 1..=0x7f, ..] => Some((UTF_16BE, bytes)),
        _ => None,
    })
}

fn decoded<'a>(bytes: &'a [u8], unicode: &'static Encoding) -> Result<Cow<'a, str>, Unreadable> {
    if unicode == UTF_8 {
        return utf_8(bytes);
    }
    unicode.decode_without_bom_handling_and_without_replacement(bytes).ok_or_else(|| {
        let name = unicode.name();
        Unreadable::of_file(format!("the file is damaged {name}; save it again, as UTF-8"))
    })
}

fn utf_8(bytes: &[u8]) -> Result<Cow<'_, str>, Unreadable> {
    std::str::from_utf8(bytes).map(Cow::Borrowed).map_err(|error| {
        let at = error.valid_up_to();
        let before = bytes.get(..at).unwrap_or_default();
        let line = 1 + before.iter().filter(|byte| **byte == b'\n').count();
        Unreadable {
            line: u32::try_from(line).unwrap_or(u32::MAX),
            reason: format!(
                "the text is not UTF-8 (byte {}), but perhaps in a code page such as Windows-1252; save it as UTF-8",
                at + 1
            ),
        }
    })
}

#[cfg(test)]
mod tests;
