//! Failed requests.

use crate::tls::Problem;

/// Why there is no response. The message never contains credentials or a query string.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    pub(crate) kind: ErrorKind,
    pub(crate) message: String,
    pub(crate) tls_problem: Option<Problem>,
}

/// The class of an [`Error`]. Except after `Invalid` and `Connect`, the server may have processed the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// The URL or the client's configuration is invalid. Nothing was sent.
    Invalid,
    /// DNS, TCP, the proxy tunnel or TLS failed, or the connect timeout expired. Nothing was sent.
    Connect,
    /// The request's deadline or the read timeout expired.
    Timeout,
    /// The connection broke, or the response is malformed.
    Transport,
    /// A redirect is not allowed by the client's policy.
    Redirect,
    /// The response body exceeds the client's limit.
    BodyTooLarge,
}

impl Error {
    pub(crate) fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), tls_problem: None }
    }

    /// Its class.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// The cause, if it is TLS.
    #[must_use]
    pub fn tls_problem(&self) -> Option<Problem> {
        self.tls_problem
    }
}

/// The error and its causes, outermost first.
pub(crate) fn causes<'a>(
    error: &'a (dyn std::error::Error + 'static),
) -> impl Iterator<Item = &'a (dyn std::error::Error + 'static)> {
    std::iter::successors(Some(error), |error| match error.downcast_ref::<std::io::Error>() {
        // `io::Error::source` skips the error that it wraps.
        Some(error) => error.get_ref().map(|inner| inner as _),
        None => error.source(),
    })
}
