//! Delta transfers: a replica copies only the rows that it lacks, into its own database (ADR 78).
//!
//! Every transaction appends the keys that it changed to the [`change_log`]. A [`source`] reads the rows with those keys from
//! one snapshot, table by table in the order of the [`sections`], and a [`sink`] writes them with their derived tables.
//!
//! | transfer | copies | meanwhile the database is |
//! |---|---|---|
//! | catch-up | the rows that changed after the receiver's position | inconsistent, and marked as seeding |
//! | merge | all rows, at the receiver's position, to fill its recorded gaps | consistent, and incomplete |

pub(crate) mod change_log;
mod codec;
pub(crate) mod progress;
pub(crate) mod sections;
pub(crate) mod sink;
pub(crate) mod source;
#[cfg(test)]
pub(crate) mod tests;
mod undercount;
