//! Failures of TLS, authentication and authorization.

use skep_http::tls::Problem;

/// Why a client has no access, from [`Error::access_problem`](crate::Error::access_problem).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum AccessProblem {
    /// Credentials are missing, wrong or expired.
    Unauthenticated,
    /// The caller lacks a permission or a tenant membership.
    PermissionDenied,
    /// No token could be obtained.
    NoToken,
    /// The client uses TLS, and the server does not.
    TlsNotOffered,
    /// The server ended the first plaintext connection without a response, as a TLS server does.
    TlsMaybeRequired,
    /// The server's certificate is untrusted, expired or for another name.
    ServerCertificate,
    /// The server rejected the client certificate or its absence, or ended the first TLS connection without a response.
    ClientCertificate,
}

impl AccessProblem {
    pub(crate) fn advice(self) -> &'static str {
        match self {
            Self::Unauthenticated => {
                "Give valid credentials: a username and password, a bearer token, or an OAuth client."
            }
            Self::PermissionDenied => {
                "Use an account that has this permission, or request the permission."
            }
            Self::NoToken => "Nothing was sent. Check the token URL, the client ID and the secret.",
            Self::TlsNotOffered => "Connect without TLS, or enable TLS on the server.",
            Self::TlsMaybeRequired => {
                "If the server requires TLS, use a grpcs:// address. Otherwise the command may or may \
                 not have been accepted."
            }
            Self::ServerCertificate => {
                "Set the CA file and the server name to match the server's certificate, or renew it."
            }
            Self::ClientCertificate => {
                "If the server requires a client certificate, give one from a CA that it trusts. \
                 Otherwise the command may or may not have been accepted."
            }
        }
    }
}

impl From<Problem> for AccessProblem {
    fn from(problem: Problem) -> Self {
        match problem {
            Problem::NotOffered => Self::TlsNotOffered,
            Problem::MaybeRequired => Self::TlsMaybeRequired,
            Problem::ServerCertificate => Self::ServerCertificate,
            Problem::ClientCertificate => Self::ClientCertificate,
        }
    }
}
