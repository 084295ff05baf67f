//! Verification of server certificates.
//!
//! The verifier is our own, around rustls's checks. The stock verifiers load their roots once, so a renewed CA file would
//! need a restart. They cannot skip the host name as libpq's `verify-ca` does. And they reject what `openssl req -x509`
//! creates: a certificate that is its own CA, often with only a common name.

use std::time::Duration;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};
use x509_parser::certificate::X509Certificate;
use x509_parser::time::ASN1Time;

use super::{Tls, Verification};

#[derive(Debug)]
pub(super) struct Verifier {
    pub(super) tls: Tls,
    pub(super) algorithms: WebPkiSupportedAlgorithms,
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
        if self.tls.verification == Verification::None {
            return Ok(ServerCertVerified::assertion());
        }
        let certificate = ParsedCertificate::try_from(end_entity)?;
        let roots = self.tls.roots.load_with_certificates().map_err(Error::General)?;
        let pinned = if roots.certificates.iter().any(|it| it.as_ref() == end_entity.as_ref()) {
            Some(verify_pinned(end_entity, now)?)
        } else {
            let all = self.algorithms.all;
            verify_server_cert_signed_by_trust_anchor(
                &certificate,
                &roots.store,
                intermediates,
                now,
                all,
            )?;
            None
        };
        if self.tls.verification == Verification::Full {
            let name = self.tls.server_name.as_deref().map(super::server_name);
            let name = name.transpose().map_err(Error::General)?;
            let name = name.as_ref().unwrap_or(server_name);
            if !pinned.is_some_and(|pinned| has_only_common_name(&pinned, &name.to_str())) {
                verify_server_name(&certificate, name)?;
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

/// A certificate that is itself in the trust store needs no chain, but must be within its validity period.
fn verify_pinned(der: &[u8], time: UnixTime) -> Result<X509Certificate<'_>, CertificateError> {
    let (_, certificate) =
        x509_parser::parse_x509_certificate(der).map_err(|_| CertificateError::BadEncoding)?;
    let unix = |time: ASN1Time| {
        UnixTime::since_unix_epoch(Duration::from_secs(time.timestamp().try_into().unwrap_or(0)))
    };
    let validity = certificate.validity();
    let (not_before, not_after) = (unix(validity.not_before), unix(validity.not_after));
    if time < not_before {
        return Err(CertificateError::NotValidYetContext { time, not_before });
    }
    if time > not_after {
        return Err(CertificateError::ExpiredContext { time, not_after });
    }
    Ok(certificate)
}

/// As in OpenSSL, the common name counts only without subject alternative names.
fn has_only_common_name(certificate: &X509Certificate<'_>, name: &str) -> bool {
    let mut common_names = certificate.subject().iter_common_name();
    matches!(certificate.subject_alternative_name(), Ok(None))
        && common_names.any(|it| it.as_str().is_ok_and(|it| it.eq_ignore_ascii_case(name)))
}
