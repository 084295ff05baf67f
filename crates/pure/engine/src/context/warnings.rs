//! Writes the FEEL warnings of element instances, before the next lifecycle event or step.

use skep_protocol::{ExpressionWarningIntent, Payload};

use super::Context;

impl Context<'_> {
    #[inline]
    pub(crate) fn write_warnings(&mut self) {
        if !self.warnings.is_empty() {
            self.write_pending_warnings();
        }
    }

    #[cold]
    fn write_pending_warnings(&mut self) {
        for (key, record) in self.warnings.take() {
            self.event(key, Payload::ExpressionWarning(ExpressionWarningIntent::Reported, record));
        }
    }

    /// For a command that has no effect.
    pub(super) fn discard_warnings(&mut self) {
        self.warnings.take();
    }
}
