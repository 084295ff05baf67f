//! Values as searches compare them.

use skep_protocol::{Key, NO_KEY, tenant_or_default};

/// What a field of a row holds. Missing values come first, and differ from everything.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cell<'a> {
    /// Nothing.
    Missing,
    /// A key, a time or another number.
    Number(i64),
    /// A text.
    Text(&'a str),
    /// Several texts: a condition holds for them when it holds for one.
    Texts(&'a [String]),
}

impl<'a> Cell<'a> {
    /// A key; missing when there is none.
    pub fn key(key: Key) -> Self {
        match key {
            NO_KEY => Self::Missing,
            key => Self::Number(key.cast_signed()),
        }
    }

    /// A text; missing when it is empty.
    pub fn text(text: &'a str) -> Self {
        if text.is_empty() { Self::Missing } else { Self::Text(text) }
    }

    /// Texts; missing when there are none.
    pub fn texts(texts: &'a [String]) -> Self {
        if texts.is_empty() { Self::Missing } else { Self::Texts(texts) }
    }

    /// The texts in it.
    pub fn each_text(self) -> impl Iterator<Item = &'a str> {
        let (one, more): (Option<&str>, &[String]) = match self {
            Self::Text(text) => (Some(text), &[]),
            Self::Texts(texts) => (None, texts),
            Self::Missing | Self::Number(_) => (None, &[]),
        };
        one.into_iter().chain(more.iter().map(String::as_str))
    }

    /// A tenant as records name it.
    pub fn tenant(tenant_id: &'a str) -> Self {
        Self::Text(tenant_or_default(tenant_id))
    }
}

/// A value of its own.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct Value {
    /// None when it is missing.
    #[prost(oneof = "Kind", tags = "1, 2")]
    pub kind: Option<Kind>,
}

/// What a [`Value`] may be.
#[derive(Clone, PartialEq, Eq, prost::Oneof)]
pub enum Kind {
    /// A key, a time or another number.
    #[prost(int64, tag = "1")]
    Number(i64),
    /// A text.
    #[prost(string, tag = "2")]
    Text(String),
}

impl Value {
    /// The same, to compare it.
    #[must_use]
    pub fn cell(&self) -> Cell<'_> {
        match &self.kind {
            None => Cell::Missing,
            Some(Kind::Number(number)) => Cell::Number(*number),
            Some(Kind::Text(text)) => Cell::Text(text),
        }
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Self { kind: Some(Kind::Number(number)) }
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self { kind: Some(Kind::Text(text.to_owned())) }
    }
}

impl From<Cell<'_>> for Value {
    fn from(cell: Cell<'_>) -> Self {
        match cell {
            // Nothing is sorted by several texts.
            Cell::Missing | Cell::Texts(_) => Self { kind: None },
            Cell::Number(number) => number.into(),
            Cell::Text(text) => text.into(),
        }
    }
}

/// Whether a text is like a pattern: `*` stands for anything, `?` for one character, and a backslash
/// takes the meaning of the character behind it away.
pub fn is_like(text: &str, pattern: &str) -> bool {
    let (mut text, mut pattern) = (text, pattern);
    // Where to go on when what follows the last star does not fit: one character later.
    let mut star: Option<(&str, &str)> = None;
    loop {
        let mut pattern_rest = pattern.chars();
        let mut text_rest = text.chars();
        let fits = match pattern_rest.next() {
            Some('*') => {
                pattern = pattern_rest.as_str();
                star = Some((text, pattern));
                continue;
            }
            Some('?') => text_rest.next().is_some(),
            Some('\\') => {
                let wanted = pattern_rest.next().unwrap_or('\\');
                text_rest.next() == Some(wanted)
            }
            Some(wanted) => text_rest.next() == Some(wanted),
            None if text.is_empty() => return true,
            None => false,
        };
        if fits {
            (text, pattern) = (text_rest.as_str(), pattern_rest.as_str());
            continue;
        }
        let Some((from, behind)) = star else { return false };
        let mut later = from.chars();
        if later.next().is_none() {
            return false;
        }
        (text, pattern) = (later.as_str(), behind);
        star = Some((text, pattern));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_stand_for_what_they_say() {
        for (text, pattern, like) in [
            ("", "", true),
            ("", "*", true),
            ("", "?", false),
            ("pay", "pay", true),
            ("pay", "p", false),
            ("pay", "p*", true),
            ("pay", "*y", true),
            ("pay", "?a?", true),
            ("pay", "??", false),
            ("a*b", r"a\*b", true),
            ("axb", r"a\*b", false),
            (r"a\", r"a\\", true),
            (r"a\", r"a\", true),
            ("aaab", "*aab", true),
            ("abcabd", "*ab?", true),
            ("zähler", "z?hler", true),
            ("one two three", "*two*", true),
            ("one two three", "*two", false),
        ] {
            assert_eq!(is_like(text, pattern), like, "{text:?} like {pattern:?}");
        }
    }

    #[test]
    fn missing_comes_before_every_value() {
        assert!(Cell::Missing < Cell::Number(i64::MIN));
        assert!(Cell::Missing < Cell::Text(""));
        assert_eq!(Value::from(Cell::Missing).cell(), Cell::Missing);
    }
}
