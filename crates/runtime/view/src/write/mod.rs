//! The write path: `fold` turns records into the rows of a batch, and `store` writes the batch in one transaction.

mod agents;
mod audit_entries;
pub(crate) mod fold;
mod packing;
pub(crate) mod steps;
pub(crate) mod store;
mod task_snapshot;
mod tenants;
