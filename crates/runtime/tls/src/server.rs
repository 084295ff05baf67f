//! TLS of one API port, with optional client certificates.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use rustls::ServerConfig;
use rustls::server::NoServerSessionStorage;
use rustls::sign::SingleCertAndKey;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use crate::failure::{FailureLog, explain, linger};
use crate::limits::HANDSHAKE_TIMEOUT;
use crate::pem::KeyPairFiles;
use crate::reload::{Expiry, Loaded, Reloading};
use crate::trust::{Trust, Verifier};

/// The TLS settings of an API port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerTlsSettings {
    /// The server's certificate and key.
    pub key_pair: KeyPairFiles,
    /// `None` if clients are not asked for a certificate.
    pub client_auth: Option<ClientAuth>,
}

/// The verification of client certificates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientAuth {
    /// The CAs that issue them.
    pub ca: PathBuf,
    /// Whether requests need one.
    pub is_required: bool,
}

/// Accepts TLS 1.2 and 1.3 connections for HTTP/2 and HTTP/1.1.
#[derive(Clone)]
pub struct ServerTls {
    pub(crate) config: Arc<Reloading<Arc<ServerConfig>>>,
    failures: Arc<FailureLog>,
    requires_certificate: bool,
}

impl ServerTls {
    /// Loads the files. `port` names the port in logs and metrics.
    ///
    /// # Errors
    /// When a file is missing or invalid.
    pub fn load(port: &'static str, settings: &ServerTlsSettings) -> Result<Self, String> {
        let ServerTlsSettings { key_pair, client_auth } = settings.clone();
        let requires_certificate = client_auth.as_ref().is_some_and(|it| it.is_required);
        let mut files = vec![key_pair.certificate, key_pair.key];
        files.extend(client_auth.map(|it| it.ca));
        let settings = settings.clone();
        let config = Reloading::new(port, files, move || configure(&settings))?;
        Ok(Self { config, failures: Arc::new(FailureLog::new(port)), requires_certificate })
    }

    /// Reloads changed files and reports their expiry. Never returns.
    pub async fn watch(self) {
        self.config.watch().await;
    }

    /// Whether requests need a client certificate. The caller enforces this, not the handshake, so that health probes
    /// work without one and other clients get an error that they can read.
    #[must_use]
    pub fn requires_certificate(&self) -> bool {
        self.requires_certificate
    }

    /// Completes a handshake within [`HANDSHAKE_TIMEOUT`], or logs why it failed.
    pub async fn accept<S>(&self, stream: S, peer: SocketAddr) -> Option<TlsStream<S>>
    where
        S: AsyncRead + AsyncWrite + Unpin,
    {
        let handshake = TlsAcceptor::from(self.config.current()).accept(stream);
        let (error, rejected) = match timeout(HANDSHAKE_TIMEOUT, handshake.into_fallible()).await {
            Ok(Ok(stream)) => return Some(stream),
            Ok(Err((error, stream))) => (error, Some(stream)),
            Err(_) => (io::ErrorKind::TimedOut.into(), None),
        };
        if let Some(reason) = explain(&error) {
            self.failures.record(&peer.to_string(), &reason);
        }
        linger(rejected?).await;
        None
    }
}

fn configure(settings: &ServerTlsSettings) -> Result<Loaded<Arc<ServerConfig>>, String> {
    let pair = settings.key_pair.load()?;
    let mut expiries =
        Vec::from_iter(Expiry::of("certificate", &settings.key_pair.certificate, &pair.chain));
    let builder = ServerConfig::builder_with_provider(Arc::new(crate::provider()))
        .with_safe_default_protocol_versions()
        .expect("ring supports the default protocol versions");
    let builder = match &settings.client_auth {
        None => builder.with_no_client_auth(),
        Some(ClientAuth { ca, .. }) => {
            let trust = Trust::load(ca)?;
            expiries.extend(Expiry::of("ca", ca, &trust.certificates));
            builder.with_client_cert_verifier(Arc::new(Verifier::optional_client(trust)))
        }
    };
    let mut config = builder.with_cert_resolver(Arc::new(SingleCertAndKey::from(pair.key)));
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    if settings.client_auth.is_some() {
        disable_resumption(&mut config);
    }
    Ok(Loaded { config: Arc::new(config), expiries })
}

/// A resumed session would skip the verification of a certificate that has since expired.
pub(crate) fn disable_resumption(config: &mut ServerConfig) {
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 0;
}
