//! Verifies a peer's certificate against a CA file.
//!
//! Chains and signatures are checked by rustls. Its stock verifiers are not used directly because they reject a
//! self-signed CA certificate as the peer's own, which is what `openssl req -x509` creates.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, OtherError, RootCertStore,
    SignatureScheme,
};

use crate::pem::{self, Certificate};

/// An extended key usage. A certificate without that extension has all.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Usage {
    Server,
    Client,
}

/// The certificates that a peer has presented.
#[derive(Clone, Copy)]
pub(crate) struct Chain<'a> {
    pub(crate) leaf: &'a Certificate,
    pub(crate) intermediates: &'a [CertificateDer<'a>],
    pub(crate) now: UnixTime,
}

/// A CA file. Its CA certificates are trust anchors, and each of its certificates is also trusted as a peer's own.
pub(crate) struct Trust {
    file: PathBuf,
    pub(crate) certificates: Vec<Certificate>,
    roots: Arc<RootCertStore>,
    /// `None` without a CA certificate.
    clients: Option<Arc<dyn ClientCertVerifier>>,
}

impl Trust {
    pub(crate) fn load(file: &Path) -> Result<Self, String> {
        let certificates = pem::certificates(file)?;
        let mut roots = RootCertStore::empty();
        for ca in certificates.iter().filter(|it| it.is_ca) {
            roots.add(ca.der.clone()).map_err(|error| {
                format!("{} has an unsupported CA ({}): {error}", file.display(), ca.subject)
            })?;
        }
        let (roots, provider) = (Arc::new(roots), Arc::new(crate::provider()));
        let clients = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider).build();
        Ok(Self { file: file.to_owned(), certificates, roots, clients: clients.ok() })
    }

    /// Whether this very certificate is in the file.
    pub(crate) fn pins(&self, certificate: &Certificate) -> bool {
        self.certificates.iter().any(|it| it.der == certificate.der)
    }

    /// The error continues a sentence about the certificate.
    pub(crate) fn verify(&self, chain: Chain<'_>, usage: Usage) -> Result<(), String> {
        let Chain { leaf, intermediates, now } = chain;
        leaf.check_validity(now)?;
        if self.pins(leaf) {
            return Ok(());
        }
        let verified = match (&self.clients, usage) {
            (None, _) => Err(CertificateError::UnknownIssuer.into()),
            (Some(clients), Usage::Client) => {
                clients.verify_client_cert(&leaf.der, intermediates, now).map(drop)
            }
            (Some(_), Usage::Server) => ParsedCertificate::try_from(&leaf.der).and_then(|parsed| {
                let (roots, all) = (&self.roots, algorithms().all);
                verify_server_cert_signed_by_trust_anchor(&parsed, roots, intermediates, now, all)
            }),
        };
        verified.map_err(|error| self.explain(leaf, usage, &error))
    }

    fn explain(&self, leaf: &Certificate, usage: Usage, error: &Error) -> String {
        use CertificateError::{
            BadSignature, ExpiredContext, InvalidPurpose, InvalidPurposeContext, UnknownIssuer,
        };
        let file = self.file.display();
        match error {
            _ if leaf.is_ca => format!(
                "is a CA certificate that is not in {file}; add it there, or issue one with CA:FALSE"
            ),
            Error::InvalidCertificate(UnknownIssuer | BadSignature) => format!(
                "is issued by '{}', which is not a CA in {file}; add that CA there, or use a certificate of one \
                 that is",
                leaf.issuer
            ),
            Error::InvalidCertificate(InvalidPurpose | InvalidPurposeContext { .. }) => {
                let usage = match usage {
                    Usage::Server => "serverAuth",
                    Usage::Client => "clientAuth",
                };
                format!("lacks the extended key usage {usage}; use one that has it")
            }
            Error::InvalidCertificate(ExpiredContext { .. }) => {
                "has an expired intermediate CA; renew its chain".to_owned()
            }
            other => format!("is invalid: {other}"),
        }
    }
}

fn algorithms() -> WebPkiSupportedAlgorithms {
    crate::provider().signature_verification_algorithms
}

type Policy = dyn Fn(Chain<'_>) -> Result<(), String> + Send + Sync;

/// Applies a policy to the peer's certificate, on either side of a handshake.
pub(crate) struct Verifier {
    policy: Box<Policy>,
    is_mandatory: bool,
    hints: Vec<DistinguishedName>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Verifier {
    /// Demands a certificate that the policy accepts.
    pub(crate) fn new(
        policy: impl Fn(Chain<'_>) -> Result<(), String> + Send + Sync + 'static,
    ) -> Self {
        let policy = Box::new(policy);
        Self { policy, is_mandatory: true, hints: Vec::new(), algorithms: algorithms() }
    }

    /// Accepts a client without a certificate, or with one of these CAs.
    pub(crate) fn optional_client(trust: Trust) -> Self {
        let hints = trust.certificates.iter().map(|it| it.authority.clone().into()).collect();
        let verifier = Self::new(move |chain| trust.verify(chain, Usage::Client));
        Self { is_mandatory: false, hints, ..verifier }
    }

    fn verify(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), Error> {
        let parsed = Certificate::parse(leaf).filter(|parsed| parsed.der[..] == leaf[..]);
        let leaf = parsed.ok_or(CertificateError::BadEncoding)?;
        (self.policy)(Chain { leaf: &leaf, intermediates, now }).map_err(|problem| {
            let message = format!("the peer's certificate '{}' {problem}", leaf.subject);
            let error = Box::<dyn std::error::Error + Send + Sync>::from(message);
            CertificateError::Other(OtherError(error.into())).into()
        })
    }
}

impl fmt::Debug for Verifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Verifier").finish_non_exhaustive()
    }
}

/// The methods that both verifier traits have: they check that the peer owns the certificate's key.
macro_rules! signature_methods {
    () => {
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
    };
}

impl ClientCertVerifier for Verifier {
    fn client_auth_mandatory(&self) -> bool {
        self.is_mandatory
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &self.hints
    }

    fn verify_client_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.verify(leaf, intermediates, now).map(|()| ClientCertVerified::assertion())
    }

    signature_methods!();
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.verify(leaf, intermediates, now).map(|()| ServerCertVerified::assertion())
    }

    signature_methods!();
}
