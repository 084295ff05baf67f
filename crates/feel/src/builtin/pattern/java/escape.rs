//! Escape sequences.

use super::{Parsed, Parser, invalid, property, unsupported};
use crate::builtin::pattern::syntax::{Anchor, BackReference, Class, Node, range};

/// An escape that may also stand in a class.
pub(super) enum Escaped {
    Character(char),
    Class(Class),
}

impl Parser {
    /// An escape outside a class.
    pub(super) fn escape(&mut self) -> Parsed<Node> {
        let anchor = match self.next_raw() {
            Some('A') => Anchor::TextStart,
            Some('z') => Anchor::TextEnd,
            Some('Z') => Anchor::LastLineEnd(self.flags.terminators()),
            Some('G') => Anchor::PreviousMatch,
            Some('b') if self.raw(0) == Some('{') && self.raw(1) == Some('g') => {
                return unsupported(r"\b{g}");
            }
            Some(letter @ ('b' | 'B')) => {
                Anchor::WordBoundary { is_unicode: self.flags.has('U'), is_negated: letter == 'B' }
            }
            Some('X') => return unsupported(r"\X"),
            Some('R') => return Ok(line_break()),
            Some('k') => return self.named_reference(),
            Some(digit @ '1'..='9') => return Ok(self.numbered_reference(digit)),
            other => {
                self.position -= usize::from(other.is_some());
                return Ok(Node::Class(match self.escaped_characters()? {
                    Escaped::Character(character) => self.folded(range(character, character)),
                    Escaped::Class(class) => class,
                }));
            }
        };
        Ok(Node::Anchor(anchor))
    }

    fn reference(&self, group: usize) -> Node {
        let folding = self.flags.folding();
        Node::BackReference(BackReference { group, folding, is_unset_empty: false })
    }

    /// Further digits count while they make the number of a group that has begun.
    fn numbered_reference(&mut self, first: char) -> Node {
        let value = |digit: char| digit.to_digit(10).map(|it| it as usize);
        let mut group = value(first).unwrap_or(0);
        while let Some(longer) = self.peek().and_then(value).map(|digit| group * 10 + digit)
            && longer <= self.groups
        {
            group = longer;
            self.position += 1;
        }
        self.reference(group)
    }

    fn named_reference(&mut self) -> Parsed<Node> {
        if !self.eat('<') {
            return invalid(r"\k must be followed by <name>");
        }
        let name = self.group_name()?;
        match self.names.iter().find(|(known, _)| *known == name) {
            Some((_, group)) => Ok(self.reference(*group)),
            None => invalid(format!("no earlier group has the name '{name}'")),
        }
    }

    /// An escape that stands for one character, or for one of a class.
    pub(super) fn escaped_characters(&mut self) -> Parsed<Escaped> {
        let Some(letter) = self.next_raw() else { return invalid("it ends with a backslash") };
        let code_point = match letter {
            'a' => Some(0x07),
            'e' => Some(0x1b),
            'f' => Some(0x0c),
            'n' => Some(0x0a),
            'r' => Some(0x0d),
            't' => Some(0x09),
            'c' => self.next().map(|it| u32::from(it) ^ 0x40),
            '0' => self.octal(),
            'x' => self.hexadecimal(),
            'u' => self.utf16(),
            'N' => return unsupported(r"\N{name}"),
            _ if letter.is_ascii_alphanumeric() => return self.predefined(letter),
            _ => Some(u32::from(letter)),
        };
        match code_point.filter(|it| *it <= u32::from(char::MAX)).map(char::from_u32) {
            Some(Some(character)) => Ok(Escaped::Character(character)),
            Some(None) => self.surrogates(),
            None => invalid(format!(r"\{letter} is not followed by the code of a character")),
        }
    }

    /// Strings have no unpaired surrogates, so one matches nothing. As a bound of a range it would have an effect.
    fn surrogates(&self) -> Parsed<Escaped> {
        let is_bound = self.raw(0) == Some('-')
            || self.position.checked_sub(7).and_then(|it| self.text.get(it)) == Some(&'-');
        if is_bound {
            return unsupported("a surrogate as the bound of a range");
        }
        Ok(Escaped::Class(Class::empty()))
    }

    fn predefined(&mut self, letter: char) -> Parsed<Escaped> {
        let mut class = match letter.to_ascii_lowercase() {
            'p' => property::class(&self.property_name()?, self.flags)?,
            lower => match property::shorthand(lower, self.flags.has('U')) {
                Some(class) => class,
                None => return invalid(format!(r"\{letter} is not an escape here")),
            },
        };
        if letter.is_ascii_uppercase() {
            class.negate();
        }
        Ok(Escaped::Class(class))
    }

    /// The rest of `\pL` or `\p{Lu}`.
    fn property_name(&mut self) -> Parsed<String> {
        if !self.eat('{') {
            return Ok(self.next().into_iter().collect());
        }
        let mut name = String::new();
        loop {
            match self.next_raw() {
                Some('}') => return Ok(name),
                Some(character) => name.push(character),
                None => return invalid(r"\p{ has no closing '}'"),
            }
        }
    }

    fn octal(&mut self) -> Option<u32> {
        let first = self.digit(8)?;
        let Some(two) = self.digit(8).map(|second| first * 8 + second) else { return Some(first) };
        let third = if first <= 3 { self.digit(8) } else { None };
        Some(third.map_or(two, |third| two * 8 + third))
    }

    fn hexadecimal(&mut self) -> Option<u32> {
        if !self.eat('{') {
            return self.hexadecimal_digits(2);
        }
        let mut value = self.digit(16)?;
        while let Some(digit) = self.digit(16) {
            value = value.checked_mul(16)? + digit;
        }
        self.eat('}').then_some(value)
    }

    fn hexadecimal_digits(&mut self, count: usize) -> Option<u32> {
        (0..count).try_fold(0, |value, _| Some(value * 16 + self.digit(16)?))
    }

    /// One code unit, or a surrogate pair in two escapes.
    fn utf16(&mut self) -> Option<u32> {
        let high = self.hexadecimal_digits(4)?;
        let start = self.position;
        if (0xd800..0xdc00).contains(&high) && self.eat('\\') && self.eat('u') {
            let low = self.hexadecimal_digits(4)?;
            if (0xdc00..0xe000).contains(&low) {
                return Some(0x1_0000 + ((high - 0xd800) << 10) + (low - 0xdc00));
            }
        }
        self.position = start;
        Some(high)
    }
}

/// `\R`.
fn line_break() -> Node {
    let pair = ['\r', '\n'].map(|it| Node::Class(range(it, it)));
    let single = property::shorthand('v', false).unwrap_or_else(Class::empty);
    Node::Alternatives(vec![Node::Sequence(pair.into()), Node::Class(single)])
}
