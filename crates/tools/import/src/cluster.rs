//! The REST API of a Skep cluster. Every request of the importer is idempotent, so it is retried.

use std::cell::Cell;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use skep_protocol::DEFAULT_TENANT;
use skep_rest_model::Key;
use skep_rest_model::imports::TenantPage;
use skep_terminal::access;
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use crate::limits::{IMPORT_PAUSE_MAX, IMPORT_PAUSE_MIN, IMPORT_RETRIES_MAX, IMPORT_TIMEOUT_MIN};

/// What the HTTP client adds when a new connection is closed. It misleads once the cluster has responded.
const TLS_HINT: &str = "; if the server requires TLS, use https://";

/// The status and the body of a response, or why there is none.
pub(crate) type Attempt = Result<(u16, String), String>;

/// Sends a method and a path with a body.
type Transport = Box<dyn Fn((&str, &str), Option<&str>) -> Result<Attempt, Failure>>;

/// The cluster that is imported into or exported from.
pub struct Cluster {
    transport: Transport,
    pause: fn(Duration),
    /// Until then, no response means a wrong address and is not retried.
    has_responded: Cell<bool>,
}

/// The cluster has rejected a request as invalid or conflicting, for this reason.
pub(crate) struct Rejected(pub(crate) String);

/// The retries since the last progress.
#[derive(Default)]
pub(crate) struct Retries(u32);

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

fn detail(path: &str, status: u16, text: &str) -> String {
    let problem: Value = serde_json::from_str(text).unwrap_or_default();
    let detail = problem["detail"].as_str().map(str::to_owned);
    detail.unwrap_or_else(|| format!("{path} responded with status {status}"))
}

fn result<T: DeserializeOwned>(
    path: &str,
    status: u16,
    text: &str,
) -> Result<Result<T, Rejected>, Failure> {
    if (200..300).contains(&status) {
        let text = if text.is_empty() { "null" } else { text };
        return serde_json::from_str(text).map(Ok).map_err(unexpected);
    }
    access::check(status, text)?;
    let detail = detail(path, status, text);
    match status {
        400 | 409 | 413 => Ok(Err(Rejected(detail))),
        404 | 405 | 501 => {
            let advice = "Check that --rest-address is the REST port of a Skep that has imports.";
            Err(Failure::guided(4, detail, advice))
        }
        _ => Err(Failure::guided(1, detail, "See the server's log.")),
    }
}

impl Cluster {
    /// The cluster behind this REST port.
    #[must_use]
    pub fn new(server: Server, timeout: Duration) -> Self {
        let timeout = timeout.max(IMPORT_TIMEOUT_MIN);
        let send = move |request: (&str, &str), body: Option<&str>| -> Result<Attempt, Failure> {
            Ok(match server.send(request, body, timeout)? {
                Ok(response) => Ok((response.status.as_u16(), response.text().into_owned())),
                Err(error) => Err(format!("no response from the REST API at {server}: {error}")),
            })
        };
        Self::over(Box::new(send), std::thread::sleep)
    }

    pub(crate) fn over(transport: Transport, pause: fn(Duration)) -> Self {
        Self { transport, pause, has_responded: Cell::new(false) }
    }

    /// Pauses before a retry, or gives up with its cause.
    pub(crate) fn back_off(&self, retries: &mut Retries, cause: String) -> Result<(), Failure> {
        if retries.0 >= IMPORT_RETRIES_MAX {
            let advice =
                "Run the same command again when the cluster is available: nothing is done twice.";
            return Err(Failure::guided(7, cause, advice));
        }
        (self.pause)(IMPORT_PAUSE_MIN.saturating_mul(1 << retries.0).min(IMPORT_PAUSE_MAX));
        retries.0 += 1;
        Ok(())
    }

    /// The status and the body of the first response that is not retried.
    fn respond(&self, request: (&str, &str), body: Option<&str>) -> Result<(u16, String), Failure> {
        let mut retries = Retries::default();
        loop {
            let cause = match (self.transport)(request, body)? {
                Ok((status, text)) => {
                    self.has_responded.set(true);
                    if !matches!(status, 429 | 502..=504) {
                        return Ok((status, text));
                    }
                    detail(request.1, status, &text)
                }
                Err(cause) if self.has_responded.get() => cause.replace(TLS_HINT, ""),
                Err(cause) => {
                    let advice = "Check that the cluster is up and that the address is correct. Then run the same \
                        command again: nothing is done twice.";
                    return Err(Failure::guided(7, cause, advice));
                }
            };
            self.back_off(&mut retries, cause)?;
        }
    }

    pub(crate) fn call<T: DeserializeOwned>(
        &self,
        request: (&str, &str),
        body: Option<&str>,
    ) -> Result<Result<T, Rejected>, Failure> {
        let (status, text) = self.respond(request, body)?;
        result(request.1, status, &text)
    }

    /// Like [`Self::call`], for a route that the caller may lack the permission for, or an earlier release may not have.
    pub(crate) fn call_optional<T: DeserializeOwned>(
        &self,
        request: (&str, &str),
        body: Option<&str>,
    ) -> Result<Result<T, Rejected>, Failure> {
        match self.respond(request, body)? {
            (status @ 403..=405, text) => Ok(Err(Rejected(detail(request.1, status, &text)))),
            (status, text) => result(request.1, status, &text),
        }
    }

    pub(crate) fn is_forbidden(&self, path: &str) -> Result<bool, Failure> {
        Ok(self.respond(("GET", path), None)?.0 == 403)
    }

    /// Visits the items of all pages of such a route.
    pub(crate) fn pages<T: DeserializeOwned>(
        &self,
        path: &str,
        tenant_id: &str,
        visit: &mut dyn FnMut(T) -> Result<(), Failure>,
    ) -> Result<Result<(), Rejected>, Failure> {
        #[derive(Deserialize)]
        struct Page<T> {
            items: Vec<T>,
            next: Option<Key>,
        }
        let mut request = TenantPage { tenant_id: tenant_id.to_owned(), after: None };
        loop {
            let page: Page<T> =
                match self.call_optional(("POST", path), Some(&to_json(&request)))? {
                    Ok(page) => page,
                    Err(rejected) if request.after.is_none() => return Ok(Err(rejected)),
                    Err(rejected) => return Err(rejected.into_failure()),
                };
            page.items.into_iter().try_for_each(&mut *visit)?;
            request.after = page.next;
            if page.next.is_none() {
                return Ok(Ok(()));
            }
        }
    }

    /// A request whose rejection concerns only its items.
    pub(crate) fn try_post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &str,
    ) -> Result<Result<T, Rejected>, Failure> {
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
            let advice = "Ask an administrator for a tenant membership.";
            return Err(Failure::guided(
                3,
                "the caller is a member of no tenant".to_owned(),
                advice,
            ));
        }
        Ok(ids)
    }
}

impl Rejected {
    fn into_failure(self) -> Failure {
        Failure::guided(
            3,
            self.0,
            "Correct that, and run the command again: nothing is done twice.",
        )
    }
}
