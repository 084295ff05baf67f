//! Tables in PostgreSQL. Records and the position of the last one are written in one transaction: each counts once.

mod address;
mod connection;
mod migration;
mod schema;

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Error, IsolationLevel};
use tokio_util::task::AbortOnDropHandle;

use super::{Refused, Sink, SinkError, Source, Target};
use crate::arguments::{Arguments, SettingError};
use crate::batch::{Delivery, Part};
use crate::limits::{REASON_CHARS, REQUEST_MS};

use connection::{Connection, Connector};
use schema::Schema;

/// A database.
pub(crate) struct Database {
    connector: Connector,
    schema: Schema,
    timeout: Duration,
    runtime: Handle,
}

/// Writes the records of one partition.
pub(crate) struct Writer {
    database: Arc<Database>,
    /// Its `end` rises with the records that are sent.
    source: Source,
    /// None before the first records, and after a failure.
    connection: Option<Connection>,
}

/// One transaction's input.
struct Write {
    source: Source,
    delivery: Delivery,
    records: Vec<String>,
    last_position: u64,
}

impl Database {
    /// Takes `url`, `ca-file`, `password`, `schema` and `request-timeout-ms` out of the settings.
    pub(crate) fn take(arguments: &mut Arguments, runtime: Handle) -> Result<Self, SettingError> {
        let connector = Connector::take(arguments)?;
        let timeout = arguments.number("request-timeout-ms", REQUEST_MS, 1..=3_600_000)?;
        let schema = arguments.text("schema").unwrap_or_else(|| "skep".to_owned());
        let schema = Schema::new(&schema).map_err(SettingError)?;
        let timeout = Duration::from_millis(timeout);
        Ok(Self { connector, schema, timeout, runtime })
    }

    async fn connect(&self) -> Result<Connection, SinkError> {
        let mut connection = self.connector.connect().await.map_err(SinkError::Unavailable)?;
        migration::migrate(&mut connection.client, &self.schema)
            .await
            .map_err(SinkError::Unavailable)?;
        Ok(connection)
    }

    /// Writes the records and the partition's position. A probe is rolled back; a dead letter ignores the position.
    async fn write(&self, client: &mut Client, write: &Write) -> Result<(), SinkError> {
        let Write { source, delivery, records, last_position } = write;
        let (name, partition) = (&self.schema.name, source.partition);
        let builder = client.build_transaction().isolation_level(IsolationLevel::ReadCommitted);
        let transaction = builder.start().await?;
        // The server would go on with a statement, and keep its locks, after the client has given up. Compiling the
        // large statement would take longer than running it.
        let settings = format!(
            "SET LOCAL statement_timeout = {}; SELECT set_config(name, 'off', true) FROM pg_settings WHERE name = 'jit'",
            self.timeout.as_millis()
        );
        transaction.batch_execute(&settings).await?;
        let mut known = 0;
        if *delivery == Delivery::Stream {
            let lock = format!(
                "SELECT position FROM \"{name}\".positions WHERE partition_id = {partition} FOR UPDATE"
            );
            let row = transaction.query_typed_opt(&lock, &[]).await?;
            known = row.map_or(Ok(0), |row| row.try_get::<_, i64>(0))?;
        }
        if source.is_foreign(known.cast_unsigned()) {
            return Err(SinkError::Unavailable(format!(
                "schema {name} has partition {partition} up to position {known}, which this log has not reached: \
                 the rows come from another cluster or data folder, and new records would be ignored; \
                 set another schema, or drop this one"
            )));
        }
        let restores = source.timelines.restores();
        let (starts, last_keys): (Vec<i64>, Vec<i64>) = restores
            .map(|it| ((it.cut + it.offset).cast_signed(), it.last_key.cast_signed()))
            .unzip();
        let parameters: [(&(dyn tokio_postgres::types::ToSql + Sync), Type); 4] = [
            (records, Type::TEXT_ARRAY),
            (&known, Type::INT8),
            (&starts, Type::INT8_ARRAY),
            (&last_keys, Type::INT8_ARRAY),
        ];
        // An unnamed statement: a named one would be session state.
        transaction.query_typed(&self.schema.upsert, &parameters).await?;
        match delivery {
            Delivery::Probe => return Ok(transaction.rollback().await?),
            Delivery::Retry => {}
            Delivery::Stream => {
                let advance = format!(
                    "INSERT INTO \"{name}\".positions AS known VALUES ({partition}, {last_position}) ON CONFLICT \
                     (partition_id) DO UPDATE SET position = greatest(known.position, excluded.position)"
                );
                transaction.batch_execute(&advance).await?;
            }
        }
        Ok(transaction.commit().await?)
    }
}

impl Target for Arc<Database> {
    type Sink = Writer;

    fn open(&self, source: &Source) -> Writer {
        Writer { database: self.clone(), source: source.clone(), connection: None }
    }
}

impl Sink for Writer {
    async fn send(&mut self, part: Part<'_>) -> Result<Vec<Refused>, SinkError> {
        let last_position = part.records.last().map_or(0, |record| record.position);
        self.source.end = self.source.end.max(last_position);
        let lines = String::from_utf8_lossy(part.bytes);
        let records = lines.lines().map(|json| replace_nul(json).into_owned()).collect();
        let write =
            Write { source: self.source.clone(), delivery: part.delivery, records, last_position };
        let (database, connection) = (self.database.clone(), self.connection.take());
        let work = async move {
            let mut connection = match connection {
                Some(connection) if !connection.client.is_closed() => connection,
                _ => database.connect().await?,
            };
            let written = database.write(&mut connection.client, &write).await;
            Ok::<_, SinkError>((connection, written))
        };
        let Database { timeout, runtime, .. } = &*self.database;
        let work = AbortOnDropHandle::new(runtime.spawn(tokio::time::timeout(*timeout, work)));
        let (connection, written) =
            work.await.map_err(|error| SinkError::Unavailable(error.to_string()))?.map_err(
                |_| SinkError::Overloaded(format!("PostgreSQL timed out after {timeout:?}")),
            )??;
        // After other failures a new connection checks the schema again.
        if matches!(written, Ok(()) | Err(SinkError::Rejected(_))) {
            self.connection = Some(connection);
        }
        written.map(|()| Vec::new())
    }
}

/// Replaces U+0000, which neither `text` nor `jsonb` can hold, with U+FFFD.
fn replace_nul(json: &str) -> Cow<'_, str> {
    const NUL: &str = r"\u0000";
    const BACKSLASH: &str = r"\\";
    if !json.contains(NUL) {
        return Cow::Borrowed(json);
    }
    // After an escaped backslash the same letters are ordinary text.
    let parts: Vec<_> = json.split(BACKSLASH).map(|part| part.replace(NUL, r"\ufffd")).collect();
    Cow::Owned(parts.join(BACKSLASH))
}

/// The error with its cause.
fn describe(error: &Error) -> String {
    let reason = match (error.as_db_error(), std::error::Error::source(error)) {
        (Some(error), _) => error.to_string(),
        (None, Some(cause)) => format!("{error}: {cause}"),
        (None, None) => error.to_string(),
    };
    reason.chars().take(REASON_CHARS).collect()
}

impl From<Error> for SinkError {
    /// A value that no column can hold is a rejection.
    fn from(error: Error) -> Self {
        const DATA_EXCEPTION: &str = "22";
        let reason = describe(&error);
        match error.code() {
            Some(code) if code.code().starts_with(DATA_EXCEPTION) => Self::Rejected(reason),
            Some(&SqlState::PROGRAM_LIMIT_EXCEEDED) => Self::Rejected(reason),
            Some(&SqlState::QUERY_CANCELED) => Self::Overloaded(reason),
            _ => Self::Unavailable(reason),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_nul_character_is_replaced() {
        assert_eq!(replace_nul(r#"{"a\u0000":"\u0000\u0000"}"#), r#"{"a\ufffd":"\ufffd\ufffd"}"#);
        assert_eq!(
            replace_nul(r#""\\u0000 \\\u0000 \\\\u0000""#),
            r#""\\u0000 \\\ufffd \\\\u0000""#
        );
    }
}
