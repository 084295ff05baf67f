//! Invariants that need no oracle: they hold for every model, whatever it means.

pub(crate) mod cancellable;
pub(crate) mod unchanged;
pub(crate) mod waiting;
