//! The job worker for the chaos automation processes: lists experiments and runs their steps.
//!
//! A step is a `skep zbchaos` command in a child process. It may run for long, its worker may be killed, and the job
//! completion may be lost. The `store` ensures that a non-idempotent step runs at most once.

pub(crate) mod documents;
pub(crate) mod job;
pub(crate) mod step;
pub(crate) mod store;
