//! TLS settings of a connection.

use std::path::PathBuf;

use skep_http::tls::{Identity, Roots};

/// TLS settings. The default trusts the system's root certificates. Files are PEM, and are read for each new
/// connection, so they can be rotated.
#[derive(Clone, Debug, Default)]
pub struct Tls(pub(crate) skep_http::tls::Tls);

impl Tls {
    /// Trusts only the certificates in this file. It may be the server's own self-signed certificate.
    #[must_use]
    pub fn with_ca_file(mut self, file: impl Into<PathBuf>) -> Self {
        self.0.roots = Roots::File(file.into());
        self
    }

    /// Presents this certificate chain and unencrypted private key (mutual TLS).
    #[must_use]
    pub fn with_client_certificate(
        mut self,
        certificate: impl Into<PathBuf>,
        key: impl Into<PathBuf>,
    ) -> Self {
        self.0.identity = Some(Identity { certificate: certificate.into(), key: key.into() });
        self
    }

    /// Expects this name in the server's certificate, instead of the host of the address.
    #[must_use]
    pub fn with_server_name(mut self, name: impl Into<String>) -> Self {
        self.0.server_name = Some(name.into());
        self
    }
}

impl From<skep_http::tls::Tls> for Tls {
    fn from(tls: skep_http::tls::Tls) -> Self {
        Self(tls)
    }
}
