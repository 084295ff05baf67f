//! Tables that are derived from rows, so that a query does not scan the history. They change in the same transaction as the
//! rows, and are backfilled for rows that an earlier release wrote.

pub(crate) mod bodies;
pub(crate) mod delta;
pub(crate) mod documents;
pub(crate) mod job_assignments;
mod references;
pub(crate) mod rollups;
pub(crate) mod states;
