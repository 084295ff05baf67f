//! Read queries: translates searches, statistics and analytics into SQL. User input is always a bound parameter.

pub(crate) mod analytics;
pub(crate) mod caller;
pub(crate) mod count;
pub(crate) mod documents;
mod filter;
mod result;

use std::fmt::Write;

use rusqlite::types::Value as Parameter;
use rusqlite::{Connection, OptionalExtension, params_from_iter};
use skep_search::{Condition, FieldKind, Order, Search, Test};

use self::caller::Caller;
use self::filter::{Query, plain, selectivity};
use self::result::Writer;
use crate::entity::Entity;
use crate::entity::column::{Column, Selectivity};
use crate::error::ViewError;
use crate::limits::{RESPONSE_BYTES_MAX, ROWS_SCANNED_MAX};
use crate::request::{FileQuery, Found, SearchQuery, ViewResponse};

/// Runs a search.
pub(crate) fn run(
    connection: &Connection,
    request: &SearchQuery,
    caller: Option<&Caller<'_>>,
) -> Result<ViewResponse, ViewError> {
    let entity = Entity::named(&request.entity).ok_or(ViewError::Unknown)?;
    let search = &request.search;
    let mut response = ViewResponse::default();
    if search.count_max > 0 {
        response.total = count(connection, entity, search, caller)?;
    }
    if search.limit > 0 {
        if search.count_max > 0 && response.total == 0 {
            return Ok(response);
        }
        let are_few =
            search.count_max > response.total || selectivity(entity, search) == Selectivity::Lookup;
        let scans_first = !are_few && is_ordered(entity, search);
        if scans_first {
            rows(connection, caller, entity, request, Plan::OrderedScan, &mut response)?;
        }
        if !scans_first
            || !response.is_cut && (response.rows.len() as u64) < u64::from(search.limit)
        {
            response.rows.clear();
            let plan = if are_few { Plan::CollectAndSort } else { Plan::Planner };
            rows(connection, caller, entity, request, plan, &mut response)?;
        }
    }
    Ok(response)
}

fn count(
    connection: &Connection,
    entity: &Entity,
    search: &Search,
    caller: Option<&Caller<'_>>,
) -> Result<u64, ViewError> {
    let mut query = Query::new(connection, caller);
    let _ = write!(query.sql, "SELECT count(*) FROM (SELECT 1 FROM {} WHERE ", entity.from);
    query.conditions(entity, search)?;
    let _ = write!(query.sql, " LIMIT {})", search.count_max);
    let mut statement = connection.prepare_cached(&query.sql)?;
    Ok(statement.query_row(params_from_iter(query.parameters), |row| row.get(0))?)
}

/// How a search finds its page.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Plan {
    /// There are few matches: collect all, then sort them.
    CollectAndSort,
    /// There are many matches: scan only the first rows in sort order, which probably hold a full page. Collecting and
    /// sorting would take time in proportion to the number of matches.
    OrderedScan,
    /// SQLite's planner decides.
    Planner,
}

/// Whether a search has a filter, and an index provides its sort order.
fn is_ordered(entity: &Entity, search: &Search) -> bool {
    let is_ordered = |order: &Order| entity.column(order.field).is_some_and(|it| it.is_ordered);
    !(search.conditions.is_empty() && search.any.is_empty()) && search.order.iter().all(is_ordered)
}

/// Appends a page of rows to the response.
fn rows(
    connection: &Connection,
    caller: Option<&Caller<'_>>,
    entity: &'static Entity,
    request: &SearchQuery,
    plan: Plan,
    response: &mut ViewResponse,
) -> Result<(), ViewError> {
    let search = &request.search;
    let mut query = Query::new(connection, caller);
    query.finds_all = plan == Plan::CollectAndSort;
    query.sql.push_str("SELECT ");
    let values = request.values();
    let shown = entity.columns.iter().filter(|column| column.is_shown(values));
    for column in shown {
        let sql = query.shown(column);
        let _ = write!(query.sql, "{sql}, ");
    }
    for (index, order) in search.order.iter().enumerate() {
        let comma = if index == 0 { "" } else { ", " };
        let _ = write!(query.sql, "{comma}{} AS s{index}", sorted(entity, *order)?);
    }
    if plan == Plan::OrderedScan {
        query.first_rows(entity, search)?;
        query.conditions(entity, search)?;
    } else {
        let _ = write!(query.sql, " FROM {} WHERE ", entity.from);
        query.conditions(entity, search)?;
        query.after_cursor(entity, search)?;
    }
    // A unary plus keeps SQLite from scanning the index of the sort order.
    query.order(entity, search, if plan == Plan::CollectAndSort { "+" } else { "" })?;
    let _ = write!(query.sql, " LIMIT {}", search.limit);
    let mut statement = connection.prepare_cached(&query.sql)?;
    let mut found = statement.query(params_from_iter(query.parameters))?;
    let writer = Writer { entity, values };
    let mut bytes = 0;
    while let Some(row) = found.next()? {
        if bytes > RESPONSE_BYTES_MAX {
            response.is_cut = true;
            break;
        }
        let (json, shown) = writer.row(row)?;
        bytes += json.len();
        let place = result::values(row, shown..shown + search.order.len())?;
        response.rows.push(Found { place, json });
    }
    Ok(())
}

/// Whether all matches have the same text or key in a field. SQLite cannot skip such a sort term for a virtual table.
fn is_constant(entity: &Entity, search: &Search, field: i32) -> bool {
    let is_equality =
        |it: &Condition| it.field == field && it.test() == Test::In && it.operands.len() == 1;
    let is_plain = |it: &Column| {
        matches!(it.kind, FieldKind::Text | FieldKind::Key) && !it.is_list && !it.is_ordered
    };
    entity.column(field).is_some_and(is_plain) && search.conditions.iter().any(is_equality)
}

/// The sort expression of a field. Enumerations sort by name, not by number.
fn sorted(entity: &Entity, order: Order) -> Result<String, ViewError> {
    let column = entity.column(order.field).filter(|it| it.sorts).ok_or(ViewError::Unknown)?;
    let FieldKind::Choice(names) = column.kind else { return Ok(column.sql.to_owned()) };
    let mut sql = format!("CASE {}", column.sql);
    for (number, name) in names.iter().enumerate() {
        let _ = write!(sql, " WHEN {number} THEN '{name}'");
    }
    sql.push_str(" END");
    Ok(sql)
}

impl Query<'_> {
    /// Appends a `FROM` clause that is limited to the first rows after the cursor.
    fn first_rows(&mut self, entity: &Entity, search: &Search) -> Result<(), ViewError> {
        // The clause consists of a table, its alias and the joins.
        let mut words = entity.from.splitn(3, ' ');
        let mut word = || words.next().unwrap_or_default();
        let (table, name, joined) = (word(), word(), word());
        let _ = write!(self.sql, " FROM (SELECT * FROM {table} {name} WHERE 1");
        self.after_cursor(entity, search)?;
        self.order(entity, search, "")?;
        let _ = write!(self.sql, " LIMIT {ROWS_SCANNED_MAX}) {name} {joined} WHERE ");
        Ok(())
    }

    fn order(&mut self, entity: &Entity, search: &Search, plus: &str) -> Result<(), ViewError> {
        self.sql.push_str(" ORDER BY ");
        let last = search.order.last();
        let terms = search
            .order
            .iter()
            .filter(|it| Some(*it) == last || !is_constant(entity, search, it.field));
        for (index, order) in terms.enumerate() {
            let comma = if index == 0 { "" } else { ", " };
            let direction = if order.descending { " DESC" } else { "" };
            let _ = write!(self.sql, "{comma}{plus}{}{direction}", sorted(entity, *order)?);
        }
        Ok(())
    }

    /// Appends the condition that a row sorts after the cursor. NULL sorts first.
    fn after_cursor(&mut self, entity: &Entity, search: &Search) -> Result<(), ViewError> {
        if search.after.is_empty() {
            return Ok(());
        }
        let mut equal = String::new();
        let mut alternatives = Vec::new();
        let last = search.order.len().saturating_sub(1);
        for (index, (order, value)) in search.order.iter().zip(&search.after).enumerate() {
            let sql = sorted(entity, *order)?;
            let follows = match (&value.kind, order.descending) {
                (None, true) => "0".to_owned(),
                (None, false) => format!("{sql} IS NOT NULL"),
                (Some(kind), descending) => {
                    let place = self.parameter(plain(kind));
                    if descending && order.field == 0 {
                        // The key is never NULL, and a plain range begins at the cursor.
                        format!("{sql} < {place}")
                    } else if descending {
                        format!("({sql} < {place} OR {sql} IS NULL)")
                    } else {
                        format!("{sql} > {place}")
                    }
                }
            };
            alternatives.push(format!("({equal}{follows})"));
            if index == last {
                break;
            }
            let same = value.kind.as_ref().map_or(Parameter::Null, plain);
            let same = self.parameter(same);
            let _ = write!(equal, "{sql} IS {same} AND ");
        }
        let _ = write!(self.sql, " AND ({})", alternatives.join(" OR "));
        Ok(())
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
