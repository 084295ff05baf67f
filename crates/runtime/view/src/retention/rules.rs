//! The table `retention`: the rules of the last RETENTION event.

use prost::Message;
use rusqlite::types::Type;
use rusqlite::{Connection, OptionalExtension, Transaction};
use skep_protocol::RetentionRecord;

use super::origin;
use crate::batch::RetentionEvent;

/// The last event; it has no rules if there was none.
pub(crate) fn load(connection: &Connection) -> rusqlite::Result<RetentionRecord> {
    let record = connection.prepare_cached("SELECT record FROM retention")?.query_row([], |row| {
        RetentionRecord::decode(row.get_ref(0)?.as_blob()?)
            .map_err(|error| rusqlite::Error::FromSqlConversionFailure(0, Type::Blob, error.into()))
    });
    Ok(record.optional()?.unwrap_or_default())
}

/// Stores the events of a batch, after its process instances.
pub(crate) fn write(
    transaction: &Transaction<'_>,
    events: &[RetentionEvent],
) -> rusqlite::Result<()> {
    if events.is_empty() {
        return Ok(());
    }
    let time_of = |record: &RetentionRecord| record.rules.last().map_or(i64::MIN, |it| it.time_ms);
    let mut time_ms = time_of(&load(transaction)?);
    for event in events {
        match event {
            // No rule may expire an instance that ended after it.
            RetentionEvent::RootEnded { key, at } if *at < time_ms => {
                origin::postpone(transaction, *key, time_ms)?;
            }
            RetentionEvent::Standalone { key, at } if *at < time_ms => {
                origin::postpone_standalone(transaction, *key, time_ms)?;
            }
            RetentionEvent::RootEnded { .. } | RetentionEvent::Standalone { .. } => {}
            RetentionEvent::Updated(record) => {
                if time_ms == i64::MIN && !record.rules.is_empty() {
                    // Until now this replica has expired its history by its own settings.
                    let sql = "INSERT INTO retention_audit SELECT since FROM place WHERE since IS NOT NULL";
                    transaction.execute(sql, [])?;
                }
                if std::mem::replace(&mut time_ms, time_of(record)) > time_ms {
                    origin::set_back(transaction, time_ms)?;
                }
                let sql = "INSERT OR REPLACE INTO retention VALUES (1, ?)";
                transaction.prepare_cached(sql)?.execute([record.encode_to_vec()])?;
            }
        }
    }
    Ok(())
}
