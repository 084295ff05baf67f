//! Blocking requests to a node's management or REST port. They never use a proxy.

mod client;

use std::net::{SocketAddr, SocketAddrV4};
use std::time::Duration;

use futures::StreamExt;
use skep_client::{AccessProblem, Credentials};
pub use skep_http::Response;
use skep_http::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderValue};
use skep_http::tls::Problem;
use skep_http::{Client, Endpoint, ErrorKind, Method, Options, Proxies, Request, StatusCode};

pub use self::client::{Advice, ApiClient, ask, read_answer, typed, usual_advice};
use crate::access;
use crate::failure::Failure;
use crate::limits::{POLL_TIMEOUT_MS, RESPONSE_BYTES_MAX};
use crate::server::Server;

/// The status and body of a GET; `None` without a response.
pub fn get(address: SocketAddrV4, path: &str) -> Option<(u16, String)> {
    request(address.into(), "GET", path, None, Duration::from_millis(POLL_TIMEOUT_MS))
}

/// The status and body, from a local node without TLS; `None` without a response. The timeout applies to connecting and
/// to each read.
pub fn request(
    address: SocketAddr,
    method: &str,
    path: &str,
    body: Option<&str>,
    timeout: Duration,
) -> Option<(u16, String)> {
    Server::from(address).request((method, path), body, timeout).ok()?
}

/// Why a server did not respond.
#[derive(Debug)]
pub struct NoResponse(skep_http::Error);

impl NoResponse {
    /// Whether the connection could not be opened, so that nothing was sent.
    pub fn is_unsent(&self) -> bool {
        self.0.kind() == ErrorKind::Connect
    }
}

impl std::fmt::Display for NoResponse {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.fmt(f)
    }
}

/// Sends a request, and once more with a new token after a 401.
async fn exchange(
    client: &Client,
    credentials: &Credentials,
    request: &Request,
) -> Result<Result<Response, skep_http::Error>, skep_client::Error> {
    let send = |authorization: Option<HeaderValue>| {
        let mut request = request.clone();
        request.headers.extend(authorization.map(|value| (AUTHORIZATION, value)));
        client.send(request)
    };
    let is_unauthenticated = |outcome: &Result<Response, skep_http::Error>| {
        outcome.as_ref().is_ok_and(|it| it.status == StatusCode::UNAUTHORIZED)
    };
    credentials.authorize(send, is_unauthenticated).await
}

impl Server {
    /// The status and body; `None` without a response.
    ///
    /// # Errors
    /// As [`Server::send`].
    pub fn request(
        &self,
        request: (&str, &str),
        body: Option<&str>,
        timeout: Duration,
    ) -> Result<Option<(u16, String)>, Failure> {
        let response = self.send(request, body, timeout)?.ok();
        Ok(response.map(|response| (response.status.as_u16(), response.text().into_owned())))
    }

    /// Sends a request with a JSON body, and once more with a new token after a 401.
    ///
    /// # Errors
    /// When the TLS handshake is rejected, or no token can be obtained.
    pub fn send(
        &self,
        request: (&str, &str),
        body: Option<&str>,
        timeout: Duration,
    ) -> Result<Result<Response, NoResponse>, Failure> {
        let request = self.build(request, body).map_err(|it| Failure::Usage(it.to_string()))?;
        let local = |error: &dyn std::fmt::Display| {
            Failure::Local(format!("cannot send a request: {error}"))
        };
        let client = Client::new(self.http_options(timeout)).map_err(|error| local(&error))?;
        let credentials = self.credentials.clone();
        let outcome =
            block_on_thread(async move || exchange(&client, &credentials, &request).await);
        match outcome.map_err(|error| local(&error))?? {
            Ok(response) => Ok(Ok(response)),
            Err(error) => match error.tls_problem() {
                // A node that is being killed ends a new connection in the same way.
                None | Some(Problem::MaybeRequired) => Ok(Err(NoResponse(error))),
                Some(problem) => Err(access::failure(problem.into(), error.to_string())),
            },
        }
    }

    /// Sends requests like [`Server::send`], concurrently and over persistent connections. Returns the responses in order,
    /// up to the first request that gets none; sending that one alone tells why.
    pub fn send_all<'a>(
        &self,
        requests: impl Iterator<Item = ((&'a str, &'a str), Option<&'a str>)>,
        connections: usize,
        timeout: Duration,
    ) -> Vec<Response> {
        let requests: Vec<Request> =
            requests.map_while(|(request, body)| self.build(request, body).ok()).collect();
        if requests.is_empty() {
            return Vec::new();
        }
        let Ok(client) = Client::new(self.http_options(timeout)) else { return Vec::new() };
        let credentials = self.credentials.clone();
        let collect = async move || {
            let exchanges = futures::stream::iter(&requests)
                .map(|request| exchange(&client, &credentials, request));
            let (mut exchanges, mut responses) = (exchanges.buffered(connections), Vec::new());
            while let Some(Ok(Ok(response))) = exchanges.next().await {
                responses.push(response);
            }
            responses
        };
        block_on_thread(collect).unwrap_or_default()
    }

    /// Fails if this is a plaintext address of a port that performs a TLS handshake. It sends no credentials.
    ///
    /// # Errors
    /// With the remedy.
    pub fn check_plaintext(&self, timeout: Duration) -> Result<(), Failure> {
        if self.tls.is_some() {
            return Ok(());
        }
        let probe = self.clone().with_unverified_tls();
        let has_tls = match probe.send(("GET", "/"), None, timeout) {
            Ok(outcome) => !outcome.is_err_and(|error| error.is_unsent()),
            Err(failure) => failure.is(AccessProblem::ClientCertificate),
        };
        if !has_tls {
            return Ok(());
        }
        let advice = "Nothing was sent. Add --tls, or use a grpcs:// or https:// address.";
        Err(Failure::guided(7, format!("{self} requires TLS"), advice))
    }

    /// The options of an HTTP client for this server.
    pub fn http_options(&self, timeout: Duration) -> Options {
        Options {
            tls: self.tls.clone().unwrap_or_default(),
            proxies: Proxies::none(),
            resolve: self.ip.map(|ip| (self.host().to_owned(), SocketAddr::new(ip, self.port()))),
            timeout: None,
            connect_timeout: Some(timeout),
            read_timeout: Some(timeout),
            body_bytes_max: RESPONSE_BYTES_MAX,
            ..Options::default()
        }
    }

    /// The URL that paths are appended to.
    pub fn url(&self) -> String {
        // TLS needs the host name. Otherwise the IP address is sent, which needs no `trusted-hosts`.
        match self.tls {
            Some(_) => format!("https://{}:{}{}", self.host(), self.port(), self.path()),
            None => format!("http://{self}{}", self.path()),
        }
    }

    fn build(
        &self,
        (method, path): (&str, &str),
        body: Option<&str>,
    ) -> Result<Request, Box<dyn std::error::Error>> {
        const JSON: HeaderValue = HeaderValue::from_static("application/json");
        let mut request =
            Request::new(method.parse::<Method>()?, Endpoint::parse(&self.url())?.join(path));
        request.headers.insert(ACCEPT, JSON);
        if let Some(body) = body {
            request.headers.insert(CONTENT_TYPE, JSON);
            request.body = body.to_owned().into();
        }
        Ok(request)
    }
}

/// Runs a future on a thread and runtime of its own, because the caller may be inside a runtime.
fn block_on_thread<T: Send + 'static>(
    work: impl AsyncFnOnce() -> T + Send + 'static,
) -> std::io::Result<T> {
    let thread = skep_env::task::spawn_thread("http", move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.map(|it| it.block_on(work()))
    })?;
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_request_blocks_inside_a_runtime_too() {
        use std::io::{BufRead, BufReader, Write};
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let server = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            let lines = BufReader::new(&stream).lines().map(Result::unwrap);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            stream.write_all(b"HTTP/1.1 503 X\r\ncontent-length: 2\r\n\r\n{}").unwrap();
            head
        });
        let node = Server::from(address).with_credentials(Credentials::bearer("t").unwrap());
        let response = node.request(("POST", "/a?b=c"), None, Duration::from_secs(60)).unwrap();
        assert_eq!(response, Some((503, "{}".to_owned())));
        let head = server.join().unwrap();
        for line in ["POST /a?b=c HTTP/1.1", "authorization: Bearer t", "content-length: 0"] {
            assert!(head.iter().any(|it| it == line), "{head:?}");
        }
    }

    #[test]
    fn refusals_have_the_documented_codes() {
        let advice: Advice = |_| "See the log.";
        for (status, code) in [(400, 3), (404, 4), (409, 5), (503, 7), (501, 3), (500, 1)] {
            let failure = read_answer(status, r#"{"detail":"because"}"#, advice).unwrap_err();
            assert_eq!(failure.exit_code(), code);
        }
        assert_eq!(read_answer(202, "{}", advice).unwrap(), serde_json::json!({}));
    }

    #[test]
    fn a_starting_node_is_skipped() {
        use std::io::{BufRead, BufReader, Write};
        let serve = |(status, body): (u16, &'static str)| {
            let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
            let address = listener.local_addr().unwrap();
            std::thread::spawn(move || {
                let (mut stream, _) = listener.accept().unwrap();
                BufReader::new(&stream).lines().map(Result::unwrap).find(String::is_empty);
                let length = body.len();
                write!(stream, "HTTP/1.1 {status} X\r\ncontent-length: {length}\r\n\r\n{body}")
            });
            Server::from(address)
        };
        let nodes = [(503, r#"{"detail":"This node is starting"}"#), (200, "7")].map(serve);
        assert_eq!(ask(&nodes, ("POST", "/"), None, Duration::from_secs(60), |_| "").unwrap(), 7);
    }

    #[test]
    fn a_change_is_asked_of_one_node() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let silent = listener.local_addr().unwrap();
        let closed = skep_ports::address().unwrap().into();
        let ask = |method| {
            let (nodes, timeout) =
                ([closed, silent, silent].map(Server::from), Duration::from_millis(500));
            ask(&nodes, (method, "/"), None, timeout, |_| "").unwrap_err()
        };
        let calls = || {
            listener.set_nonblocking(true).unwrap();
            std::iter::from_fn(|| listener.accept().ok()).count()
        };
        assert!(ask("POST").text().contains("outcome is unknown"));
        assert_eq!(calls(), 1);
        assert!(ask("GET").text().contains("no management port is reachable"));
        assert_eq!(calls(), 2);
    }

    #[test]
    fn nobody_there_is_no_answer() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        drop(listener);
        assert_eq!(get(SocketAddrV4::new(std::net::Ipv4Addr::LOCALHOST, port), "/"), None);
    }
}
