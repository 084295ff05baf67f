//! A short text as part of a table's key: the name of a variable, or a job type.

use std::cmp::Ordering;
use std::fmt;
use std::ops::Deref;

use compact_str::CompactString;

/// Bytes of a name that are compared as integers.
const PREFIX_BYTES: usize = 16;

/// Ordered like a `str`. It needs no allocation up to 24 bytes, and seldom a call of `memcmp`: a lookup compares a dozen
/// names.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Name {
    /// The first bytes, big-endian and padded with zeros. A `u128` would be aligned to 16 bytes.
    prefix: (u64, u64),
    text: CompactString,
}

/// The first eight bytes, big-endian and padded with zeros. It reads them in place: a load from a padded copy would stall
/// until the copy is complete.
#[inline]
fn first_word(bytes: &[u8]) -> u64 {
    if let Some(word) = bytes.first_chunk::<8>() {
        return u64::from_be_bytes(*word);
    }
    if let (Some(head), Some(tail)) = (bytes.first_chunk::<4>(), bytes.last_chunk::<4>()) {
        // They overlap.
        let (head, tail) = (u32::from_be_bytes(*head), u32::from_be_bytes(*tail));
        return (u64::from(head) << 32) | (u64::from(tail) << (64 - 8 * bytes.len()));
    }
    bytes.iter().zip([56, 48, 40]).fold(0, |word, (byte, shift)| word | (u64::from(*byte) << shift))
}

impl Name {
    #[inline]
    pub(crate) fn new(text: &str) -> Self {
        let bytes = text.as_bytes();
        let prefix = (first_word(bytes), first_word(bytes.get(8..).unwrap_or_default()));
        Self { prefix, text: CompactString::new(text) }
    }

    /// The order of two names with the same prefix.
    fn cmp_rest(&self, other: &Self) -> Ordering {
        if self.len().min(other.len()) <= PREFIX_BYTES {
            self.len().cmp(&other.len())
        } else {
            self.text.cmp(&other.text)
        }
    }
}

impl Deref for Name {
    type Target = str;

    #[inline]
    fn deref(&self) -> &str {
        &self.text
    }
}

impl fmt::Debug for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.text, f)
    }
}

impl Ord for Name {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        self.prefix.cmp(&other.prefix).then_with(|| self.cmp_rest(other))
    }
}

impl PartialOrd for Name {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[cfg(test)]
mod tests {
    use super::Name;

    #[test]
    fn a_prefix_has_the_first_bytes() {
        for length in 0..=18 {
            let text = &"abcdefghijklmnopqr"[..length];
            let padded: Vec<u8> = text.bytes().chain([0; 16]).take(16).collect();
            let (high, low) = Name::new(text).prefix;
            assert_eq!([high.to_be_bytes(), low.to_be_bytes()].concat(), padded);
        }
    }

    #[test]
    fn names_are_ordered_like_texts() {
        let stems = [
            "",
            "a",
            "amount_",
            "amount_e",
            "amount_eur_tota",
            "amount_eur_total",
            "b",
            "a name of more than 24 bytes",
        ];
        let ends = ["", "\0", "\0\0", "\x001", "1", "2", "é", "10000000", "00000001"];
        let texts: Vec<String> =
            stems.iter().flat_map(|stem| ends.map(|end| format!("{stem}{end}"))).collect();
        for one in &texts {
            for other in &texts {
                assert_eq!(
                    Name::new(one).cmp(&Name::new(other)),
                    one.cmp(other),
                    "{one:?} {other:?}"
                );
            }
        }
    }
}
