//! One port of a server, with the TLS settings and credentials that apply to it.

use std::fmt;
use std::net::{IpAddr, SocketAddr, SocketAddrV4, ToSocketAddrs};

use skep_client::{Client, ClientBuilder, Credentials};
pub use skep_http::tls::Stream;
use skep_http::tls::{Tls, Verification};

use crate::access;
use crate::address::Address;
use crate::failure::Failure;

/// From [`ConnectionArgs`](crate::connection::ConnectionArgs), or from a socket address for a local node without TLS and
/// credentials. It displays as `host:port`. [`crate::http`] has its HTTP requests.
#[derive(Clone, Debug)]
pub struct Server {
    pub(crate) address: Address,
    /// One of the addresses that the host resolves to.
    pub(crate) ip: Option<IpAddr>,
    pub(crate) tls: Option<Tls>,
    pub(crate) credentials: Credentials,
    pub(crate) tenant: Option<String>,
}

impl From<SocketAddr> for Server {
    fn from(socket: SocketAddr) -> Self {
        let host = match socket.ip() {
            IpAddr::V4(ip) => ip.to_string(),
            IpAddr::V6(ip) => format!("[{ip}]"),
        };
        let address = Address { is_tls: None, host, port: socket.port(), path: String::new() };
        Self { address, ip: None, tls: None, credentials: Credentials::default(), tenant: None }
    }
}

impl From<SocketAddrV4> for Server {
    fn from(socket: SocketAddrV4) -> Self {
        SocketAddr::V4(socket).into()
    }
}

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.ip {
            Some(ip) => write!(f, "{}", SocketAddr::new(ip, self.port())),
            None => write!(f, "{}:{}", self.host(), self.port()),
        }
    }
}

impl Server {
    /// The host as it was given.
    pub fn host(&self) -> &str {
        &self.address.host
    }

    /// The port.
    pub fn port(&self) -> u16 {
        self.address.port
    }

    /// The path of its URL, without a trailing slash.
    pub fn path(&self) -> &str {
        &self.address.path
    }

    /// `https` with TLS, else `http`.
    pub fn scheme(&self) -> &'static str {
        if self.tls.is_some() { "https" } else { "http" }
    }

    /// The credentials for it.
    pub fn credentials(&self) -> &Credentials {
        &self.credentials
    }

    /// The tenant of requests to it.
    pub fn tenant(&self) -> Option<&str> {
        self.tenant.as_deref()
    }

    /// Another port of the same server.
    #[must_use]
    pub fn with_port(mut self, port: u16) -> Self {
        self.address.port = port;
        self
    }

    /// The same port, with this path before that of each request.
    #[must_use]
    pub fn with_path(mut self, path: &str) -> Self {
        path.clone_into(&mut self.address.path);
        self
    }

    /// The same port over TLS, without verifying its certificate, and therefore without credentials.
    #[must_use]
    pub fn with_unverified_tls(self) -> Self {
        let tls = Some(Tls { verification: Verification::None, ..Tls::default() });
        Self { tls, credentials: Credentials::default(), ..self }
    }

    /// The same port with other credentials.
    #[must_use]
    pub fn with_credentials(self, credentials: Credentials) -> Self {
        Self { credentials, ..self }
    }

    /// One server for each address that the host resolves to.
    pub fn resolve(&self) -> Result<Vec<Self>, Failure> {
        if self.ip.is_some() {
            return Ok(vec![self.clone()]);
        }
        let found = self.to_string().to_socket_addrs().map_err(|error| {
            Failure::Usage(format!("cannot resolve the host of {self}: {error}"))
        })?;
        Ok(found.map(|socket| Self { ip: Some(socket.ip()), ..self.clone() }).collect())
    }

    /// The settings of a gRPC client for it.
    pub fn client(&self) -> ClientBuilder {
        let mut builder = Client::builder(&format!("{}:{}", self.host(), self.port()))
            .with_credentials(self.credentials.clone());
        if let Some(tls) = &self.tls {
            builder = builder.with_tls(tls.clone().into());
        }
        match &self.tenant {
            Some(tenant) => builder.with_tenant(tenant),
            None => builder,
        }
    }

    /// Opens a raw connection; `protocol` is its ALPN name.
    pub async fn connect(&self, protocol: &str) -> Result<Box<dyn Stream>, Failure> {
        let (host, tls) = (self.host(), self.tls.as_ref());
        skep_http::tls::connect(host, self.port(), tls, protocol).await.map_err(|error| {
            match tls.and_then(|tls| tls.diagnose(&error, host)) {
                Some((problem, cause)) => {
                    access::failure(problem.into(), format!("cannot connect to {self}: {cause}"))
                }
                None => Failure::Unreachable(format!("cannot connect to {self}: {error}")),
            }
        })
    }
}
