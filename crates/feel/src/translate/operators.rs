//! The operators, with JUEL's rules for null.

use super::term::{Kind, Precedence, Term};

/// The source language.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Language {
    Juel,
    /// Its rules for null are unknown.
    Other,
}

/// FEEL's `=` gives null for operands of different types, and this function does not.
pub(super) fn is_empty(operand: &Term) -> Term {
    let text = format!("list contains([null, \"\", [], {{}}], {})", operand.text);
    Term::new(text, Precedence::Primary, Kind::Boolean)
}

fn comparison(left: &Term, operator: &str, right: &Term) -> Term {
    let [left, right] = [left, right].map(|it| it.at(Precedence::Sum));
    Term::new(format!("{left} {operator} {right}"), Precedence::Comparison, Kind::Boolean)
}

fn truth() -> Term {
    Term::new("true".to_owned(), Precedence::Primary, Kind::Boolean)
}

impl Language {
    fn null_if(self, operand: &Term) -> Option<&str> {
        operand.null_if.as_deref().filter(|_| self == Self::Juel)
    }

    /// An operand in which null is `false`.
    fn boolean(self, operand: &Term) -> Option<Term> {
        matches!(operand.kind, Kind::Boolean | Kind::Unknown).then(|| match self.null_if(operand) {
            Some(_) => comparison(operand, "=", &truth()),
            None => operand.clone(),
        })
    }

    /// An operand in which null is 0.
    fn number(self, operand: &Term) -> Option<Term> {
        let is_concatenated = self == Self::Other && operand.kind == Kind::String;
        if !is_concatenated && !matches!(operand.kind, Kind::Number | Kind::Unknown) {
            return None;
        }
        let or_zero = format!("get or else({}, 0)", operand.text);
        Some(match self.null_if(operand) {
            Some(_) => Term::new(or_zero, Precedence::Primary, Kind::Number),
            None => operand.clone(),
        })
    }

    pub(super) fn choice(self, condition: &Term, then: &Term, otherwise: &Term) -> Option<Term> {
        let (condition, first) = (self.boolean(condition)?, then.at(Precedence::Or));
        let text =
            format!("if {} then {first} else {}", condition.at(Precedence::Or), otherwise.text);
        let is_typed = |it: &Term| it.kind == then.kind && it.null_if.is_none();
        Some(match is_typed(then) && is_typed(otherwise) {
            true => Term::new(text, Precedence::If, then.kind),
            false => Term::unknown(text, Precedence::If),
        })
    }

    /// `and` or `or`.
    pub(super) fn junction(self, left: &Term, operator: &str, right: &Term) -> Option<Term> {
        let precedence = if operator == "or" { Precedence::Or } else { Precedence::And };
        let [left, right] = [self.boolean(left)?, self.boolean(right)?].map(|it| it.at(precedence));
        Some(Term::new(format!("{left} {operator} {right}"), precedence, Kind::Boolean))
    }

    pub(super) fn not(self, operand: &Term) -> Option<Term> {
        let text = format!("not({})", self.boolean(operand)?.text);
        Some(match self.null_if(operand) {
            Some(_) => comparison(operand, "!=", &truth()),
            None => Term::new(text, Precedence::Primary, Kind::Boolean),
        })
    }

    /// `=` or `!=`. JUEL's `x == 'true'` and `x == '1'` also hold for a boolean and a number.
    pub(super) fn equality(self, left: &Term, operator: &str, right: &Term) -> Option<Term> {
        let converted = |operand: &Term, other: &Term| {
            let is_other_type =
                |it: &str| matches!(it, "true" | "false") || it.parse::<i64>().is_ok();
            let is_converted = self == Self::Juel
                && operand.kind != Kind::String
                && other.literal.as_deref().is_some_and(is_other_type);
            match is_converted {
                true => Term::unknown(format!("string({})", operand.text), Precedence::Primary),
                false => operand.clone(),
            }
        };
        let (left, right) = (converted(left, right), converted(right, left));
        are_comparable(&left, &right).then(|| comparison(&left, operator, &right))
    }

    /// `<`, `<=`, `>` or `>=`. In JUEL, null is neither less nor greater than anything, and equals itself.
    pub(super) fn order(self, left: &Term, operator: &str, right: &Term) -> Option<Term> {
        let has_number =
            |it: &Term| it.literal.as_ref().is_some_and(|it| it.parse::<f64>().is_ok());
        if !are_comparable(left, right) || has_number(left) || has_number(right) {
            return None;
        }
        let compared = comparison(left, operator, right);
        let (text, precedence) = match (self.null_if(left), self.null_if(right)) {
            (None, None) => return Some(compared),
            (Some(it), None) | (None, Some(it)) => {
                (format!("{it} != null and {}", compared.text), Precedence::And)
            }
            (Some(a), Some(b)) if operator.ends_with('=') => {
                let (equal, compared) = (comparison(left, "=", right).text, compared.text);
                (
                    format!("if {a} = null or {b} = null then {equal} else {compared}"),
                    Precedence::If,
                )
            }
            (Some(a), Some(b)) => {
                (format!("{a} != null and {b} != null and {}", compared.text), Precedence::And)
            }
        };
        Some(Term::new(text, precedence, Kind::Boolean))
    }

    /// `+`, `-`, `*`, `/` or `%`.
    pub(super) fn arithmetic(self, left: &Term, operator: &str, right: &Term) -> Option<Term> {
        let (left, right) = (self.number(left)?, self.number(right)?);
        let (own, tighter) = match operator {
            "+" | "-" => (Precedence::Sum, Precedence::Product),
            _ => (Precedence::Product, Precedence::Negation),
        };
        let (a, b) = (left.at(own), right.at(tighter));
        let kind = if self == Self::Juel { Kind::Number } else { Kind::Unknown };
        Some(match (operator, self) {
            // The remainder has the sign of the dividend, and `modulo` that of the divisor.
            ("%", Self::Juel) => {
                Term::new(format!("{a} - {b} * round down({a} / {b}, 0)"), Precedence::Sum, kind)
            }
            ("%", Self::Other) => {
                let text = format!("modulo({}, {})", left.text, right.text);
                Term::new(text, Precedence::Primary, kind)
            }
            _ => Term::new(format!("{a} {operator} {b}"), own, kind),
        })
    }

    pub(super) fn negation(self, operand: &Term) -> Option<Term> {
        let text = format!("-{}", self.number(operand)?.at(Precedence::Primary));
        Some(Term::new(text, Precedence::Negation, Kind::Number))
    }
}

/// A variable holds a date as a string, so it cannot be compared with the current time.
fn are_comparable(left: &Term, right: &Term) -> bool {
    let kinds = [left.kind, right.kind];
    left.kind == right.kind || kinds.contains(&Kind::Unknown) && !kinds.contains(&Kind::Time)
}
