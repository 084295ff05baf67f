//! Writes the tenants of definitions and batch items. All other rows have the tenant of their definition.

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
        if has_tenants(transaction)? {
            // Each page of a large operation would otherwise read all earlier ones.
            let items = batch.batch_items.values().filter(|row| row.operation == Some(*operation));
            let first = items.filter_map(|row| row.item).min();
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
