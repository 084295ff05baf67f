//! The TLS configuration of every outbound connection.
//!
//! The verifier is our own, around rustls's checks: the stock verifiers load their roots once, so a renewed CA file would
//! need a restart, and cannot skip the host name as libpq's `verify-ca` does.

use std::path::PathBuf;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{Resumption, verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{
    WebPkiSupportedAlgorithms, ring, verify_tls12_signature, verify_tls13_signature,
};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};
use skep_env::rfc3339;

use crate::error::causes;

/// The trusted certificate authorities. They are loaded for each handshake.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Roots {
    /// The system's trust store, or `SSL_CERT_FILE` and `SSL_CERT_DIR`.
    #[default]
    System,
    /// A PEM file.
    File(PathBuf),
}

impl Roots {
    /// Loads the certificates.
    ///
    /// # Errors
    /// When there are none.
    pub fn load(&self) -> Result<RootCertStore, String> {
        let found = match self {
            Self::System => rustls_native_certs::load_native_certs(),
            Self::File(file) => rustls_native_certs::load_certs_from_paths(Some(file), None),
        };
        let mut store = RootCertStore::empty();
        store.add_parsable_certificates(found.certs);
        if !store.is_empty() {
            return Ok(store);
        }
        let cause = found.errors.first().map(|error| format!(" ({error})")).unwrap_or_default();
        Err(format!("no CA certificates found{cause}; {}", self.advice()))
    }

    fn advice(&self) -> String {
        match self {
            Self::System => {
                "set SSL_CERT_FILE, or an exporter's ca-file, to the CA certificate".to_owned()
            }
            Self::File(file) => {
                format!("{} must contain the CA certificate in PEM format", file.display())
            }
        }
    }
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
}

impl Tls {
    /// The configuration for rustls: TLS 1.2 and 1.3, without ALPN or a client certificate.
    #[must_use]
    pub fn client_config(&self) -> ClientConfig {
        let provider = ring::default_provider();
        let algorithms = provider.signature_verification_algorithms;
        let mut config = ClientConfig::builder_with_provider(Arc::new(provider))
            .with_safe_default_protocol_versions()
            .expect("ring supports the default protocol versions")
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(Verifier { tls: self.clone(), algorithms }))
            .with_no_client_auth();
        // A resumed session would skip the verification against the current roots.
        config.resumption = Resumption::disabled();
        config
    }

    /// The cause and remedy of a failed handshake with `host`; `None` when the error is not about TLS.
    #[must_use]
    pub fn explain(&self, error: &(dyn std::error::Error + 'static), host: &str) -> Option<String> {
        let problem = match causes(error).find_map(|cause| cause.downcast_ref::<Error>())? {
            Error::InvalidCertificate(problem) => problem,
            Error::InvalidMessage(_) => {
                return Some(format!("{host} does not use TLS on this port"));
            }
            Error::General(message) => return Some(message.clone()),
            _ => return None,
        };
        let problem = match problem {
            CertificateError::UnknownIssuer => {
                format!("has an unknown issuer; {}", self.roots.advice())
            }
            CertificateError::ExpiredContext { not_after, .. } => {
                let seconds = i64::try_from(not_after.as_secs()).unwrap_or(i64::MAX);
                format!("expired at {}; renew it", rfc3339(seconds.saturating_mul(1_000)))
            }
            // rustls has no variant for this error of webpki.
            other if other.to_string().contains("CaUsedAsEndEntity") => {
                "is a CA certificate; issue a server certificate with CA:FALSE".to_owned()
            }
            other => format!("is invalid: {other}"),
        };
        Some(format!("the certificate of {host} {problem}"))
    }
}

#[derive(Debug)]
struct Verifier {
    tls: Tls,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if self.tls.verification != Verification::None {
            let certificate = ParsedCertificate::try_from(end_entity)?;
            let (roots, all) =
                (self.tls.roots.load().map_err(Error::General)?, self.algorithms.all);
            verify_server_cert_signed_by_trust_anchor(
                &certificate,
                &roots,
                intermediates,
                now,
                all,
            )?;
            if self.tls.verification == Verification::Full {
                verify_server_name(&certificate, server_name)?;
            }
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
