//! Camunda's searches: cursor paging with consistency checks, and the bulk filters that its release has.

use std::cell::Cell;
use std::collections::BTreeSet;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use skep_protocol::fnv;
use skep_terminal::failure::Failure;

use super::rows::{Key, PageInfo};
use crate::http::Reply;
use crate::limits::{CAMUNDA8_IN_KEYS_MAX, CAMUNDA8_OR_KEYS_MAX, CAMUNDA8_PAGE_ROWS};
use crate::remote::Remote;

pub(super) const INSTANCES: &str = "/v2/process-instances/search";
pub(super) const ELEMENTS: &str = "/v2/element-instances/search";
pub(super) const WAIT_STATES: &str = "/v2/element-instances/wait-states/search";
pub(super) const JOBS: &str = "/v2/jobs/search";
pub(super) const USER_TASKS: &str = "/v2/user-tasks/search";
pub(super) const INCIDENTS: &str = "/v2/incidents/search";

/// Why a read has no result.
#[derive(Debug)]
pub(super) enum Problem {
    /// The run cannot continue.
    Fatal(Failure),
    /// The pages of this search contradict each other.
    Paging(String),
    /// The responses exceed the budget.
    TooLarge,
}

pub(super) type Read<T> = Result<T, Problem>;

impl From<Failure> for Problem {
    fn from(failure: Failure) -> Self {
        Self::Fatal(failure)
    }
}

impl From<Problem> for Failure {
    fn from(problem: Problem) -> Self {
        let message = match problem {
            Problem::Fatal(failure) => return failure,
            Problem::Paging(cause) => cause,
            Problem::TooLarge => "the source's responses are too large".to_owned(),
        };
        let advice = "Stop the source's work, and run the command again: nothing is done twice.";
        Self::guided(7, message, advice)
    }
}

pub(super) fn paging(path: &str, detail: &str) -> Problem {
    Problem::Paging(format!("the source pages inconsistently, or is changing: {path} {detail}"))
}

/// Whether a response says that this release lacks the route or the filter.
fn is_unsupported(reply: &Reply) -> bool {
    matches!(reply.status, 400 | 404 | 405 | 501)
}

#[derive(Deserialize)]
pub(super) struct Page {
    pub(super) items: Vec<Box<RawValue>>,
    #[serde(default)]
    pub(super) page: PageInfo,
}

impl Page {
    pub(super) fn rows<T: DeserializeOwned>(&self, path: &str) -> Result<Vec<T>, Failure> {
        let rows: Result<Vec<T>, _> =
            self.items.iter().map(|item| serde_json::from_str(item.get())).collect();
        rows.map_err(|error| {
            let message = format!("a result of the source's {path} is not as expected: {error}");
            Failure::guided(3, message, "Check that the source is Camunda 8.8 to 8.10.")
        })
    }

    /// The number of all results, unless the source has capped it.
    pub(super) fn total(&self) -> Option<usize> {
        self.page.total_items.filter(|_| !self.page.has_more_total_items)
    }
}

/// A position in the results of a search.
pub(super) struct Cursor {
    path: String,
    query: Value,
    /// Hashes of the cursors so far, so that a cycle ends.
    seen: BTreeSet<u64>,
    is_done: bool,
}

impl Cursor {
    pub(super) fn new(path: &str, mut query: Value, limit: usize) -> Self {
        query["page"] = json!({"limit": limit});
        Self { path: path.to_owned(), query, seen: BTreeSet::new(), is_done: false }
    }

    /// The next page. A short page is not the end: a source may cap the limit.
    pub(super) fn advance(&mut self, api: &Api) -> Read<Option<Page>> {
        if self.is_done {
            return Ok(None);
        }
        let page: Page = api.fetch(&self.path, Some(&self.query))?.json(&self.path)?;
        match page.page.end_cursor.as_deref().filter(|_| !page.items.is_empty()) {
            Some(after) if self.seen.insert(fnv::hash(after.as_bytes())) => {
                self.query["page"]["after"] = json!(after);
            }
            Some(_) => return Err(paging(&self.path, "has returned a cursor twice")),
            None => self.is_done = true,
        }
        Ok(Some(page))
    }
}

/// What differs between releases. It is probed, because patch releases and settings change it too.
#[derive(Default)]
pub(super) struct Features {
    pub(super) has_suspension: bool,
    pub(super) has_wait_states: bool,
    pub(super) has_element_or: bool,
    pub(super) has_task_in: bool,
    pub(super) has_incident_in: bool,
}

pub(super) struct Api {
    pub(super) remote: Remote,
    pub(super) features: Features,
    bytes_left: Cell<usize>,
}

impl Api {
    /// For searches that every release has in the same form.
    pub(super) fn new(remote: Remote) -> Self {
        Self { remote, features: Features::default(), bytes_left: Cell::new(usize::MAX) }
    }

    /// Finds out what the source supports.
    pub(super) fn probed(remote: Remote) -> Result<Self, Failure> {
        let mut api = Self::new(remote);
        if !api.has(JOBS)? {
            let advice = "Give the address of the REST API of Camunda 8.8 or later, with its secondary \
                          storage enabled. Upgrade an earlier release first.";
            return Err(Failure::guided(3, format!("the source has no {JOBS}"), advice));
        }
        // No key is this low, so a source that ignores a filter shows it by a result.
        let finds_nothing = |path: &str, filter: Value| -> Result<bool, Failure> {
            Ok(api.probe(path, filter)?.is_some_and(|page| page.items.is_empty()))
        };
        let by_instance = || json!({"processInstanceKey": {"$in": ["1", "2"]}});
        let either =
            json!({"$or": [{"processInstanceKey": "1"}, {"elementInstanceScopeKey": "2"}]});
        let suspended = json!({"state": {"$in": ["ACTIVE", "SUSPENDED"]}});
        let features = Features {
            has_suspension: api.probe(INSTANCES, suspended)?.is_some(),
            has_wait_states: api.has(WAIT_STATES)?,
            has_element_or: finds_nothing(ELEMENTS, either)?,
            has_task_in: finds_nothing(USER_TASKS, by_instance())?,
            has_incident_in: finds_nothing(INCIDENTS, by_instance())?,
        };
        api.features = features;
        Ok(api)
    }

    fn probe(&self, path: &str, filter: Value) -> Result<Option<Page>, Failure> {
        let reply =
            self.remote.read(path, Some(&json!({"filter": filter, "page": {"limit": 1}})))?;
        if is_unsupported(&reply) { Ok(None) } else { reply.json(path).map(Some) }
    }

    /// Whether the source has this search.
    pub(super) fn has(&self, path: &str) -> Result<bool, Failure> {
        Ok(self.probe(path, json!({}))?.is_some())
    }

    /// Runs reads whose responses may have so many bytes in all.
    pub(super) fn within<T>(&self, bytes: usize, read: impl FnOnce() -> T) -> T {
        self.bytes_left.set(bytes);
        let result = read();
        self.bytes_left.set(usize::MAX);
        result
    }

    pub(super) fn fetch(&self, path: &str, query: Option<&Value>) -> Read<Reply> {
        let reply = self.remote.read(path, query)?;
        let left = self.bytes_left.get().checked_sub(reply.body.len());
        self.bytes_left.set(left.ok_or(Problem::TooLarge)?);
        Ok(reply)
    }

    /// The response to a GET; `None` if the source does not have it.
    pub(super) fn find(&self, path: &str) -> Read<Option<Reply>> {
        let reply = self.fetch(path, None)?;
        match reply.status {
            200 => Ok(Some(reply)),
            204 | 404 => Ok(None),
            _ => Err(reply.failure(path).into()),
        }
    }

    /// All results. None may come twice, and their number must be the one that the source states.
    pub(super) fn search<T: DeserializeOwned>(&self, path: &str, query: Value) -> Read<Vec<T>> {
        let mut cursor = Cursor::new(path, query, CAMUNDA8_PAGE_ROWS);
        let (mut rows, mut seen) = (Vec::<T>::new(), BTreeSet::new());
        let mut total: Option<usize> = None;
        while let Some(page) = cursor.advance(self)? {
            if rows.is_empty() {
                total = page.total();
            }
            if !page.items.iter().all(|item| seen.insert(fnv::hash(item.get().as_bytes()))) {
                return Err(paging(path, "has returned a result twice"));
            }
            rows.extend(page.rows::<T>(path)?);
            if total.is_some_and(|total| rows.len() >= total) {
                break;
            }
        }
        match total {
            Some(total) if total != rows.len() => {
                Err(paging(path, &format!("has returned {} of {total} results", rows.len())))
            }
            _ => Ok(rows),
        }
    }

    /// The results whose `field` is one of the keys: with `$in` if `is_bulk`, else with a search for each.
    pub(super) fn by_keys<T: DeserializeOwned>(
        &self,
        (path, field): (&str, &str),
        keys: &[Key],
        is_bulk: bool,
    ) -> Read<Vec<T>> {
        let mut rows = Vec::new();
        for keys in keys.chunks(if is_bulk { CAMUNDA8_IN_KEYS_MAX } else { 1 }) {
            let keys: Vec<String> = keys.iter().map(Key::to_string).collect();
            let condition = if is_bulk { json!({"$in": keys}) } else { json!(keys.first()) };
            rows.extend(self.search::<T>(path, json!({"filter": {field: condition}}))?);
        }
        Ok(rows)
    }

    /// The element instances that match `filter`, and whose `field` is one of the keys. No release has `$in` for these.
    pub(super) fn elements<T: DeserializeOwned>(
        &self,
        filter: &Value,
        field: &str,
        keys: &[Key],
    ) -> Read<Vec<T>> {
        let mut rows = Vec::new();
        for keys in keys.chunks(self.alternatives_max()) {
            let mut filter = filter.clone();
            if let [key] = keys {
                filter[field] = json!(key.to_string());
            } else {
                filter["$or"] = keys.iter().map(|key| json!({field: key.to_string()})).collect();
            }
            rows.extend(self.search::<T>(ELEMENTS, json!({"filter": filter}))?);
        }
        Ok(rows)
    }

    /// The keys that one search of element instances can name.
    pub(super) fn alternatives_max(&self) -> usize {
        if self.features.has_element_or { CAMUNDA8_OR_KEYS_MAX } else { 1 }
    }
}
