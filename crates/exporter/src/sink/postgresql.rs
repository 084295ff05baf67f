//! Tables in PostgreSQL. Records and the position of the last one are written in one transaction: each counts once.

mod address;
mod schema;
mod tls;

use std::sync::Arc;
use std::time::Duration;

use futures::SinkExt;
use skep_feed::Timelines;
use skep_protocol::PartitionId;
use tokio::runtime::Handle;
use tokio::task::JoinHandle;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Config, Error};

use super::{Exported, Refused, Sink, Target, Trouble};
use crate::arguments::{Arguments, SettingError};
use crate::batch::Part;
use crate::http::tls::Trust;
use crate::limits::{REASON_CHARS, REQUEST_MS};

use address::Address;
use schema::Schema;

/// A database.
#[derive(Clone)]
pub(crate) struct Database(Arc<Inner>);

struct Inner {
    config: Config,
    /// Whose certificates are good; without it connections have no TLS.
    trust: Option<Trust>,
    schema: Schema,
    patience: Duration,
    runtime: Handle,
}

/// The way of one partition to it.
pub(crate) struct Writer {
    database: Database,
    partition: PartitionId,
    /// None before the first records, and after trouble.
    open: Option<Open>,
}

struct Open {
    client: Client,
    connection: JoinHandle<()>,
}

impl Drop for Open {
    fn drop(&mut self) {
        self.connection.abort();
    }
}

impl Database {
    /// Takes `url`, `ca-file`, `password`, `schema` and `request-timeout-ms` out of the settings.
    pub(crate) fn take(arguments: &mut Arguments, runtime: Handle) -> Result<Self, SettingError> {
        let url = arguments.needed("url", "postgresql://skep@localhost/records")?;
        let address = Address::read(&url).map_err(|error| SettingError(format!("url: {error}")))?;
        let Address { mut config, is_safe } = address;
        let trust = Trust::take(arguments, is_safe)?;
        let trust = is_safe.then_some(trust);
        if let Some(password) = arguments.text("password") {
            config.password(password);
        }
        config.application_name("skep");
        let patience = arguments.number("request-timeout-ms", REQUEST_MS, 1..=3_600_000)?;
        let schema = arguments.text("schema").unwrap_or_else(|| "skep".to_owned());
        let schema = Schema::new(&schema).map_err(SettingError)?;
        let patience = Duration::from_millis(patience);
        Ok(Self(Arc::new(Inner { config, trust, schema, patience, runtime })))
    }

    async fn connect(&self) -> Result<Open, Error> {
        let Inner { config, trust, schema, runtime, .. } = &*self.0;
        let (client, connection) = if let Some(trust) = trust {
            let (client, connection) = config.connect(tls::Connect(trust.clone())).await?;
            (client, runtime.spawn(async { drop(connection.await) }))
        } else {
            let (client, connection) = config.connect(tokio_postgres::NoTls).await?;
            (client, runtime.spawn(async { drop(connection.await) }))
        };
        let open = Open { client, connection };
        // What is there already would fill the log with hundreds of notices.
        open.client.batch_execute("SET client_min_messages = warning").await?;
        open.client.batch_execute(schema.tables()).await?;
        open.client.batch_execute(schema.staging()).await?;
        Ok(open)
    }
}

impl Target for Database {
    type Sink = Writer;

    fn open(&self, partition: PartitionId, _timelines: &Timelines) -> Writer {
        Writer { database: self.clone(), partition, open: None }
    }
}

impl Sink for Writer {
    /// A line of COPY: only backslashes mean something there, for JSON has no tabs and line ends of its own.
    fn encode(&mut self, record: &Exported<'_>, out: &mut Vec<u8>) {
        for byte in record.json.bytes() {
            if byte == b'\\' {
                out.push(b'\\');
            }
            out.push(byte);
        }
        out.push(b'\n');
    }

    async fn send(&mut self, part: Part<'_>) -> Result<Vec<Refused>, Trouble> {
        let database = self.database.clone();
        let Inner { patience, runtime, .. } = &*database.0;
        let (patience, partition) = (*patience, self.partition);
        let open = self.open.take();
        let lines = bytes::Bytes::copy_from_slice(part.bytes);
        let database = self.database.clone();
        let work = async move {
            let mut open = match open {
                Some(open) if !open.client.is_closed() => open,
                _ => database.connect().await?,
            };
            write(&mut open.client, &database.0.schema, partition, lines).await?;
            Ok::<_, Error>(open)
        };
        let work = runtime.spawn(tokio::time::timeout(patience, work));
        let _guard = crate::http::AbortOnDrop(work.abort_handle());
        match work.await {
            Ok(Ok(Ok(open))) => {
                self.open = Some(open);
                Ok(Vec::new())
            }
            Ok(Ok(Err(error))) => Err(trouble(&error, self.database.0.trust.is_some())),
            Ok(Err(_)) => {
                Err(Trouble::Busy(format!("PostgreSQL does not answer within {patience:?}")))
            }
            Err(error) => Err(Trouble::Away(error.to_string())),
        }
    }
}

/// One transaction: the records, what they change, and how far the partition is.
async fn write(
    client: &mut Client,
    schema: &Schema,
    partition: PartitionId,
    lines: bytes::Bytes,
) -> Result<(), Error> {
    let transaction = client.transaction().await?;
    let copy = transaction.copy_in("COPY skep_staging (record) FROM STDIN").await?;
    let mut copy = std::pin::pin!(copy);
    copy.send(lines).await?;
    copy.close().await?;
    transaction.batch_execute(&schema.take_over(partition)).await?;
    transaction.commit().await
}

/// A value that no column can hold is the fault of its record: it is looked for by halves. Everything else passes.
fn trouble(error: &Error, is_safe: bool) -> Trouble {
    let reason = match error.as_db_error() {
        // Who lets nobody in without TLS speaks of a line in pg_hba.conf.
        Some(error)
            if !is_safe && *error.code() == SqlState::INVALID_AUTHORIZATION_SPECIFICATION =>
        {
            format!("{error}; with sslmode=require in url it goes by TLS")
        }
        Some(error) => error.to_string(),
        None => {
            let cause = std::error::Error::source(error).map(|cause| format!(": {cause}"));
            format!("{error}{}", cause.unwrap_or_default())
        }
    };
    let reason: String = reason.chars().take(REASON_CHARS).collect();
    let of_record = [
        SqlState::UNTRANSLATABLE_CHARACTER,
        SqlState::INVALID_TEXT_REPRESENTATION,
        SqlState::NUMERIC_VALUE_OUT_OF_RANGE,
        SqlState::PROGRAM_LIMIT_EXCEEDED,
        SqlState::CHARACTER_NOT_IN_REPERTOIRE,
    ];
    match error.code() {
        Some(code) if of_record.contains(code) => Trouble::TooLarge(reason),
        _ => Trouble::Away(reason),
    }
}
