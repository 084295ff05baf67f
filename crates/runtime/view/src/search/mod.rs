//! Read queries: translates searches, statistics and analytics into SQL. User input is always a bound parameter.
//!
//! A search takes one of three ways, which [`plan`] chooses. [`indexed`] runs one statement over SQLite's indexes. [`zoned`]
//! reads only the ranges of keys that the zone maps cannot rule out. If those are many, it becomes a [`scan`] in slices.

pub(crate) mod analytics;
pub(crate) mod caller;
pub(crate) mod count;
pub(crate) mod documents;
mod filter;
mod indexed;
mod page;
mod plan;
mod range;
mod result;
pub(crate) mod scan;
mod visits;
mod zoned;

use rusqlite::{Connection, OptionalExtension};
use skep_search::{Order, Search};

use self::caller::Caller;
use self::page::Page;
use self::plan::Plan;
use self::scan::{Goal, Scan};
use crate::entity::{Entity, Values};
use crate::error::ViewError;
use crate::limits::ROWS_UNZONED_MAX;
use crate::request::{FileQuery, SearchQuery, ViewResponse};

/// What a query has to know in each step.
#[derive(Clone, Copy)]
struct Context<'a> {
    connection: &'a Connection,
    caller: Option<&'a Caller<'a>>,
    entity: &'static Entity,
    search: &'a Search,
}

/// What a query keeps between its steps, each of which is a read transaction.
#[derive(Default)]
pub(crate) struct Progress {
    /// The first step has reached its time limit.
    pub(crate) is_slow: bool,
    scan: Option<Scan>,
}

/// Runs the next step of a search; `None` if it needs another.
pub(crate) fn step(
    connection: &Connection,
    request: &SearchQuery,
    caller: Option<&Caller<'_>>,
    progress: &mut Progress,
) -> Result<Option<ViewResponse>, ViewError> {
    let entity = Entity::named(&request.entity).ok_or(ViewError::Unknown)?;
    let context = Context { connection, caller, entity, search: &request.search };
    find(context, Some(request.values()), progress)
}

/// Like [`step`], for the lowest keys of the matches, up to the limit of the search.
pub(crate) fn keys(
    connection: &Connection,
    request: &SearchQuery,
    caller: Option<&Caller<'_>>,
    progress: &mut Progress,
) -> Result<Option<ViewResponse>, ViewError> {
    let entity = Entity::named(&request.entity).ok_or(ViewError::Unknown)?;
    let order = vec![Order { field: 0, descending: false }];
    let search = &Search { order, after: Vec::new(), count_max: 0, ..request.search.clone() };
    let context = Context { connection, caller, entity, search };
    if entity.name == crate::entity::DECISION_INSTANCES.name {
        return indexed::evaluations(context).map(Some);
    }
    find(context, None, progress)
}

/// Without `values`, it returns only keys.
fn find(
    context: Context<'_>,
    values: Option<Values>,
    progress: &mut Progress,
) -> Result<Option<ViewResponse>, ViewError> {
    if progress.scan.is_some() {
        return scan::resume(context, &mut progress.scan);
    }
    let indexed =
        |context| values.map_or_else(|| indexed::keys(context), |it| indexed::run(context, it));
    match plan::choose(context, progress.is_slow)? {
        Plan::Indexed => indexed(context).map(Some),
        Plan::Narrowed(search) => indexed(Context { search: &search, ..context }).map(Some),
        Plan::Zoned(zones) if zones.rows <= skep_env::knob!(ROWS_UNZONED_MAX) => {
            indexed(context).map(Some)
        }
        Plan::Zoned(mut zones) => {
            let total = zones.count()?;
            let mut page = Page::new(context.search, values);
            if let Some(total) = total
                && (total == 0 && context.search.count_max > 0 || zones.fill(&mut page)?)
            {
                page.load(context, zones.source.identity)?;
                return Ok(Some(page.response(total)));
            }
            let goal = Goal::page(context.search, values, total);
            progress.scan = Some(Scan::of_zones(zones.source, goal));
            Ok(None)
        }
        Plan::Variables => {
            progress.scan = Some(Scan::of_variables(context.search, values));
            scan::resume(context, &mut progress.scan)
        }
    }
}

/// The file of a definition.
pub(crate) fn file(
    connection: &Connection,
    request: &FileQuery,
    caller: Option<&Caller<'_>>,
) -> Result<ViewResponse, ViewError> {
    let sql = match request.entity.as_str() {
        "process-definitions" => "SELECT resource FROM process_definition WHERE key = ?",
        "decision-requirements" => "SELECT resource FROM decision_requirements WHERE key = ?",
        "decision-definitions" => {
            "SELECT r.resource FROM decision_definition d JOIN decision_requirements r ON r.key = d.requirements \
             WHERE d.key = ?"
        }
        _ => return Err(ViewError::Unknown),
    };
    let permission = Entity::named(&request.entity).ok_or(ViewError::Unknown)?.access.permission();
    if caller.is_some_and(|it| it.definitions(permission).binary_search(&request.key).is_err()) {
        return Ok(ViewResponse::default());
    }
    let mut statement = connection.prepare_cached(sql)?;
    let file: Option<Vec<u8>> =
        statement.query_row([request.key], |row| row.get(0)).optional()?.flatten();
    Ok(ViewResponse { file: file.map(Into::into), ..ViewResponse::default() })
}

#[cfg(test)]
mod tests;
