//! Generates the OpenAPI 3.1 document from the routes.

mod schema;
mod search;

use serde_json::{Map, Value, json};
use skep_rest_model::Problem;

pub(crate) use self::schema::Schema;
use self::schema::{Components, pascal_case};
pub(crate) use self::search::Searchable;
use super::route::{Inputs, JSON, RequestBody, Route};
use crate::limits::REQUEST_BYTES_MAX;

const INTRODUCTION: &str = "The REST API of Skep, a BPMN and DMN process engine. The paths under `/v2` \
are compatible with clients of the Orchestration Cluster API v2.\n\n\
Keys are 64-bit integers, written as decimal strings; requests may also send them as numbers. Requests \
with unknown fields are rejected, a `null` field counts as absent, and enum values are case-insensitive. \
Responses may gain fields in later versions. Every error is a problem detail (RFC 9457). A search sees \
every command that the same gateway has acknowledged.";

const PROBLEM: &str = "application/problem+json";

/// The meaning of a status in this API.
fn meaning(status: u16) -> String {
    let text = match status {
        200 => "Success.",
        201 => "Created.",
        202 => "Accepted; the work continues in the background.",
        204 => "Success, without a body.",
        303 => "A redirect to the console.",
        400 => "The request is invalid. A retry cannot succeed.",
        401 => "The credentials are missing, wrong or expired.",
        403 => {
            "The caller lacks a permission or tenant, the origin is not trusted, or the operation is off."
        }
        404 => "An entity that the request names does not exist.",
        406 => "The response has no media type that the `Accept` header allows.",
        409 => "The entity exists already, or its state does not allow the operation.",
        413 => return format!("The body is larger than {REQUEST_BYTES_MAX} bytes."),
        415 => "The `Content-Type` is not supported.",
        500 => "An internal error.",
        501 => "This version of Skep does not implement the feature.",
        503 => "Backpressure, or a partition without a leader. Retry with backoff.",
        504 => "A timeout. A command may still be applied.",
        _ => "Another error.",
    };
    text.to_owned()
}

/// The document that describes `routes`.
pub(crate) fn document(routes: &[Route]) -> Value {
    let (mut components, mut errors) = (Components::new(), Map::new());
    let (mut paths, mut tags) = (json!({}), Vec::new());
    for route in routes {
        // OpenAPI has no syntax for axum's wildcard, `{*name}`.
        let path = route.path.replace("{*", "{");
        paths[&path][route.method.to_lowercase()] =
            operation(route, &path, &mut components, &mut errors);
        let tag = json!({"name": route.tag});
        if !tags.contains(&tag) {
            tags.push(tag);
        }
    }
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Skep REST API",
            "version": skep_env::build::VERSION,
            "description": INTRODUCTION,
            "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"},
        },
        "tags": tags,
        "paths": paths,
        "components": {"schemas": components.finish(), "responses": errors},
    })
}

fn operation(
    route: &Route,
    path: &str,
    components: &mut Components,
    errors: &mut Map<String, Value>,
) -> Value {
    let mut inputs = Inputs::default();
    (route.inputs)(&mut inputs);
    let mut responses = successes(route, components);
    let statuses = error_statuses(route, &inputs).into_iter().map(|it| (it.to_string(), it));
    for (name, status) in statuses.chain([("default".to_owned(), 0)]) {
        let content = json!({PROBLEM: {"schema": components.render(Schema::of::<Problem>())}});
        // The route also responds with a body of its own under this status.
        if let Some(own) = responses.get_mut(&name) {
            own["content"][PROBLEM] = content[PROBLEM].clone();
            continue;
        }
        errors.insert(name.clone(), json!({"description": meaning(status), "content": content}));
        responses[&name] = json!({"$ref": format!("#/components/responses/{name}")});
    }
    let mut operation = json!({
        "operationId": operation_id(route.method, path),
        "tags": [route.tag],
        "summary": route.summary,
        "description": route.description,
        "deprecated": route.deprecated.then_some(true),
        "parameters": parameters(route, path, &inputs, components),
        "requestBody": request_body(route, inputs, components),
        "responses": responses,
    });
    if let Some(fields) = operation.as_object_mut() {
        fields.retain(|_, value| !value.is_null());
    }
    operation
}

/// An id that is as stable as the endpoint: `getJobsByJobKey` for `GET /v2/jobs/{jobKey}`.
fn operation_id(method: &str, path: &str) -> String {
    let words = path.trim_start_matches("/v2").replace('{', "by-");
    let index = if path.ends_with('/') { "Index" } else { "" };
    format!("{}{}{index}", method.to_lowercase(), pascal_case(&words))
}

fn parameters(
    route: &Route,
    path: &str,
    inputs: &Inputs,
    components: &mut Components,
) -> Vec<Value> {
    let in_path = path.split('/').filter_map(|it| it.strip_prefix('{')?.strip_suffix('}'));
    let mut parameters: Vec<Value> = in_path
        .map(|name| json!({"name": name, "in": "path", "required": true, "schema": {"type": "string"}}))
        .collect();
    let query = inputs.query.as_ref().unwrap_or(&Value::Null);
    for (name, schema) in query["properties"].as_object().into_iter().flatten() {
        let required = query["required"].as_array().is_some_and(|it| it.contains(&json!(name)));
        // A query string has no null: an optional parameter is left out.
        let kind = schema["type"].get(0).unwrap_or(&schema["type"]);
        let mut parameter =
            json!({"name": name, "in": "query", "required": required, "schema": {"type": kind}});
        if let Some(description) = schema.get("description") {
            parameter["description"] = description.clone();
        }
        parameters.push(parameter);
    }
    parameters.extend(route.parameters.iter().map(|&(name, description, schema)| {
        json!({"name": name, "in": "query", "required": false, "description": description, "schema": components.render(schema)})
    }));
    parameters.extend(route.header.map(|(name, description, schema)| {
        json!({"name": name, "in": "header", "description": description, "schema": components.render(schema)})
    }));
    parameters
}

fn request_body(route: &Route, inputs: Inputs, components: &mut Components) -> Option<Value> {
    let (media_type, (schema, required)) = match route.body {
        None => (JSON, inputs.body?),
        Some(RequestBody::Search(searchable)) => (JSON, searchable.request(components)),
        Some(RequestBody::Filtered(entity)) => {
            let (mut schema, required) = inputs.body?;
            schema["properties"]["filter"] = Searchable::Entity(entity).filter(components);
            (JSON, (schema, required))
        }
        Some(RequestBody::Multipart(parts)) => ("multipart/form-data", (parts(), true)),
    };
    Some(json!({"required": required, "content": {media_type: {"schema": schema}}}))
}

fn successes(route: &Route, components: &mut Components) -> Value {
    let mut responses = json!({});
    let no_content = route.responses.is_empty().then_some((204, None));
    for (status, body) in route.responses.iter().copied().chain(no_content) {
        let response = &mut responses[status.to_string()];
        response["description"] = meaning(status).into();
        let Some((media_type, schema)) = body else { continue };
        let schema = if route.paged { components.page(schema) } else { components.render(schema) };
        response["content"][media_type] = json!({"schema": schema});
        if route.paged && route.path.ends_with("/search") {
            let description = "All matches instead of one page, if `Accept` asks for `text/csv`.";
            response["content"]["text/csv"] =
                json!({"schema": {"type": "string", "description": description}});
        }
    }
    responses
}

fn error_statuses(route: &Route, inputs: &Inputs) -> Vec<u16> {
    let has_body = inputs.body.is_some() || route.body.is_some();
    let has_key = inputs.has_call && route.path.contains('{');
    let is_search = matches!(route.body, Some(RequestBody::Search(_)));
    let is_command = inputs.has_call && route.method != "GET" && !is_search;
    let rules: [(bool, &[u16]); 8] = [
        (true, &[403, 503]),
        (!route.is_public(), &[401]),
        (route.path.starts_with("/v") || route.path.starts_with("/cluster/"), &[406]),
        (has_body, &[400, 413, 415]),
        (has_key, &[400, 404]),
        (inputs.query.is_some(), &[400]),
        (inputs.has_call, &[500, 504]),
        (is_command, &[404, 409]),
    ];
    let implied = rules.into_iter().filter(|(applies, _)| *applies).flat_map(|(_, it)| it);
    let mut statuses: Vec<u16> = implied.chain(route.errors).copied().collect();
    statuses.sort_unstable();
    statuses.dedup();
    statuses
}
