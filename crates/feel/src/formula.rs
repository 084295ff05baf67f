//! Static analysis: a condition as a propositional formula over comparisons with literals.

use std::cmp::Ordering::{self, Equal, Greater, Less};
use std::sync::Arc;

use crate::Value;
use crate::node::{Comparison, Kind, Node, Program};

/// The boolean structure of a condition. Conditions that test the same [`Term`] depend on each other.
#[derive(Clone, Debug, PartialEq)]
pub enum Formula {
    /// `not(...)`.
    Not(Box<Formula>),
    /// All are true.
    And(Vec<Formula>),
    /// At least one is true.
    Or(Vec<Formula>),
    /// The term compares with the literal in one of these ways. What has no finer structure is compared with `true`.
    Compare(Term, &'static [Ordering], Value),
}

/// A subexpression whose value is unknown.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Term {
    /// Its text without spaces outside of strings. `a<=>b` is the sign of a comparison between two terms.
    pub text: String,
    /// What it reads: the name of a variable, and the keys that follow it.
    pub paths: Vec<Vec<Arc<str>>>,
    /// It is its only path.
    pub is_path: bool,
}

/// The parser limits the depth of the tree, and so of this recursion.
pub(crate) fn of(program: &Program, node: &Node) -> Formula {
    let all = |nodes: &[Node]| nodes.iter().map(|it| of(program, it)).collect();
    let structured = match &node.kind {
        Kind::Literal(Value::Boolean(true)) => Some(Formula::And(Vec::new())),
        Kind::Literal(Value::Boolean(false)) => Some(Formula::Or(Vec::new())),
        Kind::And(nodes) => Some(Formula::And(all(nodes))),
        Kind::Or(nodes) => Some(Formula::Or(all(nodes))),
        Kind::Builtin(call) if call.overload.name == "not" => {
            call.arguments.first().map(|it| Formula::Not(Box::new(of(program, it))))
        }
        Kind::Compare(comparison, nodes) => {
            let [left, right] = &**nodes;
            Some(compare(program, left, *comparison, right))
        }
        Kind::Between(nodes) => {
            let [value, lower, upper] = &**nodes;
            Some(Formula::And(vec![
                compare(program, value, Comparison::GreaterEqual, lower),
                compare(program, value, Comparison::LessEqual, upper),
            ]))
        }
        Kind::In(it) => membership(&term(program, &it.value), &it.test),
        _ => None,
    };
    structured.unwrap_or_else(|| Formula::Compare(term(program, node), &[Equal], true.into()))
}

fn orderings(comparison: Comparison, is_swapped: bool) -> &'static [Ordering] {
    match (comparison, is_swapped) {
        (Comparison::Equal, _) => &[Equal],
        (Comparison::NotEqual, _) => &[Less, Greater],
        (Comparison::Less, false) | (Comparison::Greater, true) => &[Less],
        (Comparison::Greater, false) | (Comparison::Less, true) => &[Greater],
        (Comparison::LessEqual, false) | (Comparison::GreaterEqual, true) => &[Less, Equal],
        (Comparison::GreaterEqual, false) | (Comparison::LessEqual, true) => &[Equal, Greater],
    }
}

fn is_scalar(value: &Value) -> bool {
    matches!(value, Value::Null | Value::Boolean(_) | Value::Number(_) | Value::String(_))
}

fn scalar(node: &Node) -> Option<Value> {
    match &node.kind {
        Kind::Negate(it) => Some(it.literal()?.as_number()?.negate().into()),
        _ => node.literal().filter(|it| is_scalar(it)).cloned(),
    }
}

fn compare(program: &Program, left: &Node, comparison: Comparison, right: &Node) -> Formula {
    if let Some(value) = scalar(right) {
        return Formula::Compare(term(program, left), orderings(comparison, false), value);
    }
    if let Some(value) = scalar(left) {
        return Formula::Compare(term(program, right), orderings(comparison, true), value);
    }
    let (left, right) = (term(program, left), term(program, right));
    let is_swapped = left.text > right.text;
    let (first, second) = if is_swapped { (right, left) } else { (left, right) };
    let text = format!("{}<=>{}", first.text, second.text);
    let sign = Term { text, paths: [first.paths, second.paths].concat(), is_path: false };
    Formula::Compare(sign, orderings(comparison, is_swapped), 0_i64.into())
}

/// What follows `in`, if it consists of literals.
fn membership(term: &Term, test: &Node) -> Option<Formula> {
    let atom = |comparison, value: &Value| {
        let orderings = orderings(comparison, false);
        is_scalar(value).then(|| Formula::Compare(term.clone(), orderings, value.clone()))
    };
    match &test.kind {
        Kind::Tests(it) => {
            let tests = it.tests.iter().map(|test| membership(term, test));
            let any = Formula::Or(tests.collect::<Option<_>>()?);
            Some(if it.negated { Formula::Not(Box::new(any)) } else { any })
        }
        Kind::TestCompare(comparison, it) => atom(*comparison, &scalar(&it.bound)?),
        Kind::TestValue(it) => match &it.value.kind {
            Kind::Literal(Value::List(items)) => {
                let items = items.iter().map(|item| atom(Comparison::Equal, &item));
                Some(Formula::Or(items.collect::<Option<_>>()?))
            }
            Kind::Range(range) => {
                let above = if range.start_included {
                    Comparison::GreaterEqual
                } else {
                    Comparison::Greater
                };
                let below =
                    if range.end_included { Comparison::LessEqual } else { Comparison::Less };
                let (start, end) = (scalar(&range.start)?, scalar(&range.end)?);
                Some(Formula::And(vec![atom(above, &start)?, atom(below, &end)?]))
            }
            _ => atom(Comparison::Equal, &scalar(&it.value)?),
        },
        _ => None,
    }
}

fn term(program: &Program, root: &Node) -> Term {
    let (mut paths, mut open) = (Vec::new(), vec![(root, Vec::new())]);
    let mut is_path = true;
    while let Some((node, mut keys)) = open.pop() {
        match &node.kind {
            Kind::Global(slot) => {
                keys.extend(program.variables.get(*slot as usize).cloned());
                keys.reverse();
                paths.push(keys);
            }
            Kind::Path(path) => {
                keys.push(Arc::clone(&path.key));
                open.push((&path.target, keys));
            }
            _ => {
                is_path = false;
                open.extend(node.children().into_iter().rev().map(|it| (it, Vec::new())));
            }
        }
    }
    let text = match paths.first().filter(|_| is_path) {
        Some(path) => path.join("."),
        None => {
            let source = program.text.get(root.span.start as usize..root.span.end as usize);
            // Every second part is inside a string.
            let parts = source.unwrap_or_default().split('"').enumerate().map(|(at, part)| {
                if at % 2 == 0 { part.split_whitespace().collect() } else { part.to_owned() }
            });
            parts.collect::<Vec<String>>().join("\"")
        }
    };
    Term { text, paths, is_path }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Expression;

    fn formula(text: &str) -> Formula {
        Expression::parse(text).unwrap().formula()
    }

    #[test]
    fn spellings_of_one_condition_have_one_formula() {
        for (one, other) in [
            ("a.b", "a.b = true"),
            ("5 < n", "n>5"),
            ("a > b", "b < a"),
            ("count( items ) > -1", "count(items) > -1"),
            ("n between 1 and 3", "n >= 1 and n <= 3"),
            ("n in [1..3)", "n >= 1 and n < 3"),
            (r#"s in ("a", "b")"#, r#"s = "a" or s = "b""#),
            (r#"s in ["a", "b"]"#, r#"s = "a" or s = "b""#),
        ] {
            assert_eq!(formula(one), formula(other), "{one}");
        }
        assert_eq!(formula("not(x)"), Formula::Not(Box::new(formula("x"))));
        assert_ne!(formula(r#"contains(s, "a b")"#), formula(r#"contains(s, "ab")"#));
    }

    #[test]
    fn a_term_has_the_paths_that_it_reads() {
        let Formula::Compare(term, ..) = formula("some it in order.items satisfies it > limit")
        else {
            panic!("a quantifier has no finer structure")
        };
        let paths: Vec<String> = term.paths.iter().map(|it| it.join(".")).collect();
        assert_eq!((paths.join(" ").as_str(), term.is_path), ("order.items limit", false));
    }
}
