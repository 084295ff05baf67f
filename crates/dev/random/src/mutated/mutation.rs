//! Files with parts of them gone, doubled, moved, renamed or far too large.

use std::ops::Range;

use crate::feel::choices::Choices;

/// Characters of the element that is nested in itself.
const NESTED_MAX: usize = 3_000;

/// What values become when they grow: plain text, an expression that nests, one that is long, a list, digits.
const LARGE: &[(&str, &str, &str)] = &[
    ("", "x", ""),
    ("=", "(", "1"),
    ("=1", "+1", ""),
    ("=", "-", "1"),
    ("=[", "[", "]"),
    ("", "a, ", "b"),
    ("R", "9", "/PT1S"),
    ("P", "9", "D"),
    ("", "a.", "b"),
    ("", "&#x1F41D;", ""),
];

/// Steps in which values grow.
const SIZES: &[usize] = &[10, 300, 5_000, 60_000, 1_000_000];

/// The file after a few changes; most keep it well-formed, so that they reach what reads the model.
pub fn mutated(model: &str, other: &str, choices: &mut Choices<'_>) -> Vec<u8> {
    let mut xml = model.to_owned();
    for _ in 0..=choices.below(4) {
        change(&mut xml, other, choices);
    }
    let mut bytes = xml.into_bytes();
    if choices.once_in(5) {
        for _ in 0..=choices.below(3) {
            change_bytes(&mut bytes, choices);
        }
    }
    bytes
}

fn change(xml: &mut String, other: &str, choices: &mut Choices<'_>) {
    match choices.below(12) {
        0 | 1 => {
            let element = element(xml, choices);
            xml.replace_range(element, "");
        }
        2 => {
            let part = xml[element(xml, choices)].to_owned();
            insert(xml, &part, choices);
        }
        3 => {
            let element = element(xml, choices);
            let part = xml[element.clone()].to_owned();
            xml.replace_range(element, "");
            insert(xml, &part, choices);
        }
        4 => {
            let part = other[element(other, choices)].to_owned();
            insert(xml, &part, choices);
        }
        5 => nest(xml, choices),
        6 | 7 => exchange(xml, choices, |(name, _)| name),
        8 | 9 => exchange(xml, choices, |(_, value)| value),
        10 => {
            if let Some((_, value)) = attribute(xml, choices) {
                let (before, grows, behind) = choices.pick(LARGE);
                let times = choices.pick(SIZES) / grows.len();
                xml.replace_range(value, &(before.to_owned() + &grows.repeat(times) + behind));
            }
        }
        _ => {
            let (one, other) = (tag(xml, choices), tag(xml, choices));
            xml.replace_range(one.min(other)..one.max(other), "");
        }
    }
}

/// Puts an element into itself, over and over.
fn nest(xml: &mut String, choices: &mut Choices<'_>) {
    let element = element(xml, choices);
    let part = &xml[element.clone()];
    let (Some(open), Some(close)) = (part.find('>'), part.rfind("</")) else { return };
    if part.len() > NESTED_MAX || open > close {
        return;
    }
    let times = choices.pick(&[2, 20, 60, 130, 1_000]);
    let (before, inside, behind) = (&part[..=open], &part[open + 1..close], &part[close..]);
    let nested = before.repeat(times) + inside + &behind.repeat(times);
    xml.replace_range(element, &nested);
}

/// Gives an attribute the name or the value of another.
fn exchange(
    xml: &mut String,
    choices: &mut Choices<'_>,
    part: impl Fn((Range<usize>, Range<usize>)) -> Range<usize>,
) {
    let (Some(one), Some(other)) = (attribute(xml, choices), attribute(xml, choices)) else {
        return;
    };
    let taken = xml[part(other)].to_owned();
    xml.replace_range(part(one), &taken);
}

fn insert(xml: &mut String, part: &str, choices: &mut Choices<'_>) {
    xml.insert_str(tag(xml, choices), part);
}

/// Where a tag begins.
fn tag(xml: &str, choices: &mut Choices<'_>) -> usize {
    let count = xml.matches('<').count();
    let chosen = choices.below(count);
    xml.match_indices('<').nth(chosen).map_or(0, |(at, _)| at)
}

/// Name and value of an attribute.
fn attribute(xml: &str, choices: &mut Choices<'_>) -> Option<(Range<usize>, Range<usize>)> {
    let chosen = choices.below(xml.matches("=\"").count());
    let (equals, _) = xml.match_indices("=\"").nth(chosen)?;
    let name = xml[..equals].rfind(|character: char| character.is_ascii_whitespace())? + 1;
    let value = equals + 2;
    let end = value + xml[value..].find('"')?;
    Some((name..equals, value..end))
}

/// An element, as far as counting tags tells.
fn element(xml: &str, choices: &mut Choices<'_>) -> Range<usize> {
    let start = tag(xml, choices);
    let mut depth = 0_u32;
    for (at, _) in xml[start..].match_indices('<') {
        let tag = &xml[start + at..];
        let tag = &tag[..tag.find('>').map_or(tag.len(), |end| end + 1)];
        if tag.starts_with("</") {
            depth = depth.saturating_sub(1);
        } else if !tag.ends_with("/>") && !tag.starts_with("<?") {
            depth += 1;
        }
        if depth == 0 {
            return start..start + at + tag.len();
        }
    }
    start..xml.len()
}

fn change_bytes(bytes: &mut Vec<u8>, choices: &mut Choices<'_>) {
    if bytes.is_empty() {
        return;
    }
    let at = choices.u64() as usize % bytes.len();
    let length = choices.below(60).min(bytes.len() - at);
    match choices.below(6) {
        0 => drop(bytes.drain(at..at + length)),
        1 => bytes[at] = choices.pick(b"<>\"'=&/ \0\xFF0Rx"),
        2 => bytes[at] = choices.byte(),
        3 => bytes.truncate(at),
        4 => {
            let to = choices.u64() as usize % bytes.len();
            let part = bytes[at..at + length].to_vec();
            bytes.splice(to..to, part);
        }
        _ => {
            let part = bytes[at..at + length].repeat(choices.below(40));
            bytes.splice(at..at, part);
        }
    }
}
