//! Dispatches a query to the code that runs it.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use rusqlite::Connection;

use super::Partition;
use crate::error::ViewError;
use crate::limits::SEARCH_TIME_MAX;
use crate::request::{ViewQuery, ViewRequest, ViewResponse};
use crate::retention::retained;
use crate::search::caller::Caller;
use crate::search::{self, analytics, count, documents};

impl Partition {
    /// Runs a query. It blocks the thread.
    pub(crate) fn execute(
        &self,
        request: &ViewRequest,
        steps: Option<Arc<AtomicU64>>,
    ) -> Result<ViewResponse, ViewError> {
        let position = self.position();
        let query = request.question.as_ref();
        let time_limit = query.map_or(SEARCH_TIME_MAX, ViewQuery::time_limit);
        let response = self
            .database
            .read_counting(time_limit, steps, |connection| self.run(connection, query, None));
        if self.is_closed() || self.database.is_damaged() || self.written.borrow().is_none() {
            return Err(ViewError::Seeding(self.number));
        }
        if self.is_outdone() && request.question.as_ref().is_some_and(ViewQuery::is_search) {
            return Err(ViewError::Incomplete(self.number));
        }
        let is_incomplete = !self.coverage.lock().is_complete();
        response.map(|response| ViewResponse {
            position: position.max(response.position),
            is_incomplete: is_incomplete || response.is_incomplete,
            ..response
        })
    }

    fn run(
        &self,
        connection: &Connection,
        query: Option<&ViewQuery>,
        caller: Option<&Caller<'_>>,
    ) -> Result<ViewResponse, ViewError> {
        match query.filter(|it| caller.is_none() || it.access().is_some()) {
            Some(ViewQuery::Search(query)) => search::run(connection, query, caller),
            Some(ViewQuery::File(query)) => search::file(connection, query, caller),
            Some(ViewQuery::Count(query)) => count::run(connection, query, caller),
            Some(ViewQuery::Keys(query)) => count::keys(connection, query, caller),
            Some(ViewQuery::Analytics(query)) => analytics::run(connection, query, caller),
            Some(ViewQuery::Restricted(request)) => {
                let caller = Caller::new(request, self.database.catalog.get(connection)?);
                self.run(connection, request.question.as_ref(), Some(&caller))
            }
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
        }
    }
}
