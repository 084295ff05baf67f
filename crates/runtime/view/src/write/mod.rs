//! The write path: `fold` turns records into the rows of a batch, and `store` writes the batch in one transaction.

mod agents;
mod audit_entries;
pub(crate) mod fold;
mod packing;
pub(crate) mod steps;
pub(crate) mod store;
mod task_snapshot;
mod tenants;
mod warnings;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database::Database;

    /// SQLite may reorder a cross join with a view of plain and packed rows.
    #[test]
    fn variables_are_found_by_their_spans() {
        let database = Database::in_memory().unwrap();
        for sql in [task_snapshot::OF_SCOPE, steps::store::VARIABLES] {
            let plan = database.read(|connection| {
                let mut explain = connection.prepare(&format!("EXPLAIN QUERY PLAN {sql}"))?;
                let steps = explain.raw_query().mapped(|row| row.get::<_, String>(3));
                Ok(steps.collect::<Result<Vec<_>, _>>()?.join("\n"))
            });
            let plan = plan.unwrap();
            assert!(plan.contains("SEARCH variable_row"), "{plan}");
            assert!(!plan.contains("INDEX 0:") && !plan.contains("MATERIALIZE"), "{plan}");
        }
    }
}
