//! Evaluates an expression with the current variables of a scope, and checks the type of its result.

use std::cell::Cell;

use skep_bpmn::analysis::uses::Expected;
use skep_feel::{Evaluation, Expression, Value, Variables, WarningKind};

use super::Check;

pub(super) struct Evaluated {
    /// The error continues the sentence "the expression ...".
    pub(super) result: Result<Value, String>,
    /// It has read a variable or an entry that is absent or null, so the result changes if that is set.
    pub(super) has_gap: bool,
}

/// The variables that an expression sees.
struct Visible<'a, 'b> {
    check: &'b Check<'a>,
    scope: Option<usize>,
    /// Only a read shows which names of a filter are variables.
    has_read_null: Cell<bool>,
}

impl Variables for Visible<'_, '_> {
    fn get(&self, name: &str) -> Option<Value> {
        let value = self.check.variable(self.scope, name);
        self.has_read_null
            .set(self.has_read_null.get() || value.as_ref().is_none_or(Value::is_null));
        value
    }
}

pub(super) fn evaluate(
    check: &Check<'_>,
    scope: Option<usize>,
    expression: &Expression,
    expected: Expected,
) -> Evaluated {
    let visible = Visible { check, scope, has_read_null: Cell::new(false) };
    let evaluation = expression.evaluate(&visible, &check.environment);
    let mut has_gap = visible.has_read_null.get();
    let Evaluation { value, warnings } = match evaluation {
        Ok(evaluation) => evaluation,
        Err(error) => return Evaluated { result: Err(format!("fails: {error}")), has_gap },
    };
    has_gap |= warnings.iter().any(|it| it.kind == WarningKind::NoContextEntryFound)
        || value.is_null() && warnings.is_empty();
    let has_failed = value.is_null() && !warnings.is_empty();
    let result = match expected {
        Expected::Any if has_failed && !has_gap => {
            Err("cannot be evaluated with the types of its variables".to_owned())
        }
        Expected::Any => Ok(value),
        _ if expected.admits(&value) && !has_failed => Ok(value),
        _ => {
            Err(format!("gives a value of the type {}, not {}", value.type_name(), expected.name()))
        }
    };
    Evaluated { result, has_gap }
}
