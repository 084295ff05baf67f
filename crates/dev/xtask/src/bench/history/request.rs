//! A read request, with the check of its response.

use std::cmp::Ordering;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use skep_system_tests::http::Http;

use super::oracle::Oracle;
use super::server::number;
use super::{calendar, filter};
use crate::shell::Outcome;

/// The page size of the console's lists.
const PAGE: u64 = 100;

/// The API stops counting `totalItems` here.
const TOTAL_MAX: u64 = 10_000;

/// What a response must be.
#[derive(Clone)]
pub(super) enum Expected {
    /// The first page of the oracle's rows of this entity.
    Planned(&'static str),
    /// The first page of so many rows.
    Total(u64),
    /// These values, by JSON pointer.
    Values(Vec<(&'static str, Value)>),
    /// These sums over the items: of a field, in the items that match a filter.
    Sums(Vec<(Value, &'static str, u64)>),
}

#[derive(Clone)]
pub(super) struct Request {
    pub(super) name: String,
    path: String,
    /// Null for a GET.
    body: Value,
    expected: Expected,
}

impl Request {
    pub(super) fn new(name: &str, path: &str, body: Value, expected: Expected) -> Self {
        Self { name: name.to_owned(), path: path.to_owned(), body, expected }
    }

    /// A search whose result the oracle knows.
    pub(super) fn search(name: &str, entity: &'static str, filter: Value) -> Self {
        let body = json!({"filter": filter, "page": {"limit": PAGE}});
        Self::new(name, &format!("/v2/{entity}/search"), body, Expected::Planned(entity))
    }

    /// The same search with a known number of results, for filters on what the oracle lacks.
    pub(super) fn finding(self, total: u64) -> Self {
        Self { expected: Expected::Total(total), ..self }
    }

    /// The same search in an order: fields with commas between them, and `-` before a descending one.
    pub(super) fn sorted(&self, order: &str) -> Self {
        let field = |it: &str| match it.strip_prefix('-') {
            Some(field) => json!({"field": field, "order": "DESC"}),
            None => json!({"field": it, "order": "ASC"}),
        };
        let mut sorted = Self { name: format!("{}, by {order}", self.name), ..self.clone() };
        sorted.body["sort"] = order.split(',').map(field).collect();
        sorted
    }

    /// The time until the last byte, and the body.
    pub(super) fn send(&self, rest: &Http) -> Result<(Duration, String), String> {
        let (method, body) = match &self.body {
            Value::Null => ("GET", String::new()),
            body => ("POST", body.to_string()),
        };
        let started = Instant::now();
        let response = rest.succeed(method, &self.path, &body)?;
        Ok((started.elapsed(), response))
    }

    /// Sends it, and checks the response.
    pub(super) fn verify(&self, rest: &Http, oracle: &Oracle) -> Result<Duration, String> {
        let (time, response) = self.send(rest)?;
        self.check(&response, oracle).map_err(|error| format!("wrong result: {error}"))?;
        Ok(time)
    }

    fn check(&self, response: &str, oracle: &Oracle) -> Outcome {
        let response: Value = serde_json::from_str(response).map_err(|it| it.to_string())?;
        let items = || response["items"].as_array().ok_or_else(|| format!("no items: {response}"));
        match &self.expected {
            Expected::Total(total) => self.check_page(&response, items()?, *total, false),
            Expected::Planned(entity) => {
                let rows = oracle.select(entity, &self.body["filter"])?;
                let total = rows.iter().filter_map(|it| it.count).sum();
                let has_load = rows.iter().any(|it| it.count.is_none());
                self.check_page(&response, items()?, total, has_load)?;
                let Some(field) = self.body["sort"][0]["field"].as_str() else { return Ok(()) };
                let values = rows.iter().filter_map(|it| Some((it.fields.get(field)?, it.count?)));
                self.check_top(items()?, field, values.collect())
            }
            Expected::Values(values) => values.iter().try_for_each(|(pointer, expected)| {
                let found = response.pointer(pointer).unwrap_or(&Value::Null);
                ensure(found == expected, || format!("{pointer} is {found}, not {expected}"))
            }),
            Expected::Sums(sums) => sums.iter().try_for_each(|(of, field, expected)| {
                let mut sum = 0;
                for item in items()? {
                    if filter::matches(of, item)? {
                        sum += number(item, &format!("/{field}"))?;
                    }
                }
                ensure(sum == *expected, || format!("{field} of {of} is {sum}, not {expected}"))
            }),
        }
    }

    /// Checks the total, the length, the filter and the order of a page. The light load may add rows to `planned`.
    fn check_page(&self, page: &Value, items: &[Value], planned: u64, has_load: bool) -> Outcome {
        let (total, expected) = (number(page, "/page/totalItems")?, planned.min(TOTAL_MAX));
        let is_right = total == expected || has_load && total > expected;
        ensure(is_right, || format!("a total of {total}, not {expected}"))?;
        let has_more = page["page"]["hasMoreTotalItems"] == true;
        ensure(has_more || planned <= TOTAL_MAX, || "hasMoreTotalItems is not set".to_owned())?;
        let length = items.len() as u64;
        ensure(length == total.min(PAGE), || format!("{length} rows of {total}"))?;
        for (field, condition) in self.body["filter"].as_object().into_iter().flatten() {
            // Only the total checks patterns, and fields that a row does not show.
            let values = items.iter().filter_map(|it| it.get(field));
            for value in values.filter(|_| condition.get("$like").is_none()) {
                let holds = filter::satisfies(value, condition)?;
                ensure(holds, || format!("a row has the {field} {value}"))?;
            }
        }
        let Some(field) = self.body["sort"][0]["field"].as_str() else { return Ok(()) };
        let is_sorted = items.is_sorted_by(|a, b| self.order(&a[field], &b[field]).is_le());
        ensure(is_sorted, || format!("the rows are not sorted by {field}"))
    }

    /// Checks that a sorted page has the first rows: its last one is not behind the oracle's at that rank.
    fn check_top(&self, items: &[Value], field: &str, mut planned: Vec<(&Value, u64)>) -> Outcome {
        let Some(last) = items.last().map(|it| &it[field]) else { return Ok(()) };
        let last = last.as_str().map_or_else(|| last.clone(), |it| calendar::truncate(it).into());
        planned.retain(|(value, _)| self.order(value, &last).is_lt());
        let before: u64 = planned.iter().map(|(_, count)| count).sum();
        let is_top = before < items.len() as u64;
        ensure(is_top, || format!("the page ends at the {field} {last}, behind {before} rows"))
    }

    fn order(&self, one: &Value, other: &Value) -> Ordering {
        let ascending = filter::compare(one, other);
        if self.body["sort"][0]["order"] == "DESC" { ascending.reverse() } else { ascending }
    }
}

fn ensure(holds: bool, problem: impl FnOnce() -> String) -> Outcome {
    if holds { Ok(()) } else { Err(problem()) }
}

#[cfg(test)]
mod tests {
    use super::super::plan::Plan;
    use super::*;

    #[test]
    fn a_short_unsorted_or_wrong_page_is_an_error() {
        let oracle = Oracle::at(Plan { instances: 20_000, seed: 1 }, calendar::HOURS);
        let filter = json!({"processDefinitionId": "recall"});
        let request = Request::search("", "process-instances", filter).sorted("-startDate");
        let check = |process: &str, hours: &[u64], total: u64| {
            let row = |it: &u64| json!({"processDefinitionId": process, "startDate": calendar::date(*it)});
            let items: Vec<_> = hours.iter().map(row).collect();
            let page = json!({"items": items, "page": {"totalItems": total}});
            request.check(&page.to_string(), &oracle).err().unwrap_or_default()
        };
        assert_eq!(check("recall", &[612, 468, 324, 180, 36], 5), "");
        assert_eq!(check("recall", &[612, 468, 324, 180], 4), "a total of 4, not 5");
        assert_eq!(check("recall", &[612, 468, 324, 180], 5), "4 rows of 5");
        assert!(check("order", &[612, 468, 324, 180, 36], 5).contains("processDefinitionId"));
        assert!(check("recall", &[468, 612, 324, 180, 36], 5).contains("not sorted"));
        assert!(check("recall", &[612, 468, 324, 180, 35], 5).contains("behind 5 rows"));
    }
}
