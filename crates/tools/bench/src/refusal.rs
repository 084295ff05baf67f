//! Failed calls of the generator, classified by status.

use http::{HeaderMap, StatusCode};
use percent_encoding::percent_decode;
use skep_client::AccessProblem;
use skep_terminal::access;
use skep_terminal::failure::Failure;

/// A call that did not succeed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Refusal {
    /// What it is counted as, e.g. `RESOURCE_EXHAUSTED` or `503`.
    pub code: String,
    /// The server's error message.
    pub message: String,
    /// Whether it signals backpressure.
    pub is_backpressure: bool,
}

/// Names of the gRPC status codes by number.
const CODE_NAMES: [&str; 17] = [
    "OK",
    "CANCELLED",
    "UNKNOWN",
    "INVALID_ARGUMENT",
    "DEADLINE_EXCEEDED",
    "NOT_FOUND",
    "ALREADY_EXISTS",
    "PERMISSION_DENIED",
    "RESOURCE_EXHAUSTED",
    "FAILED_PRECONDITION",
    "ABORTED",
    "OUT_OF_RANGE",
    "UNIMPLEMENTED",
    "INTERNAL",
    "UNAVAILABLE",
    "DATA_LOSS",
    "UNAUTHENTICATED",
];

impl Refusal {
    /// Looks for a gRPC status other than OK in headers or trailers.
    pub(crate) fn check(headers: &HeaderMap) -> Result<(), Self> {
        let Some(status) = headers.get("grpc-status") else { return Ok(()) };
        if status == "0" {
            return Ok(());
        }
        let number = status.to_str().ok().and_then(|text| text.parse::<usize>().ok());
        let code = number.and_then(|number| CODE_NAMES.get(number)).copied().unwrap_or("UNKNOWN");
        let message = headers.get("grpc-message").map(|text| percent_decode(text.as_bytes()));
        Err(Self {
            code: code.into(),
            message: message.map(|it| it.decode_utf8_lossy().into_owned()).unwrap_or_default(),
            is_backpressure: code == "RESOURCE_EXHAUSTED",
        })
    }

    /// An HTTP status that is no success.
    pub(crate) fn http(status: StatusCode) -> Self {
        Self {
            code: status.as_u16().to_string(),
            message: status.canonical_reason().unwrap_or_default().into(),
            is_backpressure: matches!(
                status,
                StatusCode::SERVICE_UNAVAILABLE | StatusCode::TOO_MANY_REQUESTS
            ),
        }
    }

    /// The failure of a REST request that the run depends on.
    pub(crate) fn into_failure(self, what: &str) -> Failure {
        let message = format!("{what} failed ({}): {}", self.code, self.message);
        let advice = |problem| access::advice(problem).unwrap_or_default();
        match self.code.as_str() {
            "401" => Failure::guided(3, message, advice(AccessProblem::Unauthenticated)),
            "403" => Failure::guided(3, message, advice(AccessProblem::PermissionDenied)),
            code if code.starts_with('4') => Failure::guided(
                3,
                message,
                "Check --rest-address and --tenant, or try another --workload.",
            ),
            _ => Failure::Unreachable(message),
        }
    }

    /// A connection that failed.
    pub(crate) fn connection(error: impl std::fmt::Display) -> Self {
        Self { code: "CONNECTION".into(), message: error.to_string(), is_backpressure: false }
    }
}

impl From<h2::Error> for Refusal {
    fn from(error: h2::Error) -> Self {
        Self::connection(error)
    }
}

impl From<skep_client::Error> for Refusal {
    fn from(error: skep_client::Error) -> Self {
        Self { code: "NO_TOKEN".into(), message: error.to_string(), is_backpressure: false }
    }
}

/// Whether the server rejected the credentials, over gRPC or REST.
pub(crate) fn is_unauthenticated<T>(outcome: &Result<T, Refusal>) -> bool {
    outcome.as_ref().is_err_and(|refusal| matches!(&*refusal.code, "UNAUTHENTICATED" | "401"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(status: &str, message: &str) -> HeaderMap {
        let mut headers = HeaderMap::new();
        headers.insert("grpc-status", status.parse().expect("a value"));
        headers.insert("grpc-message", message.parse().expect("a value"));
        headers
    }

    #[test]
    fn a_failed_request_has_the_advice_for_its_cause() {
        let failure =
            |status| Refusal::http(StatusCode::from_u16(status).unwrap()).into_failure("it");
        assert_eq!([401, 403, 400, 503].map(|status| failure(status).exit_code()), [3, 3, 3, 7]);
        assert!(failure(401).advice().contains("--username"));
    }

    #[test]
    fn only_status_zero_or_none_is_success() {
        assert_eq!(Refusal::check(&HeaderMap::new()), Ok(()));
        assert_eq!(Refusal::check(&headers("0", "")), Ok(()));
        let refusal = Refusal::check(&headers("8", "too%20much %e2%82%ac")).expect_err("refused");
        assert_eq!(refusal.code, "RESOURCE_EXHAUSTED");
        assert_eq!(refusal.message, "too much €");
        assert!(refusal.is_backpressure);
        assert_eq!(Refusal::check(&headers("99", "100%")).expect_err("refused").message, "100%");
    }
}
