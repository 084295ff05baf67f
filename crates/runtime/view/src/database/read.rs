//! Runs queries on the pool of reader connections, under a time limit.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use rusqlite::Connection;
use tokio::time::Instant;

use super::{Database, open_reader};
use crate::error::ViewError;
use crate::limits::PROGRESS_HANDLER_STEPS;
use crate::packed;

impl Database {
    #[cfg(test)]
    pub(crate) fn read<T>(
        &self,
        search: impl FnOnce(&Connection) -> Result<T, ViewError>,
    ) -> Result<T, ViewError> {
        self.read_counting(crate::limits::SEARCH_TIME_MAX, None, search)
    }

    /// Runs a query under a time limit. With `steps`, it counts SQLite's virtual machine steps instead.
    pub(crate) fn read_counting<T>(
        &self,
        time_limit: Duration,
        steps: Option<Arc<AtomicU64>>,
        search: impl FnOnce(&Connection) -> Result<T, ViewError>,
    ) -> Result<T, ViewError> {
        let Some(path) = &self.path else {
            return in_time(&*self.writer()?, time_limit, &self.is_closed, steps, search);
        };
        let _searching = self.searching.read();
        if self.is_closed.load(Ordering::SeqCst) {
            return Err(ViewError::Closed);
        }
        let kept = self.readers.lock().pop();
        let open = || -> Result<Connection, ViewError> {
            let connection = open_reader(path)?;
            packed::register(&connection)?;
            Ok(connection)
        };
        let found = kept.map_or_else(open, Ok).and_then(|connection| {
            let found = in_time(&connection, time_limit, &self.is_closed, steps, search);
            self.readers.lock().push(connection);
            found
        });
        found.inspect_err(|error| self.note_error(error))
    }
}

fn in_time<T>(
    connection: &Connection,
    time_limit: Duration,
    is_closed: &Arc<AtomicBool>,
    steps: Option<Arc<AtomicU64>>,
    search: impl FnOnce(&Connection) -> Result<T, ViewError>,
) -> Result<T, ViewError> {
    let (started, is_closed) = (Instant::now(), is_closed.clone());
    let is_late = move || started.elapsed() > time_limit || is_closed.load(Ordering::Relaxed);
    match steps {
        None => connection.progress_handler(PROGRESS_HANDLER_STEPS, Some(is_late)),
        // Without a time limit, so that the count does not depend on the machine.
        Some(steps) => connection.progress_handler(
            1,
            Some(move || {
                steps.fetch_add(1, Ordering::Relaxed);
                false
            }),
        ),
    }
    let found = search(connection);
    connection.progress_handler(0, None::<fn() -> bool>);
    found.map_err(|error| match error {
        ViewError::Database(rusqlite::Error::SqliteFailure(cause, _))
            if cause.code == rusqlite::ErrorCode::OperationInterrupted =>
        {
            ViewError::TooWide { seconds: time_limit.as_secs() }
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
