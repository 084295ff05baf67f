//! CA certificates and client certificates. Their files are read for each handshake, so they can be rotated.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::client::ResolvesClientCert;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use rustls::{RootCertStore, SignatureScheme};

/// The trusted certificate authorities. Files are loaded for each handshake.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Roots {
    /// The system's trust store, or `SSL_CERT_FILE` and `SSL_CERT_DIR`.
    #[default]
    System,
    /// A PEM file.
    File(PathBuf),
    /// The system's trust store and a PEM file.
    SystemAndFile(PathBuf),
    /// Certificates in memory, for a client with many handshakes.
    Loaded(Arc<LoadedRoots>),
}

/// Parsed CA certificates.
#[derive(Clone, Debug)]
pub struct LoadedRoots {
    pub(super) store: RootCertStore,
    pub(super) certificates: Vec<CertificateDer<'static>>,
    advice: &'static str,
}

impl PartialEq for LoadedRoots {
    fn eq(&self, other: &Self) -> bool {
        self.certificates == other.certificates
    }
}

impl Eq for LoadedRoots {}

impl LoadedRoots {
    fn new(certificates: Vec<CertificateDer<'static>>, advice: &'static str) -> Arc<Self> {
        let mut store = RootCertStore::empty();
        store.add_parsable_certificates(certificates.iter().map(|it| it.as_ref().into()));
        Arc::new(Self { store, certificates, advice })
    }
}

impl Roots {
    /// These roots as they are now, and those of a PEM text. `advice` is the remedy for an untrusted server.
    #[must_use]
    pub fn loaded(&self, pem: &str, advice: &'static str) -> Self {
        let mut certificates =
            self.load_with_certificates().map(|it| it.certificates.clone()).unwrap_or_default();
        certificates.extend(CertificateDer::pem_slice_iter(pem.as_bytes()).flatten());
        Self::Loaded(LoadedRoots::new(certificates, advice))
    }

    /// Loads the certificates.
    ///
    /// # Errors
    /// When there are none.
    pub fn load(&self) -> Result<RootCertStore, String> {
        self.load_with_certificates().map(|it| it.store.clone())
    }

    pub(super) fn load_with_certificates(&self) -> Result<Arc<LoadedRoots>, String> {
        if let Self::Loaded(loaded) = self {
            return Ok(loaded.clone());
        }
        let (mut certificates, mut cause) = (Vec::new(), None);
        if let Self::System | Self::SystemAndFile(_) = self {
            let found = rustls_native_certs::load_native_certs();
            (certificates, cause) = (found.certs, found.errors.first().map(ToString::to_string));
        }
        if let Self::File(file) | Self::SystemAndFile(file) = self {
            match read_certificates(file) {
                Ok(found) => certificates.extend(found),
                Err(error) => cause = Some(error),
            }
        }
        let loaded = LoadedRoots::new(certificates, "");
        if !loaded.store.is_empty() {
            return Ok(loaded);
        }
        let cause = cause.map(|cause| format!(" ({cause})")).unwrap_or_default();
        Err(format!("no CA certificates found{cause}; {}", self.advice()))
    }

    pub(super) fn advice(&self) -> String {
        match self {
            Self::Loaded(loaded) => loaded.advice.to_owned(),
            Self::System => {
                "set SSL_CERT_FILE, an exporter's ca-file or a client's CA file to the CA certificate"
                    .to_owned()
            }
            Self::File(file) | Self::SystemAndFile(file) => {
                format!("{} must contain the CA certificate in PEM format", file.display())
            }
        }
    }
}

/// A client certificate. It is loaded for each handshake.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// A PEM file with the certificate, followed by its intermediates.
    pub certificate: PathBuf,
    /// A PEM file with the unencrypted private key.
    pub key: PathBuf,
}

impl Identity {
    pub(super) fn load(&self) -> Result<CertifiedKey, String> {
        let (certificate_file, key_file) = (self.certificate.display(), self.key.display());
        let chain = read_certificates(&self.certificate)?;
        if chain.is_empty() {
            return Err(format!(
                "{certificate_file} must contain the client certificate in PEM format"
            ));
        }
        // The parser's error may quote the file.
        let key =
            PrivateKeyDer::from_pem_slice(read_text(&self.key)?.as_bytes()).map_err(|_| {
                format!("{key_file} must contain an unencrypted private key in PEM format")
            })?;
        CertifiedKey::from_der(chain, key, &super::provider()).map_err(|error| {
            format!(
                "{key_file} is not a usable key for the certificate {certificate_file}: {error}"
            )
        })
    }
}

/// A client certificate and its unencrypted key, from PEM texts; `None` unless they are valid and match.
#[must_use]
pub fn client_key(certificate: &str, key: &str) -> Option<Arc<CertifiedKey>> {
    let chain = CertificateDer::pem_slice_iter(certificate.as_bytes()).flatten().collect();
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).ok()?;
    CertifiedKey::from_der(chain, key, &super::provider()).ok().map(Arc::new)
}

impl ResolvesClientCert for Identity {
    fn resolve(&self, _issuers: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        // Without a certificate the server decides; `Tls::diagnose` then reports the file.
        self.load().ok().map(Arc::new)
    }

    fn has_certs(&self) -> bool {
        true
    }
}

/// Skips malformed sections, as the system's trust store does.
fn read_certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    Ok(CertificateDer::pem_slice_iter(read_text(file)?.as_bytes()).flatten().collect())
}

fn read_text(file: &Path) -> Result<String, String> {
    let bytes =
        std::fs::read(file).map_err(|error| format!("cannot read {}: {error}", file.display()))?;
    // PEM is ASCII, but the comments around it can be in any encoding.
    Ok(skep_text::plain(&bytes).unwrap_or_else(|_| String::from_utf8_lossy(&bytes)).into_owned())
}
