//! Character classes in brackets, and case folding.

use std::sync::LazyLock;

use super::escape::Escaped;
use super::{Parsed, Parser, invalid};
use crate::builtin::pattern::syntax::{Class, Folding, class_of, contains, range};

/// Java folds these into one another, unlike Unicode's simple case folding.
const LETTERS_I: [char; 4] = ['i', 'I', 'İ', 'ı'];

static CASED: LazyLock<Class> = LazyLock::new(|| {
    class_of(r"\p{Changes_When_Casemapped}", false).unwrap_or_else(|| range('\0', char::MAX))
});

impl Parser {
    /// The rest of a class after `[`.
    pub(super) fn class(&mut self) -> Parsed<Class> {
        let is_negated = self.raw(0) == Some('^');
        self.position += usize::from(is_negated);
        // The operands of `&&` so far, and the union after the last one.
        let (mut intersection, mut union) = (None::<Class>, None::<Class>);
        loop {
            let member = match self.next() {
                None => return invalid("a character class has no closing ']'"),
                Some(']') if intersection.is_some() || union.is_some() => break,
                Some('[') => self.nested(Self::class)?,
                Some('&') if self.eat('&') => {
                    intersection = intersect(intersection, union.take());
                    if self.peek() == Some(']')
                        || intersection.is_none() && self.peek() == Some('&')
                    {
                        return invalid("'&&' has no operand");
                    }
                    continue;
                }
                Some(first) => self.member(first)?,
            };
            union.get_or_insert_with(Class::empty).union(&member);
        }
        let mut class = intersect(intersection, union).unwrap_or_else(Class::empty);
        if is_negated {
            class.negate();
        }
        Ok(class)
    }

    /// A character, a range or a predefined class. A hyphen after the latter is a character.
    fn member(&mut self, first: char) -> Parsed<Class> {
        let starts_range = self.raw(1) == Some('-');
        let low = match self.bound(first, starts_range)? {
            Escaped::Character(low) => low,
            Escaped::Class(class) => return Ok(class),
        };
        if self.peek() != Some('-') || matches!(self.raw(1), None | Some('[' | ']')) {
            return Ok(self.folded(range(low, low)));
        }
        self.position += 1;
        match self.next().map(|next| self.bound(next, true)).transpose()? {
            Some(Escaped::Character(high)) if low <= high => Ok(self.folded(range(low, high))),
            _ => invalid(format!(
                r"the range that starts with '{low}-' is not ascending; write \- for a hyphen"
            )),
        }
    }

    fn bound(&mut self, character: char, is_in_range: bool) -> Parsed<Escaped> {
        if character != '\\' {
            return Ok(Escaped::Character(character));
        }
        if is_in_range && self.raw(0) == Some('v') {
            self.position += 1;
            return Ok(Escaped::Character('\u{b}'));
        }
        self.escaped_characters()
    }

    /// Adds the other cases of the letters, as the flags ask.
    pub(super) fn folded(&self, mut class: Class) -> Class {
        match self.flags.folding() {
            Folding::None => {}
            Folding::Ascii => {
                let mut letters = range('A', 'z');
                letters.intersect(&class);
                letters.case_fold_simple();
                letters.intersect(&range('A', 'z'));
                class.union(&letters);
            }
            Folding::Unicode => {
                // Folding visits every code point of a range.
                let mut letters = CASED.clone();
                letters.intersect(&class);
                letters.case_fold_simple();
                class.union(&letters);
                if LETTERS_I.iter().any(|letter| contains(&class, *letter)) {
                    LETTERS_I.iter().for_each(|letter| class.union(&range(*letter, *letter)));
                }
            }
        }
        class
    }
}

fn intersect(left: Option<Class>, right: Option<Class>) -> Option<Class> {
    left.into_iter().chain(right).reduce(|mut left, right| {
        left.intersect(&right);
        left
    })
}
