//! Turns a failed assertion into an error, so that it does not silently end a background task.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, OnceLock};

/// A failed assertion about something that Skep was about to write or propose.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("an invariant is violated, please report it: {0}")]
pub struct InvariantViolation(String);

/// Runs assertions, which must have no side effects. The panic hook sees a failure as it sees any other panic.
///
/// # Errors
/// With the message of the assertion that failed.
pub fn check_invariants(assertions: impl FnOnce()) -> Result<(), InvariantViolation> {
    catch_unwind(AssertUnwindSafe(assertions)).map_err(|panic| {
        let formatted = panic.downcast_ref::<String>().map(String::as_str);
        let message = formatted.or_else(|| panic.downcast_ref::<&str>().copied());
        InvariantViolation(message.unwrap_or("a panic without a message").to_owned())
    })
}

/// Keeps a node's first violation, which fails its health check until it restarts. Clones share their state.
#[derive(Clone, Debug, Default)]
pub struct InvariantMonitor(Arc<OnceLock<InvariantViolation>>);

impl InvariantMonitor {
    /// Like [`check_invariants`], and records a violation.
    ///
    /// # Errors
    /// With the message of the assertion that failed.
    pub fn check(&self, assertions: impl FnOnce()) -> Result<(), InvariantViolation> {
        check_invariants(assertions).inspect_err(|violation| {
            self.0.get_or_init(|| violation.clone());
        })
    }

    /// The first violation, if any.
    #[must_use]
    pub fn violation(&self) -> Option<&InvariantViolation> {
        self.0.get()
    }
}
