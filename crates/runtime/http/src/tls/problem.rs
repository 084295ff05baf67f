//! Causes and remedies of failed TLS connections.

use rustls::{CertificateError, Error};
use skep_env::rfc3339;

use super::Tls;
use crate::error::causes;

/// Why a connection failed, where TLS is the cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Problem {
    /// The client uses TLS, and the server does not.
    NotOffered,
    /// The server ended a new plaintext connection, as a TLS server does.
    MaybeRequired,
    /// The server's certificate is untrusted, expired or for another name.
    ServerCertificate,
    /// The server requires a client certificate, or rejected it.
    ClientCertificate,
}

/// Alerts that a server sends about a client certificate.
const CLIENT_CERTIFICATE_ALERTS: [&str; 8] = [
    "CertificateRequired",
    "BadCertificate",
    "UnknownCA",
    "CertificateExpired",
    "CertificateRevoked",
    "CertificateUnknown",
    "UnsupportedCertificate",
    "DecryptError",
];

impl Tls {
    /// The cause and remedy of a failed handshake with `host`; `None` when the error is not about TLS.
    #[must_use]
    pub fn explain(&self, error: &(dyn std::error::Error + 'static), host: &str) -> Option<String> {
        self.diagnose(error, host).map(|(_, message)| message)
    }

    /// Like [`Tls::explain`], with the class of the problem.
    #[must_use]
    pub fn diagnose(
        &self,
        error: &(dyn std::error::Error + 'static),
        host: &str,
    ) -> Option<(Problem, String)> {
        if let Some(alert) = client_certificate_alert(error) {
            let message = match self.identity.as_ref().map(|identity| identity.load()) {
                None => format!("{host} requires a client certificate"),
                Some(Err(unusable)) => unusable,
                Some(Ok(_)) => format!("{host} rejected the client certificate ({alert})"),
            };
            return Some((Problem::ClientCertificate, message));
        }
        let message = match causes(error).find_map(|cause| cause.downcast_ref::<Error>())? {
            Error::InvalidCertificate(problem) => {
                format!("the certificate of {host} {}", self.describe(problem))
            }
            Error::InvalidMessage(_) => {
                let message = format!("{host} does not use TLS on this port");
                return Some((Problem::NotOffered, message));
            }
            Error::General(message) => message.clone(),
            _ => return None,
        };
        Some((Problem::ServerCertificate, message))
    }

    fn describe(&self, problem: &CertificateError) -> String {
        match problem {
            // A CA of the same name with another key fails the signature check.
            CertificateError::UnknownIssuer | CertificateError::BadSignature => {
                format!("has an unknown issuer; {}", self.roots.advice())
            }
            CertificateError::ExpiredContext { not_after, .. } => {
                let seconds = i64::try_from(not_after.as_secs()).unwrap_or(i64::MAX);
                format!("expired at {}; renew it", rfc3339(seconds.saturating_mul(1_000)))
            }
            // rustls has no variant for this error of webpki.
            other if other.to_string().contains("CaUsedAsEndEntity") => {
                "is a CA certificate that is not trusted; use that certificate as the CA file, or \
                 issue a server certificate with CA:FALSE"
                    .to_owned()
            }
            other => format!("is invalid: {other}"),
        }
    }
}

/// In TLS 1.3 the alert arrives after the handshake, and HTTP/2 keeps only the text of an I/O error.
fn client_certificate_alert(error: &(dyn std::error::Error + 'static)) -> Option<&'static str> {
    causes(error).find_map(|cause| {
        let text = cause.to_string();
        let (_, alert) = text.split_once("received fatal alert: ")?;
        CLIENT_CERTIFICATE_ALERTS.into_iter().find(|known| alert.starts_with(known))
    })
}
