//! The error responses of webhooks. Callers may be anonymous, so details of the cluster and the model go to the log.

use axum::response::{IntoResponse, Response};
use http::{HeaderValue, StatusCode, header};
use serde_json::json;

use crate::cluster::api::ApiError;

#[derive(Debug)]
pub(crate) struct Rejection {
    pub(crate) status: StatusCode,
    pub(crate) detail: String,
    /// For the log.
    pub(crate) cause: Option<String>,
    /// The header `WWW-Authenticate`.
    pub(crate) challenge: Option<&'static str>,
    pub(crate) may_have_been_applied: bool,
}

impl Rejection {
    pub(crate) fn new(status: StatusCode, detail: impl Into<String>) -> Self {
        Self {
            status,
            detail: detail.into(),
            cause: None,
            challenge: None,
            may_have_been_applied: false,
        }
    }

    pub(crate) fn unauthorized(detail: &str) -> Self {
        Self::new(StatusCode::UNAUTHORIZED, detail)
    }

    /// The model's expressions do not fit the event.
    pub(crate) fn unprocessable(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::UNPROCESSABLE_ENTITY, detail)
    }

    pub(crate) fn misconfigured(cause: String) -> Self {
        let detail = "The webhook is misconfigured; the log of the connectors has the cause";
        Self { cause: Some(cause), ..Self::new(StatusCode::INTERNAL_SERVER_ERROR, detail) }
    }

    pub(crate) fn not_awaited() -> Self {
        Self::new(StatusCode::NOT_FOUND, "No process instance or start event waits for this event")
    }

    pub(crate) fn unavailable() -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, "The webhook is unavailable; retry with backoff")
    }
}

impl From<ApiError> for Rejection {
    fn from(error: ApiError) -> Self {
        let rejection = match error.status.as_u16() {
            400 | 409 => Self::unprocessable(error.detail),
            404 => Self::not_awaited(),
            413 => Self::new(
                error.status,
                "The event is too large for variables; send files as multipart/form-data",
            ),
            504 => {
                Self::new(error.status, "There is no result yet; the event may have been accepted")
            }
            _ if error.is_transient() => Self::unavailable(),
            _ => Self::misconfigured(error.to_string()),
        };
        Self { may_have_been_applied: error.may_have_been_applied, ..rejection }
    }
}

impl IntoResponse for Rejection {
    fn into_response(self) -> Response {
        let Self { status, detail, may_have_been_applied, .. } = self;
        let problem = json!({
            "type": "about:blank", "title": status.canonical_reason(), "status": status.as_u16(), "detail": detail,
            "mayHaveBeenApplied": may_have_been_applied,
        });
        let mut response =
            (status, [(header::CONTENT_TYPE, "application/problem+json")], problem.to_string())
                .into_response();
        response.headers_mut().extend(
            self.challenge.map(|it| (header::WWW_AUTHENTICATE, HeaderValue::from_static(it))),
        );
        response
    }
}
