//! Comparisons and the three-valued `and` and `or`.

use std::cmp::Ordering;

use super::{Evaluated, Evaluator, shown};
use crate::limits::TEXT_STEP_BYTES;
use crate::node::{Comparison, Kind, Node, Span};
use crate::value::{equal, order};
use crate::{Dialect, Range, Value, WarningKind};

/// What a comparison says; none if the values cannot be compared, as those of different types.
fn compare_values(
    comparison: Comparison,
    left: &Value,
    right: &Value,
    dialect: Dialect,
) -> Option<bool> {
    match comparison {
        Comparison::Equal => equal(left, right, dialect).ok(),
        Comparison::NotEqual => equal(left, right, dialect).ok().map(|equal| !equal),
        _ => order(left, right, dialect).map(|order| comparison.holds(order)),
    }
}

/// The comparison of two numbers or two strings; none for everything else.
#[inline(always)]
pub(super) fn quick(comparison: Comparison, left: &Value, right: &Value) -> Option<bool> {
    let order = match (left, right) {
        (Value::Number(left), Value::Number(right)) => left.cmp(right),
        (Value::String(left), Value::String(right)) => {
            // Longer ones cost steps, which only the evaluator counts.
            if left.len().min(right.len()) > TEXT_STEP_BYTES {
                return None;
            }
            match comparison {
                Comparison::Equal => return Some(left == right),
                Comparison::NotEqual => return Some(left != right),
                _ => left.cmp(right),
            }
        }
        _ => return None,
    };
    Some(comparison.holds(order))
}

/// Whether the value lies in the range; none if it cannot be compared with a bound.
pub(crate) fn in_range(value: &Value, range: &Range, dialect: Dialect) -> Option<bool> {
    match range.operator {
        Some(Comparison::Equal) => return equal(value, &range.start, dialect).ok(),
        Some(Comparison::NotEqual) => {
            return equal(value, &range.start, dialect).ok().map(|equal| !equal);
        }
        // A null endpoint is unknown. Only a range with an operator is unbounded.
        None if range.start.is_null() || range.end.is_null() => return None,
        _ => {}
    }
    let above = match (range.start.is_null(), range.start_included) {
        (true, _) => true,
        (_, true) => order(value, &range.start, dialect)?.is_ge(),
        (_, false) => order(value, &range.start, dialect)?.is_gt(),
    };
    let below = match (range.end.is_null(), range.end_included) {
        (true, _) => true,
        (_, true) => order(value, &range.end, dialect)?.is_le(),
        (_, false) => order(value, &range.end, dialect)?.is_lt(),
    };
    Some(above && below)
}

impl Evaluator<'_> {
    pub(super) fn compare(
        &mut self,
        comparison: Comparison,
        operands: &[Node; 2],
        span: Span,
    ) -> Evaluated {
        if let Some(result) = self.compare_quickly(comparison, operands) {
            return Ok(Value::Boolean(result));
        }
        let [left, right] = operands;
        let left = self.eval(left)?;
        let right = self.eval(right)?;
        self.compare_values(comparison, &left, &right, span)
    }

    /// Compares what can be looked at where it is, which is most of what gateways and filters ask;
    /// none (and nothing done but variables read) for everything else.
    #[inline]
    fn compare_quickly(&mut self, comparison: Comparison, operands: &[Node; 2]) -> Option<bool> {
        let [left, right] = operands;
        if let Kind::Literal(constant) = &right.kind {
            return self.compare_with_constant(comparison, left, constant);
        }
        if let Kind::Scoped(scoped) = &left.kind {
            if !(self.is_present(&scoped.outside) | self.is_present(right)) {
                return None;
            }
            let entry = self.entry_of_item(scoped);
            let entry = entry.as_ref().unwrap_or_else(|| self.peek(&scoped.outside));
            return quick(comparison, entry, self.peek(right));
        }
        if self.is_present(left) && self.is_present(right) {
            return quick(comparison, self.peek(left), self.peek(right));
        }
        None
    }

    /// [`Evaluator::compare_quickly`] for the most frequent of all comparisons.
    #[inline]
    fn compare_with_constant(
        &mut self,
        comparison: Comparison,
        left: &Node,
        constant: &Value,
    ) -> Option<bool> {
        match &left.kind {
            Kind::Global(slot) => quick(comparison, self.present(*slot)?, constant),
            Kind::Local(slot) => quick(comparison, self.local(*slot), constant),
            Kind::Scoped(scoped) => {
                let compared = scoped.items.iter().find_map(|slot| match self.local(*slot) {
                    Value::Context(context) => context.with_entry(&scoped.name, |entry| {
                        entry.map(|entry| quick(comparison, entry, constant))
                    }),
                    _ => None,
                });
                match compared {
                    Some(compared) => compared,
                    None => self.compare_with_constant(comparison, &scoped.outside, constant),
                }
            }
            _ => None,
        }
    }

    /// The value of a node that is likely a comparison.
    #[inline]
    pub(super) fn condition(&mut self, node: &Node) -> Evaluated {
        if let Kind::Compare(comparison, operands) = &node.kind
            && let Some(result) = self.compare_quickly(*comparison, operands)
        {
            self.steps(1)?;
            return Ok(Value::Boolean(result));
        }
        self.eval(node)
    }

    #[inline(never)]
    pub(super) fn compare_values(
        &mut self,
        comparison: Comparison,
        left: &Value,
        right: &Value,
        span: Span,
    ) -> Evaluated {
        self.spend_comparison(left, right)?;
        let result = compare_values(comparison, left, right, self.dialect());
        if result.is_none() {
            self.warn_not_comparable(left, right, span);
        }
        Ok(result.into())
    }

    /// Counts the work of comparing two values.
    fn spend_comparison(&mut self, left: &Value, right: &Value) -> Evaluated<()> {
        match (left, right) {
            (Value::String(left), Value::String(right)) => {
                self.steps((left.len().min(right.len()) / TEXT_STEP_BYTES) as u64)
            }
            (Value::List(_) | Value::Context(_), Value::List(_) | Value::Context(_)) => {
                self.steps(left.extent().bytes.min(right.extent().bytes) / 24)
            }
            _ => Ok(()),
        }
    }

    #[cold]
    pub(super) fn warn_not_comparable(&mut self, left: &Value, right: &Value, span: Span) {
        let (left, right) = (shown(left), shown(right));
        self.warn(
            WarningKind::NotComparable,
            span,
            format_args!("Can't compare '{left}' with '{right}'"),
        );
    }

    pub(super) fn between(&mut self, parts: &[Node; 3], span: Span) -> Evaluated {
        let [value, lower, upper] = parts;
        let value = self.eval(value)?;
        self.walk(&value)?;
        let range = Range::new(self.eval(lower)?, true, self.eval(upper)?, true);
        let dialect = self.dialect();
        let above = order(&value, &range.start, dialect).map(Ordering::is_ge);
        let below = order(&value, &range.end, dialect).map(Ordering::is_le);
        let result = match (above, below) {
            (Some(above), Some(below)) => Some(above && below),
            // Camunda evaluates a conjunction, which one false comparison decides.
            (Some(false), _) | (_, Some(false)) if !dialect.is_dmn() => Some(false),
            _ => None,
        };
        if result.is_none() {
            self.warn_outside_range(&value, &range, span);
        }
        Ok(result.into())
    }

    #[cold]
    pub(super) fn warn_outside_range(&mut self, value: &Value, range: &Range, span: Span) {
        let (value, start, end) = (shown(value), shown(&range.start), shown(&range.end));
        self.warn(
            WarningKind::NotComparable,
            span,
            format_args!("Can't compare '{value}' with '{start}' and '{end}'"),
        );
    }

    /// `or` (true is decisive) or `and` (false is). Null if no part is decisive and one is no boolean.
    pub(super) fn decide(&mut self, parts: &[Node], decisive: bool) -> Evaluated {
        let mut undecided = false;
        for part in parts {
            match self.condition(part)? {
                Value::Boolean(value) if value == decisive => return Ok(Value::Boolean(decisive)),
                Value::Boolean(_) => {}
                other => {
                    undecided = true;
                    self.warn_type("boolean", &other, part.span);
                }
            }
        }
        Ok(if undecided { Value::Null } else { Value::Boolean(!decisive) })
    }
}
