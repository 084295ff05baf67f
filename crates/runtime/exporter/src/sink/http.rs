//! Shared code of the HTTP sinks: settings, failover between URLs, and `Retry-After`.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use skep_http::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderValue};
use skep_http::tls::Tls;
use skep_http::{Client, Endpoint, ErrorKind, Method, Options, Request, Response};
use tokio::runtime::Handle;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use super::{SinkError, take_roots};
use crate::arguments::{Arguments, SettingError};
use crate::limits::{ANSWER_BYTES_MAX, REASON_CHARS, REQUEST_MS};

/// The HTTP client of a sink. Each partition has a clone, which shares the connections and fails over by itself.
#[derive(Clone)]
pub(super) struct HttpClient {
    client: Client,
    /// Runs the requests: the threads of log readers have no I/O driver.
    runtime: Handle,
    endpoints: Arc<[Endpoint]>,
    current: usize,
    pub(super) authorization: Option<HeaderValue>,
    /// From the `Retry-After` of the last response.
    pub(super) retry_at: Option<Instant>,
}

impl HttpClient {
    /// Takes `request-timeout-ms` and `ca-file` out of the settings.
    pub(super) fn take(
        urls: &str,
        arguments: &mut Arguments,
        runtime: Handle,
    ) -> Result<Self, SettingError> {
        let invalid = |error| SettingError(format!("url: {error}"));
        let endpoints = Endpoint::parse_list(urls).map_err(invalid)?;
        let timeout = arguments.number("request-timeout-ms", REQUEST_MS, 1..=3_600_000)?;
        let roots = take_roots(arguments, endpoints.iter().any(Endpoint::is_tls))?;
        let options = Options {
            tls: Tls { roots, ..Tls::default() },
            timeout: Some(Duration::from_millis(timeout)),
            body_bytes_max: ANSWER_BYTES_MAX,
            ..Options::default()
        };
        let client = Client::new(options).map_err(invalid)?;
        Ok(Self {
            client,
            runtime,
            endpoints: endpoints.into(),
            current: 0,
            authorization: None,
            retry_at: None,
        })
    }

    /// Sends a request to a path below the current URL, or with an empty path to the URL itself. Without a response, or
    /// after a 5xx, the next request goes to the next URL.
    pub(super) async fn send(
        &mut self,
        method: Method,
        path: &str,
        mut headers: HeaderMap,
        body: Bytes,
    ) -> Result<Response, SinkError> {
        let base = &self.endpoints[self.current];
        let endpoint = if path.is_empty() { base.clone() } else { base.join(path) };
        headers.extend(self.authorization.clone().map(|value| (AUTHORIZATION, value)));
        // Delivery is at least once, so every request may be repeated.
        let request = Request { method, endpoint, headers, body, is_idempotent: true };
        let client = self.client.clone();
        let task =
            AbortOnDropHandle::new(self.runtime.spawn(async move { client.send(request).await }));
        let result = task.await.map_err(|error| SinkError::Unavailable(error.to_string()))?;
        let response = result.as_ref().ok();
        if response.is_none_or(|response| response.status.is_server_error()) {
            self.current = (self.current + 1) % self.endpoints.len();
        }
        let delay = response.filter(|it| !it.status.is_success()).and_then(Response::retry_after);
        self.retry_at = delay.map(|delay| Instant::now() + delay);
        result.map_err(|error| match error.kind() {
            ErrorKind::Timeout => SinkError::Overloaded(error.to_string()),
            _ => SinkError::Unavailable(error.to_string()),
        })
    }
}

/// Headers with only a `Content-Type`.
pub(super) fn content_type(media_type: &'static str) -> HeaderMap {
    HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_static(media_type))])
}

/// The status and the start of the body, for messages.
pub(super) fn summary(response: &Response) -> String {
    let text: String = response.text().chars().take(REASON_CHARS).collect();
    format!("{} {text}", response.status.as_u16())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::arguments::Argument;
    use crate::testing::Mock;

    #[tokio::test]
    async fn the_next_url_is_used_after_no_response_or_a_server_error() {
        let closed = skep_ports::address().unwrap();
        let (sick, healthy) = (Mock::start(|_| (503, "sick")), Mock::start(|_| (429, "later")));
        let urls = format!("http://{closed}, {},{}/es/", sick.url, healthy.url);
        let mut client =
            HttpClient::take(&urls, &mut Arguments::default(), Handle::current()).unwrap();
        let mut send = async || {
            let response = client.send(Method::GET, "/a", HeaderMap::new(), Bytes::new()).await;
            response.map(|response| summary(&response))
        };
        assert!(
            matches!(send().await, Err(SinkError::Unavailable(reason)) if reason.contains(&closed.to_string()))
        );
        for expected in ["503 sick", "429 later", "429 later"] {
            assert_eq!(send().await.as_deref(), Ok(expected));
        }
        assert_eq!(healthy.seen()[0].line, "GET /es/a");
    }

    #[tokio::test]
    async fn an_unusable_ca_file_is_a_setting_error() {
        let error = |url, file| {
            let mut arguments = Arguments::default();
            let value = format!("{}/{file}", env!("CARGO_MANIFEST_DIR"));
            arguments.add("ca-file", Argument { place: "ca-file".to_owned(), value });
            HttpClient::take(url, &mut arguments, Handle::current()).map(|_| ()).unwrap_err().0
        };
        assert!(error("https://localhost", "none.pem").contains("No such file"));
        assert!(
            error("https://localhost", "Cargo.toml").contains("must contain the CA certificate")
        );
        assert!(error("http://localhost", "none.pem").contains("https://"));
    }
}
