//! Completes audit log entries about ended instances, whose process and tenant only the view knows.

use rusqlite::Connection;

use crate::batch::Rows;
use crate::entity::{AuditEntry, BATCH};

const ADD_PROCESS: &str = "UPDATE audit_log SET (definition, process) = (SELECT d.key, d.id FROM process_instance p
    JOIN process_definition d ON d.key = p.definition WHERE p.key = audit_log.instance) WHERE key = ?";

/// An entry without a tenant would be visible to all tenants; an empty one is visible to none.
const ADD_TENANT_OF_ITEM: &str = "UPDATE audit_log SET tenant = coalesce((SELECT coalesce(t.tenant, '<default>')
    FROM batch_item t WHERE t.key = audit_log.related || '-' || audit_log.entity), '') WHERE key = ?";

/// The entries and the batch items must be written, and the instances not yet deleted.
pub(crate) fn complete(
    connection: &Connection,
    entries: &Rows<AuditEntry>,
) -> rusqlite::Result<()> {
    for (key, entry) in entries {
        if entry.instance.is_some() && entry.definition.is_none() {
            connection.prepare_cached(ADD_PROCESS)?.execute([key])?;
        }
        if entry.related_type == Some(BATCH) && entry.tenant.is_none() {
            connection.prepare_cached(ADD_TENANT_OF_ITEM)?.execute([key])?;
        }
    }
    Ok(())
}
