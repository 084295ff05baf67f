//! Request validation that all transports share.

use std::fmt::Display;

use bytes::Bytes;
use skep_protocol::{Key, NO_KEY};
use skep_transcode as transcode;

use crate::error::{GatewayError, Result};
use crate::limits::{
    BUSINESS_ID_CHARS_MAX, EXCERPT_CHARS_MAX, NAME_BYTES_MAX, TAG_CHARS_MAX, TAGS_MAX,
    VARIABLES_MAX,
};

/// The start of a rejected value, for an error message.
pub(crate) fn excerpt(text: &str) -> String {
    match text.char_indices().nth(EXCERPT_CHARS_MAX) {
        Some((end, _)) => format!("{}...", text.get(..end).unwrap_or_default()),
        None => text.to_owned(),
    }
}

/// The error for a value that is not the `expected` one. It quotes the start of the value.
pub(crate) fn mismatch(expected: impl Display, found: &str) -> GatewayError {
    GatewayError::invalid(format!("Expected {expected}, but found '{}'", excerpt(found)))
}

/// An RFC 3339 timestamp in epoch milliseconds.
pub(crate) fn timestamp_ms(expected: impl Display, text: &str) -> Result<i64> {
    text.parse().map(jiff::Timestamp::as_millisecond).map_err(|_| mismatch(expected, text))
}

/// An optional key as the engine has it. Clients send 0 or -1 for none.
pub(crate) fn key(given: i64) -> Key {
    Key::try_from(given).unwrap_or(NO_KEY)
}

/// An optional key that selects something. An invalid one must match nothing; it must not count as absent.
pub(crate) fn selecting_key(given: Option<skep_rest_model::Key>) -> Key {
    given.map_or(NO_KEY, |it| Some(key(it.0)).filter(|it| *it != NO_KEY).unwrap_or(Key::MAX))
}

/// A required name.
pub(crate) fn name(what: &str, value: &str) -> Result<()> {
    if value.trim().is_empty() {
        return Err(GatewayError::invalid(format!("Expected {what}, but it was blank")));
    }
    text(what, value)
}

/// An optional string.
pub(crate) fn text(what: &str, value: &str) -> Result<()> {
    if value.len() > NAME_BYTES_MAX {
        return Err(GatewayError::invalid(format!(
            "Expected {what} of at most {NAME_BYTES_MAX} bytes, but it has {}",
            value.len()
        )));
    }
    Ok(())
}

/// A list of optional strings.
pub(crate) fn texts(what: &str, values: &[String]) -> Result<()> {
    if values.len() > VARIABLES_MAX {
        return Err(GatewayError::invalid(format!(
            "Expected at most {VARIABLES_MAX} entries, each {what}, but found {}",
            values.len()
        )));
    }
    values.iter().try_for_each(|value| text(what, value))
}

/// A number that must be greater than zero.
pub(crate) fn positive(what: &str, value: i64) -> Result<()> {
    if value < 1 {
        return Err(GatewayError::invalid(format!(
            "Expected {what} to be greater than zero, but it was {value}"
        )));
    }
    Ok(())
}

/// Transcodes a JSON object. The empty string means an empty object.
pub(crate) fn document(what: &str, json: &str) -> Result<Bytes> {
    match transcode::document_to_msgpack_or_empty(json) {
        Ok(bytes) => Ok(Bytes::from(bytes)),
        Err(error) => {
            Err(GatewayError::invalid(format!("Expected {what} as a JSON object: {error}")))
        }
    }
}

/// Validates and deduplicates the tags of a process instance.
pub(crate) fn tags(given: &[String]) -> Result<Vec<String>> {
    let mut seen = std::collections::BTreeSet::new();
    let tags: Vec<String> = given.iter().filter(|tag| seen.insert(*tag)).cloned().collect();
    if tags.len() > TAGS_MAX {
        return Err(GatewayError::invalid(format!(
            "Expected at most {TAGS_MAX} tags, but found {}",
            tags.len()
        )));
    }
    for tag in &tags {
        let mut symbols = tag.chars();
        let starts = symbols.next().is_some_and(|first| first.is_ascii_alphabetic());
        let goes_on =
            symbols.all(|symbol| symbol.is_ascii_alphanumeric() || "_-:.".contains(symbol));
        if !starts || !goes_on || tag.chars().count() > TAG_CHARS_MAX {
            return Err(mismatch(
                "a tag of a letter and up to 99 letters, digits or _-:. after it",
                tag,
            ));
        }
    }
    Ok(tags)
}

/// An optional business id.
pub(crate) fn business_id(business_id: Option<&str>) -> Result<()> {
    let Some(business_id) = business_id else { return Ok(()) };
    let length = business_id.chars().count();
    if length == 0 || length > BUSINESS_ID_CHARS_MAX {
        return Err(GatewayError::invalid(format!(
            "Expected a business id of 1 to {BUSINESS_ID_CHARS_MAX} characters, but it has {length}"
        )));
    }
    Ok(())
}

/// An ISO 8601 duration of days or less, in milliseconds.
pub(crate) fn duration_ms(name: &str, text: &str) -> Result<i64> {
    let span = jiff::fmt::temporal::SpanParser::new().parse_span(text).ok();
    let days = jiff::SpanRelativeTo::days_are_24_hours();
    let ms = span.and_then(|it| i64::try_from(it.to_duration(days).ok()?.as_millis()).ok());
    let expected = format_args!(
        "an ISO 8601 duration without months and years for {name}, like PT30S or -P1D, and shorter than 10 000 years"
    );
    ms.ok_or_else(|| mismatch(expected, text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_numbers_are_checked() {
        assert!(name("a job type", "pay").is_ok());
        for blank in ["", " ", "\t\n"] {
            assert!(name("a job type", blank).is_err());
        }
        assert!(text("a worker", &"x".repeat(NAME_BYTES_MAX)).is_ok());
        let refused = text("a worker", &"x".repeat(NAME_BYTES_MAX + 1)).unwrap_err();
        assert_eq!(refused.message, "Expected a worker of at most 32768 bytes, but it has 32769");
        assert!(texts("a name", &vec![String::new(); VARIABLES_MAX]).is_ok());
        assert!(texts("a name", &vec![String::new(); VARIABLES_MAX + 1]).is_err());
        assert!(positive("timeout", 1).is_ok());
        assert!(positive("timeout", 0).is_err());
        assert!(positive("timeout", -1).is_err());
    }

    #[test]
    fn tags_follow_the_documented_pattern() {
        let check =
            |list: &[&str]| tags(&list.iter().map(|tag| (*tag).to_owned()).collect::<Vec<_>>());
        assert!(check(&[]).is_ok());
        assert!(check(&["a", "B:c.d_e-9"]).is_ok());
        for wrong in ["", "9a", "_a", "a b", "ä", &"a".repeat(101)] {
            assert!(check(&[wrong]).is_err(), "{wrong}");
        }
        assert_eq!(check(&["a"; 11]).unwrap(), ["a"]);
        assert_eq!(check(&["b", "a", "b", "A"]).unwrap(), ["b", "a", "A"]);
        let many: Vec<String> = (0..11).map(|n| format!("t{n}")).collect();
        assert!(tags(&many).is_err());
    }

    #[test]
    fn business_ids_have_a_length() {
        assert!(business_id(None).is_ok());
        assert!(business_id(Some("x")).is_ok());
        assert!(business_id(Some("")).is_err());
        assert!(business_id(Some(&"ä".repeat(256))).is_ok());
        assert!(business_id(Some(&"ä".repeat(257))).is_err());
    }
}
