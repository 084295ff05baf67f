//! The FEEL warnings of a command that are not written yet.

use std::cell::RefCell;

use skep_feel::{Expression, Warning};
use skep_protocol::limits::INSTANCE_WARNINGS_MAX;
use skep_protocol::{EvaluationWarningRecord, ExpressionWarningRecord, Key, expression_excerpt};

use crate::state::{ElementInstance, State};

/// One record for each element instance that has warnings. Expressions are evaluated through a shared reference, which
/// cannot write events.
#[derive(Default)]
pub(crate) struct PendingWarnings(RefCell<Vec<(Key, ExpressionWarningRecord)>>);

impl PendingWarnings {
    /// Adds the warnings of an evaluation in an element instance's scope.
    #[cold]
    pub(super) fn add(
        &self,
        state: &State,
        scope_key: Key,
        expression: &Expression,
        warnings: &[Warning],
    ) {
        let mut warnings = warnings.to_vec();
        expression.remove_expected(&mut warnings);
        if warnings.is_empty() {
            return;
        }
        let Some(element) = state.element_instances.get(&scope_key) else { return };
        let mut pending = self.0.borrow_mut();
        if pending.last().is_none_or(|(key, _)| *key != scope_key) {
            pending.push((scope_key, record_of(&element)));
        }
        let Some((_, record)) = pending.last_mut() else { return };
        for warning in warnings {
            let (text, span) = expression_excerpt(expression.text(), warning.span.clone());
            let warning = EvaluationWarningRecord {
                element_id: element.record.element_id.clone(),
                expression: text,
                message: warning.message.clone(),
                span_start: u32::try_from(span.start).unwrap_or(u32::MAX),
                span_end: u32::try_from(span.end).unwrap_or(u32::MAX),
            };
            // One beyond the limit tells the history that there are more.
            if record.warnings.len() <= INSTANCE_WARNINGS_MAX
                && !record.warnings.iter().any(|it| it.repeats(&warning))
            {
                record.warnings.push(warning);
            }
        }
    }

    #[inline]
    pub(crate) fn is_empty(&mut self) -> bool {
        self.0.get_mut().is_empty()
    }

    pub(crate) fn take(&mut self) -> Vec<(Key, ExpressionWarningRecord)> {
        self.0.take()
    }
}

fn record_of(element: &ElementInstance) -> ExpressionWarningRecord {
    ExpressionWarningRecord {
        bpmn_process_id: element.record.bpmn_process_id.clone(),
        process_instance_key: element.record.process_instance_key,
        warnings: Vec::new(),
        tenant_id: element.record.tenant_id.clone(),
    }
}
