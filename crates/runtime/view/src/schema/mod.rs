//! The tables of a database: migrations, optional indexes, the rollback window, coverage and row upserts.

pub(crate) mod coverage;
pub(crate) mod indexes;
pub(crate) mod rollback;
pub(crate) mod row;

use rusqlite::Connection;

use crate::error::ViewError;

/// Milliseconds in a minute, the resolution of stored counts.
pub(crate) const MINUTE_MS: i64 = 60_000;

/// The migrations, one for each version; the first creates version 1 in an empty file. A released migration never changes.
const STEPS: &[&str] = &[
    include_str!("1.sql"),
    include_str!("2.sql"),
    include_str!("3.sql"),
    include_str!("4.sql"),
    include_str!("5.sql"),
];

/// The version of a database that may have packed rows, which earlier releases would overlook. Its tables are an extension,
/// so it has no migration, and a database gets it only at feature level 4.
pub(crate) const PACKED_VERSION: i64 = 6;

/// The version of a database that has zone maps, which earlier releases would not maintain. It has them from feature level 5.
pub(crate) const ZONED_VERSION: i64 = 7;

const _: () =
    assert!(STEPS.len() < PACKED_VERSION as usize, "the next migration has to skip those versions");

/// Additions without a version, each with a table or index that it creates. Earlier releases ignore them and
/// keep writing, so a rollback stays possible; each has to cope with rows that were written without it.
const EXTENSIONS: &[(&str, &str)] = &[
    ("audit_log_by_tool", include_str!("audit_tools.sql")),
    ("body_count", include_str!("bodies.sql")),
    ("deleted_definition", include_str!("deleted_definitions.sql")),
    ("job_assignment", include_str!("job_tasks.sql")),
    ("task_snapshot", include_str!("task_snapshots.sql")),
    ("agent_instance", include_str!("agents.sql")),
    ("instance_step", include_str!("steps.sql")),
    ("imported_key", include_str!("imports.sql")),
    ("late_business_id", include_str!("late_business_ids.sql")),
    ("change_log", include_str!("change_log.sql")),
    ("variable_block", include_str!("blocks.sql")),
    ("erasure", include_str!("erasure.sql")),
    ("retention", include_str!("retention.sql")),
    ("retention_audit", include_str!("retention_audit.sql")),
    ("undercount", include_str!("undercounts.sql")),
    ("zone", include_str!("zones.sql")),
    ("element_warning", include_str!("warnings.sql")),
];

/// The tables that only a database of [`PACKED_VERSION`] is sure to have. Below it they are empty, or missing.
pub(crate) const PACKED_VERSION_TABLES: &[&str] = &[
    "deleted_instance",
    "document_reference",
    "element_block",
    "erasure",
    "job_block",
    "variable_block",
];

/// The version of a database; 0 for an empty one.
///
/// # Errors
/// If only a newer release supports the version. The database is left unchanged.
pub(crate) fn version(connection: &Connection, path: &str) -> Result<i64, ViewError> {
    let mut found: i64 = connection.pragma_query_value(None, "user_version", |row| row.get(0))?;
    if found == rollback::USER_VERSION {
        found = rollback::schema(connection)?.unwrap_or(found);
    }
    if found > ZONED_VERSION {
        return Err(ViewError::Newer { path: path.to_owned(), found, known: ZONED_VERSION });
    }
    Ok(found)
}

/// Brings a database of this version to the newest one; with `allows_rollback`, earlier releases can still open it.
pub(crate) fn migrate(
    connection: &mut Connection,
    found: i64,
    allows_rollback: bool,
) -> Result<(), ViewError> {
    for (step, version) in STEPS.iter().zip(1..).filter(|(_, version)| *version > found) {
        let transaction = connection.transaction()?;
        transaction.execute_batch(step)?;
        if allows_rollback && version > rollback::USER_VERSION {
            rollback::set_schema(&transaction, version)?;
        } else {
            transaction.pragma_update(None, "user_version", version)?;
        }
        transaction.commit()?;
    }
    for (name, extension) in EXTENSIONS {
        if !connection.prepare("SELECT 1 FROM sqlite_schema WHERE name = ?")?.exists([name])? {
            let transaction = connection.transaction()?;
            transaction.execute_batch(extension)?;
            transaction.commit()?;
        }
    }
    Ok(())
}

/// Whether a database of this version needs no migration step.
pub(crate) fn is_latest(version: i64) -> bool {
    usize::try_from(version).is_ok_and(|it| it >= STEPS.len())
}
