//! Pairs brackets ahead of the parser. Ranges mix and reverse them: `(1..5]`, `]1..5[`.

use super::lexer::Kind as TokenKind;
use super::{Parsed, Parser, Syntax};
use crate::ParseError;
use crate::node::Program;

/// Keywords that follow an operand. Elsewhere these words are names.
const INFIX: [&str; 9] =
    ["and", "or", "in", "between", "instance", "then", "else", "return", "satisfies"];

/// An open bracket, brace or parenthesis.
struct Open {
    index: usize,
    /// Whether it is a `[` that starts a list or a range, not a filter.
    is_list: bool,
    /// Whether the `..` of its range has been read.
    is_range: bool,
    /// Unfinished iterator clauses, whose `..` has no brackets.
    iterations: usize,
}

impl<'a> Parser<'a> {
    /// Parses a whole text. If that fails after brackets were paired, it tries again with only
    /// parentheses paired, as Skep 0.1.2 did: stored models have texts such as
    /// `not(? in (1..5]), 7`, which parse only if their `not` is a call.
    pub(super) fn parse(
        text: &'a str,
        syntax: &'a Syntax<'a>,
        root: fn(&mut Parser<'a>) -> Parsed,
    ) -> Result<Program, ParseError> {
        let mut parser = Parser::new(text, syntax).map_err(|error| *error)?;
        let parsed = root(&mut parser);
        let has_paired = !parser.closing.is_empty();
        match parsed.and_then(|node| parser.finish(node)) {
            Err(error) if has_paired => {
                let again = Parser::new(text, syntax).and_then(|mut parser| {
                    parser.closing = parser.paired_parentheses();
                    let node = root(&mut parser)?;
                    parser.finish(node)
                });
                again.map_err(|_| *error)
            }
            result => result.map_err(|error| *error),
        }
    }

    /// For each `(` the matching `)`, regardless of ranges.
    fn paired_parentheses(&self) -> Vec<Option<u32>> {
        let mut closing = vec![None; self.tokens.len()];
        let mut open = Vec::new();
        for (index, token) in self.tokens.iter().enumerate() {
            if token.kind == TokenKind::ParenOpen {
                open.push(index);
            } else if token.kind == TokenKind::ParenClose
                && let Some(slot) = open.pop().and_then(|index| closing.get_mut(index))
            {
                *slot = Some(index as u32);
            }
        }
        closing
    }

    /// For each opening token the one that closes it.
    pub(super) fn paired_brackets(&self) -> Vec<Option<u32>> {
        let mut closing = vec![None; self.tokens.len()];
        let mut open: Vec<Open> = Vec::new();
        let mut after_operand = false;
        for (index, token) in self.tokens.iter().enumerate() {
            after_operand = match self.opens(index, open.last(), after_operand) {
                Some(true) => {
                    let is_list = token.kind == TokenKind::BracketOpen && !after_operand;
                    open.push(Open { index, is_list, is_range: false, iterations: 0 });
                    false
                }
                Some(false) => {
                    let Some(opened) = open.pop() else { continue };
                    if let Some(slot) = closing.get_mut(opened.index) {
                        *slot = Some(index as u32);
                    }
                    // The body follows the parameters of a function.
                    opened.index.checked_sub(1).is_none_or(|at| self.word_at(at) != "function")
                }
                None => {
                    if let Some(inner) = open.last_mut() {
                        self.track_range(index, inner, after_operand);
                    }
                    self.ends_operand(index, after_operand)
                }
            };
        }
        closing
    }

    /// Whether the token opens or closes; none if it is no bracket, brace or parenthesis.
    fn opens(&self, index: usize, inner: Option<&Open>, after_operand: bool) -> Option<bool> {
        match self.tokens.get(index)?.kind {
            TokenKind::ParenOpen | TokenKind::BraceOpen => Some(true),
            TokenKind::ParenClose | TokenKind::BraceClose => Some(false),
            TokenKind::BracketOpen => Some(!(after_operand && inner.is_some_and(|it| it.is_range))),
            TokenKind::BracketClose => {
                let is_empty_list = inner.is_some_and(|it| it.is_list && it.index + 1 == index);
                // The next token decides after a type such as `list<number>`.
                Some(!after_operand && !is_empty_list && self.starts_endpoint(index + 1))
            }
            _ => None,
        }
    }

    fn track_range(&self, index: usize, inner: &mut Open, after_operand: bool) {
        match self.word_at(index) {
            "for" | "some" | "every" if !after_operand && self.starts_endpoint(index + 1) => {
                inner.iterations += 1;
            }
            "return" | "satisfies" if after_operand => {
                inner.iterations = inner.iterations.saturating_sub(1);
            }
            ".." if inner.iterations == 0 => inner.is_range = true,
            _ => {}
        }
    }

    fn ends_operand(&self, index: usize, after_operand: bool) -> bool {
        use TokenKind::{Name, Number, Question, Quoted, Symbol, Text};
        match self.tokens.get(index).map(|token| token.kind) {
            Some(Name) => !(after_operand && INFIX.contains(&self.word_at(index))),
            kind => matches!(kind, Some(Quoted | Number | Text | Question | Symbol)),
        }
    }

    fn starts_endpoint(&self, index: usize) -> bool {
        use TokenKind::{At, BraceOpen, Minus, ParenOpen};
        let kind = self.tokens.get(index).map(|token| token.kind);
        matches!(kind, Some(At | BraceOpen | Minus | ParenOpen)) || self.ends_operand(index, true)
    }

    fn word_at(&self, index: usize) -> &'a str {
        self.tokens.get(index).map_or("", |token| self.text_of(*token))
    }
}
