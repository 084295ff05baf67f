//! The search protocol of the REST API: filter, order and page of a request, for every kind of
//! entity that declares its fields.
//!
//! What is not understood is refused, all of it at once: an operator who cancels by filter must not be
//! answered with more than was asked for.

mod batch_operations;
mod counted;
mod cursor;
mod deployed;
mod elements;
mod entity;
mod expression;
mod filter;
mod global_listeners;
mod incidents;
mod page;
mod simplify;
mod size;
mod user_tasks;
mod variables;
mod view;
mod wait_states;

use serde_json::Value;
use skep_search::{Alternative, Condition, Field, FieldKind as Kind, Order, Search};

use crate::error::GatewayError;
use crate::limits::SEARCH_WINDOW_MAX;
use page::{Begin, Page};

pub(crate) use counted::{Counting, Shown};
pub(crate) use deployed::{form_json, resource_json};
pub(crate) use entity::{Entity, Wanted};
pub(crate) use global_listeners::{ALL_EVENTS, LISTENER_EVENTS, LISTENERS_PARTITION};
pub(crate) use view::ViewSearch;

/// A search that is understood.
pub(crate) struct Query {
    pub(crate) conditions: Vec<Condition>,
    /// When there are any: one of them holds, too.
    pub(crate) any: Vec<Alternative>,
    /// As the client wrote it, with the key as its end.
    pub(crate) order: Vec<Order>,
    pub(crate) page: Page,
}

impl Query {
    /// What is asked of each partition, and how many rows are wanted of it.
    fn search(&self) -> (Search, usize) {
        let Page { begin, limit } = &self.page;
        let (after, limit, backwards) = match begin {
            Begin::At(from) => (Vec::new(), from + limit, false),
            Begin::After(place) => (place.clone(), *limit, false),
            Begin::Before(place) => (place.clone(), *limit, true),
        };
        let turned = |order: &Order| Order { descending: order.descending != backwards, ..*order };
        let search = Search {
            conditions: self.conditions.clone(),
            order: self.order.iter().map(turned).collect(),
            after,
            limit: 0,
            count_max: SEARCH_WINDOW_MAX as u64 + 1,
            any: self.any.clone(),
        };
        (search, limit)
    }

    /// Reads the body of a search request; `fields` begins with the keys of the entity.
    pub(crate) fn read(body: &Value, fields: &[Field], keys: usize) -> Result<Self, GatewayError> {
        let mut problems = Vec::new();
        for (name, _) in members(body, "the request", &mut problems) {
            if !["filter", "sort", "page"].contains(&name.as_str()) {
                problems.push(format!("unknown field '{name}'; there are filter, sort and page"));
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
        let page = Page::read(&body["page"], &order, &mut problems);
        if problems.is_empty() {
            return Ok(Self { conditions, any, order, page });
        }
        problems.dedup();
        Err(GatewayError::invalid(problems.join("; ")))
    }
}

/// Name of the filter that has alternatives in it.
const OR: &str = "$or";

/// Its number, about which nobody is asked.
const ALTERNATIVES: i32 = i32::MIN;

/// The conditions of a filter that have to hold together.
fn conditions(filter: &Value, fields: &[Field], problems: &mut Vec<String>) -> Vec<Condition> {
    let mut conditions = Vec::new();
    for (name, wanted) in members(filter, "filter", problems) {
        match fields.iter().find(|field| field.filters && field.name == name) {
            Some(Field { kind: Kind::Or, .. }) => {}
            Some(field) => filter::read(field, wanted, &mut conditions, problems),
            None => problems.push(format!(
                "there is no filter '{name}'; there are {}",
                names(fields.iter().filter(|field| field.filters))
            )),
        }
    }
    conditions
}

/// The filters one of which has to hold.
fn alternatives(filters: &Value, fields: &[Field], problems: &mut Vec<String>) -> Vec<Alternative> {
    let Some(filters) = filters.as_array() else {
        problems.push(format!("Expected an array of filters for {OR}"));
        return Vec::new();
    };
    if filters.iter().any(|filter| !filter[OR].is_null()) {
        problems.push(format!("{OR} cannot be inside another one"));
    }
    let read = |filter| Alternative { conditions: conditions(filter, fields, problems) };
    filters.iter().map(read).collect()
}

/// The members of an object that are not null; nothing when there is no object.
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

/// The fields to sort by; the keys of the entity are always the last, so that no two rows are equal.
fn order(sort: &Value, fields: &[Field], keys: usize, problems: &mut Vec<String>) -> Vec<Order> {
    let mut order: Vec<Order> = Vec::new();
    let wanted = match sort {
        Value::Array(wanted) => wanted.as_slice(),
        Value::Null => &[],
        _ => {
            problems.push("Expected sort to be an array of {field, order}".to_owned());
            &[]
        }
    };
    for one in wanted {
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
    // Nothing is equal in all keys: what comes behind them decides nothing.
    let last = order.iter().rposition(|one| keys.contains(&one.field));
    order.truncate(last.map_or(0, |last| last + 1));
    order
}

#[cfg(test)]
mod tests;
