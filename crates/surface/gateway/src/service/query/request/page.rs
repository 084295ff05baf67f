//! The `page` of a search request.

use serde_json::Value as Json;
use skep_search::{Order, Value};

use super::{cursor, members};
use crate::limits::{SEARCH_PAGE_DEFAULT, SEARCH_WINDOW_MAX};

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct PageRequest {
    pub(crate) limit: usize,
    pub(crate) start: Start,
}

/// The position of a page: an offset, or the sort key of a cursor.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Start {
    Offset(usize),
    After(Vec<Value>),
    Before(Vec<Value>),
}

impl PageRequest {
    pub(super) fn read(json: &Json, order: &[Order], problems: &mut Vec<String>) -> Self {
        let mut limit = SEARCH_PAGE_DEFAULT;
        let mut starts = Vec::new();
        for (name, value) in members(json, "page", problems) {
            let number = value.as_u64().and_then(|number| usize::try_from(number).ok());
            let number = number.filter(|number| *number <= SEARCH_WINDOW_MAX);
            let cursor = || {
                let text =
                    value.as_str().ok_or_else(|| format!("Expected a cursor for page.{name}"));
                text.and_then(|text| cursor::read(text, order))
            };
            let start = match (name.as_str(), number) {
                ("limit", Some(number)) => {
                    limit = number;
                    continue;
                }
                ("from", Some(number)) => Ok(Start::Offset(number)),
                ("limit" | "from", None) => Err(format!(
                    "Expected page.{name} to be a number from 0 to {SEARCH_WINDOW_MAX}, but found {value}"
                )),
                ("after", _) => cursor().map(Start::After),
                ("before", _) => cursor().map(Start::Before),
                _ => Err(format!(
                    "unknown field 'page.{name}'; expected limit, from, after or before"
                )),
            };
            match start {
                Ok(start) => starts.push(start),
                Err(problem) => problems.push(problem),
            }
        }
        if starts.len() > 1 {
            problems.push("Expected only one of page.from, page.after and page.before".to_owned());
        }
        let start = starts.pop().unwrap_or(Start::Offset(0));
        if matches!(start, Start::Offset(from) if from + limit > SEARCH_WINDOW_MAX) {
            problems.push(format!(
                "Expected page.from and page.limit to end within {SEARCH_WINDOW_MAX}; set page.after to the \
                 endCursor of the previous page"
            ));
        }
        Self { limit, start }
    }
}
