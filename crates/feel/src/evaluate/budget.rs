//! Charges the steps, bytes and depth of an evaluation to its budget.

use super::{Evaluated, Evaluator, Stop};
use crate::limits::{RELEASED_STEP_BYTES, TEXT_STEP_BYTES, VALUE_DEPTH_MAX};
use crate::{Context, EvaluationError, List, Value};

impl Evaluator<'_> {
    /// A list value, counted against the budget.
    pub(crate) fn list(&mut self, values: Vec<Value>) -> Evaluated {
        self.bytes(24 * values.len() as u64 + 64)?;
        self.checked(Value::List(List::from(values)))
    }

    /// A context value, counted against the budget.
    pub(crate) fn context(&mut self, context: Context) -> Evaluated {
        self.bytes(48 * context.len() as u64 + 64)?;
        self.checked(Value::Context(context))
    }

    /// The value, unless it nests too deeply.
    pub(crate) fn checked(&self, value: Value) -> Evaluated {
        if value.extent().depth > VALUE_DEPTH_MAX {
            return Err(Box::new(EvaluationError::ValueDepthExceeded(VALUE_DEPTH_MAX)));
        }
        Ok(value)
    }

    /// Counts steps.
    #[inline]
    pub(crate) fn steps(&mut self, count: u64) -> Evaluated<()> {
        match self.meter.steps_left.checked_sub(count) {
            Some(left) => {
                self.meter.steps_left = left;
                Ok(())
            }
            None => Err(self.steps_exceeded()),
        }
    }

    pub(crate) fn steps_left(&self) -> u64 {
        self.meter.steps_left
    }

    #[cold]
    fn steps_exceeded(&self) -> Stop {
        Box::new(EvaluationError::StepsExceeded(self.environment.budget.steps_max))
    }

    /// Counts bytes of values.
    pub(crate) fn bytes(&mut self, count: u64) -> Evaluated<()> {
        match self.meter.bytes_left.checked_sub(count) {
            Some(left) => {
                self.meter.bytes_left = left;
                Ok(())
            }
            None => {
                let bytes_max = self.environment.budget.bytes_max;
                Err(Box::new(EvaluationError::BytesExceeded(bytes_max)))
            }
        }
    }

    /// Counts the work of walking a whole value.
    pub(crate) fn walk(&mut self, value: &Value) -> Evaluated<()> {
        match value {
            Value::List(_) | Value::Context(_) | Value::Range(_) => {
                self.steps(value.extent().bytes / 24)
            }
            Value::String(text) => self.steps((text.len() / TEXT_STEP_BYTES) as u64),
            _ => Ok(()),
        }
    }

    /// One level deeper; whoever calls it takes the level back.
    #[inline]
    pub(super) fn enter(&mut self) -> Evaluated<()> {
        let depth_max = self.environment.budget.depth_max;
        if self.meter.depth >= depth_max {
            return Err(Box::new(EvaluationError::DepthExceeded(depth_max)));
        }
        self.meter.depth += 1;
        Ok(())
    }

    /// Returns the bytes of a node's temporary values to the budget, if its result cannot refer to them. Building them
    /// is then charged in steps.
    #[inline(never)]
    pub(super) fn release(&mut self, bytes_left_before: u64, value: Evaluated) -> Evaluated {
        let value = value?;
        if !is_shared(&value) {
            let built = bytes_left_before.saturating_sub(self.meter.bytes_left);
            let released = built.saturating_sub(value.extent().bytes);
            self.meter.bytes_left += released;
            self.steps(released / RELEASED_STEP_BYTES)?;
        }
        Ok(value)
    }
}

/// Whether a value may share parts, and so be larger than what was counted for it.
#[inline]
pub(super) fn is_shared(value: &Value) -> bool {
    matches!(value, Value::List(_) | Value::Context(_) | Value::Function(_) | Value::Range(_))
}
