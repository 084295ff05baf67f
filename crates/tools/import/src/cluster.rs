//! The REST API of a Skep cluster. Every request of the importer is idempotent, so it is retried.

use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_protocol::DEFAULT_TENANT;
use skep_rest_model::imports::{DefinitionHold, ImportResult, TenantPage};
use skep_rest_model::{Items, Key, KnownError};
use skep_terminal::access;
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use crate::http::{Client, Reply, Retries, Transport, Unavailable};
use crate::limits::IMPORT_TIMEOUT_MIN;

/// What the HTTP client adds when a new connection is closed. It misleads once the cluster has responded.
const TLS_HINT: &str = "; if the server requires TLS, use https://";

/// The cluster that is imported into or exported from.
pub struct Cluster(Client);

/// The cluster has rejected a request as invalid or conflicting, for this reason.
pub(crate) struct Rejected(pub(crate) String);

/// A failure ends the run. A rejection concerns only the items of its request.
pub(crate) type Rejectable<T> = Result<Result<T, Rejected>, Failure>;

#[derive(Deserialize)]
struct Page<T> {
    items: Vec<T>,
    next: Option<Key>,
}

/// The form of a tenant id in records and files: empty for the default tenant.
pub(crate) fn stored_tenant(tenant_id: &str) -> String {
    if tenant_id == DEFAULT_TENANT { String::new() } else { tenant_id.to_owned() }
}

pub(crate) fn to_json(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("the types of the format have only string keys")
}

pub(crate) fn unexpected(what: impl std::fmt::Display) -> Failure {
    let advice = "Use the `skep` of the server's release.";
    Failure::guided(1, format!("unexpected response: {what}"), advice)
}

fn unavailable(cause: String) -> Failure {
    let advice = "Run the same command again when the cluster is available: nothing is done twice.";
    Failure::guided(7, cause, advice)
}

fn detail(path: &str, reply: &Reply) -> String {
    let problem: Value = String::from_utf8_lossy(&reply.body).parse().unwrap_or_default();
    let detail = problem["detail"].as_str().map(str::to_owned);
    detail.unwrap_or_else(|| format!("{path} responded with status {}", reply.status))
}

fn is_view_off(reply: &Reply) -> bool {
    reply.status == 503 && KnownError::ViewOff.is_in(&String::from_utf8_lossy(&reply.body))
}

fn result<T: DeserializeOwned>(path: &str, reply: &Reply) -> Rejectable<T> {
    let text = String::from_utf8_lossy(&reply.body);
    if reply.is_success() {
        let text = if text.is_empty() { "null" } else { &text };
        return serde_json::from_str(text).map(Ok).map_err(unexpected);
    }
    access::check(reply.status, &text)?;
    let detail = detail(path, reply);
    match reply.status {
        400 | 409 | 413 => Ok(Err(Rejected(detail))),
        404 | 405 | 501 => {
            let advice = "Check that --rest-address is the REST port of a Skep that has imports.";
            Err(Failure::guided(4, detail, advice))
        }
        503 => Err(unavailable(detail)),
        _ => Err(Failure::guided(1, detail, "See the server's log.")),
    }
}

/// One result for each of the `count` items of an import request, which are named `what`.
pub(crate) fn import_results(
    response: Result<Items<ImportResult>, Rejected>,
    count: usize,
    what: &str,
) -> Result<Vec<ImportResult>, Failure> {
    match response {
        Ok(results) if results.items.len() == count => Ok(results.items),
        Ok(_) => Err(unexpected(format!("it has not one result for each {what}"))),
        Err(Rejected(reason)) => {
            Ok(vec![ImportResult { reason: Some(reason), ..ImportResult::default() }; count])
        }
    }
}

/// Repeats a request with the cursor of each page. Only the first request counts as rejected; a later one fails.
fn follow_cursor<T>(
    mut request: Value,
    send: impl Fn(&str) -> Rejectable<Page<T>>,
    mut visit: impl FnMut(Vec<T>) -> Result<(), Failure>,
) -> Rejectable<()> {
    let mut page = match send(&request.to_string())? {
        Ok(page) => page,
        Err(rejected) => return Ok(Err(rejected)),
    };
    loop {
        visit(page.items)?;
        let Some(next) = page.next else { return Ok(Ok(())) };
        request["after"] = json!(next);
        page = send(&request.to_string())?.map_err(Rejected::into_failure)?;
    }
}

impl Cluster {
    /// The cluster behind this REST port.
    #[must_use]
    pub fn new(server: Server, timeout: Duration) -> Self {
        let timeout = timeout.max(IMPORT_TIMEOUT_MIN);
        let transport: Transport = Box::new(move |request, body| {
            let reply = server.send(request, body, timeout)?.map(|it| Reply::of(&it));
            Ok(reply.map_err(|error| format!("no response from the REST API at {server}: {error}")))
        });
        Self::over(transport, std::thread::sleep)
    }

    pub(crate) fn over(transport: Transport, pause: fn(Duration)) -> Self {
        Self(Client::new(transport, pause))
    }

    /// Pauses before a retry, or gives up with its cause.
    pub(crate) fn back_off(&self, retries: &mut Retries, cause: String) -> Result<(), Failure> {
        if self.0.back_off(retries, None) { Ok(()) } else { Err(unavailable(cause)) }
    }

    /// The first response that is not retried.
    fn send(&self, request: (&str, &str), body: Option<&str>) -> Result<Reply, Failure> {
        let is_transient =
            |reply: &Reply, _| matches!(reply.status, 429 | 502..=504) && !is_view_off(reply);
        let reply = self.0.send(request, body, is_transient)?;
        reply.map_err(|cause| match cause {
            Unavailable::Busy(reply) => unavailable(detail(request.1, &reply)),
            Unavailable::Lost(cause) => unavailable(cause.replace(TLS_HINT, "")),
            Unavailable::Unreachable(cause) => {
                let advice = "Check that the cluster is up and that the address is correct. Then run the same \
                    command again: nothing is done twice.";
                Failure::guided(7, cause, advice)
            }
        })
    }

    pub(crate) fn call<T: DeserializeOwned>(
        &self,
        request: (&str, &str),
        body: Option<&str>,
    ) -> Rejectable<T> {
        result(request.1, &self.send(request, body)?)
    }

    /// Like [`Self::call`], for a route that the caller may lack the permission for, or an earlier release may not have.
    pub(crate) fn call_optional<T: DeserializeOwned>(
        &self,
        request: (&str, &str),
        body: Option<&str>,
    ) -> Rejectable<T> {
        let reply = self.send(request, body)?;
        match reply.status {
            403..=405 => Ok(Err(Rejected(detail(request.1, &reply)))),
            _ => result(request.1, &reply),
        }
    }

    /// The body of a response from the history; `None` if that is off, lacks the entity, or may not be read.
    pub(crate) fn read_history(
        &self,
        request: (&str, &str),
        body: Option<&str>,
    ) -> Result<Option<Vec<u8>>, Failure> {
        let reply = self.send(request, body)?;
        match reply.status {
            _ if reply.is_success() => Ok(Some(reply.body)),
            403 | 404 => Ok(None),
            _ if is_view_off(&reply) => Ok(None),
            _ => result(request.1, &reply)?.map_err(Rejected::into_failure),
        }
    }

    pub(crate) fn is_forbidden(&self, path: &str) -> Result<bool, Failure> {
        Ok(self.send(("GET", path), None)?.status == 403)
    }

    /// Visits each page of a route.
    pub(crate) fn pages<T: DeserializeOwned>(
        &self,
        path: &str,
        request: &impl Serialize,
        visit: impl FnMut(Vec<T>) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let send = |body: &str| self.try_post(path, body);
        follow_cursor(json!(request), send, visit)?.map_err(Rejected::into_failure)
    }

    /// Visits the items of a tenant, from all pages of a route that is optional as in [`Self::call_optional`].
    pub(crate) fn optional_items<T: DeserializeOwned>(
        &self,
        path: &str,
        tenant_id: &str,
        mut visit: impl FnMut(T) -> Result<(), Failure>,
    ) -> Rejectable<()> {
        let request = json!(TenantPage { tenant_id: tenant_id.to_owned(), after: None });
        let send = |body: &str| self.call_optional(("POST", path), Some(body));
        follow_cursor(request, send, |items| items.into_iter().try_for_each(&mut visit))
    }

    /// The imported definitions of a tenant whose start events are closed. A release without this route has none.
    pub(crate) fn holds(&self, tenant_id: &str) -> Result<Vec<DefinitionHold>, Failure> {
        let mut holds = Vec::new();
        let _ = self.optional_items("/v2/imports/definitions", tenant_id, |hold| {
            holds.push(hold);
            Ok(())
        })?;
        Ok(holds)
    }

    pub(crate) fn try_post<T: DeserializeOwned>(&self, path: &str, body: &str) -> Rejectable<T> {
        self.call(("POST", path), Some(body))
    }

    pub(crate) fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, Failure> {
        self.try_post(path, &to_json(body))?.map_err(Rejected::into_failure)
    }

    pub(crate) fn get(&self, path: &str) -> Result<Value, Failure> {
        self.call(("GET", path), None)?.map_err(Rejected::into_failure)
    }

    /// The given tenant, or else all of the caller.
    pub(crate) fn tenants(&self, given: Option<&str>) -> Result<Vec<String>, Failure> {
        if let Some(tenant_id) = given {
            return Ok(vec![stored_tenant(tenant_id)]);
        }
        if self.get("/v2/system/configuration")?["deployment"]["isMultiTenancyEnabled"] != true {
            return Ok(vec![String::new()]);
        }
        let caller = self.get("/v2/authentication/me")?;
        let tenants = caller["tenants"].as_array().into_iter().flatten();
        let ids: Vec<String> =
            tenants.filter_map(|it| it["tenantId"].as_str()).map(stored_tenant).collect();
        if ids.is_empty() {
            let message = "the caller is a member of no tenant".to_owned();
            return Err(Failure::guided(
                3,
                message,
                "Ask an administrator for a tenant membership.",
            ));
        }
        Ok(ids)
    }
}

impl Rejected {
    fn into_failure(self) -> Failure {
        let advice = "Correct that, and run the command again: nothing is done twice.";
        Failure::guided(3, self.0, advice)
    }
}
