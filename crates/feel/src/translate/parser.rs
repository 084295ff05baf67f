//! A recursive descent parser with JUEL's grammar, which translates while it reads.

use super::operators::{Language, is_empty};
use super::term::{Kind, Precedence, Term};
use super::tokens::{Token, tokens};
use super::{DEPTH_MAX, FEEL_BYTES_MAX, TEXT_BYTES_MAX, members};

/// The spellings of operators, each with its FEEL.
type Operators = &'static [(&'static str, &'static str)];

type Combine = fn(Language, &Term, &str, &Term) -> Option<Term>;

const MINUS: Operators = &[("-", "-"), ("–", "-"), ("−", "-")];

/// The binary operators, by ascending precedence.
#[rustfmt::skip]
const LEVELS: [(Operators, Combine); 6] = [
    (&[("||", "or"), ("or", "or")], Language::junction),
    (&[("&&", "and"), ("and", "and")], Language::junction),
    (&[("==", "="), ("===", "="), ("=", "="), ("eq", "="),
       ("!=", "!="), ("!==", "!="), ("≠", "!="), ("ne", "!=")], Language::equality),
    (&[("<", "<"), ("lt", "<"), ("<=", "<="), ("≤", "<="), ("le", "<="),
       (">", ">"), ("gt", ">"), (">=", ">="), ("≥", ">="), ("ge", ">=")], Language::order),
    (&[("+", "+"), ("-", "-"), ("–", "-"), ("−", "-")], Language::arithmetic),
    (&[("*", "*"), ("/", "/"), ("div", "/"), ("%", "%"), ("mod", "%")], Language::arithmetic),
];

pub(super) fn parse(text: &str, language: Language) -> Option<Term> {
    if text.len() > TEXT_BYTES_MAX {
        return None;
    }
    let mut parser = Parser { tokens: tokens(text)?, at: 0, language };
    let term = parser.choice(0)?;
    (parser.at == parser.tokens.len()).then_some(term)
}

fn bounded(term: Term) -> Option<Term> {
    (term.text.len() <= FEEL_BYTES_MAX).then_some(term)
}

struct Parser<'a> {
    tokens: Vec<Token<'a>>,
    at: usize,
    language: Language,
}

impl<'a> Parser<'a> {
    fn next(&mut self) -> Option<Token<'a>> {
        self.at += 1;
        self.tokens.get(self.at - 1).cloned()
    }

    fn take(&mut self, sign: &str) -> bool {
        let found = self.tokens.get(self.at) == Some(&Token::Sign(sign));
        self.at += usize::from(found);
        found
    }

    /// Takes the next token if it is one of these operators, and returns its FEEL.
    fn operator(&mut self, known: Operators) -> Option<&'static str> {
        let (Token::Sign(next) | Token::Name(next)) = self.tokens.get(self.at)? else {
            return None;
        };
        let (_, feel) = known.iter().find(|(spelling, _)| spelling == next)?;
        self.at += 1;
        Some(feel)
    }

    /// `a ? b : c`, or anything that binds more tightly.
    fn choice(&mut self, depth: u32) -> Option<Term> {
        let condition = self.binary(0, depth)?;
        if !self.take("?") {
            return Some(condition);
        }
        let then = self.choice(depth + 1)?;
        let otherwise = self.take(":").then(|| self.choice(depth + 1))??;
        bounded(self.language.choice(&condition, &then, &otherwise)?)
    }

    fn binary(&mut self, level: usize, depth: u32) -> Option<Term> {
        let Some((operators, combine)) = LEVELS.get(level) else { return self.unary(depth) };
        let mut left = self.binary(level + 1, depth)?;
        while let Some(operator) = self.operator(operators) {
            let right = self.binary(level + 1, depth)?;
            left = bounded(combine(self.language, &left, operator, &right)?)?;
        }
        Some(left)
    }

    fn unary(&mut self, depth: u32) -> Option<Term> {
        let language = self.language;
        if depth > DEPTH_MAX {
            None
        } else if self.operator(&[("!", "not"), ("not", "not")]).is_some() {
            language.not(&self.unary(depth + 1)?)
        } else if self.operator(&[("empty", "")]).is_some() {
            Some(is_empty(&self.unary(depth + 1)?))
        } else if self.operator(MINUS).is_some() {
            language.negation(&self.unary(depth + 1)?)
        } else {
            self.path(depth).filter(|it| it.kind != Kind::Scope)
        }
    }

    /// A value with its properties, indexes and method calls.
    fn path(&mut self, depth: u32) -> Option<Term> {
        let mut value = self.value(depth)?;
        loop {
            value = bounded(if self.take(".") {
                let Token::Name(name) = self.next()? else { return None };
                match self.take("(") {
                    true => members::method(&value, name, &self.arguments(depth)?)?,
                    false => members::property(&value, name)?,
                }
            } else if self.take("[") {
                let key = self.choice(depth + 1)?;
                self.take("]").then(|| members::index(&value, &key))??
            } else {
                return Some(value);
            })?;
        }
    }

    fn value(&mut self, depth: u32) -> Option<Term> {
        match self.next()? {
            Token::Number(it) => Some(Term::new(it.to_owned(), Precedence::Primary, Kind::Number)),
            Token::String(content) => Some(Term::string(&content)),
            Token::Name(name) if self.take("(") => (self.take(")")
                && self.language == Language::Juel)
                .then(|| members::function(name))?,
            Token::Name(name) => members::identifier(name),
            Token::Sign("(") => {
                let inner = self.choice(depth + 1)?;
                self.take(")").then_some(inner)
            }
            Token::Sign(_) => None,
        }
    }

    /// The arguments of a call, after its opening parenthesis.
    fn arguments(&mut self, depth: u32) -> Option<Vec<Term>> {
        let mut arguments = Vec::new();
        while !self.take(")") {
            if !arguments.is_empty() && !self.take(",") {
                return None;
            }
            arguments.push(self.choice(depth + 1)?);
        }
        Some(arguments)
    }
}
