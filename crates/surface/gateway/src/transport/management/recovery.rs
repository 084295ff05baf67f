//! The recovery token: break-glass access for repairing a cluster whose identity data is unavailable.
//!
//! The token is accepted only while nobody can be authorized, and only for operations that neither show process data
//! nor purge it.

use axum::extract::Request;
use skep_protocol::Caller;
use subtle::ConstantTimeEq;

use super::Management;
use crate::error::{ErrorKind, GatewayError, Result};
use crate::service::Operation;
use crate::service::access::{Flag, Peer};

/// A header of its own, because `Authorization` belongs to the login.
pub(super) const HEADER: &str = "skep-recovery-token";

/// Whether the request may skip authorization. A token that is not accepted is an error.
pub(super) fn admits(
    management: &Management,
    operation: Operation,
    request: &Request,
) -> Result<bool> {
    let Some(given) = request.headers().get(HEADER) else { return Ok(false) };
    let peer = request.extensions().get::<Peer>().map(|it| it.address);
    let (address, caller) = (peer.map(|it| it.to_string()), Caller::authenticated("", false, peer));
    let token = management.inner.recovery_token.get();
    if !token.is_some_and(|token| given.as_bytes().ct_eq(token.as_bytes()).into()) {
        // Anybody can send one, so it is a failed login: throttled, and without a path that would make each distinct.
        let cause = "wrong-recovery-token";
        let reason = "Expected the token of this node's --recovery-token-file";
        if let Some(suppressed) = management.inner.wrong_tokens.admit(cause) {
            tracing::warn!(address, cause, suppressed, "authentication failed: {reason}");
        }
        management.gateway().audit(&caller, "login", "recovery", Some(cause));
        return Err(GatewayError::new(ErrorKind::Unauthenticated, reason));
    }
    let denial = if !management.gateway().is_identity_unavailable() {
        Some("The recovery token is valid only while the identity data is unavailable; log in")
    } else if !operation.has(Flag::Repair) {
        Some(
            "The recovery token allows only status, cluster changes, partition control and log levels",
        )
    } else {
        None
    };
    let (method, path) = (request.method().as_str(), request.uri().path());
    tracing::warn!(
        method,
        path,
        address,
        is_accepted = denial.is_none(),
        "request with a recovery token"
    );
    management.gateway().audit(&caller, "use_recovery_token", &format!("{method} {path}"), denial);
    denial.map_or(Ok(true), |reason| Err(GatewayError::forbidden(reason)))
}
