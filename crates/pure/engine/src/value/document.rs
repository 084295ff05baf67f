//! Variable documents: MessagePack maps as raw bytes, taken apart without decoding their values.

use std::ops::Range;

use bytes::{Buf, Bytes};
use skep_feel::msgpack::{self, Head};
use skep_protocol::limits::{NAME_BYTES_MAX, VARIABLES_MAX};

/// Deepest nesting of a value, in levels. The gateway can send no deeper one to a worker.
pub(crate) const DEPTH_MAX: u16 = 200;

/// Name and value of each entry, in order; `None` when the bytes are not one map with text keys.
pub(crate) fn entries(document: &Bytes) -> Option<Vec<(String, Bytes)>> {
    entries_where(document, |_, _| true)
}

/// The same without the entries whose name and value `is_wanted` refuses. It must refuse only names that are UTF-8.
pub(crate) fn entries_where(
    document: &Bytes,
    mut is_wanted: impl FnMut(&[u8], &[u8]) -> bool,
) -> Option<Vec<(String, Bytes)>> {
    let (mut entries, capacity) = (Vec::new(), count(document).min(1024));
    each(document, |name, value| {
        if is_wanted(name, document.get(value.clone())?) {
            if entries.is_empty() {
                entries.reserve_exact(capacity);
            }
            entries.push((str::from_utf8(name).ok()?.to_owned(), document.slice(value)));
        }
        Some(())
    })?;
    Some(entries)
}

/// The number of entries that a document claims to have.
pub(crate) fn count(document: &[u8]) -> usize {
    map(document).map_or(0, |(count, _)| count)
}

/// Whether [`entries`] takes the bytes apart.
pub(crate) fn is_valid(document: &[u8]) -> bool {
    each(document, |name, _| (name.is_ascii() || str::from_utf8(name).is_ok()).then_some(()))
        .is_some()
}

/// Visits the unchecked name and the value of each entry, until `visit` returns `None`.
fn each(document: &[u8], mut visit: impl FnMut(&[u8], Range<usize>) -> Option<()>) -> Option<()> {
    if document.is_empty() {
        return Some(());
    }
    let (count, mut at) = map(document)?;
    for _ in 0..count {
        let (name, start) = name_at(document, at)?;
        at = msgpack::skip_within(document, start, DEPTH_MAX).ok()?;
        visit(name, start..at)?;
    }
    (at == document.len()).then_some(())
}

/// The name of the entry at `at`, and where its value begins.
#[inline(always)]
fn name_at(document: &[u8], at: usize) -> Option<(&[u8], usize)> {
    let Ok((Head::Text(length), start)) = msgpack::head(document, at) else { return None };
    let end = start.checked_add(length)?;
    Some((document.get(start..end)?, end))
}

/// The rejection reason for a client's variables, if any: each costs a record and a state row. Reads at most the
/// allowed number of variables.
pub(crate) fn refusal(document: &[u8]) -> Option<String> {
    // A document that is not a map is rejected when it is parsed.
    let (count, mut at) = map(document)?;
    if count > VARIABLES_MAX {
        return Some(format!(
            "Expected at most {VARIABLES_MAX} variables at once, but there are {count}. Put them into one object or list"
        ));
    }
    for _ in 0..count {
        if document.len().saturating_sub(at) <= NAME_BYTES_MAX {
            // The rest has no room for a name that is too long.
            break;
        }
        let (name, value) = name_at(document, at)?;
        let length = name.len();
        if length > NAME_BYTES_MAX {
            return Some(format!(
                "Expected the name of a variable to have at most {NAME_BYTES_MAX} bytes, but one has {length}"
            ));
        }
        at = msgpack::skip(document, value).ok()?;
    }
    None
}

/// Whether a value nests more deeply than a variable may.
pub(crate) fn is_too_deep(value: &[u8]) -> bool {
    msgpack::skip_within(value, 0, DEPTH_MAX).is_err()
}

/// The number of entries of a map, and where they begin.
fn map(document: &[u8]) -> Option<(usize, usize)> {
    match msgpack::head(document, 0) {
        Ok((Head::Map(count), at)) => Some((count, at)),
        _ => None,
    }
}

/// An upper bound of the bytes of an entry.
#[inline]
pub(crate) fn entry_bytes_max(name: &str, value: &[u8]) -> usize {
    msgpack::LENGTH_BYTES_MAX + name.len() + value.len()
}

/// Builds a document from names and encoded values.
pub(crate) fn build<N: AsRef<str>, V: AsRef<[u8]>>(entries: &[(N, V)]) -> Bytes {
    let bytes: usize =
        entries.iter().map(|(name, value)| entry_bytes_max(name.as_ref(), value.as_ref())).sum();
    let mut out = Vec::with_capacity(msgpack::LENGTH_BYTES_MAX + bytes);
    msgpack::write_map(entries.len(), &mut out);
    for (name, value) in entries {
        msgpack::write_text(name.as_ref(), &mut out);
        out.extend_from_slice(value.as_ref());
    }
    out.into()
}

/// Builds a document whose size is not known in advance.
pub(crate) struct Builder {
    out: Vec<u8>,
    count: usize,
}

impl Builder {
    /// Bytes that most documents stay below.
    const USUAL_BYTES: usize = 1024;

    /// With room for the longest head, and for so many bytes of entries.
    pub(crate) fn with_capacity(bytes: usize) -> Self {
        // `finish` writes the head behind the entries first.
        let bytes = bytes + 2 * msgpack::LENGTH_BYTES_MAX;
        let mut out = Vec::with_capacity(bytes.max(Self::USUAL_BYTES));
        out.extend_from_slice(&[0; msgpack::LENGTH_BYTES_MAX]);
        Self { out, count: 0 }
    }

    #[inline]
    pub(crate) fn add(&mut self, name: &str, value: &[u8]) {
        let bytes = entry_bytes_max(name, value);
        if bytes > self.out.capacity() - self.out.len() {
            // An exact fit would be copied again for the next variable.
            self.out.reserve(bytes + Self::USUAL_BYTES);
        }
        msgpack::write_text(name, &mut self.out);
        self.out.extend_from_slice(value);
        self.count += 1;
    }

    /// Puts the head right in front of the entries, which do not move.
    pub(crate) fn finish(mut self) -> Bytes {
        let end = self.out.len();
        msgpack::write_map(self.count, &mut self.out);
        let start = msgpack::LENGTH_BYTES_MAX - (self.out.len() - end);
        self.out.copy_within(end.., start);
        self.out.truncate(end);
        let mut document = Bytes::from(self.out);
        document.advance(start);
        document
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn documents_come_apart_and_together() {
        let values: Vec<(&str, &[u8])> = vec![
            ("a", &[0x01]),
            ("b", &[0x92, 0xc0, 0x81, 0xa1, b'x', 0xcb, 0, 0, 0, 0, 0, 0, 0, 0]),
        ];
        let document = build(&values);
        let entries = entries(&document).unwrap();
        assert_eq!(entries.len(), 2);
        for ((name, value), (expected_name, expected)) in entries.iter().zip(values) {
            assert_eq!((name.as_str(), value.as_ref()), (expected_name, expected));
        }
    }

    #[test]
    fn a_builder_agrees_with_build_whatever_its_capacity() {
        for (count, capacity) in [(0, 0), (15, 0), (16, 5_000), (700, 0), (65_536, 100)] {
            let values = Vec::from_iter((0..count).map(|n| (format!("v{n}"), [0xc3_u8])));
            let mut builder = Builder::with_capacity(capacity);
            for (name, value) in &values {
                builder.add(name, value);
            }
            assert_eq!(builder.finish(), build(&values), "{count}");
        }
    }

    #[test]
    fn values_have_a_depth() {
        let nested = |levels| [vec![0x91; usize::from(levels)], vec![1]].concat();
        assert!(!is_too_deep(&nested(0)));
        assert!(!is_too_deep(&nested(DEPTH_MAX)));
        assert!(is_too_deep(&nested(DEPTH_MAX + 1)));
    }

    #[test]
    fn a_name_is_any_text_up_to_its_limit() {
        assert!(is_valid(&build(&[("größe", [1_u8])])));
        let no_text = Bytes::from_static(b"\x81\xa1\xff\x01");
        assert_eq!((is_valid(&no_text), entries(&no_text)), (false, None));
        for length in [NAME_BYTES_MAX, NAME_BYTES_MAX + 1] {
            let long = "n".repeat(length);
            for names in [["a", long.as_str()], [long.as_str(), "a"]] {
                let document = build(&names.map(|name| (name, [1_u8])));
                assert_eq!(refusal(&document).is_some(), length > NAME_BYTES_MAX);
            }
        }
    }

    #[test]
    fn damaged_documents_are_refused() {
        for bytes in
            [&[0x81][..], &[0x81, 0xa1], &[0x92, 0xc0], &[0x81, 0xa1, b'a', 0xc1], &[0x80, 0x80]]
        {
            assert_eq!(entries(&Bytes::copy_from_slice(bytes)), None, "{bytes:?}");
        }
        let mut deep = vec![0x81, 0xa1, b'a'];
        deep.extend(std::iter::repeat_n(0x91, 100_000));
        assert_eq!(entries(&Bytes::from(deep)), None);
    }
}
