//! `+ - * / **`: the operands, numbers and strings.

use super::{Evaluated, Evaluator, durations, shown};
use crate::limits::{DIVISION_STEPS, POWER_STEPS};
use crate::node::{Arithmetic, Node, Operator, Span};
use crate::{Number, Value, WarningKind};

impl Evaluator<'_> {
    pub(super) fn arithmetic(&mut self, arithmetic: &Arithmetic, span: Span) -> Evaluated {
        self.steps(arithmetic.rest.iter().map(|(operator, _)| steps_of(*operator)).sum())?;
        let mut rest = arithmetic.rest.iter();
        let mut result = match rest.as_slice() {
            [(operator, right), ..]
                if self.is_at_hand(&arithmetic.first) & self.is_at_hand(right) =>
            {
                rest.next();
                let (left, right) = (self.peek(&arithmetic.first), self.peek(right));
                match numbers(*operator, left, right) {
                    Some(number) => number.into(),
                    None => {
                        let (left, right) = (left.clone(), right.clone());
                        self.apply(*operator, &left, &right, span)?
                    }
                }
            }
            _ => self.eval(&arithmetic.first)?,
        };
        for (operator, right_node) in rest {
            if self.is_at_hand(right_node)
                && let Some(number) = numbers(*operator, &result, self.peek(right_node))
            {
                result = number.into();
                continue;
            }
            let right = self.eval(right_node)?;
            result = self.apply(*operator, &result, &right, span)?;
        }
        Ok(result)
    }

    fn apply(&mut self, operator: Operator, left: &Value, right: &Value, span: Span) -> Evaluated {
        if let (Operator::Add, Value::String(left), Value::String(right)) = (operator, left, right)
        {
            return self.concatenate(left, right);
        }
        let result = match numbers(operator, left, right) {
            Some(number) => Some(number.into()),
            None => durations::apply(operator, left, right, self.dialect()),
        };
        match result {
            Some(value) => Ok(value),
            None => Ok(self.warn_operator(operator, left, right, span)),
        }
    }

    fn concatenate(&mut self, left: &str, right: &str) -> Evaluated {
        self.bytes((left.len() + right.len()) as u64)?;
        let mut text = String::with_capacity(left.len() + right.len());
        text.push_str(left);
        text.push_str(right);
        Ok(text.into())
    }

    #[cold]
    fn warn_operator(
        &mut self,
        operator: Operator,
        left: &Value,
        right: &Value,
        span: Span,
    ) -> Value {
        let (left, right) = (shown(left), shown(right));
        let (verb, first, preposition, second) = match operator {
            Operator::Add => ("add", right, "to", left),
            Operator::Subtract => ("subtract", right, "from", left),
            Operator::Multiply => ("multiply", left, "by", right),
            Operator::Divide => ("divide", left, "by", right),
            Operator::Power => ("raise", left, "to", right),
        };
        let message = format_args!("Can't {verb} '{first}' {preposition} '{second}'");
        self.warn(WarningKind::InvalidType, span, message);
        Value::Null
    }

    pub(super) fn negate(&mut self, operand: &Node, span: Span) -> Evaluated {
        let value = self.eval(operand)?;
        match value {
            Value::Number(number) => Ok(number.negate().into()),
            other => match durations::negate(&other, self.dialect()) {
                Some(negative) => Ok(negative),
                None => {
                    self.warn_type("number", &other, span);
                    Ok(Value::Null)
                }
            },
        }
    }
}

fn steps_of(operator: Operator) -> u64 {
    match operator {
        Operator::Add | Operator::Subtract | Operator::Multiply => 1,
        Operator::Divide => DIVISION_STEPS,
        Operator::Power => POWER_STEPS,
    }
}

/// The result for two numbers; none for other values, and beyond the range of numbers.
#[inline]
fn numbers(operator: Operator, left: &Value, right: &Value) -> Option<Number> {
    let (Value::Number(left), Value::Number(right)) = (left, right) else { return None };
    match operator {
        Operator::Add => left.checked_add(*right),
        Operator::Subtract => left.checked_sub(*right),
        Operator::Multiply => left.checked_mul(*right),
        Operator::Divide => left.checked_div(*right),
        Operator::Power => left.checked_pow(*right),
    }
}
