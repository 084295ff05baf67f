//! Parses the filter, sort order and page of a search request against the fields of an entity.
//!
//! Anything unknown is rejected, with all problems in one error. Ignoring a filter would make a batch
//! operation affect more than the operator selected.

pub(super) mod cursor;
mod filter;
mod labels;
mod page;
mod simplify;
mod size;
mod variables;

use serde_json::Value;
use skep_search::{Alternative, Condition, Field, FieldKind as Kind, Order, Search};

pub(crate) use self::filter::supported_operators;
use self::page::PageRequest;
pub(super) use self::page::Start;
use crate::error::{GatewayError, Result};
use crate::limits::SEARCH_WINDOW_MAX;

/// A parsed search request.
pub(super) struct Query {
    pub(super) conditions: Vec<Condition>,
    /// The branches of `$or`, if any.
    pub(super) any: Vec<Alternative>,
    /// The requested order, with the entity's key as the tiebreaker.
    pub(super) order: Vec<Order>,
    pub(super) page: PageRequest,
}

impl Query {
    /// The filter alone, without order or page.
    pub(super) fn filter(&self) -> Search {
        Search { conditions: self.conditions.clone(), any: self.any.clone(), ..Search::default() }
    }

    /// The search to send to each partition, and how many rows to fetch from it.
    pub(super) fn search(&self) -> (Search, usize) {
        let PageRequest { start, limit } = &self.page;
        let (after, limit, backwards) = match start {
            Start::Offset(from) => (Vec::new(), from + limit, false),
            Start::After(cursor) => (cursor.clone(), *limit, false),
            Start::Before(cursor) => (cursor.clone(), *limit, true),
        };
        let directed =
            |order: &Order| Order { descending: order.descending != backwards, ..*order };
        let search = Search {
            order: self.order.iter().map(directed).collect(),
            after,
            count_max: SEARCH_WINDOW_MAX as u64 + 1,
            ..self.filter()
        };
        (search, limit)
    }

    /// Parses a request body. The first `keys` fields identify a row.
    pub(super) fn read(body: &Value, fields: &[Field], keys: usize) -> Result<Self> {
        let mut problems = Vec::new();
        for (name, _) in members(body, "the request", &mut problems) {
            if !["filter", "sort", "page"].contains(&name.as_str()) {
                problems.push(format!("unknown field '{name}'; expected filter, sort or page"));
            }
        }
        let filter = &body["filter"];
        size::check_lists(filter)?;
        let mut conditions = conditions(filter, fields, &mut problems);
        let mut any = Vec::new();
        if fields.iter().any(|field| matches!(field.kind, Kind::Or)) && !filter[OR].is_null() {
            any = alternatives(&filter[OR], fields, &mut problems);
        }
        size::check_conditions(
            conditions.len() + any.iter().map(|it| it.conditions.len()).sum::<usize>(),
        )?;
        let any = simplify::alternatives(any, &mut conditions);
        let order = order(&body["sort"], fields, keys, &mut problems);
        let page = PageRequest::read(&body["page"], &order, &mut problems);
        if problems.is_empty() {
            return Ok(Self { conditions, any, order, page });
        }
        problems.dedup();
        Err(GatewayError::invalid(problems.join("; ")))
    }
}

/// The filter that holds alternatives.
const OR: &str = "$or";

/// The conditions of a filter, which are combined with AND.
fn conditions(filter: &Value, fields: &[Field], problems: &mut Vec<String>) -> Vec<Condition> {
    let mut conditions = Vec::new();
    for (name, value) in members(filter, "filter", problems) {
        match fields.iter().find(|field| field.filters && field.name == name) {
            Some(Field { kind: Kind::Or, .. }) => {}
            Some(field) => filter::read(field, value, &mut conditions, problems),
            None => problems.push(format!(
                "unknown filter '{name}'; expected one of {}",
                names(fields.iter().filter(|field| field.filters))
            )),
        }
    }
    conditions
}

/// The branches of `$or`.
fn alternatives(filters: &Value, fields: &[Field], problems: &mut Vec<String>) -> Vec<Alternative> {
    let Some(filters) = filters.as_array() else {
        problems.push(format!("Expected an array of filters for {OR}"));
        return Vec::new();
    };
    if filters.iter().any(|filter| !filter[OR].is_null()) {
        problems.push(format!("{OR} cannot be nested"));
    }
    let read = |filter| Alternative { conditions: conditions(filter, fields, problems) };
    filters.iter().map(read).collect()
}

/// The non-null members of an optional object.
fn members<'a>(
    json: &'a Value,
    what: &str,
    problems: &mut Vec<String>,
) -> Vec<(&'a String, &'a Value)> {
    match json {
        Value::Object(members) => members.iter().filter(|(_, value)| !value.is_null()).collect(),
        Value::Null => Vec::new(),
        _ => {
            problems.push(format!("Expected {what} to be an object"));
            Vec::new()
        }
    }
}

fn names<'a>(fields: impl Iterator<Item = &'a Field>) -> String {
    fields.map(|field| field.name).collect::<Vec<_>>().join(", ")
}

/// The sort order. It ends with the keys of the entity, which makes it total.
fn order(sort: &Value, fields: &[Field], keys: usize, problems: &mut Vec<String>) -> Vec<Order> {
    let mut order: Vec<Order> = Vec::new();
    let value = match sort {
        Value::Array(value) => value.as_slice(),
        Value::Null => &[],
        _ => {
            problems.push("Expected sort to be an array of {field, order}".to_owned());
            &[]
        }
    };
    for one in value {
        let name = one["field"].as_str().unwrap_or_default();
        let direction = one["order"].as_str().unwrap_or("ASC").to_ascii_uppercase();
        let Some(field) = fields.iter().find(|field| field.sorts && field.name == name) else {
            let sorts = names(fields.iter().filter(|field| field.sorts));
            problems.push(format!("cannot sort by '{name}', only by {sorts}"));
            continue;
        };
        if direction != "ASC" && direction != "DESC" {
            problems.push(format!("Expected the order ASC or DESC, but found '{direction}'"));
        }
        if field.number >= 0 && order.iter().all(|known| known.field != field.number) {
            order.push(Order { field: field.number, descending: direction == "DESC" });
        }
    }
    let keys: Vec<i32> = fields.iter().take(keys).map(|field| field.number).collect();
    for key in &keys {
        if order.iter().all(|one| one.field != *key) {
            order.push(Order { field: *key, descending: false });
        }
    }
    // Fields after the keys cannot affect the order.
    let last = order.iter().rposition(|one| keys.contains(&one.field));
    order.truncate(last.map_or(0, |last| last + 1));
    order
}

#[cfg(test)]
mod tests;
