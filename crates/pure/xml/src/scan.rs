//! Limits that are checked before the tree is built.

use crate::limits::{XML_ATTRIBUTES_MAX, XML_DEPTH_MAX, XML_NAMESPACES_MAX};
use crate::report::FileKind;
use crate::violation::Violations;

/// One linear pass over the tags that checks what costs the XML reader more than linear time and
/// what would make recursion deep. It is lenient: what is not well-formed is for the reader to say.
pub(crate) struct Scan<'a> {
    kind: &'a FileKind,
    bytes: &'a [u8],
    at: usize,
    depth: u32,
    namespaces: u32,
}

impl<'a> Scan<'a> {
    pub(crate) fn new(text: &'a str, kind: &'a FileKind) -> Scan<'a> {
        Scan { kind, bytes: text.as_bytes(), at: 0, depth: 0, namespaces: 0 }
    }

    pub(crate) fn run(mut self) -> Result<(), Violations> {
        while let Some(offset) = self.rest().iter().position(|byte| *byte == b'<') {
            self.at += offset;
            let rest = self.rest();
            if rest.starts_with(b"<!--") {
                self.skip_past(b"-->");
            } else if rest.starts_with(b"<![CDATA[") {
                self.skip_past(b"]]>");
            } else if rest.starts_with(b"<?") {
                self.skip_past(b"?>");
            } else if rest.starts_with(b"</") {
                self.depth = self.depth.saturating_sub(1);
                self.skip_past(b">");
            } else {
                self.open_tag()?;
            }
        }
        Ok(())
    }

    fn rest(&self) -> &'a [u8] {
        self.bytes.get(self.at..).unwrap_or_default()
    }

    fn skip_past(&mut self, end: &[u8]) {
        let found = self.rest().windows(end.len()).position(|window| window == end);
        self.at = found.map_or(self.bytes.len(), |offset| self.at + offset + end.len());
    }

    /// Reads `<name a="..." b='...'>`, counting quoted values, which may contain `<` and `>`.
    fn open_tag(&mut self) -> Result<(), Violations> {
        let tag_at = self.at;
        let (mut attributes, mut quote, mut previous) = (0_u32, None, 0_u8);
        for (offset, byte) in self.rest().iter().copied().enumerate().skip(1) {
            match quote {
                Some(open) if open == byte => quote = None,
                Some(_) => {}
                None if byte == b'"' || byte == b'\'' => {
                    quote = Some(byte);
                    attributes += 1;
                }
                None if byte == b'>' => {
                    let closes_itself = previous == b'/';
                    self.at = tag_at + offset + 1;
                    return self.close_open_tag(tag_at, attributes, closes_itself);
                }
                None => {}
            }
            previous = byte;
        }
        self.at = self.bytes.len();
        self.close_open_tag(tag_at, attributes, true)
    }

    fn close_open_tag(
        &mut self,
        tag_at: usize,
        attributes: u32,
        closes_itself: bool,
    ) -> Result<(), Violations> {
        if attributes > XML_ATTRIBUTES_MAX {
            let reason = format!(
                "an XML element has {attributes} attributes, at most {XML_ATTRIBUTES_MAX} are allowed"
            );
            return Err(Violations::of_file(self.line_at(tag_at), reason));
        }
        let tag = self.bytes.get(tag_at..self.at).unwrap_or_default();
        let declared = tag.windows(5).filter(|window| *window == b"xmlns").count();
        self.namespaces =
            self.namespaces.saturating_add(u32::try_from(declared).unwrap_or(u32::MAX));
        if self.namespaces > XML_NAMESPACES_MAX {
            let reason = format!(
                "more than {XML_NAMESPACES_MAX} namespace declarations; declare them once at the root"
            );
            return Err(Violations::of_file(self.line_at(tag_at), reason));
        }
        if !closes_itself {
            self.depth += 1;
        }
        if self.depth > XML_DEPTH_MAX {
            let reason = format!(
                "XML elements are nested more than {XML_DEPTH_MAX} deep; use {} instead of nesting",
                self.kind.instead_of_nesting
            );
            return Err(Violations::of_file(self.line_at(tag_at), reason));
        }
        Ok(())
    }

    fn line_at(&self, at: usize) -> u32 {
        let before = self.bytes.get(..at).unwrap_or_default();
        let lines = before.iter().filter(|byte| **byte == b'\n').count();
        u32::try_from(lines + 1).unwrap_or(u32::MAX)
    }
}
