//! Runs queries on the pool of reader connections, under a time limit.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use rusqlite::Connection;
use tokio::time::Instant;

use super::{Database, open_reader};
use crate::error::ViewError;
use crate::limits::PROGRESS_HANDLER_STEPS;
use crate::packed;

/// When a query is interrupted.
#[derive(Clone)]
pub(crate) struct ReadLimit {
    pub(crate) time: Duration,
    /// The query stops when this is dead.
    pub(crate) caller: Option<Weak<()>>,
    /// Counts SQLite's virtual machine steps. The query is then never interrupted, so that the count does not depend on the
    /// machine.
    pub(crate) steps: Option<Arc<AtomicU64>>,
}

impl ReadLimit {
    pub(crate) fn of(time: Duration) -> Self {
        Self { time, caller: None, steps: None }
    }
}

impl Database {
    #[cfg(test)]
    pub(crate) fn read<T>(
        &self,
        search: impl FnOnce(&Connection) -> Result<T, ViewError>,
    ) -> Result<T, ViewError> {
        self.read_within(ReadLimit::of(crate::limits::SCAN_TIME_MAX), search)
    }

    /// Runs a query in one read transaction.
    pub(crate) fn read_within<T>(
        &self,
        limit: ReadLimit,
        search: impl FnOnce(&Connection) -> Result<T, ViewError>,
    ) -> Result<T, ViewError> {
        let Some(path) = &self.path else {
            return in_time(&mut *self.writer()?, limit, &self.is_closed, search);
        };
        let _searching = self.searching.read();
        if self.is_closed.load(Ordering::SeqCst) {
            return Err(ViewError::Closed);
        }
        let kept = self.readers.lock().pop();
        let open = || -> Result<Connection, ViewError> {
            let connection = open_reader(path)?;
            packed::register(&connection)?;
            connection.set_prepared_statement_cache_capacity(64);
            Ok(connection)
        };
        let found = kept.map_or_else(open, Ok).and_then(|mut connection| {
            let found = in_time(&mut connection, limit, &self.is_closed, search);
            self.readers.lock().push(connection);
            found
        });
        found.inspect_err(|error| self.note_error(error))
    }
}

fn in_time<T>(
    connection: &mut Connection,
    ReadLimit { time, caller, steps }: ReadLimit,
    is_closed: &Arc<AtomicBool>,
    search: impl FnOnce(&Connection) -> Result<T, ViewError>,
) -> Result<T, ViewError> {
    let (started, is_closed) = (Instant::now(), is_closed.clone());
    let is_left = move || caller.as_ref().is_some_and(|it| it.strong_count() == 0);
    let is_late =
        move || started.elapsed() > time || is_closed.load(Ordering::Relaxed) || is_left();
    match steps {
        None => connection.progress_handler(PROGRESS_HANDLER_STEPS, Some(is_late)),
        Some(steps) => connection.progress_handler(
            1,
            Some(move || {
                steps.fetch_add(1, Ordering::Relaxed);
                false
            }),
        ),
    }?;
    // BEGIN and ROLLBACK have too few steps to be interrupted.
    let found = connection.transaction().map_err(ViewError::from).and_then(|it| search(&it));
    connection.progress_handler(0, None::<fn() -> bool>)?;
    found.map_err(|error| match error {
        ViewError::Database(rusqlite::Error::SqliteFailure(cause, _))
            if cause.code == rusqlite::ErrorCode::OperationInterrupted =>
        {
            ViewError::TooWide { seconds: time.as_secs() }
        }
        ViewError::Database(rusqlite::Error::SqliteFailure(_, Some(message)))
            if SQLITE_LIMITS.iter().any(|words| message.contains(words)) =>
        {
            ViewError::TooComplex
        }
        error => error,
    })
}

/// Parts of SQLite's messages for a statement that exceeds one of its limits. They have no error code of their own.
const SQLITE_LIMITS: &[&str] = &[
    "too many",
    "too large",
    "too big",
    "too complex",
    "Recursion limit",
    "variable number must be",
];
