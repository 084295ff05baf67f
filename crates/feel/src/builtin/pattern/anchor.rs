//! Where anchors hold.

use std::sync::LazyLock;

use super::syntax::{Anchor, Class, Terminators, class_of, contains};

/// Whether an anchor holds at a position. `work` counts the characters that it has to look back over.
pub(super) fn holds(
    anchor: Anchor,
    text: &str,
    (position, previous_match): (usize, usize),
    work: &mut u64,
) -> bool {
    let Some((before, after)) = text.split_at_checked(position) else { return false };
    let splits_pair = |it: Terminators| {
        it == Terminators::Java && before.ends_with('\r') && after.starts_with('\n')
    };
    match anchor {
        Anchor::TextStart => before.is_empty(),
        Anchor::TextEnd => after.is_empty(),
        Anchor::PreviousMatch => position == previous_match,
        Anchor::XPathLineStart => before.is_empty() || before.ends_with('\n'),
        Anchor::LineStart(it) => {
            let is_start = before.is_empty() || before.ends_with(it.characters());
            is_start && !after.is_empty() && !splits_pair(it)
        }
        Anchor::LineEnd(it) => {
            after.is_empty() || after.starts_with(it.characters()) && !splits_pair(it)
        }
        Anchor::LastLineEnd(it) => {
            let is_terminator = after.strip_prefix(it.characters()) == Some("")
                || it == Terminators::Java && after == "\r\n";
            after.is_empty() || is_terminator && !splits_pair(it)
        }
        Anchor::WordBoundary { is_unicode, is_negated } => {
            let next = after.chars().next();
            let left = ends_with_word(before.chars().rev(), is_unicode, work);
            let right = next.is_some()
                && ends_with_word(next.into_iter().chain(before.chars().rev()), is_unicode, work);
            (left != right) != is_negated
        }
    }
}

type Table = LazyLock<Option<Class>>;

static MARKS: Table = LazyLock::new(|| class_of(r"\p{Mn}", false));
static BASES: Table = LazyLock::new(|| class_of(r"[\p{L}\p{Nd}]", false));

fn has(table: &Table, character: char) -> bool {
    table.as_ref().is_some_and(|class| contains(class, character))
}

pub(super) fn is_combining_mark(character: char) -> bool {
    !character.is_ascii() && has(&MARKS, character)
}

/// Whether the last character of a text, given in reverse, is of a word. So is a combining mark on a letter or digit.
fn ends_with_word(
    mut reversed: impl Iterator<Item = char>,
    is_unicode: bool,
    work: &mut u64,
) -> bool {
    match reversed.next() {
        None => false,
        Some(last) if last.is_ascii() => last.is_ascii_alphanumeric() || last == '_',
        Some(last) if is_unicode => regex_syntax::is_word_character(last),
        Some(last) => {
            let is_base = |it: &char| {
                *work += 1;
                !has(&MARKS, *it)
            };
            has(&MARKS, last) && reversed.find(is_base).is_some_and(|base| has(&BASES, base))
        }
    }
}
