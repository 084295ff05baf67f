//! Tells a sentence that mentions `secrets.NAME` from a value that has it as a reference.

use std::ops::Range;

/// The schemes of an `Authorization` header that look like words.
const SCHEMES: [&str; 6] = ["apikey", "basic", "bearer", "bot", "key", "token"];

const OPENING: [char; 7] = ['(', '`', '\'', '"', '*', '“', '‘'];
const CLOSING: [char; 13] = [')', '`', '\'', '"', '*', '”', '’', ',', '.', ':', ';', '!', '?'];

/// These end a word, as in JSON or HTML text.
const DELIMITERS: [char; 9] = [' ', '\t', '\r', '\n', '"', '<', '>', '(', ')'];

fn is_word(text: &str) -> bool {
    text.contains(char::is_lowercase)
        && text.chars().all(char::is_alphabetic)
        && !SCHEMES.iter().any(|scheme| text.eq_ignore_ascii_case(scheme))
}

/// Some scripts have no spaces.
fn is_foreign_letter(character: char) -> bool {
    character.is_alphabetic() && !character.is_ascii()
}

/// Whether a text has a word anywhere.
pub(super) fn has_word(text: &str) -> bool {
    text.contains(is_foreign_letter)
        || text.split_whitespace().any(|it| is_word(it.trim_end_matches([',', '.', ':', '!', '?'])))
}

/// Whether a part of a text stands by itself next to a word. A value, as in `key=...` or `"key": "..."`, does not.
pub(super) fn is_mention(text: &str, part: &Range<usize>) -> bool {
    let before = text[..part.start].trim_end_matches(OPENING);
    let after = text[part.end..].trim_start_matches(CLOSING);
    let (previous, next) = (before.chars().next_back(), after.chars().next());
    let is_alone = previous.is_none_or(|it| it.is_whitespace() || it == '>')
        && next.is_none_or(|it| !it.is_alphanumeric() && !"/@&=".contains(it));
    let neighbours = [
        before.strip_suffix(' ').and_then(|it| it.rsplit(DELIMITERS).next()),
        after.strip_prefix(' ').and_then(|it| it.split(DELIMITERS).next()),
    ];
    let mut neighbours = neighbours.into_iter().flatten();
    previous.into_iter().chain(next).any(is_foreign_letter)
        || (is_alone && neighbours.any(|it| is_word(it.trim_end_matches([',', '.', '!', '?']))))
}
