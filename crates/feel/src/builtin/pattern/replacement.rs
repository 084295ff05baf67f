//! The replacement text of `replace`.

use super::matcher::Matcher;
use crate::Dialect;

pub(super) enum Part {
    Text(String),
    Group(usize),
}

/// `None` if the replacement is invalid.
///
/// In Java, `$1` and `${name}` are groups that must exist, and a backslash quotes any character. XPath has no names, and
/// quotes only `\` and `$`.
pub(super) fn parse(replacement: &str, matcher: &Matcher, dialect: Dialect) -> Option<Vec<Part>> {
    let (mut parts, mut text, mut rest) = (Vec::new(), String::new(), replacement.chars());
    while let Some(character) = rest.next() {
        match character {
            '\\' => {
                text.push(rest.next().filter(|it| !dialect.is_dmn() || matches!(it, '\\' | '$'))?)
            }
            '$' => {
                let (group, after) = group(rest.as_str(), matcher)?;
                if group > matcher.groups() && !dialect.is_dmn() {
                    return None;
                }
                parts.extend([Part::Text(std::mem::take(&mut text)), Part::Group(group)]);
                rest = after.chars();
            }
            other => text.push(other),
        }
    }
    parts.push(Part::Text(text));
    Some(parts)
}

/// The group after a `$`, and the rest. Further digits count while they make the number of a group.
fn group<'t>(text: &'t str, matcher: &Matcher) -> Option<(usize, &'t str)> {
    if let Some(named) = text.strip_prefix('{') {
        let (name, rest) = named.split_once('}')?;
        return Some((matcher.group_named(name)?, rest));
    }
    let mut digits = text.chars().map_while(|it| it.to_digit(10)).map(|it| it as usize);
    let (mut number, mut length) = (digits.next()?, 1);
    for digit in digits {
        if number * 10 + digit > matcher.groups() {
            break;
        }
        (number, length) = (number * 10 + digit, length + 1);
    }
    Some((number, text.get(length..)?))
}
