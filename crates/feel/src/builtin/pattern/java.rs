//! Parser of the patterns of `java.util.regex`, as of Java 21. Camunda's FEEL uses them.

mod class;
mod escape;
mod property;

use super::syntax::{
    Anchor, Class, Folding, Node, Pattern, PatternError, Quantifier, Terminators, range,
};
use crate::limits::REGEX_DEPTH_MAX;

type Parsed<T> = Result<T, PatternError>;

fn invalid<T>(reason: impl Into<String>) -> Parsed<T> {
    Err(PatternError::Invalid(reason.into()))
}

fn unsupported<T>(construct: impl Into<String>) -> Parsed<T> {
    Err(PatternError::Unsupported(format!("{} is not supported", construct.into())))
}

/// The letters of the flags that are on.
#[derive(Clone, Copy, Default)]
struct Flags(u8);

impl Flags {
    const LETTERS: &str = "idmsuxU";

    fn bit(letter: char) -> Option<u8> {
        Self::LETTERS.find(letter).map(|index| 1 << index)
    }

    fn has(self, letter: char) -> bool {
        Self::bit(letter).is_some_and(|bit| self.0 & bit != 0)
    }

    fn set(&mut self, letter: char, is_on: bool) {
        // Unicode classes imply Unicode case folding.
        let implied = Self::bit('u').filter(|_| letter == 'U');
        let bits = Self::bit(letter).unwrap_or(0) | implied.unwrap_or(0);
        self.0 = if is_on { self.0 | bits } else { self.0 & !bits };
    }

    fn folding(self) -> Folding {
        match (self.has('i'), self.has('u')) {
            (false, _) => Folding::None,
            (true, false) => Folding::Ascii,
            (true, true) => Folding::Unicode,
        }
    }

    fn terminators(self) -> Terminators {
        if self.has('d') { Terminators::Unix } else { Terminators::Java }
    }
}

/// Parses a pattern. Of `flags` only `i`, `s`, `m` and `x` count: feel-scala ignores other characters.
pub(super) fn parse(text: &str, flags: &str) -> Parsed<Pattern> {
    let mut parser = Parser { text: without_quotations(text), ..Parser::default() };
    for letter in "ismx".chars() {
        parser.flags.set(letter, flags.contains(letter));
    }
    let root = parser.alternatives()?;
    if parser.peek().is_some() {
        return invalid("')' closes no group");
    }
    Ok(Pattern { root, groups: parser.groups, names: parser.names })
}

/// Replaces `\Q...\E` with the escapes of its characters.
fn without_quotations(text: &str) -> Vec<char> {
    let (mut result, mut rest) = (Vec::with_capacity(text.len()), text.chars());
    while let Some(character) = rest.next() {
        if character != '\\' {
            result.push(character);
        } else if let Some(quotation) = rest.as_str().strip_prefix('Q') {
            let (quoted, after) = quotation.split_once(r"\E").unwrap_or((quotation, ""));
            for character in quoted.chars() {
                result.extend(format!(r"\x{{{:x}}}", u32::from(character)).chars());
            }
            rest = after.chars();
        } else {
            result.push(character);
            result.extend(rest.next());
        }
    }
    result
}

#[derive(Default)]
struct Parser {
    text: Vec<char>,
    position: usize,
    flags: Flags,
    groups: usize,
    names: Vec<(String, usize)>,
    depth: u32,
}

impl Parser {
    /// The character at an offset, be it white space or a comment.
    fn raw(&self, offset: usize) -> Option<char> {
        self.text.get(self.position + offset).copied()
    }

    fn next_raw(&mut self) -> Option<char> {
        self.raw(0).inspect(|_| self.position += 1)
    }

    /// The next character. With the flag `x` it skips white space and comments.
    fn peek(&mut self) -> Option<char> {
        while self.flags.has('x') {
            match self.raw(0)? {
                ' ' | '\t'..='\r' => self.position += 1,
                '#' => {
                    while !self.flags.terminators().characters().contains(&self.raw(0)?) {
                        self.position += 1;
                    }
                }
                _ => break,
            }
        }
        self.raw(0)
    }

    fn next(&mut self) -> Option<char> {
        self.peek().inspect(|_| self.position += 1)
    }

    fn eat(&mut self, expected: char) -> bool {
        let is_next = self.peek() == Some(expected);
        self.position += usize::from(is_next);
        is_next
    }

    fn digit(&mut self, radix: u32) -> Option<u32> {
        self.peek()?.to_digit(radix).inspect(|_| self.position += 1)
    }

    /// Parses one level deeper.
    fn nested<T>(&mut self, parse: impl FnOnce(&mut Self) -> Parsed<T>) -> Parsed<T> {
        if self.depth >= REGEX_DEPTH_MAX {
            return unsupported(format!("nesting deeper than {REGEX_DEPTH_MAX} levels"));
        }
        self.depth += 1;
        parse(self).inspect(|_| self.depth -= 1)
    }

    fn alternatives(&mut self) -> Parsed<Node> {
        let first = self.sequence()?;
        if self.peek() != Some('|') {
            return Ok(first);
        }
        let mut branches = vec![first];
        while self.eat('|') {
            branches.push(self.sequence()?);
        }
        Ok(Node::Alternatives(branches))
    }

    fn sequence(&mut self) -> Parsed<Node> {
        let mut nodes = Vec::new();
        while let Some(character) = self.peek().filter(|it| !matches!(it, '|' | ')')) {
            // A count without an operand repeats nothing.
            self.position += usize::from(character != '{');
            let terminators = self.flags.terminators();
            let atom = match character {
                '{' => Node::Sequence(Vec::new()),
                '(' => match self.nested(Self::group)? {
                    Some(group) => group,
                    None => continue,
                },
                '[' => Node::Class(self.nested(Self::class)?),
                '\\' => self.escape()?,
                '.' => Node::Class(self.dot()),
                '^' if self.flags.has('m') => Node::Anchor(Anchor::LineStart(terminators)),
                '^' => Node::Anchor(Anchor::TextStart),
                '$' if self.flags.has('m') => Node::Anchor(Anchor::LineEnd(terminators)),
                '$' => Node::Anchor(Anchor::LastLineEnd(terminators)),
                '?' | '*' | '+' => return invalid(format!("'{character}' has nothing to repeat")),
                _ => Node::Class(self.folded(range(character, character))),
            };
            nodes.push(self.quantified(atom)?);
        }
        Ok(Node::Sequence(nodes))
    }

    fn dot(&self) -> Class {
        let mut class = Class::empty();
        if !self.flags.has('s') {
            for terminator in self.flags.terminators().characters() {
                class.union(&range(*terminator, *terminator));
            }
        }
        class.negate();
        class
    }

    fn quantified(&mut self, atom: Node) -> Parsed<Node> {
        let Some(symbol @ ('?' | '*' | '+' | '{')) = self.peek() else { return Ok(atom) };
        self.position += 1;
        let (min, max) = match symbol {
            '?' => (0, Some(1)),
            '*' => (0, None),
            '+' => (1, None),
            _ => self.counts()?,
        };
        let is_greedy = !self.eat('?');
        let is_possessive = is_greedy && self.eat('+');
        // A repeated `\R` never gives the `\n` of `\r\n` back.
        let is_atomic = matches!(atom, Node::Alternatives(_))
            || is_possessive && !matches!(atom, Node::Class(_));
        let atom = if is_atomic { Node::Atomic(Box::new(atom)) } else { atom };
        let repeat = Node::Repeat(Quantifier { min, max, is_greedy }, Box::new(atom));
        Ok(if is_possessive { Node::Atomic(Box::new(repeat)) } else { repeat })
    }

    /// The rest of `{2}`, `{2,}` or `{2,5}`.
    fn counts(&mut self) -> Parsed<(u32, Option<u32>)> {
        if !self.raw(0).is_some_and(|it| it.is_ascii_digit()) {
            return invalid(r"'{' must start a count such as {2,5}; write \{ for the character");
        }
        let min = self.count()?;
        let max = match self.eat(',') {
            true if self.peek() == Some('}') => None,
            true => Some(self.count()?),
            false => Some(min),
        };
        if !self.eat('}') {
            return invalid("a count has no closing '}'");
        }
        if max.is_some_and(|max| max < min) {
            return invalid("a count has a maximum below its minimum");
        }
        Ok((min, max))
    }

    fn count(&mut self) -> Parsed<u32> {
        let mut count = 0_u32;
        while let Some(digit) = self.digit(10) {
            count = count.saturating_mul(10).saturating_add(digit);
        }
        if i32::try_from(count).is_ok() { Ok(count) } else { invalid("a count is too large") }
    }

    /// The rest of a group after `(`. `None` if it only sets flags, for the rest of the enclosing group.
    fn group(&mut self) -> Parsed<Option<Node>> {
        let outer_flags = self.flags;
        let node = if self.eat('?') {
            match self.next_raw() {
                Some(':') => Node::Sequence(vec![self.alternatives()?]),
                Some('>') => Node::Atomic(Box::new(self.alternatives()?)),
                Some(sign @ ('=' | '!')) => self.look_around(false, sign)?,
                Some('<') => match self.peek() {
                    Some(sign @ ('=' | '!')) => {
                        self.position += 1;
                        self.look_around(true, sign)?
                    }
                    _ => self.named_group()?,
                },
                other => {
                    self.position -= usize::from(other.is_some());
                    if self.inline_flags()? == ')' {
                        return Ok(None);
                    }
                    Node::Sequence(vec![self.alternatives()?])
                }
            }
        } else {
            self.capturing_group()?
        };
        if !self.eat(')') {
            return invalid("a group has no closing ')'");
        }
        self.flags = outer_flags;
        Ok(Some(node))
    }

    fn capturing_group(&mut self) -> Parsed<Node> {
        self.groups += 1;
        Ok(Node::Group(self.groups, Box::new(self.alternatives()?)))
    }

    fn named_group(&mut self) -> Parsed<Node> {
        let name = self.group_name()?;
        if self.names.iter().any(|(known, _)| *known == name) {
            return invalid(format!("two groups have the name '{name}'"));
        }
        self.names.push((name, self.groups + 1));
        self.capturing_group()
    }

    /// The rest of `<name>`.
    fn group_name(&mut self) -> Parsed<String> {
        let mut name = String::new();
        while let Some(character) = self.peek().filter(char::is_ascii_alphanumeric) {
            name.push(character);
            self.position += 1;
        }
        if !name.starts_with(|it: char| it.is_ascii_alphabetic()) || !self.eat('>') {
            return invalid("a group's name must be a letter, then letters or digits, then '>'");
        }
        Ok(name)
    }

    fn look_around(&mut self, is_behind: bool, sign: char) -> Parsed<Node> {
        let node = Box::new(self.alternatives()?);
        Ok(Node::LookAround { is_behind, is_negated: sign == '!', node })
    }

    /// Applies the flags after `(?`, and returns the `)` or `:` that ends them.
    fn inline_flags(&mut self) -> Parsed<char> {
        let mut is_on = true;
        loop {
            match self.next() {
                Some(end @ (')' | ':')) => return Ok(end),
                Some('-') if is_on => is_on = false,
                Some('c') => return unsupported("the flag 'c'"),
                Some(letter) if Flags::LETTERS.contains(letter) => self.flags.set(letter, is_on),
                _ => return invalid("'(?' must start flags, a look-around or a named group"),
            }
        }
    }
}
