//! TLS to a server that an authority vouches for which is trusted here. What is wrong is told with what helps.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use skep_env::rfc3339;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::{CertificateError, ClientConfig, Error, RootCertStore};

use crate::arguments::{Arguments, SettingError};

/// Whose certificates are good.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Trust {
    /// Those of this machine's authorities; SSL_CERT_FILE and SSL_CERT_DIR name others.
    #[default]
    Machine,
    /// Those of the authorities in a file.
    File(PathBuf),
}

impl Trust {
    /// Takes `ca-file` out of the settings.
    ///
    /// # Errors
    /// When nothing in the file is a certificate, or the address is not one for TLS.
    pub(crate) fn take(arguments: &mut Arguments, is_safe: bool) -> Result<Self, SettingError> {
        let read = |file: &str| {
            if !is_safe {
                return Err("url is not for TLS: https:// or sslmode=require are".to_owned());
            }
            let trust = Self::File(file.into());
            trust.roots().map(|_| trust).map_err(|error| error.to_string())
        };
        Ok(arguments.read("ca-file", read)?.unwrap_or_default())
    }

    /// Read for each connection: certificates are renewed while a server runs.
    pub(crate) fn roots(&self) -> io::Result<RootCertStore> {
        let (found, place) = match self {
            Self::Machine => (rustls_native_certs::load_native_certs(), "SSL_CERT_FILE".to_owned()),
            Self::File(file) => {
                let found = rustls_native_certs::load_certs_from_paths(Some(file), None);
                (found, file.display().to_string())
            }
        };
        let mut roots = RootCertStore::empty();
        let (added, _) = roots.add_parsable_certificates(found.certs);
        if added > 0 {
            return Ok(roots);
        }
        let reason = found.errors.first().map(|error| format!(" ({error})")).unwrap_or_default();
        Err(io::Error::other(format!(
            "there are no certificates of authorities{reason}: {place} has to be a file with some"
        )))
    }

    /// What to change when an authority is unknown.
    fn advice(&self) -> String {
        match self {
            Self::Machine => {
                "set ca-file to the certificate of its authority, or SSL_CERT_FILE".to_owned()
            }
            Self::File(file) => {
                format!("{} has to have the certificate of its authority", file.display())
            }
        }
    }

    /// Cause and remedy of a failed handshake, where they are known.
    pub(crate) fn explain(&self, error: &io::Error, host: &str) -> Option<String> {
        let whose = format!("the certificate of {host}");
        let cause = error.get_ref().and_then(|error| error.downcast_ref::<Error>());
        let told = match cause {
            Some(Error::InvalidCertificate(wrong)) => match wrong {
                CertificateError::UnknownIssuer => {
                    format!("{whose} is signed by nobody who is trusted here: {}", self.advice())
                }
                CertificateError::Expired => format!("{whose} has expired: renew it"),
                CertificateError::ExpiredContext { not_after, .. } => {
                    let end_ms = i64::try_from(not_after.as_secs()).unwrap_or(i64::MAX / 1_000);
                    format!("{whose} has expired at {}: renew it", rfc3339(end_ms * 1_000))
                }
                // It has no name of its own there.
                wrong if wrong.to_string().contains("CaUsedAsEndEntity") => format!(
                    "{whose} is that of an authority itself: make one with CA:FALSE, signed by it"
                ),
                wrong => format!("{whose} is refused: {wrong}"),
            },
            Some(Error::InvalidMessage(_)) => format!("{host} speaks no TLS there"),
            _ => return None,
        };
        Some(told)
    }
}

/// Makes a connection a safe one.
pub(crate) async fn connect<S: AsyncRead + AsyncWrite + Unpin>(
    stream: S,
    host: &str,
    trust: &Trust,
) -> io::Result<TlsStream<S>> {
    let config = ClientConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?
        .with_root_certificates(trust.roots()?)
        .with_no_client_auth();
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    let connected = TlsConnector::from(Arc::new(config)).connect(name, stream).await;
    connected.map_err(|error| match trust.explain(&error, host) {
        Some(explanation) => io::Error::new(error.kind(), explanation),
        None => error,
    })
}

#[cfg(test)]
mod tests;
