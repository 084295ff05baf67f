//! The arguments of a call as the client wrote them.
//!
//! The SDK parses them into values, which rounds a number beyond 64 bits or double precision. The REST API gets the
//! original text of variables instead, so it rejects such a number.

use std::collections::BTreeMap;

use axum::body::{Body, Bytes, to_bytes};
use axum::extract::Request;
use axum::http::{Extensions, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use serde_json::Value;
use serde_json::value::RawValue;

use crate::limits::MCP_REQUEST_BYTES_MAX;

/// The member of a REST request, and the argument of a fixed tool, that has variables.
pub(crate) const VARIABLES: &str = "variables";

/// A request extension: the body.
#[derive(Clone)]
struct Message(Bytes);

/// Keeps the body of an MCP request in its extensions.
pub(crate) async fn keep(request: Request, next: Next) -> Response {
    let (mut parts, body) = request.into_parts();
    let Ok(body) = to_bytes(body, MCP_REQUEST_BYTES_MAX).await else {
        let reason =
            format!("Expected a complete request of at most {MCP_REQUEST_BYTES_MAX} bytes");
        return (StatusCode::PAYLOAD_TOO_LARGE, reason).into_response();
    };
    parts.extensions.insert(Message(body.clone()));
    next.run(Request::from_parts(parts, Body::from(body))).await
}

/// The arguments in the request with these extensions.
pub(crate) fn arguments(request: &Extensions) -> Option<&RawValue> {
    let Message(body) = request.get::<Message>()?;
    member(member(serde_json::from_slice(body).ok()?, "params")?, "arguments")
}

/// A member of an object. Of two with one name the last counts, as in the SDK.
pub(crate) fn member<'a>(object: &'a RawValue, name: &str) -> Option<&'a RawValue> {
    serde_json::from_str::<BTreeMap<String, &RawValue>>(object.get()).ok()?.remove(name)
}

/// The text of a REST request, with `variables` in place of its own.
pub(crate) fn request(body: &Value, variables: Option<&RawValue>) -> String {
    let (Some(members), Some(variables)) = (body.as_object(), variables) else {
        return body.to_string();
    };
    let members = members.iter().map(|(name, value)| {
        let value = if name == VARIABLES { variables.get().to_owned() } else { value.to_string() };
        format!("{}:{value}", Value::from(name.as_str()))
    });
    format!("{{{}}}", members.collect::<Vec<_>>().join(","))
}
