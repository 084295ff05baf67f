//! Checks the requests and responses of tests against the OpenAPI document.
//!
//! This is stricter than a JSON Schema validator: a response must have no undocumented property,
//! although the published schemas stay open for later additions.

use std::sync::LazyLock;

use axum::Router;
use axum::body::{Body, HttpBody, to_bytes};
use axum::extract::{MatchedPath, Request};
use axum::middleware::{Next, from_fn};
use axum::response::Response;
use futures::stream;
use serde_json::{Value, json};

static DOCUMENT: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_str(crate::server::openapi_document()).unwrap());

/// The same router, which panics on an exchange that contradicts the document.
pub(crate) fn conforming(router: Router) -> Router {
    router.layer(from_fn(check_exchange))
}

async fn check_exchange(request: Request, next: Next) -> Response {
    let path = request.extensions().get::<MatchedPath>().map(|it| it.as_str().replace('*', ""));
    let (path, method) = (path.unwrap_or_default(), request.method().as_str().to_lowercase());
    let operation = &DOCUMENT["paths"][&path][&method];
    if operation.is_null() {
        return next.run(request).await;
    }
    let (parts, mut body) = request.into_parts();
    let mut sent = None;
    if body.size_hint().exact().is_some() {
        let bytes = to_bytes(body, usize::MAX).await.unwrap();
        sent = serde_json::from_slice::<Value>(&bytes).ok();
        body = bytes.into();
    }
    let query = parts.uri.query().unwrap_or_default().to_owned();
    let response = next.run(Request::from_parts(parts, body)).await;
    let status = response.status();
    let exchange = format!("{method} {path} {status}");
    let media_type = response.headers().get("content-type").map(|it| it.to_str().unwrap());
    let media_type = media_type.map(|it| it.split(';').next().unwrap().to_owned());

    if status.is_success() {
        for name in query.split('&').filter_map(|pair| Some(pair.split_once('=')?.0)) {
            let parameters = operation["parameters"].as_array().unwrap();
            assert!(parameters.iter().any(|it| it["name"] == name), "{exchange}: parameter {name}");
        }
        // A CSV download allows a larger `page.limit`.
        if let Some(sent) =
            sent.filter(|it| !it.is_null() && media_type.as_deref() != Some("text/csv"))
        {
            let schema = &operation["requestBody"]["content"]["application/json"]["schema"];
            assert_eq!(check(schema, &sent, Side::Request), Ok(()), "{exchange}: request");
        }
    }
    let documented = resolve(&operation["responses"][status.as_str()]);
    assert!(!documented.is_null(), "{exchange}: undocumented status");
    let Some(media_type) = media_type else {
        assert!(documented["content"].is_null(), "{exchange}: no body");
        return response;
    };
    let content = documented["content"].get(&media_type).or(documented["content"].get("*/*"));
    let schema =
        &content.unwrap_or_else(|| panic!("{exchange}: undocumented {media_type}"))["schema"];
    if !media_type.ends_with("json") {
        return response;
    }
    // Lazily, because reading the body of an activation confirms its jobs.
    response.map(|body| {
        Body::from_stream(stream::once(async move {
            let bytes = to_bytes(body, usize::MAX).await?;
            let json = serde_json::from_slice(&bytes).unwrap();
            assert_eq!(check(schema, &json, Side::Response), Ok(()), "{exchange}");
            Ok::<_, axum::Error>(bytes)
        }))
    })
}

fn resolve(value: &Value) -> &Value {
    value["$ref"].as_str().map_or(value, |it| DOCUMENT.pointer(&it[1..]).expect("a valid $ref"))
}

/// Requests get the leniency that the document's introduction describes.
#[derive(Clone, Copy, PartialEq)]
enum Side {
    Request,
    Response,
}

fn check(schema: &Value, value: &Value, side: Side) -> Result<(), String> {
    let (schema, is_request) = (resolve(schema), side == Side::Request);
    if let Some(branches) = schema["anyOf"].as_array() {
        let errors: Option<Vec<_>> =
            branches.iter().map(|it| check(it, value, side).err()).collect();
        return errors.map_or(Ok(()), |errors| Err(errors.join(" and ")));
    }
    let kind = match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(_) if is_request && schema["pattern"].is_string() => return Ok(()),
        Value::Number(number) if number.is_f64() => "number",
        Value::Number(_) => "integer",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    };
    let allows = |it: &Value| it == kind || (it == "number" && kind == "integer");
    let is_valid = match &schema["type"] {
        Value::Null => return if schema.is_null() { Err("no schema".to_owned()) } else { Ok(()) },
        Value::Array(kinds) => kinds.iter().any(allows),
        one => allows(one),
    };
    let is_valid = is_valid
        && value.as_str().is_none_or(|text| {
            let is_named = |it: &Value| {
                it == text || (is_request && it.as_str().unwrap().eq_ignore_ascii_case(text))
            };
            schema["enum"].as_array().is_none_or(|names| names.iter().any(is_named))
                && (schema["pattern"].is_null() || text.parse::<i64>().is_ok())
                && (schema["format"] != "date-time" || text.parse::<jiff::Timestamp>().is_ok())
        });
    if !is_valid {
        return Err(format!("{value} is not {schema}"));
    }
    for item in value.as_array().into_iter().flatten() {
        check(&schema["items"], item, side)?;
    }
    let Some(members) = value.as_object() else { return Ok(()) };
    let mut required = schema["required"].as_array().into_iter().flatten();
    if let Some(name) = required.find(|name| !members.contains_key(name.as_str().unwrap())) {
        return Err(format!("{name} is missing"));
    }
    for (name, member) in members.iter().filter(|(_, it)| !(is_request && it.is_null())) {
        let others = schema.get("additionalProperties").filter(|it| **it != false);
        let property = schema["properties"].get(name).or(others);
        let property = property.ok_or_else(|| format!("{name} is undocumented"))?;
        check(property, member, side).map_err(|error| format!("{name}: {error}"))?;
    }
    Ok(())
}

#[test]
fn deviations_are_detected() {
    let schema = json!({"$ref": "#/components/schemas/CreatedBatchOperation"});
    let valid = json!({"batchOperationKey": "1", "batchOperationType": "UPDATE_JOB"});
    assert_eq!(check(&schema, &valid, Side::Response), Ok(()));
    for invalid in [
        json!({"batchOperationKey": "1"}),
        json!({"batchOperationKey": 1, "batchOperationType": "UPDATE_JOB"}),
        json!({"batchOperationKey": "x", "batchOperationType": "UPDATE_JOB"}),
        json!({"batchOperationKey": null, "batchOperationType": "UPDATE_JOB"}),
        json!({"batchOperationKey": "1", "batchOperationType": "update_job"}),
        json!({"batchOperationKey": "1", "batchOperationType": "UPDATE_JOB", "more": 1}),
    ] {
        assert!(check(&schema, &invalid, Side::Response).is_err(), "{invalid}");
    }
}
