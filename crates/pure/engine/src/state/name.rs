//! The name of a variable as part of a table's key.

use std::cmp::Ordering;
use std::ops::Deref;

use compact_str::CompactString;

/// Ordered like a `str`. It needs no allocation up to 24 bytes, and no call of `memcmp`: a lookup compares a dozen names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Name(CompactString);

impl Name {
    pub(crate) fn new(text: &str) -> Self {
        Self(CompactString::new(text))
    }
}

impl From<String> for Name {
    fn from(text: String) -> Self {
        Self(text.into())
    }
}

impl Deref for Name {
    type Target = str;

    #[inline]
    fn deref(&self) -> &str {
        &self.0
    }
}

impl Ord for Name {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        let (mut one, mut other) = (self.as_bytes(), other.as_bytes());
        while let (Some((word, rest)), Some((other_word, other_rest))) =
            (one.split_first_chunk(), other.split_first_chunk())
        {
            let (word, other_word) = (u64::from_be_bytes(*word), u64::from_be_bytes(*other_word));
            if word != other_word {
                return word.cmp(&other_word);
            }
            (one, other) = (rest, other_rest);
        }
        one.iter().cmp(other)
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
    fn names_are_ordered_like_texts() {
        let stems = [
            "",
            "a",
            "amount_",
            "amount_e",
            "amount_eur_total",
            "b",
            "a name of more than 24 bytes",
        ];
        let ends = ["", "\0", "1", "2", "é", "10000000", "00000001"];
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
