//! The TLS configuration of every outbound connection.

mod files;
mod problem;
mod verifier;

use std::io;
use std::sync::Arc;

use rustls::ClientConfig;
use rustls::client::Resumption;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

pub use files::{Identity, LoadedRoots, Roots, client_key};
pub use problem::Problem;
use verifier::Verifier;

/// The cryptography of every connection. It has no post-quantum key exchange.
#[expect(deprecated, reason = "the alternative needs CMake; see deny.toml")]
fn provider() -> rustls::crypto::CryptoProvider {
    rustls::crypto::ring::default_provider()
}

/// What is verified of a server's certificate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Verification {
    /// The chain and the host name.
    #[default]
    Full,
    /// Only the chain.
    Chain,
    /// Nothing: the connection is encrypted, but the server is not authenticated.
    None,
}

/// The TLS settings of a client.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tls {
    /// The trusted certificate authorities.
    pub roots: Roots,
    /// What is verified.
    pub verification: Verification,
    /// The client certificate, for mutual TLS.
    pub identity: Option<Identity>,
    /// The name that the server's certificate must have, instead of the host that is connected to.
    pub server_name: Option<String>,
}

/// A connection, with or without TLS.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

impl Tls {
    /// The configuration for rustls: TLS 1.2 and 1.3, without ALPN.
    #[must_use]
    pub fn client_config(&self) -> ClientConfig {
        let provider = provider();
        let algorithms = provider.signature_verification_algorithms;
        let builder = ClientConfig::builder_with_provider(Arc::new(provider))
            .with_safe_default_protocol_versions()
            .expect("ring supports the default protocol versions")
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(Verifier { tls: self.clone(), algorithms }));
        let mut config = match &self.identity {
            Some(identity) => builder.with_client_cert_resolver(Arc::new(identity.clone())),
            None => builder.with_no_client_auth(),
        };
        // A resumed session would skip the verification against the current roots.
        config.resumption = Resumption::disabled();
        config
    }

    /// Checks the files and the server name, which are otherwise first used in a handshake.
    ///
    /// # Errors
    /// With the cause and the remedy.
    pub fn validate(&self) -> Result<(), String> {
        if self.roots != Roots::System {
            self.roots.load()?;
        }
        self.identity.as_ref().map(Identity::load).transpose()?;
        self.server_name.as_deref().map(server_name).transpose().map(drop)
    }
}

/// Opens a TCP connection to `host`, which may be an IPv6 address in brackets. With `tls`, it performs the handshake and
/// offers the ALPN `protocol`.
///
/// # Errors
/// [`Tls::diagnose`] explains those of the handshake.
pub async fn connect(
    host: &str,
    port: u16,
    tls: Option<&Tls>,
    protocol: &str,
) -> io::Result<Box<dyn Stream>> {
    let host = host.trim_matches(['[', ']']);
    let stream = TcpStream::connect((host, port)).await?;
    stream.set_nodelay(true)?;
    let Some(tls) = tls else { return Ok(Box::new(stream)) };
    let name = server_name(tls.server_name.as_deref().unwrap_or(host)).map_err(io::Error::other)?;
    let mut config = tls.client_config();
    config.alpn_protocols = vec![protocol.into()];
    Ok(Box::new(TlsConnector::from(Arc::new(config)).connect(name, stream).await?))
}

fn server_name(name: &str) -> Result<ServerName<'static>, String> {
    ServerName::try_from(name.to_owned())
        .map_err(|_| format!("the server name {name:?} is neither a host name nor an IP address"))
}
