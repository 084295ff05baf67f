//! The encoding that an XML file declares in its first line.

use encoding_rs::{Encoding, UTF_8};

use crate::unreadable::Unreadable;

/// Bytes in which a declaration ends, if there is one.
const DECLARATION_BYTES_MAX: usize = 512;

/// `encoding="..."` of an XML declaration.
pub(crate) struct Declaration<'a> {
    /// As it stands in the file.
    name: &'a str,
}

impl<'a> Declaration<'a> {
    /// What the file declares, if it does. All encodings but UTF-16 have the ASCII characters of a
    /// declaration in common.
    pub(crate) fn of(bytes: &'a [u8]) -> Option<Declaration<'a>> {
        let head = bytes.get(..DECLARATION_BYTES_MAX).unwrap_or(bytes);
        let head = head.strip_prefix(b"<?xml")?;
        let end = head.windows(2).position(|window| window == b"?>")?;
        let declaration = std::str::from_utf8(head.get(..end)?).ok()?;
        let (_, value) = declaration.split_once("encoding")?;
        let value = value.trim_start().strip_prefix('=')?.trim_start();
        let quote = value.chars().next().filter(|quote| matches!(quote, '"' | '\''))?;
        let name = value.get(1..)?.split(quote).next()?;
        Some(Declaration { name: name.trim() })
    }

    /// The encoding of this name. ASCII is a part of UTF-8.
    pub(crate) fn encoding(&self) -> Result<&'static Encoding, Unreadable> {
        if ["us-ascii", "ascii"].iter().any(|ascii| self.name.eq_ignore_ascii_case(ascii)) {
            return Ok(UTF_8);
        }
        Encoding::for_label_no_replacement(self.name.as_bytes()).ok_or_else(|| {
            Unreadable::of_file(format!(
                "the file declares the encoding `{}`, which is not known here; save it as UTF-8 and declare that",
                self.name
            ))
        })
    }

    /// The bytes are something else than is declared: what they are, and what to do.
    pub(crate) fn not_true(&self, found: &str) -> Unreadable {
        let name = self.name;
        Unreadable::of_file(format!(
            "the file declares the encoding `{name}`, but its bytes {found}"
        ))
    }
}
