//! A read-only HTTP client for the REST API of another engine, with bounded retries.

use std::cell::Cell;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::Value;
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use crate::cluster::stored_tenant;
use crate::limits::{
    IMPORT_PAUSE_MAX, IMPORT_PAUSE_MIN, IMPORT_RETRIES_MAX, IMPORT_TIMEOUT_MIN,
    SHOWN_ERROR_CHARS_MAX, SOURCE_ERROR_RETRIES_MAX,
};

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

/// A response.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reply {
    pub(crate) status: u16,
    pub(crate) body: Vec<u8>,
    pub(crate) retry_after: Option<Duration>,
}

/// Sends a method and a path with a body. The inner error says why there is no response.
pub(crate) type Transport =
    Box<dyn Fn((&str, &str), Option<&str>) -> Result<Result<Reply, String>, Failure>>;

/// The engine that is imported from. It offers only GET, and POST for queries.
pub struct Remote {
    transport: Transport,
    pause: fn(Duration),
    /// Until then, no response means a wrong address and is not retried.
    has_responded: Cell<bool>,
}

impl Reply {
    pub(crate) fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }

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
        let send = move |request: (&str, &str),
                         body: Option<&str>|
              -> Result<Result<Reply, String>, Failure> {
            match server.send(request, body, timeout) {
                Ok(Ok(response)) => Ok(Ok(Reply {
                    status: response.status.as_u16(),
                    body: response.body.to_vec(),
                    retry_after: response.retry_after(),
                })),
                Ok(Err(error)) => {
                    Ok(Err(format!("no response from the source at {server}: {error}")))
                }
                // The usual advice names the flags of the cluster.
                Err(failure) => Err(Failure::guided(
                    failure.exit_code(),
                    format!("cannot read the source at {server}: {}", failure.text()),
                    "Check the URL's scheme, --from-ca-cert, and the other --from- options.",
                )),
            }
        };
        Self::over(Box::new(send), std::thread::sleep)
    }

    pub(crate) fn over(transport: Transport, pause: fn(Duration)) -> Self {
        Self { transport, pause, has_responded: Cell::new(false) }
    }

    /// Waits, for a source that lags.
    pub(crate) fn pause(&self, duration: Duration) {
        (self.pause)(duration);
    }

    /// A GET, or with `query` a POST of it, which the caller knows to change nothing. The response may have any status
    /// but those of an unavailable source, which are retried. A 500 is retried briefly, because it may concern one item.
    pub(crate) fn read(&self, path: &str, query: Option<&Value>) -> Result<Reply, Failure> {
        let method = if query.is_some() { "POST" } else { "GET" };
        let body = query.map(Value::to_string);
        let mut retries = 0;
        loop {
            let (failure, requested) = match (self.transport)((method, path), body.as_deref())? {
                Ok(reply) => {
                    self.has_responded.set(true);
                    let is_transient = matches!(reply.status, 408 | 429 | 502..=504)
                        || (reply.status == 500 && retries < SOURCE_ERROR_RETRIES_MAX);
                    if !is_transient {
                        return Ok(reply);
                    }
                    (reply.failure(path), reply.retry_after)
                }
                Err(cause) if self.has_responded.get() => (unavailable(cause), None),
                Err(cause) => return Err(Failure::guided(7, cause, "Check the source's URL.")),
            };
            if retries >= IMPORT_RETRIES_MAX {
                return Err(failure);
            }
            let backoff = IMPORT_PAUSE_MIN.saturating_mul(1 << retries).min(IMPORT_PAUSE_MAX);
            self.pause(requested.unwrap_or(backoff));
            retries += 1;
        }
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
    use std::rc::Rc;

    use super::*;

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
