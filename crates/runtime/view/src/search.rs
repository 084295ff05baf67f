//! Read queries: translates searches, statistics and analytics into SQL. User input is always a bound parameter.

use std::fmt::Write;

use rusqlite::types::Value as Parameter;
use rusqlite::{Connection, OptionalExtension, params_from_iter};
use skep_search::{FieldKind, Order, Search};

use crate::access::Caller;
use crate::answer::{Writer, place_of};
use crate::entity::{Entity, Selectivity};
use crate::error::ViewError;
use crate::filter::{Query, plain, selectivity};
use crate::limits::{ANSWER_BYTES_MAX, ROWS_NEAR};
use crate::question::{FileQuery, Found, SearchQuery, ViewResponse};

/// Runs a search.
pub(crate) fn run(
    connection: &Connection,
    searched: &SearchQuery,
    caller: Option<&Caller<'_>>,
) -> Result<ViewResponse, ViewError> {
    let entity = Entity::named(&searched.entity).ok_or(ViewError::Unknown)?;
    let search = &searched.search;
    let mut answer = ViewResponse::default();
    if search.count_max > 0 {
        answer.total = count(connection, entity, search, caller)?;
    }
    if search.limit > 0 {
        if search.count_max > 0 && answer.total == 0 {
            return Ok(answer);
        }
        let are_few =
            search.count_max > answer.total || selectivity(entity, search) == Selectivity::Lookup;
        let is_near = !are_few && is_walked(entity, search);
        if is_near {
            rows(connection, caller, entity, searched, Looked::Near, &mut answer)?;
        }
        if !is_near || !answer.is_cut && (answer.rows.len() as u64) < u64::from(search.limit) {
            answer.rows.clear();
            let looked = if are_few { Looked::Few } else { Looked::All };
            rows(connection, caller, entity, searched, looked, &mut answer)?;
        }
    }
    Ok(answer)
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
enum Looked {
    /// There are few matches: collect all, then sort them.
    Few,
    /// There are many matches: scan only the first rows in sort order, which probably hold a full page. Collecting and
    /// sorting would take time in proportion to the number of matches.
    Near,
    /// SQLite's planner decides.
    All,
}

/// Whether a search has a filter, and an index provides its sort order.
fn is_walked(entity: &Entity, search: &Search) -> bool {
    let is_walked = |order: &Order| entity.column(order.field).is_some_and(|it| it.is_walked);
    !(search.conditions.is_empty() && search.any.is_empty()) && search.order.iter().all(is_walked)
}

/// Appends a page of rows to the response.
fn rows(
    connection: &Connection,
    caller: Option<&Caller<'_>>,
    entity: &'static Entity,
    searched: &SearchQuery,
    looked: Looked,
    answer: &mut ViewResponse,
) -> Result<(), ViewError> {
    let search = &searched.search;
    let mut query = Query::new(connection, caller);
    query.finds_all = looked == Looked::Few;
    query.sql.push_str("SELECT ");
    let values = searched.values();
    let shown = entity.columns.iter().filter(|column| column.is_shown(values));
    for column in shown {
        let sql = query.shown(column);
        let _ = write!(query.sql, "{sql}, ");
    }
    for (index, order) in search.order.iter().enumerate() {
        let comma = if index == 0 { "" } else { ", " };
        let _ = write!(query.sql, "{comma}{} AS s{index}", sorted(entity, *order)?);
    }
    if looked == Looked::Near {
        query.near(entity, search)?;
        query.conditions(entity, search)?;
    } else {
        let _ = write!(query.sql, " FROM {} WHERE ", entity.from);
        query.conditions(entity, search)?;
        query.behind(entity, search)?;
    }
    // A unary plus keeps SQLite from scanning the index of the sort order.
    query.order(entity, search, if looked == Looked::Few { "+" } else { "" })?;
    let _ = write!(query.sql, " LIMIT {}", search.limit);
    let mut statement = connection.prepare_cached(&query.sql)?;
    let mut found = statement.query(params_from_iter(query.parameters))?;
    let writer = Writer { entity, values };
    let mut bytes = 0;
    while let Some(row) = found.next()? {
        if bytes > ANSWER_BYTES_MAX {
            answer.is_cut = true;
            break;
        }
        let (json, shown) = writer.row(row)?;
        bytes += json.len();
        answer.rows.push(Found { place: place_of(row, shown, search.order.len())?, json });
    }
    Ok(())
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
    fn near(&mut self, entity: &Entity, search: &Search) -> Result<(), ViewError> {
        // The clause consists of a table, its alias and the joins.
        let mut words = entity.from.splitn(3, ' ');
        let mut word = || words.next().unwrap_or_default();
        let (table, name, joined) = (word(), word(), word());
        let _ = write!(self.sql, " FROM (SELECT * FROM {table} {name} WHERE 1");
        self.behind(entity, search)?;
        self.order(entity, search, "")?;
        let _ = write!(self.sql, " LIMIT {ROWS_NEAR}) {name} {joined} WHERE ");
        Ok(())
    }

    fn order(&mut self, entity: &Entity, search: &Search, plus: &str) -> Result<(), ViewError> {
        self.sql.push_str(" ORDER BY ");
        for (index, order) in search.order.iter().enumerate() {
            let comma = if index == 0 { "" } else { ", " };
            let direction = if order.descending { " DESC" } else { "" };
            let _ = write!(self.sql, "{comma}{plus}{}{direction}", sorted(entity, *order)?);
        }
        Ok(())
    }

    /// Appends the condition that a row sorts after the cursor. NULL sorts first.
    fn behind(&mut self, entity: &Entity, search: &Search) -> Result<(), ViewError> {
        if search.after.is_empty() {
            return Ok(());
        }
        let mut equal = String::new();
        let mut alternatives = Vec::new();
        let last = search.order.len().saturating_sub(1);
        for (index, (order, value)) in search.order.iter().zip(&search.after).enumerate() {
            let sql = sorted(entity, *order)?;
            let behind = match (&value.kind, order.descending) {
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
            alternatives.push(format!("({equal}{behind})"));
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
    filed: &FileQuery,
    caller: Option<&Caller<'_>>,
) -> Result<ViewResponse, ViewError> {
    let sql = match filed.entity.as_str() {
        "process-definitions" => "SELECT resource FROM process_definition WHERE key = ?",
        "decision-requirements" => "SELECT resource FROM decision_requirements WHERE key = ?",
        "decision-definitions" => {
            "SELECT r.resource FROM decision_definition d JOIN decision_requirements r ON r.key = d.requirements \
             WHERE d.key = ?"
        }
        _ => return Err(ViewError::Unknown),
    };
    let permission = Entity::named(&filed.entity).ok_or(ViewError::Unknown)?.access.permission();
    if caller.is_some_and(|it| it.definitions(permission).binary_search(&filed.key).is_err()) {
        return Ok(ViewResponse::default());
    }
    let mut statement = connection.prepare_cached(sql)?;
    let file: Option<Vec<u8>> =
        statement.query_row([filed.key], |row| row.get(0)).optional()?.flatten();
    Ok(ViewResponse { file: file.map(Into::into), ..ViewResponse::default() })
}

#[cfg(test)]
mod tests;
