//! Searches that are one statement each for the count and the page, over SQLite's indexes.

use std::fmt::Write;

use rusqlite::params_from_iter;
use rusqlite::types::Value as Parameter;
use skep_search::{Condition, FieldKind, Kind, Order, Search, Test};

use super::Context;
use super::filter::{Query, plain, selectivity};
use super::result::Writer;
use crate::entity::column::{Column, Selectivity};
use crate::entity::{Entity, Values};
use crate::error::ViewError;
use crate::limits::{RESPONSE_BYTES_MAX, ROWS_SCANNED_MAX};
use crate::request::ViewResponse;

/// Runs a search.
pub(super) fn run(context: Context<'_>, values: Values) -> Result<ViewResponse, ViewError> {
    let Context { entity, search, .. } = context;
    let mut response = ViewResponse::default();
    if search.count_max > 0 {
        response.total = count(context)?;
    }
    if search.limit > 0 {
        if search.count_max > 0 && response.total == 0 {
            return Ok(response);
        }
        let are_few =
            search.count_max > response.total || selectivity(entity, search) == Selectivity::Lookup;
        let scans_first = !are_few && is_ordered(entity, search);
        if scans_first {
            rows(context, values, PageStrategy::OrderedScan, &mut response)?;
        }
        if !scans_first
            || !response.is_cut && (response.rows.len() as u64) < u64::from(search.limit)
        {
            response.rows.clear();
            let plan = if are_few { PageStrategy::CollectAndSort } else { PageStrategy::Planner };
            rows(context, values, plan, &mut response)?;
        }
    }
    Ok(response)
}

fn count(Context { connection, caller, entity, search }: Context<'_>) -> Result<u64, ViewError> {
    let mut query = Query::new(connection, caller);
    let _ = write!(query.sql, "SELECT count(*) FROM (SELECT 1 FROM {} WHERE ", entity.from);
    query.conditions(entity, search)?;
    let _ = write!(query.sql, " LIMIT {})", search.count_max);
    let mut statement = connection.prepare_cached(&query.sql)?;
    Ok(statement.query_row(params_from_iter(query.parameters), |row| row.get(0))?)
}

/// The lowest keys of the matches.
pub(super) fn keys(context: Context<'_>) -> Result<ViewResponse, ViewError> {
    let key = context.entity.column(0).ok_or(ViewError::Unknown)?.sql;
    lowest(context, key, key)
}

/// Like [`keys`], for decision instances. Their key is text, and commands name their evaluation. So does a bound on the key.
pub(super) fn evaluations(context: Context<'_>) -> Result<ViewResponse, ViewError> {
    let mut search = context.search.clone();
    for condition in &mut search.conditions {
        let is_number =
            condition.operands.iter().all(|it| matches!(it.kind, Some(Kind::Number(_))));
        if condition.field == 0 && condition.test() == Test::Above && is_number {
            condition.field = 1;
        }
    }
    lowest(Context { search: &search, ..context }, "DISTINCT i.evaluation", "i.evaluation")
}

fn lowest(
    Context { connection, caller, entity, search }: Context<'_>,
    selected: &str,
    key: &str,
) -> Result<ViewResponse, ViewError> {
    let mut query = Query::new(connection, caller);
    // A unary plus keeps SQLite from reading in key order where a condition has an index.
    let plus = if selectivity(entity, search) == Selectivity::Any { "" } else { "+" };
    query.sql = format!("SELECT {selected} FROM {} WHERE ", entity.from);
    query.conditions(entity, search)?;
    let _ = write!(query.sql, " ORDER BY {plus}{key} LIMIT {}", search.limit);
    let mut statement = connection.prepare_cached(&query.sql)?;
    let found = statement.query_map(params_from_iter(query.parameters), |row| row.get(0))?;
    Ok(ViewResponse { keys: found.collect::<Result<_, _>>()?, ..ViewResponse::default() })
}

/// How a search finds its page.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PageStrategy {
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
    Context { connection, caller, entity, search }: Context<'_>,
    values: Values,
    plan: PageStrategy,
    response: &mut ViewResponse,
) -> Result<(), ViewError> {
    let mut query = Query::new(connection, caller);
    query.finds_all = plan == PageStrategy::CollectAndSort;
    query.select(entity, search, Some(values))?;
    if plan == PageStrategy::OrderedScan {
        query.first_rows(entity, search)?;
        query.conditions(entity, search)?;
    } else {
        let _ = write!(query.sql, " FROM {} WHERE ", entity.from);
        query.conditions(entity, search)?;
        query.after_cursor(entity, search)?;
    }
    // A unary plus keeps SQLite from scanning the index of the sort order.
    query.order(entity, search, if plan == PageStrategy::CollectAndSort { "+" } else { "" })?;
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
        let found = writer.found(row, search.order.len())?;
        bytes += found.json.len();
        response.rows.push(found);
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

/// The sort expression of a field.
fn sorted(entity: &Entity, order: Order) -> Result<String, ViewError> {
    let column = entity.column(order.field).filter(|it| it.sorts || order.field == 0);
    column.map(Column::sort_sql).ok_or(ViewError::Unknown)
}

impl Query<'_> {
    /// Appends `SELECT` with the fields of a result, if `values` is given, and then the sort key.
    pub(super) fn select(
        &mut self,
        entity: &Entity,
        search: &Search,
        values: Option<Values>,
    ) -> Result<(), ViewError> {
        let shown =
            entity.columns.iter().filter(|it| values.is_some_and(|values| it.is_shown(values)));
        let mut terms: Vec<String> = shown.map(|column| self.shown(column)).collect();
        for (index, order) in search.order.iter().enumerate() {
            terms.push(format!("{} AS s{index}", sorted(entity, *order)?));
        }
        let _ = write!(self.sql, "SELECT {}", terms.join(", "));
        Ok(())
    }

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
