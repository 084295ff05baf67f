//! Login events, and the rate-limited log of rejections.

use std::collections::HashMap;
use std::net::IpAddr;

use parking_lot::Mutex;
use skep_protocol::Caller;
use tokio::time::Instant;

use super::Authenticator;
use crate::error::{ErrorKind, GatewayError};
use crate::limits::LOGIN_LOG_INTERVAL;
use crate::service::access::Principal;

/// How a caller presented its credentials.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Method {
    /// A password in the `Authorization` header.
    Basic,
    /// An access token in the `Authorization` header.
    Bearer,
    /// A TLS client certificate.
    Certificate,
    /// A password at `POST /login`, for a session.
    Form,
    /// The OIDC authorization code flow, for a session.
    Oidc,
}

/// The method and the source of a login.
#[derive(Clone, Copy)]
pub(crate) struct Attempt {
    pub(crate) method: Method,
    pub(crate) address: Option<IpAddr>,
}

#[derive(Clone, Copy)]
pub(crate) enum Outcome<'a> {
    /// Credentials were verified. Requests that repeat them are not logins.
    Success,
    Failure(&'a Rejection),
    Logout,
}

/// Why credentials were not accepted. No field quotes a password, a token or a claim's value.
#[derive(Clone, Debug)]
pub(crate) struct Rejection {
    /// A stable name of the cause, such as `wrong-audience`.
    pub(crate) cause: &'static str,
    /// The response to the caller.
    pub(crate) error: GatewayError,
    /// What the settings expect; only for the log.
    pub(crate) advice: String,
}

impl Rejection {
    /// The credentials are wrong.
    pub(super) fn new(cause: &'static str, message: impl Into<String>) -> Self {
        let error = GatewayError::new(ErrorKind::Unauthenticated, message);
        Self { cause, error, advice: String::new() }
    }

    /// The credentials cannot be checked now.
    pub(super) fn unavailable(cause: &'static str, message: &str) -> Self {
        let message = format!("{message}; retry with backoff");
        let error = GatewayError::unavailable(message);
        Self { cause, error, advice: String::new() }
    }

    pub(super) fn advising(self, advice: impl Into<String>) -> Self {
        Self { advice: advice.into(), ..self }
    }

    pub(super) fn is_temporary(&self) -> bool {
        self.error.kind != ErrorKind::Unauthenticated
    }
}

impl From<GatewayError> for Rejection {
    fn from(error: GatewayError) -> Self {
        Self { cause: "unavailable", error, advice: String::new() }
    }
}

impl Authenticator {
    /// Receives every login, failed login and logout. `who` is absent unless the name is known to be a principal's:
    /// an unknown username may be a password in the wrong field, and an unverified token can claim any name.
    fn record(&self, who: Option<&Principal>, attempt: Attempt, outcome: Outcome<'_>) {
        let Attempt { method, address } = attempt;
        let (name, is_client) = who.map_or(("", false), |it| (it.id.as_str(), it.is_client));
        let (action, failure) = match outcome {
            Outcome::Success => ("login", None),
            Outcome::Failure(rejection) => ("login", Some(rejection.cause)),
            Outcome::Logout => ("logout", None),
        };
        let caller = Caller::authenticated(name, is_client, address);
        self.0.gateway.audit(&caller, action, &format!("{method:?}").to_lowercase(), failure);

        let who = who.map(|principal| principal.id.as_str());
        let address = address.map(tracing::field::display);
        match outcome {
            Outcome::Success if matches!(method, Method::Form | Method::Oidc) => {
                tracing::info!(who, ?method, address, "logged in");
            }
            Outcome::Success => tracing::debug!(who, ?method, address, "authenticated"),
            Outcome::Logout => tracing::info!(who, ?method, address, "logged out"),
            Outcome::Failure(Rejection { cause, error, advice }) => {
                let Some(suppressed) = self.0.log_limit.admit(cause) else { return };
                let separator = if advice.is_empty() { "" } else { ". " };
                tracing::warn!(
                    who,
                    ?method,
                    address,
                    cause,
                    suppressed,
                    "authentication failed: {error}{separator}{advice}"
                );
            }
        }
    }

    pub(super) fn succeed(&self, who: &Principal, attempt: Attempt) {
        self.record(Some(who), attempt, Outcome::Success);
        // A token without a name may be that of a service.
        let has_name = who.claims.as_ref().is_some_and(|it| it["name"].is_string());
        if has_name || attempt.method == Method::Oidc {
            self.0.gateway.remember_person(who);
        }
    }

    /// Records a failure, and returns the error for the caller.
    pub(super) fn fail(
        &self,
        who: Option<&Principal>,
        attempt: Attempt,
        rejection: Rejection,
    ) -> GatewayError {
        self.record(who, attempt, Outcome::Failure(&rejection));
        rejection.error
    }

    pub(super) fn record_logout(&self, who: &Principal, attempt: Attempt) {
        self.record(Some(who), attempt, Outcome::Logout);
    }
}

/// Allows one log line per cause and [`LOGIN_LOG_INTERVAL`].
#[derive(Default)]
pub(crate) struct LogLimit(Mutex<HashMap<&'static str, (Instant, u64)>>);

impl LogLimit {
    /// The number of lines suppressed since the last one; `None` if this one is suppressed too.
    pub(crate) fn admit(&self, cause: &'static str) -> Option<u64> {
        let now = Instant::now();
        let mut causes = self.0.lock();
        let (next, suppressed) = causes.entry(cause).or_insert((now, 0));
        if now < *next {
            *suppressed += 1;
            return None;
        }
        *next = now + LOGIN_LOG_INTERVAL;
        Some(std::mem::take(suppressed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn each_cause_has_its_own_rate_and_counts_what_it_suppressed() {
        let limit = LogLimit::default();
        let admitted = ["a", "a", "b", "a"].map(|cause| limit.admit(cause));
        assert_eq!(admitted, [Some(0), None, Some(0), None]);
        tokio::time::advance(LOGIN_LOG_INTERVAL).await;
        assert_eq!(limit.admit("a"), Some(2));
    }
}
