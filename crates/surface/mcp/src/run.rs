//! Turns a call of a fixed tool into REST requests. The REST API validates the values and checks the rights.

use rmcp::model::{CallToolResult, Tool};
use serde::Deserialize;
use serde_json::{Value, json};
use skep_rest_model::search::{Incident, SearchResult};
use skep_rest_model::{Key, Object};

use crate::api::{Api, Failure, failure, invalid};
use crate::catalog::{Action, Spec};
use crate::explain::explain;
use crate::limits::{TOOL_PAGE_DEFAULT, TOOL_PAGE_MAX};
use crate::output::{DATA_BYTES, Part, excerpt, note, size, structured};
use crate::schema::{OFFSET, TRUNCATE_VALUES, key_parameter};

pub(crate) async fn run(
    api: Api<'_>,
    spec: &Spec,
    tool: &Tool,
    arguments: Object,
) -> Result<CallToolResult, Failure> {
    check_names(tool, &arguments)?;
    let Request { path, key, offset, body } = Request::new(spec, arguments)?;
    let result = match spec.action {
        Action::Forward if spec.method == "GET" => api.get(&path).await?,
        Action::Forward => api.post(&path, &body).await?,
        Action::Search => search(api, &path, body).await?,
        Action::Status => match api.get::<()>(&path).await {
            Ok(()) => json!({"healthy": true}),
            Err(error) if error.status == 503 => json!({"healthy": false, "reason": error.detail}),
            Err(error) => return Err(error),
        },
        Action::Xml => {
            let file = api.bytes("GET", &path, None).await?;
            let xml = skep_text::xml(&file).map_err(|error| {
                failure(500, "INTERNAL", format!("The file cannot be decoded: {error}"))
            })?;
            return Ok(Part::of(&xml, offset, DATA_BYTES)?.into_result());
        }
        Action::Variable => variable(api.get(&path).await?, offset)?,
        Action::ResolveIncident => resolve_incident(api, key, &path, &body).await?,
        Action::AssignTask => assign_task(api, key, &path, &body).await?,
        Action::Lint => lint_report(api.post(&path, &body).await?),
        Action::Explain => explain(api, key).await?,
    };
    // Commands respond without a body.
    Ok(structured(if result.is_null() { json!({"success": true}) } else { result }))
}

/// The entity that a call names by its key, for the audit log.
pub(crate) fn target(spec: &Spec, arguments: &Object) -> String {
    let named = key_parameter(spec.path).and_then(|name| {
        let key = Key::deserialize(arguments.get(name)?).ok()?;
        Some(format!("{name} {key}"))
    });
    named.unwrap_or_default()
}

/// A model that misplaces a filter must not get the unfiltered result.
fn check_names(tool: &Tool, arguments: &Object) -> Result<(), Failure> {
    let known = tool.input_schema.get("properties").and_then(Value::as_object);
    let known: Vec<&str> = known.into_iter().flatten().map(|(name, _)| name.as_str()).collect();
    if let Some(name) = arguments.keys().find(|name| !known.contains(&name.as_str())) {
        let known = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
        let (name, tool) = (excerpt(name), &tool.name);
        return Err(invalid(format!("Unknown argument '{name}'; {tool} takes: {known}")));
    }
    let required = tool.input_schema.get("required").and_then(Value::as_array);
    let mut required = required.into_iter().flatten().filter_map(Value::as_str);
    match required.find(|name| arguments.get(*name).is_none_or(Value::is_null)) {
        Some(name) => Err(invalid(format!("The argument '{name}' is required"))),
        None => Ok(()),
    }
}

/// The arguments of a call, each in its place.
struct Request {
    /// With its key and its query.
    path: String,
    key: Key,
    offset: usize,
    body: Value,
}

impl Request {
    fn new(spec: &Spec, mut arguments: Object) -> Result<Self, Failure> {
        let (mut path, mut key) = (spec.path.to_owned(), Key::default());
        if let Some(name) = key_parameter(spec.path) {
            key = take(&mut arguments, name, "a decimal key")?.unwrap_or_default();
            path = path.replace(&format!("{{{name}}}"), &key.to_string());
        }
        if let Some(truncates) = take::<bool>(&mut arguments, TRUNCATE_VALUES, "true or false")? {
            path += &format!("?{TRUNCATE_VALUES}={truncates}");
        }
        let offset = take(&mut arguments, OFFSET, "an integer from 0")?.unwrap_or_default();
        Ok(Self { path, key, offset, body: arguments.into() })
    }
}

fn take<T: for<'a> Deserialize<'a>>(
    arguments: &mut Object,
    name: &str,
    expected: &str,
) -> Result<Option<T>, Failure> {
    let value = arguments.shift_remove(name).unwrap_or_default();
    Option::deserialize(&value).map_err(|_| {
        let found = excerpt(&value.to_string());
        invalid(format!("Expected {name} to be {expected}, but found {found}"))
    })
}

/// A page that is too large is requested again with fewer items. Dropping items would make its cursors skip them.
async fn search(api: Api<'_>, path: &str, mut request: Value) -> Result<Value, Failure> {
    if !request["page"].is_object() && !request["page"].is_null() {
        return Err(invalid("Expected page to be an object, such as {\"limit\": 10}"));
    }
    let limit = &mut request["page"]["limit"];
    let mut is_reduced = limit.as_u64() > Some(TOOL_PAGE_MAX);
    if is_reduced {
        *limit = TOOL_PAGE_MAX.into();
    } else if limit.is_null() {
        *limit = TOOL_PAGE_DEFAULT.into();
    }
    let mut result = loop {
        let result: Value = api.post(path, &request).await?;
        let items = result["items"].as_array().map_or(&[][..], Vec::as_slice);
        let mut bytes = size(&result["page"]) + r#"{"items":[],"page":}"#.len();
        let fit = items.iter().take_while(|item| {
            bytes += size(item) + 1;
            bytes <= DATA_BYTES
        });
        let fit = fit.count();
        if fit == items.len() || items.len() == 1 {
            break result;
        }
        // At least a quarter fewer, so that this ends soon even if the data changes meanwhile.
        let limit = fit.min(items.len() * 3 / 4).max(1);
        (request["page"]["limit"], is_reduced) = (limit.into(), true);
    };
    let count = result["items"].as_array().map_or(0, Vec::len);
    if is_reduced && result["page"]["totalItems"].as_u64() > Some(count as u64) {
        let sentence = format!(
            "To limit the result's size, the page was reduced to {count}. For the next one, set page.after to \
             endCursor."
        );
        note(&mut result, &sentence);
    }
    Ok(result)
}

fn variable(mut variable: Value, offset: usize) -> Result<Value, Failure> {
    let value = variable["value"].take();
    // Escaping JSON text once more doubles it at most, and the name needs room too.
    let bytes_max = DATA_BYTES.saturating_sub(size(&variable)).max(DATA_BYTES / 4) / 2;
    let part = Part::of(value.as_str().unwrap_or_default(), offset, bytes_max)?;
    variable["value"] = part.text.into();
    if let Some(continuation) = part.continuation {
        note(&mut variable, &continuation);
    }
    Ok(variable)
}

async fn resolve_incident(
    api: Api<'_>,
    key: Key,
    path: &str,
    body: &Value,
) -> Result<Value, Failure> {
    let job = match job_without_retries(api, key).await {
        // The command decides: a caller may be allowed to resolve what it cannot read.
        Err(error) if [403, 404, 501].contains(&error.status) => None,
        found => found?,
    };
    if let Some(job) = job {
        let retries = json!({"changeset": {"retries": 1}});
        api.send::<()>("PATCH", &format!("/v2/jobs/{job}"), Some(&retries)).await?;
    }
    api.post::<()>(path, body).await.map_err(|mut error| {
        if let Some(job) = job {
            error.detail += &format!(" (job {job} has already got one retry)");
        }
        error
    })?;
    Ok(match job {
        Some(job) => json!({"success": true, "jobKey": job, "retries": 1}),
        None => json!({"success": true}),
    })
}

/// The job of an open incident, unless it has retries: those that an operator has set must stay.
async fn job_without_retries(api: Api<'_>, incident: Key) -> Result<Option<Key>, Failure> {
    let incident: Incident<'static> = api.get(&format!("/v2/incidents/{incident}")).await?;
    let needs_retries = incident.state != "RESOLVED" && incident.error_type.ends_with("NO_RETRIES");
    let Some(job) = incident.job_key.filter(|_| needs_retries) else { return Ok(None) };
    let jobs: SearchResult =
        api.post("/v2/jobs/search", &json!({"filter": {"jobKey": job}})).await?;
    Ok(jobs.items.iter().all(|it| it["retries"].as_i64() < Some(1)).then_some(job))
}

async fn assign_task(api: Api<'_>, key: Key, path: &str, body: &Value) -> Result<Value, Failure> {
    if body["assignee"] != "" {
        return api.post(path, body).await;
    }
    if !body["action"].is_null() || body["allowOverride"] == false {
        return Err(invalid("Unassigning takes neither an action nor allowOverride: false"));
    }
    let mut path = format!("/v2/user-tasks/{key}/assignee");
    match &body["expectedAssignee"] {
        Value::Null => {}
        Value::String(name) => {
            let name =
                percent_encoding::utf8_percent_encode(name, percent_encoding::NON_ALPHANUMERIC);
            path += &format!("?expectedAssignee={name}");
        }
        _ => return Err(invalid("Expected expectedAssignee to be a string")),
    }
    api.send("DELETE", &path, None).await
}

fn lint_report(mut report: Value) -> Value {
    let findings = report["findings"].take();
    // Errors come first.
    let mut result = json!({"valid": findings[0]["severity"] != "error", "findings": findings});
    if let Some(omitted @ 1..) = report["omitted"].as_u64() {
        note(&mut result, &format!("{omitted} more findings are left out."));
    }
    result
}
