//! What the processes of chaos automation ask of a worker: their experiments, and one step after the other.
//!
//! A step is a verb of `skep zbchaos` in a process of its own. It may take long, its worker may be killed, and the
//! answer may be lost; the `ledger` sees to it that nothing is done twice that must not be.

pub(crate) mod documents;
pub(crate) mod ledger;
pub(crate) mod renewal;
pub(crate) mod step;
