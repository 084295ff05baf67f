//! Errors of requests, with one mapping to gRPC codes and HTTP statuses.

use http::StatusCode;
use skep_protocol::{Rejection, RejectionType};
use skep_transcode::TranscodeError;
use tonic::Code;

/// The result of a request.
pub(crate) type Result<T, E = GatewayError> = std::result::Result<T, E>;

/// What kind of failure it is; decides gRPC code, HTTP status and title.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// The request itself is wrong. Sending it again cannot help.
    InvalidArgument,
    /// What it is about does not exist.
    NotFound,
    /// It exists already, and only once.
    AlreadyExists,
    /// It exists in a state that does not allow the request.
    InvalidState,
    /// The credentials are missing, wrong or expired.
    Unauthenticated,
    /// The caller may not do that.
    Forbidden,
    /// Too much at once, nothing was done: retry after a pause.
    ResourceExhausted,
    /// Nobody could take the request, or the answer was lost: retry.
    Unavailable,
    /// No answer in time; it may or may not have been done.
    DeadlineExceeded,
    /// Known, but this version cannot do it.
    Unimplemented,
    /// The engine failed; the state is unchanged.
    ProcessingError,
    /// Skep failed.
    Internal,
}

impl ErrorKind {
    /// The gRPC code, the HTTP status and the title.
    fn mapping(self) -> (Code, StatusCode, &'static str) {
        use StatusCode as Http;
        match self {
            Self::InvalidArgument => (Code::InvalidArgument, Http::BAD_REQUEST, "INVALID_ARGUMENT"),
            Self::NotFound => (Code::NotFound, Http::NOT_FOUND, "NOT_FOUND"),
            Self::AlreadyExists => (Code::AlreadyExists, Http::CONFLICT, "ALREADY_EXISTS"),
            Self::InvalidState => (Code::FailedPrecondition, Http::CONFLICT, "INVALID_STATE"),
            Self::Unauthenticated => (Code::Unauthenticated, Http::UNAUTHORIZED, "UNAUTHORIZED"),
            Self::Forbidden => (Code::PermissionDenied, Http::FORBIDDEN, "FORBIDDEN"),
            Self::ResourceExhausted => {
                (Code::ResourceExhausted, Http::SERVICE_UNAVAILABLE, "RESOURCE_EXHAUSTED")
            }
            Self::Unavailable => (Code::Unavailable, Http::SERVICE_UNAVAILABLE, "UNAVAILABLE"),
            Self::DeadlineExceeded => {
                (Code::DeadlineExceeded, Http::GATEWAY_TIMEOUT, "DEADLINE_EXCEEDED")
            }
            Self::Unimplemented => (Code::Unimplemented, Http::NOT_IMPLEMENTED, "UNIMPLEMENTED"),
            Self::ProcessingError => {
                (Code::Internal, Http::INTERNAL_SERVER_ERROR, "PROCESSING_ERROR")
            }
            Self::Internal => (Code::Internal, Http::INTERNAL_SERVER_ERROR, "INTERNAL"),
        }
    }

    /// The gRPC code.
    #[must_use]
    pub fn code(self) -> Code {
        self.mapping().0
    }

    /// The HTTP status.
    #[must_use]
    pub fn status(self) -> StatusCode {
        self.mapping().1
    }

    /// The title of the problem detail.
    #[must_use]
    pub fn title(self) -> &'static str {
        self.mapping().2
    }
}

/// A failed request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct GatewayError {
    /// Kind.
    pub kind: ErrorKind,
    /// For people: what is wrong and what to do.
    pub message: String,
    /// When several partitions were tried: what each of them said.
    pub causes: Vec<GatewayError>,
    /// The request may have changed something, or may still. Otherwise sending it again cannot do it twice.
    pub may_have_been_applied: bool,
    /// The engine rejected the command, so the log and the audit log already have this error.
    pub(crate) is_rejection: bool,
    /// The offset of the reason in `message`.
    pub(crate) reason_start: usize,
}

impl GatewayError {
    /// An error without causes.
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self {
            kind,
            message: message.into(),
            causes: Vec::new(),
            may_have_been_applied: false,
            is_rejection: false,
            reason_start: 0,
        }
    }

    /// The same error of a request whose command may have been applied.
    #[must_use]
    pub fn possibly_applied(mut self) -> Self {
        // Timeouts, and some others, say so in their own words.
        if self.kind != ErrorKind::DeadlineExceeded && !self.message.contains(" may ") {
            self.message
                .push_str("; the command may have been applied, check before sending it again");
        }
        Self { may_have_been_applied: true, ..self }
    }

    /// The request itself is wrong.
    pub fn invalid(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::InvalidArgument, message)
    }

    pub(crate) fn not_found(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::NotFound, message)
    }

    pub(crate) fn forbidden(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Forbidden, message)
    }

    pub(crate) fn unavailable(message: impl Into<String>) -> Self {
        Self::new(ErrorKind::Unavailable, message)
    }

    pub(crate) fn internal(cause: impl ToString) -> Self {
        Self::new(ErrorKind::Internal, cause.to_string())
    }

    /// The server stops while the client waits; `advice` is a sentence on what to do.
    #[must_use]
    pub fn stopping(advice: &str) -> Self {
        Self::new(ErrorKind::Unavailable, format!("This server is stopping. {advice}."))
    }

    /// The engine answered with something that the command cannot have as an answer.
    #[must_use]
    pub fn unexpected_response(command: &str) -> Self {
        Self::internal(format!("unexpected response type for {command}; please report this bug"))
    }

    /// A command that the engine refused.
    #[must_use]
    pub fn rejected(intent: &str, rejection: &Rejection) -> Self {
        let kind = match rejection.kind {
            RejectionType::InvalidArgument | RejectionType::ExceededBatchRecordSize => {
                ErrorKind::InvalidArgument
            }
            RejectionType::NotFound => ErrorKind::NotFound,
            RejectionType::AlreadyExists => ErrorKind::AlreadyExists,
            RejectionType::InvalidState => ErrorKind::InvalidState,
            RejectionType::ProcessingError => ErrorKind::ProcessingError,
            RejectionType::Unauthorized | RejectionType::Forbidden => ErrorKind::Forbidden,
        };
        let message = format!(
            "Command '{intent}' rejected with code '{}': {}",
            rejection.kind.name(),
            rejection.reason
        );
        let reason_start = message.len() - rejection.reason.len();
        Self { is_rejection: true, reason_start, ..Self::new(kind, message) }
    }

    /// The message, without the command and the code that precede the reason of a rejection.
    pub(crate) fn reason(&self) -> &str {
        self.message.get(self.reason_start..).unwrap_or(&self.message)
    }
}

impl From<TranscodeError> for GatewayError {
    fn from(error: TranscodeError) -> Self {
        Self::invalid(error.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejections_map_to_the_documented_codes() {
        for (kind, code, status, title) in [
            (RejectionType::InvalidArgument, Code::InvalidArgument, 400, "INVALID_ARGUMENT"),
            (RejectionType::NotFound, Code::NotFound, 404, "NOT_FOUND"),
            (RejectionType::AlreadyExists, Code::AlreadyExists, 409, "ALREADY_EXISTS"),
            (RejectionType::InvalidState, Code::FailedPrecondition, 409, "INVALID_STATE"),
            (RejectionType::ProcessingError, Code::Internal, 500, "PROCESSING_ERROR"),
            (
                RejectionType::ExceededBatchRecordSize,
                Code::InvalidArgument,
                400,
                "INVALID_ARGUMENT",
            ),
            (RejectionType::Unauthorized, Code::PermissionDenied, 403, "FORBIDDEN"),
            (RejectionType::Forbidden, Code::PermissionDenied, 403, "FORBIDDEN"),
        ] {
            let error = GatewayError::rejected("COMPLETE", &Rejection::new(kind, "because"));
            assert_eq!(error.kind.code(), code);
            assert_eq!(error.kind.status().as_u16(), status);
            assert_eq!(error.kind.title(), title);
            assert_eq!(error.reason(), "because");
            assert_eq!(
                error.message,
                format!("Command 'COMPLETE' rejected with code '{}': because", kind.name())
            );
        }
    }

    #[test]
    fn other_failures_map_to_the_documented_codes() {
        for (kind, code, status) in [
            (ErrorKind::ResourceExhausted, Code::ResourceExhausted, 503),
            (ErrorKind::Unavailable, Code::Unavailable, 503),
            (ErrorKind::DeadlineExceeded, Code::DeadlineExceeded, 504),
            (ErrorKind::Unimplemented, Code::Unimplemented, 501),
            (ErrorKind::Internal, Code::Internal, 500),
        ] {
            assert_eq!((kind.code(), kind.status().as_u16()), (code, status));
        }
    }

    #[test]
    fn clients_recognise_a_broker_without_a_view() {
        assert!(skep_rest_model::KnownError::ViewOff.is_in(skep_broker_api::VIEW_OFF_REASON));
    }
}
