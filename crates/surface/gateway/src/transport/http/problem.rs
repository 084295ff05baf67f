//! Problem details (RFC 9457): the one form of every REST error.

use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use axum::extract::Request;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use axum::routing::Route;
use axum::routing::future::RouteFuture;
use http::{HeaderValue, StatusCode, Uri, header};
use skep_rest_model::KnownError;
use tower::Service;

use crate::error::GatewayError;
use crate::json::Json;

/// An error response. [`Complete`] writes its body, which needs the request path.
#[derive(Clone, Debug)]
pub(crate) struct Problem {
    pub(crate) status: StatusCode,
    pub(crate) title: &'static str,
    pub(crate) detail: String,
    /// See [`GatewayError::may_have_been_applied`].
    pub(crate) may_have_been_applied: bool,
}

impl Problem {
    pub(crate) fn new(status: StatusCode, title: &'static str, detail: impl Into<String>) -> Self {
        let may_have_been_applied =
            status.is_server_error() && status != StatusCode::NOT_IMPLEMENTED;
        Self { status, title, detail: detail.into(), may_have_been_applied }
    }

    /// A problem whose title is the reason phrase of its status.
    pub(crate) fn of_status(status: StatusCode, detail: impl Into<String>) -> Self {
        Self::new(status, status.canonical_reason().unwrap_or_default(), detail)
    }

    /// A malformed request.
    pub(crate) fn bad_request(detail: impl Into<String>) -> Self {
        Self::of_status(StatusCode::BAD_REQUEST, detail)
    }

    pub(crate) fn not_found(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, "NOT_FOUND", detail)
    }
}

impl From<GatewayError> for Problem {
    fn from(error: GatewayError) -> Self {
        let mut detail = error.message;
        for cause in &error.causes {
            detail.push_str("; ");
            detail.push_str(&cause.message);
        }
        let (status, title) = (error.kind.status(), error.kind.title());
        Self { status, title, detail, may_have_been_applied: error.may_have_been_applied }
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let mut response = self.status.into_response();
        response.extensions_mut().insert(self);
        response
    }
}

impl IntoResponse for GatewayError {
    fn into_response(self) -> Response {
        Problem::from(self).into_response()
    }
}

/// Middleware that rejects an `Accept` header without JSON, and writes the bodies of problems. Every command passes it, so
/// it does without the allocations of `from_fn`.
#[derive(Clone)]
pub(crate) struct Complete(pub(crate) Route);

impl Service<Request> for Complete {
    type Response = Response;
    type Error = Infallible;
    type Future = Completed;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request) -> Completed {
        let uri = request.uri().clone();
        let response =
            accepts_json(request.headers().get(header::ACCEPT)).then(|| self.0.call(request));
        Completed { uri, response }
    }
}

/// The future of [`Complete`].
pub(crate) struct Completed {
    uri: Uri,
    /// `None` if the request accepts no JSON.
    response: Option<RouteFuture<Infallible>>,
}

impl Future for Completed {
    type Output = Result<Response, Infallible>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let response = match &mut self.response {
            Some(response) => ready!(Pin::new(response).poll(context))?,
            None => {
                let detail = "Expected an Accept header that allows application/json";
                Problem::of_status(StatusCode::NOT_ACCEPTABLE, detail).into_response()
            }
        };
        Poll::Ready(Ok(write(response, self.uri.path())))
    }
}

/// Middleware that writes the bodies of problems.
pub(crate) async fn complete_any(request: Request, next: Next) -> Response {
    let path = request.uri().path().to_owned();
    write(next.run(request).await, &path)
}

/// Writes the body of a problem.
pub(crate) fn write(mut response: Response, path: &str) -> Response {
    if let Some(problem) = response.extensions_mut().remove::<Problem>() {
        let body = skep_rest_model::Problem {
            r#type: "about:blank".to_owned(),
            title: problem.title.to_owned(),
            status: problem.status.as_u16().into(),
            detail: problem.detail,
            instance: path.to_owned(),
            may_have_been_applied: Some(problem.may_have_been_applied),
        };
        *response.body_mut() = Json::of(&body).into_bytes().into();
        response
            .headers_mut()
            .insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
    }
    response
}

/// Neither axum nor the `headers` crate parses `Accept`, and any `+json` type has to count as JSON.
pub(crate) fn accepts_json(accept: Option<&HeaderValue>) -> bool {
    let Some(accept) = accept else { return true };
    let Ok(accept) = accept.to_str() else { return false };
    accept.is_empty()
        || accept.split(',').any(|range| {
            let range = range.split(';').next().unwrap_or_default().trim();
            matches!(range, "*/*" | "application/*" | "application/json")
                || range.ends_with("+json")
        })
}

/// No such path.
pub(crate) async fn not_found() -> Problem {
    Problem::not_found(format!(
        "{}; the REST API is under /v2, see /openapi.json on the REST port",
        KnownError::NoSuchPath
    ))
}

/// No such method on this path.
pub(crate) async fn method_not_allowed() -> Problem {
    Problem::of_status(StatusCode::METHOD_NOT_ALLOWED, "This path does not support this method")
}
