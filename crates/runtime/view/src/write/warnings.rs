//! Adds FEEL warnings to those that an element instance has.

use rusqlite::types::Type;
use rusqlite::{Error, OptionalExtension, Transaction};
use skep_protocol::{ExpressionWarningRecord, Key};

use crate::entity::warning::Warnings;

pub(super) fn write(
    transaction: &Transaction<'_>,
    records: &[(Key, ExpressionWarningRecord)],
) -> rusqlite::Result<()> {
    for (key, record) in records {
        let mut select =
            transaction.prepare_cached("SELECT warnings FROM element_warning WHERE key = ?")?;
        let stored: Option<String> = select.query_row([key], |row| row.get(0)).optional()?;
        let earlier = stored.as_deref().map(Warnings::from_json).transpose();
        let earlier =
            earlier.map_err(|it| Error::FromSqlConversionFailure(0, Type::Text, it.into()))?;
        let json = earlier.unwrap_or_default().with(&record.warnings).json();
        if json != stored {
            let sql = "INSERT OR REPLACE INTO element_warning VALUES (?, ?, ?)";
            transaction.prepare_cached(sql)?.execute((key, record.process_instance_key, json))?;
        }
    }
    Ok(())
}
