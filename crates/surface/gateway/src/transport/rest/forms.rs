//! Forms and other deployed files.

use axum::response::{IntoResponse, Response};
use http::{StatusCode, header};
use serde_json::value::RawValue;
use skep_protocol::FormRecord;

use crate::error::Result;
use crate::json::Json;
use crate::service::query::state::deployed::{form_json, resource_json};
use crate::service::{Call, Operation as Op, Scope};
use crate::transport::http::{PathKey, Problem};

/// A form, or 204.
fn form_or_none(form: Option<FormRecord>) -> Response {
    form.map_or_else(
        || StatusCode::NO_CONTENT.into_response(),
        |form| form_json(&form).into_response(),
    )
}

pub(super) async fn of_user_task(scope: Scope, PathKey(key): PathKey) -> Result<Response> {
    scope.user_task_form(key).await.map(form_or_none)
}

pub(super) async fn of_process(scope: Scope, PathKey(key): PathKey) -> Result<Response> {
    scope.start_form(key).await.map(form_or_none)
}

pub(super) async fn get(scope: Scope, PathKey(key): PathKey) -> Result<Json> {
    Ok(form_json(&scope.form(key).await?))
}

pub(super) async fn resource(scope: Scope, PathKey(key): PathKey) -> Result<Json> {
    Ok(resource_json(&scope.resource(key).await?))
}

/// The content of a JSON resource, such as an RPA script.
pub(super) async fn content(call: Call, PathKey(key): PathKey) -> Result<Response, Problem> {
    let resource = call.run(Op::GetResource, async |scope| scope.resource(key).await).await?;
    if serde_json::from_slice::<&RawValue>(&resource.resource).is_err() {
        return Err(Problem::of_status(
            StatusCode::NOT_ACCEPTABLE,
            format!(
                "Expected a JSON file, but '{}' is not; get it from /v2/resources/{key}/content/binary",
                resource.resource_name
            ),
        ));
    }
    Ok(file(resource.resource, "application/json"))
}

pub(super) async fn binary(scope: Scope, PathKey(key): PathKey) -> Result<Response> {
    Ok(file(scope.resource(key).await?.resource, "application/octet-stream"))
}

fn file(content: bytes::Bytes, kind: &'static str) -> Response {
    ([(header::CONTENT_TYPE, kind)], content).into_response()
}
