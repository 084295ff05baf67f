//! A read-only HTTP client for the REST API of another engine, with bounded retries.

use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::Value;
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use crate::cluster::stored_tenant;
use crate::http::{Client, Reply, Transport, Unavailable};
use crate::limits::{IMPORT_TIMEOUT_MIN, SHOWN_ERROR_CHARS_MAX, SOURCE_ERROR_RETRIES_MAX};

const CREDENTIALS: &str = "Give the source's credentials: --from-username with SKEP_FROM_PASSWORD, \
    --from-client-id with --from-token-url and SKEP_FROM_CLIENT_SECRET, or --from-token-file. They need \
    permission to read everything that is imported.";

/// The instances to read from another engine. An empty list means all.
#[derive(Clone, Debug, Default)]
pub struct Selection {
    /// The processes of the root instances.
    pub process_ids: Vec<String>,
    /// Their tenants in the source.
    pub tenant_ids: Vec<String>,
}

impl Selection {
    /// Whether it includes this tenant. The default tenant is `<default>` or empty.
    #[must_use]
    pub fn has_tenant(&self, tenant_id: &str) -> bool {
        let is_same = |it: &String| stored_tenant(it) == stored_tenant(tenant_id);
        self.tenant_ids.is_empty() || self.tenant_ids.iter().any(is_same)
    }
}

/// The engine that is imported from. It offers only GET, and POST for queries.
pub struct Remote(Client);

impl Reply {
    /// The failure that ends a run because of this response to `path`.
    pub(crate) fn failure(&self, path: &str) -> Failure {
        let problem: Value = serde_json::from_slice(&self.body).unwrap_or_default();
        let detail = problem["detail"].as_str().or(problem["message"].as_str()).unwrap_or_default();
        let detail: String = detail.chars().take(SHOWN_ERROR_CHARS_MAX).collect();
        let separator = if detail.is_empty() { "" } else { ": " };
        let message = format!(
            "the source responded to {path} with status {}{separator}{detail}",
            self.status
        );
        match self.status {
            401 | 403 => Failure::guided(3, message, CREDENTIALS),
            408 | 429 | 500.. => unavailable(message),
            _ => Failure::guided(3, message, "Check the URL, and that --from names this engine."),
        }
    }

    /// The body of a successful response to `path`.
    pub(crate) fn json<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        if !self.is_success() {
            return Err(self.failure(path));
        }
        serde_json::from_slice(&self.body).map_err(|error| {
            let message = format!("the source's response to {path} is not as expected: {error}");
            Failure::guided(3, message, "Check that the URL is that of the REST API.")
        })
    }
}

fn unavailable(cause: String) -> Failure {
    let advice = "Run the same command again when the source is available: nothing is done twice.";
    Failure::guided(7, cause, advice)
}

impl Remote {
    /// The API at this server. Paths are appended to the path of its URL.
    #[must_use]
    pub fn new(server: Server, timeout: Duration) -> Self {
        let timeout = timeout.max(IMPORT_TIMEOUT_MIN);
        let transport: Transport = Box::new(move |request, body| {
            // The usual advice names the flags of the cluster.
            let response = server.send(request, body, timeout).map_err(|failure| {
                let message = format!("cannot read the source at {server}: {}", failure.text());
                let advice =
                    "Check the URL's scheme, --from-ca-cert, and the other --from- options.";
                Failure::guided(failure.exit_code(), message, advice)
            })?;
            let reply =
                response.map(|it| Reply { retry_after: it.retry_after(), ..Reply::of(&it) });
            Ok(reply.map_err(|error| format!("no response from the source at {server}: {error}")))
        });
        Self::over(transport, std::thread::sleep)
    }

    pub(crate) fn over(transport: Transport, pause: fn(Duration)) -> Self {
        Self(Client::new(transport, pause))
    }

    /// Waits, for a source that lags.
    pub(crate) fn pause(&self, duration: Duration) {
        (self.0.pause)(duration);
    }

    /// A GET, or with `query` a POST of it, which the caller knows to change nothing. The response may have any status
    /// but those of an unavailable source, which are retried. A 500 is retried briefly, because it may concern one item.
    pub(crate) fn read(&self, path: &str, query: Option<&Value>) -> Result<Reply, Failure> {
        let method = if query.is_some() { "POST" } else { "GET" };
        let body = query.map(Value::to_string);
        let is_transient = |&Reply { status, .. }: &Reply, retries| {
            matches!(status, 408 | 429 | 502..=504)
                || (status == 500 && retries < SOURCE_ERROR_RETRIES_MAX)
        };
        self.0.send((method, path), body.as_deref(), is_transient)?.map_err(|cause| match cause {
            Unavailable::Busy(reply) => reply.failure(path),
            Unavailable::Lost(cause) => unavailable(cause),
            Unavailable::Unreachable(cause) => Failure::guided(7, cause, "Check the source's URL."),
        })
    }

    /// The JSON at a path.
    pub(crate) fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        self.read(path, None)?.json(path)
    }

    /// The result of a query.
    pub(crate) fn query<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &Value,
    ) -> Result<T, Failure> {
        self.read(path, Some(query))?.json(path)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::rc::Rc;

    use super::*;
    use crate::limits::IMPORT_RETRIES_MAX;

    /// The result of a GET, and the number of attempts. The last status repeats, and 0 is no response.
    fn get(statuses: &'static [u16]) -> (Result<u8, Failure>, usize) {
        let attempts = Rc::new(Cell::new(0_usize));
        let counter = Rc::clone(&attempts);
        let transport =
            move |_: (&str, &str), _: Option<&str>| -> Result<Result<Reply, String>, Failure> {
                let attempt = counter.replace(counter.get() + 1);
                Ok(match statuses[attempt.min(statuses.len() - 1)] {
                    0 => Err("refused".to_owned()),
                    status => Ok(Reply { status, body: b"7".to_vec(), retry_after: None }),
                })
            };
        (Remote::over(Box::new(transport), drop).get("/a"), attempts.get())
    }

    #[test]
    fn only_transient_failures_are_retried_and_not_forever() {
        assert!(matches!(get(&[429, 0, 503, 200]), (Ok(7), 4)));
        let failed = |statuses: &'static [u16]| {
            let (result, attempts) = get(statuses);
            (result.unwrap_err().exit_code(), attempts)
        };
        assert_eq!(failed(&[503, 0]), (7, IMPORT_RETRIES_MAX as usize + 1));
        assert_eq!(failed(&[500]), (7, SOURCE_ERROR_RETRIES_MAX as usize + 1));
        assert_eq!(failed(&[0]), (7, 1));
        assert_eq!(failed(&[403]), (3, 1));
    }
}
