//! Forms and other deployed files.

use axum::response::{IntoResponse, Response};
use http::{StatusCode, header};
use serde_json::value::RawValue;
use skep_protocol::FormRecord;

use crate::service::query::state::deployed::{form_json, resource_json};
use crate::service::{Call, Operation};
use crate::transport::http::{PathKey, Problem};

/// A form, or 204.
fn form_or_none(form: Option<FormRecord>) -> Response {
    form.map_or_else(
        || StatusCode::NO_CONTENT.into_response(),
        |form| form_json(&form).into_response(),
    )
}

pub(super) async fn of_user_task(call: Call, PathKey(key): PathKey) -> Result<Response, Problem> {
    Ok(form_or_none(
        call.run(Operation::GetUserTaskForm, async |scope| scope.user_task_form(key).await).await?,
    ))
}

pub(super) async fn of_process(call: Call, PathKey(key): PathKey) -> Result<Response, Problem> {
    Ok(form_or_none(
        call.run(Operation::GetStartForm, async |scope| scope.start_form(key).await).await?,
    ))
}

pub(super) async fn get(call: Call, PathKey(key): PathKey) -> Result<Response, Problem> {
    let form = call.run(Operation::GetForm, async |scope| scope.form(key).await).await?;
    Ok(form_json(&form).into_response())
}

pub(super) async fn resource(call: Call, PathKey(key): PathKey) -> Result<Response, Problem> {
    let resource =
        call.run(Operation::GetResource, async |scope| scope.resource(key).await).await?;
    Ok(resource_json(&resource).into_response())
}

/// The content of a JSON resource, such as an RPA script.
pub(super) async fn content(call: Call, PathKey(key): PathKey) -> Result<Response, Problem> {
    let resource =
        call.run(Operation::GetResource, async |scope| scope.resource(key).await).await?;
    if serde_json::from_slice::<&RawValue>(&resource.resource).is_err() {
        return Err(Problem::new(
            StatusCode::NOT_ACCEPTABLE,
            "Not Acceptable",
            format!(
                "Expected a JSON file, but '{}' is not; get it from /v2/resources/{key}/content/binary",
                resource.resource_name
            ),
        ));
    }
    Ok(file(resource.resource, "application/json"))
}

pub(super) async fn binary(call: Call, PathKey(key): PathKey) -> Result<Response, Problem> {
    let resource =
        call.run(Operation::GetResource, async |scope| scope.resource(key).await).await?;
    Ok(file(resource.resource, "application/octet-stream"))
}

fn file(content: bytes::Bytes, kind: &'static str) -> Response {
    ([(header::CONTENT_TYPE, kind)], content).into_response()
}
