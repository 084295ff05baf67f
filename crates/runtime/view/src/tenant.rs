//! Tenants of rows. Only definitions store one; other rows have the tenant of their definition.

use rusqlite::{Connection, OptionalExtension, Transaction};
use skep_protocol::{DEFAULT_TENANT, Key};

use crate::batch::Batch;

/// SQL for the tenant of the definition whose key the given SQL yields.
macro_rules! tenant_of {
    ($key:literal) => {
        concat!(
            "coalesce((SELECT tenant_id FROM definition_tenant WHERE definition_key = ",
            $key,
            "), '<default>')"
        )
    };
}
pub(crate) use tenant_of;

impl Batch {
    /// Records the tenant of a definition.
    pub(crate) fn set_tenant(&mut self, definition: Key, tenant_id: &str) {
        if !tenant_id.is_empty() && tenant_id != DEFAULT_TENANT {
            self.tenants.insert(definition, tenant_id.to_owned());
        }
    }
}

/// Writes the tenants of new definitions and new batch items. The batch's rows must be written, and its deletions not yet.
pub(crate) fn write(transaction: &Transaction<'_>, batch: &Batch) -> rusqlite::Result<()> {
    for (definition, tenant_id) in &batch.tenants {
        let sql = "INSERT OR REPLACE INTO definition_tenant VALUES (?, ?)";
        transaction.prepare_cached(sql)?.execute((definition, tenant_id))?;
    }
    let created = batch.batch_operations.iter().filter(|(_, row)| row.started.is_some());
    for (operation, _) in created {
        if are_used(transaction)? {
            transaction.prepare_cached(OF_ITEMS)?.execute([operation])?;
        }
    }
    Ok(())
}

/// An item is a process instance, an incident, a job or a decision evaluation.
const OF_ITEMS: &str = concat!(
    "UPDATE batch_item SET tenant = coalesce((SELECT ",
    tenant_of!("d.key"),
    " FROM process_definition d WHERE d.key = coalesce(
        (SELECT definition FROM process_instance WHERE key = item), (SELECT definition FROM incident WHERE key = item),
        (SELECT definition FROM job WHERE key = item))), (SELECT ",
    tenant_of!("i.decision"),
    " FROM decision_instance i WHERE i.evaluation = item), '')
    WHERE operation = ? AND tenant IS NULL"
);

/// Whether any definition belongs to another tenant than the default one.
pub(crate) fn are_used(connection: &Connection) -> rusqlite::Result<bool> {
    connection.prepare_cached("SELECT 1 FROM definition_tenant")?.exists([])
}

/// The tenant of a definition; `None` for the default one.
pub(crate) fn of_definition(connection: &Connection, key: Key) -> rusqlite::Result<Option<String>> {
    let sql = "SELECT tenant_id FROM definition_tenant WHERE definition_key = ?";
    connection.prepare_cached(sql)?.query_row([key], |row| row.get(0)).optional()
}

/// The tenant of a job; `None` for the default one.
pub(crate) fn of_job(connection: &Connection, key: Key) -> rusqlite::Result<Option<String>> {
    let sql = "SELECT tenant_id FROM job JOIN definition_tenant ON definition_key = definition WHERE key = ?";
    connection.prepare_cached(sql)?.query_row([key], |row| row.get(0)).optional()
}
