//! The cause of an incident: its error message without the values that differ between occurrences.
//!
//! The markers are those that the engine writes. A gateway test raises real incidents and fails if they change.

use std::borrow::Cow;

use skep_protocol::fnv;

use crate::limits::CAUSE_CHARS_MAX;

const MASK: &str = "…";
const VARIABLES: &str = "\nVariables: ";
const WARNINGS: &str = " The evaluation reported the following warnings:";
const DECISION: &str = "Expected to evaluate decision '";
const DECISION_DETAILS: [&str; 2] = ["; inputs: ", "; warnings: "];
const UNCAUGHT: &str = "Expected to throw an error event with the code '";
const ERROR_MESSAGE: &str = "' with message '";
const NOT_CAUGHT: &str = "', but it was not caught.";

/// Warnings that quote a name from the model, and no value.
const NAME_WARNINGS: [&str; 2] = ["[NO_VARIABLE_FOUND]", "[NO_FUNCTION_FOUND]"];

/// Words that introduce the outcome of a call. Business data has too many names to list, so any other word introduces data.
const OUTCOME_WORDS: &str = "answered error exit failure fault got grpc http reason received responded response result return returned sql status with";

/// A message without the variable values that the engine puts into it.
pub(crate) fn without_values(message: &str) -> Cow<'_, str> {
    if message.starts_with(UNCAUGHT)
        && let Some((code, rest)) = message.split_once(ERROR_MESSAGE)
        && let Some((_, available)) = rest.rsplit_once(NOT_CAUGHT)
    {
        return format!("{code}{NOT_CAUGHT}{available}").into();
    }
    let mut text = before(message, VARIABLES);
    if text.starts_with(DECISION) {
        text = DECISION_DETAILS.iter().fold(text, |text, marker| before(text, marker));
    }
    // An invalid date, duration or cycle comes first.
    if let Some((_, reason)) = text.strip_prefix('`').and_then(|it| it.split_once("` is not ")) {
        return format!("`{MASK}` is not {reason}").into();
    }
    let Some((lead, warnings)) = text.split_once(WARNINGS) else { return text.into() };
    let mut kept = format!("{lead}{WARNINGS}");
    for line in warnings.lines() {
        let Some(kind) = warning_kind(line) else { continue };
        let line = if NAME_WARNINGS.contains(&kind) {
            format!("\n{line}")
        } else {
            format!("\n{kind} {MASK}")
        };
        if !kept.contains(&line) {
            kept.push_str(&line);
        }
    }
    kept.into()
}

fn before<'a>(text: &'a str, marker: &str) -> &'a str {
    text.split_once(marker).map_or(text, |(start, _)| start)
}

/// The `[KIND]` that starts a warning. Other lines continue a value that has line breaks.
fn warning_kind(line: &str) -> Option<&str> {
    let (kind, _) = line.strip_prefix('[')?.split_once("] ")?;
    let is_kind = kind.bytes().all(|it| it.is_ascii_uppercase() || it == b'_');
    line.get(..kind.len() + 2).filter(|_| is_kind)
}

/// Like [`without_values`], and without the ids, amounts, times, addresses and quoted names that job workers put into
/// messages.
fn cause(message: &str) -> String {
    let text = without_values(message);
    let end = text.char_indices().nth(CAUSE_CHARS_MAX).map(|(end, _)| end);
    let mut rest = end.and_then(|end| text.get(..end)).unwrap_or(&text);
    // The engine quotes names from the model.
    let masks_names = !rest.starts_with("Expected ") && !rest.contains(WARNINGS);
    let (mut cause, mut previous, mut expected) =
        (String::with_capacity(rest.len()), "", Expected::Status);
    while let Some(start) = rest.find(char::is_alphanumeric) {
        let (gap, tail) = rest.split_at(start);
        let name = quoted_name(gap, tail).filter(|_| masks_names && expected == Expected::Data);
        let word = name.unwrap_or_else(|| first_word(tail));
        rest = tail.split_at(word.len()).1;
        if name.is_none() && !is_value(word, expected, rest) {
            cause.extend([gap, word]);
            expected = Expected::after(if gap == " " { previous } else { "" }, word);
            previous = word;
            continue;
        }
        // A sign belongs to its number, and a list of any length is one value.
        let gap = gap.strip_suffix('-').unwrap_or(gap);
        if !(cause.ends_with(MASK) && matches!(gap, " " | "," | ", ")) {
            cause.extend([gap, MASK]);
        }
        (previous, expected) = ("", Expected::Data);
    }
    cause.push_str(rest);
    cause.extend(end.map(|_| MASK));
    cause
}

/// What a word with digits stands for, judging by the words before it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Expected {
    Data,
    /// An HTTP status, if it looks like one.
    Status,
    /// An error code, whatever it looks like.
    Code,
}

impl Expected {
    /// `qualifier` is the word directly before `word`, or empty.
    fn after(qualifier: &str, word: &str) -> Self {
        let is_in = |words: &str, word| words.split(' ').any(|it| it.eq_ignore_ascii_case(word));
        let is_error_code =
            is_in("code", word) && (qualifier.is_empty() || is_in(OUTCOME_WORDS, qualifier));
        if is_error_code
            || is_in("errno errorcode error_code http sqlstate status statuscode status_code", word)
        {
            Self::Code
        } else if is_in(OUTCOME_WORDS, word) {
            Self::Status
        } else {
            Self::Data
        }
    }
}

/// A proper name in quotes after a word, as in `customer 'Ada Lovelace'`. Identifiers and sentences are part of the cause.
fn quoted_name<'a>(gap: &str, tail: &'a str) -> Option<&'a str> {
    let quote = gap.strip_prefix(' ').filter(|it| matches!(*it, "'" | "\""))?;
    let (name, _) = tail.split_once(quote)?;
    name.split([' ', '-']).all(is_capitalized).then_some(name)
}

fn is_capitalized(word: &str) -> bool {
    let mut letters = word.chars();
    letters.next().is_some_and(char::is_uppercase) && letters.all(char::is_lowercase)
}

/// Inner punctuation belongs to a word, so a UUID, a timestamp and a decimal number are one each.
fn first_word(text: &str) -> &str {
    let is_inner = |it: char| matches!(it, '-' | '_' | '.' | ':' | '+' | '@');
    let end = text.find(|it: char| !it.is_alphanumeric() && !is_inner(it)).unwrap_or(text.len());
    text.split_at(end).0.trim_end_matches(is_inner)
}

/// A word with a digit or an `@` identifies one case, unless it is a status or error code.
fn is_value(word: &str, expected: Expected, rest: &str) -> bool {
    let is_status = || {
        let has_reason_phrase =
            rest.strip_prefix(' ').is_some_and(|it| is_capitalized(first_word(it)));
        (word.len() == 3 && word.parse().is_ok_and(|it: u16| (400..600).contains(&it)))
            && (expected == Expected::Status || has_reason_phrase)
    };
    word.bytes().any(|it| it.is_ascii_digit() || it == b'@')
        && expected != Expected::Code
        && !is_status()
}

/// The most specific text that describes two messages of one cause.
pub(crate) fn common_message(one: &str, other: &str) -> String {
    if one == other {
        return one.to_owned();
    }
    let text = without_values(one);
    if text == without_values(other) { text.into_owned() } else { cause(one) }
}

/// Identifies the incidents of one definition, element, error type and cause. It has 53 bits, which is exact in JavaScript.
pub(crate) fn hash_code(definition: i64, element_id: &str, error_type: i64, message: &str) -> i64 {
    let place = format!("{definition} {element_id} {error_type} ");
    let hash = fnv::add(fnv::hash(place.as_bytes()), cause(message).as_bytes());
    ((hash ^ (hash >> f64::MANTISSA_DIGITS)) % (1 << f64::MANTISSA_DIGITS)).cast_signed()
}

/// Java's `String.hashCode`, by which clients identify an error message.
pub(crate) fn java_hash(text: &str) -> i32 {
    text.encode_utf16().fold(0, |sum: i32, unit| sum.wrapping_mul(31).wrapping_add(unit.into()))
}

/// The SQL for the [`hash_code`] of the incident `i`.
macro_rules! cause_hash {
    () => {
        "cause_hash(i.definition, i.element_id, i.error_type, i.error_message)"
    };
}
pub(crate) use cause_hash;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_have_the_numbers_that_java_gives_them() {
        assert_eq!(java_hash(""), 0);
        assert_eq!(java_hash("hello"), 99_162_322);
        assert_eq!(java_hash("Expected result"), java_hash("Expected result"));
        // Characters outside the first plane are two units.
        assert_eq!(java_hash("\u{1f600}"), 1_772_899);
        assert!(java_hash("polygenelubricants") == i32::MIN);
    }

    #[test]
    fn values_are_masked_and_codes_are_kept() {
        for (message, expected) in [
            ("", ""),
            (
                "unknown postal code 10115, ZIP Code 94103 (code 7)",
                "unknown postal code …, ZIP Code … (code 7)",
            ),
            ("bad airline code 4U, voucher code X7", "bad airline code …, voucher code …"),
            ("no stock for order 404, 450 missing", "no stock for order … missing"),
            ("no route to SW1A 1AA for [1, 2, 3] at -4", "no route to … for […] at …"),
            ("no account for 'Ada Lovelace' in \"Köln\"", "no account for '…' in \"…\""),
            ("field 'amount' is 'NOT_SET': 'Timeout'", "field 'amount' is 'NOT_SET': 'Timeout'"),
            ("Expected to find process 'Order'", "Expected to find process 'Order'"),
            ("502 from /a: 503 Service Unavailable", "502 from /a: 503 Service Unavailable"),
            (
                "failed with code 7, exit code 2, errno 11",
                "failed with code 7, exit code 2, errno 11",
            ),
            ("HTTP 503 for order 17.", "HTTP 503 for order …."),
            ("Order 3f2b8c1e-abcd-4e6f-9b7a-1c2d3e4f5a6b: got 404", "Order …: got 404"),
            ("12.50 EUR of ada@example.org at 2026-01-31T13:00:00+01:00", "… EUR of … at …"),
            ("GET /orders/A-7/items: error code 'E42'", "GET /orders/…/items: error code 'E42'"),
            ("Überweisung №7 für Zoë", "Überweisung №… für Zoë"),
        ] {
            assert_eq!(cause(message), expected);
            assert_eq!(cause(expected), expected, "partitions merge causes");
            assert_eq!(without_values(message), message);
        }
    }

    #[test]
    fn an_uncaught_error_keeps_its_code_and_loses_its_message() {
        let message = format!("{UNCAUGHT}STOCK{ERROR_MESSAGE}Ada's chair{NOT_CAUGHT} None.");
        assert_eq!(without_values(&message), format!("{UNCAUGHT}STOCK{NOT_CAUGHT} None."));
    }

    #[test]
    fn warnings_keep_names_and_lose_values() {
        let message = format!(
            "Wrong.{WARNINGS}\n[NO_VARIABLE_FOUND] No variable found with name 'a'\n\
             [NOT_COMPARABLE] Can't compare '\"x\n[y] z\"' with '1'\n[NOT_COMPARABLE] Can't compare 'b'{VARIABLES}b = 1"
        );
        let expected = format!(
            "Wrong.{WARNINGS}\n[NO_VARIABLE_FOUND] No variable found with name 'a'\n[NOT_COMPARABLE] …"
        );
        assert_eq!(without_values(&message), expected);
        // Partitions merge texts that are already reduced.
        assert_eq!(common_message(&expected, &message), expected);
    }

    #[test]
    fn the_common_message_keeps_as_much_as_it_can() {
        assert_eq!(
            common_message("a > 1\nVariables: a = 0", "a > 1\nVariables: a = 0"),
            "a > 1\nVariables: a = 0"
        );
        assert_eq!(common_message("a > 1\nVariables: a = 0", "a > 1\nVariables: a = 1"), "a > 1");
        assert_eq!(common_message("order 1 failed", "order 2 failed"), "order … failed");
    }

    #[test]
    fn only_the_start_of_a_long_message_counts() {
        let start = "ä".repeat(CAUSE_CHARS_MAX);
        assert_eq!(cause(&format!("{start} more")), format!("{start}…"));
    }

    #[test]
    fn the_hash_is_stable_and_depends_on_every_part() {
        let hash = hash_code(1, "pay", 2, "order 1 failed");
        assert_eq!(hash, hash_code(1, "pay", 2, "order 2 failed"));
        // Links and scripts keep it, and brokers of different releases compare it.
        assert_eq!(hash, 3_251_897_540_630_425);
        for other in [
            hash_code(2, "pay", 2, "order 1 failed"),
            hash_code(1, "ship", 2, "order 1 failed"),
            hash_code(1, "pay", 3, "order 1 failed"),
            hash_code(1, "pay", 2, "order 1 expired"),
        ] {
            assert_ne!(hash, other);
        }
    }
}
