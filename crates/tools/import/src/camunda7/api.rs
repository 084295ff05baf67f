//! Requests to the source: concurrent ones, and lists that are read page by page. All are GETs or queries.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::Value;
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use super::rows::{Count, Row};
use crate::http::Reply;
use crate::limits::{CAMUNDA7_CONNECTIONS, CAMUNDA7_PAGE_ROWS, IMPORT_TIMEOUT_MIN};
use crate::remote::Remote;

/// A path, and the body of a query.
pub(super) type Request<'a> = (String, Option<&'a Value>);

/// Sends requests concurrently and without retries. It returns the replies up to the first one that is missing.
pub(super) type Concurrent = Box<dyn Fn(&[Request<'_>]) -> Vec<Reply>>;

/// Why an instance was not read.
#[derive(Debug)]
pub(super) enum Fault {
    /// Responses contradict each other. Reading again may help.
    Changed(String),
    /// It cannot be imported, for this cause and with this remedy.
    Blocked(String),
    /// The source cannot be read any further.
    Fatal(Failure),
}

pub(super) type Read<T> = Result<T, Fault>;

impl From<Failure> for Fault {
    fn from(failure: Failure) -> Self {
        Self::Fatal(failure)
    }
}

impl From<Fault> for Failure {
    /// For a request that concerns the whole source.
    fn from(fault: Fault) -> Self {
        match fault {
            Fault::Changed(cause) => changed(cause),
            Fault::Blocked(cause) => Self::guided(7, cause, "See the source's log."),
            Fault::Fatal(failure) => failure,
        }
    }
}

pub(super) fn changed(cause: String) -> Failure {
    let advice = "Stop the source's workers, clients and job executor, and run the same command again: nothing is \
        done twice.";
    Failure::guided(5, cause, advice)
}

pub(super) fn page_path(list: &str, first: usize) -> String {
    let separator = if list.contains('?') { '&' } else { '?' };
    format!("{list}{separator}firstResult={first}&maxResults={CAMUNDA7_PAGE_ROWS}")
}

fn count_path(list: &str) -> String {
    match list.split_once('?') {
        Some((path, query)) => format!("{path}/count?{query}"),
        None => format!("{list}/count"),
    }
}

/// A 404 and a 500 may concern only the item that was requested.
fn checked(path: &str, reply: Reply) -> Read<Reply> {
    match reply.status {
        _ if reply.is_success() => Ok(reply),
        404 => Err(Fault::Changed(reply.failure(path).text())),
        500 => Err(Fault::Blocked(reply.failure(path).text())),
        _ => Err(Fault::Fatal(reply.failure(path))),
    }
}

fn parsed<T: DeserializeOwned>(path: &str, reply: Reply) -> Read<T> {
    Ok(checked(path, reply)?.json(path)?)
}

pub(super) struct Api {
    pub(super) remote: Remote,
    pub(super) concurrent: Concurrent,
}

impl Api {
    pub(super) fn new(server: Server, timeout: Duration) -> Self {
        let remote = Remote::new(server.clone(), timeout);
        let concurrent = move |requests: &[Request<'_>]| -> Vec<Reply> {
            let bodies: Vec<_> = requests.iter().map(|it| it.1.map(Value::to_string)).collect();
            let requests = requests.iter().zip(&bodies).map(|((path, _), body)| {
                let method = if body.is_some() { "POST" } else { "GET" };
                ((method, path.as_str()), body.as_deref())
            });
            let timeout = timeout.max(IMPORT_TIMEOUT_MIN);
            server.send_all(requests, CAMUNDA7_CONNECTIONS, timeout).iter().map(Reply::of).collect()
        };
        Self { remote, concurrent: Box::new(concurrent) }
    }

    /// The JSON at each path. A GET that fails in the concurrent attempt is retried alone.
    pub(super) fn each<T: DeserializeOwned>(
        &self,
        paths: impl IntoIterator<Item = String>,
    ) -> Result<Vec<Read<T>>, Failure> {
        let requests: Vec<Request<'_>> = paths.into_iter().map(|path| (path, None)).collect();
        let mut attempts = (self.concurrent)(&requests).into_iter();
        let read = |(path, _): &Request<'_>| match attempts.next() {
            Some(reply) if reply.is_success() || reply.status == 404 => Ok(parsed(path, reply)),
            _ => Ok(parsed(path, self.remote.read(path, None)?)),
        };
        requests.iter().map(read).collect()
    }

    /// The bytes at a path.
    pub(super) fn bytes(&self, path: &str) -> Read<Vec<u8>> {
        Ok(checked(path, self.remote.read(path, None)?)?.body)
    }

    /// All rows of each list. Most have one page.
    pub(super) fn each_list<T: Row>(&self, lists: &[String]) -> Result<Vec<Read<Vec<T>>>, Failure> {
        let pages = self.each::<Vec<T>>(lists.iter().map(|list| page_path(list, 0)))?;
        let lists = lists.iter().zip(pages).map(|(list, page)| match page {
            Ok(rows) if rows.len() >= CAMUNDA7_PAGE_ROWS => self.list(list, None),
            page => page,
        });
        Ok(lists.collect())
    }

    /// All rows of a list.
    pub(super) fn list<T: Row>(&self, list: &str, query: Option<&Value>) -> Read<Vec<T>> {
        paged(list, &|path| Ok(self.remote.read(path, query)?))
    }

    /// Like [`Self::list`], without retries: the caller can split a query whose response is too large.
    pub(super) fn list_once<T: Row>(&self, list: &str, query: &Value) -> Read<Vec<T>> {
        paged(list, &|path| {
            let reply = (self.concurrent)(&[(path.to_owned(), Some(query))]).pop();
            let reply = reply.filter(Reply::is_success);
            reply.ok_or_else(|| Fault::Changed(format!("the request for {path} has failed")))
        })
    }
}

/// Pages are offsets, so a change between two of them repeats or skips rows. The count reveals the latter.
fn paged<T: Row>(list: &str, read: &dyn Fn(&str) -> Read<Reply>) -> Read<Vec<T>> {
    let (mut rows, mut ids) = (Vec::new(), BTreeSet::new());
    let inconsistent = || Fault::Changed(format!("the pages of {list} contradict each other"));
    loop {
        let path = page_path(list, rows.len());
        let page: Vec<T> = parsed(&path, read(&path)?)?;
        let (is_first, is_last) = (rows.is_empty(), page.len() < CAMUNDA7_PAGE_ROWS);
        if !page.iter().all(|row| ids.insert(row.id().to_owned())) {
            return Err(inconsistent());
        }
        rows.extend(page);
        if is_last && is_first {
            return Ok(rows);
        }
        if is_last {
            let path = count_path(list);
            let Count { count } = parsed(&path, read(&path)?)?;
            return if count == rows.len() { Ok(rows) } else { Err(inconsistent()) };
        }
    }
}
