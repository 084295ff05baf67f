//! Characters that look like a space or like nothing, but that JSON and YAML do not read as whitespace. Text that is
//! copied from a web page or a chat often has them.

/// Whether this is a space outside ASCII, or has no width.
#[must_use]
pub fn is_unusual(character: char) -> bool {
    (character.is_whitespace() && !character.is_ascii())
        || matches!(character, '\u{200b}' | '\u{2060}' | '\u{feff}')
}

/// Whether a text looks empty.
#[must_use]
pub fn is_blank(text: &str) -> bool {
    text.chars().all(|it| it.is_whitespace() || is_unusual(it))
}

/// The cause and the remedy of a syntax error at this character, if it [is unusual](is_unusual).
#[must_use]
pub fn explain(character: char) -> Option<String> {
    let (name, remedy) = match character {
        _ if !is_unusual(character) => return None,
        '\u{a0}' | '\u{2007}' | '\u{202f}' => {
            ("a no-break space", "replace it with a normal space")
        }
        '\u{200b}' | '\u{2060}' | '\u{feff}' => ("a zero-width character", "delete it"),
        _ => ("a Unicode space", "replace it with a normal space"),
    };
    Some(format!("{name} (U+{:04X}); {remedy}", u32::from(character)))
}

/// [`explain`] for the character at a line and a byte column, both from 1, as `serde_json` reports them.
#[must_use]
pub fn explain_at(text: &str, line: usize, column: usize) -> Option<String> {
    let line = text.split('\n').nth(line.checked_sub(1)?)?;
    explain(line.char_indices().take_while(|(at, _)| *at < column).last()?.1)
}
