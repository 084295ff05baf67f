//! The REST API of the cluster.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use http::{Method, Request, StatusCode, header};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use skep_rest_model::Problem;
use tokio::time::Instant;

use crate::failure::Failure;
use crate::limits::{API_BACKOFF_MAX, API_RETRY_TIME, API_TIMEOUT, BODY_BYTES_MAX};

/// Delivers requests to a gateway, with the runtime's credentials.
#[async_trait]
pub trait Transport: Send + Sync {
    /// The status and the body, or `None` for a body above `bytes_max`. The URI is a path such as `/v2/topology`.
    ///
    /// # Errors
    /// Why there is no response. The request may have been applied.
    async fn send(
        &self,
        request: Request<Bytes>,
        bytes_max: usize,
    ) -> Result<Option<(StatusCode, Bytes)>, String>;
}

/// A request that did not succeed.
#[derive(Clone, Debug)]
pub(crate) struct ApiError {
    /// 503 if there was no response.
    pub(crate) status: StatusCode,
    pub(crate) detail: String,
    pub(crate) may_have_been_applied: bool,
    /// ALREADY_EXISTS, unlike other conflicts.
    pub(crate) is_duplicate: bool,
}

impl ApiError {
    pub(crate) fn unavailable(detail: impl ToString) -> Self {
        Self {
            status: StatusCode::SERVICE_UNAVAILABLE,
            detail: detail.to_string(),
            may_have_been_applied: true,
            is_duplicate: false,
        }
    }

    pub(crate) fn is_transient(&self) -> bool {
        matches!(self.status.as_u16(), 429 | 502..=504)
    }
}

impl std::fmt::Display for ApiError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} (status {})", self.detail, self.status.as_u16())
    }
}

/// It has no code, so that an error expression cannot mistake the cluster's 404 for that of the endpoint.
impl From<ApiError> for Failure {
    fn from(error: ApiError) -> Self {
        Self { is_permanent: !error.is_transient(), ..error.to_string().into() }
    }
}

/// Which transient failures are retried.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Retry {
    Never,
    IfNotApplied,
    Always,
}

#[derive(Clone)]
pub(crate) struct Api {
    transport: Arc<dyn Transport>,
    retry: Retry,
}

impl Api {
    pub(crate) fn new(transport: Arc<dyn Transport>) -> Self {
        Self { transport, retry: Retry::Never }
    }

    pub(crate) fn retrying(&self, retry: Retry) -> Self {
        Self { transport: self.transport.clone(), retry }
    }

    pub(crate) async fn post(&self, path: &str, body: &Value) -> Result<Value, ApiError> {
        parse(&self.json(Method::POST, path, body).await?)
    }

    pub(crate) async fn json(
        &self,
        method: Method,
        path: &str,
        body: &Value,
    ) -> Result<Bytes, ApiError> {
        self.send(method, path, "application/json", body.to_string().into()).await
    }

    /// Whether a search has a result.
    pub(crate) async fn exists(&self, path: &str, filter: &Value) -> Result<bool, ApiError> {
        let found = self.post(path, &json!({"filter": filter, "page": {"limit": 1}})).await?;
        let items = found["items"].as_array();
        let items =
            items.ok_or_else(|| ApiError::unavailable("the search's response has no items"))?;
        Ok(!items.is_empty())
    }

    /// The BPMN file of a process definition.
    pub(crate) async fn model(&self, definition_key: &str) -> Result<String, ApiError> {
        let path = format!("/v2/process-definitions/{definition_key}/xml");
        let bytes = self.send(Method::GET, &path, "application/json", Bytes::new()).await?;
        // The gateway may have decoded it already, whatever its declaration says.
        let text = str::from_utf8(&bytes).ok().filter(|it| !it.contains('\0'));
        let text = text.map_or_else(
            || skep_text::xml(&bytes),
            |it| Ok(it.trim_start_matches('\u{feff}').into()),
        );
        Ok(text.map_err(ApiError::unavailable)?.into_owned())
    }

    pub(crate) async fn send(
        &self,
        method: Method,
        path: &str,
        media_type: &str,
        body: Bytes,
    ) -> Result<Bytes, ApiError> {
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header(header::CONTENT_TYPE, media_type)
            .body(body);
        let request = request.map_err(|error| ApiError {
            status: StatusCode::BAD_REQUEST,
            ..ApiError::unavailable(error)
        })?;
        let (deadline, mut pause) = (Instant::now() + API_RETRY_TIME, Duration::from_millis(50));
        let may_retry = |error: &ApiError| {
            self.retry == Retry::Always
                || (self.retry == Retry::IfNotApplied && !error.may_have_been_applied)
        };
        loop {
            match self.attempt(request.clone()).await {
                Err(error)
                    if error.is_transient() && may_retry(&error) && Instant::now() < deadline => {}
                other => return other,
            }
            tokio::time::sleep(pause).await;
            pause = API_BACKOFF_MAX.min(2 * pause);
        }
    }

    async fn attempt(&self, request: Request<Bytes>) -> Result<Bytes, ApiError> {
        let response =
            tokio::time::timeout(API_TIMEOUT, self.transport.send(request, BODY_BYTES_MAX)).await;
        let response = response.map_err(ApiError::unavailable)?.map_err(ApiError::unavailable)?;
        let Some((status, body)) = response else {
            let detail = format!(
                "connectors read at most {BODY_BYTES_MAX} bytes; pass a link to a larger document"
            );
            return Err(ApiError {
                status: StatusCode::PAYLOAD_TOO_LARGE,
                ..ApiError::unavailable(detail)
            });
        };
        if status.is_success() {
            return Ok(body);
        }
        let problem: Problem = parse(&body).and_then(|json| typed(&json)).unwrap_or_default();
        let detail = Some(problem.detail).filter(|it| !it.is_empty());
        Err(ApiError {
            status,
            detail: detail.unwrap_or_else(|| "the cluster rejected the request".to_owned()),
            may_have_been_applied: problem.may_have_been_applied != Some(false),
            is_duplicate: problem.title == "ALREADY_EXISTS",
        })
    }
}

/// The typed form of a response.
pub(crate) fn typed<T: DeserializeOwned>(json: &Value) -> Result<T, ApiError> {
    skep_rest_model::read(json).map_err(ApiError::unavailable)
}

/// The JSON of a response; null if it has no body.
pub(crate) fn parse(body: &[u8]) -> Result<Value, ApiError> {
    if body.is_empty() {
        Ok(Value::Null)
    } else {
        serde_json::from_slice(body).map_err(ApiError::unavailable)
    }
}
