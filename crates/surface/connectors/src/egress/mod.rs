//! Requests to other hosts. Each origin has a client of its own, which can connect only to allowed addresses.

mod allowlist;
mod socket;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use skep_http::limits::REDIRECTS_MAX;
use skep_http::tls::{self, Roots, Tls};
use skep_http::{
    AddressCheck, Client, Endpoint, ErrorKind, Method, Options, Proxies, Redirects, Request,
    Response, Streaming,
};
use tokio::sync::Semaphore;
use url::{Origin, Url};

pub use self::allowlist::Allowlist;
use crate::cache::Cache;
use crate::failure::Failure;
use crate::limits::{BODY_BYTES_MAX, LARGE_BODIES_MAX, TIMEOUT_DEFAULT};

const CA_ADVICE: &str = "set --connectors-ca-file to the CA certificate";

/// The connection settings of a call.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Connection {
    pub(crate) connect_timeout: Option<Duration>,
    pub(crate) read_timeout: Option<Duration>,
    pub(crate) follows_redirects: bool,
    /// A further CA certificate, as PEM.
    pub(crate) trusted: Option<String>,
    /// A client certificate and its key, as PEM.
    pub(crate) identity: Option<(String, String)>,
}

impl Connection {
    /// The default timeouts, and no redirects.
    pub(crate) const DEFAULT: Self = Self {
        connect_timeout: Some(TIMEOUT_DEFAULT),
        read_timeout: Some(TIMEOUT_DEFAULT),
        follows_redirects: false,
        trusted: None,
        identity: None,
    };

    /// For a caller that sets a deadline for the whole exchange.
    pub(crate) fn without_read_timeout() -> Self {
        Self { read_timeout: None, ..Self::DEFAULT }
    }
}

pub(crate) struct Egress {
    allowlist: Arc<Allowlist>,
    roots: Roots,
    proxies: Proxies,
    clients: Cache<(Origin, Connection), Client>,
}

/// Parses a URL. The error does not quote it, because a part of a secret would escape the mask.
pub(crate) fn endpoint(name: &str, url: &str) -> Result<Endpoint, String> {
    Endpoint::parse(url)
        .map_err(|_| format!("{name} has to be a valid URL that starts with https:// or http://"))
}

impl From<skep_http::Error> for Failure {
    fn from(error: skep_http::Error) -> Self {
        match error.kind() {
            ErrorKind::Invalid | ErrorKind::Redirect => error.to_string().into(),
            ErrorKind::BodyTooLarge => format!("{error}; request less, or use a job worker").into(),
            ErrorKind::Connect => Self::no_response(error.to_string()),
            ErrorKind::Timeout | ErrorKind::Transport => {
                Self { is_interrupted: true, ..Self::no_response(error.to_string()) }
            }
        }
    }
}

impl Egress {
    pub(crate) fn new(allowlist: &Allowlist, ca_file: Option<PathBuf>, proxies: Proxies) -> Self {
        Self {
            allowlist: Arc::new(allowlist.clone()),
            roots: ca_file.map_or(Roots::System, Roots::SystemAndFile).loaded("", CA_ADVICE),
            proxies,
            clients: Cache::default(),
        }
    }

    /// Sends a request. Every redirect is checked like the first URL.
    pub(crate) async fn send(
        &self,
        mut request: Request,
        mut connection: Connection,
    ) -> Result<Response, Failure> {
        for _ in 0..=REDIRECTS_MAX {
            let from = request.endpoint.clone();
            let response = self.client(from.url(), &connection)?.send(request.clone()).await?;
            if !connection.follows_redirects || !Redirects::All.follow(&mut request, &response)? {
                return Ok(response);
            }
            let to = &request.endpoint;
            if from.is_tls() && !to.is_tls() {
                return Err(
                    format!("{from} redirects to {to} without TLS; use the final URL").into()
                );
            }
            if to.url().origin() != from.url().origin() {
                connection.identity = None;
            }
        }
        Err(format!("more than {REDIRECTS_MAX} redirects; use the final URL").into())
    }

    /// Returns at the response head. It follows the redirects that keep the origin and the method.
    pub(crate) async fn open(&self, mut request: Request) -> Result<Streaming, Failure> {
        for _ in 0..=REDIRECTS_MAX {
            let client =
                self.client(request.endpoint.url(), &Connection::without_read_timeout())?;
            let response = client.open(request.clone()).await?;
            let (status, headers) = (response.status, response.headers.clone());
            let head = Response { status, headers, body: Bytes::new() };
            if !Redirects::SameOrigin.follow(&mut request, &head)? {
                return Ok(response);
            }
        }
        Err(format!("more than {REDIRECTS_MAX} redirects; use the final URL").into())
    }

    /// A successful GET with the default timeouts.
    pub(crate) async fn download(&self, name: &str, url: &str) -> Result<Response, Failure> {
        let connection = Connection { follows_redirects: true, ..Connection::DEFAULT };
        let response =
            self.send(Request::new(Method::GET, endpoint(name, url)?), connection).await?;
        if response.status.is_success() {
            return Ok(response);
        }
        let message = format!("{name} responded with {}", response.status);
        Err(Failure::retryable("DOWNLOAD_FAILED", message).paced_by(&response))
    }

    fn client(&self, url: &Url, connection: &Connection) -> Result<Client, Failure> {
        let (host, port) =
            url.host().zip(url.port_or_known_default()).ok_or("the URL has no host")?;
        self.allowlist.check_host(&host, port)?;
        let create = || {
            let (allowlist, name) = (self.allowlist.clone(), host.to_string());
            let check: AddressCheck =
                Arc::new(move |address| allowlist.check_address(&name, address, port));
            let client_key = connection.identity.as_ref().map(|(certificate, key)| {
                tls::client_key(certificate, key)
                    .ok_or("clientTls needs a certificate and its unencrypted key, both as PEM")
            });
            let roots = connection
                .trusted
                .as_ref()
                .map_or_else(|| self.roots.clone(), |pem| self.roots.loaded(pem, CA_ADVICE));
            Ok(Client::new(Options {
                tls: Tls { roots, ..Tls::default() },
                client_key: client_key.transpose()?,
                proxies: self.proxies.clone(),
                resolve: None,
                address_check: self.proxies.select(url)?.is_none().then_some(check),
                redirects: Redirects::Manual,
                timeout: None,
                connect_timeout: connection.connect_timeout,
                read_timeout: connection.read_timeout,
                body_bytes_max: BODY_BYTES_MAX,
                large_bodies: Some(Arc::new(Semaphore::new(LARGE_BODIES_MAX))),
                decompresses: true,
                title_case_headers: true,
            })?)
        };
        self.clients.try_get((url.origin(), connection.clone()), create)
    }
}
