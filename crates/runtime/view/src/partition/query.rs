//! Dispatches a query to the code that runs it.

use rusqlite::Connection;

use super::Partition;
use crate::database::ReadLimit;
use crate::error::ViewError;
use crate::request::{ViewQuery, ViewRequest, ViewResponse};
use crate::retention::retained;
use crate::search::caller::Caller;
use crate::search::{self, Progress, analytics, count, documents};

/// A query between its steps.
pub(crate) struct Execution {
    request: ViewRequest,
    /// The position of the view before the first step.
    position: u64,
    pub(crate) progress: Progress,
}

impl Partition {
    pub(crate) fn begin(&self, request: ViewRequest) -> Execution {
        Execution { request, position: self.position(), progress: Progress::default() }
    }

    /// Runs all steps of a query, and counts those of SQLite.
    #[cfg(test)]
    pub(crate) fn execute(
        &self,
        request: &ViewRequest,
        steps: Option<std::sync::Arc<std::sync::atomic::AtomicU64>>,
    ) -> Result<ViewResponse, ViewError> {
        let limit = ReadLimit { steps, ..ReadLimit::of(crate::limits::SCAN_TIME_MAX) };
        let mut execution = self.begin(request.clone());
        loop {
            if let Some(response) = self.step(&mut execution, limit.clone())? {
                return Ok(response);
            }
        }
    }

    /// Runs the next step of a query; `None` if it needs another. It blocks the thread.
    pub(crate) fn step(
        &self,
        Execution { request, position, progress }: &mut Execution,
        limit: ReadLimit,
    ) -> Result<Option<ViewResponse>, ViewError> {
        let query = request.question.as_ref();
        let response = self.database.read_within(limit, |it| self.run(it, query, None, progress));
        if self.is_closed() || self.database.is_damaged() || self.written.borrow().is_none() {
            return Err(ViewError::Seeding(self.number));
        }
        if self.is_outdone() && query.is_some_and(ViewQuery::is_search) {
            return Err(ViewError::Incomplete(self.number));
        }
        let is_incomplete = !self.coverage.lock().is_complete();
        Ok(response?.map(|response| ViewResponse {
            position: response.position.max(*position),
            is_incomplete: is_incomplete || response.is_incomplete,
            ..response
        }))
    }

    fn run(
        &self,
        connection: &Connection,
        query: Option<&ViewQuery>,
        caller: Option<&Caller<'_>>,
        progress: &mut Progress,
    ) -> Result<Option<ViewResponse>, ViewError> {
        let response = match query.filter(|it| caller.is_none() || it.access().is_some()) {
            Some(ViewQuery::Search(query)) => {
                return search::step(connection, query, caller, progress);
            }
            Some(ViewQuery::Count(query)) => {
                return count::step(connection, query, caller, progress);
            }
            Some(ViewQuery::Keys(query)) => {
                return search::keys(connection, query, caller, progress);
            }
            Some(ViewQuery::Restricted(request)) => {
                let caller = Caller::new(request, self.database.catalog.get(connection)?);
                return self.run(connection, request.question.as_ref(), Some(&caller), progress);
            }
            Some(ViewQuery::File(query)) => search::file(connection, query, caller),
            Some(ViewQuery::Analytics(query)) => analytics::run(connection, query, caller),
            Some(ViewQuery::Changes(position)) => {
                let changed = self.changes.since(*position, connection)?;
                Ok(ViewResponse { changed: Some(changed), ..ViewResponse::default() })
            }
            Some(ViewQuery::Documents(query)) => documents::run(connection, query),
            Some(ViewQuery::Usage(minute)) => count::usage(connection, *minute),
            Some(ViewQuery::Retained(query)) => retained::list(connection, query),
            // These do not read the database.
            Some(ViewQuery::Copy(_) | ViewQuery::Delta(_) | ViewQuery::Inventory(())) | None => {
                Err(ViewError::Unknown)
            }
        };
        response.map(Some)
    }
}
