//! Blocking requests to a node's management or REST port. They never use a proxy.

use std::net::{SocketAddr, SocketAddrV4, ToSocketAddrs};
use std::time::Duration;

use serde_json::Value;
use skep_http::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderValue};
use skep_http::{Client, Endpoint, ErrorKind, Method, Options, Proxies, Request, Response};

use crate::failure::Failure;
use crate::limits::{POLL_TIMEOUT_MS, RESPONSE_BYTES_MAX};

/// The status and body of a GET; `None` without a response.
pub fn get(address: SocketAddrV4, path: &str) -> Option<(u16, String)> {
    request(address.into(), "GET", path, None, Duration::from_millis(POLL_TIMEOUT_MS))
}

/// The status and body; `None` without a response. The timeout applies to connecting and to each read.
pub fn request(
    address: SocketAddr,
    method: &str,
    path: &str,
    body: Option<&str>,
    timeout: Duration,
) -> Option<(u16, String)> {
    request_as(None, address, (method, path), body, timeout)
}

/// Like [`request`], with a bearer token.
pub fn request_as(
    token: Option<&str>,
    address: SocketAddr,
    (method, path): (&str, &str),
    body: Option<&str>,
    timeout: Duration,
) -> Option<(u16, String)> {
    let request = build(token, address, (method, path), body).ok()?;
    let response = send(request, timeout).ok()?.ok()?;
    Some((response.status.as_u16(), response.text().into_owned()))
}

fn build(
    token: Option<&str>,
    address: SocketAddr,
    (method, path): (&str, &str),
    body: Option<&str>,
) -> Result<Request, Box<dyn std::error::Error>> {
    const JSON: HeaderValue = HeaderValue::from_static("application/json");
    let endpoint = Endpoint::parse(&format!("http://{address}"))?.join(path);
    let mut request = Request::new(method.parse::<Method>()?, endpoint);
    request.headers.insert(ACCEPT, JSON);
    if let Some(token) = token {
        request.headers.insert(AUTHORIZATION, format!("Bearer {}", token.trim()).try_into()?);
    }
    if let Some(body) = body {
        request.headers.insert(CONTENT_TYPE, JSON);
        request.body = body.to_owned().into();
    }
    Ok(request)
}

/// Sends on a thread of its own, because the caller may be inside a runtime. The outer error is a local one.
fn send(
    request: Request,
    timeout: Duration,
) -> std::io::Result<Result<Response, skep_http::Error>> {
    let options = Options {
        proxies: Proxies::none(),
        timeout: None,
        connect_timeout: Some(timeout),
        read_timeout: Some(timeout),
        body_bytes_max: RESPONSE_BYTES_MAX,
        ..Options::default()
    };
    let thread = skep_env::task::spawn_thread("http", move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        Ok(runtime.block_on(async { Client::new(options)?.send(request).await }))
    })?;
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Resolves a management address from the command line.
pub fn management(text: &str) -> Result<Vec<SocketAddr>, Failure> {
    let address = text.trim_start_matches("http://").trim_end_matches('/');
    let found = address.to_socket_addrs().map_err(|error| {
        Failure::Usage(format!("{text:?} is not a valid HOST:PORT such as 127.0.0.1:9600: {error}"))
    })?;
    Ok(found.collect())
}

/// How the REST port responds to a management path.
const NO_SUCH_PATH: &str = "No endpoint has this path";

/// The remedy for an error response with this status.
pub type Advice = fn(u16) -> &'static str;

/// Tries the management ports in order until one responds. Only a GET fails over once it may have been received.
///
/// # Errors
/// When none responds, or one responds with an error: with the exit code for that error.
pub fn ask(
    addresses: &[SocketAddr],
    (method, path): (&str, &str),
    body: Option<&Value>,
    timeout: Duration,
    advice: Advice,
) -> Result<Value, Failure> {
    let body = body.map(Value::to_string);
    let mut errors = Vec::new();
    for address in addresses {
        let request = build(None, *address, (method, path), body.as_deref());
        let request = request.map_err(|error| Failure::Usage(error.to_string()))?;
        let result = send(request, timeout);
        match result.map_err(|error| Failure::Local(format!("cannot send a request: {error}")))? {
            Ok(response) => return read_answer(response.status.as_u16(), &response.text(), advice),
            Err(error) if method == "GET" || error.kind() == ErrorKind::Connect => {
                errors.push(error.to_string())
            }
            Err(error) => {
                return Err(Failure::guided(
                    7,
                    format!("the request was sent, but its outcome is unknown: {error}"),
                    "It may have been applied: check the cluster's state before you retry.",
                ));
            }
        }
    }
    let errors = errors.join("; ");
    Err(Failure::Unreachable(format!("no management port is reachable: {errors}")))
}

/// The JSON of a successful response, or the failure with the exit code for its status.
pub fn read_answer(status: u16, text: &str, advice: Advice) -> Result<Value, Failure> {
    let json: Value = serde_json::from_str(text).unwrap_or(Value::Null);
    if (200..300).contains(&status) {
        return Ok(json);
    }
    let detail = json["detail"].as_str().unwrap_or(text).to_owned();
    let code = match status {
        400 | 401 | 501 => 3,
        404 => 4,
        409 => 5,
        503 => 7,
        _ => 1,
    };
    let advice = if detail.starts_with(NO_SUCH_PATH) {
        "This is not the management port, which is 9600 by default."
    } else {
        advice(status)
    };
    Err(Failure::guided(code, detail, advice))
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
        let response =
            request_as(Some("t"), address, ("POST", "/a?b=c"), None, Duration::from_secs(60));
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
    fn a_change_is_asked_of_one_node() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let silent = listener.local_addr().unwrap();
        let closed = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let ask = |method| {
            let (nodes, patience) = ([closed, silent, silent], Duration::from_millis(500));
            ask(&nodes, (method, "/"), None, patience, |_| "").unwrap_err()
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
