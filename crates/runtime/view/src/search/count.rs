//! Aggregating queries: statistics.

use rusqlite::{Connection, params_from_iter};
use skep_protocol::{Key, NO_KEY};
use skep_search::{Kind, Search, Test, Value};

use super::caller::Caller;
use super::filter::Query;
use super::result::values;
use super::{Context, Progress, visits};
use crate::aggregate::states;
use crate::error::ViewError;
use crate::limits::RESPONSE_BYTES_MAX;
use crate::request::{StatisticQuery, ViewResponse};
use crate::statistic::{ELEMENTS, Group, Statistic};

/// Runs the next step of a statistic; `None` if it needs another.
pub(crate) fn step(
    connection: &Connection,
    request: &StatisticQuery,
    caller: Option<&Caller<'_>>,
    progress: &mut Progress,
) -> Result<Option<ViewResponse>, ViewError> {
    if request.counts_instances && request.statistic == ELEMENTS.name {
        let context =
            Context { connection, caller, entity: ELEMENTS.over, search: &request.search };
        return visits::step(context, progress);
    }
    run(connection, request, caller).map(Some)
}

/// Computes this partition's part of a statistic in one statement.
pub(crate) fn run(
    connection: &Connection,
    request: &StatisticQuery,
    caller: Option<&Caller<'_>>,
) -> Result<ViewResponse, ViewError> {
    let statistic = Statistic::named(&request.statistic).ok_or(ViewError::Unknown)?;
    let mut query = match statistic.counted.zip(definition(statistic, &request.search)) {
        Some((sql, key)) if states::are_counted(connection, key)? => {
            let mut query = Query::new(connection, caller);
            query.sql.push_str(sql);
            query.parameter(key.cast_signed().into());
            query
        }
        _ => found(connection, statistic, statistic.sql, request, caller)?,
    };
    expand_readable(&mut query, statistic)?;
    let mut statement = connection.prepare_cached(&query.sql)?;
    // A statistic without a filter has no parameters.
    query.parameters.truncate(statement.parameter_count());
    let mut found = statement.query(params_from_iter(query.parameters))?;
    let is_incomplete = is_undercounted(connection, statistic, request)?;
    let mut response = ViewResponse { is_incomplete, ..ViewResponse::default() };
    let mut bytes = 0;
    while let Some(row) = found.next()? {
        let group = Group { values: values(row, 0..statistic.columns.len())? };
        bytes += prost::Message::encoded_len(&group);
        if bytes > RESPONSE_BYTES_MAX {
            return Err(ViewError::TooManyGroups { groups: response.groups.len() });
        }
        response.groups.push(group);
    }
    Ok(response)
}

/// Whether the statistic includes a count that may be too low.
fn is_undercounted(
    connection: &Connection,
    statistic: &Statistic,
    request: &StatisticQuery,
) -> Result<bool, ViewError> {
    if !statistic.is_by_minute()
        || !connection.prepare_cached("SELECT 1 FROM undercount")?.exists([])?
    {
        return Ok(false);
    }
    let sql = "SELECT 1 $found AND minute IN (SELECT minute FROM undercount)";
    let query = found(connection, statistic, sql, request, None)?;
    Ok(connection.prepare_cached(&query.sql)?.exists(params_from_iter(query.parameters))?)
}

/// Replaces each `$readable(KEY)` with the condition that the caller may read the rows of that definition.
fn expand_readable(query: &mut Query<'_>, statistic: &Statistic) -> Result<(), ViewError> {
    let sql = std::mem::take(&mut query.sql);
    let mut parts = sql.split("$readable(");
    query.sql.extend(parts.next());
    for part in parts {
        let (key, rest) = part.split_once(')').ok_or(ViewError::Unknown)?;
        let condition = query.permitted(statistic.over.access.permission(), key);
        query.sql.extend([condition.as_str(), rest]);
    }
    Ok(())
}

/// A query over the rows which match the filter.
fn found<'a>(
    connection: &'a Connection,
    statistic: &Statistic,
    sql: &str,
    request: &StatisticQuery,
    caller: Option<&'a Caller<'a>>,
) -> Result<Query<'a>, ViewError> {
    let mut query = Query::new(connection, caller);
    query.parameter(request.step_ms.max(1).into());
    let over = statistic.over;
    query.sql = format!("FROM {} WHERE ", over.from);
    query.conditions(over, &request.search)?;
    // The first parameter is bound whether or not the statistic has time buckets.
    query.sql = sql.replace("$found", &format!("{} AND ?1 > 0", query.sql));
    Ok(query)
}

/// The process definition that a filter selects, or 0 for an empty filter; `None` for any other filter.
fn definition(statistic: &Statistic, search: &Search) -> Option<Key> {
    match (search.conditions.as_slice(), search.any.as_slice()) {
        ([], []) => Some(NO_KEY),
        ([only], []) if only.test() == Test::In => {
            let column = statistic.over.column(only.field)?;
            match (column.name, only.operands.as_slice()) {
                ("processDefinitionKey", [Value { kind: Some(Kind::Number(key)) }]) if *key > 0 => {
                    Some(key.cast_unsigned())
                }
                _ => None,
            }
        }
        _ => None,
    }
}

/// The sum of `usage` up to a minute, with the position that it reflects. The gap audit compares it between replicas.
pub(crate) fn usage(connection: &Connection, minute: i64) -> Result<ViewResponse, ViewError> {
    let sql =
        "SELECT position, (SELECT coalesce(sum(count), 0) FROM usage WHERE minute <= ?) FROM place";
    let (position, total) =
        connection.query_row(sql, [minute], |row| Ok((row.get(0)?, row.get(1)?)))?;
    Ok(ViewResponse { position, total, ..ViewResponse::default() })
}
