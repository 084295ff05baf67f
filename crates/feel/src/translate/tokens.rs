//! The tokens of JUEL, JavaScript, Java and Groovy.

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Token<'a> {
    Number(&'a str),
    /// Without its quotes and escapes.
    String(String),
    Name(&'a str),
    Sign(&'a str),
}

/// Longer ones first. The last ones are what word processors make of others.
const SIGNS: [&str; 30] = [
    "===", "!==", "==", "!=", "<=", ">=", "&&", "||", "=", "<", ">", "!", "+", "-", "*", "/", "%",
    "?", ":", "(", ")", "[", "]", ".", ",", "≤", "≥", "≠", "–", "−",
];

/// Straight quotes, and those that word processors make of them.
const QUOTES: &str = "\"'“”„‟‘’‚«»";

pub(super) fn tokens(text: &str) -> Option<Vec<Token<'_>>> {
    let mut tokens = Vec::new();
    let mut rest = text.trim_start();
    while let Some(first) = rest.chars().next() {
        let (token, length) = if first.is_ascii_digit() {
            let end = rest.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(rest.len());
            (Token::Number(rest.get(..end)?), end)
        } else if first.is_alphabetic() || first == '_' {
            let end = rest.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(rest.len());
            (Token::Name(rest.get(..end)?), end)
        } else if QUOTES.contains(first) {
            let (string, length) = string(rest)?;
            (Token::String(string), length)
        } else {
            let sign = SIGNS.iter().find(|sign| rest.starts_with(**sign))?;
            (Token::Sign(sign), sign.len())
        };
        tokens.push(token);
        rest = rest.get(length..)?.trim_start();
    }
    Some(tokens)
}

/// The string literal at the start of a text, and its bytes there. It has only the escapes that JUEL knows.
fn string(text: &str) -> Option<(String, usize)> {
    let mut characters = text.char_indices();
    let (_, opening) = characters.next()?;
    let mut string = String::new();
    loop {
        match characters.next()? {
            (at, it) if it == opening || !opening.is_ascii() && QUOTES.contains(it) => {
                return Some((string, at + it.len_utf8()));
            }
            (_, '\\') => string.push(characters.next().filter(|it| "\\'\"".contains(it.1))?.1),
            (_, it) => string.push(it),
        }
    }
}

/// The position of the first `}` outside a string literal.
pub(super) fn closing_brace(text: &str) -> Option<usize> {
    let mut at = 0;
    loop {
        at += text.get(at..)?.find(['}', '"', '\''])?;
        let rest = text.get(at..)?;
        if rest.starts_with('}') {
            return Some(at);
        }
        at += string(rest)?.1;
    }
}
