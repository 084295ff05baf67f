//! Remedies for failures of TLS, authentication and authorization, in terms of the command line.

use serde_json::Value;
use skep_client::AccessProblem;

use crate::failure::Failure;

/// The remedy; `None` for a problem that has no flag.
pub fn advice(problem: AccessProblem) -> Option<&'static str> {
    Some(match problem {
        AccessProblem::Unauthenticated => {
            "Give valid credentials: --username with SKEP_PASSWORD, --token-file, or --client-id with \
             --token-url and SKEP_CLIENT_SECRET. If a token is rejected, check its expiry and --audience."
        }
        AccessProblem::PermissionDenied => {
            "Check --tenant, and ask an administrator for the permission or the tenant membership."
        }
        AccessProblem::NoToken => {
            "Nothing was sent. Check --token-url, --client-id and the secret, or --token-file, and \
             that the identity provider is up."
        }
        AccessProblem::TlsNotOffered => {
            "Write grpc:// or http:// in front of the address, or enable TLS on the server."
        }
        AccessProblem::TlsMaybeRequired => {
            "If the server requires TLS, add --tls, or use a grpcs:// or https:// address. Otherwise \
             the command may or may not have been accepted."
        }
        AccessProblem::ServerCertificate => {
            "Give the server's CA with --ca-cert, and the name in its certificate with --server-name \
             if that is not the host. An expired certificate must be renewed on the server."
        }
        AccessProblem::ClientCertificate => {
            "If the server requires a client certificate, give one from a CA that it trusts with \
             --client-cert and --client-key. Otherwise the command may or may not have been accepted."
        }
        _ => return None,
    })
}

/// The failure, with the exit code that the same problem has over gRPC.
pub(crate) fn failure(problem: AccessProblem, message: String) -> Failure {
    let is_denial =
        matches!(problem, AccessProblem::Unauthenticated | AccessProblem::PermissionDenied);
    Failure::guided(if is_denial { 3 } else { 7 }, message, advice(problem).unwrap_or_default())
}

/// Fails for an HTTP response with status 401 or 403.
pub fn check(status: u16, body: &str) -> Result<(), Failure> {
    let (problem, fallback) = match status {
        401 => (AccessProblem::Unauthenticated, "the server requires valid credentials (401)"),
        403 => (AccessProblem::PermissionDenied, "the server denied the request (403)"),
        _ => return Ok(()),
    };
    let json: Value = serde_json::from_str(body).unwrap_or_default();
    Err(failure(problem, json["detail"].as_str().unwrap_or(fallback).to_owned()))
}

impl Failure {
    /// Whether this is the cause, over gRPC or HTTP.
    pub fn is(&self, problem: AccessProblem) -> bool {
        advice(problem) == Some(self.advice())
    }

    /// Whether only other settings can help, so that waiting for the cluster is useless.
    pub fn is_access_error(&self) -> bool {
        use AccessProblem::{
            NoToken, PermissionDenied, ServerCertificate, TlsNotOffered, Unauthenticated,
        };
        let permanent = [Unauthenticated, PermissionDenied, ServerCertificate, TlsNotOffered];
        permanent.into_iter().any(|problem| self.is(problem))
            || (self.is(NoToken) && self.exit_code() == 3)
    }
}
