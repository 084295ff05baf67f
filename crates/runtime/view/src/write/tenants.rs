//! Writes the tenants of definitions, batch items and batch operations. All other rows have the tenant of their definition.

use rusqlite::Transaction;

use crate::batch::Batch;
use crate::batch::counters::has_tenants;
use crate::entity::sql::tenant_of;

/// Writes the tenants of new definitions and new batch items. The batch's rows must be written, and its deletions not yet.
pub(crate) fn write(transaction: &Transaction<'_>, batch: &Batch) -> rusqlite::Result<()> {
    for (definition, tenant_id) in &batch.tenants {
        let sql = "INSERT OR REPLACE INTO definition_tenant VALUES (?, ?)";
        transaction.prepare_cached(sql)?.execute((definition, tenant_id))?;
    }
    let grown = batch.batch_operations.iter().filter(|(_, row)| row.items.is_some());
    for (operation, _) in grown {
        // Each page of a large operation would otherwise read all earlier ones.
        let items = batch.batch_items.values().filter(|row| row.operation == Some(*operation));
        let first = items.filter_map(|row| row.item).min();
        transaction.prepare_cached(SUBJECTS)?.execute((operation, first))?;
        if has_tenants(transaction)? {
            transaction.prepare_cached(OF_ITEMS)?.execute((operation, first))?;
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
        (SELECT definition FROM all_job WHERE key = item))), (SELECT ",
    tenant_of!("i.decision"),
    " FROM decision_instance i WHERE i.evaluation = item), '')
    WHERE operation = ? AND item >= ? AND tenant IS NULL"
);

/// Adds the `[tenant, process id]` pairs of new items to their operation. A decision evaluation has only a tenant.
const SUBJECTS: &str = concat!(
    "WITH new AS (SELECT item FROM batch_item WHERE operation = ?1 AND item >= ?2)
    UPDATE batch_operation SET subjects = (SELECT json_group_array(json(subject)) FROM (
        SELECT value AS subject FROM json_each((SELECT subjects FROM batch_operation WHERE key = ?1))
        UNION SELECT json_array(",
    tenant_of!("d.key"),
    ", d.id) FROM process_definition d WHERE d.key IN (SELECT coalesce(
            (SELECT definition FROM process_instance WHERE key = item), (SELECT definition FROM incident WHERE key = item),
            (SELECT definition FROM all_job WHERE key = item)) FROM new)
        UNION SELECT json_array(",
    tenant_of!("i.decision"),
    ", NULL) FROM decision_instance i WHERE i.evaluation IN (SELECT item FROM new)
        ORDER BY 1))
    WHERE key = ?1"
);
