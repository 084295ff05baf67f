//! Conditions on variables, with the same meaning in the state of a partition and in its view.

use crate::json;
use crate::search::{Condition, Test};
use crate::value::{Cell, Value};

impl Condition {
    /// The same condition on a variable, as [`Test::Json`] when its name may be a path or it compares by order.
    #[must_use]
    pub fn on_variable(mut self, name: &str) -> Self {
        name.clone_into(&mut self.variable);
        if name.contains('.') || self.test().is_ordering() {
            self.json_test = std::mem::replace(&mut self.test, Test::Json.into());
            self.sort_operands();
        }
        self
    }

    /// Establishes the order that [`Test::Json`] relies on.
    pub fn sort_operands(&mut self) {
        self.operands.sort_by(|one, other| one.cell().cmp(&other.cell()));
    }

    /// How values are compared, whether or not they are read as JSON.
    #[must_use]
    pub fn value_test(&self) -> Test {
        if self.test() == Test::Json { self.json_test() } else { self.test() }
    }

    /// The variables that decide it: the one with the whole name, and the one that a path begins with.
    pub fn variable_names(&self) -> impl Iterator<Item = &str> {
        let root = self.variable.split_once('.').filter(|_| self.test() == Test::Json);
        std::iter::once(self.variable.as_str()).chain(root.map(|(root, _)| root))
    }

    /// Whether the label `variable` of a JSON object fulfils it. Operands are JSON, apart from patterns. A number never
    /// equals a string.
    #[must_use]
    pub fn holds_for_label(&self, labels: &str) -> bool {
        let is_match = json::member(labels, &self.variable).is_some_and(|value| {
            let mut orderings = (self.operands.iter())
                .flat_map(|operand| operand.cell().each_text())
                .filter(|operand| operand.starts_with('"') == value.starts_with('"'))
                .filter_map(|operand| json::compare(value, operand));
            match self.test().positive() {
                test if test == Test::In || test.is_ordering() => {
                    orderings.any(|it| test.accepts(it))
                }
                Test::Exists => true,
                test => json::string(value).is_some_and(|it| self.holds_as(test, Cell::Text(&it))),
            }
        });
        is_match != self.test().is_negated()
    }

    /// Whether one of those variables is a match. A negated condition holds without a match, any other with one.
    #[must_use]
    pub fn is_match(&self, name: &str, value: &str) -> bool {
        let test = self.value_test().positive();
        if self.test() != Test::Json {
            return self.holds_as(test, Cell::Text(value));
        }
        let path = self.variable.strip_prefix(name).and_then(|rest| rest.strip_prefix('.'));
        json::any_at(value, path, |value| match test {
            Test::In => self.operands.binary_search_by_key(&Cell::Text(value), Value::cell).is_ok(),
            _ if test.is_ordering() => match self.operands.first().map(Value::cell) {
                Some(Cell::Text(bound)) => {
                    json::compare(value, bound).is_some_and(|it| test.accepts(it))
                }
                _ => false,
            },
            _ => self.holds_as(test, Cell::Text(value)),
        })
    }
}
