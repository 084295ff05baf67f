//! The client against mock servers on loopback.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use skep_http::tls::{Roots, Tls, Verification};
use skep_http::{
    Client, Endpoint, Error, ErrorKind, Method, Options, Proxies, Redirects, Request, Response,
    basic_auth,
};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufStream};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::{TlsAcceptor, TlsConnector};

const CERTIFICATES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/tls");

type Handler = Arc<dyn Fn(&str) -> Option<String> + Send + Sync>;

/// A server that records requests as text. Its handler returns the response, or `None` to close the connection.
struct Mock {
    address: String,
    requests: Arc<Mutex<Vec<String>>>,
}

impl Mock {
    async fn start(handler: impl Fn(&str) -> Option<String> + Send + Sync + 'static) -> Self {
        Self::serve(
            TcpListener::bind("127.0.0.1:0").await.expect("a port"),
            None,
            Arc::new(handler),
        )
    }

    async fn with_tls(certificate: &str) -> Self {
        let certificate = CertificateDer::from_pem_file(format!("{CERTIFICATES}/{certificate}"));
        let key = PrivateKeyDer::from_pem_file(format!("{CERTIFICATES}/key.pem")).expect("a key");
        #[expect(deprecated, reason = "Skep uses ring")]
        let config = ServerConfig::builder().with_no_client_auth();
        let config = config.with_single_cert(vec![certificate.expect("a certificate")], key);
        let acceptor = TlsAcceptor::from(Arc::new(config.expect("a matching key")));
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        Self::serve(listener, Some(acceptor), Arc::new(|_| respond("200 OK\r\nconnection: close")))
    }

    fn serve(listener: TcpListener, acceptor: Option<TlsAcceptor>, handler: Handler) -> Self {
        let address = listener.local_addr().expect("an address").to_string();
        let requests = Arc::<Mutex<Vec<String>>>::default();
        let recorded = requests.clone();
        let handler: Handler = Arc::new(move |request| {
            recorded.lock().push(request.to_owned());
            handler(request)
        });
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let (acceptor, handler) = (acceptor.clone(), handler.clone());
                tokio::spawn(async move {
                    match acceptor {
                        Some(acceptor) => {
                            converse(acceptor.accept(stream).await.ok()?, handler).await
                        }
                        None => converse(stream, handler).await,
                    }
                });
            }
        });
        Self { address, requests }
    }

    fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }

    fn take_requests(&self) -> Vec<String> {
        std::mem::take(&mut self.requests.lock())
    }
}

async fn converse(stream: impl AsyncRead + AsyncWrite + Unpin, handler: Handler) -> Option<()> {
    let mut stream = BufStream::new(stream);
    loop {
        let mut request = String::new();
        while !request.ends_with("\r\n\r\n") {
            stream.read_line(&mut request).await.ok().filter(|length| *length > 0)?;
        }
        let length =
            request.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
        (&mut stream).take(length.unwrap_or(0)).read_to_string(&mut request).await.ok()?;
        stream.write_all(handler(&request)?.as_bytes()).await.ok()?;
        stream.flush().await.ok()?;
    }
}

fn respond(head: &str) -> Option<String> {
    Some(format!("HTTP/1.1 {head}\r\ncontent-length: 2\r\n\r\nok"))
}

fn options() -> Options {
    Options { proxies: Proxies::none(), ..Options::default() }
}

fn post(url: &str) -> Request {
    let mut request = Request::new(Method::POST, Endpoint::parse(url).expect("a URL"));
    request.headers.insert("x-signature", 4711.into());
    Request { body: "records".into(), ..request }
}

async fn send(options: Options, url: &str) -> Result<Response, Error> {
    Client::new(options)?.send(post(url)).await
}

/// A server that accepts only this password of `ada`.
async fn protected(password: &str) -> Mock {
    let header =
        format!("authorization: {}\r\n", basic_auth("ada", password).to_str().expect("ASCII"));
    Mock::start(move |request| respond(if request.contains(&header) { "200 OK" } else { "401 No" }))
        .await
}

#[tokio::test]
async fn a_password_is_percent_decoded_or_else_literal() {
    for (typed, password, requests) in [
        ("p%40ss", "p@ss", 2),
        ("p@s:s,;=!", "p@s:s,;=!", 2),
        ("100%", "100%", 2),
        // The literal reading is remembered.
        ("p%40ss", "p%40ss", 3),
    ] {
        let server = protected(password).await;
        let request = post(&format!("http://ada:{typed}@{}", server.address));
        let client = Client::new(options()).unwrap();
        for _ in 0..2 {
            assert_eq!(client.send(request.clone()).await.unwrap().status, 200, "{typed}");
        }
        assert_eq!(server.take_requests().len(), requests, "{typed}");
    }
}

#[tokio::test]
async fn a_post_is_redirected_only_as_a_post() {
    let server = Mock::start(|request| match request.strip_prefix("POST /3") {
        Some(rest) => respond(&format!("3{} Moved\r\nlocation: /new?key=secret", &rest[..2])),
        None => respond("200 OK"),
    })
    .await;
    for status in [307, 308] {
        let url = format!("http://ada:pw@{}/{status}", server.address);
        assert_eq!(send(options(), &url).await.unwrap().status, 200);
        let requests = server.take_requests();
        assert_eq!(requests[1], requests[0].replacen(&format!("/{status}"), "/new?key=secret", 1));
        assert!(requests[1].contains("authorization") && requests[1].ends_with("records"));
    }
    for status in [301, 302, 303] {
        let url = server.url(&format!("/{status}"));
        for redirects in [Redirects::SameOrigin, Redirects::SameMethod] {
            let error = send(Options { redirects, ..options() }, &url).await.unwrap_err();
            assert_eq!((error.kind(), server.take_requests().len()), (ErrorKind::Redirect, 1));
            assert!(error.to_string().contains("/new not followed"), "{error}");
        }
        send(Options { redirects: Redirects::All, ..options() }, &url).await.unwrap();
        let last = server.take_requests().remove(1);
        assert!(last.starts_with("GET /new") && !last.contains("records"), "{last}");
    }
}

#[tokio::test]
async fn another_origin_gets_no_credentials() {
    let other = Mock::start(|_| respond("200 OK")).await;
    let redirect = format!("307 Moved\r\nlocation: {}", other.url("/"));
    let server = Mock::start(move |_| respond(&redirect)).await;
    let url = format!("http://ada:pw@{}", server.address);
    assert_eq!(send(options(), &url).await.unwrap_err().kind(), ErrorKind::Redirect);
    assert!(other.take_requests().is_empty());
    for redirects in [Redirects::SameMethod, Redirects::All] {
        send(Options { redirects, ..options() }, &url).await.unwrap();
        let request = other.take_requests().remove(0);
        assert!(request.ends_with("records"), "{request}");
        assert!(
            !request.contains("authorization") && !request.contains("x-signature"),
            "{request}"
        );
    }
}

#[tokio::test]
async fn a_redirect_loop_ends() {
    let server = Mock::start(|_| respond("307 Moved\r\nlocation: /")).await;
    assert_eq!(send(options(), &server.url("/")).await.unwrap_err().kind(), ErrorKind::Redirect);
}

#[tokio::test]
async fn the_proxy_gets_all_but_loopback() {
    let proxy =
        Mock::start(|it| respond(if it.starts_with("CONNECT") { "403 No" } else { "200 OK" }))
            .await;
    let direct = Mock::start(|_| respond("200 OK")).await;
    let url = format!("http://ada:p%40ss@{}", proxy.address);
    let proxies = Proxies::from_variables(|name| (name == "ALL_PROXY").then(|| url.clone()));
    let options = Options { proxies, ..options() };
    send(options.clone(), "http://hook.test/in").await.unwrap();
    send(options.clone(), &direct.url("/")).await.unwrap();
    let error = send(options, "https://hook.test/in").await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Connect);
    assert!(
        error.to_string().starts_with(&format!("hook.test:443 via proxy {}:", proxy.url(""))),
        "{error}"
    );
    let requests = proxy.take_requests();
    assert_eq!(requests.len(), 2);
    for (request, line) in
        requests.iter().zip(["POST http://hook.test/in ", "CONNECT hook.test:443 "])
    {
        assert!(request.starts_with(line) && request.contains("Basic YWRhOnBAc3M="), "{request}");
    }
    assert!(!direct.take_requests()[0].contains("Basic"));
}

#[tokio::test]
async fn an_ipv6_address_is_a_host() {
    let Ok(listener) = TcpListener::bind("[::1]:0").await else {
        // Not `eprintln!`, which is shown only when the test fails.
        let note = b"SKIPPED: needs IPv6 on loopback\n";
        return std::io::Write::write_all(&mut std::io::stderr(), note).unwrap();
    };
    let server = Mock::serve(listener, None, Arc::new(|_| respond("200 OK")));
    send(options(), &server.url("/")).await.unwrap();
    assert!(server.take_requests()[0].contains(&format!("host: {}\r\n", server.address)));
}

#[tokio::test]
async fn only_an_idempotent_request_is_repeated_on_a_stale_connection() {
    for is_idempotent in [true, false] {
        let count = Mutex::new(0);
        let server = Mock::start(move |_| {
            *count.lock() += 1;
            respond("200 OK").filter(|_| *count.lock() != 2)
        })
        .await;
        let client = Client::new(options()).unwrap();
        let request = Request { is_idempotent, ..post(&server.url("/")) };
        client.send(request.clone()).await.unwrap();
        assert_eq!(client.send(request).await.is_ok(), is_idempotent);
    }
}

#[tokio::test]
async fn failures_are_classified_and_name_no_secret() {
    let server = Mock::start(|request| match &request[6..request.find('?')?] {
        "silent" => Some(String::new()),
        "stalled" => Some("HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n".to_owned()),
        "large" => respond("200 OK"),
        _ => None,
    })
    .await;
    let closed = skep_ports::address().unwrap().to_string();
    let (open, short) = (&server.address, Some(Duration::from_millis(50)));
    for (address, path, options, kind) in [
        (&closed, "", options(), ErrorKind::Connect),
        (open, "close", options(), ErrorKind::Transport),
        (open, "silent", Options { timeout: short, ..options() }, ErrorKind::Timeout),
        (
            open,
            "silent",
            Options { timeout: None, read_timeout: short, ..options() },
            ErrorKind::Timeout,
        ),
        (
            open,
            "stalled",
            Options { timeout: None, read_timeout: short, ..options() },
            ErrorKind::Timeout,
        ),
        (open, "large", Options { body_bytes_max: 1, ..options() }, ErrorKind::BodyTooLarge),
    ] {
        let url = format!("http://ada:secret@{address}/{path}?key=secret");
        let error = send(options, &url).await.unwrap_err();
        assert_eq!(error.kind(), kind, "{error}");
        assert!(
            error.to_string().starts_with(address) && !error.to_string().contains("secret"),
            "{error}"
        );
    }
}

#[tokio::test]
async fn the_read_timeout_does_not_run_while_connecting() {
    // It never responds to the handshake.
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let [read_timeout, connect_timeout] = [1, 50].map(|ms| Some(Duration::from_millis(ms)));
    let url = format!("https://{}", listener.local_addr().unwrap());
    let error =
        send(Options { read_timeout, connect_timeout, ..options() }, &url).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Connect, "{error}");
}

fn tls(file: &str, verification: Verification) -> Tls {
    let roots = Roots::File(format!("{CERTIFICATES}/{file}").into());
    Tls { roots, verification, ..Tls::default() }
}

#[tokio::test]
async fn certificate_errors_have_a_cause_and_a_remedy() {
    let (good, expired) = (Mock::with_tls("good.pem").await, Mock::with_tls("expired.pem").await);
    for (scheme, server, tls, expected) in [
        ("https", &good, tls("ca.pem", Verification::Full), "200"),
        ("https", &good, tls("expired.pem", Verification::Full), "has an unknown issuer; "),
        (
            "https",
            &good,
            tls("expired.pem", Verification::Chain),
            "expired.pem must contain the CA",
        ),
        ("https", &good, tls("key.pem", Verification::Full), "no CA certificates found"),
        ("https", &expired, tls("ca.pem", Verification::Full), "expired at 2021-01-01"),
        ("https", &expired, tls("key.pem", Verification::None), "200"),
        (
            "http",
            &good,
            tls("ca.pem", Verification::Full),
            "if the server requires TLS, use https://",
        ),
    ] {
        let result =
            send(Options { tls, ..options() }, &format!("{scheme}://{}", server.address)).await;
        assert_eq!(result.is_ok(), expected == "200", "{result:?}");
        let outcome = result.map_or_else(|error| error.to_string(), |it| it.status.to_string());
        assert!(outcome.contains(expected), "{outcome}");
    }
}

#[tokio::test]
async fn only_full_verification_checks_the_host_name() {
    let server = Mock::with_tls("good.pem").await;
    let connect = async |verification| {
        let tls = tls("ca.pem", verification);
        let stream = TcpStream::connect(&server.address).await.unwrap();
        let connector = TlsConnector::from(Arc::new(tls.client_config()));
        let result = connector.connect(ServerName::try_from("db.test").unwrap(), stream).await;
        result.err().map(|error| tls.explain(&error, "db.test").unwrap())
    };
    assert_eq!(connect(Verification::Chain).await, None);
    assert!(connect(Verification::Full).await.unwrap().contains("not valid for name \"db.test\""));
}

#[tokio::test]
async fn the_ca_file_is_read_for_each_connection() {
    let server = Mock::with_tls("good.pem").await;
    let file = tempfile::NamedTempFile::new().unwrap();
    let tls = Tls { roots: Roots::File(file.path().into()), ..Tls::default() };
    let client = Client::new(Options { tls, ..options() }).unwrap();
    for (content, is_trusted) in [("expired.pem", false), ("ca.pem", true), ("expired.pem", false)]
    {
        std::fs::copy(format!("{CERTIFICATES}/{content}"), file.path()).unwrap();
        let result = client.send(post(&format!("https://{}", server.address))).await;
        assert_eq!(result.is_ok(), is_trusted, "{result:?}");
    }
}
